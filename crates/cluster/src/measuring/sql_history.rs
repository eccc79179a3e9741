//! Follows requests of SQL statements through the [notes](Note) of callers and servers.
//!
//! Nobody knows a statement's rows before it has run. So when a client gets its answer, the rows that the request has read
//! and committed go to the checkers and the ledger, as if the client had listed them. The history also keeps the statements
//! and commits of all requests that write, to show how a rule was broken.

use super::initial_rows::InitialRows;
use super::watcher::Watcher;
use crate::message::Output;
use faultline_cells::marks::place;
use faultline_check::staleness::Stale;
use faultline_check::violation::Witness;
use faultline_engine::{NodeId, PagedVec, SimDuration, SimTime};
use faultline_rows::answer::{Answer, Changed, Origin, RowRead};
use faultline_rows::key::{IndexId, Key};
use faultline_rows::store::Mark;
use faultline_rows::value::Row;
use faultline_tables::request::Prepared;
use faultline_workload::client_event::{ClientEvent, Completed};
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Outcome, ServedBy, Versioned};
use faultline_workload::row_ids::RowIds;
use faultline_workload::sql_request::Note;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// Most entries of the history. Later ones are left out.
const ENTRIES_MAX: usize = 1_000_000;
/// More than the steps of any request.
const STEPS_MAX: u64 = 64;

pub type StoredRows = Rc<[(Key, Mark, Option<Row>)]>;

#[derive(Clone)]
pub enum Entry {
    /// A request that can write has begun. Its calls have the ids from this one on.
    Invoked(OperationId),
    Sent {
        call: OperationId,
        statement: Rc<dyn Prepared>,
        arguments: Row,
    },
    Answered {
        call: OperationId,
        answer: Rc<Answer>,
    },
    Committed {
        shard: u16,
        rows: StoredRows,
    },
    Ended(OperationId, Outcome),
}

/// The last write of each row under each id, with its shard. A ring has no shards.
type Stored = BTreeMap<(u64, Key), (Mark, Option<u16>)>;

/// The answer to a request's last statement, and the numbers of rows and of copies that all its statements have written.
type RequestResult = (Rc<Answer>, [u64; 2]);

/// One write of one row that a primary has committed or prepared, or that a coordinator has sent to a ring's replicas.
#[derive(Clone)]
pub struct RowWrite {
    pub at: SimTime,
    /// The key of the mark. On a ring, it names one column.
    pub key: Key,
    pub mark: Mark,
    /// In a SQL database, the row unless it was deleted.
    pub row: Option<Row>,
}

/// How a console's request has ended.
#[derive(Clone)]
pub(super) struct TypedEnd {
    pub done: Completed,
    pub answer: Option<Rc<Answer>>,
    /// The keys of the marks that it has committed.
    pub written: Vec<Key>,
    /// The number of copies that its caller has written, and those of them that are cached or copied again.
    pub copies: (u64, Vec<Changed>),
    pub is_queued: bool,
    pub is_stale: bool,
}

/// A request whose client waits, or a console's transaction.
#[derive(Clone, Default)]
struct Open {
    /// Each with the number of writes that were confirmed when its statement was sent.
    answers: Vec<(Rc<Answer>, usize)>,
    /// The ids of the writes that its caller knows to be committed, and since when.
    confirmed: Vec<(u64, SimTime)>,
    /// The number of those when its latest statement was sent.
    confirmed_when_sent: usize,
    stored: Stored,
    /// The writes that it has left in a queue or a log, each with the key of its event.
    queued: Vec<(OperationId, KeyId)>,
    /// Whether it has sent a write whose copies its caller has to write too.
    has_upkeep: bool,
    copies: u64,
    changed_copies: Vec<Changed>,
    /// Whether it is a console's transaction that goes on after the current request.
    goes_on: bool,
    /// What it has sent and got before its first statement that can write. `None` from then on.
    unlogged: Option<Vec<(SimTime, Entry)>>,
}

