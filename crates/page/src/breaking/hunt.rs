//! A search whose jobs are done by workers of the page. It can be stopped, and go on later.

use crate::worker_pool::{Heard, WorkerPool, pool_size};
use faultline_scenario::document::{parse_tree, read};
use faultline_search::remedies::{Weighed, remedies, worth_a_second};
use faultline_search::rig::{Done, Job};
use faultline_search::{Finding, Quest, Search};
use faultline_session::protocol::{FromWorker, ToWorker};
use faultline_session::question::{Answer, Question};
use faultline_session::titles::Titles;
use yew::Callback;

/// Workers at most: each holds a world with its checkpoints.
const WORKERS_MAX: usize = 32;

#[derive(Clone, Copy, PartialEq)]
enum Task {
    Ticket(u32),
    Remedy(usize),
    Pair(usize),
}

pub struct Hunt {
    pub search: Search,
    /// What people call the nodes that its texts name.
    pub titles: Titles,
    /// The answer, while the search is over.
    pub finding: Option<Finding>,
    /// The label of each remedy that was asked for, and its result once it is there.
    pub remedies: Vec<(String, Option<Weighed>)>,
    /// If none of them holds: those that are still to get a second remedy, and the pairs so far.
    pub firsts: Vec<usize>,
    pub pairs: Vec<Weighed>,
    pub failure: Option<String>,
    /// The quest as workers get it.
    quest: String,
    workers: WorkerPool<Task>,
}

impl Hunt {
    pub fn new(quest: Quest) -> Result<Hunt, String> {
        let text = serde_json::to_string(&quest).expect("a quest is JSON");
        let search = Search::new(quest).map_err(|error| error.to_string())?;
        Ok(Hunt {
            search,
            titles: Titles::default(),
            finding: None,
            remedies: Vec::new(),
            firsts: Vec::new(),
            pairs: Vec::new(),
            failure: None,
            quest: text,
            workers: WorkerPool::new(),
        })
    }

    pub fn is_under_way(&self) -> bool {
        self.workers.size() > 0
    }

    /// Whether there is work left, be it under way or not.
    pub fn has_work(&self) -> bool {
        !self.search.is_over()
            || self.remedies.iter().any(|(_, weighed)| weighed.is_none())
            || !self.firsts.is_empty()
    }

    /// Starts workers on every core but one, which is the page's. Pass what `heard` gets on to [`Hunt::hear`].
    pub fn go_on(&mut self, heard: &Callback<Heard>) {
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

    /// Adds the remedies against what was found to the work.
    pub fn ask_for_remedies(&mut self) {
        if let Some(broken) = self.finding.as_ref().and_then(|finding| finding.broken.as_ref()) {
            let all = remedies(self.search.stage(), &broken.faults);
            self.remedies = all.into_iter().map(|remedy| (remedy.label, None)).collect();
        }
    }

    pub fn hear(&mut self, Heard(worker, said): Heard) {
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
            let question = Question::Work { quest: self.quest.clone(), job };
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
