//! Turns a statement's reads and writes into requests to replicas.

use super::{Phase, ROWS_EXAMINED_MAX, Running, send};
use crate::cell_message::{CellMessage, StatementNumber};
use crate::consistency::ConsistencyLevel;
use crate::message::RingHost;
use crate::ring_node::RingNode;
use crate::ring_node::coordinator::Subrequest;
use crate::row::Row;
use faultline_cells::fragment::Fragment;
use faultline_cells::selection::Selection;
use faultline_cells::statement::{Increment, refusal};
use faultline_engine::{Context, NodeId};
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::{Cause, KeyId, OperationId, OperationKind, Outcome, Request};
use faultline_workload::sql_request::Note;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::rc::Rc;

/// One read or write that is made for a statement.
#[derive(Clone)]
pub(in crate::ring_node) struct CellRequest {
    pub statement: StatementNumber,
    pub level: ConsistencyLevel,
    /// What a read asks for. `None` for a write.
    pub selection: Option<Selection>,
    pub written: Row,
}

/// Returns the keys whose rows hold the selected data.
pub(super) fn keys_of(selection: &Selection, keys: &KeySpace) -> RangeInclusive<KeyId> {
    match selection {
        Selection::Partition { key, .. } => keys.key_of_token(key.token)..=keys.key_of_token(key.token),
        Selection::Tokens { tokens, .. } => {
            keys.key_of_token(*tokens.start())..=keys.key_of_token(*tokens.end())
        }
        Selection::Schema => keys.schema_key()..=keys.schema_key(),
    }
}

/// Divides a fragment among the keys whose rows hold its parts.
pub(super) fn by_key(fragment: &Fragment, keys: &KeySpace) -> BTreeMap<KeyId, Fragment> {
    let mut parts = BTreeMap::<KeyId, Fragment>::new();
    for (key, partition) in fragment.partitions() {
        parts.entry(keys.key_of_token(key.token)).or_default().write(key, partition);
    }
    parts.extend(fragment.schema().map(|schema| (keys.schema_key(), Fragment::of_schema(Rc::clone(schema)))));
    parts.values_mut().for_each(|part| part.written_us = fragment.written_us);
    parts
}

/// Tells observers which cells a followed statement is about to write.
fn note_written<P: RingHost>(running: &Running, keys: &KeySpace, ctx: &mut Context<P>) {
    let Some(database) = keys.database().filter(|_| running.write_id != 0) else { return };
    let (effect, mut marks) = (&running.effect, Vec::new());
    effect.update.visit_marks(&|table| database.followed(table), &mut |key, mark| {
        marks.extend((mark.write == running.write_id).then_some((key, mark)))
    });
    if !marks.is_empty() || effect.is_unfollowed {
        ctx.note(Note::Written {
            marks,
            changed: effect.output.changed.clone(),
            is_unfollowed: effect.is_unfollowed,
        });
    }
}

impl RingNode {
    /// Starts one read for each partition, and for each run of token ranges that have the same replicas.
    pub(super) fn read_cells<P: RingHost>(
        &mut self,
        statement: StatementNumber,
        reads: &[Selection],
        ctx: &mut Context<P>,
    ) {
        let reads: Vec<Selection> = reads.iter().flat_map(|selection| self.by_replicas(selection)).collect();
        for selection in reads {
            let Some(running) = self.statements.running.get_mut(&statement) else { return };
            running.awaited += 1;
            running.work.calls += 1;
            let key = *keys_of(&selection, &self.settings.keys).start();
            let request = Request::point(running.id, OperationKind::Read, key, 0);
            let level = running.read_level;
            let read = CellRequest { statement, level, selection: Some(selection), written: Row::default() };
            if let Err(cause) =
                self.coordinate(ctx.id(), request, (None, Some(Box::new(Subrequest::Cells(read)))), ctx)
            {
                self.fail_statement(statement, cause, ctx);
            }
        }
    }

    fn by_replicas(&self, selection: &Selection) -> Vec<Selection> {
        let Selection::Tokens { table, tokens, spans, filter } = selection else {
            return vec![selection.clone()];
        };
        let (keys, ring) = (&self.settings.keys, self.view.ring());
        let (mut parts, mut start) = (Vec::new(), *tokens.start());
        let mut part = |tokens| {
            parts.push(Selection::Tokens {
                table: *table,
                tokens,
                spans: Rc::clone(spans),
                filter: filter.clone(),
            })
        };
        let (first, last) = keys_of(selection, keys).into_inner();
        for key in first..last {
            let (end, next) = (keys.token(key), ring.replicas(keys.token(key + 1)));
            if !ring.replicas(end).iter().all(|node| next.contains(node)) {
                part(start..=end);
                start = end + 1;
            }
        }
        part(start..=*tokens.end());
        parts
    }

