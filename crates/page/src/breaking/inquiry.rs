//! All work on one question about a design: the table, the searches for several faults, and the fixes.
//!
//! One of them runs at a time. If no single fault breaks the design, a search for each promise follows by itself.

use super::dialog::SCHEDULES;
use super::fault_search::FaultSearch;
use crate::job_workers::{JobWorkers, Remote, done_in, json_of};
use crate::worker_pool::WorkerEvent;
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_harden::{Change, Done, Hardening, Job, Request, Step};
use faultline_jobs::JobSource;
use faultline_report::verdict::Verdict;
use faultline_scenario::promise::Promise;
use faultline_search::{Pass, SearchRequest};
use faultline_words::titles::Titles;
use std::collections::BTreeSet;
use yew::Callback;

pub struct Inquiry {
    pub hardening: Hardening,
    /// The workers of the hardening.
    workers: JobWorkers,
    /// The searches that have begun, for one promise each.
    pub searches: Vec<FaultSearch>,
    /// The fixes that the user has unticked, each with the index of its repair.
    pub unticked: BTreeSet<(usize, Change)>,
    titles: Titles,
}

impl Remote for Hardening {
    fn message(&self, job: Job) -> ToWorker {
        ToWorker::Harden(json_of(&job))
    }

    fn done(reply: &FromWorker) -> Option<Done> {
        done_in(reply)
    }
}

impl Inquiry {
    pub fn new(request: Request, titles: Titles) -> Result<Inquiry, String> {
        Ok(Inquiry {
            hardening: Hardening::new(request).map_err(|error| error.to_string())?,
            workers: JobWorkers::new(),
            searches: Vec::new(),
            unticked: BTreeSet::new(),
            titles,
        })
    }

    pub fn request(&self) -> &Request {
        self.hardening.request()
    }

    pub fn step(&self) -> Step {
        self.hardening.progress().step
    }

    pub fn has_weak_spots(&self) -> bool {
        self.hardening.progress().verdict() == Verdict::Broken
    }

    pub fn is_broken(&self) -> bool {
        self.has_weak_spots() || self.searches.iter().any(|search| search.search.has_found())
    }

    pub fn can_fix(&self) -> bool {
        self.step() == Step::TableDone && self.is_broken()
    }

    pub fn has_work(&self) -> bool {
        !self.hardening.is_over()
            || self.step() == Step::TableDone && self.searches.iter().any(FaultSearch::has_work)
    }

    pub fn is_under_way(&self) -> bool {
        self.workers.is_under_way() || self.searches.iter().any(FaultSearch::is_under_way)
    }

    pub fn failure(&self) -> Option<&String> {
        self.workers
            .failure
            .iter()
            .chain(self.searches.iter().flat_map(|search| &search.workers.failure))
            .next()
    }

    pub fn stop(&mut self) {
        self.workers.stop(&mut self.hardening);
        self.searches.iter_mut().for_each(FaultSearch::stop);
    }

    pub fn resume(&mut self, heard: &Callback<WorkerEvent>) {
        self.stop();
        if !self.hardening.is_over() {
            self.workers.feed(&mut self.hardening, heard);
        } else if self.has_work()
            && let Some(search) = self.searches.iter_mut().find(|search| search.has_work())
        {
            search.resume(heard);
        }
    }

    pub fn receive(&mut self, event: WorkerEvent, heard: &Callback<WorkerEvent>) {
        let was_under_way = self.is_under_way();
        self.workers.receive(&mut self.hardening, &event, heard);
        if let Some(search) = self.searches.iter_mut().find(|search| search.is_under_way()) {
            search.receive(&event, heard);
        }
        if was_under_way && !self.is_under_way() && self.failure().is_none() {
            let is_open = self.step() == Step::TableDone && !self.has_work() && !self.is_broken();
            if let Some(promise) = self.request().promises.get(self.searches.len()).filter(|_| is_open) {
                self.search(*promise, Pass::Skipped);
            }
            self.resume(heard);
        }
    }

    /// Begins a search for the smallest fault that breaks a promise which the table has broken.
    pub fn find_smallest(&mut self) {
        let progress = self.hardening.progress().clone();
        let mut judged = progress.rows.iter().flat_map(|row| &row.trials).flat_map(|trial| &trial.promises);
        if let Some(broken) = judged.find(|judged| judged.verdict == Verdict::Broken) {
            self.search(broken.promise, Pass::Whole);
        }
    }

    pub fn make_it_hold(&mut self) {
        let found = self.searches.iter().filter(|search| search.search.has_found() && !self.has_weak_spots());
        let faults = |search: &FaultSearch| {
            let shrunk = search.finding.as_ref().and_then(|finding| Some(&finding.broken.as_ref()?.faults));
            Some((search.search.quest().promise, shrunk.or(search.search.trying())?.clone()))
        };
        let breaks = found.filter_map(faults).collect();
        self.searches.iter_mut().for_each(FaultSearch::stop);
        self.hardening.make_it_hold(breaks);
    }

    /// Returns the ticked changes of a repair.
    pub fn chosen(&self, repair: usize) -> Vec<Change> {
        let changes =
            self.hardening.progress().repairs.get(repair).map_or(Vec::new(), |repair| repair.changes());
        self.request().selected(&changes, |change| !self.is_unticked(repair, change))
    }

    pub fn is_unticked(&self, repair: usize, change: &Change) -> bool {
        self.unticked.contains(&(repair, change.clone()))
    }

    fn search(&mut self, promise: Promise, pass: Pass) {
        let request = self.request();
        match FaultSearch::new(SearchRequest {
            schedules: SCHEDULES,
            pass,
            ..request.search(&request.scenario, promise)
        }) {
            Ok(mut search) => {
                search.titles = self.titles.clone();
                self.searches.push(search);
            }
            Err(why) => self.workers.failure = Some(why),
        }
    }
}
