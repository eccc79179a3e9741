//! The sequential model of a register, which supports read, write and compare-and-set.
//!
//! The register starts empty. A refused compare-and-set saw a value other than the expected one. The search
//! treats all values that no call observes as equal.
//!
//! Reading a value that was never written, or that was definitely overwritten before the read began, is a
//! violation that needs no search:
//!
//! ```text
//! write 5 ├────┤   write 7 ├────┤   read ├────┤ 5
//! ```

use super::misfit::Misfit;
use super::model::{Model, Role, State};
use crate::calls::{Call, Function, Outcome, Value};
use std::collections::BTreeMap;

/// The id shared by all register values that no read or compare-and-set refers to.
const UNASKED: u32 = u32::MAX;

/// A call's effect on a register, with values replaced by numeric ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Act {
    Nothing,
    Sees(u32),
    SeesNot(u32),
    Writes(u32),
    Sets { from: u32, to: u32 },
}

/// The sequential model of a register, with the calls of one history.
pub struct Register {
    acts: Vec<Act>,
    alike: Vec<u32>,
    impossible: Option<u32>,
}

impl Register {
    /// Builds the register model of a history. `compares` allows compare-and-set calls.
    pub fn new(calls: &[&Call], compares: bool) -> Result<Register, Misfit> {
        let mut asked: BTreeMap<&Value, u32> = BTreeMap::from([(&Value::Nil, 0)]);
        for call in calls {
            let value = match (call.function, call.outcome) {
                (Function::Read, Outcome::Ok) => &call.value,
                (Function::CompareAndSet, _) if compares => &pair(call)?[0],
                (Function::Read | Function::Write | Function::Increment | Function::Decrement, _) => continue,
                _ if compares => return Err(Misfit::of(call, "read, write or cas")),
                _ => return Err(Misfit::of(call, "read or write; for cas there is the model cas-register")),
            };
            let next = asked.len() as u32;
            asked.entry(value).or_insert(next);
        }
        let number = |value: &Value| asked.get(value).copied().unwrap_or(UNASKED);
        // A refused compare-and-set may have observed any other value.
        let is_seen = calls.iter().any(|call| call.outcome == Outcome::Refused);
        let acts: Vec<Act> = calls.iter().map(|call| act(call, number, is_seen)).collect();
        Ok(Register { alike: super::alike(&acts), impossible: unexplained(calls, &acts), acts })
    }
}

/// Returns the earliest-completing call that observed a value which was never written or was definitely
/// overwritten.
fn unexplained(calls: &[&Call], acts: &[Act]) -> Option<u32> {
    const OPEN: u64 = u64::MAX;
    // For each value, its writers' start times, each with the latest end of any writer started by then. Nil
    // is present from the start.
    let mut writers: BTreeMap<u32, Vec<(u64, u64)>> = BTreeMap::from([(0, vec![(0, 0)])]);
    // The end times of definite writes, each with the latest start of any write ended by then.
    let mut changes: Vec<(u64, u64)> = Vec::new();
    for (call, act) in calls.iter().zip(acts) {
        if let Act::Writes(value) | Act::Sets { to: value, .. } = act {
            writers.entry(*value).or_default().push((call.invoked, call.returned.unwrap_or(OPEN)));
            changes.extend(call.returned.map(|returned| (returned, call.invoked)));
        }
    }
    let latest_so_far = |times: &mut Vec<(u64, u64)>| {
        times.sort_unstable();
        let mut latest = 0;
        times.iter_mut().for_each(|(_, other)| {
            latest = latest.max(*other);
            *other = latest;
        });
    };
    latest_so_far(&mut changes);
    writers.values_mut().for_each(latest_so_far);
    let is_unexplained = |index: &usize| {
        let call = calls[*index];
        let (Act::Sees(value) | Act::Sets { from: value, .. }, Some(returned)) =
            (acts[*index], call.returned)
        else {
            return false;
        };
        let Some(writers) = writers.get(&value) else { return true };
        let by_then = writers.partition_point(|(invoked, _)| *invoked <= returned);
        let Some(last) = by_then.checked_sub(1) else { return true };
        let changed = changes.partition_point(|(returned, _)| *returned < call.invoked);
        changed.checked_sub(1).is_some_and(|change| changes[change].1 > writers[last].1)
    };
    let found = (0..calls.len()).filter(is_unexplained).min_by_key(|index| calls[*index].returned);
    found.map(|index| index as u32)
}

/// Returns the `[expected, new]` pair of a compare-and-set.
fn pair(call: &Call) -> Result<&[Value], Misfit> {
    match &call.value {
        Value::Many(values) if values.len() == 2 => Ok(values),
        _ => Err(Misfit::of(call, "cas with two values, [expected new]")),
    }
}

fn act(call: &Call, number: impl Fn(&Value) -> u32, is_seen: bool) -> Act {
    let is_ok = call.outcome == Outcome::Ok;
    match (call.function, &call.value) {
        (_, _) if call.outcome == Outcome::Failed => Act::Nothing,
        (Function::Read, value) => {
            if is_ok {
                Act::Sees(number(value))
            } else {
                Act::Nothing
            }
        }
        (Function::CompareAndSet, Value::Many(values)) => {
            let (from, to) = (number(&values[0]), number(&values[1]));
            match call.outcome {
                Outcome::Refused => Act::SeesNot(from),
                Outcome::Ok if from == to => Act::Sees(from),
                _ if from == to => Act::Nothing,
                _ => Act::Sets { from, to },
            }
        }
        // An unobserved write with an unknown outcome can be assumed not to have happened.
        (_, value) if number(value) == UNASKED && !is_ok && !is_seen => Act::Nothing,
        (_, value) => Act::Writes(number(value)),
    }
}

impl Model for Register {
    fn start(&self) -> State {
        0
    }

    fn role(&self, operation: usize) -> Role {
        match self.acts[operation] {
            Act::Nothing => Role::Nothing,
            Act::Sees(_) | Act::SeesNot(_) => Role::Looks,
            Act::Writes(_) => Role::Resets,
            Act::Sets { .. } => Role::Depends,
        }
    }

    fn alike(&self, operation: usize) -> u32 {
        self.alike[operation]
    }

    fn apply(&mut self, state: State, operation: usize) -> Option<State> {
        let (is_possible, next) = match self.acts[operation] {
            Act::Nothing => (true, state),
            Act::Sees(value) => (state == u64::from(value), state),
            Act::SeesNot(value) => (state != u64::from(value), state),
            Act::Writes(value) => (true, u64::from(value)),
            Act::Sets { from, to } => (state == u64::from(from), u64::from(to)),
        };
        is_possible.then_some(next)
    }

    fn impossible(&self) -> Option<u32> {
        self.impossible
    }
}
