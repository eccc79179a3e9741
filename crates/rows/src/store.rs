//! The ordered store of one node: its committed rows, index entries, sequences and schema.

use crate::key::{IndexId, Key, checksum, encode_binary};
use crate::program::Schema;
use crate::value::{Row, bytes_of};
use immutable_chunkmap::map::Map;
use std::fmt;
use std::ops::{Bound, RangeInclusive};
use std::rc::Rc;

/// An ordered map whose clones share what they have in common, so that a snapshot or a checkpoint costs nothing.
/// Even one entry takes the memory of a whole chunk.
pub type SharedMap<K, V, const CHUNK: usize = 32> = Map<K, V, CHUNK>;

/// What a key stands for.
#[derive(Clone, Debug)]
pub enum Content {
    Row(Row),
    /// An entry of a secondary index, with the key of its row.
    Pointer(Key),
    /// The last number that a sequence has given out.
    Counter(i64),
    Schema(Rc<dyn Schema>),
    Mark(Mark),
}

/// The identity of a row's last write, for the checkers. It is stored like an index entry, so it goes wherever the row
/// goes. It outlasts a delete, and takes no space.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Mark {
    /// The number by which observers know the row. The primary sets it when the transaction ends.
    pub row: u32,
    /// The id of the transaction, or of the statement outside of one.
    pub write: u64,
    /// The commit's position in the shard's log. Zero until then.
    pub version: u64,
    pub is_delete: bool,
    /// The handle of the rows that the commit has changed, if change data capture needs them.
    pub event: u32,
}

impl PartialEq for Content {
    fn eq(&self, other: &Content) -> bool {
        match (self, other) {
            (Content::Row(one), Content::Row(other)) => Rc::ptr_eq(one, other) || one == other,
            (Content::Pointer(one), Content::Pointer(other)) => one == other,
            (Content::Counter(one), Content::Counter(other)) => one == other,
            (Content::Schema(one), Content::Schema(other)) => one.version() == other.version(),
            (Content::Mark(one), Content::Mark(other)) => one == other,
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
            Content::Row(row) => row.iter().for_each(|value| encode_binary(value, &mut bytes)),
            Content::Pointer(_) => {}
            Content::Mark(mark) => bytes.extend(mark.write.to_be_bytes()),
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
pub const HEADER_BYTES: u32 = 24;

fn bytes(key: &Key, content: Option<&Content>) -> u32 {
    let content = match content {
        Some(Content::Row(row)) => bytes_of(row),
        Some(Content::Mark(_)) => return 0,
        _ => key.bytes().len() as u32,
    };
    content.saturating_add(HEADER_BYTES)
}

impl Change {
    pub fn write(key: &Key, stored: &Stored) -> Change {
        Change { key: key.clone(), content: Some(stored.content.clone()), point: stored.point }
    }

    pub fn mark(&self) -> Option<Mark> {
        if let Some(Content::Mark(mark)) = self.content { Some(mark) } else { None }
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

    /// Returns a row by its key, or by that of one of its index entries.
    pub fn row(&self, key: &Key) -> Option<&Row> {
        match &self.get(key)?.content {
            Content::Row(row) => Some(row),
            Content::Pointer(key) => self.row(key),
            _ => None,
        }
    }

    /// Returns a row of a table as [observers know it](Schema::as_declared).
    pub fn as_declared(&self, table: IndexId, row: &Row) -> Row {
        self.schema().map_or_else(|| Rc::clone(row), |schema| schema.as_declared(table, row))
    }

    pub fn mark(&self, key: &Key) -> Option<Mark> {
        if let Content::Mark(mark) = self.get(key)?.content { Some(mark) } else { None }
    }

    /// Returns the entries of one index, in key order.
    pub fn entries_of(&self, index: IndexId) -> impl Iterator<Item = (&Key, &Stored)> {
        self.range(Bound::Included(&index.start()), Bound::Excluded(&index.end()))
    }

    /// Adds entries whose keys the store does not have yet.
    pub fn add_all(&mut self, all: Vec<(Key, Stored)>) {
        self.bytes += all.iter().map(|(key, own)| u64::from(bytes(key, Some(&own.content)))).sum::<u64>();
        self.entries = self.entries.insert_many(all);
    }

    /// Returns the entries that a shard with these keyspace IDs has.
    pub fn within(&self, range: &RangeInclusive<u32>) -> Store {
        if *range == (0..=u32::MAX) {
            return self.clone();
        }
        let (mut store, own) = (Store::default(), self.iter().filter(|(_, stored)| stored.is_within(range)));
        store.add_all(own.map(|(key, stored)| (key.clone(), stored.clone())).collect());
        store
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