#[derive(Clone, Default)]
pub struct SqlHistory {
    open: BTreeMap<OperationId, Open>,
    /// For each request of a console, the first request of its transaction, or else itself.
    typed: BTreeMap<OperationId, OperationId>,
    /// The open ones among those first requests. A client numbers its other requests between their calls.
    open_typed: BTreeMap<OperationId, Open>,
    pub(super) typed_ends: Vec<TypedEnd>,
    /// The requests that have ended in the current event, each with its client. They wait for the event's notes.
    pub(super) ended: Vec<(NodeId, Completed)>,
    /// The acknowledged writes that wait for a worker, each with the rows that it has written since.
    queued: BTreeMap<OperationId, (Completed, Stored)>,
    /// The queued writes that workers have run in the current event.
    pub(super) executed: Vec<(OperationId, bool)>,
    /// The last version of each written row that has copies, with its time.
    sources: BTreeMap<Key, (SimTime, Option<Row>)>,
    /// The number of requests that have failed while they had copies to write.
    pub failed_upkeeps: u64,
    entries: PagedVec<Option<(SimTime, Entry)>>,
    writes: PagedVec<Option<RowWrite>>,
    /// The result of each request, if a script wants to show them.
    pub results: Option<BTreeMap<OperationId, RequestResult>>,
    /// The requests of a script that have read a stale row.
    pub stale_requests: BTreeSet<OperationId>,
    /// Whether some written rows were too many for the checkers to follow.
    pub has_unfollowed_rows: bool,
    /// Whether a ring has got a write, or lacks an initial row, of a kind that the checkers do not follow.
    pub has_unfollowed_cells: bool,
    /// The deletes that rings have got in the current event.
    pub(super) deletes: Vec<(OperationId, KeyId)>,
    pub(super) initial_rows: InitialRows,
}

impl Open {
    fn new() -> Open {
        Open { unlogged: Some(Vec::new()), ..Open::default() }
    }

    fn has_confirmed(&self, write: u64) -> bool {
        self.confirmed.iter().any(|(own, _)| *own == write)
    }

    fn outputs(&self) -> impl Iterator<Item = &faultline_rows::answer::Output> {
        self.answers.iter().flat_map(|(answer, _)| &answer.result)
    }

    /// Describes a read as stale if it is older than one of the request's first `confirmed` writes.
    fn missed_by(&self, read: &RowRead, confirmed: usize, invoked: SimTime) -> Option<Stale> {
        self.confirmed[..confirmed].iter().find_map(|(write, at)| {
            let (own, _) = self
                .stored
                .get(&(*write, read.key.clone()))
                .filter(|(own, _)| own.version > read.mark.version)?;
            let missed = Witness { operation: OperationId(*write), invoked, completed: *at };
            Some(Stale {
                versions: 1,
                age: SimDuration::ZERO,
                missed,
                returned: None,
                came_back: own.is_delete,
                missed_own: true,
            })
        })
    }
}

impl SqlHistory {
    pub fn entries(&self) -> impl Iterator<Item = &(SimTime, Entry)> {
        self.entries.iter().flatten()
    }

    /// Returns the writes of rows in the order of time.
    pub fn writes(&self) -> impl DoubleEndedIterator<Item = &RowWrite> {
        self.writes.iter().flatten()
    }

    /// Returns the first request of the typed transaction or statement that a call belongs to.
    pub fn typed_request_of(&self, call: OperationId) -> Option<OperationId> {
        self.typed.get(&call.trunk().in_attempt(0)).copied()
    }

    pub fn is_complete(&self) -> bool {
        self.entries.len() < ENTRIES_MAX
    }

    fn append(&mut self, now: SimTime, entry: Entry) {
        if self.is_complete() {
            self.entries.push(Some((now, entry)));
        }
    }

    pub(super) fn invoked(&mut self, id: OperationId) {
        if !self.typed.contains_key(&id) {
            self.open.insert(id, Open::new());
        }
    }

