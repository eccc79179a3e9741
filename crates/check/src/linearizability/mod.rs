//! Linearizability: whether a history could be that of a single object.
//!
//! Each operation must seem to take place at one moment between when it was asked for and when its answer
//! came (Herlihy and Wing 1990). Then there is an order in which every answer is the one that the object
//! would have given, and in which nothing comes before what had ended when it was asked for.
//!
//! ```text
//! client 1  ├─ write 5 ─┤                       ├─ read: 5 ─┤
//! client 2         ├──── write 7 ────┤
//! client 3                  ├─ read: 7 ─┤
//!
//! order: write 5, write 7, read 7 … and then nothing explains a 5: violated.
//! ```
//!
//! A history is linearizable if it is so key by key, and so it is checked. [`search`](mod@search) looks for
//! the order: an algorithm by Wing and Gong (1993), which tries every operation that can come next, with the
//! memory that Lowe added (2017): what was done, and the state that it left. [`timeline`] says what can come
//! next, [`outlook`] what can't any more, [`configurations`] is the memory, [`model`] what the search has to know
//! of an object. The objects: [`register`], [`counter`], [`growing_set`] and [`changing_set`], [`text`].
//!
//! Whether an operation without an answer was done, nobody knows: it can come at any time after it was asked
//! for, or never. The problem is NP-complete (Gibbons and Korach 1997), so a search can take very long. It is
//! bounded by steps and by memory, never by time: the same history gets the same answer everywhere, which may
//! be [`Verdict::Unknown`].
//!
//! Papers: Wing and Gong, "Testing and verifying concurrent objects", JPDC 17 (1993); Lowe, "Testing for
//! linearizability", Concurrency and Computation 29 (2017); Horn and Kroening, "Faster linearizability
//! checking via P-compositionality", FORTE 2015.
//!
//! **To add an object to `faultline check`.** A model in `crates/check/src/linearizability` (`model.rs` says what the search
//! has to know), its variant of `Object`, its name in `crates/report/src/history_check.rs` and `src/bin/faultline/check.rs`.
//! Test: as simple as it can be in `crates/check/tests/suite/real_object.rs`, whose histories
//! `crates/check/tests/suite/linearizability.rs` holds against trying every order.

pub mod agenda;
pub mod changing_set;
pub mod configurations;
pub mod counter;
pub mod element;
pub mod growing_set;
pub mod misfit;
pub mod model;
pub mod outlook;
pub mod register;
pub mod search;
pub mod text;
pub mod timeline;

use super::calls::{Call, Function, Outcome};
use misfit::Misfit;
use model::{Model, Role};
use search::{End, Found, Limits};
use serde::Serialize;
use std::collections::BTreeMap;
use std::rc::Rc;
use timeline::{Group, Interval, Timeline};

/// What kind of object a history is of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Object {
    Register,
    CasRegister,
    Counter,
    Set,
    Text,
}

/// What came of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    Ok,
    Violated,
    /// The search reached a limit first.
    Unknown,
}

/// What came of the check of one key.
#[derive(Clone, Debug, PartialEq)]
pub struct Checked {
    pub key: Option<Rc<str>>,
    pub verdict: Verdict,
    /// Calls of the key, by their places in the history.
    pub calls: Vec<u32>,
    /// An order that explains every answer in it: of all calls, or of as many as there is one for.
    pub order: Vec<u32>,
    /// The call that can't come next, nor anywhere before.
    pub stuck: Option<u32>,
    pub steps: u64,
    /// Memory that the search took.
    pub bytes: usize,
}

impl Limits {
    /// What can be had in less than ten seconds and a gigabyte, with the history itself.
    pub const DEFAULT: Limits = Limits { steps: 6_000_000, bytes: 512 << 20 };
}

/// Checks a history, key by key. The steps of the limits are for all keys together, the memory for each.
pub fn check(calls: &[Call], object: Object, limits: Limits) -> Result<Vec<Checked>, Misfit> {
    let mut keys: BTreeMap<Option<&Rc<str>>, Vec<u32>> = BTreeMap::new();
    for (place, call) in calls.iter().enumerate() {
        keys.entry(call.key.as_ref()).or_default().push(place as u32);
    }
    let mut left = limits;
    let mut checked = Vec::new();
    for (key, places) in keys {
        let of_key: Vec<&Call> = places.iter().map(|place| &calls[*place as usize]).collect();
        let found = check_one(&of_key, object, left)?;
        left.steps = left.steps.saturating_sub(found.steps);
        let in_history = |place: &u32| places[*place as usize];
        checked.push(Checked {
            key: key.cloned(),
            verdict: match found.end {
                End::Found => Verdict::Ok,
                End::Exhausted => Verdict::Violated,
                End::GivenUp => Verdict::Unknown,
            },
            order: found.order.iter().map(in_history).collect(),
            stuck: found.stuck.as_ref().map(in_history),
            steps: found.steps,
            bytes: found.bytes,
            calls: places,
        });
    }
    Ok(checked)
}

/// The worst of all keys: violated if one is, then unknown.
pub fn verdict(checked: &[Checked]) -> Verdict {
    let has = |verdict| checked.iter().any(|key| key.verdict == verdict);
    match (has(Verdict::Violated), has(Verdict::Unknown)) {
        (true, _) => Verdict::Violated,
        (_, true) => Verdict::Unknown,
        _ => Verdict::Ok,
    }
}

/// What a search that found no order says of the answer that it names.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Blame {
    /// Until it came, there was an order.
    First,
    /// That, or a later one: the model looks ahead.
    NotBefore,
    /// That, or an earlier one: nobody has looked for an order.
    NotAfter,
}

