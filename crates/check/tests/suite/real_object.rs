//! Generates histories from minimal reference objects, with clients that call, wait, fail and disappear.

use faultline_check::calls::{Call, Function, Outcome, Value};
use faultline_check::linearizability::Object;
use faultline_engine::random::{Purpose, Stream};
use std::collections::BTreeSet;

/// All data types that the linearizability checker supports.
pub const OBJECTS: [Object; 5] =
    [Object::Register, Object::CasRegister, Object::Counter, Object::Set, Object::Text];

/// A sequential reference implementation of each supported data type.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Real {
    Register(Value),
    Counter(i64),
    Set(BTreeSet<Value>),
    Text(String),
}

impl Real {
    pub fn new(object: Object) -> Real {
        match object {
            Object::Register | Object::CasRegister => Real::Register(Value::Nil),
            Object::Counter => Real::Counter(0),
            Object::Set => Real::Set(BTreeSet::new()),
            Object::Text => Real::Text(String::new()),
        }
    }

    /// Applies a call to the object. Returns a read's result, and `false` if a compare-and-set was refused.
    pub fn call(&mut self, function: Function, value: &Value) -> (Value, bool) {
        match (&mut *self, function, value) {
            (Real::Register(held), Function::Read, _) => return (held.clone(), true),
            (Real::Register(held), Function::CompareAndSet, Value::Many(pair)) => {
                let is_expected = *held == pair[0];
                if is_expected {
                    held.clone_from(&pair[1]);
                }
                return (value.clone(), is_expected);
            }
            (Real::Register(held), _, value) => held.clone_from(value),
            (Real::Counter(sum), Function::Read, _) => return (Value::Number(*sum), true),
            (Real::Counter(sum), _, Value::Number(number)) => *sum += number,
            (Real::Set(elements), Function::Read, _) => {
                return (Value::Many(elements.iter().cloned().collect()), true);
            }
            (Real::Set(elements), Function::Remove, value) => {
                elements.remove(value);
            }
            (Real::Set(elements), _, value) => {
                elements.insert(value.clone());
            }
            (Real::Text(held), Function::Read, _) => return (Value::Text(held.as_str().into()), true),
            (Real::Text(held), Function::Append, Value::Text(text)) => held.push_str(text),
            (Real::Text(held), _, Value::Text(text)) => *held = text.to_string(),
            (object, ..) => panic!("{function:?} of {value} on {object:?}"),
        }
        (value.clone(), true)
    }
}

/// The parameters of a simulated client workload against one object.
#[derive(Clone, Copy, Debug)]
pub struct Clients {
    pub object: Object,
    pub clients: u32,
    pub operations: u32,
    /// Percentages of operations that are reads, that get no response, and that fail.
    pub reads: u32,
    pub lost: u32,
    pub failed: u32,
    /// Number of distinct values to draw from. 0 makes every value unique; 1 does too, and also disables
    /// removals.
    pub values: u32,
    /// A client's pause between operations, as a percentage of an operation's duration.
    pub pause: u32,
    pub seed: u64,
}

/// Mean duration of an operation, in history time units.
const TAKES: u32 = 1_000;

impl Clients {
    /// Generates the workload's history, in invocation order.
    pub fn history(&self) -> Vec<Call> {
        let mut random = Stream::new(self.seed, Purpose::Swarm, 3);
        // When each client asks next, and as whom.
        let mut free: Vec<(u64, i64)> =
            (0..self.clients).map(|client| (u64::from(random.below(TAKES)), i64::from(client))).collect();
        let (mut calls, mut moments) = (Vec::new(), Vec::new());
        for number in 0..self.operations {
            let (now, client) = *free.iter().min().expect("there are clients");
            let place = free.iter().position(|other| *other == (now, client)).expect("it is one of them");
            let (function, value) = self.asks(number, &mut random);
            let moment = now + 1 + u64::from(random.below(TAKES));
            let mut returned = Some(moment + 1 + u64::from(random.below(TAKES)));
            let write_outcome = random.below(100);
            let outcome = if write_outcome < self.lost {
                returned = None;
                // It may have been done, soon or late.
                let late =
                    u64::from(random.below(if write_outcome.is_multiple_of(3) { 20 } else { 1 } * TAKES));
                if random.below(2) == 0 {
                    moments.push((moment + late, calls.len()));
                }
                Outcome::Unknown
            } else if write_outcome < self.lost + self.failed {
                Outcome::Failed
            } else {
                moments.push((moment, calls.len()));
                Outcome::Ok
            };
            calls.push(Call {
                client,
                key: None,
                function,
                value,
                outcome,
                invoked: now,
                returned,
                line: calls.len() + 1,
            });
            let pause = u64::from(random.below(1 + TAKES * self.pause / 50));
            // Whoever gets no answer gives up after a while, and comes back as somebody else.
            free[place] = match returned {
                Some(returned) => (returned + 1 + pause, client),
                None => (now + u64::from(5 * TAKES), client + i64::from(self.clients)),
            };
        }
        moments.sort_unstable();
        let mut real = Real::new(self.object);
        for (_, place) in moments {
            let call: &mut Call = &mut calls[place];
            let (answer, is_done) = real.call(call.function, &call.value);
            if call.outcome == Outcome::Ok && call.function == Function::Read {
                call.value = answer;
            } else if call.outcome == Outcome::Ok && !is_done {
                call.outcome = Outcome::Refused;
            }
        }
        calls
    }

