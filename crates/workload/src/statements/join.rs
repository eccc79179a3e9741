//! A service's progress through the queries of one statement.

use super::calls::{call, decode};
use super::reply::{Reply, ReturnedRow, Work, is_deleted};
use super::{CALLS_MAX, values};
use crate::operation::{Cause, OperationId, OperationKind, Request, Response, SelectedRow};
use faultline_tables::catalog::{Catalog, RouteId};
use faultline_tables::execution::{InitialRows, NO_ROWS, Query, Seed, Tuple};
use faultline_tables::plan::Statement;
use faultline_tables::result::{self, Partial};

#[derive(Clone)]
pub struct Join {
    id: OperationId,
    first_route: RouteId,
    seed: Seed,
    progress: result::Join,
    calls: u8,
}

impl Join {
    /// Begins the statement whose first query is `request`. Returns `None` if that is no query.
    pub fn new(catalog: &Catalog, request: &Request) -> Option<Join> {
        let (first_route, seed, _) = decode(catalog, request)?;
        let query = catalog.query(first_route, seed, NO_ROWS);
        let mut progress = result::Join::new(query.statement);
        // The keys of a write say which rows it has, so only its copies have to be searched.
        if query.statement.routes.len() > 1
            && query.statement.write.as_ref().is_some_and(|write| write.is_by_key)
        {
            progress.take(query.statement, query.evaluate(&InitialRows).rows);
        }
        Some(Join { id: request.id, first_route, seed, progress, calls: 0 })
    }

    fn statement<'c>(&self, catalog: &'c Catalog) -> &'c Statement {
        let place = catalog.place_of(self.first_route);
        &catalog.plan(place.plan).statements[place.statement]
    }

    fn query<'c>(&self, catalog: &'c Catalog) -> Option<(RouteId, Query<'c>)> {
        let (route, outer) = self.progress.next(self.statement(catalog))?;
        let route = RouteId(self.first_route.0 + route as u16);
        Some((route, catalog.query(route, self.seed, outer)))
    }

    /// Returns the next call, or `None` if the statement is done. Fails if the join needs too many calls.
    pub fn next_call(&mut self, catalog: &Catalog) -> Result<Option<Request>, Cause> {
        let Some((route, query)) = self.query(catalog) else { return Ok(None) };
        if self.progress.queries_left() > CALLS_MAX && query.statement.output.limit.is_none() {
            return Err(Cause::Overloaded);
        }
        // Consecutive calls get different ids, so that a late reply is not taken for the next one.
        let id = self.id.in_attempt(self.calls);
        self.calls = self.calls.wrapping_add(1);
        Ok(Some(call(catalog, route, &query, id, true)))
    }

    /// Takes the reply to the last call. Returns the answers for the client, and the work of the store.
    pub fn take(
        &mut self,
        catalog: &Catalog,
        sent: &Request,
        response: &Response,
        records: &[SelectedRow],
    ) -> (Vec<Response>, Work) {
        let Some((_, query)) = self.query(catalog) else { return Default::default() };
        if sent.kind == OperationKind::Read {
            let (source, mut tuple) = (query.route.steps[0].source, query.outer);
            tuple[source] = sent.key - catalog.first_keys(&query)[source];
            let row = (!is_deleted(response.result)).then(|| Partial { tuple, totals: Vec::new() });
            self.progress.take(query.statement, row.into_iter().collect());
            let returned = ReturnedRow { key: sent.key, is_copy: !query.route.copied_sources.is_empty() };
            return (vec![returned.answer(*response)], Work::of_one_row(false));
        }
        let reply = Reply::decode(catalog, &query, records);
        // The rows that a write looks for are not returned to anybody.
        let answers = if query.statement.write.is_none() {
            reply.returned_rows(catalog, &query, response)
        } else {
            Vec::new()
        };
        self.progress.take(query.statement, reply.rows);
        (answers, reply.work)
    }

    /// Ends the statement. Returns the values of its rows, if it is the last one of a script's step.
    pub fn into_values(self, catalog: &Catalog) -> Vec<Response> {
        let place = catalog.place_of(self.first_route);
        let is_last = place.statement + 1 == catalog.plan(place.plan).statements.len();
        if !catalog.is_scripted(place.plan) || !is_last || self.statement(catalog).write.is_some() {
            return Vec::new();
        }
        values::halves(self.finish(catalog)).map(values::response).collect()
    }

    /// Returns the rows of a finished `SELECT`, each with the values of its columns.
    pub fn finish(self, catalog: &Catalog) -> Vec<(Tuple, Vec<Option<i64>>)> {
        let statement = self.statement(catalog);
        self.progress.finish(&catalog.data, statement)
    }
}
