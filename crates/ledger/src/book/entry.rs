//! One write in the history of its row.

use crate::loss::{Evidence, Incident, LossCause};
use crate::plan::{Copies, HolderSet};
use faultline_engine::SimTime;
use faultline_engine::custody::{Effect, Write};
use faultline_workload::operation::{KeyId, Versioned};

/// The sequence number of an applied write, in the order in which the ledger sees stores apply them. Zero
/// means not yet applied.
pub(super) type Turn = u32;

/// The state of a write that no node is known to hold: possibly lost, or lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LossState {
    /// No node is known to hold the write, but a message may still carry it.
    Doubt(Incident),
    Gone(Incident),
}

/// The rarely used fields of a write's entry, boxed to keep entries small.
#[derive(Clone, Default)]
pub(super) struct Extra {
    pub loss_state: Option<LossState>,
    /// The sequence number of the most recently applied write at the time when this write became possibly
    /// lost.
    pub doubted_in: Turn,
    /// The write's first position in the order in which stores applied writes, if it was applied more than
    /// once.
    pub first_turn: Option<Turn>,
    /// The incident that removed the write from its store while a buffer still had it. It becomes the cause
    /// of the loss if the buffer releases the write.
    pub exposed_by: Option<Incident>,
    /// The ids of the writes whose values this write's client had read. For a counter, the actor.
    pub bases: Vec<u64>,
    /// The value that the write's request had read from the row beforehand.
    pub seen: Option<Versioned>,
    /// Set if the write displaced a later write of its own batch, which is lost with this cause when the
    /// batch is acknowledged.
    pub displaces: Option<LossCause>,
    /// The derived stores that must receive the write. `marked` has those at which it has taken effect.
    pub owed: Copies,
    pub marked: Copies,
    /// For each derived store, how many of the writes merged into this history entry have taken effect there.
    pub applied: Vec<u32>,
}

#[derive(Clone)]
pub(super) struct Entry {
    pub id: u64,
    /// The latest version that a store gave the write, or zero if no store has applied it.
    pub version: u64,
    /// When the client sent the write. Until the acknowledgement, when the ledger first saw it.
    pub invoked: SimTime,
    /// When the write was acknowledged, or [`SimTime::MAX`] until then.
    pub acknowledged: SimTime,
    /// The buffers that are known to hold the write. Maintained only until a store has the write or one that
    /// supersedes it.
    pub held_by: HolderSet,
    /// Number of acknowledged writes that survive if this entry does: its own, and compacted writes that it
    /// supersedes.
    pub weight: u32,
    /// The write's latest position in the order in which stores applied writes. If a later write was applied
    /// while it waited, the position at which that happened.
    pub turn: Turn,
    /// The index of the store that gave the write its version, in shard `shard`.
    pub store: u8,
    pub shard: u16,
    /// Whether a store's table has this write, or a write that supersedes it.
    pub is_safe: bool,
    pub effect: Effect,
    pub marks: Marks,
    pub extra: Option<Box<Extra>>,
}

/// Bit flags that record a write's history.
#[derive(Clone, Copy, Default)]
pub(super) struct Marks(u8);

impl Marks {
    /// Flag: the write has been in a log, queue or buffer, which may deliver it again.
    pub const BUFFERED: u8 = 1;
    /// Flag: the write replaced the previous write of its row in a merging buffer.
    pub const MERGED: u8 = 2;
    /// Flag: the write is an addition, and the store has applied later writes without it.
    pub const PASSED_OVER: u8 = 4;
    /// Flag: a crash removed the write from its store, so a restore from backup would bring it back.
    pub const RESTORABLE: u8 = 8;
    /// Flag: the write is a delete whose tombstone a replica has purged.
    pub const PURGED: u8 = 16;
    /// Flag: the last compaction of the row's history had to keep the write.
    pub const PINNED: u8 = 32;

    pub fn has(self, mark: u8) -> bool {
        self.0 & mark != 0
    }

    pub fn set(&mut self, mark: u8, is_set: bool) {
        self.0 = if is_set { self.0 | mark } else { self.0 & !mark };
    }
}

