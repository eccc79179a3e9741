//! The rows that a read asks a replica for.

use crate::fragment::{PartitionKey, TableId};
use std::ops::RangeInclusive;
use std::rc::Rc;

/// A range of clustering keys, from `start` up to but excluding `end`. No clustering key begins with `0xFF`, and that
/// byte never follows a whole column's bytes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Span {
    pub start: Vec<u8>,
    pub end: Vec<u8>,
}

impl Span {
    pub fn all() -> Span {
        Span::with_prefix(&[])
    }

    /// Returns the range of the keys whose first columns have these bytes.
    pub fn with_prefix(prefix: &[u8]) -> Span {
        Span { start: prefix.to_vec(), end: [prefix, &[0xff]].concat() }
    }

    pub fn contains(&self, key: &[u8]) -> bool {
        &self.start[..] <= key && key < &self.end[..]
    }

    pub fn intersection(&self, other: &Span) -> Option<Span> {
        let (start, end) = ((&self.start).max(&other.start), (&self.end).min(&other.end));
        (start < end).then(|| Span { start: start.clone(), end: end.clone() })
    }
}

#[derive(Clone, Debug)]
pub enum Selection {
    /// Some rows of one partition.
    Partition { key: PartitionKey, spans: Rc<[Span]> },
    /// Some rows of each partition in a range of tokens.
    Tokens { table: TableId, tokens: RangeInclusive<i64>, spans: Rc<[Span]> },
    /// The schema, which a schema change reads and replaces.
    Schema,
}
