//! Ring status: whether each node is joining, a member, leaving or outside the ring, as learned by gossip.
//!
//! Cassandra gossips a node's status with its tokens (4.1: `ApplicationState.STATUS`, `TOKENS`:
//! bootstrapping, normal, leaving, left), and every node derives its own ring from these. A node writes its
//! own status, unless it has died in the middle of a change (`ring_node/silence.rs`). A status is only replaced by a newer one, so statuses merge in any order. They are
//! piggybacked on every gossip message. A status also names the ring version that the node has adopted, so
//! that nodes can wait for each other, as Cassandra's do with schema versions
//! (`MigrationCoordinator.awaitSchemaRequests`).
//!
//! **To add a kind of ring change.** Add its status in this file, the resulting ring in
//! `crates/ring/src/view.rs`, and its steps in `crates/ring/src/ring_node/ring_change.rs`. Offer it as a
//! fault (`crates/scenario/src/fault.rs`, `crates/cluster/src/building/directory.rs`,
//! `crates/page/src/faults/kind.rs`). Add it to the random changes in
//! `crates/session/tests/suite/ring_changes.rs`, and check that the test fails when a barrier is removed.

use std::rc::Rc;

/// A node's phase of ring membership. [`view`](super::view) describes the order of the phases.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Step {
    /// Not in the ring: a spare node, or a node that has left.
    Out,
    /// First phase of a join: the node receives new writes, and existing rows are streamed to it.
    Joining,
    /// Second phase of a join: the node serves reads, and the previous replicas still receive writes.
    TakingOver,
    /// A full member of the ring.
    In,
    /// First phase of a leave: writes also go to the nodes that take over the leaving node's ranges.
    Leaving,
    /// Second phase of a leave: the new replicas serve reads, and the leaving node still receives writes.
    HandingOver,
}

impl Step {
    /// Returns whether this is the second phase of a ring change, in which reads use the new ring.
    pub fn is_second(self) -> bool {
        matches!(self, Step::TakingOver | Step::HandingOver)
    }

    /// Returns whether the node is joining or leaving.
    pub fn is_under_way(self) -> bool {
        !matches!(self, Step::Out | Step::In)
    }

    /// Returns whether the node belongs to the old ring, as it is until the change completes.
    pub fn is_member(self) -> bool {
        matches!(self, Step::In | Step::Leaving | Step::HandingOver)
    }
}

/// A kind of ring change that an operator can request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Move {
    Join,
    Leave,
    Replace,
}

/// The outcome of a join, leave or replacement.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MoveEnd {
    Done,
    GivenUp,
    /// The ring change could not begin.
    Refused,
}

/// An operator's command to a ring node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RingAdmin {
    Join,
    Leave,
    /// Joins the ring by taking over the tokens of a dead node.
    Replace {
        dead: u16,
    },
    /// Aborts the node's join or leave, unless reads already use the new ring.
    GiveUp,
}

/// One node's gossiped membership status in the ring, such as joining or leaving.
#[derive(Clone, PartialEq, Debug)]
pub struct RingStatus {
    /// Version of the status, incremented by its node at each change.
    pub count: u32,
    /// Ring-wide sequence number of the node's last requested change. Later requests have higher numbers.
    pub order: u32,
    pub step: Step,
    /// The seed from which the node's tokens are drawn.
    pub tokens: u64,
    /// The dead node whose tokens this node is taking over, or `None` if it is not a replacement.
    pub replaces: Option<u16>,
    /// The nodes that this node has replaced, each with the lowest `order` at which it can join again. A
    /// replaced node that returns is no longer a member.
    pub displaced: Option<Rc<Vec<(u16, u32)>>>,
    /// Version of the progress fields `agreed` and `received`.
    pub notes: u32,
    /// The ring version that the node has adopted and synced to disk.
    pub agreed: u32,
    /// The id of the last ring change for which the node has received all streamed rows.
    pub received: u64,
}

impl RingStatus {
    /// Returns the node's join, leave or replacement in progress, if any.
    pub fn under_way(&self) -> Option<Move> {
        match (self.step, self.replaces) {
            (Step::Joining | Step::TakingOver, None) => Some(Move::Join),
            (Step::Joining | Step::TakingOver, Some(_)) => Some(Move::Replace),
            (Step::Leaving | Step::HandingOver, _) => Some(Move::Leave),
            (Step::Out | Step::In, _) => None,
        }
    }

    /// Takes back the change in progress.
    pub(crate) fn cancel(&mut self) {
        (self.step, self.replaces) = (if self.step.is_member() { Step::In } else { Step::Out }, None);
    }

    /// Completes the change in progress.
    pub(crate) fn complete(&mut self) {
        self.step = if self.step.is_member() { Step::Out } else { Step::In };
        if let Some(dead) = self.replaces.take() {
            // A node that was only cut off may have begun a change of the same order meanwhile.
            Rc::make_mut(self.displaced.get_or_insert_default()).push((dead, self.order + 1));
        }
    }

    /// Creates a node's ring status at the start of a run.
    pub fn first(step: Step, tokens: u64) -> RingStatus {
        RingStatus {
            count: 0,
            order: 0,
            step,
            tokens,
            replaces: None,
            displaced: None,
            notes: 0,
            agreed: 0,
            received: 0,
        }
    }
}

/// The ring status of every node, including spares, by node index. Equal lists share one allocation.
pub type RingStatuses = Rc<[RingStatus]>;

/// Size of a ring status on the wire, in bytes: a digest and a short status. Tokens are sent once for each
/// ring change, and are not counted again.
pub const PLACE_BYTES: u32 = 27;

/// Returns the ring version: the total number of known status changes.
pub fn number(places: &[RingStatus]) -> u32 {
    places.iter().map(|place| place.count).sum()
}

/// Merges the membership statuses from a peer into `known`. If the peer knows newer progress of this node
/// (`own`), that only shows that this node has lost its state.
pub fn merge(known: &mut RingStatuses, heard: &RingStatuses, own: u16) {
    let is_newer =
        |(known, heard): (&RingStatus, &RingStatus)| heard.count > known.count || heard.notes > known.notes;
    if Rc::ptr_eq(known, heard) || known.len() != heard.len() || !known.iter().zip(heard.iter()).any(is_newer)
    {
        return;
    }
    let mut is_theirs = true;
    let merged: Vec<RingStatus> = known
        .iter()
        .zip(heard.iter())
        .enumerate()
        .map(|(node, (known, heard))| {
            let mut place = if heard.count > known.count { heard.clone() } else { known.clone() };
            let notes = if heard.notes > known.notes { heard } else { known };
            (place.notes, place.agreed, place.received) = (notes.notes, notes.agreed, notes.received);
            if node == usize::from(own) && heard.notes > known.notes {
                // This node lost its disk, so it overrides the progress that it once announced.
                (place.notes, place.agreed, place.received) = (heard.notes + 1, known.agreed, known.received);
            }
            is_theirs &= place == *heard;
            place
        })
        .collect();
    *known = if is_theirs { Rc::clone(heard) } else { merged.into() };
}
