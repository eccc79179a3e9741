//! Follows the statements that a script's clients send. A statement has many calls, whose keys depend on what the
//! earlier ones find, and its client reports each row by itself. The script shows one answer for all of them.

use super::moment::Answer;
use crate::message::{Message, Output};
use faultline_engine::NodeId;
use faultline_rows::value::Value;
use faultline_tables::catalog::Catalog;
use faultline_tables::execution::Seed;
use faultline_tables::plan::Change;
use faultline_tables::result::{Join, Partial};
use faultline_workload::client::ScriptedRequest;
use faultline_workload::client_event::ClientEvent;
use faultline_workload::operation::{KeyId, Number, OperationId, OperationKind, Request};
use faultline_workload::statements::{expand, plan_of, value_of};
use std::ops::Range;

/// Maximum number of a statement's written rows whose values the nodes show.
const WATCHED_MAX: usize = 3;

/// A statement whose client waits for the answer.
#[derive(Clone)]
pub(super) struct OpenStatement {
    client: NodeId,
    pub ids: Range<u64>,
    /// Whether the last statement is a `SELECT`.
    returns_rows: bool,
    /// The values that were returned, or else the rows that were written.
    returned: Vec<(KeyId, Option<Number>)>,
    is_stale: bool,
}

/// What a statement that succeeded has done.
#[derive(Clone, Debug, PartialEq)]
pub enum StatementResult {
    Rows {
        columns: Vec<String>,
        rows: Vec<Vec<Value>>,
    },
    /// The server's error.
    Failed(String),
    /// The numbers of written rows, and of written index entries and copies.
    Written {
        rows: usize,
        copies: usize,
        /// Whether some of the rows stand for inserted ones.
        has_inserts: bool,
    },
}

impl OpenStatement {
    /// Returns a plan's statement, the request that makes a client send it, and the first rows that it writes.
    pub fn new(
        catalog: &Catalog,
        plan: usize,
        (client, id): (NodeId, OperationId),
    ) -> (OpenStatement, ScriptedRequest, Vec<KeyId>) {
        let calls = expand(catalog, plan, Seed::of_script(plan), id).steps.0;
        let request =
            Request { rows: plan as u16, ..Request::point(id, OperationKind::Select, calls[0].key, 0) };
        let returns_rows = catalog.plan(plan).statements.last().is_some_and(|last| last.write.is_none());
        (
            OpenStatement {
                client,
                ids: id.0..id.0 + calls.len() as u64,
                returns_rows,
                returned: Vec::new(),
                is_stale: false,
            },
            ScriptedRequest { request, reads_first: false, asks: None, is_batch: false },
            calls.iter().filter(|call| call.is_write()).map(|call| call.key).take(WATCHED_MAX).collect(),
        )
    }

    /// Returns the statement of a database's request with `steps` steps, and the request that makes a client send it.
    pub fn of_request(
        request: usize,
        steps: usize,
        (client, id): (NodeId, OperationId),
    ) -> (OpenStatement, ScriptedRequest) {
        let request = Request { rows: request as u16, ..Request::point(id, OperationKind::Query, 0, 0) };
        (
            OpenStatement {
                client,
                ids: id.0..id.0 + steps as u64,
                returns_rows: true,
                returned: Vec::new(),
                is_stale: false,
            },
            ScriptedRequest { request, reads_first: false, asks: None, is_batch: false },
        )
    }

    fn has(&self, id: OperationId) -> bool {
        self.ids.contains(&id.trunk().in_attempt(0).0)
    }

    /// Returns the key of the statement's call that a message is.
    pub fn key_in(&self, message: &Message) -> Option<KeyId> {
        message
            .first_call()
            .filter(|call| {
                self.has(call.id) && !matches!(call.kind, OperationKind::Query | OperationKind::Execute)
            })
            .map(|call| call.key)
    }

    /// Takes a client's output. Returns `None` if it is about something else, and the answer once there is one.
    pub fn take(&mut self, node: NodeId, output: &Output, is_stale: bool) -> Option<Option<Answer>> {
        let Output::Client(event) = output else { return None };
        let (done, is_last) = match *event {
            _ if node != self.client => return None,
            ClientEvent::Returned { id, key, number } if self.has(id) => {
                self.returned.push((key, number));
                return Some(None);
            }
            ClientEvent::Step(done) if self.has(done.id) => (done, false),
            ClientEvent::Completed(done) | ClientEvent::Concluded { done, .. } if self.has(done.id) => {
                (done, true)
            }
            _ => return None,
        };
        self.is_stale |= is_stale;
        if !self.returns_rows
            && done.kind.is_write()
            && done.outcome.is_ok()
            && !matches!(event, ClientEvent::Concluded { .. })
        {
            self.returned.push((done.key, done.result.number));
        }
        Some(is_last.then(|| Answer {
            done,
            returned: std::mem::take(&mut self.returned),
            is_stale: self.is_stale,
        }))
    }
}

impl StatementResult {
    pub(crate) fn of(catalog: &Catalog, plan: usize, answer: &Answer) -> StatementResult {
        let last = catalog.plan(plan).statements.last().expect("a plan has a statement");
        if last.write.is_some() {
            let is_own = |key: KeyId| {
                catalog.row_of(key).is_some_and(|(segment, _)| {
                    let mut statements = catalog.plan(plan).statements.iter();
                    segment.index.is_none()
                        && statements.any(|own| own.write.is_some() && own.sources[0] == segment.table)
                })
            };
            let rows = answer.returned.iter().filter(|(key, _)| is_own(*key)).count();
            let mut writes = catalog.plan(plan).statements.iter().filter_map(|own| own.write.as_ref());
            let has_inserts = writes.any(|write| matches!(write.change, Change::Insert(_)));
            return StatementResult::Written { rows, copies: answer.returned.len() - rows, has_inserts };
        }
        let columns = Vec::from_iter(last.output.columns.iter().map(|(heading, _)| heading.clone()));
        let values = Vec::from_iter(answer.returned.iter().copied().map(value_of));
        let mut rows = Vec::from_iter(values.chunks(columns.len().max(1)).map(<[_]>::to_vec));
        // A plain read returns its row, and leaves it to the client to choose the columns.
        if let (None, Some((_, row))) = (plan_of(&answer.done), catalog.row_of(answer.done.key)) {
            let (mut join, content) = (Join::new(last), answer.done.result);
            let exists = content.version == 0 || content.number.is_some();
            join.take(
                last,
                Vec::from_iter(exists.then(|| Partial { tuple: [row, 0, 0], totals: Vec::new() })),
            );
            rows = join.finish(&catalog.data, last).into_iter().map(|(_, values)| values).collect();
        }
        let typed = |row: Vec<Option<i64>>| {
            row.into_iter().map(|value| value.map_or(Value::Null, Value::Int)).collect()
        };
        StatementResult::Rows { columns, rows: rows.into_iter().map(typed).collect() }
    }

    pub(crate) fn of_answer(answer: &faultline_rows::answer::Answer) -> StatementResult {
        match answer.result.as_ref().map(|output| (&output.columns, output)) {
            Ok((Some(columns), output)) => StatementResult::Rows {
                columns: columns.to_vec(),
                rows: output.rows.iter().map(|row| row.to_vec()).collect(),
            },
            Ok((None, output)) => StatementResult::Written {
                rows: output.affected.unwrap_or(0) as usize,
                copies: 0,
                has_inserts: false,
            },
            Err(error) => StatementResult::Failed(error.message.clone()),
        }
    }
}