impl Entry {
    pub fn new(write: Write, now: SimTime) -> Entry {
        Entry {
            id: write.id,
            version: 0,
            invoked: now,
            acknowledged: SimTime::MAX,
            held_by: 0,
            weight: 0,
            turn: 0,
            store: 0,
            shard: 0,
            is_safe: false,
            effect: write.effect,
            marks: Marks::default(),
            extra: None,
        }
    }

    pub fn extra_mut(&mut self) -> &mut Extra {
        self.extra.get_or_insert_default()
    }

    #[inline]
    pub fn loss_state(&self) -> Option<LossState> {
        self.extra.as_ref()?.loss_state
    }

    pub fn doubt(&self) -> Option<Incident> {
        match self.loss_state() {
            Some(LossState::Doubt(incident)) => Some(incident),
            Some(LossState::Gone(_)) | None => None,
        }
    }

    pub fn is_gone(&self) -> bool {
        matches!(self.loss_state(), Some(LossState::Gone(_)))
    }

    pub fn take_turn(&mut self, turn: Turn) {
        let earlier = std::mem::replace(&mut self.turn, turn);
        if earlier > 0 {
            self.extra_mut().first_turn.get_or_insert(earlier);
        }
    }

    pub fn first_turn(&self) -> Turn {
        self.extra.as_ref().and_then(|extra| extra.first_turn).unwrap_or(self.turn)
    }

    /// Returns whether the write is possibly lost because the nodes that held it failed, and not because
    /// another write won.
    pub fn is_missed(&self) -> bool {
        self.doubt().is_some_and(|incident| !incident.cause.is_by_another_write())
    }

    /// Returns whether the write applied as number `turn` could supersede this one, which was then stored or
    /// waiting and not suspected lost. Zero means a merge in a buffer.
    pub fn was_superseded_in(&self, turn: Turn) -> bool {
        turn == 0 || self.first_turn() <= turn && !self.was_doubted_before(turn)
    }

    /// Returns whether this write was already suspected lost before the write numbered `turn` was applied, in
    /// which case that write did not supersede it.
    pub fn was_doubted_before(&self, turn: Turn) -> bool {
        self.extra.as_ref().is_some_and(|extra| extra.loss_state.is_some() && extra.doubted_in < turn)
    }

    /// Returns whether the write is neither in its store nor lost.
    pub fn is_unsettled(&self) -> bool {
        !self.is_safe && !self.is_gone()
    }

    pub fn is_acknowledged(&self) -> bool {
        self.acknowledged != SimTime::MAX
    }

    pub fn bases(&self) -> &[u64] {
        self.extra.as_ref().map_or(&[], |extra| &extra.bases)
    }

    pub fn applied(&self) -> &[u32] {
        self.extra.as_ref().map_or(&[], |extra| &extra.applied)
    }

    /// Returns whether this write was acknowledged before `other` was sent.
    pub fn precedes(&self, other: &Entry) -> bool {
        other.is_acknowledged() && self.acknowledged < other.invoked
    }

    /// Returns whether this write supersedes `earlier`, which comes before it in the store's order.
    pub fn supersedes(&self, earlier: &Entry) -> bool {
        !earlier.marks.has(Marks::PASSED_OVER) && (self.effect == Effect::Add || !self.precedes(earlier))
    }

    pub fn evidence(&self, key: KeyId) -> Option<Evidence> {
        let Entry { id, invoked, acknowledged, .. } = *self;
        self.is_acknowledged().then_some(Evidence { key, id, invoked, acknowledged })
    }

    /// Takes over the counts of an earlier write, so that it can be dropped from the row's history.
    pub fn absorb(&mut self, earlier: &Entry) {
        self.weight = self.weight.saturating_add(earlier.weight);
        for (copy, count) in earlier.applied().iter().enumerate().filter(|(_, count)| **count > 0) {
            let own = self.applied_at(copy);
            *own = own.saturating_add(*count);
        }
    }

    pub fn applied_at(&mut self, copy: usize) -> &mut u32 {
        let applied = &mut self.extra_mut().applied;
        if applied.len() <= copy {
            applied.resize(copy + 1, 0);
        }
        &mut applied[copy]
    }
}
