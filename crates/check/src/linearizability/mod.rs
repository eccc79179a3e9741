//! Linearizability: whether a concurrent history could have come from a single object.
//!
//! Each operation must appear to take effect at one instant between its invocation and its response (Herlihy
//! and Wing 1990). The history then has a sequential order that explains every response and respects real
//! time.
//!
//! ```text
//! client 1  ├─ write 5 ─┤                       ├─ read: 5 ─┤
//! client 2         ├──── write 7 ────┤
//! client 3                  ├─ read: 7 ─┤
//!
//! order: write 5, write 7, read 7 … and then nothing explains a 5: violated.
//! ```
//!
//! Linearizability is compositional, so each key is checked separately. [`search`](mod@search) looks for the
//! order with the algorithm of Wing and Gong (1993), which tries every operation that can come next, and
//! Lowe's memoization (2017). [`timeline`] lists the candidate operations, [`outlook`] prunes dead ends,
//! [`configurations`] is the memo, and [`model`] is the interface to a data type. The data types are
//! [`register`], [`counter`], [`growing_set`], [`changing_set`] and [`text`].
//!
//! An operation without a response may take effect at any time after its invocation, or never. The problem is
//! NP-complete (Gibbons and Korach 1997), so the search is bounded by steps and memory. It is never bounded
//! by time, so a history gets the same answer everywhere, which may be [`HistoryVerdict::Unknown`].
//!
//! Papers: Wing and Gong, "Testing and verifying concurrent objects", JPDC 17 (1993); Lowe, "Testing for
//! linearizability", Concurrency and Computation 29 (2017); Horn and Kroening, "Faster linearizability
//! checking via P-compositionality", FORTE 2015.
//!
//! **To add an object to `faultline check`.** Implement the trait in `model.rs` in a new file in
//! `crates/check/src/linearizability`, add a variant to `Object`, and name it in
//! `crates/report/src/history_check.rs` and `src/bin/faultline/check.rs`. To test it, add a minimal
//! implementation to `crates/check/tests/suite/real_object.rs`, whose histories
//! `crates/check/tests/suite/linearizability.rs` compares with a brute-force search.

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

/// The data type against which a history is checked. It converts into its name for the `--model` option.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum_macros::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Object {
    Register,
    CasRegister,
    Counter,
    Set,
    #[strum(serialize = "kv")]
    Text,
}

impl Object {
    pub const ALL: [Object; 5] = [Self::Register, Self::CasRegister, Self::Counter, Self::Set, Self::Text];
}

/// The outcome of a consistency check: ok, violated or unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum HistoryVerdict {
    Ok,
    Violated,
    /// The check could not decide, for example because the search reached a limit.
    Unknown,
}

/// The result of the linearizability check for one key.
#[derive(Clone, Debug, PartialEq)]
pub struct Checked {
    pub key: Option<Rc<str>>,
    pub verdict: HistoryVerdict,
    /// The key's calls, as indexes into the history.
    pub calls: Vec<u32>,
    /// A valid linearization of all the key's calls, or the longest valid prefix found.
    pub order: Vec<u32>,
    /// The call that could not be linearized, if any.
    pub stuck: Option<u32>,
    pub steps: u64,
    /// Memory that the search used, in bytes.
    pub bytes: usize,
}

impl Limits {
    /// Default search limits: under ten seconds and one gigabyte, including the history itself.
    pub const DEFAULT: Limits = Limits { steps: 6_000_000, bytes: 512 << 20 };
}

