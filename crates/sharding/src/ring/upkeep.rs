//! The statements that keep a ring's tables right after a write.
//!
//! Every parameter has a name. It is one of the write's own, or an earlier `SELECT` returns it.

use super::dependents::Dependent;
use super::tables::{Tables, Values, assignments, insert};
use crate::foreign_keys::{ForeignKey, OnDelete};
use faultline_tables::outline::Verb;
use faultline_tables::schema::{ColumnId, Table};
use faultline_texts::text;
use std::collections::{BTreeMap, BTreeSet};

const NULL: &str = "null";
/// The paths of a cascade can multiply. After this many statements, notes take their place.
const STATEMENTS_MAX: usize = 200;

/// A write of one table.
pub struct Write {
    pub verb: Verb,
    pub table: usize,
    /// Its place among the statements of its query.
    pub place: usize,
    /// The condition that names its rows. Empty for an insert.
    pub condition: String,
    /// The old values that are known without a further read, and the values that it sets.
    pub known: Values,
    pub new: Values,
}

/// A row that is written. It notes which of its old values have to be read.
struct Row {
    table: usize,
    /// Goes before the names of its values, to tell them from those of another row of its table.
    prefix: &'static str,
    known: Values,
    wanted: BTreeSet<usize>,
}

pub struct Upkeep<'u> {
    tables: &'u Tables<'u>,
    dependents: &'u [Dependent],
    /// The tables through which a cascade has come.
    path: Vec<usize>,
    /// The results that a read before the write has to return, such as `name AS old_users_name`. Can be empty.
    pub old_values: String,
    /// The statements after the write.
    pub statements: Vec<String>,
    pub notes: Vec<String>,
}

impl<'u> Upkeep<'u> {
    pub fn new(write: &Write, tables: &'u Tables<'u>, dependents: &'u [Dependent]) -> Upkeep<'u> {
        let mut upkeep = Upkeep {
            tables,
            dependents,
            path: Vec::new(),
            old_values: String::new(),
            statements: Vec::new(),
            notes: Vec::new(),
        };
        let mut row =
            Row { table: write.table, prefix: "old_", known: write.known.clone(), wanted: BTreeSet::new() };
        if write.verb == Verb::Delete {
            upkeep.after_delete(&mut row);
        } else {
            let new = upkeep.fill_copied_columns(&mut row, &write.new);
            upkeep.write_copies(&mut row, write.verb, &new);
            if write.verb == Verb::Update {
                upkeep.pass_on(&mut row, &new);
            }
        }
        upkeep.old_values = upkeep.results(&row);
        upkeep
    }

    fn table(&self, table: usize) -> &'u Table {
        &self.tables.schema.tables[table]
    }

    /// Returns the parameter with a column's value before the write.
    fn old(&self, row: &mut Row, column: usize) -> String {
        row.known.get(&column).cloned().unwrap_or_else(|| {
            row.wanted.insert(column);
            format!(":{}", self.alias(row, column))
        })
    }

    fn alias(&self, row: &Row, column: usize) -> String {
        row.prefix.to_string() + &self.tables.alias(ColumnId { table: row.table, column })
    }

    fn results(&self, row: &Row) -> String {
        let columns = &self.table(row.table).columns;
        let result = |column: &usize| format!("{} AS {}", columns[*column].name, self.alias(row, *column));
        Vec::from_iter(row.wanted.iter().map(result)).join(", ")
    }

    /// Returns the column of a row's table that a column of that table or of its copy has the values of.
    fn original(&self, row: &Row, holder: &Table, column: usize) -> usize {
        self.table(row.table).find(&holder.columns[column].name).expect("a copy has the columns of its table")
    }

    /// Returns the condition that names a row in its table or in a copy.
    fn key(&self, row: &mut Row, holder: &Table) -> String {
        let test = |column: &usize| {
            let original = self.original(row, holder, *column);
            format!("{} = {}", holder.columns[*column].name, self.old(row, original))
        };
        Vec::from_iter(holder.primary_key.iter().map(test)).join(" AND ")
    }

    fn update(&mut self, row: &mut Row, holder: &Table, new: &Values) {
        let key = self.key(row, holder);
        self.statements.push(format!(
            "UPDATE {} SET {} WHERE {key}",
            holder.name,
            assignments(holder, new, ", ")
        ));
    }

    fn delete(&mut self, row: &mut Row, holder: &Table) {
        let key = self.key(row, holder);
        self.statements.push(format!("DELETE FROM {} WHERE {key}", holder.name));
    }

    /// Fills the copied columns whose reference a write sets. Returns all new values of the row.
    fn fill_copied_columns(&mut self, row: &mut Row, new: &Values) -> Values {
        let (own, mut all) = (self.table(row.table), new.clone());
        for key in self.tables.copying_keys() {
            let Some(by) = new.get(&key.columns[0]).filter(|_| key.table == row.table) else { continue };
            let mut origin =
                Row { table: key.parent, prefix: "", known: Values::new(), wanted: BTreeSet::new() };
            let copies = self.copied_columns(&key).into_iter();
            let filled = Values::from_iter(copies.map(|(column, of)| (column, self.old(&mut origin, of))));
            let parent = self.table(key.parent);
            let condition = assignments(parent, &Values::from([(key.parent_columns[0], by.clone())]), "");
            self.statements.push(format!(
                "SELECT {} FROM {} WHERE {condition}",
                self.results(&origin),
                parent.name
            ));
            self.update(row, own, &filled);
            all.extend(filled);
        }
        all
    }

