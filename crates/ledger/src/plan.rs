//! The ledger's description of a design: where each kind of data is stored, and which holders can deliver it
//! there.

use faultline_engine::{NodeId, SimDuration};
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::sampling::Sample;

/// A bit set of the places at which a write can wait. Bit `n` is component `n` of the design, and bit `32 +
/// n` is the [`Feed`] of log events that component `n` reads.
pub type HolderSet = u64;

/// A set of derived copies, by their index in [`Plan::copies`].
pub type Copies = u128;

const FEEDS_FROM: usize = 32;

/// Returns the bit that stands for a component's nodes in a set of places that hold a write.
pub fn place_of_part(part: usize) -> HolderSet {
    1 << part
}

/// Returns the bit that stands for the unread log events of component `reader` in a set of places that hold a
/// write.
pub fn place_of_feed(reader: usize) -> HolderSet {
    1 << (FEEDS_FROM + reader)
}

/// How a store decides which earlier writes a new write replaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// One node applies the writes in sequence, and each replaces the previous one.
    Applied,
    /// The write with the highest timestamp wins, whichever replica has it.
    Timestamp,
    /// A client reads the row, changes the value and writes it back. The highest timestamp wins, but the winner
    /// supersedes only the value that its client had read, so it can lose a concurrent update.
    ReadModifyWrite,
    /// A write replaces the siblings that its client had read, and becomes a sibling of the others.
    Siblings,
    /// Rows are counters, and replicas merge each actor's additions.
    Counter,
}

impl Order {
    /// Returns whether the writes of a row are in a total order, in which each replaces the one before.
    pub(crate) fn is_total(self) -> bool {
        matches!(self, Order::Applied | Order::Timestamp)
    }

    /// Returns whether a write supersedes only the values that its client had read.
    pub(crate) fn builds_upon_reads(self) -> bool {
        matches!(self, Order::ReadModifyWrite | Order::Siblings)
    }
}

/// The source of truth for one kind of data: its stores, the routes to them, and how they order writes.
#[derive(Clone, Debug)]
pub struct Home {
    /// The components that store these rows: several if primaries replicate to each other, and none if the
    /// rows are never stored.
    pub stores: Vec<usize>,
    /// The components and logs from which a write would still be delivered to one of its stores.
    pub route: HolderSet,
    pub order: Order,
    /// A row expires this long after its last write.
    pub expiry: Option<SimDuration>,
    /// Whether hints are dropped, and not delivered, once they are as old as a purged tombstone.
    pub drops_old_hints: bool,
}

impl Home {
    /// Returns the stores of this source of truth, as a bit set of places that can hold a write.
    pub(crate) fn places(&self) -> HolderSet {
        self.stores.iter().fold(0, |places, store| places | place_of_part(*store))
    }
}

/// The events that one consumer group reads from a log, or that one change-data-capture connector reads from
/// a binlog.
#[derive(Clone, Debug)]
pub struct Feed {
    /// The index of the component that has the log. `reader` is the component that reads it; for change data
    /// capture, both are the database.
    pub log: usize,
    pub reader: usize,
    pub members: Vec<NodeId>,
    /// The index of the consumer group, or `None` for a connector.
    pub group: Option<u8>,
}

/// How writes reach a derived copy, and what the copy keeps of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Copying {
    /// The copy keeps the same rows as the source: a search index, or a store that workers or a connector
    /// write to.
    Rows,
    /// The copy keeps different rows, which workers derive from each write.
    DerivedRows,
    /// The copy acts on each write, and keeps nothing that the ledger can see.
    Effects,
    /// The copy keeps the same rows, and callers write to it as well as to the source of truth.
    DualWrite,
}

/// A component, such as a search index, whose data or effects are derived from the writes to a source of
/// truth.
#[derive(Clone, Debug)]
pub struct DerivedCopy {
    pub part: usize,
    /// The component that reports the writes that it delivers to this derived store, or `None` if the store
    /// reports them itself.
    pub via: Option<usize>,
    pub copying: Copying,
    pub kinds: Carried,
    /// The components and logs from which a write would still be delivered to this derived store.
    pub route: HolderSet,
    /// How the copy stores rows, or `None` if it keeps none or is also a source of truth.
    pub home: Option<Home>,
    /// Whether the copy also gets events about reads, so that its rows differ from those of the source of
    /// truth.
    pub has_read_events: bool,
}

/// The derived stores that must receive a write once it has reached a given component.
#[derive(Clone, Debug, Default)]
pub struct Owed {
    pub always: Copies,
    /// The derived stores that receive only a sample of the writes. Each entry lists the sampling filters on
    /// a route, and the stores that get a write which passes them all.
    pub sampled: Vec<(Vec<Sample>, Copies)>,
}

