//! Pairs Jepsen's invocation and completion events into operations.
//!
//! - `:ok`: the operation took effect. This event carries a read's result.
//! - `:fail`: the operation definitely did not take effect. A compare-and-set that failed without an `:error`
//!   is marked as refused; whether that reveals anything about the object is one of a check's
//!   [assumptions](crate::assumptions).
//! - `:info`, or no completion: the outcome is unknown. The operation may take effect at any time after its
//!   invocation.
//!
//! If every value is a pair, its first element is the key (`jepsen.independent`). A compare-and-set is then
//! `[key [old new]]` or `[key old new]`.

use super::{CALLS_MAX, ImportError};
use crate::calls::{Call, Function, Outcome, Value};
use std::collections::BTreeMap;
use std::rc::Rc;

/// The `:type` of a Jepsen event: an invocation, or one of three completions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventType {
    Invoke,
    Ok,
    Fail,
    Info,
}

impl EventType {
    pub fn from_name(name: &str) -> Option<EventType> {
        Some(match name {
            "invoke" => EventType::Invoke,
            "ok" => EventType::Ok,
            "fail" => EventType::Fail,
            "info" => EventType::Info,
            _ => return None,
        })
    }
}

/// The accepted `:f` values, worded for error messages.
pub const FUNCTIONS: &str = "an :f of :read, :write, :cas, :get, :put, :append, :add, :remove, :inc or :dec";
pub const KINDS: &str = "a :type of :invoke, :ok, :fail or :info";

/// Parses a function name from a history. Also returns the factor for the call's value: -1 for a decrement,
/// otherwise 1.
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

/// A client's invocation or completion event.
#[derive(Clone, Debug)]
pub struct Event {
    pub process: i64,
    pub kind: EventType,
    /// The function name as spelled in the file.
    pub function: String,
    pub key: Option<Rc<str>>,
    pub value: Value,
    /// Whether the event carries an error.
    pub has_error: bool,
    pub line: usize,
}

/// Pairs invocation and completion events into calls.
#[derive(Default)]
pub struct Operations {
    calls: Vec<Call>,
    /// For each call, the amount that it adds to a counter if the history gives none: 1 for an increment, -1
    /// for a decrement and 0 otherwise.
    steps: Vec<i64>,
    /// For each process, the index of its in-flight call.
    open: BTreeMap<i64, usize>,
    events: u64,
    /// Whether any event has a value that is not a `[key value]` pair.
    has_plain: bool,
}

impl Operations {
    /// Processes the next event of the history.
    pub fn take(&mut self, event: Event) -> Result<(), ImportError> {
        self.events += 1;
        let Event { process, line, .. } = event;
        if event.function == "txn" || is_transaction(&event.value) {
            return Err(ImportError::Transactions { line });
        }
        let Some((function, factor)) = function(&event.function) else {
            return Err(ImportError::unexpected(line, format!("found `:{}`", event.function), FUNCTIONS));
        };
        if matches!(event.kind, EventType::Invoke | EventType::Ok) {
            self.has_plain |= event.key.is_some() || !is_keyed(function, &event.value);
        }
        if event.kind == EventType::Invoke {
            if let Some(index) = self.open.insert(process, self.calls.len()) {
                let found = format!("process {process} asks again");
                let before = self.calls[index].line;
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
        let Some(index) = self.open.remove(&process) else {
            let found = format!("process {process} has an answer");
            return Err(ImportError::unexpected(line, found, "an :invoke of this process first"));
        };
        let call = &mut self.calls[index];
        if call.function != function {
            let found = format!("process {process} has an answer to `:{}`", event.function);
            let expected = format!("one to its {} of line {}", call.function.name(), call.line);
            return Err(ImportError::unexpected(line, found, expected));
        }
        call.outcome = match event.kind {
            EventType::Ok => Outcome::Ok,
            EventType::Fail
                if function == Function::CompareAndSet && !event.has_error && event.value == call.value =>
            {
                Outcome::Refused
            }
            EventType::Fail => Outcome::Failed,
            _ => return Ok(()),
        };
        call.returned = Some(self.events);
        if function == Function::Read && event.kind == EventType::Ok {
            call.value = event.value;
        }
        Ok(())
    }

    /// Returns all calls in invocation order.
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

/// Returns the display name of a key.
pub fn name(key: &Value) -> Rc<str> {
    match key {
        Value::Text(text) => Rc::clone(text),
        other => other.to_string().into(),
    }
}

/// Returns whether a value has the shape of a `[key value]` pair.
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

/// Returns whether a value is a list of transaction steps such as `[:append 3 1]`.
pub fn is_transaction(value: &Value) -> bool {
    let is_step = |step: &Value| match step {
        Value::Many(step) if step.len() == 3 => {
            matches!(name(&step[0]).trim_start_matches(':'), "r" | "w" | "append" | "read" | "write")
        }
        _ => false,
    };
    matches!(value, Value::Many(steps) if steps.first().is_some_and(is_step))
}
