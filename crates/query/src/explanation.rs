//! What a plan does and why, as data and in sentences.

use crate::cures::ROUTING_VALUES_MIN;
use crate::trial::Cost;
use faultline_quantity::Unit;
use faultline_tables::data::Data;
use faultline_tables::plan::{
    Access, Change, Condition, Purpose, Reach, Route, Statement, Step, Test, Value,
};
use faultline_tables::schema::{Store, Table};
use faultline_texts_core::{separator, text};
use serde::Serialize;

/// The plan of one statement, as `faultline query --json` prints it.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Explanation {
    pub routes: Vec<RouteExplanation>,
    pub reads: Vec<TableRead>,
    /// Whether `ORDER BY` needs a sort.
    pub sorted: bool,
    pub local_indexes_written: Vec<String>,
    pub global_indexes_written: Vec<String>,
    /// The tables in which copies are written.
    pub copies_written: Vec<String>,
    #[serde(flatten)]
    pub cost: Cost,
    pub sentences: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RouteExplanation {
    pub tables: Vec<String>,
    pub reach: &'static str,
    /// The global index that names the shards.
    pub lookup: Option<String>,
    /// Whether the route is sent once for each row of the routes before it.
    pub per_row: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TableRead {
    pub table: String,
    /// The index's name, `PRIMARY`, or `None` for a scan of the table.
    pub index: Option<String>,
}

pub fn explain(data: &Data, statement: &Statement, cost: Cost) -> Explanation {
    let table = data.table(statement.sources[0]);
    let index_names =
        |indexes: &[usize]| Vec::from_iter(indexes.iter().map(|index| table.indexes[*index].name.clone()));
    let write = statement.write.as_ref();
    let is_insert = write.is_some_and(|write| matches!(write.change, Change::Insert(_)));
    let searched = statement
        .routes
        .iter()
        .filter(|route| route.purpose == Purpose::Copies)
        .map(|route| route.steps[0].table);
    let copies = write.iter().flat_map(|write| &write.copied_tables).copied().chain(searched);
    let mut explanation = Explanation {
        routes: Vec::new(),
        reads: Vec::new(),
        sorted: statement.is_sorted,
        local_indexes_written: write.map_or_else(Vec::new, |write| index_names(&write.local_indexes)),
        global_indexes_written: write.map_or_else(Vec::new, |write| index_names(&write.global_indexes)),
        copies_written: copies.map(|table| data.table(table).name.clone()).collect(),
        cost,
        sentences: Vec::new(),
    };
    for (place, route) in
        statement.routes.iter().enumerate().filter(|(_, route)| route.purpose == Purpose::Rows)
    {
        let lookup = place.checked_sub(1).and_then(|before| match statement.routes[before].purpose {
            Purpose::IndexLookup(index) => Some(routing_table(data, route).indexes[index].name.clone()),
            _ => None,
        });
        let tables = Vec::from_iter(route.steps.iter().map(|step| data.table(step.table).name.clone()));
        let per_row = !explanation.routes.is_empty();
        let sentences = &mut explanation.sentences;
        sentences.extend(per_row.then(|| text!("query.per-row", tables = tables.join(separator()))));
        sentences.push(reach_sentence(data, statement, route, lookup.as_deref()));
        sentences.extend(few_keys(routing_table(data, route)));
        sentences
            .extend((tables.len() > 1).then(|| text!("query.co-located", tables = tables.join(separator()))));
        for step in route.steps.iter().filter(|_| !is_insert) {
            let table = data.table(step.table);
            sentences.push(access_sentence(table, step));
            sentences.extend(step.seek.iter().chain(&step.filters).find_map(|own| absent_value(data, own)));
            explanation.reads.push(TableRead {
                table: table.name.clone(),
                index: index_name(table, step).map(String::from),
            });
        }
        explanation.routes.push(RouteExplanation { tables, reach: reach_name(route.reach), lookup, per_row });
    }
    let Explanation {
        sentences,
        local_indexes_written: local,
        global_indexes_written: global,
        copies_written: copies,
        ..
    } = &mut explanation;
    sentences.extend(statement.is_sorted.then(|| text!("query.sorted").to_string()));
    let finds_rows = !is_insert && write.is_some_and(|write| !write.is_by_key);
    sentences.extend(finds_rows.then(|| text!("query.writes-each").to_string()));
    sentences.extend(index_sentences(local, global));
    sentences
        .extend((!copies.is_empty()).then(|| text!("query.writes-copies", names = copies.join(separator()))));
    for route in statement.routes.iter().filter(|route| route.purpose == Purpose::Copies) {
        sentences.push(text!("query.finds-copies", how = reach_sentence(data, statement, route, None)));
        sentences.push(access_sentence(routing_table(data, route), &route.steps[0]));
    }
    explanation
}

/// Says which local and global indexes a write changes.
pub fn index_sentences(local: &[String], global: &[String]) -> impl Iterator<Item = String> + use<> {
    let local = (!local.is_empty())
        .then(|| text!("query.writes-local", count = local.len(), names = local.join(separator())));
    let global = (!global.is_empty())
        .then(|| text!("query.writes-global", count = global.len(), names = global.join(separator())));
    local.into_iter().chain(global)
}

fn routing_table<'d>(data: &'d Data, route: &Route) -> &'d Table {
    data.table(route.steps[route.routed_by].table)
}

