//! Assumptions that a check must make because a history does not record them.
//!
//! A history does not record the object's initial value. Nor does Jepsen's `:fail` say why a compare-and-set
//! did not happen: Knossos drops such a call, while Porcupine's etcd test treats it as a comparison that
//! found another value.

use super::calls::{Call, Function, Outcome, Value};
use super::linearizability::Object;
use std::collections::BTreeSet;

/// Facts that a linearizability check assumes about a history. The defaults match Knossos.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Assumptions {
    /// The value of every key before the first call.
    pub initial: Value,
    /// Whether to assume that a compare-and-set which failed without an error saw a value other than the
    /// expected one.
    pub failed_cas_compared: bool,
}

impl Assumptions {
    /// Returns the history with the assumptions applied. Synthetic calls with line number 0 write the initial
    /// value first.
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
