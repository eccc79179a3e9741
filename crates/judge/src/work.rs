//! A cache of the runs and fault searches that a verdict needs.
//!
//! A function that judges looks up what it needs in [`Results`], and returns the missing [`Work`]. The cache then hands that
//! out as jobs, to threads or to web workers, and the function is called again. Nothing is run twice.

use faultline_jobs::{JobSource, NewWorker, fingerprint, finish};
use faultline_report::outcome::{measurements, outcome};
use faultline_scenario::Scenario;
use faultline_scenario::document::parse_tree;
use faultline_search::rig::{self, Rig};
use faultline_search::{Finding, Search, SearchRequest};
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// How much is wanted of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Detail {
    /// Its [`measurements`].
    Measured,
    /// Its whole [`outcome`].
    Explained,
}

/// A valid scenario to run, or a valid search.
#[derive(Clone, Debug, PartialEq)]
pub enum Work {
    Run(Rc<Scenario>, Detail),
    Search(Rc<SearchRequest>),
}

impl Work {
    /// Returns a hash that identifies this run or search.
    pub fn fingerprint(&self) -> u64 {
        match self {
            Work::Run(scenario, detail) => fingerprint(&(&**scenario, detail)),
            Work::Search(request) => fingerprint(&**request),
        }
    }
}

/// A whole run, or one run of a search.
pub enum Job {
    Run(Box<Scenario>, Detail),
    Search(Arc<SearchRequest>, rig::Job),
}

pub enum Done {
    /// The JSON text that [`outcome`] or [`measurements`] returns.
    Ran(String),
    Searched(Box<rig::Done>),
}

enum Open {
    Run { scenario: Rc<Scenario>, detail: Detail, is_taken: bool },
    Search(Arc<SearchRequest>, Box<Search>),
}

#[derive(Default)]
pub struct Results {
    reports: BTreeMap<u64, Value>,
    findings: BTreeMap<u64, Finding>,
    /// The work that is wanted and not finished, in order, by its fingerprint.
    open: Vec<(u64, Open)>,
    /// For each job that is handed out, the fingerprint of its work, and its ticket within a search.
    taken: BTreeMap<u32, (u64, u32)>,
    tickets: u32,
    /// With fewer than two, all work is done on the calling thread.
    threads: usize,
}

impl Results {
    /// Creates an empty cache whose work uses `threads` threads. The results do not depend on the number.
    pub fn with_threads(threads: usize) -> Results {
        Results { threads, ..Results::default() }
    }

    /// Returns the cached JSON report of a valid scenario, including the `remedies` and `cures` of its [`outcome`], or the
    /// run that is missing. The rest of that is under `outcome`.
    pub fn report(&self, scenario: &Scenario) -> Result<&Value, Work> {
        self.run(scenario, Detail::Explained)
    }

    /// Like [`Results::report`], but with the `found` of its [`measurements`], and without explanations.
    pub fn measurements(&self, scenario: &Scenario) -> Result<&Value, Work> {
        self.run(scenario, Detail::Measured)
    }

    fn run(&self, scenario: &Scenario, detail: Detail) -> Result<&Value, Work> {
        self.reports
            .get(&fingerprint(&(scenario, detail)))
            .ok_or_else(|| Work::Run(Rc::new(scenario.clone()), detail))
    }

    /// Returns the cached result of a valid search request, or the search that is missing.
    pub fn finding(&self, request: &SearchRequest) -> Result<&Finding, Work> {
        self.findings.get(&fingerprint(request)).ok_or_else(|| Work::Search(Rc::new(request.clone())))
    }

    /// Calls `judge` until it succeeds, executing each missing run or search.
    pub fn settle<T>(&mut self, judge: impl Fn(&Results) -> Result<T, Work>) -> T {
        loop {
            match judge(self) {
                Ok(judged) => return judged,
                Err(work) => self.execute_all(&[work]),
            }
        }
    }

    /// Executes work that is known to be needed.
    pub fn execute_all(&mut self, work: &[Work]) {
        self.want(work);
        finish(self, self.threads);
    }

