//! Jepsen's events, and the operations that they come to: one event when an operation is asked for, one when
//! its answer comes.
//!
//! - `:ok`: done. A read's value is in this event.
//! - `:fail`: surely not done. A compare-and-set that failed without an `:error` is marked as refused; whether that
//!   tells anything of the object is one of the [assumptions](crate::assumptions) of a check.
//! - `:info`, or no second event: nobody knows; it may have been done at any time after it was asked for.
//!
//! Where every value is a pair, the first is the key (`jepsen.independent`); a compare-and-set is then
//! `[key [old new]]` or `[key old new]`.

use super::{CALLS_MAX, ImportError};
use crate::calls::{Call, Function, Outcome, Value};
use std::collections::BTreeMap;
use std::rc::Rc;

/// What an event says of its operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Invoke,
    Ok,
    Fail,
    Info,
}

impl Kind {
    pub fn from_name(name: &str) -> Option<Kind> {
        Some(match name {
            "invoke" => Kind::Invoke,
            "ok" => Kind::Ok,
            "fail" => Kind::Fail,
            "info" => Kind::Info,
            _ => return None,
        })
    }
}

/// What an event can be about, for messages.
pub const FUNCTIONS: &str = "an :f of :read, :write, :cas, :get, :put, :append, :add, :remove, :inc or :dec";
pub const KINDS: &str = "a :type of :invoke, :ok, :fail or :info";

/// A function by its name in histories, and what its value is multiplied by.
pub fn function(name: &str) -> Option<(Function, i64)> {
    Some(match name {
        "read" | "get" => (Function::Read, 1),
        "write" | "put" | "set" => (Function::Write, 1),
        "cas" | "compare-and-set" => (Function::CompareAndSet, 1),
        "append" => (Function::Append, 1),
        "add" | "inc" | "increment" => (Function::Add, 1),
        "dec" | "decrement" => (Function::Add, -1),
        "remove" => (Function::Remove, 1),
        _ => return None,
    })
}

/// One event of a client.
#[derive(Clone, Debug)]
pub struct Event {
    pub process: i64,
    pub kind: Kind,
    /// Its name as it stands there.
    pub function: String,
    pub key: Option<Rc<str>>,
    pub value: Value,
    /// Whether it says what went wrong.
    pub has_error: bool,
    pub line: usize,
}

/// Puts events together.
#[derive(Default)]
pub struct Operations {
    calls: Vec<Call>,
    /// Of each call, the step of an increment or decrement that names none; 0 for other functions.
    steps: Vec<i64>,
    /// By process: the place of its open call.
    open: BTreeMap<i64, usize>,
    events: u64,
    /// An event whose value is no pair of a key and a value.
    has_plain: bool,
}

impl Operations {
    /// Takes the next event.
    pub fn take(&mut self, event: Event) -> Result<(), ImportError> {
        self.events += 1;
        let Event { process, line, .. } = event;
        if event.function == "txn" || is_transaction(&event.value) {
            return Err(ImportError::Transactions { line });
        }
        let Some((function, factor)) = function(&event.function) else {
            return Err(ImportError::unexpected(line, format!("found `:{}`", event.function), FUNCTIONS));
        };
        if matches!(event.kind, Kind::Invoke | Kind::Ok) {
            self.has_plain |= event.key.is_some() || !is_keyed(function, &event.value);
        }
        if event.kind == Kind::Invoke {
            if let Some(place) = self.open.insert(process, self.calls.len()) {
                let found = format!("process {process} asks again");
                let before = self.calls[place].line;
                return Err(ImportError::unexpected(
                    line,
                    found,
                    format!("how its operation of line {before} ended"),
                ));
            }
            if self.calls.len() == CALLS_MAX {
                return Err(ImportError::TooMany { line });
            }
            let counts = event.function.starts_with("inc") || event.function.starts_with("dec");
            self.steps.push(if counts { factor } else { 0 });
            self.calls.push(Call {
                client: process,
                key: event.key,
                function,
                value: event.value,
                outcome: Outcome::Unknown,
                invoked: self.events,
                returned: None,
                line,
            });
            return Ok(());
        }
        let Some(place) = self.open.remove(&process) else {
            let found = format!("process {process} has an answer");
            return Err(ImportError::unexpected(line, found, "an :invoke of this process first"));
        };
        let call = &mut self.calls[place];
        if call.function != function {
            let found = format!("process {process} has an answer to `:{}`", event.function);
            let expected = format!("one to its {} of line {}", call.function.name(), call.line);
            return Err(ImportError::unexpected(line, found, expected));
        }
        call.outcome = match event.kind {
            Kind::Ok => Outcome::Ok,
            Kind::Fail
                if function == Function::CompareAndSet && !event.has_error && event.value == call.value =>
            {
                Outcome::Refused
            }
            Kind::Fail => Outcome::Failed,
            _ => return Ok(()),
        };
        call.returned = Some(self.events);
        if function == Function::Read && event.kind == Kind::Ok {
            call.value = event.value;
        }
        Ok(())
    }

    /// All operations, in the order in which they were asked for.
    pub fn finish(mut self) -> Vec<Call> {
        for (call, step) in self.calls.iter_mut().zip(self.steps) {
            if let (false, Value::Many(keyed)) = (self.has_plain, &call.value) {
                call.key = Some(name(&keyed[0]));
                call.value = match &keyed[1..] {
                    [value] => value.clone(),
                    values => Value::Many(values.into()),
                };
            }
            match call.value {
                Value::Nil if step != 0 => call.value = Value::Number(step),
                Value::Number(number) if step != 0 => call.value = Value::Number(number.saturating_mul(step)),
                _ => {}
            }
        }
        self.calls
    }
}

/// A key as it is shown.
pub fn name(key: &Value) -> Rc<str> {
    match key {
        Value::Text(text) => Rc::clone(text),
        other => other.to_string().into(),
    }
}

/// Whether a value can be a key and a value.
fn is_keyed(function: Function, value: &Value) -> bool {
    match value {
        Value::Many(pair) if pair.len() == 2 => {
            function != Function::CompareAndSet
                || matches!(&pair[1], Value::Many(values) if values.len() == 2)
        }
        Value::Many(triple) => triple.len() == 3 && function == Function::CompareAndSet,
        _ => false,
    }
}

/// Whether a value is a list of steps such as `[:append 3 1]`.
pub fn is_transaction(value: &Value) -> bool {
    let is_step = |step: &Value| match step {
        Value::Many(step) if step.len() == 3 => {
            matches!(name(&step[0]).trim_start_matches(':'), "r" | "w" | "append" | "read" | "write")
        }
        _ => false,
    };
    matches!(value, Value::Many(steps) if steps.first().is_some_and(is_step))
}
