//! A hardening that runs on a pool of web workers. It can be stopped and resumed.

use super::fault_search::{WORKERS_MAX, done_in};
use crate::worker_pool::{WorkerEvent, WorkerPool, pool_size};
use faultline_harden::{Hardening, Request};
use faultline_session::protocol::FromWorker;
use faultline_session::protocol::ToWorker;
use yew::Callback;

pub struct Hardener {
    pub hardening: Hardening,
    pub failure: Option<String>,
    /// Each worker's task is the ticket of its job.
    workers: WorkerPool<u32>,
}

impl Hardener {
    pub fn new(request: Request) -> Result<Hardener, String> {
        let hardening = Hardening::new(request).map_err(|error| error.to_string())?;
        Ok(Hardener { hardening, failure: None, workers: WorkerPool::new() })
    }

    pub fn is_under_way(&self) -> bool {
        self.workers.size() > 0
    }

    /// Starts the workers. Forward `heard`'s messages to [`Hardener::receive`].
    pub fn resume(&mut self, heard: &Callback<WorkerEvent>) {
        self.stop();
        self.failure = None;
        // The page has little to do meanwhile, so two cores can both work.
        for _ in 0..pool_size(WORKERS_MAX).max(crate::worker_pool::cores().min(2)) {
            if let Err(why) = self.workers.start(heard) {
                return self.fail(why);
            }
        }
        self.feed();
    }

    pub fn stop(&mut self) {
        self.workers.stop_all();
        self.hardening.cancel();
    }

    pub fn receive(&mut self, WorkerEvent(worker, message): &WorkerEvent) {
        if !self.workers.contains(*worker) {
            return;
        }
        let done = match message {
            Ok(FromWorker::Told(bytes)) => done_in(bytes),
            Ok(FromWorker::Refused(why)) | Err(why) => return self.fail(why.clone()),
            Ok(_) => return,
        };
        match self.workers.finish(*worker).zip(done) {
            Some((ticket, done)) => self.hardening.hear(ticket, done),
            None => return self.fail(faultline_texts::text!("break.not-understood").to_string()),
        }
        self.feed();
    }

    fn fail(&mut self, why: String) {
        self.stop();
        self.failure = Some(why);
    }

    fn feed(&mut self) {
        if self.hardening.is_over() {
            return self.stop();
        }
        while self.workers.has_idle()
            && let Some((ticket, job)) = self.hardening.take()
        {
            let job = serde_json::to_string(&job).expect("a job is JSON");
            self.workers.submit(ticket, ToWorker::Harden(job));
        }
    }
}
