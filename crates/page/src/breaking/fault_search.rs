//! A fault search that runs on a pool of web workers. It can be stopped and resumed.

use crate::worker_pool::{WorkerEvent, WorkerPool, pool_size};
use faultline_scenario::document::{parse_tree, read};
use faultline_search::remedies::{Weighed, remedies, worth_a_second};
use faultline_search::rig::{Done, Job};
use faultline_search::{Finding, Search, SearchRequest};
use faultline_session::protocol::{FromWorker, ToWorker};
use faultline_session::question::{Answer, Question};
use faultline_session::titles::Titles;
use yew::Callback;

/// Maximum number of search workers. Each holds a simulation and its checkpoints in memory.
const WORKERS_MAX: usize = 32;

#[derive(Clone, Copy, PartialEq)]
enum Task {
    Ticket(u32),
    Remedy(usize),
    Pair(usize),
}

pub struct FaultSearch {
    pub search: Search,
    /// Display names for the nodes mentioned in the search's messages.
    pub titles: Titles,
    /// The search result, or `None` while the search is unfinished.
    pub finding: Option<Finding>,
    /// The label of each design change proposed against the failure, with its result once evaluated.
    pub remedies: Vec<(String, Option<Weighed>)>,
    /// Indexes of the design changes still to be tried in pairs. Used only if no single change prevents the
    /// failure.
    pub firsts: Vec<usize>,
    pub pairs: Vec<Weighed>,
    pub failure: Option<String>,
    /// The search request as JSON, for the workers.
    request: String,
    workers: WorkerPool<Task>,
}

impl FaultSearch {
    pub fn new(request: SearchRequest) -> Result<FaultSearch, String> {
        let text = serde_json::to_string(&request).expect("a request is JSON");
        let search = Search::new(request).map_err(|error| error.to_string())?;
        Ok(FaultSearch {
            search,
            titles: Titles::default(),
            finding: None,
            remedies: Vec::new(),
            firsts: Vec::new(),
            pairs: Vec::new(),
            failure: None,
            request: text,
            workers: WorkerPool::new(),
        })
    }

    pub fn is_under_way(&self) -> bool {
        self.workers.size() > 0
    }

    /// Returns whether any jobs remain, running or not.
    pub fn has_work(&self) -> bool {
        !self.search.is_over()
            || self.remedies.iter().any(|(_, weighed)| weighed.is_none())
            || !self.firsts.is_empty()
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

    /// Queues the evaluation of design changes that might prevent the failure found.
    pub fn ask_for_remedies(&mut self) {
        if let Some(broken) = self.finding.as_ref().and_then(|finding| finding.broken.as_ref()) {
            let all = remedies(self.search.stage(), &broken.faults);
            self.remedies = all.into_iter().map(|remedy| (remedy.label, None)).collect();
        }
    }

    pub fn receive(&mut self, WorkerEvent(worker, said): WorkerEvent) {
        if !self.workers.contains(worker) {
            return;
        }
        let done = match said {
            Ok(FromWorker::Told(bytes)) => done_in(&bytes),
            Ok(FromWorker::Refused(why)) | Err(why) => return self.fail(why),
            Ok(_) => return,
        };
        match (self.workers.finish(worker), done) {
            (Some(Task::Ticket(ticket)), Some(done)) => self.search.hear(ticket, done),
            (Some(Task::Remedy(number)), Some(Done::Weighed(weighed))) => {
                self.remedies[number].1 = Some(*weighed);
                let all: Option<Vec<&Weighed>> =
                    self.remedies.iter().map(|(_, weighed)| weighed.as_ref()).collect();
                self.firsts = all.map_or(Vec::new(), |all| worth_a_second(self.search.quest().promise, &all));
            }
            (Some(Task::Pair(number)), Some(done)) => {
                self.firsts.retain(|first| *first != number);
                if let Done::Weighed(pair) = done
                    && !self.pairs.iter().any(|other| other.is_same_pair(&pair))
                {
                    self.pairs.push(*pair);
                }
            }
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
            && let Some((task, job)) = self.take()
        {
            let job = serde_json::to_string(&job).expect("a job is JSON");
            let question = Question::Work { quest: self.request.clone(), job };
            self.workers.submit(task, ToWorker::Ask(question.to_bytes()));
        }
    }

    fn take(&mut self) -> Option<(Task, Job)> {
        if let Some((ticket, job)) = self.search.take() {
            return Some((Task::Ticket(ticket), job));
        }
        let singles = (0..self.remedies.len()).filter(|number| self.remedies[*number].1.is_none());
        let mut left = singles.map(Task::Remedy).chain(self.firsts.iter().copied().map(Task::Pair));
        let task = left.find(|task| self.workers.tasks().all(|taken| taken != task))?;
        let faults = self.finding.as_ref()?.broken.as_ref()?.faults.clone();
        match task {
            Task::Remedy(number) => Some((task, Job::Remedy { faults, number })),
            Task::Pair(number) => Some((task, Job::Pair { faults, number })),
            Task::Ticket(_) => None,
        }
    }
}

fn done_in(answer: &[u8]) -> Option<Done> {
    let Answer::Worked(done) = postcard::from_bytes(answer).ok()? else { return None };
    read(&parse_tree(&done).ok()?).ok()
}
