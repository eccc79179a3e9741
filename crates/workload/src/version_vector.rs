//! Version vectors, which record how many updates of each actor have been seen.
//!
//! See Parker et al., "Detection of Mutual Inconsistency in Distributed Systems", 1983. A store that keeps
//! siblings returns a version vector with each read, and the client sends it back as the context of its write
//! (Dynamo, SOSP 2007, section 4.4).

/// Identifies a writer in a version vector: one incarnation of one node, so that a node that lost unsynced
/// writes never reuses a dot.
pub type Actor = u64;

/// The actor credited with the rows that exist at the start of a run. No node has this id.
pub const INITIAL_ACTOR: Actor = Actor::MAX;

/// A version vector: the number of updates seen from each actor, sorted by actor.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VersionVector(Vec<(Actor, u32)>);

impl VersionVector {
    pub fn seen(&self, actor: Actor) -> u32 {
        match self.0.binary_search_by_key(&actor, |entry| entry.0) {
            Ok(place) => self.0[place].1,
            Err(_) => 0,
        }
    }

    /// Returns whether the vector includes update `number` of `actor`.
    pub fn covers(&self, actor: Actor, number: u32) -> bool {
        number <= self.seen(actor)
    }

    pub fn see(&mut self, actor: Actor, number: u32) {
        match self.0.binary_search_by_key(&actor, |entry| entry.0) {
            Ok(place) => self.0[place].1 = self.0[place].1.max(number),
            Err(place) => self.0.insert(place, (actor, number)),
        }
    }

    pub fn merge(&mut self, other: &VersionVector) {
        for (actor, number) in &other.0 {
            self.see(*actor, *number);
        }
    }

    /// Returns whether this vector includes every update that `other` includes.
    pub fn covers_all(&self, other: &VersionVector) -> bool {
        other.0.iter().all(|(actor, number)| self.covers(*actor, *number))
    }

    /// Prunes the vector by removing up to `count` actors for which `is_wanted` is false, lowest id first.
    pub fn forget(&mut self, mut count: usize, is_wanted: impl Fn(Actor) -> bool) {
        self.0.retain(|(actor, _)| {
            let goes = count > 0 && !is_wanted(*actor);
            count -= usize::from(goes);
            !goes
        });
    }

    pub fn entries(&self) -> impl Iterator<Item = (Actor, u32)> + '_ {
        self.0.iter().copied()
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the vector's size in bytes, on the wire and on disk.
    pub fn bytes(&self) -> u32 {
        self.0.len() as u32 * ENTRY_BYTES
    }
}

/// Size in bytes of one version vector entry: an actor and a counter.
pub const ENTRY_BYTES: u32 = 12;
