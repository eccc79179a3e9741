//! The transaction lifecycle: statements run or wait, and the transaction commits or rolls back.
//!
//! A waiting statement restarts from the beginning when its lock becomes available. As in InnoDB, each
//! waiting transaction has one edge in the wait-for graph, so a deadlock through a second holder of a shared
//! lock is found only after the first holder ends.

use crate::entries::Entries;
use crate::index::{Index, Rank};
use crate::locks::{Lock, LockTable, Mode, Record, Span};
use crate::programs::{Running, TableWrites};
use crate::ssi::Ssi;
use crate::versions::{Timestamp, Version, Versions};
use faultline_rows::answer::Answer;
pub use faultline_rows::program::Isolation;
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::{Cause, Cell, KeyId, OperationKind, Request, Versioned};
use faultline_workload::transaction::TransactionId;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;

/// The database whose concurrency control a server models.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Engine {
    MySql,
    PostgreSql,
}

/// The result of a statement. Uncommitted rows have version zero.
#[derive(Clone, Debug, PartialEq)]
pub enum Reply {
    /// The row returned by a read. Its number is `None` if the row does not exist.
    Row(Cell),
    Rows(Vec<(KeyId, Cell)>),
    Written {
        before: Versioned,
        after: Versioned,
    },
    /// A write whose condition failed against this row version. The transaction stays open.
    Unmatched(Cause, Versioned),
    /// The answer of a SQL statement. After an error, its writes are undone and the transaction stays open.
    Answered(Rc<Answer>),
}

/// A notification from the transaction manager to its server.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// A statement has finished. On an error, its transaction has been rolled back.
    Answered(TransactionId, Result<Reply, Cause>),
    /// A statement has started waiting for a lock, or is waiting again after a restart.
    Waits(TransactionId),
}

/// The reason why a statement did not finish: it must wait for a lock, or it failed.
pub(crate) enum Stop {
    Waits { on: Record, blocker: TransactionId },
    Fails(Cause),
}

impl From<Cause> for Stop {
    fn from(cause: Cause) -> Stop {
        Stop::Fails(cause)
    }
}

#[derive(Clone)]
pub(crate) struct Wait {
    pub on: Record,
    pub blocker: TransactionId,
    /// The wait's sequence number, in order of starting.
    number: u64,
}

#[derive(Clone, Default)]
pub(crate) struct Transaction {
    /// Whether the transaction is a single statement without `begin`.
    pub is_autocommit: bool,
    /// The server's level, unless its first SQL statement has named another.
    pub isolation: Option<Isolation>,
    pub snapshot: Option<Timestamp>,
    /// The statement in progress, and whether it has waited for a lock.
    pub statement: Option<Request>,
    pub has_waited: bool,
    pub wait: Option<Wait>,
    pub written: Vec<KeyId>,
    /// The number of InnoDB undo records, and the transaction's intention locks on the table.
    pub changes: usize,
    pub table_locks: Vec<Mode>,
    /// Keys that the transaction inserted while its snapshot still shows a row that another transaction has
    /// since deleted. A scan returns both rows.
    pub doubled: Vec<KeyId>,
    /// The SQL statement in progress.
    pub program: Option<Box<Running>>,
    pub tables: Option<Box<TableWrites>>,
}

/// The transaction manager of one database server: its transactions, row versions and locks.
#[derive(Clone)]
pub struct Manager {
    pub(crate) engine: Engine,
    pub(crate) isolation: Isolation,
    pub(crate) keys: KeySpace,
    pub(crate) versions: Versions,
    pub(crate) index: Index,
    /// The rows and index entries of tables.
    pub(crate) entries: Entries,
    pub(crate) locks: LockTable,
    pub(crate) ssi: Ssi,
    /// Whether PostgreSQL's planner prefers a sequential scan to the index.
    pub(crate) scans_table: bool,
    pub(crate) transactions: BTreeMap<TransactionId, Transaction>,
    pub(crate) clock: Timestamp,
    snapshots: BTreeSet<(Timestamp, TransactionId)>,
    /// The edges of the wait-for graph, as (blocker, waiter) pairs.
    waiters: BTreeSet<(TransactionId, TransactionId)>,
    waits: u64,
    /// Delete-marked records awaiting purge, in commit order.
    delete_marked: VecDeque<(Timestamp, KeyId)>,
    /// Transactions whose statement is ready to run, and waiters whose new edge still needs a deadlock check.
    runnable: VecDeque<TransactionId>,
    unchecked: VecDeque<TransactionId>,
    events: VecDeque<Event>,
}

