//! The lock table: shared and exclusive locks on records and on the gaps before them (MySQL 8.4 manual, 17.7.1).
//!
//! Gap locks never conflict with each other. They only stop inserts, which ask for an insert intention on the next record. A
//! request also waits behind a conflicting request that came earlier, so that readers cannot starve a writer.

use crate::ROWS_PER_PAGE;
use crate::index::{Rank, SUPREMUM};
use faultline_rows::key::{IndexId, Key};
use faultline_workload::transaction::TransactionId;
use std::collections::BTreeMap;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Mode {
    Shared,
    Exclusive,
}

/// What a lock is on.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Record {
    /// A row of the key space, or the end of it.
    Key(Rank),
    /// A row or an index entry of a table, or the end of its index.
    Entry(Key),
    /// A table's definition.
    Table(IndexId),
}

impl Record {
    fn is_supremum(&self) -> bool {
        match self {
            Record::Key(rank) => *rank == SUPREMUM,
            Record::Entry(key) => key.is_end(),
            Record::Table(_) => false,
        }
    }
}

/// The page of the locks on tables, which do not add to a transaction's weight.
const METADATA_PAGE: u32 = u32::MAX;

/// The extent of a row lock: the record, the gap before it, or both.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Span {
    Record,
    /// The gap before the record.
    Gap,
    /// The record and the gap before it.
    NextKey,
    InsertIntention,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Lock {
    pub owner: TransactionId,
    pub mode: Mode,
    pub span: Span,
    pub is_waiting: bool,
    /// The creation number of the InnoDB lock structure ([`Group`]) that has this lock; a larger number is
    /// younger.
    age: u64,
}

/// An InnoDB lock structure, which holds one transaction's locks of one type on one page. Their count adds to
/// the transaction's deadlock weight.
#[derive(Clone, Copy)]
struct Group {
    page: u32,
    mode: Mode,
    span: Span,
    /// Whether the lock structure is waiting, in which case no other lock can join it.
    is_waiting: bool,
    age: u64,
}

#[derive(Clone, Default)]
struct Owned {
    groups: Vec<Group>,
    records: Vec<Record>,
}

#[derive(Clone, Default)]
pub(crate) struct LockTable {
    /// The lock queue of each record, in arrival order.
    queues: BTreeMap<Record, Vec<Lock>>,
    owners: BTreeMap<TransactionId, Owned>,
    last_age: u64,
    last_page: u32,
}

impl Lock {
    pub fn new(owner: TransactionId, mode: Mode, span: Span) -> Lock {
        Lock { owner, mode, span, is_waiting: false, age: 0 }
    }

    /// Normalises a lock for its record: on the supremum, every lock except an insert intention is a next-key
    /// lock.
    fn on(self, record: &Record) -> Lock {
        let is_plain = record.is_supremum() && self.span != Span::InsertIntention;
        Lock { span: if is_plain { Span::NextKey } else { self.span }, ..self }
    }

    pub fn covers_record(&self, record: &Record) -> bool {
        !record.is_supremum() && matches!(self.span, Span::Record | Span::NextKey)
    }

    pub fn covers_gap(&self) -> bool {
        matches!(self.span, Span::Gap | Span::NextKey)
    }

    fn has_to_wait_for(&self, other: &Lock, record: &Record) -> bool {
        let overlaps = match self.span {
            Span::InsertIntention => other.covers_gap(),
            _ => self.covers_record(record) && other.covers_record(record),
        };
        overlaps && self.owner != other.owner && self.mode.max(other.mode) == Mode::Exclusive
    }
}

impl LockTable {
    pub fn new(keys: usize) -> LockTable {
        LockTable { last_page: keys.saturating_sub(1) as u32 / ROWS_PER_PAGE, ..LockTable::default() }
    }

    pub fn queue(&self, record: &Record) -> &[Lock] {
        self.queues.get(record).map_or(&[], Vec::as_slice)
    }

    /// Returns the number of lock structures that a transaction has created.
    pub fn groups(&self, owner: TransactionId) -> usize {
        self.owners
            .get(&owner)
            .map_or(0, |owned| owned.groups.iter().filter(|group| group.page != METADATA_PAGE).count())
    }

    /// Returns whether the owner of `wanted` already holds a lock that is at least as strong.
    pub fn holds(&self, record: &Record, wanted: Lock) -> bool {
        let wanted = wanted.on(record);
        self.queue(record).iter().any(|held| {
            let covers = held.span == wanted.span || held.span == Span::NextKey;
            held.owner == wanted.owner && !held.is_waiting && held.mode >= wanted.mode && covers
        })
    }

    /// Grants a lock, or queues it and returns the transaction that it waits for.
    pub fn acquire(&mut self, record: &Record, wanted: Lock) -> Result<(), TransactionId> {
        let mut wanted = wanted.on(record);
        if wanted.span == Span::NextKey
            && !record.is_supremum()
            && self.holds(record, Lock { span: Span::Record, ..wanted })
        {
            wanted.span = Span::Gap;
        }
        if !self.holds(record, wanted) {
            self.await_turn(record, wanted)?;
            self.grant(record, wanted);
        }
        Ok(())
    }

    /// Queues a lock only if it conflicts, and returns the blocker. Otherwise the caller proceeds with just
    /// the implicit lock on its new record.
    pub fn await_turn(&mut self, record: &Record, wanted: Lock) -> Result<(), TransactionId> {
        let Some(blocker) = self.first_conflict(record, &wanted) else { return Ok(()) };
        let wanted = Lock { is_waiting: true, ..wanted };
        let age = self.new_group(record, wanted);
        self.enqueue(record, Lock { age, ..wanted });
        Err(blocker)
    }

