//! The calls of a request.
//!
//! A query is a `Select` whose key belongs to a table. `rows` is its route's id plus one, `value` has the seed of
//! its parameters, and `operand` and the top of `value` have the rows that earlier routes found. A write of a table's
//! row on sharded SQL has a flag and the number of changed local indexes in `after`. If workers have to
//! write copies of the row, its size is larger by the number of their plan plus one. That stands for the list of changed
//! columns in a change event, and is the one field that survives a binlog.

use super::CALLS_MAX;
use crate::client_event::Completed;
use crate::operation::{
    DERIVED, KeyId, Number, Operand, OperationId, OperationKind, Precondition, Request, Versioned,
};
use crate::program::{Instruction, Program, Verb};
use crate::steps::Steps;
use faultline_engine::custody::Report;
use faultline_engine::random::mix;
use faultline_tables::catalog::{Catalog, RouteId, RoutePlace};
use faultline_tables::data::RowNumber;
use faultline_tables::execution::{Arguments, NO_ROWS, Query, Seed, Tuple};
use faultline_tables::plan::{Change, Purpose, Reach, Statement};
use faultline_tables::schema::{Store, Table};
use faultline_tables::writes::{Segment, WrittenRow};
use std::rc::Rc;

const ROW_BITS: u32 = 15;
const ROW_MASK: u32 = (1 << ROW_BITS) - 1;
/// Marks the write of a table's row, which exists although nothing was written to it yet.
const IS_TABLE_ROW: u64 = 1 << 63;
/// The size of a statement's text in a message.
const QUERY_BYTES: u32 = 80;

/// A request with all its calls.
pub struct Expansion {
    pub steps: Steps,
    /// Which write repeats which other one in an index entry or a copy.
    pub copies: Vec<Report>,
    /// Whether the request writes more than [`CALLS_MAX`] rows. Its writes are then left out.
    pub is_too_large: bool,
}

impl Expansion {
    pub(crate) fn of(steps: Steps) -> Expansion {
        Expansion { steps, copies: Vec::new(), is_too_large: false }
    }
}

/// Builds the call that sends a query. It is a plain read if the query wants one row by its key, so caches can
/// answer it.
pub(super) fn call(
    catalog: &Catalog,
    route: RouteId,
    query: &Query,
    id: OperationId,
    may_read: bool,
) -> Request {
    let first_key = catalog.first_keys(query)[query.route.steps[query.route.routed_by].source];
    if let Some(row) = query.point().filter(|_| may_read) {
        return Request::point(id, OperationKind::Read, first_key + row, 0);
    }
    let [first, second, third] = query.outer;
    Request {
        rows: route.0 + 1,
        value: query.arguments.seed.0 | u64::from(third) << Seed::BITS,
        operand: Operand::Set((first << ROW_BITS | second) as Number),
        ..Request::point(id, OperationKind::Select, first_key + query.anchor(), QUERY_BYTES)
    }
}

/// Returns the route, the seed and the outer rows that a call names, or `None` if it is no query.
#[inline]
pub(super) fn decode(catalog: &Catalog, request: &Request) -> Option<(RouteId, Seed, Tuple)> {
    let (OperationKind::Select, Operand::Set(rows)) = (request.kind, request.operand) else { return None };
    let outer = [rows as u32 >> ROW_BITS, rows as u32 & ROW_MASK, (request.value >> Seed::BITS) as u32];
    let seed = Seed(request.value & ((1 << Seed::BITS) - 1));
    catalog.keys().contains(&request.key).then(|| (route_of(request), seed, outer))
}

/// Returns the route of a request that is a query.
pub fn route_of(query: &Request) -> RouteId {
    RouteId(query.rows - 1)
}

/// Returns which shards a request asks, or `None` if it is no query.
pub fn reach_of(catalog: &Catalog, request: &Request) -> Option<Reach> {
    decode(catalog, request).map(|(route, ..)| catalog.route(route).reach)
}

/// Returns the query that a request sends, or `None` if it is something else.
#[inline]
pub fn query_of<'c>(catalog: &'c Catalog, request: &Request) -> Option<Query<'c>> {
    decode(catalog, request).map(|(route, seed, outer)| catalog.query(route, seed, outer))
}

#[inline]
pub(crate) fn is_of_table_row(write: &Request) -> bool {
    write.after & IS_TABLE_ROW != 0
        && write.precondition != Precondition::Fenced
        && write.kind != OperationKind::Replace
}

