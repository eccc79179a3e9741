//! Deterministic choices for wires that carry only a share of the requests.
//!
//! A choice is a hash of the request's identity. So a retry or a redelivery takes the same way as the first attempt, and the
//! write ledger can tell which way a write has to take.

use super::operation::DERIVED;
use faultline_engine::random::mix;

/// A uniform number in `0..1` for a request. Different salts give independent numbers.
fn draw(identity: u64, salt: u64) -> f64 {
    (mix((identity & !DERIVED) ^ mix(salt)) >> 11) as f64 / (1_u64 << 53) as f64
}

/// A share of all requests or events.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Sample {
    share: f64,
    salt: u64,
}

impl Sample {
    pub const ALL: Sample = Sample { share: 1.0, salt: 0 };

    /// Samples with different salts are independent.
    pub fn new(share: f64, salt: u64) -> Sample {
        Sample { share, salt }
    }

    pub fn is_all(self) -> bool {
        self.share >= 1.0
    }

    /// `identity` is the [`value`](super::operation::Request::value) of a request.
    #[inline]
    pub fn contains(self, identity: u64) -> bool {
        self.is_all() || draw(identity, self.salt) < self.share
    }

    /// An identity for the event that follows from a sampled one. It is marked as [`DERIVED`].
    pub fn successor(self, identity: u64) -> u64 {
        mix(identity ^ mix(!self.salt)) | DERIVED
    }
}

/// Weighted routing: some wires of a part take a stated share of its requests, and the others take the rest.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Split {
    /// By target: the number of its wire and that wire's share, if it states one. Empty if no wire does.
    targets: Vec<Option<(u16, f64)>>,
    salt: u64,
}

impl Split {
    /// The targets of one wire have to be adjacent.
    pub fn new(targets: Vec<Option<(u16, f64)>>, salt: u64) -> Split {
        if targets.iter().all(Option::is_none) { Split::default() } else { Split { targets, salt } }
    }

    pub fn is_empty(&self) -> bool {
        self.targets.is_empty()
    }

    /// The wire of a target, if that states a share.
    #[inline]
    pub fn wire_of(&self, target: usize) -> Option<u16> {
        self.targets.get(target).copied().flatten().map(|(wire, _)| wire)
    }

    /// The wire that a request takes to one of `candidates`, or `None` for the wires without a share.
    #[inline]
    pub fn choose(&self, identity: u64, candidates: impl Iterator<Item = usize>) -> Option<u16> {
        if self.is_empty() { None } else { self.choose_at(draw(identity, self.salt), candidates) }
    }

    /// The same for a uniform number in `0..1`. If every candidate has a share, the shares are scaled to add up to one.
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
