//! Turns a client's write into a row: a timestamped version, a sibling, or a counter shard.
//!
//! A sibling's dot and a counter's shard belong to an actor, which is a replica of the key. A coordinator
//! that is not a replica forwards the request to one. If no replica is believed alive and the quorum is
//! sloppy, the coordinator acts as a fresh actor for this one write.

use super::RingNode;
use super::holding::report_stored;
use crate::commit_log::{Content, RingRecord};
use crate::counter::Counter;
use crate::message::{RingHost, RingMessage};
use crate::row::Row;
use crate::settings::Versions;
use crate::siblings::Siblings;
use faultline_engine::custody::Report;
use faultline_engine::{Context, NodeId};
use faultline_workload::operation::{
    Cause, Cell, KeyId, Number, Operand, OperationKind, Request, Response, Versioned,
};
use faultline_workload::tally::Tally;
use faultline_workload::version_vector::{Actor, INITIAL_ACTOR, VersionVector};
use std::rc::Rc;

/// Number of random low bits in an actor id. The remaining bits hold the node index.
const ACTOR_DRAWN_BITS: u32 = 48;

impl RingNode {
    /// Draws a new random id under which this node writes to version vectors and counters.
    pub(super) fn draw_actor<P: RingHost>(&mut self, ctx: &mut Context<P>) -> Actor {
        u64::from(self.index) << ACTOR_DRAWN_BITS | ctx.random().next_u64() >> (64 - ACTOR_DRAWN_BITS)
    }

    /// Returns the node that an actor id belongs to, if any.
    pub fn node_of(&self, actor: Actor) -> Option<NodeId> {
        self.settings.nodes.get((actor >> ACTOR_DRAWN_BITS) as usize).copied()
    }

    /// Preloads a row at the start of a run, if this node is a replica of the key.
    pub fn load<P: RingHost>(&mut self, key: KeyId, number: Number, ctx: &mut Context<P>) {
        if !self.is_replica(key) {
            return;
        }
        let cell = Cell { content: Versioned::initial(number), ..Cell::default() };
        let row = match self.settings.versions {
            Versions::LastWriteWins | Versions::CompareAndSet => Row::Register(cell),
            Versions::Counter => Row::Counter(Rc::new(Counter::initial(number))),
            Versions::Siblings => {
                let mut siblings = Siblings::default();
                siblings.put((INITIAL_ACTOR, 1), &VersionVector::default(), cell);
                Row::Siblings(Rc::new(siblings))
            }
        };
        self.merge_in_memory(key, &row);
        let content = match &self.storage {
            Some(storage) => Content::Logged { generation: storage.store.generation(), row },
            None => Content::Row(row),
        };
        ctx.disk_preload(RingRecord { key, content });
    }

    /// Handles a write to siblings or a counter: coordinates it here, or forwards it to the nearest live
    /// replica.
    pub fn on_update<P: RingHost>(
        &mut self,
        client: NodeId,
        request: Request,
        context: Option<Rc<VersionVector>>,
        ctx: &mut Context<P>,
    ) {
        if !self.admits(client, request.id, ctx) {
            return;
        }
        let settings = Rc::clone(&self.settings);
        let replicas = self.view.readers(settings.keys.token(request.key));
        let alive = replicas.iter().filter(|replica| self.gossip.believes_alive(**replica));
        let leader = alive.min_by_key(|replica| self.distance(**replica));
        match leader {
            Some(leader) if *leader != self.index => {
                let to = settings.nodes[usize::from(*leader)];
                ctx.send(to, RingMessage::Forward { client, request, context });
            }
            None if !settings.sloppy_quorum => {
                ctx.send(client, Response::failed(request.id, Cause::TooFewReplicas));
            }
            _ => self.serve(client, request, context, ctx),
        }
    }

    /// Returns a strictly increasing timestamp from this node's wall clock, in microseconds.
    pub(super) fn new_version<P: RingHost>(&mut self, at_least: u64, ctx: &mut Context<P>) -> u64 {
        self.last_timestamp = (ctx.local_time() / 1_000).max(self.last_timestamp + 1).max(at_least);
        self.last_timestamp
    }

