//! The ordered store of one node: its committed rows, index entries, sequences and schema.

use crate::key::Key;
use crate::program::Schema;
use crate::value::{Row, bytes_of};
use immutable_chunkmap::map::Map;
use std::fmt;
use std::ops::{Bound, RangeInclusive};
use std::rc::Rc;

/// An ordered map whose clones share what they have in common, so that a snapshot or a checkpoint costs nothing.
pub type SharedMap<K, V> = Map<K, V, 32>;

/// What a key stands for.
#[derive(Clone, Debug)]
pub enum Content {
    Row(Row),
    /// An entry of a secondary index, with the key of its row.
    Pointer(Key),
    /// The last number that a sequence has given out.
    Counter(i64),
    Schema(Rc<dyn Schema>),
}

impl PartialEq for Content {
    fn eq(&self, other: &Content) -> bool {
        match (self, other) {
            (Content::Row(one), Content::Row(other)) => Rc::ptr_eq(one, other) || one == other,
            (Content::Pointer(one), Content::Pointer(other)) => one == other,
            (Content::Counter(one), Content::Counter(other)) => one == other,
            (Content::Schema(one), Content::Schema(other)) => one.version() == other.version(),
            _ => false,
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Stored {
    pub content: Content,
    /// The keyspace ID that places it on a shard. `None` if every shard has it.
    pub point: Option<u32>,
}

impl Stored {
    /// Returns whether it belongs to a shard that owns these keyspace IDs.
    pub fn is_within(&self, range: &RangeInclusive<u32>) -> bool {
        self.point.is_none_or(|point| range.contains(&point))
    }
}

/// One write, as a log carries it: the key and its after-image, or `None` for a delete.
#[derive(Clone, Debug, PartialEq)]
pub struct Change {
    pub key: Key,
    pub stored: Option<Stored>,
}

/// Bytes that a store adds to each row or index entry, for its header and version.
const HEADER_BYTES: u32 = 24;

fn bytes(key: &Key, stored: Option<&Stored>) -> u32 {
    let content = match stored.map(|stored| &stored.content) {
        Some(Content::Row(row)) => bytes_of(row),
        _ => key.bytes().len() as u32,
    };
    content.saturating_add(HEADER_BYTES)
}

impl Change {
    /// Returns the size of the change in a log or a message.
    pub fn bytes(&self) -> u32 {
        bytes(&self.key, self.stored.as_ref())
    }
}

#[derive(Clone, Default, PartialEq)]
pub struct Store {
    entries: SharedMap<Key, Stored>,
    bytes: u64,
}

impl fmt::Debug for Store {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "a store of {} bytes", self.bytes)
    }
}

impl Store {
    pub fn get(&self, key: &Key) -> Option<&Stored> {
        self.entries.get(key)
    }

    /// Returns the entries between two bounds, in key order.
    pub fn range<'s>(
        &'s self,
        from: Bound<&Key>,
        to: Bound<&Key>,
    ) -> impl DoubleEndedIterator<Item = (&'s Key, &'s Stored)> + use<'s> {
        self.entries.range((from.cloned(), to.cloned()))
    }

    pub fn iter(&self) -> impl Iterator<Item = (&Key, &Stored)> {
        self.entries.into_iter()
    }

    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    pub fn schema(&self) -> Option<Rc<dyn Schema>> {
        match &self.get(&Key::schema())?.content {
            Content::Schema(schema) => Some(Rc::clone(schema)),
            _ => None,
        }
    }

    /// Returns the last number of a sequence, or `None` if it has given out none.
    pub fn counter(&self, key: &Key) -> Option<i64> {
        if let Content::Counter(last) = self.get(key)?.content { Some(last) } else { None }
    }

    pub fn apply(&mut self, Change { key, stored }: &Change) {
        let before = match stored {
            Some(stored) => {
                self.bytes += u64::from(bytes(key, Some(stored)));
                self.entries.insert_cow(key.clone(), stored.clone())
            }
            None => self.entries.remove_cow(key),
        };
        self.bytes -= before.map_or(0, |before| u64::from(bytes(key, Some(&before))));
    }
}
