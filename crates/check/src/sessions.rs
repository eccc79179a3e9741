//! What a client can rely on from one of its own operations to the next.
//!
//! The four guarantees of Terry et al. ("Session guarantees for weakly consistent replicated data", PDIS
//! 1994), and causal consistency, which adds what others knew (Ahamad et al. 1995):
//!
//! ```text
//! read your writes      write x=2 … read x must not be older than 2
//! monotonic reads       read x=2 … read x must not be older than 2
//! monotonic writes      write x=1 … write x=2 stand in this order
//! writes follow reads   read x=1 … write x=2 stand in this order
//! causal                another one read x=2, then wrote y=7; who reads y=7 must not find x older than 2
//! ```
//!
//! `…`: the second operation began after the first was answered. What is older, the cluster's own order of
//! the writes to a row says (its versions); a session's own write that it does not see is found by
//! [`staleness`](super::staleness), among the versions that a stale read missed. Each value is written once,
//! so that a read says whose write it saw, and what its writer had known.
//!
//! Memory is bounded: of what clients saw, about the latest [`PLACES`] rows are remembered, of a write the
//! latest [`CONTEXT`] rows that its writer knew. What is forgotten can't be held against anyone: there may be
//! more violations than are found, never fewer. Between rows of different shards there is no order of
//! versions. Where rows keep siblings, versions do not say what replaced what; only the first guarantee is
//! judged there. Of a counter only its reads are, for nobody can say whose changes it shows. Where rows are
//! deleted, a read that finds nothing is not judged: a delete that nobody has heard of may have come before
//! it.

use faultline_engine::random::mix;
use faultline_engine::{PagedVec, SimTime};
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Versioned};

/// Rows that are remembered for all clients together.
pub const PLACES: usize = 1 << 12;
/// Writes of which it is remembered what their writers knew.
pub const WRITES: usize = 1 << 11;
/// Rows that a writer is remembered to have known.
pub const CONTEXT: usize = 4;

/// Operations that broke a guarantee.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Broken {
    pub read_your_writes: u64,
    pub monotonic_reads: u64,
    pub monotonic_writes: u64,
    pub writes_follow_reads: u64,
    pub causal: u64,
}

/// What the versions of a row say.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Versions {
    /// In what order writes stand.
    Order,
    /// How many changes there were.
    Count,
    /// Nothing that helps here.
    Nothing,
}

/// A version of a row.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
struct Known {
    key: KeyId,
    shard: u16,
    content: Versioned,
}

impl Known {
    fn of(done: &Completed) -> Known {
        Known { key: done.key, shard: done.shard, content: done.result }
    }

    fn is_newer_than(&self, other: &Known) -> bool {
        self.shard == other.shard && self.content.is_newer_than(&other.content)
    }
}

/// What a client saw last of a row, and when.
#[derive(Clone, Copy, Default)]
struct Place {
    /// The client and the row; zero: nobody's.
    of: u64,
    saw: Known,
    at: SimTime,
}

/// What the writer of a value knew.
#[derive(Clone, Copy, Default)]
struct Told {
    value: u64,
    context: [Known; CONTEXT],
}

/// What every client has seen, as far as it is remembered.
#[derive(Clone)]
pub struct Sessions {
    versions: Versions,
    places: PagedVec<Place>,
    told: PagedVec<Told>,
    /// By client: what it saw or wrote last and when, in no order, and where the next goes.
    latest: PagedVec<([(Known, SimTime); CONTEXT], u8)>,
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
            places: PagedVec::filled(Place::default(), places),
            told: PagedVec::filled(Told::default(), told),
            latest: PagedVec::default(),
            has_deletes: false,
            broken: Broken::default(),
        }
    }

    /// Something is asked for.
    pub fn invoked(&mut self, kind: OperationKind) {
        self.has_deletes |= kind == OperationKind::Delete;
    }

    /// A read has ended. `is_stale`: it missed something that had been acknowledged before it began; only then is
    /// it asked whether its client could have known that from others.
    pub fn read(&mut self, read: &Completed, is_stale: bool, now: SimTime) {
        if self.versions == Versions::Nothing || self.has_deletes && read.result.version == 0 {
            return;
        }
        let shown = Known::of(read);
        let client = read.id.client();
        let Some(place) = self.place(client, read.key) else { return };
        let goes_back = place.at < read.invoked && place.saw.is_newer_than(&shown);
        let is_new = place.saw.content != shown.content;
        if place.saw.shard != shown.shard || shown.is_newer_than(&place.saw) {
            (place.saw, place.at) = (shown, now);
        }
        self.broken.monotonic_reads += u64::from(goes_back);
        if is_stale && !goes_back && self.had_heard_of_more(read, &shown) {
            self.broken.causal += 1;
        }
        if is_new && self.versions == Versions::Order {
            self.remember(client, shown, now);
        }
    }

    /// Whether one of those whose writes a client had read knew more of a row than it is shown now.
    fn had_heard_of_more(&self, read: &Completed, shown: &Known) -> bool {
        let Some((latest, _)) = self.latest.get(read.id.client() as usize) else { return false };
        let before = latest.iter().filter(|(known, at)| known.content.value > 0 && *at < read.invoked);
        before.map(|(known, _)| known.content.value).any(|value| {
            let told = self.told.get(mix(value) as usize % WRITES).filter(|told| told.value == value);
            told.is_some_and(|told| {
                told.context.iter().any(|known| known.key == shown.key && known.is_newer_than(shown))
            })
        })
    }

    /// A write was acknowledged. `is_behind_own`: it stands before a write that its client had made earlier.
    pub fn wrote(&mut self, write: &Completed, is_behind_own: bool, now: SimTime) {
        self.broken.monotonic_writes += u64::from(is_behind_own);
        if self.versions != Versions::Order {
            return;
        }
        let client = write.id.client();
        let written = Known::of(write);
        let Some(place) = self.place(client, write.key) else { return };
        let is_others = OperationId(place.saw.content.value).client() != client;
        let is_behind = is_others && place.at < write.invoked && place.saw.is_newer_than(&written);
        self.broken.writes_follow_reads += u64::from(is_behind);
        let latest = self.latest.get(client as usize).map_or_else(Default::default, |latest| latest.0);
        let value = write.result.value;
        if let Some(told) = self.told.get_mut(mix(value) as usize % WRITES) {
            *told = Told { value, context: latest.map(|(known, _)| known) };
        }
        self.remember(client, written, now);
    }

    fn place(&mut self, client: u32, key: KeyId) -> Option<&mut Place> {
        let of = (u64::from(client) + 1) << 32 | u64::from(key);
        let place = self.places.get_mut(mix(of) as usize % PLACES)?;
        if place.of != of {
            *place = Place { of, ..Place::default() };
        }
        Some(place)
    }

    fn remember(&mut self, client: u32, known: Known, now: SimTime) {
        self.latest.extend_to(client as usize + 1, Default::default());
        let Some((latest, next)) = self.latest.get_mut(client as usize) else { return };
        let is_it = |(other, _): &(Known, SimTime)| other.key == known.key && other.content.version > 0;
        let place = latest.iter().position(is_it);
        latest[place.unwrap_or(usize::from(*next))] = (known, now);
        if place.is_none() {
            *next = (*next + 1) % CONTEXT as u8;
        }
    }
}
