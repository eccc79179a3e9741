//! The messages between ring nodes that only statements need. Their writes, repairs, hints and streams are ordinary
//! [ring messages](crate::message).

use crate::cell_paxos::Proposal;
use crate::consistency::ConsistencyLevel;
use crate::message::{
    CLASS_GOSSIP, CLASS_PAXOS, CLASS_READ_REQUEST, CLASS_WRITE_ACKNOWLEDGEMENT, CLASS_WRITE_REQUEST,
};
use faultline_cells::fragment::Fragment;
use faultline_cells::selection::Selection;
use faultline_cells::statement::Increment;
use faultline_engine::Ticket;
use faultline_workload::operation::{KeyId, OperationId, Outcome};
use std::rc::Rc;

/// Identifies a statement at its coordinator, also across restarts.
pub type StatementNumber = u64;

#[derive(Clone, Debug)]
pub enum CellMessage {
    /// Asks a replica for rows. It answers with a `ReadReply`.
    Read {
        ticket: Ticket,
        selection: Selection,
        is_digest: bool,
    },
    /// Asks a replica to add to its own shards of some counters, and to replicate them.
    Count {
        statement: StatementNumber,
        id: OperationId,
        key: KeyId,
        increments: Vec<Increment>,
        level: ConsistencyLevel,
    },
    /// Confirms a `Count`, a `StoreBatch` or a `Schema`.
    Done {
        statement: StatementNumber,
        outcome: Outcome,
    },
    StoreBatch {
        statement: StatementNumber,
        id: OperationId,
        update: Fragment,
    },
    RemoveBatch {
        id: OperationId,
    },
    /// Announces a schema. If it comes from a statement, that statement waits for the confirmation.
    Schema {
        statement: Option<StatementNumber>,
        schema: Fragment,
    },
    /// Tells a gossip partner the sender's schema version, so that the one who is behind can catch up.
    SchemaVersion(u64),
    Prepare {
        statement: StatementNumber,
        key: KeyId,
        ballot: u64,
        selection: Selection,
    },
    /// Paxos promise, with the last accepted proposal and the selected rows. It is a refusal if `promised` differs
    /// from `ballot`.
    Promise {
        statement: StatementNumber,
        ballot: u64,
        promised: u64,
        accepted: Rc<Proposal>,
        is_stored: bool,
        data: Fragment,
    },
    Propose {
        statement: StatementNumber,
        key: KeyId,
        proposal: Rc<Proposal>,
    },
    Accepted {
        statement: StatementNumber,
        ballot: u64,
        promised: u64,
    },
}

impl CellMessage {
    pub(crate) fn class(&self) -> u8 {
        match self {
            CellMessage::Read { .. } => CLASS_READ_REQUEST,
            CellMessage::Count { .. } | CellMessage::StoreBatch { .. } | CellMessage::RemoveBatch { .. } => {
                CLASS_WRITE_REQUEST
            }
            CellMessage::Done { .. } => CLASS_WRITE_ACKNOWLEDGEMENT,
            CellMessage::Schema { .. } | CellMessage::SchemaVersion(_) => CLASS_GOSSIP,
            CellMessage::Prepare { .. }
            | CellMessage::Promise { .. }
            | CellMessage::Propose { .. }
            | CellMessage::Accepted { .. } => CLASS_PAXOS,
        }
    }

    /// Returns the size of the payload.
    pub(crate) fn bytes(&self) -> u32 {
        30 + match self {
            CellMessage::Count { increments, .. } => 40 * increments.len() as u32,
            CellMessage::StoreBatch { update: data, .. } | CellMessage::Schema { schema: data, .. } => {
                data.bytes()
            }
            CellMessage::Promise { accepted, data, .. } => accepted.update.bytes() + data.bytes(),
            CellMessage::Propose { proposal, .. } => proposal.update.bytes(),
            _ => 0,
        }
    }
}
