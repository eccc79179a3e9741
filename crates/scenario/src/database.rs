//! Makes the database of a design: the tables of all its stores, and the statements of its requests.

use crate::design::{Design, Wire};
use crate::fault::FaultSpec;
use crate::kind::Kind;
use crate::meaning::Meaning;
use crate::schema::{Scenario, VersionSpec, WorkloadSection};
use crate::script::Script;
use crate::tables::{StoreTables, is_for_copies, scripted_statements, statements_of, stores_of};
use faultline_tables::database::{
    DataKind, Database, Detail, Open, Source, SourceError, StoreSource, VersionSource,
};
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

/// Returns whether any design of a scenario has tables.
pub fn has_tables(scenario: &Scenario) -> bool {
    scenario.clusters.iter().any(|cluster| crate::tables::has_tables(&Design::of(cluster)))
}

/// Returns the kinds of data whose source of truth is a store, with what the wires do with them.
pub fn kinds_in(design: &Design, workload: &WorkloadSection, part: usize) -> Vec<DataKind> {
    let kind = |(index, name): (usize, &str)| {
        let wires = || design.wires.iter().filter(|wire| design.carries(wire, name));
        let hearing = design.written_from_parts(design.parts_of(Kind::Users), name, |_| true);
        let copies = |wire: &&Wire| is_for_copies(wire) && hearing.contains(&wire.from);
        DataKind {
            index,
            name: name.to_string(),
            is_cached: wires().any(|wire| wire.meaning == Meaning::Caches),
            is_queued: design.publishers(name).next().is_some(),
            copied_by_workers_in: wires().filter(copies).map(|wire| wire.to).collect(),
        }
    };
    design
        .kinds(workload)
        .enumerate()
        .filter(|(_, name)| design.record_of(name) == Some(part))
        .map(kind)
        .collect()
}

fn filled_stores(design: &Design, workload: &WorkloadSection) -> Vec<StoreSource> {
    let filled = stores_of(design).into_iter().filter(StoreTables::has_tables).map(|store| store.source);
    filled.map(|own| StoreSource { kinds: kinds_in(design, workload, own.part), ..own }).collect()
}

/// Returns whether a design's tables have a global index or a reference table, or copy each other's data. Without the engine, any tables may.
pub fn has_copies(design: &Design, workload: &WorkloadSection) -> bool {
    let source =
        Source { stores: filled_stores(design, workload), detail: Detail::Schema, ..Source::default() };
    !source.stores.is_empty()
        && ENGINE.get().is_none_or(|open| {
            open(&source).is_ok_and(|own| own.copy_rule().is_some() || own.has_reference_copies())
        })
}

/// Makes a design's database. Returns `None` if it has no tables, or the engine is not loaded.
pub(crate) fn open_with(
    design: &Design,
    scenario: &Scenario,
    detail: Detail,
) -> Option<Result<Rc<dyn Database>, SourceError>> {
    let (stores, workload) = (stores_of(design), &scenario.workload);
    let sources = filled_stores(design, workload);
    sources.first()?;
    let named = workload.requests.iter().map(|(name, request)| {
        (name.clone(), statements_of(&stores, name, request).into_iter().map(|own| own.text).collect())
    });
    let scripted = scenario.script.iter().flat_map(Script::statements);
    let requests =
        named.chain(scripted.map(|(_, text)| (String::new(), scripted_statements(&stores, workload, text))));
    Some(ENGINE.get()?(&Source {
        stores: sources,
        requests: requests.collect(),
        versions: versions(design, scenario),
        detail,
    }))
}

/// Returns the deploys whose versions send other statements, each with its place among the scenario's faults.
pub(crate) fn deploys_with_statements(scenario: &Scenario) -> impl Iterator<Item = (usize, &VersionSpec)> {
    scenario.faults.iter().enumerate().filter_map(|(place, own)| match &own.fault {
        FaultSpec::Deploy { version, .. } if !version.statements.is_empty() => Some((place, version)),
        _ => None,
    })
}

fn versions(design: &Design, scenario: &Scenario) -> Vec<VersionSource> {
    let mut migrations = Vec::new();
    for own in &scenario.faults {
        let FaultSpec::Sql { statement, database } = &own.fault else { continue };
        let is_meant = |part: usize| database.as_ref().is_none_or(|key| *key == design.parts[part].key);
        for (part, _) in
            design.databases().filter(|(part, sql)| is_meant(*part) && !sql.tables.trim().is_empty())
        {
            let place = migrations.partition_point(|(at_ms, _)| *at_ms <= own.at_ms);
            migrations.insert(place, (own.at_ms, (part, statement.clone())));
        }
    }
    let version = |(place, version): (usize, &VersionSpec)| VersionSource {
        statements: version.statements.clone(),
        migrations: migrations.iter().map(|(_, own)| own.clone()).collect(),
        migrations_before: migrations.partition_point(|(at_ms, _)| *at_ms <= scenario.faults[place].at_ms),
    };
    deploys_with_statements(scenario).map(version).collect()
}

/// Returns the database of a design of a valid scenario, if it has tables.
pub fn of_design(design: &Design, scenario: &Scenario) -> Option<Rc<dyn Database>> {
    let detail = scenario.workload.sample_rows.map_or(Detail::Run, Detail::AtMost);
    let opened = crate::tables::has_tables(design)
        .then(|| open_with(design, scenario, detail).expect("the engine is loaded"));
    opened.map(|own| own.expect("the tables are valid"))
}