pub fn reach_name(reach: Reach) -> &'static str {
    match reach {
        Reach::One => "one",
        Reach::Some => "some",
        Reach::Lookup => "lookup",
        Reach::Every => "every",
        Reach::Reference => "reference",
    }
}

fn column_names(table: &Table, columns: impl Iterator<Item = usize>) -> String {
    Vec::from_iter(columns.map(|column| table.columns[column].name.as_str())).join(", ")
}

fn reach_sentence(data: &Data, statement: &Statement, route: &Route, lookup: Option<&str>) -> String {
    let own = routing_table(data, route);
    let (table, key) = (&own.name, column_names(own, own.shard_key.iter().copied()));
    match (route.reach, own.store == Store::Ring) {
        (Reach::One, true) => text!("query.ring.one", table, key),
        (Reach::Some, true) => text!("query.ring.some", table, key),
        (_, true) => text!("query.ring.every", table, key),
        (Reach::One | Reach::Some | Reach::Every, _) if own.store == Store::Unsharded => {
            text!("query.unsharded").to_string()
        }
        (Reach::Reference, _) if statement.write.is_some() => text!("query.reference-write", table),
        (Reach::Reference, _) => text!("query.reference", table),
        (Reach::Lookup, _) => text!("query.lookup", table, index = lookup.unwrap_or_default()),
        _ if own.shard_key.is_empty() => text!("query.no-key", table),
        (Reach::One, _) => text!("query.one", table, key),
        (Reach::Some, _) => text!("query.some", table, key),
        (Reach::Every, _) => text!("query.every", table, key),
    }
}

/// Warns of a shard key with too few values to spread a large table.
fn few_keys(table: &Table) -> Option<String> {
    let count =
        table.shard_key.iter().fold(1, |count: u64, key| count.saturating_mul(table.columns[*key].values));
    let is_spread = table.store != Store::Unsharded && !table.shard_key.is_empty();
    (is_spread && count < ROUTING_VALUES_MIN && table.rows >= 100 * count).then(|| {
        text!("query.few-keys", table = table.name, count, rows = amount((table.rows / count) as f64))
    })
}

/// Warns of an equality with a number that its column does not have.
fn absent_value(data: &Data, Condition { field, test, .. }: &Condition) -> Option<String> {
    let (Test::Equal(Value::Constant(value)), own) = (test, &data.table(field.table).columns[field.column])
    else {
        return None;
    };
    let (least, most) = (own.least(), own.least() + own.values as i64 - 1);
    let is_in_a_row =
        || data.column(field.table, field.column).iter().any(|other| i64::from(*other) == *value);
    (!(least..=most).contains(value) && !is_in_a_row())
        .then(|| text!("query.absent-value", column = own.name, least, most = amount(most as f64)))
}

fn index_name<'t>(table: &'t Table, step: &Step) -> Option<&'t str> {
    match step.access {
        Access::Scan | Access::HashJoin => None,
        Access::PrimaryKey => Some("PRIMARY"),
        Access::Index(index) => Some(&table.indexes[index].name),
    }
}

fn access_sentence(own: &Table, step: &Step) -> String {
    let (table, index) = (&own.name, index_name(own, step).unwrap_or_default());
    let columns = column_names(own, step.seek.iter().map(|condition| condition.field.column));
    let filtered = column_names(own, step.filters.iter().map(|condition| condition.field.column));
    let read = match step.access {
        Access::Scan if step.filters.is_empty() => return text!("query.scan", table),
        Access::Scan => return text!("query.scan-filter", table, filtered),
        Access::HashJoin => return text!("query.hash-join", table, columns),
        _ if step.seek.is_empty() => text!("query.index-order", table, index),
        Access::PrimaryKey => text!("query.primary-key", table, columns),
        Access::Index(_) => text!("query.index", table, index, columns),
    };
    if step.filters.is_empty() { read } else { text!("query.then-filter", read, filtered) }
}

/// Formats a mean number of rows or shards.
pub fn amount(count: f64) -> String {
    Unit::Count.written(if count >= 10.0 { count.round() } else { (count * 10.0).round() / 10.0 })
}

/// Returns what the simulation of tables leaves out, one sentence each.
pub fn simplifications(data: &Data) -> Vec<String> {
    let tables = &data.schema.tables;
    let scale =
        (data.scale.0 > 1).then(|| text!("query.simplified.scale", scale = amount(data.scale.0 as f64)));
    let always = [
        text!("query.simplified.defaults"),
        text!("query.simplified.parameters"),
        text!("query.simplified.writes"),
        text!("query.simplified.null"),
        text!("query.simplified.unchecked"),
    ];
    let reference =
        tables.iter().any(|table| table.is_reference).then_some(text!("query.simplified.reference"));
    let ring =
        tables.iter().any(|table| table.store == Store::Ring).then_some(text!("query.simplified.ring"));
    scale.into_iter().chain(always.into_iter().chain(reference).chain(ring).map(String::from)).collect()
}