/// Returns how many entries of local indexes a SQL server has to change for a write.
#[inline]
pub fn local_indexes_written(write: &Request) -> u64 {
    if is_of_table_row(write) { write.after & !IS_TABLE_ROW } else { 0 }
}

/// Returns the result of an operation that has no row of its own, with the index of the request's plan.
pub(crate) fn marked_with_plan(plan: u8) -> Versioned {
    Versioned { value: IS_TABLE_ROW | u64::from(plan), ..Versioned::default() }
}

/// Returns the plan of a finished request, unless it was one read or write of a row that got its answer.
pub fn plan_of(done: &Completed) -> Option<u8> {
    (done.result == marked_with_plan(done.result.value as u8)).then_some(done.result.value as u8)
}

/// Expands the request with a plan's index into its calls, whose ids count up from `first`.
pub fn expand(catalog: &Catalog, plan: usize, seed: Seed, first: OperationId) -> Expansion {
    let (own, data) = (catalog.plan(plan), &catalog.data);
    let (arguments, is_one_call) = (own.arguments(data, seed), own.is_one_call());
    let written =
        Vec::from_iter(own.statements.iter().map(|statement| statement.written_rows(data, &arguments)));
    let is_too_large = written.iter().map(Vec::len).sum::<usize>() > CALLS_MAX;
    let last_write = own.statements.iter().rposition(|statement| statement.write.is_some());
    let mut calls = Calls { catalog, arguments, first, list: Vec::new(), copies: Vec::new() };
    for (place, statement) in own.statements.iter().enumerate() {
        let is_by_key = statement.write.as_ref().is_some_and(|write| write.is_by_key);
        if !is_by_key || statement.routes.len() > 1 || written[place].is_empty() || is_too_large {
            let route = catalog.route_id(RoutePlace { plan, statement: place, route: 0 });
            let query = Query {
                data,
                statement,
                route: &statement.routes[0],
                arguments: calls.arguments.clone(),
                outer: NO_ROWS,
            };
            // The client reports a plain read without asking whether it is of a copy.
            let may_read = is_one_call && statement.write.is_none() && query.route.copied_sources.is_empty();
            calls.list.push(call(catalog, route, &query, calls.next_id(), may_read));
        }
        if is_too_large {
            break;
        } else if !own.is_atomic {
            calls.add_writes(statement, &written[place]);
        } else if let Some(row) = written.iter().flatten().next().filter(|_| last_write == Some(place)) {
            // The queries come first, since each would need a second connection while the transaction holds one.
            let key = catalog.first_key(row.segment) + row.row;
            calls.list.push(Request::point(calls.next_id(), OperationKind::Begin, key, 0));
            own.statements
                .iter()
                .zip(&written)
                .for_each(|(statement, rows)| calls.add_writes(statement, rows));
            calls.list.push(Request::point(calls.next_id(), OperationKind::Commit, key, 0));
        }
    }
    let program = (!is_one_call).then(|| {
        Rc::new(Program { instructions: calls.list.iter().map(instruction).collect(), ..Program::default() })
    });
    Expansion { steps: Steps(calls.list.into(), program), copies: calls.copies, is_too_large }
}

/// Returns the deferred plan that a write of a table's row calls for, and the row.
fn deferred_plan(catalog: &Catalog, write: &Request) -> Option<(usize, RowNumber)> {
    let is_of_table = |(segment, _): &(Segment, RowNumber)| segment.index.is_none() && write.is_write();
    let (segment, row) = catalog.row_of(write.key).filter(is_of_table)?;
    let size =
        if write.kind == OperationKind::Delete { 0 } else { catalog.data.table(segment.table).row_bytes() };
    let plan = catalog.deferred.clone().nth(write.bytes.checked_sub(size + 1)? as usize)?;
    (catalog.plan(plan).statements[0].sources[0] == segment.table).then_some((plan, row))
}

/// Returns the index entries and copies that workers have to write for a write, each with its segment.
fn deferred_writes(catalog: &Catalog, write: &Request) -> Vec<(Segment, KeyId)> {
    let Some((plan, row)) = deferred_plan(catalog, write) else { return Vec::new() };
    let (plan, data) = (catalog.plan(plan), &catalog.data);
    let written = plan.statements[0].with_copies(data, &plan.arguments(data, Seed(0)), &[row]);
    written[1..].iter().map(|copy| (copy.segment, catalog.first_key(copy.segment) + copy.row)).collect()
}