    /// Repeats a read after the ring has changed. Its token ranges may no longer share their replicas.
    pub(in crate::ring_node) fn restart_cell_read<P: RingHost>(
        &mut self,
        read: CellRequest,
        ctx: &mut Context<P>,
    ) {
        self.read_cells(read.statement, read.selection.as_slice(), ctx);
        self.step_done(read.statement, Outcome::Ok, ctx);
    }

    pub(in crate::ring_node) fn cells_read<P: RingHost>(
        &mut self,
        statement: StatementNumber,
        row: &Row,
        ctx: &mut Context<P>,
    ) {
        let Some(running) = self.statements.running.get_mut(&statement) else { return };
        if let Row::Cells(fragment) = row {
            running.work.rows_examined += fragment.rows_examined;
            running.rows_returned += fragment.rows();
            if running.rows_returned > ROWS_EXAMINED_MAX {
                let message = format!(
                    "The statement reads more than {ROWS_EXAMINED_MAX} rows. Restrict its primary key"
                );
                return self.answer_statement(statement, Err(refusal(message)), ctx);
            }
            running.data.merge(fragment);
        }
        self.step_done(statement, Outcome::Ok, ctx);
    }

    /// Returns whether enough replicas are believed alive for every write of a statement.
    pub(super) fn can_write(&self, statement: StatementNumber) -> bool {
        let (running, keys) = (&self.statements.running[&statement], &self.settings.keys);
        let written = running.effect.update.partitions().map(|(key, _)| key);
        let mut partitions =
            written.chain(running.effect.increments.iter().map(|increment| &increment.partition));
        partitions.all(|partition| self.is_available(keys.key_of_token(partition.token), running.write_level))
    }

    /// Sends a statement's cells to their replicas, and its increments to the replicas that lead them.
    pub(super) fn write_effect<P: RingHost>(&mut self, statement: StatementNumber, ctx: &mut Context<P>) {
        let settings = Rc::clone(&self.settings);
        let Some(running) = self.statements.running.get_mut(&statement) else { return };
        note_written(running, &settings.keys, ctx);
        let writes = by_key(&running.effect.update, &settings.keys);
        let mut counts = BTreeMap::<KeyId, Vec<Increment>>::new();
        running.work.entries_written += running.effect.update.rows() + running.effect.increments.len() as u64;
        for increment in running.effect.increments.drain(..) {
            counts.entry(settings.keys.key_of_token(increment.partition.token)).or_default().push(increment);
        }
        (running.phase, running.awaited) = (Phase::Writing, writes.len() + counts.len());
        running.work.calls += running.awaited as u32;
        running.may_have_written |= running.awaited > 0;
        let (id, level) = (running.id, running.write_level);
        for (key, update) in writes {
            self.write_cells((ctx.id(), statement), id, (key, update), level, ctx);
        }
        for (key, increments) in counts {
            let replicas = self.view.readers(settings.keys.token(key));
            let alive = replicas.iter().filter(|replica| self.gossip.believes_alive(**replica));
            match alive.min_by_key(|replica| self.distance(**replica)) {
                Some(leader) => {
                    let count = CellMessage::Count { statement, id, key, increments, level };
                    send(settings.nodes[usize::from(*leader)], count, ctx);
                }
                None => self.fail_statement(statement, Cause::TooFewReplicas, ctx),
            }
        }
        self.advance(statement, ctx);
    }

    /// Coordinates one write for a statement of `coordinator`, which is another node if this one leads a counter.
    pub(super) fn write_cells<P: RingHost>(
        &mut self,
        (coordinator, statement): (NodeId, StatementNumber),
        id: OperationId,
        (key, update): (KeyId, Fragment),
        level: ConsistencyLevel,
        ctx: &mut Context<P>,
    ) {
        let request = Request::point(id, OperationKind::Write, key, update.bytes());
        let write = CellRequest { statement, level, selection: None, written: Row::of_cells(update) };
        if let Err(cause) =
            self.coordinate(coordinator, request, (None, Some(Box::new(Subrequest::Cells(write)))), ctx)
        {
            self.cells_written((coordinator, statement), Outcome::Failed(cause), ctx);
        }
    }

    pub(in crate::ring_node) fn cells_written<P: RingHost>(
        &mut self,
        (coordinator, statement): (NodeId, StatementNumber),
        outcome: Outcome,
        ctx: &mut Context<P>,
    ) {
        if coordinator == ctx.id() {
            self.step_done(statement, outcome, ctx);
        } else {
            send(coordinator, CellMessage::Done { statement, outcome }, ctx);
        }
    }
}
