//! Chooses the next fault schedule to try.
//!
//! Guesses from the fault-free run come first. If the design survives a guess, it has used another route,
//! such as a promoted replica, a stand-in or another proxy. That run's lineage yields follow-up guesses,
//! added to the faults that it survived. Later, guesses alternate with mutations of the closest schedules and
//! with random schedules.

use super::guesses::guesses;
use super::lineage::Lineage;
use super::random::{drawn, varied};
use super::rig::{Job, Tried};
use super::setup::{SearchSetup, end_ms};
use super::{Schedule, SearchRequest};
use faultline_engine::{Purpose, Stream};
use faultline_jobs::fingerprint;
use std::collections::{BTreeSet, VecDeque};

/// Number of fault schedules at the start of the plan that are all chosen by heuristics instead of at random,
/// if the heuristics yield enough. The search's initial phase of single faults does not count.
const GUESSES_FIRST: usize = 32;
/// Maximum number of follow-up fault schedules derived from one that the design survived, and maximum number
/// queued in total.
const FURTHER_OF_ONE: usize = 3;
const FURTHER_MAX: usize = 256;
/// Number of fault schedules that nearly broke the guarantee and are kept for mutation.
const CLOSEST_MAX: usize = 8;
/// Number of consecutive duplicate or disallowed random schedules after which the search concludes that no
/// new ones remain.
const DRAWS_MAX: u32 = 2_000;

pub struct Plan {
    rng: Stream,
    is_guided: bool,
    first: VecDeque<Schedule>,
    further: VecDeque<Schedule>,
    /// The fault schedules that came closest to breaking the guarantee, closest first.
    closest: Vec<(Schedule, Tried)>,
    planned: BTreeSet<u64>,
}

impl Plan {
    pub fn new(request: &SearchRequest) -> Plan {
        Plan {
            rng: Stream::new(request.seed, Purpose::Search, 0),
            is_guided: request.is_guided,
            first: VecDeque::new(),
            further: VecDeque::new(),
            closest: Vec::new(),
            planned: BTreeSet::new(),
        }
    }

    /// Returns the job for the fault-free run. The seed chooses the time range in which messages are traced.
    pub fn calm(&mut self, setup: &SearchSetup) -> Job {
        let look_ms = libm::floor(setup.from_ms + setup.from_ms.min(setup.usual_ms) * self.rng.unit() / 2.0);
        Job::Try { faults: Vec::new(), look_ms: self.is_guided.then_some(look_ms), is_whole: true }
    }

    /// Returns a job for an untried fault schedule, or `None` if no allowed one seems to remain.
    pub fn next(&mut self, setup: &SearchSetup) -> Option<Job> {
        for draw in 0..DRAWS_MAX {
            let number = self.planned.len();
            let turn = if number < GUESSES_FIRST { 0 } else { number % 4 };
            let guess = match turn {
                0 => self.first.pop_front().or_else(|| self.further.pop_front()),
                1 => self.further.pop_front().or_else(|| self.first.pop_front()),
                _ => None,
            };
            let is_guess = guess.is_some();
            let varies = self.is_guided
                && number.is_multiple_of(2)
                && !self.closest.is_empty()
                && draw < DRAWS_MAX / 2;
            let mut faults = match guess {
                Some(guess) => guess,
                None if varies => {
                    let (close, _) = &self.closest[self.rng.below(self.closest.len() as u32) as usize];
                    varied(setup, close, &mut self.rng)
                }
                None => drawn(setup, &mut self.rng),
            };
            in_order(&mut faults);
            if setup.can_run(&faults) && self.planned.insert(fingerprint(&faults)) {
                let can_grow = is_guess && faults.len() < setup.model.in_all as usize;
                let look_ms = can_grow.then(|| settled_ms(setup, &faults));
                return Some(Job::Try { faults, look_ms, is_whole: false });
            }
        }
        None
    }

    /// Records a fault schedule that the design survived. Derives follow-up schedules from it, and keeps it
    /// if it nearly broke the guarantee.
    pub fn survived(&mut self, setup: &SearchSetup, faults: Schedule, mut tried: Tried) {
        if let Some(lineage) = tried.lineage.take() {
            self.guess(setup, &faults, &lineage);
        }
        if !faults.is_empty() {
            let place = self.closest.partition_point(|(_, other)| other.closeness >= tried.closeness);
            self.closest.insert(place, (faults, tried));
            self.closest.truncate(CLOSEST_MAX);
        }
    }

    fn guess(&mut self, setup: &SearchSetup, survived: &Schedule, lineage: &Lineage) {
        if survived.is_empty() {
            self.first = guesses(setup, lineage).into();
        } else if self.further.len() < FURTHER_MAX {
            let is_new =
                |guess: &Schedule| guess.iter().all(|new| survived.iter().all(|old| old.fault != new.fault));
            let longer = guesses(setup, lineage)
                .into_iter()
                .filter(is_new)
                .map(|guess| [survived.clone(), guess].concat());
            self.further.extend(longer.filter(|schedule| setup.allows(schedule)).take(FURTHER_OF_ONE));
        }
    }

    pub fn closest(&self) -> Option<&(Schedule, Tried)> {
        self.closest.first()
    }

    /// Returns the untried fault schedules that heuristics derived from the fault-free run.
    pub fn guesses_left(&self) -> impl Iterator<Item = &Schedule> {
        self.first.iter()
    }
}

/// Sorts faults by start time.
pub fn in_order(faults: &mut Schedule) {
    faults.sort_by(|one, other| one.at_ms.total_cmp(&other.at_ms));
}

/// Returns a time by which the design has reacted to the given faults, and at which another fault may begin.
fn settled_ms(setup: &SearchSetup, faults: &Schedule) -> f64 {
    let last = faults.last().expect("a guess has a fault");
    if faults.len() < setup.model.at_a_time as usize {
        last.at_ms + (end_ms(last) - last.at_ms) * 0.45
    } else {
        faults.iter().map(end_ms).fold(f64::INFINITY, f64::min).max(last.at_ms)
    }
}
