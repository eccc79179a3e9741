//! Statements as PostgreSQL runs them (PostgreSQL 18 manual, 13.2).
//!
//! Every statement sees a snapshot: its own at read committed, that of the transaction's first statement above that. A write finds
//! its row in the snapshot, and waits for whoever has locked it. If the row has changed since the snapshot, read committed goes on
//! with the new version, and the higher levels fail: the first updater wins. There are no gap locks, and reads never wait.

use crate::ROWS_PER_PAGE;
use crate::locks::{Lock, Mode, Record, Span};
use crate::manager::{Isolation, Manager, Reply, Stop};
use crate::ssi::Target;
use crate::versions::{Timestamp, Version};
use faultline_workload::operation::{Cause, KeyId, OperationKind, Precondition, Request};
use faultline_workload::transaction::TransactionId;

/// The largest table, in pages, that the planner scans sequentially even for a single key (measured with
/// PostgreSQL 17).
const SCANNED_PAGES_MAX: u32 = 2;

impl Manager {
    /// Gives PostgreSQL's planner the size of the table, as `ANALYZE` does. At the serializable level, a scan locks the whole table.
    pub fn analyze(&mut self) {
        self.scans_table = self.index.records() <= SCANNED_PAGES_MAX * ROWS_PER_PAGE;
    }

    pub(crate) fn run_in_postgresql(&mut self, id: TransactionId, request: &Request) -> Result<Reply, Stop> {
        let (key, snapshot) = (request.key, self.snapshot(id));
        if self.isolation == Isolation::Serializable {
            self.ssi.begin(id, snapshot);
        }
        match (request.kind, request.precondition) {
            (OperationKind::Read, _) => Ok(Reply::Row(self.look_up(id, key, snapshot)?.cell)),
            (OperationKind::Range, _) => self.scan(id, request, snapshot),
            (OperationKind::ReadForUpdate, _) => Ok(Reply::Row(self.lock_visible(id, key, snapshot)?.cell)),
            (_, Precondition::RowExists) => {
                let row = self.lock_visible(id, key, snapshot)?;
                if !row.exists() {
                    return Ok(Reply::Unmatched(Cause::NoSuchRow, row.cell.content));
                }
                self.update(id, request)
            }
            (_, Precondition::RowIsAbsent) => self.insert(id, request, snapshot),
            (_, Precondition::None | Precondition::KeyIsNew | Precondition::Fenced) => {
                self.upsert(id, request, snapshot)
            }
        }
    }

    fn page_of(&self, key: KeyId) -> u32 {
        self.keys.rank(key) / ROWS_PER_PAGE
    }

    /// Returns the version of a key that a transaction's point lookup finds: its own write, or else its
    /// snapshot's version.
    fn visible(&self, id: TransactionId, key: KeyId, snapshot: Timestamp) -> Version {
        let own = self.versions.own(key, id).filter(|_| !self.transactions[&id].doubled.contains(&key));
        own.unwrap_or_else(|| self.versions.at(key, snapshot))
    }

    fn scan_if_small(&mut self, id: TransactionId) -> Result<(), Cause> {
        if self.scans_table { self.ssi.read_table(id) } else { Ok(()) }
    }

    /// Finds a row through the index.
    fn look_up(&mut self, id: TransactionId, key: KeyId, snapshot: Timestamp) -> Result<Version, Cause> {
        self.scan_if_small(id)?;
        self.ssi.lock(id, Target::IndexPage(self.page_of(key)));
        self.fetch(id, key, snapshot)
    }

    /// Reads a row, and reports the newer versions that the snapshot hides to serializable snapshot
    /// isolation.
    fn fetch(&mut self, id: TransactionId, key: KeyId, snapshot: Timestamp) -> Result<Version, Cause> {
        let row = self.visible(id, key, snapshot);
        if self.isolation != Isolation::Serializable || !self.index.contains(self.keys.rank(key)) {
            return Ok(row);
        }
        self.ssi.check_doomed(id)?;
        // The walk along a row's update chain stops at the visible version, so it meets only that version's
        // direct successor.
        let mut is_met = true;
        let mut is_along_visible = self.versions.at(key, snapshot).exists();
        for hidden in self.versions.after(key, snapshot).chain(self.versions.uncommitted(key).copied()) {
            is_along_visible &= !hidden.is_inserted;
            if std::mem::take(&mut is_met) || !is_along_visible {
                self.ssi.read_before(id, hidden.writer)?;
            }
        }
        if row.exists() && (row.writer != id || row.committed != 0) {
            self.ssi.lock(id, Target::Tuple { page: self.page_of(key), key, committed: row.committed });
        }
        Ok(row)
    }

