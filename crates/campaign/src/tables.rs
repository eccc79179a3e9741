//! Keeps the data of a design as its level declares it. The player chooses only keys, indexes, constraints and stores.

use crate::edit::sections;
use faultline_query::{open, print, with_definition};
use faultline_rows::splitter::Syntax;
use faultline_scenario::ScenarioError;
use faultline_scenario::design::Design;
use faultline_scenario::tables::stores_of;
use faultline_tables::database::{Detail, Source, StoreSource, even_shards};
use faultline_tables::schema::{Schema, Store, Table};
use faultline_texts::text;
use serde_json::Value;
use std::collections::BTreeMap;

/// Writes each table's size into its declaration, as the comment `-- videos: 2M rows`.
pub fn with_sizes(design: &Value, rows: &BTreeMap<String, u64>) -> Value {
    let mut design = design.clone();
    for (kind, settings) in sections(&mut design) {
        let Some(mut text) = settings["tables"].as_str().map(String::from) else { continue };
        for (table, count) in rows {
            let start = format!("-- {table}: ");
            let comment = format!("{start}{} rows", print::size(*count));
            // A table that has been dropped and created again has several declarations, and the last one counts.
            let unsized_text: String =
                text.split_inclusive('\n').filter(|line| !line.trim_start().starts_with(&start)).collect();
            text =
                with_definition(&unsized_text, syntax(kind, settings), table, ("", &comment)).unwrap_or(text);
        }
        settings["tables"] = text.into();
    }
    design
}

fn syntax(kind: &str, settings: &Value) -> Syntax {
    match settings["engine"].as_str() {
        _ if kind == "ring" => Syntax::Cql,
        None | Some("mysql") => Syntax::MySql,
        Some(_) => Syntax::PostgreSql,
    }
}

/// Returns the tables that a design declares. Unlike a scenario, it need not be able to run.
pub fn declared(design: &Value) -> Result<Schema, ScenarioError> {
    let mut design = design.clone();
    let store = |(part, (kind, settings)): (usize, (&String, &mut Value))| {
        let store = if kind == "ring" { Store::Ring } else { Store::Unsharded };
        let tables = settings["tables"].as_str()?;
        Some(StoreSource {
            part,
            ..StoreSource::alone(store, syntax(kind, settings), tables, even_shards(1))
        })
    };
    schema_of(sections(&mut design).enumerate().filter_map(store).collect())
}

fn schema_of(stores: Vec<StoreSource>) -> Result<Schema, ScenarioError> {
    if stores.is_empty() {
        return Ok(Schema::default());
    }
    let database = open(&Source { stores, detail: Detail::Schema, ..Source::default() });
    database.map(|own| own.schema().clone()).map_err(|error| ScenarioError::wrong("tables", error.message))
}

/// Names the first change to the level's tables or statements that the level forbids.
pub fn forbidden_change(design: &Design, wanted: &Schema) -> Result<Option<String>, ScenarioError> {
    let mut stores = stores_of(design);
    if let Some(request) = stores.iter().find_map(|store| store.statements.keys().next()) {
        return Ok(Some(text!("campaign.forbidden.statements", request)));
    }
    stores.retain(|store| store.has_tables());
    let found = schema_of(stores.into_iter().map(|store| store.source).collect())?;
    Ok(wanted.declared().find_map(|(_, wanted)| match found.find(&wanted.name) {
        Some(place) => difference(&found.tables[place], wanted),
        None => Some(text!("campaign.forbidden.no-table", table = wanted.name)),
    }))
}

fn difference(found: &Table, wanted: &Table) -> Option<String> {
    let table = &wanted.name;
    if found.rows != wanted.rows {
        return Some(text!("campaign.forbidden.rows", table, rows = print::size(wanted.rows)));
    }
    wanted.columns.iter().find_map(|declared| {
        let column = &declared.name;
        let Some(own) = found.find(column).map(|place| &found.columns[place]) else {
            return Some(text!("campaign.forbidden.no-column", table, column));
        };
        // A ring has other names for its types.
        let is_comparable = (found.store == Store::Ring) == (wanted.store == Store::Ring);
        if is_comparable && !own.type_name.eq_ignore_ascii_case(&declared.type_name) {
            return Some(text!("campaign.forbidden.type", table, column, wanted = declared.type_name));
        }
        let is_other =
            declared.is_sized && own.values != declared.values || own.is_skewed != declared.is_skewed;
        is_other.then(|| {
            let skew = if declared.is_skewed { ", skewed" } else { "" };
            let comment = format!("-- {} values{skew}", print::size(declared.values));
            text!("campaign.forbidden.values", table, column, comment)
        })
    })
}
