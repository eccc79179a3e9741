//! The ordered store of one node: its committed rows, index entries, sequences and schema.

use crate::key::{Key, checksum, encode};
use crate::program::Schema;
use crate::value::{Collation, Row, bytes_of};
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
    /// Returns a checksum, which is the same on every node that has the same content.
    pub fn digest(&self, key: &Key) -> u64 {
        let mut bytes = key.bytes().to_vec();
        match &self.content {
            Content::Row(row) => row.iter().for_each(|value| encode(value, Collation::Binary, &mut bytes)),
            Content::Pointer(_) => {}
            Content::Counter(last) => bytes.extend(last.to_be_bytes()),
            Content::Schema(schema) => bytes.extend(schema.version().to_be_bytes()),
        }
        checksum(&bytes)
    }

    /// Returns whether it belongs to a shard that owns these keyspace IDs.
    pub fn is_within(&self, range: &RangeInclusive<u32>) -> bool {
        self.point.is_none_or(|point| range.contains(&point))
    }
}

/// One write, as a log carries it.
#[derive(Clone, Debug, PartialEq)]
pub struct Change {
    pub key: Key,
    /// The after-image, or `None` for a delete.
    pub content: Option<Content>,
    /// See [`Stored::point`].
    pub point: Option<u32>,
}

/// Bytes that a store adds to each row or index entry, for its header and version.
const HEADER_BYTES: u32 = 24;

fn bytes(key: &Key, content: Option<&Content>) -> u32 {
    let content = match content {
        Some(Content::Row(row)) => bytes_of(row),
        _ => key.bytes().len() as u32,
    };
    content.saturating_add(HEADER_BYTES)
}

impl Change {
    pub fn write(key: &Key, stored: &Stored) -> Change {
        Change { key: key.clone(), content: Some(stored.content.clone()), point: stored.point }
    }

    /// Returns the size of the change in a log or a message.
    pub fn bytes(&self) -> u32 {
        bytes(&self.key, self.content.as_ref())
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

    pub fn apply(&mut self, Change { key, content, point }: &Change) {
        let before = match content {
            Some(content) => {
                self.bytes += u64::from(bytes(key, Some(content)));
                self.entries.insert_cow(key.clone(), Stored { content: content.clone(), point: *point })
            }
            None => self.entries.remove_cow(key),
        };
        self.bytes -= before.map_or(0, |before| u64::from(bytes(key, Some(&before.content))));
    }
}
