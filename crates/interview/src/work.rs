//! A cache of the runs and fault searches that grading needs.
//!
//! A grading function looks up what it needs in [`Results`], and returns the first missing [`Work`] as its
//! error. The page hands that work to a web worker, the command line does it itself, and both then call the
//! function again. Nothing is run twice.

use faultline_report::outcome::outcome;
use faultline_scenario::Scenario;
use faultline_scenario::document::parse_tree;
use faultline_search::descent::fingerprint;
use faultline_search::{Finding, SearchRequest, find};
use serde_json::Value;
use std::collections::BTreeMap;
use std::rc::Rc;

#[derive(Clone, Debug, PartialEq)]
pub enum Work {
    Run(Rc<Scenario>),
    Search(Rc<SearchRequest>),
}

impl Work {
    /// Returns a hash that identifies this run or search.
    pub fn fingerprint(&self) -> u64 {
        match self {
            Work::Run(scenario) => fingerprint(&**scenario),
            Work::Search(request) => fingerprint(&**request),
        }
    }
}

#[derive(Default)]
pub struct Results {
    reports: BTreeMap<u64, Value>,
    findings: BTreeMap<u64, Finding>,
    /// The threads of a search. With fewer than two, all work is done on the calling thread.
    threads: usize,
}

impl Results {
    /// Creates an empty cache whose searches use `threads` threads. Their findings do not depend on the number.
    pub fn with_threads(threads: usize) -> Results {
        Results { threads, ..Results::default() }
    }

    /// Returns the cached JSON report of a valid scenario, including the `remedies` and `cures` of its
    /// [`outcome`], or the run that is missing.
    pub fn report(&self, scenario: &Scenario) -> Result<&Value, Work> {
        self.reports.get(&fingerprint(scenario)).ok_or_else(|| Work::Run(Rc::new(scenario.clone())))
    }

    /// Returns the cached result of a valid search request, or the search that is missing.
    pub fn finding(&self, request: &SearchRequest) -> Result<&Finding, Work> {
        self.findings.get(&fingerprint(request)).ok_or_else(|| Work::Search(Rc::new(request.clone())))
    }

    /// Caches a run's result, given as the JSON text that [`outcome`] returns.
    pub fn ran(&mut self, scenario: &Scenario, outcome: &str) {
        let mut outcome = parse_tree(outcome).unwrap_or_default();
        let mut report = outcome["report"].take();
        for field in ["remedies", "cures"] {
            report[field] = outcome[field].take();
        }
        self.reports.insert(fingerprint(scenario), report);
    }

    pub fn found(&mut self, request: &SearchRequest, finding: Finding) {
        self.findings.insert(fingerprint(request), finding);
    }

    /// Calls `judge` until it succeeds, executing each missing run or search.
    pub fn settle<T>(&mut self, judge: impl Fn(&Results) -> Result<T, Work>) -> T {
        loop {
            match judge(self) {
                Ok(judged) => return judged,
                Err(work) => self.execute(&work),
            }
        }
    }

    /// Executes work that is known to be needed. The first run goes on beside the rest, if there are threads.
    pub fn execute_all(&mut self, work: &[Work]) {
        let beside = work.iter().filter(|_| self.threads > 1).find_map(|work| match work {
            Work::Run(scenario) => Some(&**scenario),
            Work::Search(_) => None,
        });
        std::thread::scope(|scope| {
            let running = beside.map(|scenario| (scenario, scope.spawn(|| run(scenario))));
            for work in work.iter().filter(|work| !matches!(work, Work::Run(own) if Some(&**own) == beside)) {
                self.execute(work);
            }
            if let Some((scenario, thread)) = running {
                self.ran(scenario, &thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
            }
        });
    }

    fn execute(&mut self, work: &Work) {
        match work {
            Work::Run(scenario) if self.report(scenario).is_err() => self.ran(scenario, &run(scenario)),
            Work::Search(request) if self.finding(request).is_err() => {
                self.found(request, self.search(request))
            }
            _ => {}
        }
    }

    fn search(&self, request: &SearchRequest) -> Finding {
        #[cfg(not(target_arch = "wasm32"))]
        if self.threads > 1 {
            let mut search = faultline_search::Search::new(request.clone()).expect("it can be searched");
            faultline_search::threads::finish(&mut search, self.threads, &mut ());
            return search.finding();
        }
        find(request.clone()).expect("it can be searched")
    }

    /// Returns the total number of runs so far, including those inside searches.
    pub fn runs(&self) -> usize {
        let searched = self.findings.values().map(|finding| 1 + finding.schedules + finding.shrink_runs);
        self.reports.len() + searched.sum::<u32>() as usize
    }
}

fn run(scenario: &Scenario) -> String {
    outcome(scenario.clone(), None).expect("it is valid")
}
