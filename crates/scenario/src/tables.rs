//! The tables of a design's stores, and the plans of the named requests that consist of statements.
//!
//! A request's steps are SQL statements, or a store replaces them by its own `statements`. So designs side by side
//! can answer the same request from different tables.

pub use crate::requests::are_statements;

use crate::design::{Content, Design, Wire};
use crate::kind::Kind;
use crate::meaning::Meaning;
use crate::schema::{RequestSection, Scenario, ShardRange, SqlSection, WorkloadSection};
use crate::script::Script;
use faultline_query::trial::Shards;
use faultline_query::{Declared, QueryError, StoreText, plan_literally, plan_request, read_stores};
use faultline_tables::catalog::Catalog;
use faultline_tables::data::{Data, Scale};
use faultline_tables::plan::{Plan, Reach, Route};
use faultline_tables::schema::{Store, Table};
use faultline_workload::statements::ROWS_MAX;
use std::collections::BTreeMap;

/// Maximum length of the declarations of one store's tables.
pub const TABLES_CHARS_MAX: usize = 200_000;

/// What a database or a ring declares.
#[derive(Clone, Debug)]
pub struct StoreTables {
    pub part: usize,
    pub store: Store,
    pub tables: String,
    pub statements: BTreeMap<String, Vec<String>>,
}

pub fn stores_of(design: &Design) -> Vec<StoreTables> {
    let store = |part: usize| {
        let (store, tables, statements) = match &design.parts[part].content {
            Content::Database(sql) => (store_of(sql), &sql.tables, &sql.statements),
            Content::Ring(ring) => (Store::Ring, &ring.tables, &ring.statements),
            _ => return None,
        };
        Some(StoreTables { part, store, tables: tables.clone(), statements: statements.clone() })
    };
    (0..design.parts.len()).filter_map(store).collect()
}

/// Reads the tables of all stores. An error comes with its store's part.
pub fn declared(stores: &[StoreTables]) -> Result<Declared, (usize, QueryError)> {
    read_stores(&Vec::from_iter(stores.iter().map(|own| StoreText {
        text: &own.tables,
        store: own.store,
        part: own.part,
    })))
}

/// One statement of a request, and where it stands in the file.
#[derive(Clone, Debug)]
pub struct StatementText {
    pub text: String,
    /// The store whose `statements` have it, or `None` for a step of the request.
    pub part: Option<usize>,
    pub index: usize,
}

impl AsRef<str> for StatementText {
    fn as_ref(&self) -> &str {
        &self.text
    }
}

/// Returns the statements with which a design answers a request. There are none if it has plain steps.
pub fn statements_of(stores: &[StoreTables], name: &str, request: &RequestSection) -> Vec<StatementText> {
    let listed = |part: Option<usize>, texts: &[String]| {
        Vec::from_iter(texts.iter().enumerate().map(|(index, text)| StatementText {
            text: text.clone(),
            part,
            index,
        }))
    };
    let own = stores.iter().filter_map(|store| Some(listed(Some(store.part), store.statements.get(name)?)));
    let own = Vec::from_iter(own.flatten());
    if own.is_empty() && are_statements(&request.steps) { listed(None, &request.steps) } else { own }
}

/// Returns the statements of a script's `sql` step. Its text is SQL, or the name of a request.
pub(crate) fn scripted_statements(
    stores: &[StoreTables],
    workload: &WorkloadSection,
    text: &str,
) -> Vec<String> {
    let named = workload.requests.get(text.trim()).map(|request| statements_of(stores, text.trim(), request));
    let named = named.filter(|statements| !statements.is_empty());
    named.map_or_else(|| vec![text.to_string()], |own| own.into_iter().map(|own| own.text).collect())
}

pub fn store_of(sql: &SqlSection) -> Store {
    match sql.hash_shards {
        _ if sql.shard_count_in_all() == 1 => Store::Unsharded,
        Some(_) => Store::HashShards,
        None => Store::RangeShards,
    }
}

/// Returns the initial shards of a database.
pub fn shards_of(sql: &SqlSection) -> Shards {
    let end = |range: &ShardRange| {
        let mut letters = [u8::MAX; 4];
        let given = range.to.bytes().filter(|_| range.to != "Z");
        letters.iter_mut().zip(given).for_each(|(place, letter)| *place = letter);
        u32::from_be_bytes(letters)
    };
    sql.hash_shards.map_or_else(|| Shards(sql.shards.iter().map(end).collect()), Shards::even)
}

