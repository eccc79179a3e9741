//! Serializable snapshot isolation (Ports and Grittner, "Serializable Snapshot Isolation in PostgreSQL", VLDB 2012).
//!
//! Every cycle under snapshot isolation has two adjacent read-write antidependencies between concurrent transactions, and the
//! transaction at their end commits first (section 3). Reads leave SIREAD locks, which block nobody; a write that meets one, or a
//! read that meets a hidden version, adds such an edge. When the dangerous structure appears, one of its transactions fails,
//! whether or not there is a cycle. Locks on whole pages or on the whole table cause further false alarms.
//!
//! Left out: declared read-only transactions, the summarising of old transactions, and updates that add an index entry because
//! their page is full, which make a freshly loaded table fail more often for a while.

use crate::versions::Timestamp;
use faultline_rows::key::{IndexId, Key};
use faultline_workload::operation::{Cause, KeyId};
use faultline_workload::transaction::TransactionId;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// Maximum number of SIREAD tuple locks per page before they are promoted to a page lock
/// (`max_pred_locks_per_page`).
const TUPLE_LOCKS_PER_PAGE_MAX: usize = 2;

/// The object that a SIREAD lock covers: a tuple, a page or the table.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Target {
    /// One version of a row.
    Tuple {
        page: u32,
        key: KeyId,
        committed: Timestamp,
    },
    HeapPage(u32),
    /// An index page. Its lock also covers the gaps, and so conflicts with inserts.
    IndexPage(u32),
    Table,
    /// One version of a row of a SQL table.
    Row(Key, Timestamp),
    /// The rows of a SQL table that fits on one page.
    OnlyPage(IndexId),
    /// A range of an index, with its gaps.
    Range(Key, Key),
    Relation(IndexId),
}

/// Maximum number of SIREAD locks on a transaction's rows and ranges before it locks whole tables
/// (`max_pred_locks_per_relation`).
const FINE_LOCKS_MAX: usize = 32;

#[derive(Clone, Default)]
struct Tracked {
    snapshot: Timestamp,
    prepared: Option<Timestamp>,
    committed: Option<Timestamp>,
    has_written: bool,
    /// Whether the transaction must fail at its next row access or at commit.
    is_doomed: bool,
    /// Whether the transaction has an outgoing read-write conflict to a transaction that committed before it.
    has_conflict_out: bool,
    /// The transaction's read-write conflicts: `readers` read what it overwrote, and `writers` overwrote what
    /// it read.
    readers: Vec<TransactionId>,
    writers: Vec<TransactionId>,
    locks: Vec<Target>,
}

impl Tracked {
    /// Returns whether the transaction committed without writing; before commit, this is unknown and false.
    fn is_read_only(&self) -> bool {
        self.committed.is_some() && !self.has_written
    }

    /// Returns whether this transaction can start a chain of two read-write conflicts (SSI's dangerous
    /// structure) whose last transaction was prepared at `prepared`.
    fn can_precede(&self, prepared: Timestamp) -> bool {
        self.committed.is_none_or(|committed| prepared <= committed)
            && (!self.is_read_only() || prepared <= self.snapshot)
    }
}

/// The conflict tracker for serializable snapshot isolation. Calls about transactions at lower isolation
/// levels do nothing.
#[derive(Clone, Default)]
pub(crate) struct Ssi {
    tracked: BTreeMap<TransactionId, Tracked>,
    locks: BTreeSet<(Target, TransactionId)>,
    /// Committed transactions in commit order, retained while any concurrent transaction is running.
    committed: VecDeque<(Timestamp, TransactionId)>,
}

impl Ssi {
    pub fn begin(&mut self, id: TransactionId, snapshot: Timestamp) {
        if self.tracked.get(&id).is_some_and(|tracked| tracked.committed.is_some()) {
            self.remove(id);
        }
        self.tracked.entry(id).or_insert_with(|| Tracked { snapshot, ..Tracked::default() });
    }

    pub fn check_doomed(&self, id: TransactionId) -> Result<(), Cause> {
        if self.tracked.get(&id).is_some_and(|own| own.is_doomed) {
            Err(Cause::SerializationFailure)
        } else {
            Ok(())
        }
    }

