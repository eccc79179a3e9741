//! Siblings: the concurrent versions of a row, with a version vector.
//!
//! Dynamo (SOSP 2007, section 4.4) gives a reader every version that no other version supersedes, with a
//! causal context. A write that returns this context replaces exactly the versions that its writer saw. Each
//! version has a dot, made of the coordinating actor and a sequence number (Preguiça, Baquero et al., "Dotted
//! Version Vectors", 2010), so two clients that write through one node create two siblings.
//!
//! ```text
//! put(context)  ─►  drop the versions whose dots are in the context, add one with the next dot
//! merge         ─►  keep versions that both sides have, or that the other side has not seen yet
//! ```
//!
//! A vector that grows beyond [`ACTORS_MAX`] forgets actors with no remaining version. No data is lost: at
//! worst, a replaced version returns as a sibling (Riak prunes its vector clocks with the same effect).

use faultline_engine::random::mix;
use faultline_workload::operation::Cell;
use faultline_workload::version_vector::{Actor, ENTRY_BYTES, VersionVector};

/// Maximum number of siblings in a row. A write that would exceed it is refused until a client merges the
/// siblings.
pub const SIBLINGS_MAX: usize = 32;
/// Maximum number of actors in a version vector before pruning.
pub const ACTORS_MAX: usize = 64;

/// One version of a row, identified by its dot (actor and sequence number).
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Sibling {
    pub actor: Actor,
    pub number: u32,
    pub cell: Cell,
}

/// The concurrent versions of one row at one replica.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Siblings {
    /// The versions, sorted by actor and sequence number.
    versions: Vec<Sibling>,
    seen: VersionVector,
}

impl Siblings {
    pub fn versions(&self) -> &[Sibling] {
        &self.versions
    }

    /// Returns the causal context that a reader passes back with its next write.
    pub fn seen(&self) -> &VersionVector {
        &self.seen
    }

    /// Replaces the versions covered by `context` with a new one. Returns false if too many siblings would
    /// remain. The dot's number must exceed all that the actor issued before, because a pruned vector may
    /// have forgotten the actor.
    pub fn put(&mut self, (actor, number): (Actor, u32), context: &VersionVector, cell: Cell) -> bool {
        let kept = self.versions.iter().filter(|version| !context.covers(version.actor, version.number));
        if kept.count() >= SIBLINGS_MAX {
            return false;
        }
        self.versions.retain(|version| !context.covers(version.actor, version.number));
        self.seen.merge(context);
        self.seen.see(actor, number);
        self.add(Sibling { actor, number, cell });
        self.prune();
        true
    }

    fn place(&self, version: &Sibling) -> Result<usize, usize> {
        let dot = |version: &Sibling| (version.actor, version.number);
        self.versions.binary_search_by(|other| dot(other).cmp(&dot(version)))
    }

    fn has(&self, version: &Sibling) -> bool {
        self.place(version).is_ok()
    }

    fn add(&mut self, version: Sibling) {
        if let Err(place) = self.place(&version) {
            self.versions.insert(place, version);
        }
    }

    /// Prunes an oversized version vector by forgetting actors with no remaining version.
    fn prune(&mut self) {
        let excess = self.seen.len().saturating_sub(ACTORS_MAX);
        let Siblings { versions, seen } = self;
        seen.forget(excess, |actor| versions.iter().any(|version| version.actor == actor));
    }

    /// Returns whether `other` has a version that is missing here, or has superseded a version that is still
    /// here.
    pub fn lacks(&self, other: &Siblings) -> bool {
        !self.seen.covers_all(&other.seen)
            || self
                .versions
                .iter()
                .any(|version| other.seen.covers(version.actor, version.number) && !other.has(version))
    }

    pub fn merge(&mut self, other: &Siblings) {
        let Siblings { versions, seen } = self;
        versions.retain(|version| !other.seen.covers(version.actor, version.number) || other.has(version));
        let new = other.versions.iter().filter(|version| !seen.covers(version.actor, version.number));
        let new: Vec<Sibling> = new.copied().collect();
        for version in new {
            self.add(version);
        }
        self.seen.merge(&other.seen);
        self.prune();
    }

    /// Returns the sibling version with the latest timestamp.
    pub fn newest(&self) -> Cell {
        let cells = self.versions.iter().map(|version| version.cell);
        cells.max_by_key(|cell| (cell.content.version, cell.content.value)).unwrap_or_default()
    }

    pub fn are_tombstones(&self) -> bool {
        self.versions.iter().all(|version| version.cell.is_tombstone())
    }

    pub fn hash(&self) -> u64 {
        let versions =
            self.versions.iter().map(|version| mix(version.actor ^ u64::from(version.number) << 1 ^ 1));
        let seen = self.seen.entries().map(|(actor, number)| mix(actor ^ u64::from(number) << 1));
        versions.chain(seen).fold(1, |hash, word| mix(hash ^ word))
    }

    pub fn bytes(&self) -> u32 {
        let versions = self.versions.iter().map(|version| version.cell.bytes + ENTRY_BYTES);
        versions.sum::<u32>() + self.seen.bytes()
    }
}
