//! The sequential model of a grow-only set with whole-set reads.
//!
//! The reads determine the order: of two reads, the smaller came first and is a subset of the larger. So
//! elements fall into levels, and no backtracking is needed.
//!
//! ```text
//! level 0: add 1, add 2   reads of {1 2}
//! level 1: add 5          reads of {1 2 5}
//! level 2: elements that no read saw
//! ```
//!
//! A read that is neither a subset nor a superset of an earlier-completing read cannot be linearized.

use super::misfit::Misfit;
use super::model::{Model, Role, State};
use crate::calls::{Call, Function, Outcome, Value};
use std::collections::BTreeMap;

/// The elements of a set history, numbered, and the sorted elements that each read returned.
pub struct Elements {
    pub count: usize,
    /// For each call, the element that it adds or removes.
    pub of: Vec<u32>,
    pub read: Vec<Vec<u32>>,
}

impl Elements {
    pub fn new(calls: &[&Call]) -> Result<Elements, Misfit> {
        let mut numbers: BTreeMap<&Value, u32> = BTreeMap::new();
        let mut elements =
            Elements { count: 0, of: vec![0; calls.len()], read: vec![Vec::new(); calls.len()] };
        for (index, call) in calls.iter().enumerate() {
            let mut number = |value| {
                let next = numbers.len() as u32;
                *numbers.entry(value).or_insert(next)
            };
            match (call.function, &call.value) {
                (Function::Add | Function::Remove, value) => elements.of[index] = number(value),
                (Function::Read, Value::Nil) => {}
                (Function::Read, Value::Many(values)) if call.outcome == Outcome::Ok => {
                    let mut read: Vec<u32> = values.iter().map(number).collect();
                    read.sort_unstable();
                    read.dedup();
                    elements.read[index] = read;
                }
                (Function::Read, _) if call.outcome != Outcome::Ok => {}
                _ => return Err(Misfit::of(call, "add, remove, or read with a set of elements")),
            }
        }
        elements.count = numbers.len();
        Ok(elements)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Act {
    Nothing,
    /// A read that returned the set's n-th smallest observed content, counted from 0.
    Sees(u32),
    /// A read that no state of the set can explain.
    SeesOther,
    Adds {
        element: u32,
        level: u32,
    },
}

/// For one distinct read result of a grow-only set: how many elements first appear in it, and how many reads
/// returned it. An extra last level counts the elements that no such result has.
#[derive(Clone, Copy, Default)]
struct Level {
    elements: u32,
    reads: u32,
}

/// The state of a grow-only set: which of the observed contents it is growing towards, and the progress made.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Progress {
    level: u32,
    /// Number of linearized additions and reads that belong to the set content currently being built.
    added: u32,
    read: u32,
    /// The elements that are now in the set and that more than one call adds.
    twice: Vec<u32>,
}

/// The sequential model of a grow-only set, with the calls of one history.
pub struct GrowingSet {
    acts: Vec<Act>,
    levels: Vec<Level>,
    /// For each element, whether several calls add it.
    has_several_adds: Vec<bool>,
    states: Vec<Progress>,
    known: BTreeMap<Progress, State>,
}

/// Returns whether `few` is a subset of `many`. Both must be sorted.
fn is_within(few: &[u32], many: &[u32]) -> bool {
    let mut rest = many.iter();
    few.len() <= many.len() && few.iter().all(|element| rest.any(|other| other == element))
}

impl GrowingSet {
    pub fn new(calls: &[&Call], elements: &Elements) -> GrowingSet {
        let reads =
            |index: &usize| calls[*index].function == Function::Read && calls[*index].outcome == Outcome::Ok;
        let mut by_end: Vec<usize> = (0..calls.len()).filter(reads).collect();
        by_end.sort_by_key(|index| calls[*index].returned);
        // Distinct reads that form a chain of subsets, by size.
        let mut chain: Vec<&[u32]> = Vec::new();
        for index in by_end {
            let read: &[u32] = &elements.read[index];
            let at = chain.partition_point(|other| other.len() < read.len());
            let fits = at.checked_sub(1).is_none_or(|before| is_within(chain[before], read))
                && chain.get(at).is_none_or(|after| is_within(read, after));
            if fits && chain.get(at).is_none_or(|after| after.len() > read.len()) {
                chain.insert(at, read);
            }
        }
        let mut levels = vec![Level::default(); chain.len() + 1];
        let mut level_of = vec![chain.len() as u32; elements.count];
        for (level, read) in chain.iter().enumerate().rev() {
            read.iter().for_each(|element| level_of[*element as usize] = level as u32);
        }
        level_of.iter().for_each(|level| levels[*level as usize].elements += 1);
        let mut adds = vec![0_u32; elements.count];
        let mut acts = vec![Act::Nothing; calls.len()];
        for (index, call) in calls.iter().enumerate() {
            let element = elements.of[index];
            acts[index] = match (call.function, call.outcome) {
                (Function::Read, Outcome::Ok) => {
                    let read: &[u32] = &elements.read[index];
                    match chain.binary_search_by_key(&read.len(), |other| other.len()) {
                        Ok(level) if chain[level] == read => {
                            levels[level].reads += 1;
                            Act::Sees(level as u32)
                        }
                        _ => Act::SeesOther,
                    }
                }
                (Function::Add, Outcome::Ok | Outcome::Unknown) => {
                    let level = level_of[element as usize];
                    if level as usize == chain.len() && call.outcome == Outcome::Unknown {
                        Act::Nothing
                    } else {
                        adds[element as usize] += 1;
                        Act::Adds { element, level }
                    }
                }
                _ => Act::Nothing,
            };
        }
        let mut set = GrowingSet {
            acts,
            levels,
            has_several_adds: adds.iter().map(|adds| *adds > 1).collect(),
            states: Vec::new(),
            known: BTreeMap::new(),
        };
        set.number(Progress::default());
        set
    }