    pub fn lock(&mut self, id: TransactionId, mut target: Target) {
        let Some(own) = self.tracked.get_mut(&id).filter(|own| !own.locks.contains(&target)) else { return };
        if let Target::Tuple { page, .. } = target {
            if own.locks.contains(&Target::HeapPage(page)) {
                return;
            }
            let is_on_page =
                |other: &Target| matches!(other, Target::Tuple { page: other, .. } if *other == page);
            if own.locks.iter().filter(|other| is_on_page(other)).count() >= TUPLE_LOCKS_PER_PAGE_MAX {
                for finer in own.locks.extract_if(.., |other| is_on_page(other)) {
                    self.locks.remove(&(finer, id));
                }
                target = Target::HeapPage(page);
            }
        }
        own.locks.push(target.clone());
        self.locks.insert((target, id));
    }

    /// Locks a row or a range of a SQL table, or something coarser if the transaction has many such locks.
    pub fn lock_within(&mut self, id: TransactionId, table: IndexId, is_one_page: bool, target: Target) {
        let Some(own) = self.tracked.get(&id).filter(|own| !own.locks.contains(&target)) else { return };
        let rows =
            own.locks.iter().filter(|own| matches!(own, Target::Row(key, _) if key.index() == table)).count();
        let target = match target {
            _ if own.locks.len() >= FINE_LOCKS_MAX => Target::Relation(table),
            Target::Row(..) if is_one_page && rows >= TUPLE_LOCKS_PER_PAGE_MAX => Target::OnlyPage(table),
            target => target,
        };
        self.lock(id, target);
    }

    /// Returns the locked targets that a write of a key meets: the ranges around a new entry, or the version that it
    /// replaces. Zero stands for the only version that any snapshot still sees.
    pub fn targets_at(&self, key: &Key, replaced: Option<Timestamp>) -> Vec<Target> {
        let first = replaced.map_or_else(
            || Target::Range(key.index().start(), key.index().start()),
            |_| Target::Row(key.clone(), 0),
        );
        let locked = self.locks.range((first, TransactionId::default())..).map(|(target, _)| target);
        let met = locked.map_while(|target| match (target, replaced) {
            (Target::Range(from, to), None) if from <= key => Some((key < to).then_some(target)),
            (Target::Row(own, version), Some(replaced)) if own == key => {
                Some((replaced == 0 || *version == replaced).then_some(target))
            }
            _ => None,
        });
        met.flatten().cloned().collect()
    }

    /// Records a read-write conflict: `reader` met a version by `writer` that its snapshot hides.
    pub fn read_before(&mut self, reader: TransactionId, writer: TransactionId) -> Result<(), Cause> {
        let is_live = self.tracked.get(&writer).is_some_and(|writer| !writer.is_doomed);
        if is_live && reader != writer { self.add_edge(reader, writer, reader) } else { Ok(()) }
    }

    /// Records a sequential scan, which locks the table and conflicts with every concurrent writer.
    pub fn read_table(&mut self, reader: TransactionId) -> Result<(), Cause> {
        let Some(snapshot) = self.tracked.get(&reader).map(|own| own.snapshot) else { return Ok(()) };
        self.lock(reader, Target::Table);
        let is_hidden = |other: &Tracked| other.has_written && other.committed.is_none_or(|at| at > snapshot);
        let writers =
            Vec::from_iter(self.tracked.iter().filter(|(_, other)| is_hidden(other)).map(|(id, _)| *id));
        writers.into_iter().try_for_each(|writer| self.read_before(reader, writer))
    }

    /// Records a write to a target, adding a conflict from each concurrent holder of a SIREAD lock on it.
    pub fn write(&mut self, id: TransactionId, target: Target) -> Result<(), Cause> {
        self.check_doomed(id)?;
        let Some(own) = self.tracked.get_mut(&id) else { return Ok(()) };
        own.has_written = true;
        let snapshot = own.snapshot;
        // The transaction's write lock protects the row from now on.
        if matches!(target, Target::Tuple { .. } | Target::Row(..))
            && self.locks.remove(&(target.clone(), id))
        {
            own.locks.retain(|other| *other != target);
        }
        let holders = self
            .locks
            .range((target.clone(), TransactionId::default())..)
            .take_while(|(other, _)| *other == target);
        for reader in holders.map(|(_, holder)| *holder).filter(|holder| *holder != id).collect::<Vec<_>>() {
            let Tracked { is_doomed, committed, .. } = self.tracked[&reader];
            if !is_doomed && committed.is_none_or(|committed| committed > snapshot) {
                self.add_edge(reader, id, id)?;
            }
        }
        Ok(())
    }

