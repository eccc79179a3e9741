//! Relates messages to the operations that they are about, for space-time diagrams and the fault search.

use faultline_engine::{NodeId, Ticket};
use faultline_workload::operation::{OperationId, Request};
use faultline_workload::transaction::TransactionId;
use std::collections::BTreeMap;

/// Maximum number of carried writes that are listed for one message.
pub const WRITES_MAX: usize = 64;

/// What a request waits for inside a node, other than a core, a disk or a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Waiting {
    Lock,
    /// A connection of a pool.
    Connection,
    Thread,
    /// The end of the pause before a retry.
    Backoff,
    /// A new primary, or the cut-over of a range move.
    Failover,
    /// Its event's turn to be sent to the log that has this broker.
    Log(NodeId),
}

/// Maps messages to operations. It remembers earlier messages, because responses and commits do not repeat
/// their context.
#[derive(Clone, Debug, Default)]
pub struct Tracer {
    /// The operation of each coordinator's request, by ticket (request handle). Kept for late responses to
    /// requests that the coordinator has forgotten.
    tickets: BTreeMap<(NodeId, Ticket), OperationId>,
    /// The writes of each transaction.
    writes: BTreeMap<TransactionId, Vec<OperationId>>,
    /// The transaction of each commit or abort.
    endings: BTreeMap<OperationId, TransactionId>,
}

impl Tracer {
    /// Returns the operations that a request concerns. A commit or abort concerns all writes of its
    /// transaction.
    pub fn request(&mut self, request: &Request) -> Vec<OperationId> {
        let Some(transaction) = request.transaction_id() else { return vec![request.id] };
        let writes = self.writes.entry(transaction).or_default();
        if request.is_write() && !writes.contains(&request.id) {
            writes.push(request.id);
        } else if !request.kind.is_of_rows() {
            self.endings.insert(request.id, transaction);
        }
        self.response(request.id)
    }

    /// Returns the operations that the response to request `id` concerns.
    pub fn response(&self, id: OperationId) -> Vec<OperationId> {
        let writes = self.endings.get(&id).and_then(|transaction| self.writes.get(transaction));
        [id].into_iter().chain(writes.into_iter().flatten().copied().filter(|write| *write != id)).collect()
    }

    /// Returns whether an operation is the commit or abort of a transaction.
    pub fn is_ending(&self, id: OperationId) -> bool {
        self.endings.contains_key(&id)
    }

    /// Returns the operation that a coordinator's ticket (request handle) refers to. `known` is the
    /// coordinator's own mapping, if it still has one.
    pub fn ticket(
        &mut self,
        coordinator: NodeId,
        ticket: Ticket,
        known: Option<OperationId>,
    ) -> Option<OperationId> {
        self.tickets.extend(known.map(|operation| ((coordinator, ticket), operation)));
        self.tickets.get(&(coordinator, ticket)).copied()
    }
}
