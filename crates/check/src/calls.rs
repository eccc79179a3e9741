//! Histories of any store: what clients called, and what came of it.
//!
//! A run of ours has its own, narrower history ([`history`](super::history)); as calls it can be checked by
//! the same checkers as the histories of others ([`import`](super::import)).

use faultline_workload::operation::OperationKind;
use std::fmt;
use std::rc::Rc;

/// What is read or written.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Value {
    /// Nothing: never written, or deleted.
    #[default]
    Nil,
    Number(i64),
    Text(Rc<str>),
    /// Anything else, as it was written down.
    Word(Rc<str>),
    Many(Rc<[Value]>),
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Nil => f.write_str("nothing"),
            Value::Number(number) => write!(f, "{number}"),
            Value::Text(text) => write!(f, "{text:?}"),
            Value::Word(word) => f.write_str(word),
            Value::Many(values) => {
                f.write_str("[")?;
                for (place, value) in values.iter().enumerate() {
                    write!(f, "{}{value}", if place > 0 { " " } else { "" })?;
                }
                f.write_str("]")
            }
        }
    }
}

/// What a client called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Function {
    /// The value is what it saw.
    Read,
    Write,
    /// The value is what it expects and what it writes.
    CompareAndSet,
    /// The value is put behind the text that is there.
    Append,
    /// A number to a counter, or an element to a set.
    Add,
    /// An element from a set.
    Remove,
    /// One is added to a counter or, where the store cannot count, the value is written that names the call.
    Increment,
    Decrement,
}

impl Function {
    /// Its name in histories.
    pub fn name(self) -> &'static str {
        match self {
            Function::Read => "read",
            Function::Write => "write",
            Function::CompareAndSet => "cas",
            Function::Append => "append",
            Function::Add => "add",
            Function::Remove => "remove",
            Function::Increment => "increment",
            Function::Decrement => "decrement",
        }
    }
}

/// How a call ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Ok,
    /// A compare-and-set found another value than it expected.
    Refused,
    /// It surely was not done, whatever the reason.
    Failed,
    /// It may have been done, or may still be.
    Unknown,
}

/// One call.
#[derive(Clone, Debug, PartialEq)]
pub struct Call {
    pub client: i64,
    /// None where there is only one object.
    pub key: Option<Rc<str>>,
    pub function: Function,
    pub value: Value,
    pub outcome: Outcome,
    /// On a clock that all calls of a history share: nanoseconds, or the order of lines.
    pub invoked: u64,
    /// None if no answer came.
    pub returned: Option<u64>,
    /// Where it stands in its file, from 1.
    pub line: usize,
}

impl Call {
    /// The value that a read or a compare-and-set found, if it succeeded.
    pub fn seen(&self) -> Option<&Value> {
        match (self.outcome, self.function, &self.value) {
            (Outcome::Ok, Function::Read, value) => Some(value),
            (Outcome::Ok, Function::CompareAndSet, Value::Many(pair)) => pair.first(),
            _ => None,
        }
    }

    /// The value that the call was to write or add.
    pub fn written(&self) -> Option<&Value> {
        match (self.function, &self.value) {
            (Function::Read | Function::Remove, _) => None,
            (Function::CompareAndSet, Value::Many(pair)) => pair.last(),
            (_, value) => Some(value),
        }
    }
}

impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.line == 0 && self.client < 0 {
            return write!(f, "it begins with {}", self.value);
        }
        write!(f, "client {} ", self.client)?;
        match (self.function, &self.value) {
            (Function::Read, value) => write!(f, "read {value}")?,
            (Function::CompareAndSet, Value::Many(pair)) if pair.len() == 2 => {
                write!(f, "compared with {} to set {}", pair[0], pair[1])?;
            }
            (function, value) => write!(f, "{} {value}", function.name())?,
        }
        f.write_str(match self.outcome {
            Outcome::Ok => "",
            Outcome::Refused => ", refused",
            Outcome::Failed => ", failed",
            Outcome::Unknown => ", outcome unknown",
        })?;
        write!(f, " (line {})", self.line)
    }
}

impl Function {
    /// What an operation of a run is; none if it is of many rows.
    pub fn of_run(kind: OperationKind) -> Option<Function> {
        Some(match kind {
            OperationKind::Read => Function::Read,
            OperationKind::Write | OperationKind::Delete => Function::Write,
            OperationKind::Increment => Function::Increment,
            OperationKind::Decrement => Function::Decrement,
            _ => return None,
        })
    }
}
