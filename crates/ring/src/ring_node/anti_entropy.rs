//! Anti-entropy: replicas compare Merkle trees of their rows, and exchange the rows that differ.
//!
//! As in Dynamo (SOSP 2007, section 4.7), a node periodically asks one replica for a hash tree over their
//! shared keys. Both build a tree, which takes CPU time for every key. They then exchange and merge the rows
//! of the leaves that differ.
//!
//! ```text
//! TreeRequest ─► both hash their keys ─► Tree ─► leaves that differ: Sync, rows both ways
//! ```
//!
//! Cassandra compares trees only during a repair, which `repair_job` runs segment by segment.
//!
//! Simplified: one tree covers all keys that two nodes compare, and only its leaves are sent. A node runs one
//! session at a time.

use super::RingNode;
use crate::event::RingEvent;
use crate::message::{RingHost, RingMessage, Segment};
use crate::row::Row;
use crate::settings::AntiEntropy;
use crate::timer::{RingTimer, RingToken};
use faultline_engine::random::mix;
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use faultline_workload::operation::KeyId;
use std::rc::Rc;

/// Time after which an unanswered anti-entropy session is abandoned.
const SESSION_MAX: SimDuration = SimDuration::from_ms(30_000);

/// Number of leading token bits that select a segment of the ring.
const SEGMENT_BITS: u32 = 4;
pub(super) const SEGMENTS: u8 = 1 << SEGMENT_BITS;

/// An anti-entropy session: a Merkle tree comparison with one peer.
#[derive(Clone)]
pub(super) struct Session {
    peer: NodeId,
    segment: Segment,
    pub(super) begun: SimTime,
    /// The local Merkle tree leaves, or `None` until they are hashed.
    own: Option<Rc<Vec<u64>>>,
    theirs: Option<Rc<Vec<u64>>>,
}

impl Session {
    fn is_of(&self, peer: NodeId, segment: Segment) -> bool {
        self.peer == peer && self.segment == segment
    }
}

