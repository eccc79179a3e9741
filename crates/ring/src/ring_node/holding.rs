//! What a ring node holds: rows, hints, accepted proposals, logged batches, and the writes that it coordinates.

use super::RingNode;
use crate::commit_log::RingDisk;
use crate::message::{RingHost, RingMessage};
use crate::row::Row;
use faultline_engine::custody::{Effect, Report, Write};
use faultline_engine::{Context, NodeId};
use faultline_workload::holding::{Carrier, Custody, Held, Holder, Medium, Visit, visit_writes};
use faultline_workload::operation::{Cell, KeyId, Versioned};
use faultline_workload::steps::Steps;

/// Visits the value of a register, all siblings, or the shares of a counter.
pub(super) fn visit_row(key: KeyId, row: &Row, custody: Custody, visit: Visit) {
    let mut show = |content: Versioned| visit(Held::new(key, content, custody));
    match row {
        _ if row.is_empty() => {}
        Row::Register(cell) => show(cell.content),
        Row::Siblings(siblings) => siblings.versions().iter().for_each(|sibling| show(sibling.cell.content)),
        Row::Counter(counter) => {
            for ((actor, count), (_, sum)) in counter.counts().zip(counter.sums()) {
                show(Versioned { value: actor, version: count, number: sum.try_into().ok() });
            }
        }
    }
}

/// Reports the writes of a row that the node has taken in. A counter's are reported once, where they are counted.
pub(super) fn report_stored<P: RingHost>(key: KeyId, row: &Row, ctx: &mut Context<P>) {
    let mut report = |cell: &Cell| {
        let effect = if cell.is_tombstone() { Effect::Delete } else { Effect::Set };
        let write = Write { key, id: cell.content.value, effect };
        ctx.report(Report::Stored { shard: 0, write, version: cell.content.version });
    };
    match row {
        Row::Register(cell) => report(cell),
        Row::Siblings(siblings) => siblings.versions().iter().for_each(|sibling| report(&sibling.cell)),
        Row::Counter(_) => {}
    }
}

impl RingNode {
    /// Visits the row in a replica's answer to a read that this node coordinates. It can come back as a repair.
    pub fn visit_answer(&self, message: &RingMessage, visit: Visit) {
        if let RingMessage::ReadReply { ticket, row, is_digest: false } = message
            && let Some(read) = self.pending.get(*ticket)
        {
            visit_row(read.key, row, Custody::Replicating, visit);
        }
    }
}

impl Holder for RingNode {
    type Disk = RingDisk;

    fn row(&self, medium: Medium<RingDisk>, key: KeyId, visit: Visit) {
        let (row, acceptors) = match medium {
            Medium::Memory => (RingNode::row(self, key), &self.acceptors),
            Medium::Disk(disk) => (disk.row(key, &self.settings.keys), &disk.acceptors),
        };
        visit_row(key, &row, Custody::Table, visit);
        if let Some(acceptor) = acceptors.get(key).filter(|acceptor| row.lacks(&acceptor.accepted)) {
            visit_row(key, &acceptor.accepted, Custody::Unapplied, visit);
        }
    }

    fn pending(&self, medium: Medium<RingDisk>, visit: Visit) {
        let hints = match medium {
            Medium::Memory => {
                visit_writes(self.batched_writes(), Custody::Buffered, visit);
                visit_writes(self.transactions.iter().map(|open| &open.request), Custody::InTransit, visit);
                // A write can still become a hint, and what a read has found can come back as a repair.
                for open in self.pending.iter() {
                    visit_row(open.key, &open.row, Custody::Replicating, visit);
                }
                self.visit_stalled_writes(visit);
                Some(&self.hints)
            }
            Medium::Disk(disk) => {
                visit_writes(disk.batches.values().flat_map(Steps::writes), Custody::Buffered, visit);
                disk.hints.as_ref()
            }
        };
        for (key, row) in hints.into_iter().flat_map(|hints| hints.all()) {
            visit_row(key, row, Custody::Unapplied, visit);
        }
    }

    fn placement(&self) -> Option<u32> {
        Some(self.view.number)
    }

    fn replicas(&self, key: KeyId, visit: &mut dyn FnMut(NodeId)) {
        let replicas = self.view.writers(self.settings.keys.token(key));
        replicas.iter().for_each(|place| visit(self.settings.nodes[usize::from(*place)]));
    }

    fn has_member(&self, node: NodeId) -> bool {
        self.member(node).is_some_and(|place| self.view.is_member(place))
    }
}

impl Carrier for RingMessage {
    fn carried(&self, visit: Visit) {
        match self {
            RingMessage::Write { key, row, .. }
            | RingMessage::Repair { key, row, .. }
            | RingMessage::Propose { key, row, .. }
            | RingMessage::Hint { key, row } => visit_row(*key, row, Custody::Replicating, visit),
            RingMessage::RepairSlice { rows, .. }
            | RingMessage::Sync { rows, .. }
            | RingMessage::StreamChunk { rows, .. } => {
                rows.iter().for_each(|(key, row)| visit_row(*key, row, Custody::Replicating, visit));
            }
            RingMessage::Forward { request, .. } => visit_writes([request], Custody::InTransit, visit),
            RingMessage::StoreBatch { batch } => visit_writes(batch.writes(), Custody::InTransit, visit),
            // Answers to reads name no row: see `RingNode::visit_answer`.
            _ => {}
        }
    }
}