impl Manager {
    /// Creates a transaction manager whose initial rows come from `row`. PostgreSQL treats read uncommitted
    /// as read committed.
    pub fn new(engine: Engine, isolation: Isolation, keys: KeySpace, row: &dyn Fn(KeyId) -> Cell) -> Manager {
        let (mut versions, mut index) = (Versions::default(), Index::new(keys.len()));
        for key in 0..keys.len() as KeyId {
            let cell = row(key);
            if cell != Cell::default() {
                versions.load(key, cell);
            }
            if cell.content.number.is_some() {
                index.insert(keys.rank(key));
            }
        }
        let weakest =
            if engine == Engine::PostgreSql { Isolation::ReadCommitted } else { Isolation::ReadUncommitted };
        Manager {
            engine,
            isolation: isolation.max(weakest),
            versions,
            index,
            entries: Entries::default(),
            locks: LockTable::new(keys.len()),
            keys,
            ssi: Ssi::default(),
            scans_table: false,
            transactions: BTreeMap::new(),
            clock: 0,
            snapshots: BTreeSet::new(),
            waiters: BTreeSet::new(),
            waits: 0,
            delete_marked: VecDeque::new(),
            runnable: VecDeque::new(),
            unchecked: VecDeque::new(),
            events: VecDeque::new(),
        }
    }

    /// Opens a transaction. It takes no snapshot and no lock yet.
    pub fn begin(&mut self, id: TransactionId, is_autocommit: bool) {
        self.transactions.insert(
            id,
            Transaction { is_autocommit, isolation: Some(self.isolation), ..Transaction::default() },
        );
    }

    /// Runs a read, range query or write in an open transaction that has no other statement in progress.
    pub fn execute(&mut self, id: TransactionId, request: Request) {
        let transaction = self.transaction(id);
        (transaction.statement, transaction.has_waited) = (Some(request), false);
        self.start(id);
    }

    pub(crate) fn start(&mut self, id: TransactionId) {
        self.runnable.push_back(id);
        self.run();
    }

    /// Removes and returns the oldest event that the server has not handled yet.
    pub fn next_event(&mut self) -> Option<Event> {
        self.events.pop_front()
    }

    /// Checks that a transaction may commit, and returns its written rows. After that, only
    /// [`roll_back`](Self::roll_back) can abort it.
    ///
    /// # Errors
    /// Returns a serialization failure, after rolling the transaction back.
    pub fn prepare(&mut self, id: TransactionId) -> Result<Vec<(KeyId, Cell)>, Cause> {
        self.clock += 1;
        if let Err(cause) = self.ssi.prepare(id, self.clock) {
            self.roll_back(id);
            return Err(cause);
        }
        Ok(self.transactions[&id]
            .written
            .iter()
            .map(|key| (*key, self.versions.current(*key).cell))
            .collect())
    }

    /// Recovers a transaction that an earlier primary prepared. It reacquires only the locks on its written
    /// rows.
    pub fn recover_prepared(&mut self, id: TransactionId, rows: &[(KeyId, Cell)]) {
        self.begin(id, false);
        for (key, cell) in rows {
            let rank = self.keys.rank(*key);
            self.index.insert(rank);
            self.locks.grant(&Record::Key(rank), Lock::new(id, Mode::Exclusive, Span::Record));
            self.versions.write(*key, Version { cell: *cell, writer: id, ..Version::default() });
            self.transaction(id).written.push(*key);
        }
    }

    /// Makes a prepared transaction's rows visible with this version, and releases its locks.
    pub fn commit(&mut self, id: TransactionId, version: u64) {
        self.clock += 1;
        for key in std::mem::take(&mut self.transaction(id).written) {
            let mut row = self.versions.take_uncommitted(key).expect("a written row stays until its commit");
            row.cell.content.version = version;
            self.install_version(key, row);
        }
        self.commit_entries(id);
        self.ssi.commit(id, self.clock);
        self.end(id);
        self.run();
    }

    /// Installs a committed row that the server wrote directly, outside any transaction.
    pub fn install(&mut self, key: KeyId, cell: Cell) {
        self.clock += 1;
        self.index.insert(self.keys.rank(key));
        self.install_version(key, Version { cell, ..Version::default() });
        self.versions.purge(self.oldest_snapshot());
    }

    fn install_version(&mut self, key: KeyId, version: Version) {
        if !version.exists() {
            self.delete_marked.push_back((self.clock, key));
        }
        self.versions.commit(key, Version { committed: self.clock, ..version });
    }

    /// Rolls back a transaction if it is open. A waiting statement of the transaction gets no reply.
    pub fn roll_back(&mut self, id: TransactionId) {
        self.undo(id);
        self.run();
    }

    /// Runs PostgreSQL's deadlock check for a statement that has waited for `deadlock_timeout`. If there is a
    /// cycle, this transaction is the victim.
    pub fn check_for_deadlock(&mut self, id: TransactionId) {
        if self.cycle_through(id).is_some() {
            self.fail(id, Cause::Deadlock);
            self.run();
        }
    }

