//! Deterministic choices for wires that carry only a share of the requests.
//!
//! Each choice is a hash of the request's id. A retry or redelivery therefore takes the same path as the
//! first attempt, and the write ledger can predict the path of a write.

use super::operation::DERIVED;
use faultline_engine::random::mix;

/// Hashes a request id to a uniform number in `0..1`. Different salts give independent numbers.
fn draw(identity: u64, salt: u64) -> f64 {
    (mix((identity & !DERIVED) ^ mix(salt)) >> 11) as f64 / (1_u64 << 53) as f64
}

/// A deterministic sample: a fixed fraction of all requests or events.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Sample {
    share: f64,
    salt: u64,
}

impl Sample {
    pub const ALL: Sample = Sample { share: 1.0, salt: 0 };

    /// Creates a sample of the fraction `share`. Samples with different salts are independent.
    pub fn new(share: f64, salt: u64) -> Sample {
        Sample { share, salt }
    }

    pub fn is_all(self) -> bool {
        self.share >= 1.0
    }

    /// Returns whether a request is in the sample. `identity` is the request's
    /// [`value`](super::operation::Request::value).
    #[inline]
    pub fn contains(self, identity: u64) -> bool {
        self.is_all() || draw(identity, self.salt) < self.share
    }

    /// Derives the id of the follow-up event that a sampled event causes, marked as [`DERIVED`].
    pub fn successor(self, identity: u64) -> u64 {
        mix(identity ^ mix(!self.salt)) | DERIVED
    }
}

/// Weighted routing: some of a component's outgoing connections take a stated share of its requests, and the
/// others take the rest.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Split {
    /// For each target node, the index and traffic share of the design's connection to it; `None` if that has
    /// no share. Empty if no connection has one.
    targets: Vec<Option<(u16, f64)>>,
    salt: u64,
}

impl Split {
    /// Creates a weighted traffic split. Targets behind the same connection of the design must be adjacent in
    /// `targets`.
    pub fn new(targets: Vec<Option<(u16, f64)>>, salt: u64) -> Split {
        if targets.iter().all(Option::is_none) { Split::default() } else { Split { targets, salt } }
    }

    pub fn is_empty(&self) -> bool {
        self.targets.is_empty()
    }

    /// Returns the index of the design's connection to a target, or `None` if it has no explicit traffic
    /// share.
    #[inline]
    pub fn wire_of(&self, target: usize) -> Option<u16> {
        self.targets.get(target).copied().flatten().map(|(wire, _)| wire)
    }

    /// Chooses by traffic share which connection to `candidates` a request takes. `None` selects the
    /// connections without an explicit share.
    #[inline]
    pub fn choose(&self, identity: u64, candidates: impl Iterator<Item = usize>) -> Option<u16> {
        if self.is_empty() { None } else { self.choose_at(draw(identity, self.salt), candidates) }
    }

    /// Chooses a connection by traffic share, from a uniform number in `0..1`; `None` selects those without a
    /// share. If every candidate has a share, the shares are normalised to sum to one.
    pub fn choose_at(&self, drawn: f64, candidates: impl Iterator<Item = usize>) -> Option<u16> {
        let mut wires: Vec<Option<(u16, f64)>> = candidates.map(|target| self.targets[target]).collect();
        wires.dedup();
        let has_rest = wires.contains(&None);
        let mut left =
            drawn * if has_rest { 1.0 } else { wires.iter().flatten().map(|(_, share)| share).sum() };
        for (wire, share) in wires.iter().flatten() {
            if left < *share {
                return Some(*wire);
            }
            left -= share;
        }
        // Rounding can leave a remainder.
        wires.last().copied().flatten().filter(|_| !has_rest).map(|(wire, _)| wire)
    }
}
