//! Views: the ring by which a node routes requests, derived from the ring statuses that it knows.
//!
//! The ring makes one change at a time, in the order requested. A change has phases, chosen so that nodes
//! that are one phase apart stay consistent:
//!
//! ```text
//!               reads      writes
//! before        old        old            any node may not have heard of the change yet
//! first phase   old        old and new    ranges are streamed once all nodes have adopted it
//! second phase  new        old and new    begins once streaming is complete
//! after         new        new            begins once all nodes have adopted the second phase
//! ```
//!
//! Any R old replicas overlap every write of the first three rows, and any R new replicas overlap every write
//! of the last three, because each extra replica adds one required acknowledgement. Cassandra up to 5.0 skips
//! the second phase (`TokenMetadata.calculatePendingRanges`), so a read on the old ring can miss a write on
//! the new one. The order here is that of CEP-21 (Cassandra 5.1: `StartJoin`, `MidJoin`, `FinishJoin`).

use super::ring_status::{RingStatus, RingStatuses, number};
use super::token_ring::{Member, Partitioning, REPLICAS_MAX, TokenRing};
use faultline_engine::random::mix;
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::KeyId;
use faultline_workload::route::{Owners, Topology};
use std::cell::RefCell;
use std::ops::Deref;
use std::rc::Rc;

/// Number of views and token rings that are cached, so that nodes with equal statuses share them.
const REMEMBERED: usize = 16;

/// The replicas of a key. Pending replicas, which also receive writes during a ring change, come last.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Replicas {
    nodes: [u16; REPLICAS_MAX],
    count: u8,
    pending: u8,
}

impl Replicas {
    /// Lists `nodes`, followed by any other nodes in `more` as pending replicas, up to `REPLICAS_MAX`.
    fn new(nodes: &[u16], more: &[u16]) -> Replicas {
        let mut replicas = Replicas { nodes: [0; REPLICAS_MAX], count: 0, pending: 0 };
        let others = more.iter().filter(|node| !nodes.contains(node));
        for (place, node) in nodes.iter().chain(others).take(REPLICAS_MAX).enumerate() {
            replicas.nodes[place] = *node;
            replicas.count += 1;
            replicas.pending += u8::from(place >= nodes.len());
        }
        replicas
    }

    /// Returns the pending replicas, as a bit mask of positions in the replica list.
    pub fn pending(&self) -> u16 {
        let all = (1_u32 << self.count) - 1;
        (all & !((1_u32 << (self.count - self.pending)) - 1)) as u16
    }
}

impl Deref for Replicas {
    type Target = [u16];

    fn deref(&self) -> &[u16] {
        &self.nodes[..usize::from(self.count)]
    }
}

/// A node's join, leave or replacement that is in progress.
#[derive(Debug)]
pub struct Change {
    /// A hash that identifies this ring change.
    pub id: u64,
    /// The node that joins or leaves.
    pub mover: u16,
    /// The token ring after the change.
    pub next: Rc<TokenRing>,
    /// Whether the change is in its second phase, in which reads use the new ring.
    pub is_second: bool,
    /// The nodes that take over token ranges in this ring change.
    pub gainers: Vec<u16>,
}

/// One node's view of the ring: the current token ring, and any change in progress.
#[derive(Debug)]
pub struct View {
    /// The ring version: the number of status changes that this view includes.
    pub number: u32,
    places: RingStatuses,
    pub current: Rc<TokenRing>,
    pub change: Option<Change>,
}

impl View {
    /// Returns the token ring that reads use.
    pub fn ring(&self) -> &TokenRing {
        match &self.change {
            Some(change) if change.is_second => &change.next,
            _ => &self.current,
        }
    }

    /// Returns the replicas that serve reads of a token.
    pub fn readers(&self, token: i64) -> Replicas {
        Replicas::new(self.ring().replicas(token), &[])
    }

    /// Returns the replicas that receive writes of a token, including pending replicas.
    pub fn writers(&self, token: i64) -> Replicas {
        let ring = self.ring();
        let more = match &self.change {
            Some(change) if change.is_second => self.current.replicas(token),
            Some(change) => change.next.replicas(token),
            None => &[],
        };
        Replicas::new(ring.replicas(token), more)
    }

    /// Returns the replica of `token` that `node` displaces, or `None` if `node` does not gain the token.
    /// Returns `node` itself if its region had too few replicas, so that none is displaced.
    pub fn taken_from(&self, token: i64, node: u16) -> Option<u16> {
        let change = self.change.as_ref()?;
        let (old, new) = (self.current.replicas(token), change.next.replicas(token));
        let place = new.iter().filter(|new| !old.contains(new)).position(|new| *new == node)?;
        old.iter().filter(|old| !new.contains(old)).nth(place).copied().or(Some(node))
    }

    /// Returns whether a node is a member of the ring.
    pub fn is_member(&self, node: u16) -> bool {
        is_member(&self.places, node)
    }

    /// Builds the routing table for clients: the ring's members and, if `token_aware`, each key's replicas.
    pub fn topology(&self, keys: &KeySpace, token_aware: bool) -> Topology {
        let asked = (0..self.places.len() as u16).filter(|node| self.is_member(*node)).collect();
        let ring = self.ring();
        let owners = token_aware.then(|| {
            let of_key = |key| ring.replicas(keys.token(key)).iter().copied();
            let owners: Vec<u16> = (0..keys.len() as KeyId).flat_map(of_key).collect();
            let per_key = owners.len() / keys.len().max(1);
            Owners::new(owners, per_key)
        });
        Topology { number: self.number.into(), asked, owners, ..Topology::default() }
    }

    /// Returns a node's ring status in this view.
    pub fn place(&self, node: u16) -> &RingStatus {
        &self.places[usize::from(node)]
    }
}