impl Owed {
    #[inline]
    pub fn of(&self, write: u64) -> Copies {
        let taken =
            self.sampled.iter().filter(|(samples, _)| samples.iter().all(|sample| sample.contains(write)));
        taken.fold(self.always, |all, (_, copies)| all | copies)
    }

    /// Returns the derived stores that must receive at least some of the writes.
    pub fn of_any(&self) -> Copies {
        self.sampled.iter().fold(self.always, |all, (_, copies)| all | copies)
    }
}

/// The component that a node belongs to, and the bit that stands for it in a set of places that hold a write.
#[derive(Clone, Copy, Debug)]
pub struct NodeLocation {
    pub part: usize,
    /// The node's bit in a set of places that hold a write: that of its component or, for a
    /// change-data-capture connector, of the binlog that it reads.
    pub place: HolderSet,
}

/// A design as the lost-write checker sees it: stores, routes, log consumers and derived stores.
#[derive(Clone)]
pub struct Plan {
    /// Number of rows that are checked for lost writes. Rows of aggregated counts have higher keys.
    pub keys: usize,
    /// The keys of a design's tables, and those between them and the keys of the tables' rows, which hold sums and cells.
    pub table_keys: std::ops::Range<u32>,
    pub unfollowed: std::ops::Range<u32>,
    pub data: Kinds,
    /// The source of truth of each kind of data.
    pub homes: Vec<Home>,
    /// The component of each node and its bit in a set of places that hold a write, by node index.
    pub seats: Vec<NodeLocation>,
    /// The nodes of each component of the design.
    pub nodes: Vec<Vec<NodeId>>,
    pub feeds: Vec<Feed>,
    pub copies: Vec<DerivedCopy>,
    /// By component and kind of data: the derived stores that must receive a write once that component has
    /// it.
    pub owed: Vec<Vec<Owed>>,
    /// The nodes that cache rows, if requests read a row before they write it.
    pub caches: Vec<NodeId>,
    /// The stores whose rows are replicated counters.
    pub counters: Vec<usize>,
}

impl Plan {
    #[inline]
    pub(crate) fn follows(&self, key: u32) -> bool {
        (key as usize) < self.keys && !self.unfollowed.contains(&key)
    }

    pub(crate) fn is_of_table(&self, key: u32) -> bool {
        !self.table_keys.is_empty() && key >= self.table_keys.start
    }

    /// Returns whether any write has a store or a copy to reach. False if all writes are events that workers
    /// aggregate.
    pub fn has_destinations(&self) -> bool {
        self.homes.iter().any(|home| !home.stores.is_empty()) || !self.copies.is_empty()
    }

    /// Returns whether a store can get writes for which no client waits: as a copy, or through a buffer.
    pub(crate) fn has_indirect_writes(&self, part: usize) -> bool {
        self.copies.iter().any(|copy| copy.part == part)
            || self.homes.iter().any(|home| home.stores.contains(&part) && home.route != home.places())
    }

    /// Returns the index of a row's kind of data in [`Plan::homes`].
    #[inline]
    pub(crate) fn kind_of(&self, key: u32) -> usize {
        if self.homes.len() == 1 { 0 } else { self.data.of(key).min(self.homes.len() - 1) }
    }

    #[inline]
    pub fn home_of(&self, key: u32) -> &Home {
        &self.homes[self.kind_of(key)]
    }

    /// Returns the derived stores that are also sources of truth for a row. A write that they have is not
    /// lost.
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

    /// Returns the bit set of the log subscriptions in which a component is the log or the reader.
    pub(crate) fn feeds_of(&self, part: usize) -> HolderSet {
        let own = self.feeds.iter().filter(|feed| feed.log == part || feed.reader == part);
        own.fold(0, |places, feed| places | place_of_feed(feed.reader))
    }

    /// Returns the bit set of all subscriptions to a log, or only that of consumer group `group`.
    pub(crate) fn feeds_from(&self, log: usize, group: Option<u8>) -> HolderSet {
        let own =
            self.feeds.iter().filter(|feed| feed.log == log && (group.is_none() || feed.group == group));
        own.fold(0, |places, feed| places | place_of_feed(feed.reader))
    }
}

/// Returns the indices in a bit set of derived stores.
pub(crate) fn each_of(mut copies: Copies) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let index = (copies != 0).then(|| copies.trailing_zeros() as usize)?;
        copies &= copies - 1;
        Some(index)
    })
}
