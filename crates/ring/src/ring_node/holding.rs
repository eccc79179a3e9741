//! What a ring node holds: rows, hints, accepted proposals, logged batches, and the writes that it coordinates.

use super::RingNode;
use crate::commit_log::RingDisk;
use crate::message::{RingHost, RingMessage};
use crate::row::Row;
use crate::settings::Versions;
use faultline_cells::marks::place;
use faultline_engine::custody::{Effect, Report, Write};
use faultline_engine::process::LOCAL_EPOCH_NS;
use faultline_engine::{Context, NodeId};
use faultline_rows::store::Mark;
use faultline_workload::holding::{
    Carrier, Custody, Held, Holder, Holding, Inspection, Medium, StorageState, Value, Version, Visit,
    visit_writes,
};
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::{Cell, KeyId, Versioned};
use faultline_workload::steps::Steps;

/// Passes the writes that a row holds to a visitor: a register's value, all siblings, or each writer's share
/// of a counter.
fn visit_values(key: KeyId, row: &Row, custody: Custody, visit: Visit) {
    let mut show = |content: Versioned| visit(Held::new(key, content, custody));
    match row {
        _ if row.is_empty() => {}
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
pub(super) fn report_stored<P: RingHost>(key: KeyId, row: &Row, keys: &KeySpace, ctx: &mut Context<P>) {
    visit_marks(row, keys, &mut |key, mark| {
        let write =
            Write { key, id: mark.write, effect: if mark.is_delete { Effect::Delete } else { Effect::Set } };
        ctx.report(Report::Stored { shard: 0, write, version: mark.version });
    });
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

/// Visits the followed writes among a row's cells, each with the key by which observers know its place.
#[inline]
fn visit_marks(row: &Row, keys: &KeySpace, visit: &mut dyn FnMut(KeyId, Mark)) {
    if let (Row::Cells(cells), Some(ids)) = (row, keys.row_ids()) {
        cells.visit_marks(&|table| ids.database.followed(table), &mut |key, mark| {
            ids.id(&key, None).into_iter().for_each(|id| visit(id, mark))
        });
    }
}

impl RingNode {
    /// Passes the writes that a row holds to a visitor, including those among its cells.
    pub(super) fn visit_row(&self, key: KeyId, row: &Row, custody: Custody, visit: Visit) {
        visit_values(key, row, custody, visit);
        self.visit_cells(row, custody, visit);
    }

    fn visit_cells(&self, row: &Row, custody: Custody, visit: Visit) {
        visit_marks(row, &self.settings.keys, &mut |key, mark| {
            visit(Held::new(key, Versioned::of_mark(mark), custody))
        });
    }

    /// Returns the last write to a followed column of a table's row, given the row of its token range.
    fn mark_in(&self, stored: Row, key: KeyId) -> Option<Versioned> {
        let row_key = self.settings.keys.row_ids()?.mark(key)?.marked().0;
        Some(Versioned::of_mark(stored.into_cells()?.mark(&place(&row_key)?)?))
    }

    /// Passes the row in a replica's read reply to a visitor, as data held by this coordinator, because read
    /// repair can write it back.
    pub fn visit_answer(&self, message: &RingMessage, visit: Visit) {
        if let RingMessage::ReadReply { ticket, row, is_digest: false } = message
            && let Some(read) = self.pending.get(*ticket)
        {
            self.visit_row(read.key, row, Custody::Replicating, visit);
        }
        // A message cannot name the rows among its cells by itself.
        message.visit_rows(&mut |_, row| self.visit_cells(row, Custody::Replicating, visit));
    }
}

impl Holder for RingNode {
    type Disk = RingDisk;

    fn row(&self, medium: Medium<RingDisk>, key: KeyId, visit: Visit) {
        let stored = self.settings.keys.stored_key(key);
        let (row, acceptors) = match medium {
            Medium::Memory => (RingNode::row(self, stored), &self.acceptors),
            Medium::Disk(disk) => (disk.row(stored, &self.settings.keys), &disk.acceptors),
        };
        if stored != key {
            let proposed = self.mark_in(self.proposed_cells(medium, stored), key);
            let own = self.mark_in(row, key);
            own.into_iter().for_each(|content| visit(Held::new(key, content, Custody::Table)));
            let proposed = proposed.filter(|content| content.is_newer_than(&own.unwrap_or_default()));
            return proposed
                .into_iter()
                .for_each(|content| visit(Held::new(key, content, Custody::Unapplied)));
        }
        visit_values(key, &row, Custody::Table, visit);
        if let Some(acceptor) = acceptors.get(key).filter(|acceptor| row.lacks(&acceptor.accepted)) {
            visit_values(key, &acceptor.accepted, Custody::Unapplied, visit);
        }
    }

    fn pending(&self, medium: Medium<RingDisk>, visit: Visit) {
        let hints = match medium {
            Medium::Memory => {
                visit_writes(self.batched_writes(), Custody::Buffered, visit);
                visit_writes(self.transactions.iter().map(|open| &open.request), Custody::InTransit, visit);
                // An in-flight write can still become a hint, and a read's result can become a read repair.
                for open in self.pending.iter() {
                    self.visit_row(open.key, &open.row, Custody::Replicating, visit);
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
            self.visit_row(key, row, Custody::Unapplied, visit);
        }
        self.cell_batches(medium).for_each(|batch| self.visit_cells(&batch, Custody::Buffered, visit));
    }

    fn placement(&self) -> Option<u32> {
        Some(self.view.number)
    }

    fn replicas(&self, key: KeyId, visit: &mut dyn FnMut(NodeId)) {
        let replicas = self.view.writers(self.settings.keys.token(self.settings.keys.stored_key(key)));
        replicas.iter().for_each(|place| visit(self.settings.nodes[usize::from(*place)]));
    }

    fn is_read(&self, key: KeyId, replica: NodeId) -> bool {
        let readers = self.view.readers(self.settings.keys.token(self.settings.keys.stored_key(key)));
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
        let stored = self.settings.keys.stored_key(key);
        Some(if stored == key {
            self.cell(key).content
        } else {
            self.mark_in(RingNode::row(self, stored), key).unwrap_or_default()
        })
    }
}

impl RingMessage {
    /// Visits the rows that the message brings to a replica.
    fn visit_rows(&self, visit: &mut dyn FnMut(KeyId, &Row)) {
        match self {
            RingMessage::Write { key, row, .. }
            | RingMessage::Repair { key, row, .. }
            | RingMessage::Propose { key, row, .. }
            | RingMessage::Hint { key, row } => visit(*key, row),
            RingMessage::RepairSlice { rows, .. }
            | RingMessage::Sync { rows, .. }
            | RingMessage::StreamChunk { rows, .. } => rows.iter().for_each(|(key, row)| visit(*key, row)),
            _ => {}
        }
    }
}

impl Carrier for RingMessage {
    fn carried(&self, visit: Visit) {
        self.visit_rows(&mut |key, row| visit_values(key, row, Custody::Replicating, visit));
        match self {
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
