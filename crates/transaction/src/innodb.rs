//! Statements as MySQL's InnoDB runs them (MySQL 8.4 manual, 17.7.2 and 17.7.3).
//!
//! A plain read takes no lock and sees a snapshot: a new one for each statement at read committed, that of the transaction's first
//! read at repeatable read. Writes and locking reads ignore the snapshot. They lock the record and see its latest version, which
//! is why repeatable read loses updates. From repeatable read on, they also lock the gap where they find no row. Serializable
//! makes every read a locking read.

use crate::index::{Rank, SUPREMUM};
use crate::locks::{Lock, Mode, Record, Span};
use crate::manager::{Engine, Isolation, Manager, Reply, Stop};
use faultline_workload::operation::{Cause, Cell, KeyId, OperationKind, Precondition, Request};
use faultline_workload::transaction::TransactionId;

impl Manager {
    pub(crate) fn run_in_innodb(&mut self, id: TransactionId, request: &Request) -> Result<Reply, Stop> {
        let key = request.key;
        let locks_reads = self.isolation == Isolation::Serializable && !self.transaction(id).is_autocommit;
        match request.kind {
            OperationKind::Read if locks_reads => self.lock_row(id, key, Mode::Shared).map(Reply::Row),
            OperationKind::Read => Ok(Reply::Row(self.consistent_read(id, key))),
            OperationKind::ReadForUpdate => self.lock_row(id, key, Mode::Exclusive).map(Reply::Row),
            OperationKind::Range if locks_reads => {
                self.lock_range(id, request)?;
                Ok(self.rows_between(request, &mut |manager, key| manager.versions.current(key).cell))
            }
            OperationKind::Range => {
                self.snapshot(id);
                Ok(self.rows_between(request, &mut |manager, key| manager.consistent_read(id, key)))
            }
            _ => {
                match request.precondition {
                    Precondition::RowExists => drop(self.lock_row(id, key, Mode::Exclusive)?),
                    Precondition::RowIsAbsent => self.lock_for_insert(id, key, Mode::Shared)?,
                    Precondition::None | Precondition::KeyIsNew | Precondition::Fenced => {
                        self.lock_for_insert(id, key, Mode::Exclusive)?
                    }
                }
                self.write(id, request)
            }
        }
    }

    /// Returns the keys in the request's range that have an index record.
    pub(crate) fn records_between(&self, request: &Request) -> Vec<KeyId> {
        let first = self.index.seek(self.keys.rank(request.key));
        let ranks = std::iter::successors(Some(first), |rank| Some(self.index.seek(rank.checked_add(1)?)));
        let last = self.keys.rank(request.end);
        ranks.take_while(|rank| *rank <= last).map(|rank| self.keys.order()[rank as usize]).collect()
    }

    fn rows_between(
        &mut self,
        request: &Request,
        read: &mut dyn FnMut(&mut Manager, KeyId) -> Cell,
    ) -> Reply {
        let rows = self.records_between(request).into_iter().map(|key| (key, read(self, key)));
        Reply::Rows(rows.filter(|(_, cell)| cell.content.number.is_some()).collect())
    }

    fn consistent_read(&mut self, id: TransactionId, key: KeyId) -> Cell {
        if self.isolation == Isolation::ReadUncommitted {
            return self.versions.current(key).cell;
        }
        let snapshot = self.snapshot(id);
        self.versions.own(key, id).unwrap_or_else(|| self.versions.at(key, snapshot)).cell
    }

    fn locks_gaps(&self) -> bool {
        self.isolation >= Isolation::RepeatableRead
    }

    /// Returns whether a lock is inherited as a gap lock when its record leaves the index. Duplicate-key
    /// checks need that at every isolation level.
    pub(crate) fn keeps_gap(&self, lock: &Lock) -> bool {
        let owner = &self.transactions[&lock.owner];
        let is_inserting =
            owner.statement.is_some_and(|request| request.precondition == Precondition::RowIsAbsent)
                || owner.program.as_ref().is_some_and(|running| running.is_inserting);
        self.engine == Engine::MySql
            && lock.span != Span::InsertIntention
            && (owner.isolation >= Some(Isolation::RepeatableRead) || is_inserting)
    }

