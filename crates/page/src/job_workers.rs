//! Executes the jobs of a [`JobSource`] on web workers. They start when there is a job for them, and stop when it is over.

use crate::worker_pool::{WorkerEvent, WorkerPool, cores, pool_size};
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_driver::question::{Answer, Question};
use faultline_jobs::JobSource;
use faultline_scenario::document::{parse_tree, read};
use faultline_search::{Search, SearchRequest, rig};
use faultline_texts::text;
use serde::Serialize;
use serde::de::DeserializeOwned;
use yew::Callback;

/// Each worker holds a simulation and its checkpoints in memory.
const WORKERS_MAX: usize = 32;

/// A source whose jobs a web worker can execute.
pub trait Remote: JobSource {
    fn message(&self, job: Self::Job) -> ToWorker;

    /// Reads the result of a job from a worker's reply.
    fn done(reply: &FromWorker) -> Option<Self::Done>;
}

pub struct JobWorkers {
    /// Each worker's task is the ticket of its job.
    pool: WorkerPool<u32>,
    /// Why the workers have stopped before the source was over.
    pub failure: Option<String>,
}

impl JobWorkers {
    pub fn new() -> JobWorkers {
        JobWorkers { pool: WorkerPool::new(), failure: None }
    }

    pub fn is_under_way(&self) -> bool {
        self.pool.size() > 0
    }

    /// Hands out as many jobs as there are cores. Forward `heard`'s messages to [`JobWorkers::receive`].
    pub fn feed(&mut self, source: &mut impl Remote, heard: &Callback<WorkerEvent>) {
        self.failure = None;
        if source.is_over() {
            return self.stop(source);
        }
        // The page has little to do meanwhile, so two cores can both work.
        let most = pool_size(WORKERS_MAX).max(cores().min(2));
        while (self.pool.has_idle() || self.pool.size() < most)
            && let Some((ticket, job)) = source.take()
        {
            if !self.pool.has_idle()
                && let Err(why) = self.pool.start(heard)
            {
                return self.fail(source, why);
            }
            self.pool.submit(ticket, source.message(job));
        }
    }

    /// Stops all workers. Their jobs are handed out again after the next [`JobWorkers::feed`].
    pub fn stop(&mut self, source: &mut impl Remote) {
        self.pool.stop_all();
        source.cancel();
    }

    /// Gives a worker's result to the source, and the worker its next job. Ignores the events of other workers.
    pub fn receive<S: Remote>(&mut self, source: &mut S, event: &WorkerEvent, heard: &Callback<WorkerEvent>) {
        let WorkerEvent(worker, message) = event;
        let done = match message {
            _ if !self.pool.contains(*worker) => return,
            Ok(reply @ (FromWorker::Told(_) | FromWorker::Reported(_))) => S::done(reply),
            Ok(FromWorker::Refused(why)) | Err(why) => return self.fail(source, why.clone()),
            Ok(_) => return,
        };
        match self.pool.finish(*worker).zip(done) {
            Some((ticket, done)) => source.hear(ticket, done),
            None => return self.fail(source, text!("break.not-understood").to_string()),
        }
        self.feed(source, heard);
    }

    fn fail(&mut self, source: &mut impl Remote, why: String) {
        self.stop(source);
        self.failure = Some(why);
    }
}

impl Remote for Search {
    fn message(&self, job: rig::Job) -> ToWorker {
        search_message(self.quest(), &job)
    }

    fn done(reply: &FromWorker) -> Option<rig::Done> {
        done_in(reply)
    }
}

pub fn search_message(request: &SearchRequest, job: &rig::Job) -> ToWorker {
    ToWorker::Ask(Question::Work { quest: json_of(request), job: json_of(job) }.to_bytes())
}

pub fn json_of(job: &impl Serialize) -> String {
    serde_json::to_string(job).expect("a job is JSON")
}

/// Reads a result that a worker has sent as JSON.
pub fn done_in<D: DeserializeOwned>(reply: &FromWorker) -> Option<D> {
    let FromWorker::Told(answer) = reply else { return None };
    let Answer::Worked(done) = postcard::from_bytes(answer).ok()? else { return None };
    read(&parse_tree(&done).ok()?).ok()
}
