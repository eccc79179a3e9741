//! A store-independent history format: the calls that clients made, and their outcomes.
//!
//! A simulated run has its own, narrower [`history`](super::history). Converting it to calls lets the same
//! checkers handle both simulated and [imported](super::import) histories.

use faultline_workload::operation::OperationKind;
use std::fmt;
use std::rc::Rc;

/// A value that a call reads or writes.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Value {
    /// No value: the key was never written, or was deleted.
    #[default]
    Nil,
    Number(i64),
    Text(Rc<str>),
    /// Any other value, such as a keyword or a float, in its source spelling.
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
                for (index, value) in values.iter().enumerate() {
                    write!(f, "{}{value}", if index > 0 { " " } else { "" })?;
                }
                f.write_str("]")
            }
        }
    }
}

/// The type of operation that a client invoked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum_macros::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Function {
    /// A read. The call's value is the result.
    Read,
    Write,
    /// A compare-and-set. The call's value is the pair `[expected, new]`.
    #[strum(serialize = "cas")]
    CompareAndSet,
    /// Appends the call's value to the stored string.
    Append,
    /// Adds a number to a counter, or an element to a set.
    Add,
    /// Removes an element from a set.
    Remove,
    /// Adds one to a counter. On a store without counters, writes a value that identifies the call.
    Increment,
    Decrement,
}

impl Function {
    /// Returns the function's name as history files spell it.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// How a call ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Ok,
    /// A compare-and-set found a value other than the expected one.
    Refused,
    /// The call definitely did not take effect.
    Failed,
    /// The call may have taken effect, or may still do so.
    Unknown,
}

/// One client operation in a history, from invocation to response.
#[derive(Clone, Debug, PartialEq)]
pub struct Call {
    pub client: i64,
    /// The key accessed, or `None` if the history has a single object.
    pub key: Option<Rc<str>>,
    pub function: Function,
    pub value: Value,
    pub outcome: Outcome,
    /// Invocation time on a clock shared by the whole history: nanoseconds, or the event's sequence number.
    pub invoked: u64,
    /// Response time, or `None` if no response arrived.
    pub returned: Option<u64>,
    /// The call's line number in the history file, starting at 1.
    pub line: usize,
}

impl Call {
    /// Returns the value that a successful read or compare-and-set observed.
    pub fn seen(&self) -> Option<&Value> {
        match (self.outcome, self.function, &self.value) {
            (Outcome::Ok, Function::Read, value) => Some(value),
            (Outcome::Ok, Function::CompareAndSet, Value::Many(pair)) => pair.first(),
            _ => None,
        }
    }

    /// Returns the value that the call tried to write or add.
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
    /// Converts a simulated operation's kind to a history function. Returns `None` for multi-row operations.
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
