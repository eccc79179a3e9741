//! The sequential model of a counter, which starts at 0 and supports adding and reading.
//!
//! In a grow-only counter, the values read determine the order of the reads. So the search allows no addition
//! that would overshoot a value which a pending read returned.
//!
//! In any order, a read includes every addition that completed before it began, and none that began after it
//! ended. A read outside these bounds is a violation that needs no search.

use super::misfit::Misfit;
use super::model::{Model, Role, State};
use crate::calls::{Call, Function, Outcome, Value};
use std::collections::BTreeMap;

/// Largest number that a counter history may add or read. The sum of a million such numbers fits in the
/// model's one-word state.
pub const NUMBER_MAX: i64 = 1 << 40;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Act {
    Nothing,
    Sees(i64),
    Adds(i64),
}

impl Act {
    fn size(&self) -> u64 {
        if let Act::Adds(number) = self { number.unsigned_abs() } else { 0 }
    }
}

/// The sequential model of a counter, with the calls of one history.
pub struct Counter {
    acts: Vec<Act>,
    alike: Vec<u32>,
    /// The values read, if the counter only grows.
    sums: Option<Sums>,
    /// The largest magnitude of a single addition or subtraction.
    largest: u64,
    impossible: Option<u32>,
}

/// The distinct values that reads returned, ascending, each with its number of reads.
struct Sums(Vec<(i64, u32)>);

/// Number of low bits in a grow-only counter's state that count the reads of its current value. The higher
/// bits hold the value.
const READS_BITS: u32 = 20;
/// Sentinel that replaces a counter's value once no reads remain to observe it.
const UNREAD: i64 = 1 << 42;

impl Sums {
    fn of(acts: &[Act]) -> Sums {
        let mut sums: BTreeMap<i64, u32> = BTreeMap::new();
        for act in acts {
            if let Act::Sees(sum) = act {
                *sums.entry(*sum).or_default() += 1;
            }
        }
        Sums(sums.into_iter().collect())
    }

    fn parts(state: State) -> (i64, u32) {
        ((state >> READS_BITS).cast_signed(), (state & ((1 << READS_BITS) - 1)) as u32)
    }

    /// Returns the smallest sum that a pending read returned.
    fn next(&self, state: State) -> Option<i64> {
        let (sum, reads) = Sums::parts(state);
        // A negative sum is never reached, so it blocks all later reads.
        let index = if self.0.first()?.0 < 0 { 0 } else { self.0.partition_point(|(other, _)| *other < sum) };
        let is_over = self.0.get(index) == Some(&(sum, reads));
        self.0.get(index + usize::from(is_over)).map(|(sum, _)| *sum)
    }

    fn apply(&self, state: State, act: Act) -> Option<State> {
        let (sum, _) = Sums::parts(state);
        match act {
            Act::Nothing => Some(state),
            Act::Sees(seen) => (seen == sum).then_some(state + 1),
            Act::Adds(number) => {
                let next = match self.next(state) {
                    Some(read) => (sum + number <= read).then_some(sum + number)?,
                    None => UNREAD,
                };
                Some(next.cast_unsigned() << READS_BITS)
            }
        }
    }
}

impl Counter {
    pub fn new(calls: &[&Call]) -> Result<Counter, Misfit> {
        let acts = calls.iter().map(|call| act(call)).collect::<Result<Vec<Act>, Misfit>>()?;
        let grows = acts.iter().all(|act| !matches!(act, Act::Adds(number) if *number < 0));
        Ok(Counter {
            alike: super::alike(&acts),
            sums: grows.then(|| Sums::of(&acts)),
            largest: acts.iter().map(Act::size).max().unwrap_or(0).max(1),
            impossible: out_of_bounds(calls, &acts),
            acts,
        })
    }
}

