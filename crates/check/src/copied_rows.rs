//! Finds reads of index entries and copied columns that disagree with their source row.
//!
//! A global index or a denormalised column is written after its source row, by a write of its own. It is outdated from
//! the moment when the store has the source's write until it has the matching write of the copy. If that never comes,
//! or if two requests write source and copy in opposite orders, it stays wrong until the source is written again.
//!
//! Memory grows with the copies that were written, and with the writes of the last minute.

use faultline_engine::{SimDuration, SimTime};
use faultline_workload::operation::{DERIVED, KeyId, OperationId};
use std::collections::{BTreeMap, VecDeque};

/// How long after it was sent a write is still expected to be stored.
const EXPECTED_FOR: SimDuration = SimDuration::from_ms(60_000);

/// A copy's key, and the key of its source row. One row can hold copies of several.
type Link = (KeyId, KeyId);

/// A stored write, identified by the write of the source row that it is or repeats.
#[derive(Clone, Copy, Default)]
struct Stored {
    source: u64,
    version: u64,
}

#[derive(Clone, Copy, Default)]
struct State {
    source: Stored,
    copy: Stored,
    /// When the copy last began to differ from its source.
    since: SimTime,
    /// The source's last write, with its attempt, and when it was stored.
    last: (u64, SimTime),
}

#[derive(Clone, Default)]
pub struct CopiedRows {
    /// For each write that is not stored yet, the links that it is part of and the write of their source.
    expected: BTreeMap<(u64, Link), u64>,
    sent: VecDeque<(SimTime, (u64, Link))>,
    states: BTreeMap<Link, State>,
}

impl CopiedRows {
    /// Notes that a write of a copy repeats a write of its source row. Each is given by its id and its key.
    pub fn owes(&mut self, (source, source_key): (u64, KeyId), (by, key): (u64, KeyId), now: SimTime) {
        while let Some((_, old)) = self.sent.pop_front_if(|(at, _)| now.since(*at) > EXPECTED_FOR) {
            self.expected.remove(&old);
        }
        let (source, by) = (first_attempt(source), first_attempt(by));
        // Workers repeat a write that was stored long before.
        for write in [source, by].into_iter().skip(usize::from(by & DERIVED != 0)) {
            self.expected.insert((write, (key, source_key)), source);
            self.sent.push_back((now, (write, (key, source_key))));
        }
    }

    pub fn stored(&mut self, (id, key): (u64, KeyId), version: u64, now: SimTime) {
        let write = first_attempt(id);
        let links = (write, (0, 0))..=(write, (KeyId::MAX, KeyId::MAX));
        for ((_, link), source) in
            self.expected.extract_if(links, |(_, link), _| link.0 == key || link.1 == key)
        {
            let state = self.states.entry(link).or_default();
            if state.source.source == state.copy.source {
                state.since = now;
            }
            let own = if write == source { &mut state.source } else { &mut state.copy };
            if version >= own.version {
                *own = Stored { source, version };
                state.last = if write == source { (id, now) } else { state.last };
            }
        }
    }

    /// Returns for how long a copy had been outdated when a read of it began, or `None` if it was not.
    pub fn outdated_for(&self, key: KeyId, version: u64, invoked: SimTime) -> Option<SimDuration> {
        let states = self.states.range((key, 0)..=(key, KeyId::MAX)).map(|(_, state)| state);
        let is_outdated = |state: &&State| {
            state.since < invoked && (self.differs(key, state) || version < state.copy.version)
        };
        states.filter(is_outdated).map(|state| invoked.since(state.since)).max()
    }

    /// Returns whether a copy lacks its source's value. In a transaction or a batch, it can also be ahead.
    fn differs(&self, key: KeyId, state: &State) -> bool {
        let ahead = (state.copy.source, (key, 0))..=(state.copy.source, (key, KeyId::MAX));
        state.source.source != state.copy.source && self.expected.range(ahead).next().is_none()
    }

    /// Returns how many copies differ from a source that was last written before some time. Writes that are still
    /// on their way to workers do not count.
    pub fn wrong_since_before(&self, time: SimTime, is_on_its_way: impl Fn(u64) -> bool) -> u64 {
        let is_wrong = |((key, _), state): &(&Link, &State)| {
            state.last.1 < time && self.differs(*key, state) && !is_on_its_way(state.last.0)
        };
        self.states.iter().filter(is_wrong).count() as u64
    }
}

fn first_attempt(write: u64) -> u64 {
    OperationId(write).in_attempt(0).0
}
