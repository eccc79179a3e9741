//! Checks session guarantees: what a client can rely on from one of its operations to the next.
//!
//! The four guarantees of Terry et al. ("Session guarantees for weakly consistent replicated data", PDIS
//! 1994), and causal consistency, which adds what others knew (Ahamad et al. 1995):
//!
//! ```text
//! read your writes      write x=2 … read x must not be older than 2
//! monotonic reads       read x=2 … read x must not be older than 2
//! monotonic writes      write x=1 … write x=2 take effect in this order
//! writes follow reads   read x=1 … write x=2 must be ordered after 1
//! causal                a client reads x=2, then writes y=7; a reader of y=7 must see x=2 or newer
//! ```
//!
//! `…` means that the second operation began after the first completed. "Older" refers to the cluster's
//! version order for the row. Read-your-writes violations come from [`staleness`](super::staleness), which
//! lists the versions that a stale read missed. Each value is written once, so a read identifies its writer
//! and that writer's causal context.
//!
//! Memory is bounded. The checker tracks about [`PLACES`] (client, row) pairs, and the last [`CONTEXT`] rows
//! that each writer knew. So it can miss violations, but reports no false ones. Further limits:
//!
//! - Versions on different shards are unordered.
//! - For rows with siblings, versions do not say which write replaced which, so only read-your-writes is
//!   checked.
//! - For counters only reads are checked, because a count does not identify its writers.
//! - If the workload deletes rows, an empty read is not checked, because an unacknowledged delete may have
//!   preceded it.

use faultline_engine::random::mix;
use faultline_engine::{PagedVec, SimTime};
use faultline_workload::client_event::Completed;
use faultline_workload::data::Kinds;
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Versioned};
use std::rc::Rc;

/// Number of (client, row) pairs whose last read is tracked, over all clients.
pub const PLACES: usize = 1 << 12;
/// Number of writes whose causal context is tracked.
pub const WRITES: usize = 1 << 11;
/// Number of rows in the causal context of a write.
pub const CONTEXT: usize = 4;

/// Counts of operations that violated each session guarantee.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct Broken {
    /// Number of reads that missed their own client's write.
    pub read_your_writes: u64,
    /// Number of reads that returned an older version than an earlier read by the same client.
    pub monotonic_reads: u64,
    /// Number of writes that were ordered before an earlier write by the same client.
    pub monotonic_writes: u64,
    /// Number of writes that were ordered before a version which their client had already read.
    pub writes_follow_reads: u64,
    /// Number of reads that missed a causal dependency of a write which their client had already read.
    pub causal: u64,
}

/// The meaning of a row's version numbers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Versions {
    /// Versions give the order of the row's writes.
    Order,
    /// Versions count the changes to a counter.
    Count,
    /// Versions give no order that the session checker can use.
    Nothing,
}

/// A version of a row.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
struct RowVersion {
    key: KeyId,
    shard: u16,
    content: Versioned,
}

impl RowVersion {
    fn of(done: &Completed) -> RowVersion {
        RowVersion { key: done.key, shard: done.shard, content: done.result }
    }

    fn is_newer_than(&self, other: &RowVersion) -> bool {
        self.shard == other.shard && self.content.is_newer_than(&other.content)
    }
}

/// The newest version of a row that one client has read, and when.
#[derive(Clone, Copy, Default)]
struct LastRead {
    /// The client and the key, packed into one word; zero for an empty slot.
    of: u64,
    saw: RowVersion,
    at: SimTime,
}

/// The causal context of a write: the row versions that its writer knew.
#[derive(Clone, Copy, Default)]
struct CausalContext {
    value: u64,
    context: [RowVersion; CONTEXT],
}

/// Checker for session guarantees, with a bounded record of each client's observations.
#[derive(Clone)]
pub struct Sessions {
    versions: Versions,
    /// The meaning of versions for each kind of data, if the kinds differ in it.
    of_kinds: Option<Rc<(Kinds, Vec<Versions>)>>,
    places: PagedVec<LastRead>,
    told: PagedVec<CausalContext>,
    /// For each client, a ring buffer of the row versions that it last read or wrote, with their times, and
    /// the next slot to fill.
    latest: PagedVec<([(RowVersion, SimTime); CONTEXT], u8)>,
    has_deletes: bool,
    pub broken: Broken,
}

impl Sessions {
    pub fn new(versions: Versions) -> Sessions {
        let (places, told) = match versions {
            Versions::Order => (PLACES, WRITES),
            Versions::Count => (PLACES, 0),
            Versions::Nothing => (0, 0),
        };
        Sessions {
            versions,
            of_kinds: None,
            places: PagedVec::filled(LastRead::default(), places),
            told: PagedVec::filled(CausalContext::default(), told),
            latest: PagedVec::default(),
            has_deletes: false,
            broken: Broken::default(),
        }
    }

