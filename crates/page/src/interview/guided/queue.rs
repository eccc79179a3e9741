//! The queue of pending and running experiments. Workers are started on demand.

use super::state::Message;
use crate::worker_pool::{WorkerId, WorkerPool, pool_size};
use faultline_driver::protocol::ToWorker;
use std::collections::VecDeque;
use yew::Callback;

/// Maximum number of workers. A phone has memory for only a few concurrent runs.
const WORKERS_MAX: usize = 4;

/// A simulation job for one experiment.
#[derive(Clone, PartialEq)]
pub struct Job {
    pub experiment: String,
    /// The scenario to run, as JSON.
    pub scenario: String,
}

pub struct RunQueue {
    workers: WorkerPool<Job>,
    waiting: VecDeque<Job>,
    send: Callback<Message>,
}

impl RunQueue {
    pub fn new(send: Callback<Message>) -> RunQueue {
        RunQueue { workers: WorkerPool::new(), waiting: VecDeque::new(), send }
    }

    /// Queues a job, unless it is already queued or running.
    pub fn add(&mut self, job: Job) {
        if !self.jobs().any(|other| *other == job) {
            self.waiting.push_back(job);
            self.feed();
        }
    }

    /// Returns whether an experiment is queued or running.
    pub fn has(&self, experiment: &str) -> bool {
        self.jobs().any(|job| job.experiment == experiment)
    }

    pub fn is_idle(&self) -> bool {
        self.jobs().next().is_none()
    }

    /// Marks a worker's job as finished and returns the job.
    pub fn done(&mut self, worker: WorkerId) -> Option<Job> {
        let job = self.workers.finish(worker);
        self.feed();
        job
    }

    /// Stops a failed worker and returns its abandoned job.
    pub fn broke(&mut self, worker: WorkerId) -> Option<Job> {
        let job = self.workers.stop(worker);
        self.feed();
        job
    }

    /// Cancels an experiment's queued and running jobs.
    pub fn stop(&mut self, experiment: &str) {
        self.waiting.retain(|job| job.experiment != experiment);
        self.workers.stop_where(|job| job.is_some_and(|job| job.experiment == experiment));
        self.feed();
    }

    /// Drops all queued jobs. Running jobs continue, and the caller discards their results.
    pub fn forget(&mut self) {
        self.waiting.clear();
    }

    fn jobs(&self) -> impl Iterator<Item = &Job> {
        self.workers.tasks().chain(&self.waiting)
    }

    fn feed(&mut self) {
        while (self.workers.has_idle() || self.workers.size() < pool_size(WORKERS_MAX))
            && let Some(job) = self.waiting.pop_front()
        {
            if !self.workers.has_idle()
                && let Err(why) = self.workers.start(&self.send.reform(Message::WorkerEvent))
            {
                self.send.emit(Message::Failed(job.experiment, why));
                continue;
            }
            let message = ToWorker::Report { scenario: job.scenario.clone(), seed: None };
            self.workers.submit(job, message);
        }
    }
}
