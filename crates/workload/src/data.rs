//! Kinds of data: photos, accounts, payments.
//!
//! Every row is of one kind, by a hash of its number. So the most popular rows are of all kinds, and clients ask for the
//! same rows at the same moments whether or not rows have kinds.

use super::operation::KeyId;
use super::sums::{SumTable, subject_of};
use faultline_engine::random::mix;

/// Which kind of data each row is of.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Kinds {
    /// Where each kind ends among all hashes; the last one has the rest.
    ends: Vec<u32>,
    /// The first key of a script, and the kind of each of its keys.
    scripted: (KeyId, Vec<usize>),
    /// A row of sums is of the kind of its subject.
    sums: Vec<SumTable>,
}

/// Keeps kinds apart from the letters that keys begin with, which come from their numbers too.
const SALT: u64 = 0xDA7A << 32;
const HASHES: f64 = 4_294_967_296.0;

impl Kinds {
    /// By the parts of the rows that they have. Without any, all rows are of one kind.
    pub fn new(shares: &[f64]) -> Kinds {
        let all: f64 = shares.iter().sum();
        let mut sum = 0.0;
        let end = |share: &f64| {
            sum += share;
            (sum / all * HASHES) as u32
        };
        Kinds {
            ends: shares.iter().take(shares.len().saturating_sub(1)).map(end).collect(),
            ..Kinds::default()
        }
    }

    /// The same, where the keys from `first` on are of the kinds that a script says.
    pub fn with_scripted(self, first: KeyId, kinds: Vec<usize>) -> Kinds {
        Kinds { scripted: (first, kinds), ..self }
    }

    /// The same, for a design that has these rows of sums.
    pub fn with_sums(self, sums: &[SumTable]) -> Kinds {
        Kinds { sums: sums.to_vec(), ..self }
    }

    /// The key whose events a row counts, if it is a row of sums.
    #[inline]
    pub fn subject_of(&self, key: KeyId) -> Option<KeyId> {
        subject_of(&self.sums, key)
    }

    /// The number of a row's kind.
    pub fn of(&self, key: KeyId) -> usize {
        if self.ends.is_empty() {
            return 0;
        }
        let (key, (first, kinds)) = (self.subject_of(key).unwrap_or(key), &self.scripted);
        if let Some(kind) = key.checked_sub(*first).and_then(|index| kinds.get(index as usize)) {
            return *kind;
        }
        let hash = (mix(u64::from(key) ^ SALT) >> 32) as u32;
        self.ends.partition_point(|end| *end <= hash)
    }

    /// The first row from `key` on, in a circle of so many, that is of one of these kinds; `key` if there is none.
    pub fn next_of(&self, kinds: Carried, key: KeyId, keys: u32) -> KeyId {
        (0..keys).map(|further| (key + further) % keys).find(|row| kinds.has(self.of(*row))).unwrap_or(key)
    }
}

/// Some kinds of data: those that go along a wire.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Carried(u32);

impl Carried {
    /// By their numbers.
    pub fn of(kinds: impl Iterator<Item = usize>) -> Carried {
        Carried(kinds.fold(0, |all, kind| all | 1 << kind))
    }

    pub fn has(self, kind: usize) -> bool {
        self.0 & 1 << kind != 0
    }

    /// Those that are not among others.
    pub fn without(self, others: Carried) -> Carried {
        Carried(self.0 & !others.0)
    }

    /// These and others.
    pub fn with(self, others: Carried) -> Carried {
        Carried(self.0 | others.0)
    }

    pub fn is_empty(self) -> bool {
        self.0 == 0
    }
}