    /// Removes delete-marked records from the index once no snapshot can see their rows.
    pub fn purge(&mut self) {
        let oldest = self.oldest_snapshot();
        while let Some((at, key)) = self.delete_marked.pop_front_if(|(at, _)| *at <= oldest) {
            if self.versions.current(key).committed == at {
                self.remove_record(self.keys.rank(key));
            }
        }
        for key in self.entries.purge_deleted(oldest) {
            self.remove_entry(&key);
        }
        self.run();
    }

    pub(crate) fn transaction(&mut self, id: TransactionId) -> &mut Transaction {
        self.transactions.get_mut(&id).expect("the transaction is open")
    }

    /// Returns a transaction's snapshot, taking it on first use.
    pub(crate) fn snapshot(&mut self, id: TransactionId) -> Timestamp {
        let now = self.clock;
        let snapshot = *self.transaction(id).snapshot.get_or_insert(now);
        self.snapshots.insert((snapshot, id));
        snapshot
    }

    pub(crate) fn oldest_snapshot(&self) -> Timestamp {
        self.snapshots.first().map_or(self.clock, |(snapshot, _)| *snapshot)
    }

    fn release_snapshot(&mut self, id: TransactionId) {
        if let Some(snapshot) = self.transaction(id).snapshot.take() {
            self.snapshots.remove(&(snapshot, id));
        }
    }

    /// Writes the new version of a row that the transaction has locked, unless the write's condition fails.
    pub(crate) fn write(&mut self, id: TransactionId, request: &Request) -> Result<Reply, Stop> {
        let before = self.versions.current(request.key);
        let Cell { content, count, .. } = before.cell;
        // A caller may know a deleted row as absent, or by the delete that it has read.
        let is_known = request.after == content.value || request.after == 0 && !before.exists();
        let has_changed = request.kind == OperationKind::Replace && !is_known;
        match request.rejection_at(&before.cell).or(has_changed.then_some(Cause::ConditionFailed)) {
            Some(cause @ (Cause::NoSuchRow | Cause::ConditionFailed)) => {
                return Ok(Reply::Unmatched(cause, content));
            }
            Some(cause) => return Err(cause.into()),
            None => {}
        }
        let value = request.value_after(if count > 0 { content.value } else { 0 });
        let after = Versioned { value, ..request.written(content.number, 0) };
        let cell = Cell { content: after, bytes: request.bytes, count: request.count_after(count) };
        let is_first = self.versions.uncommitted(request.key).is_none();
        let is_inserted = !before.exists() || !is_first && before.is_inserted;
        self.versions.write(request.key, Version { cell, writer: id, committed: 0, is_inserted });
        self.index.insert(self.keys.rank(request.key));
        let transaction = self.transaction(id);
        transaction.changes += 1;
        transaction.written.extend(is_first.then_some(request.key));
        Ok(Reply::Written { before: content, after })
    }

    /// Runs statements and breaks deadlocks until nothing more can happen.
    fn run(&mut self) {
        loop {
            if let Some(id) = self.runnable.pop_front() {
                self.run_statement(id);
            } else if let Some(id) = self.unchecked.pop_front() {
                if let Some(cycle) = self.cycle_through(id) {
                    self.fail(self.victim(&cycle), Cause::Deadlock);
                }
            } else {
                return;
            }
        }
    }

    fn run_statement(&mut self, id: TransactionId) {
        let Some(transaction) = self.transactions.get(&id) else { return };
        let result = match (transaction.statement, self.engine) {
            (Some(request), Engine::MySql) => self.run_in_innodb(id, &request),
            (Some(request), Engine::PostgreSql) => self.run_in_postgresql(id, &request),
            (None, _) if transaction.program.is_some() => self.run_program(id),
            (None, _) => return,
        };
        match result {
            Ok(reply) => {
                self.transaction(id).statement = None;
                if self.transaction(id).isolation < Some(Isolation::RepeatableRead) {
                    self.release_snapshot(id);
                }
                self.events.push_back(Event::Answered(id, Ok(reply)));
            }
            Err(Stop::Fails(cause)) => self.fail(id, cause),
            Err(Stop::Waits { on, blocker }) => {
                self.waits += 1;
                self.transaction(id).has_waited = true;
                self.set_wait(id, Some(Wait { on, blocker, number: self.waits }));
                self.events.push_back(Event::Waits(id));
            }
        }
    }

    fn fail(&mut self, id: TransactionId, cause: Cause) {
        self.events.push_back(Event::Answered(id, Err(cause)));
        self.undo(id);
    }

    fn undo(&mut self, id: TransactionId) {
        let Some(transaction) = self.transactions.get_mut(&id) else { return };
        (transaction.statement, transaction.program) = (None, None);
        for key in std::mem::take(&mut transaction.written).into_iter().rev() {
            self.versions.take_uncommitted(key);
            let latest = self.versions.latest(key);
            let is_marked = || self.delete_marked.contains(&(latest.committed, key));
            if !latest.exists() && !is_marked() {
                self.remove_record(self.keys.rank(key));
            }
        }
        self.undo_entries(id, 0, true);
        self.ssi.remove(id);
        self.end(id);
    }