impl RingNode {
    pub(super) fn arm_anti_entropy<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        if let Some(anti_entropy) = &self.settings.anti_entropy {
            ctx.set_timer(anti_entropy.interval, RingTimer::AntiEntropy);
        }
    }

    /// Begins an anti-entropy session with the next replica that is believed alive.
    pub(super) fn begin_anti_entropy<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        if let Some(AntiEntropy { interval, job_per_key: Some(per_key), .. }) = self.settings.anti_entropy {
            return self.repair_next(interval, per_key, ctx);
        }
        self.arm_anti_entropy(ctx);
        let now = ctx.monotonic();
        if self.session.as_ref().is_some_and(|session| now.since(session.begun) < SESSION_MAX) {
            return;
        }
        self.session = None;
        let nodes = self.settings.nodes.len();
        let others = (1..nodes).map(|step| ((usize::from(self.compared_last) + step) % nodes) as u16);
        let next = others.filter(|node| *node != self.index && self.gossip.believes_alive(*node));
        let Some(peer) = next.clone().find(|node| self.keys_shared(*node, None) > 0) else {
            return;
        };
        self.begin_session(peer, None, ctx);
    }

    pub(super) fn begin_session<P: RingHost>(&mut self, peer: u16, segment: Segment, ctx: &mut Context<P>) {
        self.compared_last = peer;
        let peer = self.settings.nodes[usize::from(peer)];
        self.session = Some(Session { peer, segment, begun: ctx.monotonic(), own: None, theirs: None });
        ctx.send(peer, RingMessage::TreeRequest { segment });
        self.build_tree(peer, segment, ctx);
    }

    pub(super) fn keys_shared(&self, node: u16, segment: Segment) -> u64 {
        (0..self.settings.keys.len() as KeyId).filter(|key| self.is_shared(*key, node, segment)).count()
            as u64
    }

    /// Returns whether `key` is in `segment` and is replicated on both this node and `node`.
    fn is_shared(&self, key: KeyId, node: u16, segment: Segment) -> bool {
        if segment.is_some_and(|segment| self.leaf_of(key, None, SEGMENT_BITS) != usize::from(segment)) {
            return false;
        }
        let replicas = self.view.writers(self.settings.keys.token(key));
        replicas.contains(&self.index) && replicas.contains(&node)
    }

    /// Submits the CPU work of hashing the keys shared with `peer`.
    fn build_tree<P: RingHost>(&mut self, peer: NodeId, segment: Segment, ctx: &mut Context<P>) {
        let (Some(node), Some(anti_entropy)) = (self.member(peer), &self.settings.anti_entropy) else {
            return;
        };
        let each = anti_entropy.key_service.sample(ctx.random());
        let keys = self.keys_shared(node, segment);
        ctx.submit_work(SimDuration(each.0 * keys), RingToken::TreeBuilt { peer, segment });
    }

    pub fn on_tree_request<P: RingHost>(&mut self, from: NodeId, segment: Segment, ctx: &mut Context<P>) {
        self.build_tree(from, segment, ctx);
    }

    /// Computes the Merkle tree leaves over the keys shared with `peer`, one leaf for each equal token range.
    fn leaves(&self, peer: u16, segment: Segment, depth: u32) -> Rc<Vec<u64>> {
        let mut leaves = vec![0; 1 << depth];
        for key in 0..self.settings.keys.len() as KeyId {
            let row = self.row(key);
            if !row.is_empty() && self.is_shared(key, peer, segment) {
                let leaf = self.leaf_of(key, segment, depth);
                // The order of keys in a leaf does not matter.
                leaves[leaf] ^= mix(u64::from(key) ^ row.hash());
            }
        }
        Rc::new(leaves)
    }

    fn leaf_of(&self, key: KeyId, segment: Segment, depth: u32) -> usize {
        let common_bits = if segment.is_some() { SEGMENT_BITS } else { 0 };
        ((self.settings.keys.token(key) as u64 ^ 1 << 63) << common_bits >> (64 - depth)) as usize
    }

    pub(super) fn tree_built<P: RingHost>(&mut self, peer: NodeId, segment: Segment, ctx: &mut Context<P>) {
        let (Some(node), Some(anti_entropy)) = (self.member(peer), &self.settings.anti_entropy) else {
            return;
        };
        let leaves = self.leaves(node, segment, anti_entropy.depth);
        match self.session.as_mut().filter(|session| session.is_of(peer, segment) && session.own.is_none()) {
            Some(session) => {
                session.own = Some(leaves);
                self.compare_trees(ctx);
            }
            None => ctx.send(peer, RingMessage::Tree { segment, leaves }),
        }
    }

    pub fn on_tree<P: RingHost>(
        &mut self,
        from: NodeId,
        segment: Segment,
        leaves: Rc<Vec<u64>>,
        ctx: &mut Context<P>,
    ) {
        if let Some(session) = self.session.as_mut().filter(|session| session.is_of(from, segment)) {
            session.theirs = Some(leaves);
            self.compare_trees(ctx);
        }
    }

    fn compare_trees<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        let Some(Session { peer, segment, own: Some(own), theirs: Some(theirs), .. }) = self.session.clone()
        else {
            return;
        };
        self.session = None;
        let differing: Vec<u32> = own
            .iter()
            .zip(theirs.iter())
            .enumerate()
            .filter(|(_, (own, theirs))| own != theirs)
            .map(|(leaf, _)| leaf as u32)
            .collect();
        if !differing.is_empty() {
            let rows = self.rows_of(peer, segment, &differing);
            ctx.output(RingEvent::TreesDiffered { node: ctx.id(), peer, leaves: differing.len() as u32 });
            ctx.send(peer, RingMessage::Sync { segment, leaves: Some(Rc::new(differing)), rows });
        }
    }

    /// Returns the local rows, shared with `peer`, that fall into the given Merkle tree leaves.
    fn rows_of(&self, peer: NodeId, segment: Segment, leaves: &[u32]) -> Rc<Vec<(KeyId, Row)>> {
        let (Some(node), Some(anti_entropy)) = (self.member(peer), &self.settings.anti_entropy) else {
            return Rc::default();
        };
        let is_in = |key: KeyId| {
            leaves.binary_search(&(self.leaf_of(key, segment, anti_entropy.depth) as u32)).is_ok()
        };
        let keys = (0..self.settings.keys.len() as KeyId)
            .filter(|key| is_in(*key) && self.is_shared(*key, node, segment));
        Rc::new(keys.map(|key| (key, self.row(key))).filter(|(_, row)| !row.is_empty()).collect())
    }

    /// Merges a peer's anti-entropy rows. If `leaves` is set, replies with the local rows in those leaves.
    pub fn on_sync<P: RingHost>(
        &mut self,
        from: NodeId,
        segment: Segment,
        leaves: Option<Rc<Vec<u32>>>,
        rows: &[(KeyId, Row)],
        ctx: &mut Context<P>,
    ) {
        let own = leaves.map(|leaves| self.rows_of(from, segment, &leaves));
        for (key, row) in rows {
            if self.row(*key).lacks(row) {
                self.store(*key, row, ctx);
            }
        }
        if let Some(rows) = own {
            ctx.send(from, RingMessage::Sync { segment, leaves: None, rows });
        }
    }
}