    fn number(&mut self, mut progress: Progress) -> State {
        // A finished level is equivalent to the start of the next.
        while let Some(level) = self.levels.get(progress.level as usize)
            && progress.level as usize + 1 < self.levels.len()
            && (progress.added, progress.read) == (level.elements, level.reads)
        {
            progress = Progress { level: progress.level + 1, ..Progress::default() };
        }
        let next = self.states.len() as State;
        let state = *self.known.entry(progress.clone()).or_insert(next);
        if state == next {
            self.states.push(progress);
        }
        state
    }
}

impl Model for GrowingSet {
    fn start(&self) -> State {
        0
    }

    fn role(&self, operation: usize) -> Role {
        if self.acts[operation] == Act::Nothing { Role::Nothing } else { Role::Settles }
    }

    fn alike(&self, _operation: usize) -> u32 {
        0
    }

    fn apply(&mut self, state: State, operation: usize) -> Option<State> {
        let progress = &self.states[state as usize];
        let elements = self.levels[progress.level as usize].elements;
        match self.acts[operation] {
            Act::Nothing => Some(state),
            Act::SeesOther => None,
            Act::Sees(level) => {
                if progress.level != level || progress.added < elements {
                    return None;
                }
                let next = Progress { read: progress.read + 1, ..progress.clone() };
                Some(self.number(next))
            }
            Act::Adds { element, level } => {
                let has_several_adds = self.has_several_adds[element as usize];
                if level < progress.level || has_several_adds && progress.twice.contains(&element) {
                    return Some(state);
                }
                if level > progress.level {
                    return None;
                }
                let mut next = Progress { added: progress.added + 1, ..progress.clone() };
                if has_several_adds {
                    let index = next.twice.partition_point(|other| *other < element);
                    next.twice.insert(index, element);
                }
                Some(self.number(next))
            }
        }
    }

    fn looks_ahead(&self) -> bool {
        true
    }

    fn bytes(&self) -> usize {
        self.states.len() * 160
    }
}