/// Returns the calls that workers make to one store when they hear of a write: the queries that find the row's
/// copies, and the writes of those and of its index entries. They all have the event's id.
pub fn deferred_calls(catalog: &Catalog, event: &Request, part: usize) -> Vec<Request> {
    let Some((plan, row)) = deferred_plan(catalog, event) else { return Vec::new() };
    let (routes, is_here) =
        (&catalog.plan(plan).statements[0].routes, |table| catalog.data.table(table).part == part);
    let searches = (0..routes.len()).skip_while(|route| routes[*route].purpose != Purpose::Rows).skip(1);
    let search = |route: usize| {
        let route = catalog.route_id(RoutePlace { plan, statement: 0, route });
        call(catalog, route, &catalog.query(route, Seed(0), [row, 0, 0]), event.id, false)
    };
    let write = |(segment, key): (Segment, KeyId)| {
        let table = catalog.data.table(segment.table);
        let (kind, operand, bytes) = match event.operand {
            _ if event.kind == OperationKind::Delete => (OperationKind::Delete, Operand::None, 0),
            Operand::Set(number) | Operand::Add(number) => {
                (OperationKind::Write, Operand::Set(number), bytes_of(table, segment))
            }
            _ => (OperationKind::Write, Operand::Set(0), bytes_of(table, segment)),
        };
        let after = if table.store == Store::Ring { 0 } else { IS_TABLE_ROW };
        Request { operand, after, value: event.value | DERIVED, ..Request::point(event.id, kind, key, bytes) }
    };
    let writes = deferred_writes(catalog, event).into_iter().filter(|(segment, _)| is_here(segment.table));
    searches
        .filter(|route| is_here(routes[*route].steps[0].table))
        .map(search)
        .chain(writes.map(write))
        .collect()
}

fn bytes_of(table: &Table, segment: Segment) -> u32 {
    segment.index.map_or_else(|| table.row_bytes(), |index| table.entry_bytes(&table.indexes[index]))
}

fn instruction(call: &Request) -> Instruction {
    let verb = match call.kind {
        OperationKind::Begin => Verb::Begin,
        OperationKind::Commit => Verb::Commit,
        OperationKind::Select => Verb::Read,
        _ => Verb::Write,
    };
    Instruction { verb, row: None, value: None, is_compensation: false, token_of: None }
}

struct Calls<'c> {
    catalog: &'c Catalog,
    arguments: Arguments,
    first: OperationId,
    list: Vec<Request>,
    copies: Vec<Report>,
}

impl Calls<'_> {
    fn next_id(&self) -> OperationId {
        OperationId(self.first.0 + self.list.len() as u64)
    }

    fn add_writes(&mut self, statement: &Statement, rows: &[WrittenRow]) {
        let Some(write) = &statement.write else { return };
        let (data, start) = (&self.catalog.data, self.list.len());
        let drawn = || 100 + (mix(self.arguments.seed.0) % 900) as i64;
        let number = statement
            .assigned(data, &self.arguments)
            .unwrap_or_else(drawn)
            .clamp(Number::MIN.into(), Number::MAX.into()) as Number;
        for &WrittenRow { segment, row, source } in rows {
            let (table, key) = (data.table(segment.table), self.catalog.first_key(segment) + row);
            let bytes = bytes_of(table, segment);
            let (kind, operand, bytes) = match write.change {
                Change::Delete => (OperationKind::Delete, Operand::None, 0),
                Change::Add(amount) if table.store != Store::Ring => {
                    (OperationKind::Increment, Operand::Add(amount), bytes)
                }
                _ => (OperationKind::Write, Operand::Set(number), bytes),
            };
            let bytes = bytes + write.deferred.filter(|_| source.is_none()).map_or(0, |plan| plan as u32 + 1);
            let mut call = Request { operand, ..Request::point(self.next_id(), kind, key, bytes) };
            if table.store != Store::Ring {
                call.after =
                    IS_TABLE_ROW | if source.is_none() { write.local_indexes.len() as u64 } else { 0 };
                // An entry or a copy is written in any case, which also repairs it.
                if self.catalog.checks_existence
                    && source.is_none()
                    && !matches!(write.change, Change::Insert(_))
                {
                    call.precondition = Precondition::RowExists;
                }
            }
            let source = source.map(|source| self.list[start + source]);
            self.copies.extend(source.map(|source| Report::Owes {
                source: source.id.0,
                source_key: source.key,
                by: call.id.0,
                key,
            }));
            for (_, key) in deferred_writes(self.catalog, &call) {
                self.copies.push(Report::Owes {
                    source: call.id.0,
                    source_key: call.key,
                    by: call.id.0,
                    key,
                });
            }
            self.list.push(call);
        }
    }
}