    fn scan(&mut self, id: TransactionId, request: &Request, snapshot: Timestamp) -> Result<Reply, Stop> {
        self.scan_if_small(id)?;
        for page in self.page_of(request.key)..=self.page_of(request.end) {
            self.ssi.lock(id, Target::IndexPage(page));
        }
        let mut rows = Vec::new();
        for key in self.records_between(request) {
            let doubled =
                self.versions.own(key, id).filter(|_| self.transactions[&id].doubled.contains(&key));
            let versions = [self.fetch(id, key, snapshot)?].into_iter().chain(doubled);
            rows.extend(versions.filter(Version::exists).map(|version| (key, version.cell)));
        }
        Ok(Reply::Rows(rows))
    }

    /// Locks the row that the snapshot shows, and returns its latest version. If there is no such row, nothing is locked.
    fn lock_visible(&mut self, id: TransactionId, key: KeyId, snapshot: Timestamp) -> Result<Version, Stop> {
        let row = if self.transaction(id).has_waited {
            self.visible(id, key, snapshot)
        } else {
            self.look_up(id, key, snapshot)?
        };
        let is_own = row.writer == id && row.committed == 0;
        if !row.exists() || is_own {
            return Ok(row);
        }
        if self.isolation >= Isolation::RepeatableRead && self.versions.latest(key).committed > snapshot {
            return Err(Cause::SerializationFailure.into());
        }
        if let Some(mut gone) =
            self.versions.after(key, snapshot).find(|later| later.is_inserted || !later.exists())
        {
            gone.cell.content.number = None;
            return Ok(gone);
        }
        self.lock_tuple(id, key)?;
        Ok(self.versions.latest(key))
    }

    /// Locks a row exclusively. On a conflict, the statement waits for the holder's whole transaction,
    /// without joining a lock queue.
    fn lock_tuple(&mut self, id: TransactionId, key: KeyId) -> Result<(), Stop> {
        let rank = self.keys.rank(key);
        if let Some(holder) = self.locks.queue(&Record::Key(rank)).iter().find(|lock| lock.owner != id) {
            return Err(Stop::Waits { on: Record::Key(rank), blocker: holder.owner });
        }
        self.locks.grant(&Record::Key(rank), Lock::new(id, Mode::Exclusive, Span::Record));
        Ok(())
    }

    fn update(&mut self, id: TransactionId, request: &Request) -> Result<Reply, Stop> {
        let (key, page) = (request.key, self.page_of(request.key));
        let replaced = self.versions.own(key, id).is_none().then(|| self.versions.latest(key).committed);
        if let Some(committed) = replaced {
            self.ssi.write(id, Target::Tuple { page, key, committed })?;
        }
        self.ssi.write(id, Target::HeapPage(page))?;
        self.ssi.write(id, Target::Table)?;
        self.write(id, request)
    }

    /// Inserts a row. The unique index ignores snapshots: the insert waits for any writer of the key, and
    /// then checks the latest version.
    fn insert(&mut self, id: TransactionId, request: &Request, snapshot: Timestamp) -> Result<Reply, Stop> {
        let key = request.key;
        self.ssi.check_doomed(id)?;
        let written = self.versions.uncommitted(key).map(|version| version.writer);
        if let Some(blocker) = written.filter(|writer| *writer != id) {
            return Err(Stop::Waits { on: Record::Key(self.keys.rank(key)), blocker });
        }
        self.ssi.write(id, Target::IndexPage(self.page_of(key)))?;
        self.ssi.write(id, Target::Table)?;
        if self.versions.current(key).exists() {
            return Err(Cause::DuplicateKey.into());
        }
        let sees_deleted = written.is_none() && self.versions.at(key, snapshot).exists();
        if sees_deleted && self.isolation >= Isolation::RepeatableRead {
            self.transaction(id).doubled.push(key);
        }
        self.lock_tuple(id, key)?;
        self.write(id, request)
    }

    /// Runs an upsert, as `INSERT … ON CONFLICT DO UPDATE` does.
    fn upsert(&mut self, id: TransactionId, request: &Request, snapshot: Timestamp) -> Result<Reply, Stop> {
        let key = request.key;
        self.lock_tuple(id, key)?;
        if !self.versions.current(key).exists() {
            return self.insert(id, request, snapshot);
        }
        if self.isolation >= Isolation::RepeatableRead && self.versions.current(key).committed > snapshot {
            return Err(Cause::SerializationFailure.into());
        }
        self.update(id, request)
    }
}