    /// Announces a console's request. `first` is the first request of its transaction, which can go on after it.
    pub(super) fn expect_typed(&mut self, id: OperationId, first: OperationId, goes_on: bool) {
        self.typed.insert(id, first);
        self.open_typed.entry(first).or_default().goes_on = goes_on;
    }

    /// Returns the request of a call, unless it has ended.
    fn open(&mut self, call: OperationId) -> Option<(OperationId, &mut Open)> {
        if let Some(first) = self.typed_request_of(call) {
            return Some((first, self.open_typed.get_mut(&first)?));
        }
        let call = call.trunk().in_attempt(0);
        let (id, open) =
            self.open.range_mut(..=call).next_back().filter(|(id, _)| call.0 - id.0 < STEPS_MAX)?;
        Some((*id, open))
    }

    /// Keeps an entry, or holds it back while its request has only read.
    fn log_call(&mut self, now: SimTime, (call, entry): (OperationId, Entry), can_write: bool) {
        match self.open(call).map(|(id, open)| (id, &mut open.unlogged)) {
            Some((_, Some(earlier))) if !can_write => return earlier.push((now, entry)),
            Some((id, earlier @ Some(_))) => {
                let earlier = earlier.take().unwrap_or_default();
                self.append(earlier.first().map_or(now, |(at, _)| *at), Entry::Invoked(id));
                earlier.into_iter().for_each(|(at, entry)| self.append(at, entry));
            }
            _ => {}
        }
        self.append(now, entry);
    }

    fn keep_written(&mut self, write: RowWrite, shard: Option<u16>) {
        let mark = write.mark;
        self.has_unfollowed_rows |= mark.row == 0;
        let written = ((mark.write, write.key.clone()), (mark, shard));
        if self.writes.len() < ENTRIES_MAX {
            self.writes.push(Some(write));
        }
        if let Some((_, stored)) = self.queued.get_mut(&OperationId(mark.write)) {
            stored.extend([written]);
        } else if let Some((_, open)) = self.open(OperationId(mark.write)) {
            open.stored.extend([written]);
        }
    }

    /// Remembers a row's new version if it is the source of copies. `row` has at least its key.
    fn keep_source(
        &mut self,
        tables: &RowIds,
        (table, row): (IndexId, &Row),
        version: (SimTime, Option<Row>),
    ) {
        self.sources.extend(tables.database.source_key(table, row).map(|key| (key, version)));
    }

    /// Returns since when a row that was read had differed from its source, if it did when its request began.
    fn outdated_since(&self, tables: &RowIds, read: &RowRead, invoked: SimTime) -> Option<SimTime> {
        let mut since = None;
        let mut written = |key: &Key| {
            let (at, row) = self.sources.get(key).filter(|(at, _)| *at < invoked)?;
            since = Some(*at);
            Some(row.clone())
        };
        tables.database.lags(read.key.marked().0.index(), read.row.as_ref()?, &mut written).then_some(since?)
    }

