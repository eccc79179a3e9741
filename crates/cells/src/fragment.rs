//! A fragment: any part of a ring's data. Writes, stored data and replies to reads all have this form.

use crate::partition::Partition;
use crate::selection::Selection;
use crate::statement::{Retention, Schema};
use crate::summary::Summary;
use faultline_engine::random::{bytes_hash, mix};
use faultline_rows::store::SharedMap;
use std::rc::Rc;

/// Identifies a table. An id is never used again, and `TRUNCATE` gives the table a new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TableId(pub u32);

/// Identifies a partition. The partitions of a table sort by token.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PartitionKey {
    pub table: TableId,
    pub token: i64,
    /// The serialized values of the key's columns.
    pub bytes: Rc<[u8]>,
}

/// The size that a schema counts for on a disk or a wire. Illustrative.
const SCHEMA_BYTES: u64 = 1_000;

/// Some partitions, or the schema. Clones share their memory.
#[derive(Clone, Debug, Default)]
pub struct Fragment {
    partitions: SharedMap<PartitionKey, Partition>,
    summary: Summary,
    /// The later version wins a merge. Schema changes are ordered by consensus, so equal versions are equal.
    schema: Option<Rc<dyn Schema>>,
    /// The wall-clock time of the latest write, from which a hint's age is measured. It is no part of the digest.
    pub written_us: i64,
}

/// Compares digests, as replicas do.
impl PartialEq for Fragment {
    fn eq(&self, other: &Fragment) -> bool {
        self.digest() == other.digest()
    }
}

impl Fragment {
    pub fn of_schema(schema: Rc<dyn Schema>) -> Fragment {
        Fragment { schema: Some(schema), ..Fragment::default() }
    }

    pub fn schema(&self) -> Option<&Rc<dyn Schema>> {
        self.schema.as_ref()
    }

    /// Returns the schema's version, or zero if the fragment has no schema.
    pub fn schema_version(&self) -> u64 {
        self.schema.as_ref().map_or(0, |schema| schema.version())
    }

    pub fn is_empty(&self) -> bool {
        self.partitions.len() == 0 && self.schema.is_none()
    }

    /// Returns a hash of every cell and tombstone. It is zero for an empty fragment.
    pub fn digest(&self) -> u64 {
        self.summary.digest ^ self.schema.as_ref().map_or(0, |schema| mix(schema.version()))
    }

    pub fn bytes(&self) -> u32 {
        let bytes = self.summary.bytes + if self.schema.is_some() { SCHEMA_BYTES } else { 0 };
        // Callers add headers to this size.
        bytes.min(1 << 30) as u32
    }

    /// Returns the number of rows. A partition without rows counts as one.
    pub fn rows(&self) -> u64 {
        self.partitions().map(|(_, partition)| partition.row_count().max(1) as u64).sum()
    }

    pub fn partition(&self, key: &PartitionKey) -> Option<&Partition> {
        self.partitions.get(key)
    }

    /// Returns the partitions, by table and token.
    pub fn partitions(&self) -> impl Iterator<Item = (&PartitionKey, &Partition)> {
        self.partitions.into_iter()
    }

    /// Merges one partition into this fragment.
    pub fn write(&mut self, key: &PartitionKey, partition: &Partition) {
        let merged = self.partition(key).map(|own| {
            let mut merged = own.clone();
            merged.merge(partition);
            merged
        });
        self.replace(key, merged.unwrap_or_else(|| partition.clone()));
    }

    fn replace(&mut self, key: &PartitionKey, partition: Partition) {
        let key_hash = bytes_hash(&key.bytes) ^ u64::from(key.table.0);
        let summary_of = |partition: &Partition| partition.summary().under(key_hash, key.bytes.len());
        let (old, new) = (self.partition(key).map(summary_of).unwrap_or_default(), summary_of(&partition));
        self.summary = self.summary.minus(old).plus(new);
        if new.bytes == 0 {
            self.partitions.remove_cow(key);
        } else if new != old {
            self.partitions.insert_cow(key.clone(), partition);
        }
    }

    pub fn merge(&mut self, other: &Fragment) {
        self.written_us = self.written_us.max(other.written_us);
        if other.schema_version() > self.schema_version() {
            self.schema.clone_from(&other.schema);
        }
        if self.summary != other.summary {
            other.partitions().for_each(|(key, partition)| self.write(key, partition));
        }
    }

    /// Returns whether merging `other` would change this fragment.
    pub fn lacks(&self, other: &Fragment) -> bool {
        let mut merged = self.clone();
        merged.merge(other);
        merged != *self
    }

    /// Merges the selected part of this fragment into `reply`.
    pub fn select_into(&self, selection: &Selection, reply: &mut Fragment) {
        match selection {
            Selection::Partition { key, spans } => {
                if let Some(partition) = self.partition(key) {
                    reply.write(key, &partition.slice(spans));
                }
            }
            Selection::Tokens { table, tokens, spans } => {
                let first = PartitionKey { table: *table, token: *tokens.start(), bytes: Rc::default() };
                let rest = self.partitions.range(first..);
                for (key, partition) in
                    rest.take_while(|(key, _)| key.table == *table && key.token <= *tokens.end())
                {
                    reply.write(key, &partition.slice(spans));
                }
            }
            Selection::Schema => {
                reply.merge(&Fragment { schema: self.schema.clone(), ..Fragment::default() })
            }
        }
    }

    /// Drops the data of dropped tables, and the tombstones and expired cells whose grace period is over. A replica
    /// that has missed such a delete can then bring the data back.
    pub fn purge(&mut self, schema: &dyn Schema, now_us: i64, default_grace_us: i64) {
        for (key, partition) in self.clone().partitions() {
            let mut purged = partition.clone();
            match schema.retention(key.table) {
                Retention::Dropped => purged = Partition::default(),
                Retention::Grace(grace_us) => purged.purge(now_us - grace_us.unwrap_or(default_grace_us)),
                Retention::Unknown => {}
            }
            self.replace(key, purged);
        }
    }
}
