//! The rows that a delete has to reach, because a ring has no cascades: those that a foreign key would delete or
//! change, and those with copies of the deleted row's columns.

use super::tables::Tables;
use crate::foreign_keys::{ForeignKey, OnDelete};
use faultline_texts::{separator, text};
use std::collections::{BTreeMap, BTreeSet};

/// A reference to a table from which the log deletes, and the table that finds the referring rows.
pub struct Dependent {
    pub key: ForeignKey,
    pub finder: String,
}

/// Returns the references that a delete would have to follow to keep the ring's tables right.
pub fn references(declared: &[ForeignKey], tables: &Tables) -> Vec<ForeignKey> {
    let mut all = Vec::from_iter(declared.iter().filter(|own| own.on_delete != OnDelete::Other).cloned());
    for key in tables.copying_keys() {
        if !all
            .iter()
            .any(|own| (own.table, &own.columns, own.parent) == (key.table, &key.columns, key.parent))
        {
            all.push(key);
        }
    }
    // A table that no query uses matters if a cascade leads through it to one that is used.
    let mut kept = BTreeSet::from_iter(all.iter().map(|own| own.table).filter(|own| tables.is_used(*own)));
    let mut count = 0;
    while count < kept.len() {
        count = kept.len();
        let leading =
            Vec::from_iter(all.iter().filter(|own| kept.contains(&own.table)).map(|own| own.parent));
        let cascading = all.iter().filter(|own| own.on_delete == OnDelete::Cascade);
        kept.extend(cascading.map(|own| own.table).filter(|own| leading.contains(own)));
    }
    all.retain(|own| {
        tables.is_used(own.table) || own.on_delete == OnDelete::Cascade && kept.contains(&own.table)
    });
    all
}

/// Returns the references that deletes from some tables reach, and adds what finds their rows.
pub fn reached(references: &[ForeignKey], mut deleted: Vec<usize>, tables: &mut Tables) -> Vec<Dependent> {
    let (mut all, mut seen) = (Vec::new(), BTreeSet::new());
    while let Some(table) = deleted.pop() {
        if seen.insert(table) {
            for key in references.iter().filter(|own| own.parent == table) {
                deleted.extend((key.on_delete == OnDelete::Cascade).then_some(key.table));
                all.push(Dependent { key: key.clone(), finder: tables.finder(key.table, &key.columns) });
            }
        }
    }
    all
}

/// Returns comments for the text of the tables, which say what any delete has to do.
pub fn comments(references: &[ForeignKey], tables: &Tables) -> String {
    let name = |table: usize| tables.schema.tables[table].name.as_str();
    let mut children: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for key in references {
        children.entry(name(key.parent)).or_default().insert(name(key.table));
    }
    let comment = |(table, children): (&str, BTreeSet<&str>)| {
        let tables = Vec::from_iter(children).join(separator());
        format!("-- {}\n", text!("shard.ring.no-cascades", table, tables))
    };
    let comments = String::from_iter(children.into_iter().map(comment));
    if comments.is_empty() { comments } else { format!("\n{comments}") }
}
