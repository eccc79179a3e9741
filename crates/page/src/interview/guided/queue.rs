//! The runs that wait for a worker or are under way. Workers are started when a run needs one.

use super::state::Message;
use crate::worker_pool::{WorkerId, WorkerPool, pool_size};
use faultline_session::protocol::ToWorker;
use std::collections::VecDeque;
use yew::Callback;

/// Workers at most: a phone has memory for few runs at once.
const WORKERS_MAX: usize = 4;

/// A run for an experiment.
#[derive(Clone, PartialEq)]
pub struct Job {
    pub experiment: String,
    /// As JSON.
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

    /// Takes a run on, unless it is under way already.
    pub fn add(&mut self, job: Job) {
        if !self.jobs().any(|other| *other == job) {
            self.waiting.push_back(job);
            self.feed();
        }
    }

    /// Whether an experiment is being run, or waits for it.
    pub fn has(&self, experiment: &str) -> bool {
        self.jobs().any(|job| job.experiment == experiment)
    }

    pub fn is_idle(&self) -> bool {
        self.jobs().next().is_none()
    }

    /// A worker has done what it was asked for.
    pub fn done(&mut self, worker: WorkerId) -> Option<Job> {
        let job = self.workers.finish(worker);
        self.feed();
        job
    }

    /// A worker is of no use any longer. What it worked at is left.
    pub fn broke(&mut self, worker: WorkerId) -> Option<Job> {
        let job = self.workers.stop(worker);
        self.feed();
        job
    }

    /// Ends what is done for an experiment, or waits to be.
    pub fn stop(&mut self, experiment: &str) {
        self.waiting.retain(|job| job.experiment != experiment);
        self.workers.stop_where(|job| job.is_some_and(|job| job.experiment == experiment));
        self.feed();
    }

    /// Forgets what waits; what runs is not wanted when it comes.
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
                && let Err(why) = self.workers.start(&self.send.reform(Message::Heard))
            {
                self.send.emit(Message::Failed(job.experiment, why));
                continue;
            }
            let message = ToWorker::Report { scenario: job.scenario.clone(), seed: None };
            self.workers.submit(job, message);
        }
    }
}