    pub(super) fn observe(&mut self, note: &Note, tables: &RowIds, now: SimTime) {
        match note.clone() {
            Note::Sent { call, statement, arguments } => {
                let target = statement.target();
                self.open(call).into_iter().for_each(|(_, open)| {
                    open.has_upkeep |= target.has_upkeep;
                    open.confirmed_when_sent = open.confirmed.len();
                });
                self.log_call(now, (call, Entry::Sent { call, statement, arguments }), target.needs_primary);
            }
            Note::Answered { call, answer } => {
                match self.open(call) {
                    Some((_, open)) if call == call.trunk() => {
                        open.answers.push((Rc::clone(&answer), open.confirmed_when_sent))
                    }
                    Some((_, open)) => {
                        if let Ok(output) = &answer.result {
                            open.copies += output.affected.unwrap_or(0);
                            open.changed_copies
                                .extend(output.changed.iter().filter(|_| open.goes_on).cloned());
                        }
                    }
                    None => {}
                }
                self.log_call(now, (call, Entry::Answered { call, answer }), false);
            }
            Note::Confirmed { write } => {
                self.open(write).into_iter().for_each(|(_, open)| open.confirmed.push((write.0, now)))
            }
            Note::Stored { shard, rows } => {
                for (key, mark, row) in rows.iter().cloned() {
                    self.keep_written(RowWrite { at: now, key, mark, row }, Some(shard));
                }
                if rows[0].1.version > 0 {
                    for (mark, _, row) in rows.iter() {
                        let key = mark.marked().0;
                        if tables
                            .database
                            .table_of(key.index())
                            .is_some_and(|table| tables.database.schema().is_copied(table))
                        {
                            self.sources.insert(key, (now, row.clone()));
                        }
                    }
                    self.append(now, Entry::Committed { shard, rows });
                }
            }
            Note::Written { marks, changed, is_unfollowed } => {
                self.has_unfollowed_cells |= is_unfollowed;
                for (key, mark) in &marks {
                    let row = tables.id(key, None).unwrap_or(0);
                    let mark = Mark { row, ..*mark };
                    self.keep_written(RowWrite { at: now, key: key.clone(), mark, row: None }, None);
                    if mark.is_delete && row > 0 {
                        self.deletes.push((OperationId(mark.write), row));
                        self.initial_rows.deleted.insert_cow(key.clone(), ());
                    }
                }
                for change in &changed {
                    change.new.iter().chain(&change.old).take(1).for_each(|row| {
                        self.keep_source(tables, (change.table, row), (now, change.new.clone()))
                    });
                }
            }
            Note::Queued { write, key } => {
                self.open(write).into_iter().for_each(|(_, open)| open.queued.push((write, key)))
            }
            Note::Executed { write, is_ok } => match self.open(write) {
                Some((_, open)) if open.queued.iter().any(|(own, _)| *own == write) => {
                    open.queued.retain(|(own, _)| *own != write)
                }
                _ => self.executed.push((write, is_ok)),
            },
        }
    }
}

/// Returns whether two marks follow columns of the same row on a ring. A static column belongs to all rows of its partition.
fn is_same_row(one: &Key, other: &Key) -> bool {
    let [one, other] = [one, other].map(|mark| mark.marked().0);
    place(&one).zip(place(&other)).is_some_and(|(one, other)| {
        one.partition == other.partition
            && (one.row == other.row || one.row.is_empty() || other.row.is_empty())
    })
}

/// Returns the write of one row, as if a client had sent it by itself.
fn write_of((mark, shard): (Mark, Option<u16>), done: &Completed) -> Completed {
    Completed {
        id: OperationId(mark.write),
        kind: if mark.is_delete { OperationKind::Delete } else { OperationKind::Write },
        key: mark.row,
        result: Versioned::of_mark(mark),
        served_by: if shard.is_some() { ServedBy::Primary } else { ServedBy::Nodes },
        shard: shard.unwrap_or(0),
        ..*done
    }
}

impl Watcher {
    /// Gives the checkers the rows of a request that has ended.
    pub(super) fn sql_request_ended(&mut self, now: SimTime, client: NodeId, done: &Completed) {
        let Some(history) = &mut self.sql else { return };
        if let Some(first) = history.typed_request_of(done.id) {
            self.typed_request_ended(now, client, (first, done));
        } else if let Some(open) = history.open.remove(&done.id) {
            self.conclude(now, client, (done.id, open), done);
        }
    }

