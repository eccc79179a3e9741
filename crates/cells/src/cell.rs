//! A cell: one value or its deletion, with the timestamp that decides between two writes.

use crate::summary::Summary;
use faultline_engine::random::{bytes_hash, mix};
use faultline_rows::value::Value;
use std::rc::Rc;

/// Bytes of a cell's timestamp and flags.
const HEADER_BYTES: u64 = 10;

/// A value with its serialized form, which breaks ties between equal timestamps.
#[derive(Clone, Debug)]
pub struct Datum {
    pub value: Value,
    pub bytes: Rc<[u8]>,
}

#[derive(Clone, Debug)]
pub struct Cell {
    /// The write's timestamp. It is usually a time in microseconds, but a client can choose any number.
    pub timestamp: i64,
    /// `None` for a tombstone.
    pub datum: Option<Datum>,
    /// The wall-clock time from which the cell counts as deleted: when a tombstone was written, or when a TTL ends.
    pub ends_us: Option<i64>,
    /// The id of the write, for the checkers. It decides nothing, and is zero if they do not follow the write.
    pub write: u64,
}

impl Cell {
    pub fn tombstone(timestamp: i64, now_us: i64) -> Cell {
        Cell { timestamp, datum: None, ends_us: Some(now_us), write: 0 }
    }

    /// Returns the value, unless the cell is a tombstone or has expired.
    pub fn value_at(&self, now_us: i64) -> Option<&Value> {
        let datum = self.datum.as_ref().filter(|_| self.ends_us.is_none_or(|end| now_us < end));
        datum.map(|datum| &datum.value)
    }

    /// Returns whether this cell replaces `other`. The later timestamp wins. In a tie a tombstone wins, then an
    /// expiring cell, then the later expiry, and then the greater bytes.
    pub(crate) fn supersedes(&self, other: &Cell) -> bool {
        self.rank() > other.rank()
    }

    fn rank(&self) -> (i64, bool, Option<i64>, &[u8]) {
        (self.timestamp, self.datum.is_none(), self.ends_us, self.bytes())
    }

    fn bytes(&self) -> &[u8] {
        self.datum.as_ref().map_or(&[], |datum| &datum.bytes)
    }

    pub(crate) fn has_ended_before(&self, time_us: i64) -> bool {
        self.ends_us.is_some_and(|end| end < time_us)
    }

    pub(crate) fn summary(&self) -> Summary {
        let (timestamp, is_tombstone, ends_us, bytes) = self.rank();
        let words = [timestamp as u64, is_tombstone.into(), ends_us.unwrap_or(-1) as u64];
        let digest = words.iter().fold(bytes_hash(bytes), |hash, word| mix(hash ^ word));
        Summary { digest, bytes: HEADER_BYTES + bytes.len() as u64 }
    }
}