    /// Returns the row to send to the replicas for a write, and the version to report to the client.
    pub(super) fn row_of_write<P: RingHost>(
        &mut self,
        request: &Request,
        context: Option<&VersionVector>,
        ctx: &mut Context<P>,
    ) -> Result<(Row, Versioned), Cause> {
        match self.settings.versions {
            Versions::Siblings => self.new_sibling(request, context, ctx),
            Versions::Counter => Ok(self.counted(request, ctx)),
            Versions::LastWriteWins | Versions::CompareAndSet => {
                // A `Raise` uses its value as the timestamp, so the highest value wins.
                let version = match request.kind {
                    OperationKind::Raise => request.value,
                    _ if self.settings.client_timestamps || self.is_of_batch(request) => request.after,
                    _ => self.new_version(0, ctx),
                };
                let cell = new_cell(request, version);
                Ok((Row::Register(cell), cell.content))
            }
        }
    }

    pub fn is_replica(&self, key: KeyId) -> bool {
        self.view.writers(self.settings.keys.token(key)).contains(&self.index)
    }

    fn actor_for<P: RingHost>(&mut self, key: KeyId, ctx: &mut Context<P>) -> (bool, Actor) {
        let is_replica = self.is_replica(key);
        (is_replica, if is_replica { self.actor } else { self.draw_actor(ctx) })
    }

    /// Merges a row into memory at once, so that the next write builds on it. The commit log gets the row
    /// when the node's write to itself arrives.
    pub(super) fn merge_in_memory(&mut self, key: KeyId, row: &Row) {
        match &mut self.storage {
            Some(storage) => storage.store.merge(key, row),
            None => self.rows.entry(key).merge(row),
        }
    }

    fn new_sibling<P: RingHost>(
        &mut self,
        request: &Request,
        context: Option<&VersionVector>,
        ctx: &mut Context<P>,
    ) -> Result<(Row, Versioned), Cause> {
        let (is_replica, actor) = self.actor_for(request.key, ctx);
        let mut siblings = match self.row(request.key) {
            Row::Siblings(siblings) if is_replica => Siblings::clone(&siblings),
            _ => Siblings::default(),
        };
        let version = self.new_version(siblings.newest().content.version + 1, ctx);
        let cell = new_cell(request, version);
        self.dots += 1;
        if !siblings.put((actor, self.dots), context.unwrap_or(&VersionVector::default()), cell) {
            return Err(Cause::TooManySiblings);
        }
        let row = Row::Siblings(Rc::new(siblings));
        if is_replica {
            self.merge_in_memory(request.key, &row);
            report_stored(request.key, &row, &self.settings.keys, ctx);
        }
        Ok((row, cell.content))
    }

    fn counted<P: RingHost>(&mut self, request: &Request, ctx: &mut Context<P>) -> (Row, Versioned) {
        let (is_replica, actor) = self.actor_for(request.key, ctx);
        let mut counter = match self.row(request.key) {
            Row::Counter(counter) if is_replica => Counter::clone(&counter),
            _ => Counter::default(),
        };
        match (request.kind, request.operand) {
            (OperationKind::Add, _) => counter.add(actor, Tally(request.value).count() as u32),
            (_, Operand::Add(amount)) => counter.change(actor, amount),
            _ => counter.count(actor, false),
        }
        let own = counter.shard(actor);
        for (actor, count) in own.counts() {
            ctx.report(Report::Counted { write: request.as_write(), actor, count });
        }
        let own = Row::Counter(Rc::new(own));
        let whole = Row::Counter(Rc::new(counter));
        if is_replica {
            self.merge_in_memory(request.key, &own);
        }
        (own, whole.shown().content)
    }
}

pub(super) fn new_cell(request: &Request, version: u64) -> Cell {
    let content = request.written(None, version);
    if request.is_delete() {
        Cell::tombstone(content)
    } else {
        Cell { content, bytes: request.bytes, count: 0 }
    }
}
