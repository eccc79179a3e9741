//! One write in the history of its row.

use crate::loss::{Evidence, Incident, LossCause};
use crate::plan::{Copies, Places};
use faultline_engine::SimTime;
use faultline_engine::custody::{Effect, Write};
use faultline_workload::operation::{KeyId, Versioned};

/// Numbers the writes that a store applies, in the order in which the ledger hears of them. Zero is before the first.
pub(super) type Turn = u32;

/// What is known of a write that no holder is known to have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trouble {
    /// A message may still carry it.
    Doubt(Incident),
    Gone(Incident),
}

/// What few writes need.
#[derive(Clone, Default)]
pub(super) struct Extra {
    pub trouble: Option<Trouble>,
    /// The latest turn when its doubt began.
    pub doubted_in: Turn,
    /// Its first turn, if it has had several.
    pub first_turn: Option<Turn>,
    /// What took it out of its store while a buffer still had it. That is the cause if the buffer lets it go.
    pub exposed_by: Option<Incident>,
    /// The writes whose values its client had read, or the actor of a counter.
    pub bases: Vec<u64>,
    /// What its request had read in the row before.
    pub seen: Option<Versioned>,
    /// It has taken the place of a later write of its own batch, which is lost by this cause when the batch is acknowledged.
    pub displaces: Option<LossCause>,
    /// The copies that it is owed to, and those at which it has taken effect.
    pub owed: Copies,
    pub marked: Copies,
    /// By copy: how many of the writes that it stands for have taken effect there.
    pub applied: Vec<u32>,
}

#[derive(Clone)]
pub(super) struct Entry {
    pub id: u64,
    /// The version that its store gave it last. Zero if no store has.
    pub version: u64,
    /// When its client sent it; until it is acknowledged, when the ledger first heard of it.
    pub invoked: SimTime,
    /// [`SimTime::MAX`] until it is acknowledged.
    pub acknowledged: SimTime,
    /// The buffers that are known to hold it. Kept up to date only while it is not safe.
    pub held_by: Places,
    /// The acknowledged writes that survive if it does: itself, and forgotten ones that it supersedes.
    pub weight: u32,
    /// When its store applied it last, or a later write passed it while it waited.
    pub turn: Turn,
    /// The part and the shard that gave the version.
    pub store: u8,
    pub shard: u16,
    /// A store's table has it, or a write that supersedes it.
    pub is_safe: bool,
    pub effect: Effect,
    pub marks: Marks,
    pub extra: Option<Box<Extra>>,
}

/// Facts about a write's past.
#[derive(Clone, Copy, Default)]
pub(super) struct Marks(u8);

impl Marks {
    /// It has been in a log, a queue or a buffer, which may deliver it again.
    pub const BUFFERED: u8 = 1;
    /// It has taken the place of the write before it in that buffer.
    pub const MERGED: u8 = 2;
    /// It is an addition, and the store has gone on without it.
    pub const PASSED_OVER: u8 = 4;
    /// A crash has taken it from its store, so a restore would bring it back.
    pub const RESTORABLE: u8 = 8;
    /// It is a delete, and a replica has dropped its tombstone.
    pub const PURGED: u8 = 16;
    /// The last compaction had to remember it.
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
    pub fn trouble(&self) -> Option<Trouble> {
        self.extra.as_ref()?.trouble
    }

    pub fn doubt(&self) -> Option<Incident> {
        match self.trouble() {
            Some(Trouble::Doubt(incident)) => Some(incident),
            Some(Trouble::Gone(_)) | None => None,
        }
    }

    pub fn is_gone(&self) -> bool {
        matches!(self.trouble(), Some(Trouble::Gone(_)))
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

    /// Whether it is in doubt because its holders have failed, and not because another write has won.
    pub fn is_missed(&self) -> bool {
        self.doubt().is_some_and(|incident| !incident.cause.is_by_another_write())
    }

    /// Whether the store had it, or it waited, when a turn came. Zero stands for a merge in a buffer.
    pub fn was_superseded_in(&self, turn: Turn) -> bool {
        turn == 0 || self.first_turn() <= turn && !self.was_doubted_before(turn)
    }

    /// Whether it was in doubt already when a turn came. Then the write of that turn has not taken its place.
    pub fn was_doubted_before(&self, turn: Turn) -> bool {
        self.extra.as_ref().is_some_and(|extra| extra.trouble.is_some() && extra.doubted_in < turn)
    }

    /// Whether it is neither in its store nor gone.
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

    /// Whether it was acknowledged before the other write was sent.
    pub fn precedes(&self, other: &Entry) -> bool {
        other.is_acknowledged() && self.acknowledged < other.invoked
    }

    /// Whether it supersedes a write that stands before it in the store's order.
    pub fn supersedes(&self, earlier: &Entry) -> bool {
        !earlier.marks.has(Marks::PASSED_OVER) && (self.effect == Effect::Add || !self.precedes(earlier))
    }

    pub fn evidence(&self, key: KeyId) -> Option<Evidence> {
        let Entry { id, invoked, acknowledged, .. } = *self;
        self.is_acknowledged().then_some(Evidence { key, id, invoked, acknowledged })
    }

    /// Stands for an earlier write from now on, which is forgotten.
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