    /// Leaves the end of a request for its console. The rows of a transaction go to the checkers when that ends.
    fn typed_request_ended(
        &mut self,
        now: SimTime,
        client: NodeId,
        (first, done): (OperationId, &Completed),
    ) {
        let Some(history) = &mut self.sql else { return };
        let Some(mut open) = history.open_typed.remove(&first) else { return };
        let mut end = TypedEnd {
            done: *done,
            answer: open.answers.last().map(|(answer, _)| Rc::clone(answer)),
            written: open.stored.keys().map(|(_, key)| key.clone()).collect(),
            copies: (std::mem::take(&mut open.copies), std::mem::take(&mut open.changed_copies)),
            is_queued: !open.queued.is_empty(),
            is_stale: false,
        };
        if open.goes_on && done.outcome.is_ok() {
            // A snapshot can be older than the writes that the checkers remember.
            self.recorder.unchecked += u64::from(open.outputs().any(|own| own.reads.is_some()));
            open.answers.clear();
            history.open_typed.insert(first, open);
        } else {
            let stale_reads = self.recorder.counts.stale_reads;
            // A statement can begin at the very time of the answer before it, and the checkers take equal times as
            // concurrent. No server has got it a nanosecond later.
            let invoked = now.min(SimTime(done.invoked.0 + 1));
            self.conclude(now, client, (first, open), &Completed { invoked, ..*done });
            end.is_stale = self.recorder.counts.stale_reads > stale_reads;
        }
        self.sql.iter_mut().for_each(|history| history.typed_ends.push(end.clone()));
        self.heard.push((client, Output::Client(ClientEvent::Concluded { done: *done, has_writes: false })));
    }

    fn conclude(
        &mut self,
        now: SimTime,
        client: NodeId,
        (id, mut open): (OperationId, Open),
        done: &Completed,
    ) {
        let Some(history) = &mut self.sql else { return };
        if open.unlogged.is_none() {
            history.append(now, Entry::Ended(id, done.outcome));
        }
        history.results.iter_mut().for_each(|results| {
            let rows = open.outputs().filter_map(|own| own.affected).sum();
            results.extend(
                open.answers.last().map(|(last, _)| (done.id, (Rc::clone(last), [rows, open.copies]))),
            )
        });
        if !done.outcome.is_ok() {
            history.failed_upkeeps += u64::from(open.has_upkeep && done.outcome.is_failure());
        }
        self.check_reads(now, client, done, &open);
        if !done.outcome.is_ok() {
            return;
        }
        for (id, key) in open.queued.iter().copied().filter(|(write, _)| open.has_confirmed(write.0)) {
            let write =
                Completed { id, kind: OperationKind::Write, key, result: Versioned::default(), ..*done };
            self.acknowledge(&write, now);
            self.sql.iter_mut().for_each(|history| _ = history.queued.insert(id, (write, Stored::new())));
            // Until a worker has run it, nobody knows the rows whose reads could miss it.
            self.recorder.unchecked += 1;
        }
        let mut stored = std::mem::take(&mut open.stored);
        stored.retain(|(write, _), _| open.has_confirmed(*write));
        self.each_write(stored, |watcher, written| {
            // A shard that has only prepared the row has not given it a version, which reads could be compared with.
            if written.0.version == 0 {
                watcher.acknowledge(&write_of(written, done), now);
            } else {
                watcher.ended(now, client, write_of(written, done), false);
            }
        });
    }

    /// Calls `acknowledge` for each followed write. The writes of several columns or copies of one row count as one.
    fn each_write(&mut self, stored: Stored, mut acknowledge: impl FnMut(&mut Watcher, (Mark, Option<u16>))) {
        // The first mark of each row of a ring, by write and by the high bits of the token.
        let mut rows = BTreeMap::<(u64, u32), Vec<(Key, KeyId)>>::new();
        let mut copies = BTreeMap::new();
        for ((write, key), (mark, shard)) in stored.into_iter().filter(|(_, (mark, _))| mark.row > 0) {
            let mut first = None;
            if self.blueprint.traffic.keys.database().is_some_and(|own| own.is_of_reference(&key)) {
                first = Some(*copies.entry((write, key.marked().0)).or_insert(mark.row))
                    .filter(|own| *own != mark.row);
            } else if shard.is_none() {
                let known = rows.entry((write, key.marked().1)).or_default();
                first = known.iter().find(|(own, _)| is_same_row(own, &key)).map(|(_, row)| *row);
                known.extend(first.is_none().then_some((key, mark.row)));
            }
            let counted = self.recorder.writes_between;
            if let Some((first, writes)) = first.zip(self.writes.as_mut()) {
                writes.ledger.count_with(first, (mark.row, write));
            }
            acknowledge(self, (mark, shard));
            if first.is_some() {
                self.recorder.writes_between = counted;
            }
        }
    }

