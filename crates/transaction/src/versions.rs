//! Row versions (MVCC): the latest committed version of each row, older ones while a snapshot needs them, and at most one that is
//! not committed.

use faultline_engine::Sparse;
use faultline_workload::operation::{Cell, KeyId};
use faultline_workload::transaction::TransactionId;
use std::collections::{BTreeMap, VecDeque};

/// A logical time that counts prepares and commits. A snapshot is a timestamp, and sees all commits up to it.
pub(crate) type Timestamp = u64;

#[derive(Clone, Copy, Default)]
pub(crate) struct Version {
    /// The row's content; its number is `None` for a deleted row.
    pub cell: Cell,
    pub writer: TransactionId,
    /// The commit timestamp; zero for an uncommitted version or an initial row.
    pub committed: Timestamp,
    /// Whether the version was created by an insert rather than by updating the previous version.
    pub is_inserted: bool,
}

impl Version {
    pub fn exists(&self) -> bool {
        self.cell.content.number.is_some()
    }
}

#[derive(Clone, Default)]
pub(crate) struct Versions {
    latest: Sparse<Version>,
    /// Each row's replaced versions, oldest first.
    older: BTreeMap<KeyId, VecDeque<Version>>,
    /// The time and key of each version replacement, oldest first, which is the purge order.
    replaced: VecDeque<(Timestamp, KeyId)>,
    uncommitted: BTreeMap<KeyId, Version>,
}

impl Versions {
    pub fn load(&mut self, key: KeyId, cell: Cell) {
        *self.latest.entry(key) = Version { cell, ..Version::default() };
    }

    pub fn latest(&self, key: KeyId) -> Version {
        self.latest.value(key)
    }

    pub fn uncommitted(&self, key: KeyId) -> Option<&Version> {
        self.uncommitted.get(&key)
    }

    /// Returns a row's newest version, committed or not.
    pub fn current(&self, key: KeyId) -> Version {
        self.uncommitted(key).copied().unwrap_or_else(|| self.latest(key))
    }

    /// Returns a row's retained committed versions, oldest first.
    pub fn committed(&self, key: KeyId) -> impl DoubleEndedIterator<Item = Version> + '_ {
        self.older.get(&key).into_iter().flatten().copied().chain([self.latest(key)])
    }

    /// Returns the committed version of a row that a snapshot sees.
    pub fn at(&self, key: KeyId, snapshot: Timestamp) -> Version {
        self.committed(key).rfind(|version| version.committed <= snapshot).unwrap_or_default()
    }

    /// Returns the versions of a row that were committed after a snapshot, oldest first.
    pub fn after(&self, key: KeyId, snapshot: Timestamp) -> impl Iterator<Item = Version> + '_ {
        self.committed(key).filter(move |version| version.committed > snapshot)
    }

    /// Returns a transaction's own uncommitted version of a row, if any.
    pub fn own(&self, key: KeyId, id: TransactionId) -> Option<Version> {
        self.uncommitted(key).filter(|version| version.writer == id).copied()
    }

    /// Stores a row's uncommitted version. The writer must hold the row's exclusive lock.
    pub fn write(&mut self, key: KeyId, version: Version) {
        let replaced = self.uncommitted.insert(key, version);
        assert!(
            replaced.is_none_or(|replaced| replaced.writer == version.writer),
            "a row has one writer at a time"
        );
    }

    pub fn take_uncommitted(&mut self, key: KeyId) -> Option<Version> {
        self.uncommitted.remove(&key)
    }

    pub fn commit(&mut self, key: KeyId, version: Version) {
        let replaced = std::mem::replace(self.latest.entry(key), version);
        self.older.entry(key).or_default().push_back(replaced);
        self.replaced.push_back((version.committed, key));
    }

    /// Drops the versions that no snapshot from `oldest` on can see.
    pub fn purge(&mut self, oldest: Timestamp) {
        while let Some((_, key)) = self.replaced.pop_front_if(|(at, _)| *at <= oldest) {
            let older = self.older.get_mut(&key).expect("a replaced version is kept until it is purged");
            older.pop_front();
            if older.is_empty() {
                self.older.remove(&key);
            }
        }
    }

    /// Returns the number of old versions that are kept only for snapshots.
    pub fn old(&self) -> usize {
        self.replaced.len()
    }
}
