//! What a ring node holds: rows, hints, accepted proposals, logged batches, and the writes that it coordinates.

use super::RingNode;
use crate::commit_log::RingDisk;
use crate::message::{RingHost, RingMessage};
use crate::row::Row;
use crate::settings::Versions;
use faultline_engine::custody::{Effect, Report, Write};
use faultline_engine::process::LOCAL_EPOCH_NS;
use faultline_engine::{Context, NodeId};
use faultline_workload::holding::{
    Carrier, Custody, Held, Holder, Holding, Inspection, Medium, StorageState, Value, Version, Visit,
    visit_writes,
};
use faultline_workload::operation::{Cell, KeyId, Versioned};
use faultline_workload::steps::Steps;

/// Passes the writes that a row holds to a visitor: a register's value, all siblings, or each writer's share
/// of a counter.
pub(super) fn visit_row(key: KeyId, row: &Row, custody: Custody, visit: Visit) {
    let mut show = |content: Versioned| visit(Held::new(key, content, custody));
    match row {
        _ if row.is_empty() => {}
        // The ledger follows one value for each key, and so does not follow cells.
        Row::Cells(_) => {}
        Row::Register(cell) => show(cell.content),
        Row::Siblings(siblings) => siblings.versions().iter().for_each(|sibling| show(sibling.cell.content)),
        Row::Counter(counter) => {
            for ((actor, count), (_, sum)) in counter.counts().zip(counter.sums()) {
                show(Versioned { value: actor, version: count, number: sum.try_into().ok() });
            }
        }
    }
}

/// Reports a stored row's writes to the ledger, which tracks where each write is held. Counter increments are
/// reported elsewhere, once, when they are applied.
pub(super) fn report_stored<P: RingHost>(key: KeyId, row: &Row, ctx: &mut Context<P>) {
    let mut report = |cell: &Cell| {
        let effect = if cell.is_tombstone() { Effect::Delete } else { Effect::Set };
        let write = Write { key, id: cell.content.value, effect };
        ctx.report(Report::Stored { shard: 0, write, version: cell.content.version });
    };
    match row {
        Row::Register(cell) => report(cell),
        Row::Siblings(siblings) => siblings.versions().iter().for_each(|sibling| report(&sibling.cell)),
        Row::Counter(_) | Row::Cells(_) => {}
    }
}

impl RingNode {
    /// Passes the row in a replica's read reply to a visitor, as data held by this coordinator, because read
    /// repair can write it back.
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
                // An in-flight write can still become a hint, and a read's result can become a read repair.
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

    fn is_read(&self, key: KeyId, replica: NodeId) -> bool {
        let readers = self.view.readers(self.settings.keys.token(key));
        readers.iter().any(|place| self.settings.nodes[usize::from(*place)] == replica)
    }

    fn has_member(&self, node: NodeId) -> bool {
        self.member(node).is_some_and(|place| self.view.is_member(place))
    }

    fn show(&self, at: &mut Inspection) -> bool {
        let rows = at.stored_as;
        rows.iter().for_each(|row| show_row(self, *row, at));
        rows.first().is_some_and(|row| self.is_replica(*row))
    }

    fn visible(&self, key: KeyId) -> Option<Versioned> {
        Some(self.cell(key).content)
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

/// Lists, for display, a stored row's value and the Paxos proposals, batched writes and hints for that row.
fn show_row(node: &RingNode, row: KeyId, at: &mut Inspection) {
    let (disk, is_up) = (at.disk.downcast_ref::<RingDisk>(), at.is_up);
    let durable = disk.map(|disk| disk.row(row, &node.settings().keys)).unwrap_or_default();
    let shown = if is_up { node.row(row) } else { durable.clone() };
    show_state(
        at,
        node,
        &shown,
        if durable.lacks(&shown) { StorageState::InMemory } else { StorageState::Durable },
    );
    let on_disk = disk.and_then(|disk| disk.acceptors.get(row)).map(|acceptor| &acceptor.accepted);
    if let Some(accepted) = (if is_up { node.accepted(row) } else { on_disk }).filter(|accepted| {
        accepted.shown().content.value != shown.shown().content.value && shown.lacks(accepted)
    }) {
        show_state(at, node, accepted, StorageState::Proposed);
    }
    for write in node.batched_writes().filter(|write| write.key == row) {
        at.content(&write.written_blindly(1), StorageState::Batched);
    }
    let hints = if is_up { Some(node.hints()) } else { disk.and_then(|disk| disk.hints.as_ref()) };
    for (owner, hint) in hints.into_iter().flat_map(|hints| hints.of(row)) {
        show_state(at, node, hint, StorageState::HintFor(node.settings().nodes[usize::from(owner)]));
    }
}

fn show_state(at: &mut Inspection, node: &RingNode, row: &Row, keeping: StorageState) {
    let version = match row {
        Row::Register(cell)
            if node.settings().versions == Versions::LastWriteWins
                && cell.content.value != 0
                && !at.is_tally =>
        {
            Version::Timestamp { ns: cell.content.version as i64 * 1_000 - LOCAL_EPOCH_NS }
        }
        Row::Register(_) | Row::Cells(_) => Version::Unstated,
        Row::Siblings(siblings) => Version::Vector(
            siblings
                .seen()
                .entries()
                .filter_map(|(actor, seen)| Some((node.node_of(actor)?, seen.into())))
                .collect(),
        ),
        Row::Counter(counter) => {
            Version::Shares(counter.sums().map(|(actor, sum)| (node.node_of(actor), sum)).collect())
        }
    };
    if let (Row::Siblings(siblings), Version::Vector(seen)) = (row, &version)
        && values_of(row, at.is_tally).len() > 1
    {
        for sibling in siblings.versions() {
            let Some(value) = Value::of(&sibling.cell.content, at.is_tally) else { continue };
            let own = (node.node_of(sibling.actor).unwrap_or(at.node), sibling.number.into());
            at.holdings.push(Holding {
                key: at.key,
                value,
                keeping,
                version: Version::Sibling { own, seen: seen.clone() },
            });
        }
        return;
    }
    for value in values_of(row, at.is_tally) {
        at.holdings.push(Holding { key: at.key, value, keeping, version: version.clone() });
    }
}

/// Returns the value of a register or a counter, or the values of all siblings.
pub(super) fn values_of(row: &Row, is_tally: bool) -> Vec<Value> {
    match row {
        Row::Register(cell) => Value::of(&cell.content, is_tally).into_iter().collect(),
        Row::Siblings(siblings) => siblings
            .versions()
            .iter()
            .filter_map(|version| Value::of(&version.cell.content, is_tally))
            .collect(),
        Row::Counter(counter) => vec![Value { number: Some(counter.number()), ..Value::default() }],
        Row::Cells(_) => Vec::new(),
    }
}