    /// Sets the work that is handed out as jobs. Work that was wanted before goes on where it is, or is dropped.
    /// Returns whether some was dropped. All jobs are then cancelled.
    pub fn want(&mut self, work: &[Work]) -> bool {
        let mut before = BTreeMap::from_iter(self.open.drain(..));
        for work in work {
            let key = work.fingerprint();
            let is_known = self.reports.contains_key(&key) || self.findings.contains_key(&key);
            if is_known || self.open.iter().any(|(own, _)| *own == key) {
                continue;
            }
            let open = before.remove(&key).unwrap_or_else(|| match work {
                Work::Run(scenario, detail) => {
                    Open::Run { scenario: scenario.clone(), detail: *detail, is_taken: false }
                }
                Work::Search(request) => {
                    let search = Search::new(SearchRequest::clone(request)).expect("it can be searched");
                    Open::Search(Arc::new(SearchRequest::clone(request)), Box::new(search))
                }
            });
            self.open.push((key, open));
        }
        if !before.is_empty() {
            self.cancel();
        }
        !before.is_empty()
    }

    /// Frees all results. Unlike a new cache, it issues no ticket again that a running job still has.
    pub fn clear(&mut self) {
        (self.reports, self.findings) = Default::default();
    }

    /// Returns the total number of runs so far, including those inside finished searches.
    pub fn runs(&self) -> usize {
        let searched = self.findings.values().map(|finding| 1 + finding.schedules + finding.shrink_runs);
        self.reports.len() + searched.sum::<u32>() as usize
    }
}

impl JobSource for Results {
    type Job = Job;
    type Done = Done;

    fn take(&mut self) -> Option<(u32, Job)> {
        let (origin, job) = self.open.iter_mut().find_map(|(key, open)| match open {
            Open::Run { is_taken: true, .. } => None,
            Open::Run { scenario, detail, is_taken } => {
                *is_taken = true;
                Some(((*key, 0), Job::Run(Box::new(Scenario::clone(scenario)), *detail)))
            }
            Open::Search(request, search) => {
                search.take().map(|(ticket, job)| ((*key, ticket), Job::Search(request.clone(), job)))
            }
        })?;
        self.tickets += 1;
        self.taken.insert(self.tickets, origin);
        Some((self.tickets, job))
    }

    fn hear(&mut self, ticket: u32, done: Done) {
        let Some((key, ticket)) = self.taken.remove(&ticket) else { return };
        match done {
            Done::Ran(outcome) => {
                let mut outcome = parse_tree(&outcome).unwrap_or_default();
                let mut report = outcome["report"].take();
                for field in ["remedies", "cures", "found"] {
                    report[field] = outcome[field].take();
                }
                report["outcome"] = outcome;
                self.reports.insert(key, report);
            }
            Done::Searched(done) => {
                let open = self.open.iter_mut().find(|(own, _)| *own == key);
                let Some((_, Open::Search(_, search))) = open else { return };
                search.hear(ticket, *done);
                if !search.is_over() {
                    return;
                }
                self.findings.insert(key, search.finding());
            }
        }
        self.open.retain(|(own, _)| *own != key);
    }

    fn cancel(&mut self) {
        self.taken.clear();
        for (_, open) in &mut self.open {
            match open {
                Open::Run { is_taken, .. } => *is_taken = false,
                Open::Search(_, search) => search.cancel(),
            }
        }
    }

    fn is_over(&self) -> bool {
        self.open.is_empty()
    }

    fn new_worker(&self) -> NewWorker<Job, Done> {
        Box::new(|| {
            let mut warm: Option<(Arc<SearchRequest>, Rig)> = None;
            Box::new(move |job| match job {
                Job::Run(scenario, detail) => {
                    let json = match detail {
                        Detail::Measured => measurements(Scenario::clone(scenario)),
                        Detail::Explained => outcome(Scenario::clone(scenario), None),
                    };
                    Done::Ran(json.expect("it is valid"))
                }
                Job::Search(request, job) => {
                    warm.take_if(|(known, _)| !Arc::ptr_eq(known, request));
                    let new = || (request.clone(), Rig::new(request).expect("it can be searched"));
                    Done::Searched(Box::new(warm.get_or_insert_with(new).1.work(job)))
                }
            })
        })
    }
}