/// Checks a history for linearizability, key by key. The step limit covers all keys together; the memory
/// limit applies to each key.
pub fn check(calls: &[Call], object: Object, limits: Limits) -> Result<Vec<Checked>, Misfit> {
    let mut keys: BTreeMap<Option<&Rc<str>>, Vec<u32>> = BTreeMap::new();
    for (index, call) in calls.iter().enumerate() {
        keys.entry(call.key.as_ref()).or_default().push(index as u32);
    }
    let mut left = limits;
    let mut checked = Vec::new();
    for (key, places) in keys {
        let of_key: Vec<&Call> = places.iter().map(|index| &calls[*index as usize]).collect();
        let found = check_one(&of_key, object, left)?;
        left.steps = left.steps.saturating_sub(found.steps);
        let in_history = |index: &u32| places[*index as usize];
        checked.push(Checked {
            key: key.cloned(),
            verdict: match found.end {
                End::Found => HistoryVerdict::Ok,
                End::Exhausted => HistoryVerdict::Violated,
                End::GivenUp => HistoryVerdict::Unknown,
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

/// Combines the results of all keys: violated if any key is, otherwise unknown if any key is, otherwise ok.
pub fn verdict(checked: &[Checked]) -> HistoryVerdict {
    let has = |verdict| checked.iter().any(|key| key.verdict == verdict);
    match (has(HistoryVerdict::Violated), has(HistoryVerdict::Unknown)) {
        (true, _) => HistoryVerdict::Violated,
        (_, true) => HistoryVerdict::Unknown,
        _ => HistoryVerdict::Ok,
    }
}

/// Whether the response at which a failed linearizability search got stuck is the history's first violation,
/// or only a bound on it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Blame {
    /// The reported response is the first violation: the history was linearizable until then.
    First,
    /// The first violation is the reported response or a later one, because the model looks ahead.
    NotBefore,
    /// The first violation is the reported response or an earlier one, because no search was run.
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

/// Locating a history's first violating response may use the search's step limit divided by this number.
const FIRST_STEPS_PART: u64 = 8;

/// Finds the first response that makes a history non-linearizable.
fn first_violation(
    calls: &[&Call],
    object: Object,
    limits: Limits,
    (all, blame): (Found, Blame),
) -> Result<Found, Misfit> {
    let is_certain = |index: &u32| calls[*index as usize].returned.is_some();
    let mut ended: Vec<u32> = (0..calls.len() as u32).filter(is_certain).collect();
    ended.sort_by_key(|index| calls[*index as usize].returned);
    let named = ended.iter().position(|index| Some(*index) == all.stuck).unwrap_or(0);
    // The history is linearizable with the first `good` responses, and not with the first `bad`.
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

/// Returns the history as it stood just after the last response in `ended`.
fn until(calls: &[&Call], ended: &[u32]) -> Vec<Call> {
    let last = ended.last().and_then(|index| calls[*index as usize].returned).unwrap_or(0);
    let mut then: Vec<Call> = calls.iter().map(|call| (*call).clone()).collect();
    let mut is_over = vec![false; calls.len()];
    ended.iter().for_each(|index| is_over[*index as usize] = true);
    for (call, is_over) in then.iter_mut().zip(is_over) {
        if !is_over && call.outcome != Outcome::Failed {
            call.returned = None;
            // A call that will be refused changes nothing.
            let never = call.invoked > last || call.outcome == Outcome::Refused;
            call.outcome = if never { Outcome::Failed } else { Outcome::Unknown };
        }
    }
    then
}

/// Searches for a linearization of the model's operations, given their time intervals.
pub fn find<M: Model>(model: &mut M, intervals: &[Interval], limits: Limits) -> Found {
    let matters = |operation: &u32| model.role(*operation as usize) != Role::Nothing;
    let operations: Vec<u32> = (0..intervals.len() as u32).filter(matters).collect();
    let group = |operation: u32| match model.role(operation as usize) {
        Role::Looks => Group::Looks,
        Role::Resets => Group::Resets,
        // A configuration that reached the same state with fewer of these can still use the rest.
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

/// Assigns equal numbers to operations with identical effects.
fn alike<T: Ord + Copy>(acts: &[T]) -> Vec<u32> {
    let mut numbers: BTreeMap<T, u32> = BTreeMap::new();
    let number = |act: &T| {
        let next = numbers.len() as u32;
        *numbers.entry(*act).or_insert(next)
    };
    acts.iter().map(number).collect()
}