fn check_one(calls: &[&Call], object: Object, limits: Limits) -> Result<Found, Misfit> {
    let (found, blame) = search_one(calls, object, limits)?;
    if found.end == End::Exhausted && blame != Blame::First {
        return first_violation(calls, object, limits, (found, blame));
    }
    Ok(found)
}

fn search_one(calls: &[&Call], object: Object, limits: Limits) -> Result<(Found, Blame), Misfit> {
    Ok(match object {
        Object::Register => run(register::Register::new(calls, false)?, calls, limits),
        Object::CasRegister => run(register::Register::new(calls, true)?, calls, limits),
        Object::Counter => run(counter::Counter::new(calls)?, calls, limits),
        Object::Text => run(text::Text::new(calls)?, calls, limits),
        Object::Set => {
            let elements = growing_set::Elements::new(calls)?;
            if calls.iter().any(|call| call.function == Function::Remove) {
                (changing_set::find(calls, &elements, &intervals(calls), limits), Blame::NotBefore)
            } else {
                run(growing_set::GrowingSet::new(calls, &elements), calls, limits)
            }
        }
    })
}

fn run<M: Model>(mut model: M, calls: &[&Call], limits: Limits) -> (Found, Blame) {
    if let Some(impossible) = model.impossible() {
        let found =
            Found { end: End::Exhausted, order: Vec::new(), stuck: Some(impossible), steps: 0, bytes: 0 };
        return (found, Blame::NotAfter);
    }
    let blame = if model.looks_ahead() { Blame::NotBefore } else { Blame::First };
    (find(&mut model, &intervals(calls), limits), blame)
}

fn intervals(calls: &[&Call]) -> Vec<Interval> {
    calls.iter().map(|call| Interval { invoked: call.invoked, returned: call.returned }).collect()
}

/// The part of all steps that may go into finding the first answer to blame.
const FIRST_STEPS_PART: u64 = 8;

/// Finds the first answer with which a history is not linearizable any more: before it came, there was an
/// order.
fn first_violation(
    calls: &[&Call],
    object: Object,
    limits: Limits,
    (all, blame): (Found, Blame),
) -> Result<Found, Misfit> {
    let is_certain = |place: &u32| calls[*place as usize].returned.is_some();
    let mut ended: Vec<u32> = (0..calls.len() as u32).filter(is_certain).collect();
    ended.sort_by_key(|place| calls[*place as usize].returned);
    let named = ended.iter().position(|place| Some(*place) == all.stuck).unwrap_or(0);
    // With so many answers there is an order, and with so many there is none.
    let (mut good, mut bad) = if blame == Blame::NotBefore { (named, ended.len()) } else { (0, named + 1) };
    let (mut tried, mut step) = (if blame == Blame::NotBefore { named + 1 } else { named }, 1);
    let mut best = all.clone();
    let most = limits.steps.min(all.steps + limits.steps / FIRST_STEPS_PART);
    while good + 1 < bad {
        let then = until(calls, &ended[..tried]);
        let left = Limits { steps: most.saturating_sub(best.steps), ..limits };
        let (found, _) = search_one(&then.iter().collect::<Vec<&Call>>(), object, left)?;
        let steps = best.steps + found.steps;
        match found.end {
            End::Found => {
                (good, step) = (tried, step * 2);
                best = Found { steps, ..found };
            }
            End::Exhausted => (bad, best.steps) = (tried, steps),
            End::GivenUp => return Ok(Found { end: End::Exhausted, stuck: all.stuck, steps, ..best }),
        }
        tried = if good + step < bad { good + step } else { good + (bad - good) / 2 };
    }
    Ok(Found { end: End::Exhausted, stuck: ended.get(good).copied(), ..best })
}

/// A history as it was when the last of these answers had just come.
fn until(calls: &[&Call], ended: &[u32]) -> Vec<Call> {
    let last = ended.last().and_then(|place| calls[*place as usize].returned).unwrap_or(0);
    let mut then: Vec<Call> = calls.iter().map(|call| (*call).clone()).collect();
    let mut is_over = vec![false; calls.len()];
    ended.iter().for_each(|place| is_over[*place as usize] = true);
    for (call, is_over) in then.iter_mut().zip(is_over) {
        if !is_over && call.outcome != Outcome::Failed {
            call.returned = None;
            // Whoever will be refused changes nothing.
            let never = call.invoked > last || call.outcome == Outcome::Refused;
            call.outcome = if never { Outcome::Failed } else { Outcome::Unknown };
        }
    }
    then
}

/// Looks for an order of operations at these times.
pub fn find<M: Model>(model: &mut M, intervals: &[Interval], limits: Limits) -> Found {
    let matters = |operation: &u32| model.role(*operation as usize) != Role::Nothing;
    let operations: Vec<u32> = (0..intervals.len() as u32).filter(matters).collect();
    let group = |operation: u32| match model.role(operation as usize) {
        Role::Looks => Group::Looks,
        Role::Resets => Group::Resets,
        // Whoever has taken fewer and came to the same can still take them.
        Role::Builds if M::COMMUTES => Group::Open,
        _ => Group::Others,
    };
    let alike = |operation| model.alike(operation as usize);
    let Some(timeline) = Timeline::new(intervals, &operations, group, alike) else {
        return Found { end: End::GivenUp, order: Vec::new(), stuck: None, steps: 0, bytes: 0 };
    };
    let found = search::search(model, &timeline, limits);
    assert!(search::holds(model, intervals, &found.order), "an order that was found does not hold");
    found
}

/// Numbers what does the same alike.
fn alike<T: Ord + Copy>(acts: &[T]) -> Vec<u32> {
    let mut numbers: BTreeMap<T, u32> = BTreeMap::new();
    let number = |act: &T| {
        let next = numbers.len() as u32;
        *numbers.entry(*act).or_insert(next)
    };
    acts.iter().map(number).collect()
}