/// Returns the earliest-completing read whose result is impossible in any order.
fn out_of_bounds(calls: &[&Call], acts: &[Act]) -> Option<u32> {
    // Earliest and latest times at which additions took effect, for increments and for decrements.
    let (mut earliest, mut latest) = ([Vec::new(), Vec::new()], [Vec::new(), Vec::new()]);
    for (call, act) in calls.iter().zip(acts) {
        if let Act::Adds(number) = act {
            let way = usize::from(*number < 0);
            earliest[way].push((call.invoked, *number));
            latest[way].extend(call.returned.map(|returned| (returned, *number)));
        }
    }
    let sum_up = |adds: &mut Vec<(u64, i64)>| {
        adds.sort_unstable();
        let mut sum = 0;
        adds.iter_mut().for_each(|(_, number)| {
            sum += *number;
            *number = sum;
        });
    };
    earliest.iter_mut().chain(&mut latest).for_each(sum_up);
    let by = |adds: &[(u64, i64)], is_in_time: &dyn Fn(u64) -> bool| {
        let count = adds.partition_point(|(at, _)| is_in_time(*at));
        count.checked_sub(1).map_or(0, |last| adds[last].1)
    };
    let is_impossible = |index: &usize| {
        let (Act::Sees(sum), call) = (acts[*index], calls[*index]) else { return false };
        let (before, until) =
            (|at| at < call.invoked, |at| call.returned.is_none_or(|returned| at <= returned));
        let least = by(&latest[0], &before) + by(&earliest[1], &until);
        let most = by(&earliest[0], &until) + by(&latest[1], &before);
        !(least..=most).contains(&sum)
    };
    let found = (0..calls.len()).filter(is_impossible).min_by_key(|index| calls[*index].returned);
    found.map(|index| index as u32)
}

fn act(call: &Call) -> Result<Act, Misfit> {
    let number = match (call.function, &call.value) {
        (Function::Increment, _) => 1,
        (Function::Decrement, _) => -1,
        (Function::Read, Value::Nil) => 0,
        (Function::Read | Function::Add, Value::Number(number)) if number.abs() <= NUMBER_MAX => *number,
        (Function::Read, _) if call.outcome != Outcome::Ok => 0,
        _ => return Err(Misfit::of(call, "read, add, increment or decrement, with a number up to 2^40")),
    };
    Ok(match (call.function, call.outcome) {
        (_, Outcome::Failed | Outcome::Refused) | (Function::Read, Outcome::Unknown) => Act::Nothing,
        (Function::Read, Outcome::Ok) => Act::Sees(number),
        _ if number == 0 => Act::Nothing,
        _ => Act::Adds(number),
    })
}

impl Model for Counter {
    const COMMUTES: bool = true;

    fn start(&self) -> State {
        0
    }

    fn role(&self, operation: usize) -> Role {
        match self.acts[operation] {
            Act::Nothing => Role::Nothing,
            Act::Sees(_) if self.sums.is_some() => Role::Settles,
            Act::Sees(_) => Role::Looks,
            Act::Adds(_) => Role::Builds,
        }
    }

    fn alike(&self, operation: usize) -> u32 {
        self.alike[operation]
    }

    fn apply(&mut self, state: State, operation: usize) -> Option<State> {
        let act = self.acts[operation];
        if let Some(sums) = &self.sums {
            return sums.apply(state, act);
        }
        match act {
            Act::Nothing => Some(state),
            Act::Sees(sum) => (state.cast_signed() == sum).then_some(state),
            Act::Adds(number) => Some((state.cast_signed() + number).cast_unsigned()),
        }
    }

    fn leads_to(&self, state: State, look: usize) -> bool {
        let Some(sums) = &self.sums else { return true };
        matches!(self.acts[look], Act::Sees(sum) if sums.next(state) == Some(sum))
    }

    fn distance(&self, state: State, look: usize) -> u64 {
        match self.acts[look] {
            Act::Sees(sum) if self.sums.is_none() => {
                sum.abs_diff(state.cast_signed()).div_ceil(self.largest).min(1_000)
            }
            _ => 0,
        }
    }

    fn impossible(&self) -> Option<u32> {
        self.impossible
    }

    fn looks_ahead(&self) -> bool {
        self.sums.is_some()
    }
}