    /// Returns the columns that are copied by a reference, each with its original.
    fn copied_columns(&self, key: &ForeignKey) -> BTreeMap<usize, usize> {
        let copies = self.table(key.table).columns.iter().enumerate();
        let copies = copies.filter_map(|(column, own)| Some((column, own.copy?)));
        let own = copies.filter(|(_, copy)| copy.of.table == key.parent && key.columns == [copy.by]);
        own.map(|(column, copy)| (column, copy.of.column)).collect()
    }

    /// Repeats a write in the copies of its table.
    fn write_copies(&mut self, row: &mut Row, verb: Verb, new: &Values) {
        let (tables, source) = (self.tables, Some(row.table));
        for copy in tables.schema.tables.iter().filter(|own| own.copy_of == source) {
            let originals = Vec::from_iter((0..copy.columns.len()).map(|own| self.original(row, copy, own)));
            let changed = originals.iter().enumerate();
            let changed =
                Values::from_iter(changed.filter_map(|(own, of)| Some((own, new.get(of)?.clone()))));
            let new_key = Vec::from_iter(copy.primary_key.iter().filter_map(|own| changed.get(own)));
            if verb == Verb::Delete || verb == Verb::Update && !new_key.is_empty() {
                self.delete(row, copy);
            }
            // A key cannot be null, so such a row has no copy.
            if !new_key.is_empty() && new_key.iter().all(|own| *own != NULL) {
                let value = |of: &usize| new.get(of).cloned().unwrap_or_else(|| self.old(row, *of));
                let values = Values::from_iter(originals.iter().map(value).enumerate());
                self.statements.push(insert(copy, &values));
            } else if new_key.is_empty() && !changed.is_empty() {
                self.update(row, copy, &changed);
            }
        }
    }

    /// Adds the read of the rows that refer to a row, and then what `write` does with each of them.
    fn for_each_child(
        &mut self,
        row: &mut Row,
        (key, finder): (&ForeignKey, &str),
        write: impl FnOnce(&mut Self, &mut Row),
    ) {
        let pairs = key.columns.iter().zip(&key.parent_columns);
        let known = Values::from_iter(pairs.map(|(own, theirs)| (*own, self.old(row, *theirs))));
        let (own, place) = (self.table(key.table), self.statements.len());
        let condition = assignments(own, &known, " AND ");
        let prefix = if self.path.contains(&key.table) { "next_" } else { "" };
        let mut child = Row { table: key.table, prefix, known, wanted: BTreeSet::new() };
        write(self, &mut child);
        // Even if the reference is its whole key, the row may not exist.
        child.wanted.extend(child.wanted.is_empty().then_some(own.primary_key[0]));
        self.statements
            .insert(place, format!("SELECT {} FROM {finder} WHERE {condition}", self.results(&child)));
    }

    fn update_with_copies(&mut self, row: &mut Row, new: &Values) {
        self.update(row, self.table(row.table), new);
        self.write_copies(row, Verb::Update, new);
    }

    /// Passes a row's new values on to the rows that have copies of them.
    fn pass_on(&mut self, row: &mut Row, new: &Values) {
        let table = row.table;
        for key in self.tables.copying_keys().iter().filter(|own| own.parent == table) {
            let copies = self.copied_columns(key).into_iter();
            let changed =
                Values::from_iter(copies.filter_map(|(own, of)| Some((own, new.get(&of)?.clone()))));
            if !changed.is_empty() {
                let finder = &self.table(key.table).name;
                self.for_each_child(row, (key, finder), |own, child| own.update_with_copies(child, &changed));
            }
        }
    }

    /// Follows the delete of a row.
    fn after_delete(&mut self, row: &mut Row) {
        self.path.push(row.table);
        self.write_copies(row, Verb::Delete, &Values::new());
        let (dependents, deleted) = (self.dependents, row.table);
        for Dependent { key, finder } in dependents.iter().filter(|own| own.key.parent == deleted) {
            if self.statements.len() > STATEMENTS_MAX {
                self.notes.push(text!(
                    "shard.ring.no-cascades",
                    table = self.table(deleted).name,
                    tables = self.table(key.table).name
                ));
                continue;
            }
            let (table, parent) = (&self.table(key.table).name, &self.table(deleted).name);
            if key.on_delete == OnDelete::Cascade && self.path.contains(&key.table) {
                self.notes.push(text!("shard.ring.note.cycle", table));
                self.for_each_child(row, (key, finder), |own, child| {
                    child.wanted.extend(&own.table(key.table).primary_key);
                });
                continue;
            }
            self.notes.push(match key.on_delete {
                OnDelete::Other => text!("shard.ring.note.orphans", table, parent),
                _ => text!("shard.ring.note.cascade", table),
            });
            self.for_each_child(row, (key, finder), |own, child| {
                if key.on_delete == OnDelete::Cascade {
                    own.delete(child, own.table(key.table));
                    own.after_delete(child);
                } else {
                    let reference =
                        key.columns.iter().copied().filter(|_| key.on_delete == OnDelete::SetNull);
                    let cleared = own.copied_columns(key).into_keys().chain(reference);
                    let cleared = Values::from_iter(cleared.map(|column| (column, NULL.to_string())));
                    own.update_with_copies(child, &cleared);
                    own.pass_on(child, &cleared);
                }
            });
        }
        self.path.pop();
    }
}