    /// Locks a row, or the gap where it would be, and returns its latest version.
    fn lock_row(&mut self, id: TransactionId, key: KeyId, mode: Mode) -> Result<Cell, Stop> {
        self.lock_table(id, mode);
        let rank = self.keys.rank(key);
        if self.index.contains(rank) {
            let lock = Lock::new(id, mode, Span::Record);
            self.make_explicit(rank);
            let was_held = self.locks.holds(&Record::Key(rank), lock);
            self.lock(rank, lock)?;
            // Below repeatable read, a row that does not match is not kept locked.
            if !self.locks_gaps() && !was_held && !self.versions.current(key).exists() {
                self.locks.release(&Record::Key(rank), id);
            }
        } else if self.locks_gaps() {
            self.lock(self.index.seek(rank), Lock::new(id, mode, Span::Gap))?;
        }
        Ok(self.versions.current(key).cell)
    }

    /// Takes shared next-key locks on a range, skipping the gaps that lie wholly outside it.
    fn lock_range(&mut self, id: TransactionId, request: &Request) -> Result<(), Stop> {
        self.lock_table(id, Mode::Shared);
        let (first, last) = (self.keys.rank(request.key), self.keys.rank(request.end));
        for key in self.records_between(request) {
            let rank = self.keys.rank(key);
            self.lock(
                rank,
                Lock::new(id, Mode::Shared, if rank == first { Span::Record } else { Span::NextKey }),
            )?;
        }
        let next = self.index.seek(last + 1);
        if !self.index.contains(last) || next == SUPREMUM {
            self.lock(next, Lock::new(id, Mode::Shared, Span::Gap))?;
        }
        Ok(())
    }

    /// Takes the locks for an insert. The duplicate check locks in `mode`: shared for `INSERT`, exclusive for
    /// an upsert.
    fn lock_for_insert(&mut self, id: TransactionId, key: KeyId, mode: Mode) -> Result<(), Stop> {
        self.lock_table(id, Mode::Exclusive);
        let rank = self.keys.rank(key);
        if !self.index.contains(rank) {
            let next = self.index.seek(rank);
            let intention = Lock::new(id, Mode::Exclusive, Span::InsertIntention);
            self.locks
                .await_turn(&Record::Key(next), intention)
                .map_err(|blocker| Stop::Waits { on: Record::Key(next), blocker })?;
            self.locks.split_gap(&Record::Key(rank), &Record::Key(next));
            return Ok(());
        }
        self.lock(rank, Lock::new(id, mode, Span::Record))?;
        if mode == Mode::Shared && self.versions.current(key).exists() {
            return Err(Cause::DuplicateKey.into());
        }
        // Reuse the delete-marked record.
        let exclusive = Lock::new(id, Mode::Exclusive, Span::Record);
        if self.locks.holds(&Record::Key(rank), exclusive) {
            return Ok(());
        }
        self.locks
            .await_turn(&Record::Key(rank), exclusive)
            .map_err(|blocker| Stop::Waits { on: Record::Key(rank), blocker })
    }

    fn lock(&mut self, rank: Rank, lock: Lock) -> Result<(), Stop> {
        self.make_explicit(rank);
        self.locks
            .acquire(&Record::Key(rank), lock)
            .map_err(|blocker| Stop::Waits { on: Record::Key(rank), blocker })
    }

    /// Converts the implicit lock on an uncommitted record into an explicit lock of its writer, before
    /// another lock is requested.
    fn make_explicit(&mut self, rank: Rank) {
        let written = self.keys.order().get(rank as usize).and_then(|key| self.versions.uncommitted(*key));
        let lock = written.map(|version| Lock::new(version.writer, Mode::Exclusive, Span::Record));
        if let Some(lock) = lock.filter(|lock| !self.locks.holds(&Record::Key(rank), *lock)) {
            self.locks.grant(&Record::Key(rank), lock);
        }
    }

    /// Records an intention lock on the table. Such locks never conflict here, but add to the weight that
    /// selects a deadlock victim.
    pub(crate) fn lock_table(&mut self, id: TransactionId, mode: Mode) {
        let held = &mut self.transaction(id).table_locks;
        if held.iter().all(|other| *other < mode) {
            held.push(mode);
        }
    }
}
