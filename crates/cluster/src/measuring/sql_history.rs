//! Follows requests of SQL statements through the [notes](Note) of callers and servers.
//!
//! Nobody knows a statement's rows before it has run. So when a client gets its answer, the rows that the request has read
//! and committed go to the checkers and the ledger, as if the client had listed them. The history also keeps the statements
//! and commits of all requests that write, to show how a rule was broken.

use super::watcher::Watcher;
use faultline_engine::{NodeId, PagedVec, SimTime};
use faultline_rows::answer::{Answer, RowRead};
use faultline_rows::key::Key;
use faultline_rows::request::Prepared;
use faultline_rows::store::Mark;
use faultline_rows::value::Row;
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{OperationId, OperationKind, Outcome, ServedBy, Versioned};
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

/// A request whose client waits.
#[derive(Clone, Default)]
struct Open {
    answers: Vec<Rc<Answer>>,
    /// The ids of the writes that its caller knows to be committed.
    confirmed: Vec<u64>,
    /// The last write of each row under each id, with its shard.
    stored: BTreeMap<(u64, Key), (Mark, u16)>,
    /// What it has sent and got before its first statement that can write. `None` from then on.
    unlogged: Option<Vec<(SimTime, Entry)>>,
}

#[derive(Clone, Default)]
pub struct SqlHistory {
    open: BTreeMap<OperationId, Open>,
    /// The requests that have ended in the current event, each with its client. They wait for the event's notes.
    pub(super) ended: Vec<(NodeId, Completed)>,
    entries: PagedVec<Option<(SimTime, Entry)>>,
    /// The answer to the last statement of each request, if a script wants to show them.
    pub results: Option<BTreeMap<OperationId, Rc<Answer>>>,
    /// The requests of a script that have read a stale row.
    pub stale_requests: BTreeSet<OperationId>,
    /// Whether some written rows were too many for the checkers to follow.
    pub has_unfollowed_rows: bool,
}

impl SqlHistory {
    pub fn entries(&self) -> impl Iterator<Item = &(SimTime, Entry)> {
        self.entries.iter().flatten()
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
        self.open.insert(id, Open { unlogged: Some(Vec::new()), ..Open::default() });
    }

    /// Returns the request of a call, unless it has ended.
    fn open(&mut self, call: OperationId) -> Option<(OperationId, &mut Open)> {
        let call = call.in_attempt(0);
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

    pub(super) fn observe(&mut self, note: &Note, now: SimTime) {
        match note.clone() {
            Note::Sent { call, statement, arguments } => {
                let can_write = statement.needs_primary();
                self.log_call(now, (call, Entry::Sent { call, statement, arguments }), can_write);
            }
            Note::Answered { call, answer } => {
                self.open(call).into_iter().for_each(|(_, open)| open.answers.push(Rc::clone(&answer)));
                self.log_call(now, (call, Entry::Answered { call, answer }), false);
            }
            Note::Confirmed { write } => {
                self.open(write).into_iter().for_each(|(_, open)| open.confirmed.push(write.0))
            }
            Note::Stored { shard, rows } => {
                self.has_unfollowed_rows |= rows.iter().any(|(_, mark, _)| mark.row == 0);
                if let Some((_, open)) = self.open(OperationId(rows[0].1.write)) {
                    open.stored.extend(
                        rows.iter().map(|(key, mark, _)| ((mark.write, key.clone()), (*mark, shard))),
                    );
                }
                if rows[0].1.version > 0 {
                    self.append(now, Entry::Committed { shard, rows });
                }
            }
        }
    }
}

impl Watcher {
    /// Gives the checkers the rows of a request that has ended.
    pub(super) fn sql_request_ended(&mut self, now: SimTime, client: NodeId, done: &Completed) {
        let Some(history) = &mut self.sql else { return };
        let Some(open) = history.open.remove(&done.id) else { return };
        if open.unlogged.is_none() {
            history.append(now, Entry::Ended(done.id, done.outcome));
        }
        history
            .results
            .iter_mut()
            .for_each(|results| results.extend(open.answers.last().map(|last| (done.id, Rc::clone(last)))));
        if !done.outcome.is_ok() {
            return;
        }
        let blueprint = Rc::clone(&self.blueprint);
        let Some(ids) = blueprint.traffic.keys.row_ids() else { return };
        let stale_reads = self.recorder.counts.stale_reads;
        for reads in open.answers.iter().flat_map(|answer| &answer.result).flat_map(|output| &output.reads) {
            let mut is_partial = reads.is_partial;
            for RowRead { key, mark, shard, is_at_replica } in &reads.rows {
                let Some(key) = ids.id(key, None) else {
                    is_partial = true;
                    continue;
                };
                let served_by = if *is_at_replica { ServedBy::Replica } else { ServedBy::Primary };
                let read = Completed {
                    kind: OperationKind::Read,
                    key,
                    result: Versioned::of_mark(*mark),
                    served_by,
                    shard: *shard,
                    ..*done
                };
                self.ended(now, client, read, false);
            }
            self.recorder.unchecked += u64::from(is_partial);
        }
        if let Some(history) = self
            .sql
            .as_mut()
            .filter(|own| own.results.is_some() && self.recorder.counts.stale_reads > stale_reads)
        {
            history.stale_requests.insert(done.id);
        }
        for (mark, shard) in
            open.stored.into_values().filter(|(mark, _)| open.confirmed.contains(&mark.write) && mark.row > 0)
        {
            let kind = if mark.is_delete { OperationKind::Delete } else { OperationKind::Write };
            let (id, result) = (OperationId(mark.write), Versioned::of_mark(mark));
            let write =
                Completed { id, kind, key: mark.row, result, served_by: ServedBy::Primary, shard, ..*done };
            // A shard that has only prepared the row has not given it a version, which reads could be compared with.
            if mark.version == 0 {
                self.acknowledge(&write, now);
            } else {
                self.ended(now, client, write, false);
            }
        }
    }
}
