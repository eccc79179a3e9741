//! Decides whether a scenario's tables keep rows, and makes their database.
//!
//! Tables keep rows if they are in a SQL database that users reach directly, or through balancers and services. Other
//! tables have only [sizes](crate::tables). All designs of a scenario have the same kind, so that they can be compared.

use crate::design::Design;
use crate::kind::Kind;
use crate::promise::Promise;
use crate::schema::{DatabaseEngine, Scenario, SqlSection};
use crate::script::Script;
use crate::tables::{declared, scripted_statements, statements_of, store_of, stores_of};
use faultline_query::plan_request;
use faultline_rows::database::{Database, Open, Source, SourceError};
use faultline_rows::splitter::Syntax;
use faultline_tables::data::{Data, Scale};
use faultline_tables::schema::Store;
use faultline_texts_core::text;
use std::cell::Cell;
use std::rc::Rc;

thread_local! {
    /// The page loads the SQL engine only for a scenario that has tables.
    static ENGINE: Cell<Option<Open>> = const {
        Cell::new(if cfg!(target_arch = "wasm32") { None } else { Some(faultline_relational::open) })
    };
}

/// Makes the SQL engine available to this thread. Only the page has to call it.
pub fn link_engine() {
    set_engine(faultline_relational::open);
}

pub fn set_engine(open: Open) {
    ENGINE.set(Some(open));
}

pub fn has_engine() -> bool {
    ENGINE.get().is_some()
}

/// What a scenario's tables hold.
#[derive(Clone, Debug, PartialEq)]
pub enum Contents {
    NoTables,
    Rows,
    /// Only sizes, for the reason that this clause gives.
    Sizes(String),
}

/// Returns the database of a design that has tables, with its part.
pub fn store_with_tables(design: &Design) -> Option<(usize, &SqlSection)> {
    design.databases().find(|(_, sql)| !sql.tables.is_empty())
}

/// Returns whether any of a scenario's SQL databases has tables.
pub fn has_tables(scenario: &Scenario) -> bool {
    scenario.clusters.iter().any(|cluster| store_with_tables(&Design::of(cluster)).is_some())
}

fn syntax_of(sql: &SqlSection) -> Syntax {
    if sql.engine == DatabaseEngine::Mysql { Syntax::MySql } else { Syntax::PostgreSql }
}

/// Returns whether a text has some words in a row, in any letter case.
pub fn has_words(text: &str, wanted: &[&str]) -> bool {
    let words = text
        .split(|letter: char| letter.is_whitespace() || ";,()".contains(letter))
        .filter(|word| !word.is_empty());
    let words = Vec::from_iter(words.map(|word| word.trim_start_matches('-')));
    words
        .windows(wanted.len())
        .any(|own| own.iter().zip(wanted).all(|(own, wanted)| own.eq_ignore_ascii_case(wanted)))
}

/// Returns why a design's tables cannot keep rows, as a clause.
fn obstacle(design: &Design, needs_rows: bool) -> Option<String> {
    let stores = stores_of(design);
    let is_plain = |part: usize| match design.kind_of(part) {
        Kind::Users | Kind::LoadBalancer => true,
        Kind::Service => design.called_by(part).all(|wire| design.kind_of(wire.to) == Kind::Database),
        Kind::Database => store_with_tables(design).is_some_and(|(own, _)| own == part),
        _ => false,
    };
    if let Some(part) = (0..design.parts.len()).find(|part| !is_plain(*part)) {
        let called = design.called_by(part).map(|wire| wire.to).find(|to| !is_plain(*to));
        return Some(text!("rows.obstacle.part", part = design.parts[called.unwrap_or(part)].key));
    }
    let has = |words: &[&str]| stores.iter().any(|store| has_words(&store.tables, words));
    if stores.iter().any(|store| store.store == Store::RangeShards) {
        Some(text!("rows.obstacle.ranges").to_string())
    } else if crate::tables::has_copied_data(design) {
        Some(text!("rows.obstacle.copies").to_string())
    } else {
        // On sizes, a service writes the entries, and workers can take that over.
        (has(&["GLOBAL", "INDEX"]) && !needs_rows && !has(&["INSERT", "INTO"]))
            .then(|| text!("rows.obstacle.global").to_string())
    }
}

