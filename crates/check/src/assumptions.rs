//! What a history does not say, and a check has to take for granted.
//!
//! A history does not say what its object held at first. Nor does Jepsen's `:fail` say why a compare-and-set did not happen:
//! Knossos takes such a call out, and Porcupine's test of etcd takes it for a comparison that found another value.

use super::calls::{Call, Function, Outcome, Value};
use super::linearizability::Object;
use std::collections::BTreeSet;

/// By default those of Knossos.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Assumptions {
    /// The value of every key before the first call.
    pub initial: Value,
    /// Whether a compare-and-set that failed without an error found another value than it expected.
    pub failed_cas_compared: bool,
}

impl Assumptions {
    /// The history with what is assumed written out. The start value is written before all else, by calls of line 0.
    pub fn applied(&self, calls: &[Call], object: Object) -> Vec<Call> {
        let (function, values) = match (&self.initial, object) {
            (Value::Nil, _) => (Function::Write, &[][..]),
            (Value::Many(elements), Object::Set) => (Function::Add, &elements[..]),
            (value, Object::Set | Object::Counter) => (Function::Add, std::slice::from_ref(value)),
            (value, _) => (Function::Write, std::slice::from_ref(value)),
        };
        let mut applied = Vec::with_capacity(calls.len());
        for value in values {
            let keys: BTreeSet<_> = calls.iter().map(|call| &call.key).collect();
            applied.extend(keys.into_iter().map(|key| Call {
                client: -1,
                key: key.clone(),
                function,
                value: value.clone(),
                outcome: Outcome::Ok,
                invoked: 0,
                returned: Some(0),
                line: 0,
            }));
        }
        let needs_room = !values.is_empty() && calls.iter().any(|call| call.invoked == 0);
        let later = |time: u64| time.saturating_add(u64::from(needs_room));
        applied.extend(calls.iter().map(|call| Call {
            outcome: match call.outcome {
                Outcome::Refused if !self.failed_cas_compared => Outcome::Failed,
                outcome => outcome,
            },
            invoked: later(call.invoked),
            returned: call.returned.map(later),
            ..call.clone()
        }));
        applied
    }
}