    /// Checks the reads of a request. Of one that has not succeeded, only those count that have missed its own writes.
    fn check_reads(&mut self, now: SimTime, client: NodeId, done: &Completed, open: &Open) {
        let (blueprint, stale_reads) = (Rc::clone(&self.blueprint), self.recorder.counts.stale_reads);
        let Some(tables) = blueprint.traffic.keys.row_ids() else { return };
        let all = open.answers.iter().filter_map(|(answer, confirmed)| {
            Some((answer.result.as_ref().ok()?.reads.as_ref()?, *confirmed))
        });
        for (reads, confirmed) in all {
            let (mut is_partial, mut stale) = (reads.is_partial, None);
            for read in &reads.rows {
                let missed = open.missed_by(read, confirmed, done.invoked);
                if missed.is_none() && !done.outcome.is_ok() {
                    continue;
                }
                let since =
                    self.sql.as_ref().and_then(|history| history.outdated_since(tables, read, done.invoked));
                if let (Some(since), Some(requests), Some(request)) =
                    (since, &mut self.requests, done.named_request())
                {
                    requests.tally(request).outdated_for.record(done.invoked.since(since));
                }
                let Some(key) = tables.id(&read.key, None) else {
                    is_partial = true;
                    continue;
                };
                let served_by = match read.origin {
                    Origin::Primary => ServedBy::Primary,
                    Origin::Replica => ServedBy::Replica,
                    Origin::Ring => ServedBy::Nodes,
                    Origin::Cache => ServedBy::Cache,
                };
                // A row with several stale columns is one stale read.
                if read.origin == Origin::Ring && stale.is_some_and(|own| is_same_row(own, &read.key)) {
                    continue;
                }
                let result = match read.mark {
                    Mark { write: 0, is_delete: false, .. } => Versioned::initial(0),
                    mark => Versioned::of_mark(mark),
                };
                let is_due = |own: &SqlHistory| own.initial_rows.should_exist(&*tables.database, &read.key);
                self.recorder.lacks_initial_row =
                    result.version == 0 && self.sql.as_deref().is_some_and(is_due);
                self.recorder.missed_in_request = missed;
                let (kind, before) = (OperationKind::Read, self.recorder.counts.stale_reads);
                self.ended(
                    now,
                    client,
                    Completed {
                        kind,
                        key,
                        result,
                        served_by,
                        shard: read.shard,
                        outcome: Outcome::Ok,
                        ..*done
                    },
                    false,
                );
                (self.recorder.lacks_initial_row, self.recorder.missed_in_request) = (false, None);
                stale = (self.recorder.counts.stale_reads > before).then_some(&read.key);
            }
            self.recorder.unchecked += u64::from(is_partial && done.outcome.is_ok());
        }
        if let Some(history) = self
            .sql
            .as_mut()
            .filter(|own| own.results.is_some() && self.recorder.counts.stale_reads > stale_reads)
        {
            history.stale_requests.insert(done.id);
        }
    }

    /// Lets the ledger follow the rows that a worker has written for a queued statement, in place of that statement.
    pub(super) fn queued_write_executed(&mut self, now: SimTime, (id, is_ok): (OperationId, bool)) {
        let Some((queued, stored)) = self.sql.as_mut().and_then(|history| history.queued.remove(&id)) else {
            return;
        };
        if is_ok {
            self.writes.iter_mut().for_each(|writes| writes.ledger.withdraw(queued.key, id.0));
        }
        self.each_write(stored, |watcher, written| {
            watcher.acknowledge(&write_of(written, &Completed { invoked: now, ..queued }), now);
        });
    }
}