fn is_member(places: &[RingStatus], node: u16) -> bool {
    let own = &places[usize::from(node)];
    let displaces = |place: &RingStatus| {
        let mut displaced = place.displaced.iter().flat_map(|displaced| displaced.iter());
        displaced.any(|(other, order)| *other == node && *order > own.order)
    };
    own.step.is_member() && !places.iter().any(displaces)
}

/// Computes and caches token assignments from the nodes' membership statuses. Equal statuses give the same
/// result on every node.
pub struct Atlas {
    pub seed: u64,
    /// Zones of all nodes.
    pub zones: Vec<u8>,
    /// The region in which the replicas of each node are counted ([`Member::region`]).
    pub regions: Vec<u8>,
    pub partitioning: Partitioning,
    /// The replication factor: replicas of a key in each region.
    pub replicas: usize,
    /// The ring statuses that every node knows at the start of a run.
    pub first: RingStatuses,
    views: RefCell<Vec<Rc<View>>>,
    rings: RefCell<Vec<(Vec<Member>, Rc<TokenRing>)>>,
}

impl Atlas {
    pub fn new(
        seed: u64,
        zones: Vec<u8>,
        regions: Vec<u8>,
        partitioning: Partitioning,
        replicas: usize,
        first: RingStatuses,
    ) -> Atlas {
        let (views, rings) = (RefCell::default(), RefCell::default());
        Atlas { seed, zones, regions, partitioning, replicas, first, views, rings }
    }

    /// Returns the ring statuses at the start of a run.
    pub fn first(&self) -> &RingStatuses {
        &self.first
    }

    /// Returns whether two nodes are in the same replication region.
    pub fn share_region(&self, one: u16, other: u16) -> bool {
        self.regions[usize::from(one)] == self.regions[usize::from(other)]
    }

    /// Returns whether a node can leave the ring: it is a member, and its region has enough other nodes for
    /// all replicas.
    pub fn can_leave(&self, places: &[RingStatus], node: u16) -> bool {
        let is_beside = |other: &u16| self.share_region(node, *other) && is_member(places, *other);
        is_member(places, node) && (0..places.len() as u16).filter(is_beside).count() > self.replicas
    }

    fn ring(&self, members: Vec<Member>) -> Rc<TokenRing> {
        let known =
            self.rings.borrow().iter().find(|(other, _)| *other == members).map(|(_, ring)| Rc::clone(ring));
        known.unwrap_or_else(|| {
            let ring = Rc::new(TokenRing::of(self.seed, &members, self.partitioning, self.replicas));
            remember(&mut self.rings.borrow_mut(), (members, Rc::clone(&ring)));
            ring
        })
    }

    /// Returns the token ring, and any change in progress, that follow from the given membership statuses.
    pub fn view(&self, places: &RingStatuses) -> Rc<View> {
        let same = |view: &&Rc<View>| {
            let mut both = view.places.iter().zip(places.iter());
            let version = |status: &RingStatus| (status.count, status.order, status.step);
            Rc::ptr_eq(&view.places, places) || both.all(|(one, other)| version(one) == version(other))
        };
        let known = self.views.borrow().iter().find(same).map(Rc::clone);
        known.unwrap_or_else(|| {
            let view = Rc::new(self.make(places));
            remember(&mut self.views.borrow_mut(), Rc::clone(&view));
            view
        })
    }

    fn make(&self, places: &RingStatuses) -> View {
        let nodes = 0..places.len() as u16;
        let member = |node: u16, tokens: u64| Member {
            node,
            tokens,
            zone: self.zones[usize::from(node)],
            region: self.regions[usize::from(node)],
        };
        let members: Vec<Member> = nodes
            .clone()
            .filter(|node| is_member(places, *node))
            .map(|node| member(node, places[usize::from(node)].tokens))
            .collect();
        let current = self.ring(members.clone());
        // Choose the active change: one in its second phase, otherwise the earliest requested.
        let mut under_way: Option<(bool, u32, u16, Vec<Member>)> = None;
        for mover in nodes {
            let place = &places[usize::from(mover)];
            let is_in = is_member(places, mover);
            let replaced = place.replaces.filter(|_| !is_in);
            if !place.step.is_under_way() || replaced.is_some_and(|other| !is_member(places, other)) {
                continue;
            }
            let mut next = members.clone();
            next.retain(|member| member.node != mover && Some(member.node) != replaced);
            if !place.step.is_member() {
                let at = next.partition_point(|member| member.node < mover);
                next.insert(at, member(mover, place.tokens));
            } else if !self.can_leave(places, mover) {
                continue;
            }
            let key = (!place.step.is_second(), place.order, mover);
            if under_way.as_ref().is_none_or(|(first, order, node, _)| key < (*first, *order, *node)) {
                under_way = Some((key.0, key.1, key.2, next));
            }
        }
        let change = under_way.map(|(is_first, order, mover, next)| {
            let next = self.ring(next);
            let id = members.iter().fold(u64::from(order) << 16 | u64::from(mover), |id, member| {
                mix(id ^ mix(u64::from(member.node) ^ member.tokens))
            });
            let mut gainers: Vec<u16> = Vec::new();
            for token in current.ends().chain(next.ends()) {
                let (old, new) = (current.replicas(token), next.replicas(token));
                for node in new.iter().filter(|node| !old.contains(node)) {
                    if !gainers.contains(node) {
                        gainers.push(*node);
                    }
                }
            }
            Change { id, mover, next, is_second: !is_first, gainers }
        });
        View { number: number(places), places: Rc::clone(places), current, change }
    }
}

fn remember<T>(list: &mut Vec<T>, entry: T) {
    if list.len() == REMEMBERED {
        list.remove(0);
    }
    list.push(entry);
}
