//! The runs of a search or sweep, and the result rows built from them.

use faultline_engine::order::{key_of, places_by};
use faultline_judge::sizing::{Miss, Target};
use faultline_scenario::Scenario;
use faultline_session::link::ShareLink;
use faultline_session::measured::Measured;
use faultline_sweep::ahead::{Ahead, Task};
use faultline_sweep::frontier::{figures_of, frontier};
use faultline_sweep::plan::Plan;
use faultline_sweep::right_size::{Job, Search};
use faultline_texts::{separator, text};

/// Maximum number of runs in a sweep in the browser. The command line allows more.
pub const SWEEP_RUNS_MAX: u64 = 400;

pub enum Work {
    Search(Box<Ahead>),
    Sweep {
        plan: Box<Plan>,
        target: Target,
        cluster: usize,
        next: u64,
        results: Vec<Option<Measured>>,
        /// For each run of a sweep, the required limits that cannot be judged for its design.
        undecided: Vec<Vec<Miss>>,
    },
}

/// One row of the results table: a search configuration or a sweep run.
#[derive(Clone, PartialEq)]
pub struct Row {
    pub measured: Measured,
    pub words: String,
    /// The names of the target's limits that are missed. Empty if all are met.
    pub misses: String,
    /// Whether some of the configuration's seeds have not been run yet.
    pub is_open: bool,
    pub is_best: bool,
    pub is_on_frontier: bool,
    /// The share link of the row's run.
    pub link: Option<String>,
}

impl Work {
    /// Returns the next run that can start, with its scenario as JSON and its seed.
    pub fn take(&mut self) -> Option<(Task, String, u64)> {
        let (task, scenario, seed) = match self {
            Work::Search(ahead) => ahead.take()?,
            Work::Sweep { plan, target, cluster, next, undecided, .. } => loop {
                if *next >= plan.runs() {
                    return None;
                }
                let run = *next;
                *next += 1;
                // An invalid combination gets no result.
                if let Ok(scenario) = plan.scenario_of(run) {
                    let seed = plan.seed(run);
                    undecided[run as usize] = target.undecided(&scenario, *cluster);
                    break (Task::Job(Job { point: run as usize, seed }), scenario, seed);
                }
            },
        };
        Some((task, as_json(&scenario), seed))
    }

    pub fn receive(&mut self, task: Task, measured: Measured) {
        match (self, task) {
            (Work::Search(ahead), task) => ahead.hear(task, measured),
            (Work::Sweep { results, .. }, Task::Job(job)) => results[job.point] = Some(measured),
            // A sweep makes no speculative runs.
            (Work::Sweep { .. }, Task::Guess(_)) => {}
        }
    }

    /// Returns the number of finished runs and the maximum total.
    pub fn progress(&self, runs_max: usize) -> (usize, usize) {
        match self {
            Work::Search(ahead) => (ahead.search.runs_done(), runs_max),
            Work::Sweep { plan, results, .. } => {
                (results.iter().flatten().count(), (plan.runs() - plan.unusable_runs()) as usize)
            }
        }
    }

    pub fn is_over(&self) -> bool {
        match self {
            Work::Search(ahead) => ahead.search.is_over(),
            Work::Sweep { .. } => {
                let (done, all) = self.progress(0);
                done == all
            }
        }
    }

    /// Appends share links for the rows started since the last call. `seed` is the search's first seed.
    pub fn add_links(&self, links: &mut Vec<Option<String>>, seed: u64) {
        let begun = match self {
            Work::Search(ahead) => ahead.search.points.len(),
            Work::Sweep { next, .. } => *next as usize,
        };
        links.extend((links.len()..begun).map(|row| self.link(row, seed)));
    }

    fn link(&self, row: usize, seed: u64) -> Option<String> {
        let (scenario, seed) = match self {
            Work::Search(ahead) => (ahead.search.points[row].scenario.clone(), seed),
            Work::Sweep { plan, .. } => (plan.scenario_of(row as u64).ok()?, plan.seed(row as u64)),
        };
        let link = ShareLink { scenario, seed, commands: Vec::new(), trace_hash: None, at: None };
        link.encode().ok()
    }

    /// Returns a result row for everything that was run, sorted by cost.
    pub fn rows(&self, links: &[Option<String>]) -> Vec<Row> {
        let mut rows = match self {
            Work::Search(ahead) => rows_of_search(&ahead.search, links),
            Work::Sweep { plan, target, results, undecided, .. } => {
                rows_of_sweep(plan, target, results, undecided, links)
            }
        };
        let by_cost = places_by(rows.len(), |place| key_of(rows[place].measured.usd_per_month));
        let mut sorted = Vec::with_capacity(rows.len());
        for place in by_cost {
            let empty =
                Row { words: String::new(), misses: String::new(), link: None, ..rows[place as usize] };
            sorted.push(std::mem::replace(&mut rows[place as usize], empty));
        }
        sorted
    }
}

fn rows_of_search(search: &Search, links: &[Option<String>]) -> Vec<Row> {
    let (best, frontier) = (search.best(), search.frontier());
    let mut rows = Vec::new();
    for (place, point) in search.points.iter().enumerate() {
        let Some(measured) = point.worst.or(point.runs.iter().flatten().next().copied()) else { continue };
        rows.push(Row {
            measured,
            words: search.space().differences(&point.configuration),
            misses: words(&point.misses),
            is_open: point.is_open(),
            is_best: best == Some(place),
            is_on_frontier: frontier.contains(&place),
            link: links.get(place).cloned().flatten(),
        });
    }
    rows
}

fn rows_of_sweep(
    plan: &Plan,
    target: &Target,
    results: &[Option<Measured>],
    undecided: &[Vec<Miss>],
    links: &[Option<String>],
) -> Vec<Row> {
    // As in a search, a run that fails too often is excluded from the frontier.
    let is_sound = |result: &&Measured| !target.misses(result).iter().any(Miss::is_unsound);
    let figures: Vec<_> =
        results.iter().map(|result| result.as_ref().filter(is_sound).map(figures_of)).collect();
    let frontier = frontier(&figures);
    let mut rows = Vec::new();
    for (run, result) in results.iter().enumerate() {
        let Some(measured) = *result else { continue };
        let mut told = String::new();
        for (varied, value) in plan.varied().iter().zip(plan.values(run as u64)) {
            told = format!("{told}{}: {value}, ", varied.name);
        }
        rows.push(Row {
            measured,
            words: told + &text!("transport.seed", seed = plan.seed(run as u64)),
            misses: words(&[target.misses(&measured), undecided[run].clone()].concat()),
            is_open: false,
            is_best: false,
            is_on_frontier: frontier.contains(&run),
            link: links.get(run).cloned().flatten(),
        });
    }
    rows
}

fn words(misses: &[Miss]) -> String {
    let names: Vec<&str> = misses.iter().map(|miss| miss.limit).collect();
    names.join(separator())
}

fn as_json(scenario: &Scenario) -> String {
    serde_json::to_string(scenario).expect("a scenario is JSON")
}
