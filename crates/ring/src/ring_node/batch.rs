//! Logged batches, as Cassandra 4.1 has them: several writes of which all take effect in the end, or none.
//!
//! ```text
//! store the batch on two other nodes (the batchlog) ► write each row as usual ► answer, and remove the batch from the batchlog
//! ```
//!
//! All rows get the same timestamp, so of two writes of one row a deletion wins, and else the greater value. A node that still has a batch after a while writes its rows itself, so the death of the
//! coordinator leaves no batch half done. Nothing is isolated: readers can see one row before another.
//! Cassandra isolates the updates of a batch within one partition; this models a batch whose rows are all in different partitions.

use super::RingNode;
use crate::commit_log::{Content, RingRecord};
use crate::message::{RingHost, RingMessage};
use crate::timer::{RingTimer, RingToken};
use faultline_engine::{Context, NodeId, SimDuration};
use faultline_workload::operation::{Cause, KeyId, OperationId, Outcome, Request, Response, Versioned};
use faultline_workload::steps::Steps;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

/// Number of nodes that store a logged batch in their batchlog.
const BATCHLOG_COPIES: usize = 2;
/// Delay before a node replays a batch from its batchlog, and between retries (Cassandra: twice the write
/// time-out).
pub const REPLAY_AFTER: SimDuration = SimDuration::from_ms(4_000);
/// Maximum number of batches that a node coordinates at a time.
const BATCHES_MAX: usize = 16_384;

/// A node's batchlog and the logged batches that it coordinates.
#[derive(Clone, Default)]
pub(super) struct Batches {
    /// The batchlog, keyed by the id of each batch's commit operation.
    kept: BTreeMap<OperationId, Steps>,
    running: BTreeMap<OperationId, Running>,
    /// Maps each in-flight write to its batch.
    writes: BTreeMap<OperationId, OperationId>,
}

#[derive(Clone)]
struct Running {
    /// The client to answer, or `None` for a batchlog replay.
    client: Option<NodeId>,
    batch: Steps,
    keepers: Vec<NodeId>,
    /// Number of outstanding batchlog confirmations. `writing` then counts the outstanding writes.
    storing: usize,
    writing: usize,
    failure: Option<Cause>,
}

impl RingNode {
    /// Returns the writes of all batches in this node's batchlog.
    pub fn batched_writes(&self) -> impl Iterator<Item = &Request> {
        self.batches.kept.values().flat_map(Steps::writes)
    }

    pub fn on_batch<P: RingHost>(&mut self, client: NodeId, batch: &Steps, ctx: &mut Context<P>) {
        let commit = batch.0[0];
        if !self.admits(client, commit.id, ctx) {
            return;
        }
        let keepers = self.batchlog_keepers(commit.key, ctx);
        if self.batches.running.len() >= BATCHES_MAX || self.batches.running.contains_key(&commit.id) {
            return ctx.send(client, Response::failed(commit.id, Cause::Overloaded));
        }
        let stamp = if self.settings.client_timestamps { commit.after } else { self.new_version(0, ctx) };
        let batch = Steps::batch(
            Request { after: stamp, ..commit },
            batch.writes().map(|write| Request { after: stamp, ..*write }),
        );
        keepers.iter().for_each(|keeper| ctx.send(*keeper, RingMessage::StoreBatch { batch: batch.clone() }));
        let running = Running {
            client: Some(client),
            batch,
            storing: keepers.len(),
            keepers,
            writing: 0,
            failure: None,
        };
        self.batches.running.insert(commit.id, running);
        ctx.set_timer(self.pending.timeout(), RingTimer::StoringBatch { batch: commit.id });
    }

    /// Chooses the nodes that store a batch: other live nodes, or else this one.
    pub(super) fn batchlog_keepers<P: RingHost>(&self, key: KeyId, ctx: &mut Context<P>) -> Vec<NodeId> {
        let count = self.settings.nodes.len() as u16;
        let first = ctx.random().below(count.into()) as u16;
        let members =
            self.view.ring().walk(self.settings.keys.token(key).wrapping_add(i64::from(first) << 54));
        let mut keepers: Vec<NodeId> = Vec::new();
        for node in members.filter(|node| *node != self.index && self.gossip.believes_alive(*node)) {
            let node = self.settings.nodes[usize::from(node)];
            keepers.extend(Some(node).filter(|node| !keepers.contains(node)));
            if keepers.len() == BATCHLOG_COPIES {
                break;
            }
        }
        keepers.extend(keepers.is_empty().then_some(ctx.id()));
        keepers
    }

