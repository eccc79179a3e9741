//! A dedicated web worker for one long-running request. The worker stops when its owner is dropped.

use crate::worker_link::WorkerLink;
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_driver::question::Question;
use yew::Callback;

#[derive(Default)]
pub struct WorkerTask(Option<WorkerLink>);

impl WorkerTask {
    /// Sends a request to a new web worker, cancelling the previous request. The error comes from the
    /// browser.
    pub fn begin(
        &mut self,
        question: &Question,
        on_message: Callback<FromWorker>,
        on_failure: Callback<String>,
    ) -> Result<(), String> {
        self.end();
        let worker = WorkerLink::start(on_message, on_failure)?;
        worker.send(ToWorker::Ask(question.to_bytes()));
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

impl Drop for WorkerTask {
    fn drop(&mut self) {
        self.end();
    }
}
