//! A worker of its own for one question that can take long: it is ended with whoever asks.

use crate::worker_link::WorkerLink;
use faultline_session::protocol::{FromWorker, ToWorker};
use faultline_session::question::Question;
use yew::Callback;

#[derive(Default)]
pub struct Errand(Option<WorkerLink>);

impl Errand {
    /// Asks, in place of whatever was asked before. The error is the browser's.
    pub fn begin(
        &mut self,
        question: &Question,
        on_message: Callback<FromWorker>,
        on_failure: Callback<String>,
    ) -> Result<(), String> {
        self.send(ToWorker::Ask(question.to_bytes()), on_message, on_failure)
    }

    /// The same with any message.
    pub fn send(
        &mut self,
        message: ToWorker,
        on_message: Callback<FromWorker>,
        on_failure: Callback<String>,
    ) -> Result<(), String> {
        self.end();
        let worker = WorkerLink::start(on_message, on_failure)?;
        worker.send(message);
        self.0 = Some(worker);
        Ok(())
    }

    pub fn end(&mut self) {
        if let Some(worker) = self.0.take() {
            worker.stop();
        }
    }

    pub fn is_under_way(&self) -> bool {
        self.0.is_some()
    }
}

impl Drop for Errand {
    fn drop(&mut self) {
        self.end();
    }
}
