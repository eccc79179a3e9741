//! Kinds of data, such as photos, accounts and payments.
//!
//! A hash of the key assigns each row to one kind. The most popular rows therefore include all kinds, and
//! clients request the same keys at the same times whether or not kinds are defined.

use super::operation::KeyId;
use super::row_ids::RowIds;
use super::sums::{SumTable, subject_of};
use faultline_engine::random::mix;
use std::rc::Rc;

/// Maps each key to its kind of data.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Kinds {
    /// The exclusive upper bound of each kind's hash range; the last kind takes the rest.
    ends: Vec<u32>,
    /// The first scripted key, and the kind of data of each scripted key.
    scripted: (KeyId, Vec<usize>),
    /// The tables of aggregated counts. Each of their rows has the same kind of data as the key that it
    /// counts.
    sums: Vec<SumTable>,
    /// The design's tables, each of which has a kind of data.
    tables: Option<Rc<RowIds>>,
}

/// Hash salt that makes a key's kind independent of its name's first letter, which also comes from a hash of
/// the key.
const SALT: u64 = 0xDA7A << 32;
const HASHES: f64 = 4_294_967_296.0;

impl Kinds {
    /// Creates the mapping from each kind's relative share of the rows. With no shares, all rows are of one
    /// kind.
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

    /// Assigns explicit kinds of data to the scripted keys, which start at `first`.
    pub fn with_scripted(self, first: KeyId, kinds: Vec<usize>) -> Kinds {
        Kinds { scripted: (first, kinds), ..self }
    }

    /// Adds a design's tables of aggregated counts, so that each of their rows gets the kind of data of the
    /// key that it counts.
    pub fn with_sums(self, sums: &[SumTable]) -> Kinds {
        Kinds { sums: sums.to_vec(), ..self }
    }

    pub fn with_tables(self, keys: &super::keys::KeySpace) -> Kinds {
        Kinds { tables: keys.row_ids.clone(), ..self }
    }

    /// Takes the tables of another mapping.
    pub fn with_tables_of(self, other: &Kinds) -> Kinds {
        Kinds { tables: other.tables.clone(), ..self }
    }

    #[inline]
    pub fn tables(&self) -> Option<&RowIds> {
        self.tables.as_deref()
    }

    /// Returns the key whose events this row of aggregated counts is about, or `None` for an ordinary row.
    #[inline]
    pub fn subject_of(&self, key: KeyId) -> Option<KeyId> {
        subject_of(&self.sums, key)
    }

    /// Returns the number of kinds of data, which is at least 1.
    #[inline]
    pub fn count(&self) -> usize {
        self.ends.len() + 1
    }

    /// Returns the index of the kind of data that a key belongs to.
    pub fn of(&self, key: KeyId) -> usize {
        if self.ends.is_empty() {
            return 0;
        }
        let (key, (first, kinds)) = (self.subject_of(key).unwrap_or(key), &self.scripted);
        if let Some(kind) = key.checked_sub(*first).and_then(|index| kinds.get(index as usize)) {
            return *kind;
        }
        if let Some(tables) = &self.tables
            && let Some(table) = tables.table_of(key)
        {
            return tables
                .database
                .schema()
                .tables
                .get(table)
                .and_then(|own| own.kind)
                .unwrap_or(0)
                .min(self.ends.len());
        }
        let hash = (mix(u64::from(key) ^ SALT) >> 32) as u32;
        self.ends.partition_point(|end| *end <= hash)
    }

    /// Returns the first key from `key` on, wrapping at `keys`, whose kind is in `kinds`; `key` itself if
    /// there is none.
    pub fn next_of(&self, kinds: Carried, key: KeyId, keys: u32) -> KeyId {
        (0..keys).map(|further| (key + further) % keys).find(|row| kinds.has(self.of(*row))).unwrap_or(key)
    }
}

/// A bit set of kinds of data, such as those sent from one component to another.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Carried(u32);

impl Carried {
    /// Creates a set of kinds of data from their indices.
    pub fn of(kinds: impl Iterator<Item = usize>) -> Carried {
        Carried(kinds.fold(0, |all, kind| all | 1 << kind))
    }

    pub fn has(self, kind: usize) -> bool {
        self.0 & 1 << kind != 0
    }

    /// Returns the set difference: the kinds in `self` but not in `others`.
    pub fn without(self, others: Carried) -> Carried {
        Carried(self.0 & !others.0)
    }

    /// Returns the union of two sets of kinds.
    pub fn with(self, others: Carried) -> Carried {
        Carried(self.0 | others.0)
    }

    pub fn is_empty(self) -> bool {
        self.0 == 0
    }
}