    /// Creates a checker for rows whose versions have a meaning for each kind of data.
    pub fn of_kinds(data: Kinds, versions: Vec<Versions>) -> Sessions {
        Sessions { of_kinds: Some(Rc::new((data, versions))), ..Sessions::new(Versions::Order) }
    }

    #[inline]
    fn versions_of(&self, key: KeyId) -> Versions {
        let own = self.of_kinds.as_deref().and_then(|(data, versions)| versions.get(data.of(key)));
        own.copied().unwrap_or(self.versions)
    }

    /// Records the invocation of an operation.
    pub fn invoked(&mut self, kind: OperationKind) {
        self.has_deletes |= kind == OperationKind::Delete;
    }

    /// Checks a completed read. `is_stale` means that the read missed an earlier acknowledged write; only
    /// stale reads are checked for causal violations.
    pub fn read(&mut self, read: &Completed, is_stale: bool, now: SimTime) {
        let versions = self.versions_of(read.key);
        if versions == Versions::Nothing || self.has_deletes && read.result.version == 0 {
            return;
        }
        let shown = RowVersion::of(read);
        let client = read.id.client();
        let Some(place) = self.place(client, read.key) else { return };
        let goes_back = place.at < read.invoked && place.saw.is_newer_than(&shown);
        let is_new = place.saw.content != shown.content;
        if place.saw.shard != shown.shard || shown.is_newer_than(&place.saw) {
            (place.saw, place.at) = (shown, now);
        }
        self.broken.monotonic_reads += u64::from(goes_back);
        if is_stale && !goes_back && self.misses_dependency(read, &shown) {
            self.broken.causal += 1;
        }
        if is_new && versions == Versions::Order {
            self.remember(client, shown, now);
        }
    }

    /// Returns whether a write that the client read earlier causally depends on a newer version of the row
    /// than `shown`.
    fn misses_dependency(&self, read: &Completed, shown: &RowVersion) -> bool {
        let Some((latest, _)) = self.latest.get(read.id.client() as usize) else { return false };
        let before = latest.iter().filter(|(known, at)| known.content.value > 0 && *at < read.invoked);
        before.map(|(known, _)| known.content.value).any(|value| {
            let told = self.told.get(mix(value) as usize % WRITES).filter(|told| told.value == value);
            told.is_some_and(|told| {
                told.context.iter().any(|known| known.key == shown.key && known.is_newer_than(shown))
            })
        })
    }

    /// Checks an acknowledged write. `is_behind_own` means that the store ordered it before an earlier write
    /// of the same client.
    pub fn wrote(&mut self, write: &Completed, is_behind_own: bool, now: SimTime) {
        self.broken.monotonic_writes += u64::from(is_behind_own);
        if self.versions_of(write.key) != Versions::Order {
            return;
        }
        let client = write.id.client();
        let written = RowVersion::of(write);
        let Some(place) = self.place(client, write.key) else { return };
        let is_others = OperationId(place.saw.content.value).client() != client;
        let is_behind = is_others && place.at < write.invoked && place.saw.is_newer_than(&written);
        self.broken.writes_follow_reads += u64::from(is_behind);
        let latest = self.latest.get(client as usize).map_or_else(Default::default, |latest| latest.0);
        let value = write.result.value;
        if let Some(told) = self.told.get_mut(mix(value) as usize % WRITES) {
            *told = CausalContext { value, context: latest.map(|(known, _)| known) };
        }
        self.remember(client, written, now);
    }

    fn place(&mut self, client: u32, key: KeyId) -> Option<&mut LastRead> {
        let of = (u64::from(client) + 1) << 32 | u64::from(key);
        let place = self.places.get_mut(mix(of) as usize % PLACES)?;
        if place.of != of {
            *place = LastRead { of, ..LastRead::default() };
        }
        Some(place)
    }

    fn remember(&mut self, client: u32, known: RowVersion, now: SimTime) {
        self.latest.extend_to(client as usize + 1, Default::default());
        let Some((latest, next)) = self.latest.get_mut(client as usize) else { return };
        let is_it = |(other, _): &(RowVersion, SimTime)| other.key == known.key && other.content.version > 0;
        let place = latest.iter().position(is_it);
        latest[place.unwrap_or(usize::from(*next))] = (known, now);
        if place.is_none() {
            *next = (*next + 1) % CONTEXT as u8;
        }
    }
}
