//! The rows, index entries and copies that a statement writes.
//!
//! A write never changes a row's columns, so the rows that it matches are known before it is sent. The number of
//! rows is fixed too: an `INSERT` writes the existing row that best fits its values.

use crate::data::{Data, RowNumber, SortColumn};
use crate::execution::{Arguments, InitialRows, NO_ROWS, Query, Tuple};
use crate::plan::{Change, Plan, Purpose, Route, Statement, Value};

/// A table's rows, or the entries of one of its global indexes. An entry has the number of its row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Segment {
    pub table: usize,
    pub index: Option<usize>,
}

/// One row or index entry that a statement writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WrittenRow {
    pub segment: Segment,
    pub row: RowNumber,
    /// For an index entry or a copy, the position of the write of its source row in the list of writes.
    pub source: Option<usize>,
}

impl Statement {
    fn query<'c>(
        &'c self,
        data: &'c Data,
        route: &'c Route,
        arguments: &Arguments,
        outer: Tuple,
    ) -> Query<'c> {
        Query { data, statement: self, route, arguments: arguments.clone(), outer }
    }

    /// Returns the writes of the statement: its rows, then their entries in global indexes, then their copies.
    pub fn written_rows(&self, data: &Data, arguments: &Arguments) -> Vec<WrittenRow> {
        let (Some(write), Some(route)) = (&self.write, self.main_routes().next()) else { return Vec::new() };
        let query = self.query(data, route, arguments, NO_ROWS);
        let rows: Vec<RowNumber> = match &write.change {
            Change::Insert(rows) => {
                (0..).zip(rows).map(|(place, values)| query.row_for(values, place)).collect()
            }
            _ => query.evaluate(&InitialRows).rows.iter().map(|row| row.tuple[0]).collect(),
        };
        self.with_copies(data, arguments, &rows)
    }

    /// Returns the writes of some rows, followed by those of their entries in global indexes and of their copies.
    pub fn with_copies(&self, data: &Data, arguments: &Arguments, rows: &[RowNumber]) -> Vec<WrittenRow> {
        let (Some(write), table) = (&self.write, self.sources[0]) else { return Vec::new() };
        let own =
            |row: &RowNumber| WrittenRow { segment: Segment { table, index: None }, row: *row, source: None };
        let mut written = Vec::from_iter(rows.iter().map(own));
        let indexes = write.global_indexes.iter().map(|index| Segment { table, index: Some(*index) });
        for segment in
            indexes.chain(write.copied_tables.iter().map(|table| Segment { table: *table, index: None }))
        {
            let entry =
                |(source, row): (usize, &RowNumber)| WrittenRow { segment, row: *row, source: Some(source) };
            written.extend(rows.iter().enumerate().map(entry));
        }
        for route in self.routes.iter().filter(|route| route.purpose == Purpose::Copies) {
            let (step, segment) = (&route.steps[0], Segment { table: route.steps[0].table, index: None });
            for (source, row) in rows.iter().enumerate() {
                let copies = self.query(data, route, arguments, [*row, 0, 0]).evaluate(&InitialRows).rows;
                let source = Some(source);
                written.extend(copies.iter().map(|copy| WrittenRow {
                    segment,
                    row: copy.tuple[step.source],
                    source,
                }));
            }
        }
        written
    }

    /// Takes away the upkeep of the index entries and copies in the tables for which `is_deferred` holds, and
    /// returns it as a statement of its own. A unique index stays, because it has to refuse duplicates at once.
    pub fn defer(&mut self, data: &Data, is_deferred: impl Fn(usize) -> bool) -> Option<Statement> {
        let (table, mut later) = (self.sources[0], self.clone());
        let (write, own) = (self.write.as_mut()?, later.write.as_mut()?);
        let moves = |index: &mut usize| is_deferred(table) && !data.table(table).indexes[*index].is_unique;
        own.global_indexes = write.global_indexes.extract_if(.., moves).collect();
        own.copied_tables = write.copied_tables.extract_if(.., |copy| is_deferred(*copy)).collect();
        let searches = 1 + self.routes.iter().position(|route| route.purpose == Purpose::Rows)?;
        later.routes.truncate(searches);
        later.routes.extend(self.routes.extract_if(searches.., |route| is_deferred(route.steps[0].table)));
        let has_work = own.global_indexes.len() + own.copied_tables.len() + later.routes.len() > searches;
        has_work.then_some(later)
    }

    /// Returns the value that an `UPDATE` sets, if it names one.
    pub fn assigned(&self, data: &Data, arguments: &Arguments) -> Option<i64> {
        let Change::Set(Some(value)) = &self.write.as_ref()?.change else { return None };
        Some(self.query(data, &self.routes[0], arguments, NO_ROWS).value(*value, &NO_ROWS))
    }
}

impl Plan {
    /// [Defers](Statement::defer) the upkeep of copies, for the pairs of a source table and a table with copies that
    /// `is_deferred` names. Adds a plan to `deferred` for each statement that has any. A transaction defers nothing.
    pub fn defer(
        &mut self,
        data: &Data,
        is_deferred: impl Fn(usize, usize) -> bool,
        deferred: &mut Vec<Plan>,
    ) {
        for statement in
            self.statements.iter_mut().filter(|statement| statement.write.is_some() && !self.is_atomic)
        {
            let source = statement.sources[0];
            if let Some(later) = statement.defer(data, |holder| is_deferred(source, holder)) {
                statement.write.iter_mut().for_each(|write| write.deferred = Some(deferred.len()));
                deferred.push(Plan {
                    statements: vec![later],
                    parameters: self.parameters.clone(),
                    is_atomic: false,
                });
            }
        }
    }
}

impl Query<'_> {
    /// Chooses the row that stands for an inserted one: the row with its primary key, or else one with its shard
    /// key, or else any.
    fn row_for(&self, values: &[(usize, Value)], place: u64) -> RowNumber {
        let (data, table) = (self.data, self.statement.sources[0]);
        let with_key = |key: &[usize]| {
            let key = Vec::from_iter(key.iter().copied().map(SortColumn::ascending));
            let order = data.order(table, &key);
            let mut range = 0..order.len();
            for by in &key {
                let value = self.value(values.iter().find(|(column, _)| *column == by.column)?.1, &NO_ROWS);
                range = data.narrow((table, &order), range, *by, (value, value));
            }
            order[range.clone()].get(self.arguments.seed.below(range.len(), place)).copied()
        };
        let keys = [&data.table(table).primary_key, &data.table(table).shard_key];
        keys.into_iter()
            .filter(|key| !key.is_empty())
            .find_map(|key| with_key(key))
            .or_else(|| with_key(&[]))
            .unwrap_or(0)
    }
}
