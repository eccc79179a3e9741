//! Which schedule is tried next.
//!
//! Guesses from the run without faults come first. If the design survives a guess, it has found another way: a promoted
//! replica, a stand-in, another proxy. That run's lineage gives further guesses, on top of the faults that it survived.
//! Later, guesses take turns with changes of the closest schedules and with chance.

use super::chance::{drawn, varied};
use super::descent::fingerprint;
use super::guesses::guesses;
use super::lineage::Lineage;
use super::rig::{Job, Tried};
use super::stage::{Stage, end_ms};
use super::{Quest, Schedule};
use faultline_engine::{Purpose, Stream};
use std::collections::{BTreeSet, VecDeque};

/// Schedules at the start that are all guesses, if there are enough.
const GUESSES_FIRST: usize = 32;
/// Guesses that follow from one survived guess, and all such guesses that wait.
const FURTHER_OF_ONE: usize = 3;
const FURTHER_MAX: usize = 256;
/// The closest schedules that are kept to be varied.
const CLOSEST_MAX: usize = 8;
/// Draws in a row that give nothing new and allowed, after which the model counts as used up.
const DRAWS_MAX: u32 = 2_000;

pub struct Plan {
    dice: Stream,
    is_guided: bool,
    first: VecDeque<Schedule>,
    further: VecDeque<Schedule>,
    /// The closest comes first.
    closest: Vec<(Schedule, Tried)>,
    planned: BTreeSet<u64>,
}

impl Plan {
    pub fn new(quest: &Quest) -> Plan {
        Plan {
            dice: Stream::new(quest.seed, Purpose::Search, 0),
            is_guided: quest.is_guided,
            first: VecDeque::new(),
            further: VecDeque::new(),
            closest: Vec::new(),
            planned: BTreeSet::new(),
        }
    }

    /// The run without faults. The seed chooses the operations that are looked at.
    pub fn calm(&mut self, stage: &Stage) -> Job {
        let look_ms = libm::floor(stage.from_ms * (1.0 + self.dice.unit() / 2.0));
        Job::Try { faults: Vec::new(), look_ms: self.is_guided.then_some(look_ms), is_whole: true }
    }

    /// A schedule that was not tried yet; none if the model seems to allow no other.
    pub fn next(&mut self, stage: &Stage) -> Option<Job> {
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
                    let (close, _) = &self.closest[self.dice.below(self.closest.len() as u32) as usize];
                    varied(stage, close, &mut self.dice)
                }
                None => drawn(stage, &mut self.dice),
            };
            in_order(&mut faults);
            if stage.can_run(&faults) && self.planned.insert(fingerprint(&faults)) {
                let can_grow = is_guess && faults.len() < stage.model.in_all as usize;
                let look_ms = can_grow.then(|| settled_ms(stage, &faults));
                return Some(Job::Try { faults, look_ms, is_whole: false });
            }
        }
        None
    }

    /// Learns from a schedule that the design survived.
    pub fn survived(&mut self, stage: &Stage, faults: Schedule, mut tried: Tried) {
        if let Some(lineage) = tried.lineage.take() {
            self.guess(stage, &faults, &lineage);
        }
        if !faults.is_empty() {
            let place = self.closest.partition_point(|(_, other)| other.closeness >= tried.closeness);
            self.closest.insert(place, (faults, tried));
            self.closest.truncate(CLOSEST_MAX);
        }
    }

    fn guess(&mut self, stage: &Stage, survived: &Schedule, lineage: &Lineage) {
        if survived.is_empty() {
            self.first = guesses(stage, lineage).into();
        } else if self.further.len() < FURTHER_MAX {
            let is_new =
                |guess: &Schedule| guess.iter().all(|new| survived.iter().all(|old| old.fault != new.fault));
            let longer = guesses(stage, lineage)
                .into_iter()
                .filter(is_new)
                .map(|guess| [survived.clone(), guess].concat());
            self.further.extend(longer.filter(|schedule| stage.allows(schedule)).take(FURTHER_OF_ONE));
        }
    }

    pub fn closest(&self) -> Option<&(Schedule, Tried)> {
        self.closest.first()
    }

    /// Guesses from the run without faults that were not planned yet.
    pub fn guesses_left(&self) -> impl Iterator<Item = &Schedule> {
        self.first.iter()
    }
}

/// Sorts faults by their start.
pub fn in_order(faults: &mut Schedule) {
    faults.sort_by(|one, other| one.at_ms.total_cmp(&other.at_ms));
}

/// A moment at which the design has reacted to these faults, and one more may begin.
fn settled_ms(stage: &Stage, faults: &Schedule) -> f64 {
    let last = faults.last().expect("a guess has a fault");
    if faults.len() < stage.model.at_a_time as usize {
        last.at_ms + (end_ms(last) - last.at_ms) * 0.45
    } else {
        faults.iter().map(end_ms).fold(f64::INFINITY, f64::min).max(last.at_ms)
    }
}
