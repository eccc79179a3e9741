//! What the ledger has to know of a design: where each kind of data belongs, and which holders can bring it there.

use faultline_engine::{NodeId, SimDuration};
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::sampling::Sample;

/// A set of places where a write can wait. Bit `n` is part `n`, and bit `32 + n` is the [`Feed`] that part `n` reads.
pub type Places = u64;
/// A set of derived copies, by their index in [`Plan::copies`].
pub type Copies = u128;

const FEEDS_FROM: usize = 32;

/// The place of everything that the nodes of a part hold.
pub fn place_of_part(part: usize) -> Places {
    1 << part
}

/// The place of the events that a part has yet to read.
pub fn place_of_feed(reader: usize) -> Places {
    1 << (FEEDS_FROM + reader)
}

/// How a store decides what a write replaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// One node applies the writes in turn.
    Applied,
    /// The highest timestamp wins, whichever replica has it.
    Timestamp,
    /// As [`Order::Timestamp`], and a write includes only the value that its client had read.
    ReadModifyWrite,
    /// A write includes the siblings that its client had read, and stands beside the others.
    Siblings,
    /// Replicas merge what each actor has added.
    Counter,
}

impl Order {
    /// Whether the writes of a row are in a total order, in which each replaces the one before.
    pub(crate) fn is_total(self) -> bool {
        matches!(self, Order::Applied | Order::Timestamp)
    }

    /// Whether a write includes only what its client had read.
    pub(crate) fn builds_upon_reads(self) -> bool {
        matches!(self, Order::ReadModifyWrite | Order::Siblings)
    }
}

/// Where rows of one kind are kept.
#[derive(Clone, Debug)]
pub struct Home {
    /// The parts that keep them. There are several where primaries replicate to each other, and none if nobody stores them.
    pub stores: Vec<usize>,
    /// The places from which the design would bring a write to one of these.
    pub route: Places,
    pub order: Order,
    /// A row expires this long after its last write.
    pub expiry: Option<SimDuration>,
}

impl Home {
    /// The places of its stores.
    pub(crate) fn places(&self) -> Places {
        self.stores.iter().fold(0, |places, store| places | place_of_part(*store))
    }
}

/// A consumer group's view of an event log, or a connector's view of a binlog.
#[derive(Clone, Debug)]
pub struct Feed {
    /// The part that has the log, and the part that reads it. For a connector, both are its database.
    pub log: usize,
    pub reader: usize,
    pub members: Vec<NodeId>,
    /// The number of the consumer group. A connector has none.
    pub group: Option<u8>,
}

/// How writes reach a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Copying {
    /// It keeps the same rows: a search index, or a store that workers or a connector write to.
    Rows,
    /// It keeps other rows, which workers make of each write.
    DerivedRows,
    /// It acts on each write, and keeps nothing that the ledger can see.
    Effects,
    /// It keeps the same rows, and a caller writes to it as well as to the source of truth.
    DualWrite,
}

/// A derived copy.
#[derive(Clone, Debug)]
pub struct DerivedCopy {
    pub part: usize,
    /// The part that reports what it writes there. None if the copy reports that itself.
    pub via: Option<usize>,
    pub copying: Copying,
    pub kinds: Carried,
    /// The places from which the design would bring a write to it.
    pub route: Places,
    /// How it keeps rows, unless it keeps none or is a source of truth too.
    pub home: Option<Home>,
    /// Whether it also gets events about reads, so that its rows are not those of the source of truth.
    pub has_read_events: bool,
}

/// The copies that are owed a write from some part on.
#[derive(Clone, Debug, Default)]
pub struct Owed {
    pub always: Copies,
    /// Behind wires that carry only a share: the samples of those wires, and the copies that are owed a write which is in all.
    pub sampled: Vec<(Vec<Sample>, Copies)>,
}

impl Owed {
    #[inline]
    pub fn of(&self, write: u64) -> Copies {
        let taken =
            self.sampled.iter().filter(|(samples, _)| samples.iter().all(|sample| sample.contains(write)));
        taken.fold(self.always, |all, (_, copies)| all | copies)
    }

    /// The copies that are owed at least some writes.
    pub fn of_any(&self) -> Copies {
        self.sampled.iter().fold(self.always, |all, (_, copies)| all | copies)
    }
}

/// What a node belongs to.
#[derive(Clone, Copy, Debug)]
pub struct Seat {
    pub part: usize,
    /// Where it holds writes: in its part, or for a connector in its feed.
    pub place: Places,
}

/// The design, as the ledger sees it.
#[derive(Clone)]
pub struct Plan {
    /// The number of rows that it follows. Rows of sums come after them.
    pub keys: usize,
    pub data: Kinds,
    /// By kind of data.
    pub homes: Vec<Home>,
    /// By node.
    pub seats: Vec<Seat>,
    /// By part.
    pub nodes: Vec<Vec<NodeId>>,
    pub feeds: Vec<Feed>,
    pub copies: Vec<DerivedCopy>,
    /// By part and kind of data: the copies that are owed a write once the part has it.
    pub owed: Vec<Vec<Owed>>,
    /// The nodes that cache rows, if requests read a row before they write it.
    pub caches: Vec<NodeId>,
    /// The parts whose rows are counters.
    pub counters: Vec<usize>,
}

impl Plan {
    /// Whether any write has a row or a copy to go to. None has if all are events that workers add up.
    pub fn has_destinations(&self) -> bool {
        self.homes.iter().any(|home| !home.stores.is_empty()) || !self.copies.is_empty()
    }

    /// The index of a row's kind in [`Plan::homes`].
    #[inline]
    pub(crate) fn kind_of(&self, key: u32) -> usize {
        if self.homes.len() == 1 { 0 } else { self.data.of(key).min(self.homes.len() - 1) }
    }

    #[inline]
    pub fn home_of(&self, key: u32) -> &Home {
        &self.homes[self.kind_of(key)]
    }

    /// The copies that are sources of truth of a row too. What they have of it is not lost.
    pub(crate) fn peers_of(&self, key: u32) -> Copies {
        let is_peer = |copy: &DerivedCopy| {
            copy.copying == Copying::Rows && self.home_of(key).stores.contains(&copy.part)
        };
        self.copies
            .iter()
            .enumerate()
            .filter(|(_, copy)| is_peer(copy))
            .fold(0, |all, (index, _)| all | 1 << index)
    }

    /// The feeds whose log or reader a part is.
    pub(crate) fn feeds_of(&self, part: usize) -> Places {
        let own = self.feeds.iter().filter(|feed| feed.log == part || feed.reader == part);
        own.fold(0, |places, feed| places | place_of_feed(feed.reader))
    }

    /// The feeds of a part's log, or that of one consumer group.
    pub(crate) fn feeds_from(&self, log: usize, group: Option<u8>) -> Places {
        let own =
            self.feeds.iter().filter(|feed| feed.log == log && (group.is_none() || feed.group == group));
        own.fold(0, |places, feed| places | place_of_feed(feed.reader))
    }
}

/// The indices of the copies in a set.
pub(crate) fn each_of(mut copies: Copies) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let index = (copies != 0).then(|| copies.trailing_zeros() as usize)?;
        copies &= copies - 1;
        Some(index)
    })
}
