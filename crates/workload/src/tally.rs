//! The value of a counting row: a count, the last log offset included, and the version of the code that
//! counted.
//!
//! The three fields are packed into one number so that the greater tally is the later one: code version
//! first, then count, then offset. Recounting the same log with the same code gives the same tallies, so
//! keeping the greater one (`UPDATE … SET … WHERE tally < ?`, or a write with its own timestamp) is
//! idempotent.

/// Bit widths of the log offset and the count in the packed value of a counting row.
const LAST_BITS: u32 = 28;
const COUNT_BITS: u32 = 30;

/// Maximum log offset, count and code version in the packed value of a counting row.
pub const LAST_MAX: u64 = (1 << LAST_BITS) - 1;
pub const COUNT_MAX: u64 = (1 << COUNT_BITS) - 1;
pub const CODE_MAX: u64 = (1 << CODE_BITS) - 1;

/// Flag in a counting row's code version, set by code that writes rows with an additional field.
const FIELD: u64 = 1 << (CODE_BITS - 1);
const CODE_BITS: u32 = 64 - LAST_BITS - COUNT_BITS;

/// The code version that marks a count as moved to cold storage; it sorts above all others.
const ARCHIVED: u64 = CODE_MAX;

/// A count packed with the version of the code that counted and the last log offset included.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Tally(pub u64);

impl Tally {
    /// Packs a code version, a count and a log offset into one number.
    ///
    /// # Panics
    /// If a field exceeds its bit width; runs are too short for that to happen.
    pub fn new(code: u64, count: u64, last: u64) -> Tally {
        assert!(code <= CODE_MAX && count <= COUNT_MAX && last <= LAST_MAX, "a tally out of bounds");
        Tally(code << (LAST_BITS + COUNT_BITS) | count << LAST_BITS | last)
    }

    /// Returns the version of the code that produced the count.
    pub fn code(self) -> u64 {
        self.0 >> (LAST_BITS + COUNT_BITS)
    }

    /// Returns the code version with the flag for an additional row field set.
    pub fn with_field(code: u64) -> u64 {
        code | FIELD
    }

    /// Returns whether the row was written with the additional field of a newer schema.
    pub fn has_field(self) -> bool {
        self.code() & FIELD != 0 && !self.is_archived()
    }

    /// Returns the placeholder left in a row whose count has moved to cold storage.
    pub fn archived() -> Tally {
        Tally::new(ARCHIVED, 0, 0)
    }

    /// Returns whether the row's count has moved to cold storage. The row then counts only later events.
    pub fn is_archived(self) -> bool {
        self.code() == ARCHIVED
    }

    pub fn count(self) -> u64 {
        self.0 >> LAST_BITS & COUNT_MAX
    }

    /// Returns the log offset of the last event included in the count.
    pub fn last(self) -> u64 {
        self.0 & LAST_MAX
    }

    /// Adds two packed counts: sums the counts, and keeps the higher code version and log offset.
    pub fn plus(self, other: Tally) -> Tally {
        let count = (self.count() + other.count()).min(COUNT_MAX);
        Tally::new(self.code().max(other.code()), count, self.last().max(other.last()))
    }
}