    /// Removes a record from the index. The merged gap inherits its locks, and statements waiting for it
    /// restart.
    fn remove_record(&mut self, rank: Rank) {
        self.index.remove(rank);
        self.pass_locks_on(&Record::Key(rank), &Record::Key(self.index.seek(rank)));
    }

    pub(crate) fn pass_locks_on(&mut self, removed: &Record, next: &Record) {
        for lock in self.locks.take(removed) {
            if self.keeps_gap(&lock) {
                self.locks.grant(next, Lock::new(lock.owner, lock.mode, Span::Gap));
            }
            if lock.is_waiting {
                self.resume(lock.owner);
            }
        }
    }

    fn end(&mut self, id: TransactionId) {
        self.set_wait(id, None);
        self.release_snapshot(id);
        self.locks.release_all(id);
        let mut waiting: Vec<(usize, Wait, TransactionId)> = Vec::new();
        for waiter in self.waiters_of(id) {
            let wait = self.transactions[&waiter].wait.clone().expect("an edge of the graph is a wait");
            // InnoDB grants locks first to the waiter that blocks the most others (CATS, manual 17.7.6).
            let weight = if self.engine == Engine::MySql { self.held_up_by(waiter, id) } else { 0 };
            let place = waiting
                .partition_point(|(other, earlier, _)| (weight, earlier.number) < (*other, wait.number));
            waiting.insert(place, (weight, wait, waiter));
        }
        for (_, wait, waiter) in waiting {
            match self.locks.grant_waiting(&wait.on, waiter) {
                Ok(()) => self.resume(waiter),
                Err(blocker) => self.set_wait(waiter, Some(Wait { blocker, ..wait })),
            }
        }
        self.transactions.remove(&id);
        let oldest = self.oldest_snapshot();
        self.versions.purge(oldest);
        self.entries.purge(oldest);
        self.ssi.purge(oldest);
    }

    // The wait-for graph.

    pub(crate) fn resume(&mut self, id: TransactionId) {
        self.set_wait(id, None);
        self.runnable.push_back(id);
    }

    fn set_wait(&mut self, id: TransactionId, wait: Option<Wait>) {
        let blocker = wait.as_ref().map(|wait| wait.blocker);
        if let Some(before) = std::mem::replace(&mut self.transaction(id).wait, wait) {
            self.waiters.remove(&(before.blocker, id));
        }
        if let Some(blocker) = blocker {
            self.waiters.insert((blocker, id));
            self.unchecked.extend((self.engine == Engine::MySql).then_some(id));
        }
    }

    pub(crate) fn waiters_of(&self, blocker: TransactionId) -> impl Iterator<Item = TransactionId> + '_ {
        let edges = self.waiters.range((blocker, TransactionId::default())..);
        edges.take_while(move |(head, _)| *head == blocker).map(|(_, waiter)| *waiter)
    }

    /// Counts `id` and the transactions that wait for it, directly or transitively. Skipping `ended` breaks
    /// any cycle.
    fn held_up_by(&self, id: TransactionId, ended: TransactionId) -> usize {
        let (mut open, mut count) = (vec![id], 0);
        while let Some(blocker) = open.pop() {
            count += 1;
            open.extend(self.waiters_of(blocker).filter(|waiter| *waiter != ended));
        }
        count
    }

    /// Returns the wait-for cycle through a transaction, in waiting order, if there is one.
    pub(crate) fn cycle_through(&self, id: TransactionId) -> Option<Vec<TransactionId>> {
        let mut cycle = vec![id];
        while cycle.len() <= self.waiters.len() {
            let blocker = self.transactions.get(cycle.last()?)?.wait.as_ref()?.blocker;
            if blocker == id {
                return Some(cycle);
            }
            cycle.push(blocker);
        }
        None
    }

    /// Chooses the deadlock victim as InnoDB does: the lightest transaction in the cycle, and on a tie the
    /// one that started waiting last.
    fn victim(&self, cycle: &[TransactionId]) -> TransactionId {
        let wait = |place: &usize| self.transactions[&cycle[*place]].wait.as_ref().map(|wait| wait.number);
        let latest = (0..cycle.len()).max_by_key(wait).unwrap_or(0);
        let backwards = (0..cycle.len()).map(|step| cycle[(latest + cycle.len() - step) % cycle.len()]);
        let weight = |id: &TransactionId| {
            let transaction = &self.transactions[id];
            transaction.changes + transaction.table_locks.len() + self.locks.groups(*id)
        };
        backwards.min_by_key(weight).expect("a cycle has members")
    }
}
