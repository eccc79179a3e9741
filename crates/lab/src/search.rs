//! The search for a schedule that breaks a program.
//!
//! It hands out batches of jobs. A batch depends only on the results of the batches before it, and the first job that breaks
//! the program counts. Some jobs continue an earlier run from the moment at which it did something [new](crate::novelty).

use crate::adversary::Adversary;
use crate::finding::Finding;
use crate::schedule::Schedule;
use crate::simulation::Simulation;
use crate::tactics::Kinds;
use crate::{Lab, MS};
use faultline_engine::random::mix;
use faultline_engine::{Purpose, Stream};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const BATCH_MAX: u32 = 100;
/// The share of runs that continue an earlier one, and the latest time from which they do.
const CONTINUED: f64 = 0.25;
const CONTINUED_NS_MAX: u64 = 4_000 * MS;
/// The number of recent runs that can be continued.
const STARTS_MAX: usize = 200;
/// Where a violation shows at once, only one in this many runs goes on to the quiet period.
const WHOLE_EVERY: u32 = 16;
/// After a break that other checkers would not see, the search tries this many more schedules for a clearer one.
const AFTER_WEAK: u32 = 300;
/// The limit on the types of message that tactics aim at.
const KINDS_MAX: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Verdict {
    Held,
    Broken,
    /// Some run could not be judged, and none broke the program.
    Undecided,
}

/// The result of a search.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Report {
    pub verdict: Verdict,
    /// The number of schedules that were tried, up to the one that broke the program.
    pub schedules: u32,
    pub sentence: String,
    /// The smallest run that breaks the program, or else the last one. `None` if a run did not end.
    pub finding: Option<Finding>,
}

#[derive(Clone)]
pub(crate) struct Job {
    /// The moves before the adversary begins, and the time at which it does.
    before: Schedule,
    from_ns: u64,
    seed: u64,
    has_faults: bool,
    kinds: Arc<Kinds>,
}

pub(crate) struct Done {
    schedule: Schedule,
    is_broken: bool,
    is_weak: bool,
    is_undecided: bool,
    kinds: Kinds,
    fingerprints: BTreeMap<u64, u64>,
}

impl Job {
    pub fn work(&self, lab: &Lab) -> Done {
        let adversary =
            Adversary::new(lab, &self.kinds, self.seed, (&self.before, self.from_ns), self.has_faults);
        let run = Simulation::run(lab, &self.before, Some(adversary), false);
        Done {
            is_broken: run.problem.is_some(),
            is_weak: run.problem.as_ref().is_some_and(|problem| problem.is_weak()),
            is_undecided: run.is_undecided,
            kinds: run.kinds.iter().take(KINDS_MAX).map(|(kind, count)| (kind.to_string(), *count)).collect(),
            fingerprints: run.novelty.fingerprints,
            schedule: run.agenda.schedule,
        }
    }
}

impl Done {
    /// Whether the later jobs of its batch are not needed.
    pub fn ends_search(&self) -> bool {
        self.is_broken && !self.is_weak
    }
}

#[derive(Default)]
pub(crate) struct Search {
    pub tried: u32,
    pub undecided: u32,
    /// The schedule that broke the program, its number, and whether the search looks for no clearer one.
    pub found: Option<(Schedule, u32, bool)>,
    pub last: Schedule,
    kinds: Kinds,
    fingerprints: BTreeSet<u64>,
    /// Runs that did something new, each with the time of that.
    starts: Vec<(Schedule, u64)>,
}

impl Search {
    /// Returns the next jobs, which is none once the search is over. The first run has no faults.
    pub fn next_batch(&self, lab: &Lab) -> Vec<Job> {
        let end = match self.found {
            Some((_, _, true)) => 0,
            Some((_, number, false)) => lab.schedules.min(number.saturating_add(AFTER_WEAK)),
            None => lab.schedules,
        };
        let kinds = Arc::new(self.kinds.clone());
        let job = |number: u32| {
            let seed = mix(mix(lab.seed) ^ u64::from(number));
            let mut dice = Stream::new(seed, Purpose::Swarm, 0);
            let is_whole = lab.workload.converges() || number.is_multiple_of(WHOLE_EVERY);
            let start = self.starts.get(dice.below(self.starts.len().max(1) as u32) as usize);
            let (before, from_ns) = match start.filter(|_| dice.chance(CONTINUED)) {
                Some((earlier, from_ns)) => {
                    let moves = earlier.moves.iter().filter(|one| one.at_ns <= *from_ns).cloned();
                    (Schedule::new(earlier.seed, moves.collect(), is_whole), *from_ns)
                }
                None => (Schedule::new(seed >> 32, Vec::new(), is_whole), 0),
            };
            Job { before, from_ns, seed, has_faults: number > 0, kinds: kinds.clone() }
        };
        (self.tried..end.min(self.tried.saturating_add((4 * self.tried).clamp(1, BATCH_MAX))))
            .map(job)
            .collect()
    }

    /// Takes the result of the next job.
    pub fn hear(&mut self, done: Done) {
        self.tried += 1;
        self.undecided += u32::from(done.is_undecided);
        if done.ends_search() || done.is_broken && self.found.is_none() {
            self.found = Some((done.schedule.clone(), self.tried, !done.is_weak));
        }
        for (kind, (count, is_reply)) in done.kinds {
            if self.kinds.len() < KINDS_MAX || self.kinds.contains_key(&kind) {
                self.kinds.entry(kind).or_insert((0, is_reply)).0 += count;
            }
        }
        let new =
            done.fingerprints.into_iter().filter(|(fingerprint, _)| self.fingerprints.insert(*fingerprint));
        if let Some(from_ns) = new.map(|(_, at_ns)| at_ns).filter(|at_ns| *at_ns <= CONTINUED_NS_MAX).max() {
            self.starts.drain(..(self.starts.len() + 1).saturating_sub(STARTS_MAX));
            self.starts.push((done.schedule.clone(), from_ns));
        }
        self.last = done.schedule;
    }
}