    pub fn on_store_batch<P: RingHost>(&mut self, coordinator: NodeId, batch: Steps, ctx: &mut Context<P>) {
        let id = batch.id();
        ctx.disk_append(RingRecord { key: batch.0[0].key, content: Content::Batch(batch.clone()) });
        ctx.disk_sync(RingToken::BatchStored { coordinator, batch: id });
        self.keep_batch(batch, ctx);
    }

    pub(super) fn keep_batch<P: RingHost>(&mut self, batch: Steps, ctx: &mut Context<P>) {
        ctx.set_timer(REPLAY_AFTER, RingTimer::ReplayBatch { batch: batch.id() });
        self.batches.kept.insert(batch.id(), batch);
    }

    pub fn on_batch_stored<P: RingHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        if let Some(running) = self.batches.running.get_mut(&id).filter(|running| running.storing > 0) {
            running.storing -= 1;
            if running.storing == 0 {
                self.write_batch(id, ctx);
            }
        }
    }

    /// Times out a batch that the batchlog has not confirmed. The outcome is unknown, because a batchlog node
    /// may have stored it.
    pub(super) fn storing_timed_out<P: RingHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        if self.batches.running.get(&id).is_some_and(|running| running.storing > 0)
            && let Some(Running { client: Some(client), .. }) = self.batches.running.remove(&id)
        {
            ctx.send(client, Response::ended(id, Outcome::TIMED_OUT));
        }
    }

    pub(super) fn replay_batch<P: RingHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let Some(batch) = self.batches.kept.get(&id).cloned() else { return };
        ctx.set_timer(REPLAY_AFTER, RingTimer::ReplayBatch { batch: id });
        if let Entry::Vacant(place) = self.batches.running.entry(id) {
            let running = Running {
                client: None,
                batch,
                keepers: vec![ctx.id()],
                storing: 0,
                writing: 0,
                failure: None,
            };
            place.insert(running);
            self.write_batch(id, ctx);
        }
    }

    /// Writes each row of a batch as an ordinary request, with this node as its own client.
    fn write_batch<P: RingHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let Some(running) = self.batches.running.get_mut(&id) else { return };
        let batch = running.batch.clone();
        running.writing = batch.writes().count();
        for write in batch.writes() {
            self.batches.writes.insert(write.id, id);
            self.serve(ctx.id(), *write, None, ctx);
        }
    }

    /// Returns whether a write belongs to a batch, and so carries the batch's timestamp.
    pub(super) fn is_of_batch(&self, write: &Request) -> bool {
        self.batches.writes.contains_key(&write.id)
    }

    pub fn on_batch_write_ended<P: RingHost>(&mut self, response: &Response, ctx: &mut Context<P>) {
        let Some(id) = self.batches.writes.remove(&response.id) else { return };
        let Some(running) = self.batches.running.get_mut(&id) else { return };
        running.failure = running.failure.or(response.outcome.cause());
        running.writing -= 1;
        if running.writing > 0 {
            return;
        }
        let Running { client, batch, keepers, failure, .. } =
            self.batches.running.remove(&id).expect("it was just there");
        if failure.is_none() {
            keepers.into_iter().for_each(|keeper| ctx.send(keeper, RingMessage::RemoveBatch { batch: id }));
        }
        // A failed batch stays in the batchlog, and is replayed later.
        let response = failure.map_or(Response::ok(id, Versioned::of(0, batch.0[0].after), 0), |cause| {
            Response::unknown(id, cause)
        });
        client.into_iter().for_each(|client| ctx.send(client, response));
    }

    pub fn on_remove_batch<P: RingHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        if let Some(batch) = self.batches.kept.remove(&id) {
            ctx.disk_append(RingRecord { key: batch.0[0].key, content: Content::BatchDone(id) });
        }
    }
}
