//! A fault search that runs on a pool of web workers. It can be stopped and resumed.

use crate::worker_pool::{WorkerEvent, WorkerPool, pool_size};
use faultline_scenario::document::{parse_tree, read};

use faultline_search::{Finding, Search, SearchRequest};
use faultline_session::protocol::{FromWorker, ToWorker};
use faultline_session::question::{Answer, Question};
use faultline_session::titles::Titles;
use yew::Callback;

/// Maximum number of search workers. Each holds a simulation and its checkpoints in memory.
pub const WORKERS_MAX: usize = 32;

pub struct FaultSearch {
    pub search: Search,
    /// Display names for the nodes mentioned in the search's messages.
    pub titles: Titles,
    /// The search result, or `None` while the search is unfinished.
    pub finding: Option<Finding>,
    pub failure: Option<String>,
    /// The search request as JSON, for the workers.
    request: String,
    /// Each worker's task is the ticket of its job.
    workers: WorkerPool<u32>,
}

impl FaultSearch {
    pub fn new(request: SearchRequest) -> Result<FaultSearch, String> {
        let text = serde_json::to_string(&request).expect("a request is JSON");
        let search = Search::new(request).map_err(|error| error.to_string())?;
        Ok(FaultSearch {
            search,
            titles: Titles::default(),
            finding: None,

            failure: None,
            request: text,
            workers: WorkerPool::new(),
        })
    }

    pub fn is_under_way(&self) -> bool {
        self.workers.size() > 0
    }

    pub fn has_held(&self) -> bool {
        self.finding.as_ref().is_some_and(Finding::has_held)
    }

    /// Returns whether any jobs remain, running or not.
    pub fn has_work(&self) -> bool {
        !self.search.is_over()
    }

    /// Starts a worker on every core but one, which is left to the page. Forward `heard`'s messages to
    /// [`FaultSearch::receive`].
    pub fn resume(&mut self, heard: &Callback<WorkerEvent>) {
        self.stop();
        self.failure = None;
        self.finding.take_if(|_| !self.search.is_over());
        for _ in 0..pool_size(WORKERS_MAX) {
            if let Err(why) = self.workers.start(heard) {
                return self.fail(why);
            }
        }
        self.feed();
    }

    pub fn stop(&mut self) {
        self.workers.stop_all();
        self.search.cancel();
    }

    pub fn receive(&mut self, WorkerEvent(worker, message): WorkerEvent) {
        if !self.workers.contains(worker) {
            return;
        }
        let done = match message {
            Ok(FromWorker::Told(bytes)) => done_in(&bytes),
            Ok(FromWorker::Refused(why)) | Err(why) => return self.fail(why),
            Ok(_) => return,
        };
        match (self.workers.finish(worker), done) {
            (Some(ticket), Some(done)) => self.search.hear(ticket, done),
            _ => return self.fail(faultline_texts::text!("break.not-understood").to_string()),
        }
        self.feed();
    }

    fn fail(&mut self, why: String) {
        self.stop();
        self.failure = Some(why);
    }

    fn feed(&mut self) {
        if self.search.is_over() && self.finding.is_none() {
            self.finding = Some(self.search.finding());
        }
        if !self.has_work() {
            return self.stop();
        }
        while self.workers.has_idle()
            && let Some((ticket, job)) = self.search.take()
        {
            let job = serde_json::to_string(&job).expect("a job is JSON");
            let question = Question::Work { quest: self.request.clone(), job };
            self.workers.submit(ticket, ToWorker::Ask(question.to_bytes()));
        }
    }
}

/// Reads the result of a job from a worker's answer.
pub fn done_in<D: serde::de::DeserializeOwned>(answer: &[u8]) -> Option<D> {
    let Answer::Worked(done) = postcard::from_bytes(answer).ok()? else { return None };
    read(&parse_tree(&done).ok()?).ok()
}
