//! The history: every operation of one cluster, with its times and its outcome.

use super::calls::{self, Call, Function, Value};
use faultline_engine::{NodeId, SimTime};
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Outcome, ServedBy, Versioned};

/// Maximum number of operations that a history stores. Further operations are only counted.
pub const HISTORY_MAX: usize = 4_000_000;

/// One client operation in the history of a simulated run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Operation {
    pub id: OperationId,
    pub kind: OperationKind,
    pub key: KeyId,
    pub invoked: SimTime,
    /// Completion time, or `None` if the operation was still in flight when the run ended.
    pub completed: Option<SimTime>,
    pub outcome: Outcome,
    pub result: Versioned,
    /// The proxy or coordinator that received the request.
    pub endpoint: NodeId,
    /// The type of node that served the operation, such as a primary or a replica.
    pub served_by: ServedBy,
    /// The shard that executed the operation; zero in an unsharded cluster.
    pub shard: u16,
}

impl Operation {
    /// Converts the operation to a store-independent [`Call`], given its index in the history. Returns `None`
    /// for multi-row operations.
    pub fn call(&self, index: usize) -> Option<Call> {
        let value = match self.kind {
            OperationKind::Delete => 0,
            kind if kind.is_write() => self.id.0,
            _ => self.result.value,
        };
        // A client that got no answer does not know in which attempt its service wrote.
        let value = if self.kind.counts() { value } else { OperationId(value).in_attempt(0).0 };
        let outcome = match self.outcome {
            Outcome::Ok => calls::Outcome::Ok,
            Outcome::Failed(_) => calls::Outcome::Failed,
            Outcome::Unknown(_) => calls::Outcome::Unknown,
        };
        let returned = self.completed.filter(|_| outcome != calls::Outcome::Unknown);
        Some(Call {
            client: i64::from(self.id.client()) + 1,
            key: Some(self.key.to_string().into()),
            function: Function::of_run(self.kind)?,
            value: if value == 0 { Value::Nil } else { Value::Number(value.cast_signed()) },
            outcome,
            invoked: self.invoked.0,
            returned: returned.map(|returned| returned.0),
            line: index + 1,
        })
    }
}