    fn asks(&self, number: u32, random: &mut Stream) -> (Function, Value) {
        if random.below(100) < self.reads {
            return (Function::Read, Value::Nil);
        }
        let (is_used_once, only_grows) = (self.values <= 1, self.values == 1);
        let mut value = || i64::from(if is_used_once { number + 1 } else { random.below(self.values) });
        let one = value();
        match self.object {
            Object::Register => (Function::Write, Value::Number(one)),
            Object::CasRegister if is_used_once => {
                // Whoever compares expects something of late.
                let expected = one - 1 - i64::from(random.below(2 * self.clients));
                let pair = [Value::Number(expected), Value::Number(one)];
                if random.below(3) == 0 {
                    (Function::Write, Value::Number(one))
                } else {
                    (Function::CompareAndSet, Value::Many(pair.into()))
                }
            }
            Object::CasRegister => {
                let pair = [Value::Number(one), Value::Number(value())];
                if random.below(2) == 0 {
                    (Function::Write, Value::Number(one))
                } else {
                    (Function::CompareAndSet, Value::Many(pair.into()))
                }
            }
            Object::Counter => {
                // Up or down: by one, or by anything.
                let by = if is_used_once { 1 } else { one + 1 };
                (Function::Add, Value::Number(if !only_grows && random.below(3) == 0 { -by } else { by }))
            }
            Object::Set if !only_grows && random.below(3) == 0 => {
                let old = if is_used_once { i64::from(random.below(number + 1)) } else { one };
                (Function::Remove, Value::Number(old))
            }
            Object::Set => (Function::Add, Value::Number(one)),
            Object::Text => {
                let text = if is_used_once { format!("x {one} y") } else { format!("{one}") };
                let function = if random.below(10) == 0 { Function::Write } else { Function::Append };
                (function, Value::Text(text.into()))
            }
        }
    }
}

/// Returns the indexes of a history's successful reads.
pub fn reads(calls: &[Call]) -> Vec<usize> {
    let is_read = |call: &Call| call.function == Function::Read && call.outcome == Outcome::Ok;
    (0..calls.len()).filter(|place| is_read(&calls[*place])).collect()
}

/// A way to corrupt the result of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lie {
    /// The read gets the result of any other read.
    Elsewhere,
    /// The read gets the result of a read that is close in time.
    Nearby,
    /// A sum is off by one, or a set lacks an element.
    Slightly,
}

pub const LIES: [Lie; 3] = [Lie::Elsewhere, Lie::Nearby, Lie::Slightly];

/// Corrupts the result of one read. The history may still be linearizable.
pub fn falsify(calls: &mut [Call], lie: Lie, random: &mut Stream) {
    let reads = reads(calls);
    if reads.len() < 2 {
        return;
    }
    let count = reads.len() as u32;
    let one = random.below(count);
    let other = match lie {
        Lie::Elsewhere => random.below(count),
        _ => (one + 1 + random.below(8)) % count,
    };
    let (one, other) = (reads[one as usize], reads[other as usize]);
    calls[one].value = match (lie, &calls[one].value) {
        (Lie::Slightly, Value::Number(number)) => Value::Number(number + 1),
        (Lie::Slightly, Value::Many(values)) if !values.is_empty() => {
            let gone = random.below(values.len() as u32) as usize;
            Value::Many([&values[..gone], &values[gone + 1..]].concat().into())
        }
        _ => calls[other].value.clone(),
    };
}
