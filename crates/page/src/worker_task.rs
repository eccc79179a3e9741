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
        self.send(ToWorker::Ask(question.to_bytes()), on_message, on_failure)
    }

    /// Sends any message to a new worker, cancelling the previous request.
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

    /// Starts a worker that runs a scenario (JSON) to its end. `on_done` gets the outcome as JSON, or an error.
    pub fn report(scenario: String, on_done: Callback<Result<String, String>>) -> WorkerTask {
        let (mut task, failed) = (WorkerTask::default(), on_done.reform(Err));
        let heard = Callback::from(move |reply| match reply {
            FromWorker::Reported(outcome) => on_done.emit(Ok(outcome)),
            FromWorker::Refused(why) => on_done.emit(Err(why)),
            _ => {}
        });
        if let Err(why) = task.send(ToWorker::Report { scenario, seed: None }, heard, failed.clone()) {
            failed.emit(why);
        }
        task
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
