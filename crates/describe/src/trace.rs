//! Relates messages to the operations that they are about, for space-time diagrams and the fault search.

use faultline_engine::{NodeId, Ticket};
use faultline_workload::operation::{OperationId, Request};
use faultline_workload::transaction::TransactionId;
use std::collections::BTreeMap;

/// Maximum number of carried writes that are listed for one message.
pub const WRITES_MAX: usize = 64;

/// Remembers what earlier messages said, because answers and commits do not repeat it.
#[derive(Clone, Debug, Default)]
pub struct Tracer {
    /// The operation behind each ticket of a coordinator. A late answer arrives after the coordinator has forgotten it.
    tickets: BTreeMap<(NodeId, Ticket), OperationId>,
    /// The writes of each transaction.
    writes: BTreeMap<TransactionId, Vec<OperationId>>,
    /// The transaction of each commit or abort.
    endings: BTreeMap<OperationId, TransactionId>,
}

impl Tracer {
    /// The operations that a request is about. A commit or an abort is about all writes of its transaction.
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

    /// The operations that the answer to a request is about.
    pub fn response(&self, id: OperationId) -> Vec<OperationId> {
        let writes = self.endings.get(&id).and_then(|transaction| self.writes.get(transaction));
        [id].into_iter().chain(writes.into_iter().flatten().copied().filter(|write| *write != id)).collect()
    }

    /// Whether an operation is the commit or the abort of a transaction.
    pub fn is_ending(&self, id: OperationId) -> bool {
        self.endings.contains_key(&id)
    }

    /// The operation behind a ticket. `known` is the coordinator's own answer, while it has one.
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