    /// Adds an antidependency from a reader to a writer. `acting` is the transaction whose statement found
    /// it.
    fn add_edge(
        &mut self,
        reader: TransactionId,
        writer: TransactionId,
        acting: TransactionId,
    ) -> Result<(), Cause> {
        if self.tracked[&reader].writers.contains(&writer) {
            return Ok(());
        }
        if self.is_dangerous(&self.tracked[&reader], &self.tracked[&writer]) {
            // A prepared transaction can no longer fail.
            if acting == writer || self.tracked[&writer].prepared.is_some() {
                return Err(Cause::SerializationFailure);
            }
            self.own(writer).is_doomed = true;
        }
        self.own(reader).writers.push(writer);
        self.own(writer).readers.push(reader);
        Ok(())
    }

    /// Returns whether a new read-write conflict from `reader` to `writer` would complete a chain of two that
    /// threatens serializability (SSI's dangerous structure).
    fn is_dangerous(&self, reader: &Tracked, writer: &Tracked) -> bool {
        let commits_first =
            |last: Timestamp| reader.can_precede(last) && writer.committed.is_none_or(|at| last <= at);
        let is_first = writer.has_conflict_out
            || self.all(&writer.writers).filter_map(|last| last.prepared).any(commits_first);
        let is_second = writer.prepared.is_some_and(|prepared| {
            !reader.is_read_only()
                && self.all(&reader.readers).any(|first| !first.is_doomed && first.can_precede(prepared))
        });
        is_first || is_second
    }

    /// Runs SSI's pre-commit check: a transaction that commits first dooms the middle transaction of each
    /// dangerous chain of two read-write conflicts that ends at it.
    pub fn prepare(&mut self, id: TransactionId, now: Timestamp) -> Result<(), Cause> {
        self.check_doomed(id)?;
        let Some(own) = self.tracked.get(&id) else { return Ok(()) };
        let runs = |tracked: &Tracked| tracked.committed.is_none() && !tracked.is_doomed;
        for pivot in own.readers.clone() {
            let tracked = &self.tracked[&pivot];
            if runs(tracked) && self.all(&tracked.readers).any(runs) {
                if tracked.prepared.is_some() {
                    return Err(Cause::SerializationFailure);
                }
                self.own(pivot).is_doomed = true;
            }
        }
        self.own(id).prepared = Some(now);
        Ok(())
    }

    pub fn commit(&mut self, id: TransactionId, now: Timestamp) {
        let Some(own) = self.tracked.get(&id) else { return };
        let has_conflict_out =
            own.has_written && self.all(&own.writers).any(|writer| writer.committed.is_some());
        let own = self.own(id);
        (own.committed, own.has_conflict_out) = (Some(now), has_conflict_out);
        self.committed.push_back((now, id));
    }

    pub fn remove(&mut self, id: TransactionId) {
        let Some(gone) = self.tracked.remove(&id) else { return };
        for target in gone.locks {
            self.locks.remove(&(target, id));
        }
        gone.readers.into_iter().for_each(|reader| self.own(reader).writers.retain(|writer| *writer != id));
        gone.writers.into_iter().for_each(|writer| self.own(writer).readers.retain(|reader| *reader != id));
    }

    /// Forgets the committed transactions that every snapshot from `oldest` on can see.
    pub fn purge(&mut self, oldest: Timestamp) {
        while let Some((at, id)) = self.committed.pop_front_if(|(at, _)| *at <= oldest) {
            if self.tracked.get(&id).is_some_and(|tracked| tracked.committed == Some(at)) {
                self.remove(id);
            }
        }
    }

    fn own(&mut self, id: TransactionId) -> &mut Tracked {
        self.tracked.get_mut(&id).expect("both ends of an edge are tracked")
    }

    fn all<'s>(&'s self, ids: &'s [TransactionId]) -> impl Iterator<Item = &'s Tracked> {
        ids.iter().map(|id| &self.tracked[id])
    }
}