/// Returns whether a design's tables have a global index, or copy each other's data.
pub fn has_copies(design: &Design) -> bool {
    stores_of(design).iter().any(|store| crate::database::has_words(&store.tables, &["GLOBAL", "INDEX"]))
        || has_copied_data(design)
}

pub(crate) fn has_copied_data(design: &Design) -> bool {
    declared(&stores_of(design)).is_ok_and(|declared| declared.schema.tables.iter().any(Table::has_copy))
}

/// Returns whether a plan can need several shards of a store at once, which only a query proxy can ask.
pub fn needs_proxy(data: &Data, plan: &Plan, part: usize) -> bool {
    let is_one =
        |route: &Route| route.reach == Reach::One || route.reach == Reach::Reference && !plan.writes();
    let mut routes = plan.statements.iter().flat_map(|statement| &statement.routes);
    routes.any(|route| data.table(route.steps[0].table).part == part && (!is_one(route) || plan.is_atomic))
}

/// Returns the rows that a run simulates for some tables.
pub fn simulated(declared: Declared) -> Data {
    let scale = Scale::to_fit(&declared.schema, ROWS_MAX);
    Data::new(declared.schema, scale)
}

/// Builds the catalog of a design of a valid scenario, or `None` if it has no tables. Its keys begin at `first_key`.
pub fn catalog(design: &Design, scenario: &Scenario, first_key: u32) -> Option<Catalog> {
    let (stores, workload) = (stores_of(design), &scenario.workload);
    stores.iter().find(|store| !store.tables.is_empty())?;
    let data = simulated(declared(&stores).expect("the tables are valid"));
    let plan = |(name, request): (&String, &RequestSection)| -> Option<Plan> {
        let texts = Some(statements_of(&stores, name, request)).filter(|texts| !texts.is_empty())?;
        Some(plan_request(&data, &texts).expect("the statements are valid"))
    };
    let scripted = scenario.script.iter().flat_map(Script::statements).map(|(_, text)| {
        let texts = scripted_statements(&stores, workload, text);
        Some(plan_literally(&data, &texts).expect("the statements are valid"))
    });
    let (mut plans, mut deferred) =
        (Vec::from_iter(workload.requests.iter().map(plan).chain(scripted)), Vec::new());
    let is_deferred = |source, holder| workers_copy(design, workload, data.table(source), data.table(holder));
    plans.iter_mut().flatten().for_each(|plan| plan.defer(&data, is_deferred, &mut deferred));
    let mut catalog = Catalog::new(data, plans, deferred, first_key);
    catalog.requests = workload.requests.keys().cloned().collect();
    let is_written_later = |table: &Table| {
        let kind = kind_of(design, workload, table).and_then(|kind| design.kinds(workload).nth(kind));
        kind.is_some_and(|kind| design.is_written_later(kind))
            || (0..design.parts.len())
                .any(|cache| design.behind(cache).is_some_and(|wire| wire.to == table.part))
    };
    catalog.checks_existence = !catalog.data.schema.tables.iter().any(is_written_later);
    Some(catalog)
}

/// Returns whether workers that are wired like this write the index entries and copies in the wire's store.
pub fn is_for_copies(wire: &Wire) -> bool {
    wire.meaning == Meaning::Derives && wire.fan_out.is_none() && wire.into.is_none()
}

/// Returns whether workers hear of the writes to a source table, and write its copies in another table or, if the
/// two are the same, its global indexes.
pub fn workers_copy(design: &Design, workload: &WorkloadSection, source: &Table, holder: &Table) -> bool {
    let kind = || kind_of(design, workload, source).and_then(|kind| design.kinds(workload).nth(kind));
    design.wires_to(holder.part).filter(|wire| is_for_copies(wire)).any(|wire| {
        kind().is_some_and(|kind| {
            design.carries(wire, kind)
                && design
                    .written_from_parts(design.parts_of(Kind::Users), kind, |_| true)
                    .contains(&wire.from)
        })
    })
}

/// Returns the kind of data, by its index in the design, whose wires carry a table's rows: one whose source of truth
/// is the table's store, and if possible that of the same name.
pub fn kind_of(design: &Design, workload: &WorkloadSection, table: &Table) -> Option<usize> {
    let own =
        design.kinds(workload).enumerate().filter(|(_, kind)| design.record_of(kind) == Some(table.part));
    own.min_by_key(|(_, kind)| !kind.eq_ignore_ascii_case(&table.name)).map(|(index, _)| index)
}
