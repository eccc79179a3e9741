//! The primary key index: which keys have a record, in key order.
//!
//! A record exists from the moment of its insert, committed or not. A deleted row keeps its record until it
//! is purged.

/// A key's position in the order of all keys.
pub(crate) type Rank = u32;

/// The pseudo-record after the index's last record. A lock on it covers the gap at the end of the index.
pub(crate) const SUPREMUM: Rank = Rank::MAX;

const BITS: u32 = u64::BITS;

/// The primary key index, as a bitmap with one bit per key rank.
#[derive(Clone)]
pub(crate) struct Index(Vec<u64>);

impl Index {
    pub fn new(keys: usize) -> Index {
        Index(vec![0; keys.div_ceil(BITS as usize)])
    }

    pub fn contains(&self, rank: Rank) -> bool {
        self.0[(rank / BITS) as usize] >> (rank % BITS) & 1 == 1
    }

    pub fn records(&self) -> u32 {
        self.0.iter().map(|bits| bits.count_ones()).sum()
    }

    pub fn insert(&mut self, rank: Rank) {
        self.0[(rank / BITS) as usize] |= 1 << (rank % BITS);
    }

    pub fn remove(&mut self, rank: Rank) {
        self.0[(rank / BITS) as usize] &= !(1 << (rank % BITS));
    }

    /// Returns the rank of the first record at or after `from`, or `SUPREMUM` if there is none.
    pub fn seek(&self, from: Rank) -> Rank {
        let mut mask = u64::MAX << (from % BITS);
        for (word, bits) in self.0.iter().enumerate().skip((from / BITS) as usize) {
            if bits & mask != 0 {
                return word as u32 * BITS + (bits & mask).trailing_zeros();
            }
            mask = u64::MAX;
        }
        SUPREMUM
    }
}