/// Returns whether a scenario says something that only tables with rows can do.
pub(crate) fn needs_rows(scenario: &Scenario, designs: &[Design]) -> bool {
    let is_conditional =
        |text: &String| has_words(text, &["REQUIRE", "ROW"]) || has_words(text, &["REQUIRE", "NO", "ROW"]);
    let stores = Vec::from_iter(designs.iter().flat_map(stores_of));
    scenario.checks.promised().any(|promise| matches!(promise, Promise::NoRows { .. }))
        || scenario.workload.requests.values().flat_map(|request| &request.steps).any(is_conditional)
        || stores.iter().any(|store| {
            has_words(&store.tables, &["0", "rows"])
                || store.statements.values().flatten().any(is_conditional)
        })
}

pub fn contents(scenario: &Scenario) -> Contents {
    let declares_tables = |design: &Design| stores_of(design).iter().any(|store| !store.tables.is_empty());
    let designs = Vec::from_iter(scenario.clusters.iter().map(Design::of).filter(declares_tables));
    if designs.is_empty() {
        return Contents::NoTables;
    }
    let needs_rows = needs_rows(scenario, &designs);
    if let Some(obstacle) = designs.iter().find_map(|design| obstacle(design, needs_rows)) {
        return Contents::Sizes(obstacle);
    } else if needs_rows {
        return Contents::Rows;
    }
    // Earlier versions read SQL that no server would, and their files have to open.
    match designs.iter().find_map(|design| open(design, scenario)?.err()) {
        Some(error) if can_plan_on_sizes(scenario) => {
            Contents::Sizes(text!("rows.obstacle.refused", problem = error.message))
        }
        _ => Contents::Rows,
    }
}

/// Returns whether a scenario's tables and statements can be used with sizes in place of rows.
fn can_plan_on_sizes(scenario: &Scenario) -> bool {
    let reads = |design: &Design| {
        let stores = stores_of(design);
        let Ok(declared) = declared(&stores) else { return false };
        let (data, workload) = (Data::new(declared.schema, Scale(u64::MAX)), &scenario.workload);
        let named = workload.requests.iter().map(|(name, request)| statements_of(&stores, name, request));
        let mut scripted = scenario.script.iter().flat_map(Script::statements);
        named.filter(|texts| !texts.is_empty()).all(|texts| plan_request(&data, &texts).is_ok())
            && scripted
                .all(|(_, text)| plan_request(&data, &scripted_statements(&stores, workload, text)).is_ok())
    };
    scenario.clusters.iter().map(Design::of).all(|design| reads(&design))
}

/// Makes a design's database, whatever [`contents`] says. Returns `None` if it has no tables, or the engine is not loaded.
pub fn open(design: &Design, scenario: &Scenario) -> Option<Result<Rc<dyn Database>, SourceError>> {
    let ((_, sql), stores, workload) = (store_with_tables(design)?, stores_of(design), &scenario.workload);
    let named = workload.requests.iter().map(|(name, request)| {
        (name.clone(), statements_of(&stores, name, request).into_iter().map(|own| own.text).collect())
    });
    let scripted = scenario.script.iter().flat_map(Script::statements);
    let requests =
        named.chain(scripted.map(|(_, text)| (String::new(), scripted_statements(&stores, workload, text))));
    Some(ENGINE.get()?(&Source {
        is_detailed: false,
        syntax: syntax_of(sql),
        tables: sql.tables.clone(),
        requests: requests.collect(),
    }))
}

/// Makes a database. Panics unless the engine is [loaded](has_engine).
pub fn open_source(source: &Source) -> Result<Rc<dyn Database>, SourceError> {
    ENGINE.get().expect("the engine is loaded")(source)
}

/// Returns the database of a design of a valid scenario, if its tables keep rows.
pub fn of_design(design: &Design, scenario: &Scenario) -> Option<Rc<dyn Database>> {
    store_with_tables(design)?;
    let opened =
        (contents(scenario) == Contents::Rows).then(|| open(design, scenario).expect("the engine is loaded"));
    opened.map(|own| own.expect("the tables are valid"))
}

/// Returns whether a database has more than one shard, now or after a split.
pub fn is_sharded(sql: &SqlSection) -> bool {
    store_of(sql) != Store::Unsharded
}