    /// Returns whether [`acquire`](Self::acquire) would have to wait.
    pub fn would_wait(&self, record: &Record, wanted: Lock) -> bool {
        !self.holds(record, wanted) && self.first_conflict(record, &wanted.on(record)).is_some()
    }

    /// Returns the owner of the youngest conflicting granted lock, or else of the first conflicting waiter.
    fn first_conflict(&self, record: &Record, wanted: &Lock) -> Option<TransactionId> {
        let queue = self.queue(record);
        // A holder that upgrades its lock overtakes a writer that is waiting for that same holder.
        let passes = |waiting: &Lock| {
            let is_own_blocker = |held: &Lock| {
                held.owner == wanted.owner && !held.is_waiting && waiting.has_to_wait_for(held, record)
            };
            wanted.span != Span::InsertIntention
                && wanted.mode.min(waiting.mode) == Mode::Exclusive
                && queue.iter().any(is_own_blocker)
        };
        let conflicts = || queue.iter().filter(|other| wanted.has_to_wait_for(other, record));
        let granted = conflicts().filter(|other| !other.is_waiting).max_by_key(|other| other.age);
        granted.or_else(|| conflicts().find(|waiting| !passes(waiting))).map(|other| other.owner)
    }

    /// Grants a lock without checking for conflicts.
    pub fn grant(&mut self, record: &Record, lock: Lock) {
        let (lock, page) = (Lock { is_waiting: false, ..lock.on(record) }, self.page_of(record));
        let is_alike =
            |other: &Lock| (other.owner, other.mode, other.span) == (lock.owner, lock.mode, lock.span);
        if self.queue(record).iter().any(|other| is_alike(other) && !other.is_waiting) {
            return;
        }
        let groups = self.owners.get(&lock.owner).into_iter().flat_map(|owned| &owned.groups);
        let similar = groups.filter(|group| {
            (group.page, group.mode, group.span, group.is_waiting) == (page, lock.mode, lock.span, false)
        });
        let age = similar.map(|group| group.age).max().unwrap_or_else(|| self.new_group(record, lock));
        self.enqueue(record, Lock { age, ..lock });
    }

    fn page_of(&self, record: &Record) -> u32 {
        match record {
            Record::Key(place) => (place / ROWS_PER_PAGE).min(self.last_page),
            // An index of a table counts as one page.
            Record::Entry(key) => self.last_page + 1 + key.index().0,
            Record::Table(_) => METADATA_PAGE,
        }
    }

    fn new_group(&mut self, record: &Record, Lock { owner, mode, span, is_waiting, .. }: Lock) -> u64 {
        self.last_age += 1;
        let group = Group { page: self.page_of(record), mode, span, is_waiting, age: self.last_age };
        self.owners.entry(owner).or_default().groups.push(group);
        group.age
    }

    fn enqueue(&mut self, record: &Record, lock: Lock) {
        self.queues.entry(record.clone()).or_default().push(lock);
        self.owners.entry(lock.owner).or_default().records.push(record.clone());
    }

    /// Grants a transaction's waiting lock, or returns the owner of the oldest granted lock that still
    /// conflicts.
    pub fn grant_waiting(&mut self, record: &Record, owner: TransactionId) -> Result<(), TransactionId> {
        let Some(queue) = self.queues.get_mut(record) else { return Ok(()) };
        let Some(place) = queue.iter().position(|lock| lock.owner == owner && lock.is_waiting) else {
            return Ok(());
        };
        let conflicts =
            queue.iter().filter(|other| !other.is_waiting && queue[place].has_to_wait_for(other, record));
        if let Some(blocker) = conflicts.min_by_key(|other| other.age) {
            return Err(blocker.owner);
        }
        self.last_age += 1;
        let before = std::mem::replace(&mut queue[place].age, self.last_age);
        queue[place].is_waiting = false;
        let groups = self.owners.get_mut(&owner).into_iter().flat_map(|owned| &mut owned.groups);
        groups
            .filter(|group| group.age == before)
            .for_each(|group| (group.age, group.is_waiting) = (self.last_age, false));
        Ok(())
    }

    /// Releases a transaction's locks on one record.
    pub fn release(&mut self, record: &Record, owner: TransactionId) {
        let Some(queue) = self.queues.get_mut(record) else { return };
        queue.retain(|lock| lock.owner != owner);
        if queue.is_empty() {
            self.queues.remove(record);
        }
    }

    pub fn release_all(&mut self, owner: TransactionId) {
        for record in self.owners.remove(&owner).into_iter().flat_map(|owned| owned.records) {
            self.release(&record, owner);
        }
    }

    /// Copies the gap locks of `next` to a newly inserted record, so that both halves of the split gap stay
    /// locked.
    pub fn split_gap(&mut self, inserted: &Record, next: &Record) {
        for lock in self.queue(next).to_vec().into_iter().filter(Lock::covers_gap) {
            self.grant(inserted, Lock { span: Span::Gap, ..lock });
        }
    }

    /// Removes and returns all locks on a record that is leaving the index.
    pub fn take(&mut self, record: &Record) -> Vec<Lock> {
        self.queues.remove(record).unwrap_or_default()
    }
}
