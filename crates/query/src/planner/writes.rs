//! Plans a write: how its rows are found, and which indexes and copies it has to maintain.

use super::binding::Bound;
use super::indexes::Choice;
use super::shards::{Routing, route};
use super::{ring, shards};
use crate::QueryError;
use crate::syntax::statements::{self, Operand, Operator, Verb};
use faultline_tables::data::{Data, SortColumn};
use faultline_tables::plan::{
    Access, Change, Condition, Output, Purpose, Reach, Route, Statement, Test, Value, Write,
};
use faultline_tables::schema::Store;
use faultline_texts_core::text;

pub fn plan(bound: &Bound) -> Result<Statement, QueryError> {
    let (table, parsed) = (bound.table(0), bound.parsed);
    let set = Vec::from_iter(
        bound.written.iter().flatten().map(|(column, _)| *column).filter(|_| parsed.verb == Verb::Update),
    );
    let mut statement = if table.store == Store::Ring {
        ring::write(bound)?
    } else if let Some(column) = set.iter().find(|column| table.shard_key.contains(column)) {
        return Err(QueryError::refused(text!("sql.set-shard-key", column = table.columns[*column].name)));
    } else if parsed.verb == Verb::Insert {
        insertion(bound)?
    } else {
        shards::plan(bound)?
    };
    let change = match (parsed.verb, parsed.assignments.first().and_then(|first| first.addition.as_ref())) {
        (Verb::Insert, _) => Change::Insert(bound.written.clone()),
        (Verb::Delete, _) => Change::Delete,
        (_, Some((sign, Operand::Number(amount)))) => {
            Change::Add(sign * (*amount).clamp(-1_000_000, 1_000_000) as i32)
        }
        (_, Some((sign, _))) => Change::Add(*sign),
        (_, None) => {
            Change::Set(Some(bound.written[0][0].1).filter(|value| !matches!(value, Value::Field(_))))
        }
    };
    let changes =
        |columns: &[usize]| parsed.verb != Verb::Update || columns.iter().any(|column| set.contains(column));
    let changed = (0..table.indexes.len()).filter(|index| changes(&table.indexes[*index].columns));
    let (global_indexes, local_indexes) = changed.partition(|index| table.indexes[*index].is_global);
    let tables = &bound.data.schema.tables;
    let is_changed_copy = |other: &usize| {
        let shared =
            Vec::from_iter(tables[*other].columns.iter().filter_map(|column| table.find(&column.name)));
        tables[*other].copy_of == Some(bound.sources[0]) && changes(&shared)
    };
    let copied_tables = (0..tables.len()).filter(is_changed_copy).collect();
    let found = statement.main_routes().next().expect("a write has a route");
    let step = &found.steps[0];
    let lists_keys = step.access == Access::PrimaryKey
        && step.seek.len() == table.primary_key.len()
        && step.seek.iter().all(|condition| condition.test.listed().is_some());
    let is_by_key =
        matches!(found.reach, Reach::One | Reach::Some) && (parsed.verb == Verb::Insert || lists_keys);
    statement.routes.extend(searches_for_copies(bound, &set)?);
    let write = Write {
        change,
        columns: set,
        is_by_key,
        local_indexes,
        global_indexes,
        copied_tables,
        deferred: None,
    };
    Ok(Statement { write: Some(write), ..statement })
}

/// Plans an `INSERT`. Its route says where the rows go, and finds none.
pub fn insertion(bound: &Bound) -> Result<Statement, QueryError> {
    let reach = match bound.written.len() {
        _ if bound.table(0).is_reference => Reach::Reference,
        1 => Reach::One,
        _ => Reach::Some,
    };
    let nothing =
        Condition { field: bound.field_of(0, 0), test: Test::Equal(Value::Constant(-1)), shares: [0.0; 2] };
    let choice = Choice::seeking(0, Access::PrimaryKey, vec![SortColumn::ascending(0)], vec![nothing]);
    let routes = vec![route(
        bound,
        Routing { reach, source: 0, conditions: Vec::new(), lookup: None },
        vec![choice],
        false,
        None,
    )?];
    Ok(Statement { sources: bound.sources.clone(), routes, ..Statement::default() })
}

/// Plans, for each table with a copy of an updated column, the query that finds the copies of one row.
fn searches_for_copies(bound: &Bound, set: &[usize]) -> Result<Vec<Route>, QueryError> {
    let mut routes: Vec<Route> = Vec::new();
    for (table, other) in bound.data.schema.tables.iter().enumerate() {
        let copies = other.columns.iter().filter_map(|column| column.copy);
        let mut keys = Vec::from_iter(
            copies
                .filter(|copy| copy.of.table == bound.sources[0] && set.contains(&copy.of.column))
                .map(|copy| copy.by),
        );
        keys.dedup();
        for by in keys {
            let parsed = statements::Statement { allows_filtering: true, ..Default::default() };
            let (conditions, joins, output, written) =
                (Vec::new(), Vec::new(), Output::default(), Vec::new());
            let mut search = Bound {
                data: bound.data,
                parsed: &parsed,
                sources: vec![bound.sources[0], table],
                conditions,
                joins,
                output,
                written,
            };
            search.joins.push((
                search.field_of(1, by),
                Operator::Equal,
                search.field_of(0, bound.table(0).primary_key[0]),
            ));
            let found = if other.store == Store::Ring {
                vec![ring::search(&search, 1)?]
            } else {
                shards::search(&search, 1)?
            };
            routes.extend(found.into_iter().map(|route| {
                if route.purpose == Purpose::Rows {
                    Route { purpose: Purpose::Copies, ..route }
                } else {
                    route
                }
            }));
        }
    }
    Ok(routes)
}

/// Removes the statements that only update copies which another statement of the request maintains anyway.
pub fn drop_explicit_copies(data: &Data, statements: &mut Vec<Statement>) {
    let searched = statements
        .iter()
        .flat_map(|statement| &statement.routes)
        .filter(|route| route.purpose == Purpose::Copies);
    let whole =
        statements.iter().flat_map(|statement| &statement.write).flat_map(|write| &write.copied_tables);
    let maintained = Vec::from_iter(searched.map(|route| route.steps[0].table).chain(whole.copied()));
    statements.retain(|statement| {
        let table = data.table(statement.sources[0]);
        let is_of_copies = |write: &Write| {
            table.copy_of.is_some()
                || !write.columns.is_empty()
                    && write.columns.iter().all(|column| table.columns[*column].copy.is_some())
        };
        !(maintained.contains(&statement.sources[0]) && statement.write.as_ref().is_some_and(is_of_copies))
    });
}
