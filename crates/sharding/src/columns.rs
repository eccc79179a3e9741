//! What the schema and the joins say about columns: which hold the same kind of value, and how many values they have.
//!
//! Many schemas declare no foreign keys. So a column also refers to another if a query joins them, or if its name says
//! so, as `shop_id` does. Columns that refer to each other form a *class*. Tables that are sharded by the same class are
//! stored together.

use faultline_query::DEFAULT_ROWS;
use faultline_tables::outline::{Operator, Outline};
use faultline_tables::schema::{ColumnId, Schema, Table};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The rows for each value of a column that is not unique, where no sizes say otherwise.
pub const ROWS_PER_VALUE: f64 = 10.0;
/// The longest chain of references that is followed. Longer ones are cycles.
const CHAIN_MAX: usize = 8;

/// A class, named by its first column.
pub type Class = ColumnId;

pub struct Columns {
    pub schema: Schema,
    parents: BTreeMap<ColumnId, ColumnId>,
    /// The classes with more than one column.
    classes: BTreeMap<ColumnId, Class>,
}

fn all_columns(schema: &Schema) -> impl Iterator<Item = ColumnId> {
    schema
        .declared()
        .flat_map(|(table, own)| (0..own.columns.len()).map(move |column| ColumnId { table, column }))
}

/// Returns the column of a primary key that numbers the rows: `id`, or else the last.
pub fn id_column(table: &Table) -> Option<usize> {
    let id = table.primary_key.iter().find(|column| table.columns[**column].name.eq_ignore_ascii_case("id"));
    id.or(table.primary_key.last()).copied()
}

/// Converts `shopId` and `Shop_ID` to `shop_id`.
fn snake_case(name: &str) -> String {
    let mut snake = String::new();
    for (before, letter) in ['_'].into_iter().chain(name.chars()).zip(name.chars()) {
        snake.extend((before.is_lowercase() && letter.is_uppercase()).then_some('_'));
        snake.extend(letter.to_lowercase());
    }
    snake
}

/// Returns the names by which other tables would refer to a column of a table's primary key.
fn referring_names(table: &Table, column: usize) -> Vec<String> {
    let (name, key) = (
        snake_case(table.name.rsplit('.').next().unwrap_or_default()),
        snake_case(&table.columns[column].name),
    );
    let singular = [("ies", "y"), ("es", ""), ("s", ""), ("", "")];
    let stems = singular
        .iter()
        .filter_map(|(plural, singular)| Some(name.strip_suffix(plural)?.to_string() + singular));
    let mut names = Vec::from_iter(stems.flat_map(|stem| [format!("{stem}_{key}"), format!("{stem}{key}")]));
    names.extend((key.ends_with("id") && key.len() > 2 && !key.ends_with("uuid")).then_some(key));
    names
}

/// Returns the parents that names imply: the longest name that a column's name ends with wins, so `c_w_id` refers to `w_id`.
fn parents_by_name(schema: &Schema) -> Vec<(ColumnId, ColumnId)> {
    let mut targets: BTreeMap<String, Vec<ColumnId>> = BTreeMap::new();
    for (table, own) in schema.declared() {
        if let Some(column) = id_column(own) {
            for name in referring_names(own, column) {
                targets.entry(name).or_default().push(ColumnId { table, column });
            }
        }
    }
    let parent = |id: ColumnId| {
        let name = snake_case(&schema.column(id).name);
        let mut endings = [0].into_iter().chain(name.match_indices('_').map(|(place, _)| place + 1));
        let rank = |own: &&ColumnId| {
            let (table, column) = (&schema.tables[own.table], schema.column(**own));
            (column.references.is_some(), !column.name.eq_ignore_ascii_case("id"), table.primary_key.len())
        };
        let parent = *endings.find_map(|start| targets.get(&name[start..]))?.iter().min_by_key(rank)?;
        (parent != id).then_some((id, parent))
    };
    all_columns(schema).filter_map(parent).collect()
}

impl Columns {
    pub fn new(schema: &Schema, outlines: &[&Outline]) -> Columns {
        let joins = || outlines.iter().flat_map(|own| &own.joins).copied();
        let is_unique = |id: ColumnId| schema.tables[id.table].is_unique(id.column);
        let declared = all_columns(schema).filter_map(|id| Some((id, schema.column(id).references?)));
        let joined = joins().flat_map(|[one, other]| [(one, other), (other, one)]);
        let joined = joined.filter(|(child, parent)| is_unique(*parent) && !is_unique(*child));
        // Later entries replace earlier ones.
        let parents = BTreeMap::from_iter(parents_by_name(schema).into_iter().chain(joined).chain(declared));
        let mut columns = Columns { schema: schema.clone(), parents, classes: BTreeMap::new() };
        let links =
            Vec::from_iter(columns.parents.iter().map(|(child, parent)| [*child, *parent]).chain(joins()));
        links.into_iter().for_each(|[one, other]| columns.unite(one, other));
        columns.unite_namesakes(outlines);
        for id in Vec::from_iter(columns.classes.keys().copied()) {
            columns.classes.insert(id, columns.class(id));
        }
        columns
    }

    /// Unites columns of the same name and type that refer to nothing, such as a `tenant` without a table of tenants.
    fn unite_namesakes(&mut self, outlines: &[&Outline]) {
        let conditions = outlines.iter().flat_map(|own| &own.conditions);
        let fixed = BTreeSet::from_iter(
            conditions.filter(|own| own.operator == Operator::Equal).map(|own| own.column),
        );
        let mut namesakes: BTreeMap<(String, String), Vec<ColumnId>> = BTreeMap::new();
        for id in all_columns(&self.schema) {
            let (table, column) = (&self.schema.tables[id.table], self.schema.column(id));
            if !self.parents.contains_key(&id)
                && !table.is_unique(id.column)
                && !column.name.eq_ignore_ascii_case("id")
            {
                namesakes
                    .entry((snake_case(&column.name), column.type_name.to_lowercase()))
                    .or_default()
                    .push(id);
            }
        }
        for all in namesakes.into_values().filter(|all| all.iter().any(|id| fixed.contains(id))) {
            all.iter().skip(1).for_each(|id| self.unite(all[0], *id));
        }
    }

    fn unite(&mut self, one: ColumnId, other: ColumnId) {
        let (one, other) = (self.class(one), self.class(other));
        self.classes.extend([(one, one.min(other)), (other, one.min(other))]);
    }

    pub fn class(&self, mut id: ColumnId) -> Class {
        while let Some(next) = self.classes.get(&id).filter(|next| **next != id) {
            id = *next;
        }
        id
    }

    /// Returns the classes of a shard key's columns. Tables with equal signatures are stored together.
    pub fn signature(&self, table: usize, key: &[usize]) -> Vec<Class> {
        key.iter().map(|column| self.class(ColumnId { table, column: *column })).collect()
    }

    pub fn parent(&self, id: ColumnId) -> Option<ColumnId> {
        self.parents.get(&id).copied()
    }

    /// Returns whether a column identifies rows, here or in another table, unlike a status or a name.
    pub fn is_key(&self, id: ColumnId) -> bool {
        let is_in_key =
            |id: ColumnId| self.schema.tables[id.table].unique_keys().any(|key| key.contains(&id.column));
        self.parents.contains_key(&id)
            || is_in_key(id)
            || is_in_key(self.class(id))
            || snake_case(&self.schema.column(id).name).ends_with("_id")
    }

    /// Returns whether a column is the one of a unique key that tells its rows apart: the one with the most values.
    pub fn is_identifying(&self, id: ColumnId) -> bool {
        let rank = |column: &&usize| {
            let own = ColumnId { column: **column, ..id };
            (self.parent(own).is_none(), self.values(own) as u64)
        };
        self.schema.tables[id.table].unique_keys().any(|key| key.iter().max_by_key(rank) == Some(&id.column))
    }

    /// Returns the pairs of tables in which the first refers to the second, or shares a key with it.
    pub fn relations(&self) -> BTreeSet<(usize, usize)> {
        let related = self.classes.iter().filter(|(id, _)| self.is_key(**id));
        let related = related.map(|(id, class)| (id.table, self.parent(*id).unwrap_or(*class).table));
        let is_reversed = |(child, parent): (usize, usize)| {
            self.parents.iter().any(|(own, other)| (own.table, other.table) == (parent, child))
                && !self.parents.iter().any(|(own, other)| (own.table, other.table) == (child, parent))
        };
        BTreeSet::from_iter(related)
            .into_iter()
            .filter(|pair| pair.0 != pair.1 && !is_reversed(*pair))
            .collect()
    }

    /// Returns a table's number of rows. A table that is declared empty is there to be filled.
    pub fn rows(&self, table: usize) -> f64 {
        Some(self.schema.tables[table].rows).filter(|rows| *rows > 0).unwrap_or(DEFAULT_ROWS) as f64
    }

    fn ancestors(&self, id: ColumnId) -> impl Iterator<Item = ColumnId> {
        std::iter::successors(Some(id), |id| self.parent(*id)).take(CHAIN_MAX)
    }

    /// Returns a column's number of distinct values.
    pub fn values(&self, id: ColumnId) -> f64 {
        let (table, rows) = (&self.schema.tables[id.table], self.rows(id.table));
        let source = self.ancestors(id).find(|own| self.schema.column(*own).is_sized);
        let source = source.or_else(|| self.ancestors(id).last()).unwrap_or(id);
        let (origin, column) = (&self.schema.tables[source.table], self.schema.column(source));
        let values =
            if origin.is_unique(source.column) { self.rows(source.table) } else { column.values as f64 };
        let is_known = column.is_sized || source == id || table.is_sized && origin.is_sized;
        match table.is_unique(id.column) {
            true => rows,
            false => values.min(if is_known { rows } else { rows / ROWS_PER_VALUE }).max(1.0),
        }
    }

    /// Returns the number of distinct values of some columns together, taking them as independent.
    pub fn key_values(&self, table: usize, key: &[usize]) -> f64 {
        if self.schema.tables[table].unique_keys().any(|own| own.iter().all(|column| key.contains(column))) {
            return self.rows(table);
        }
        let values = key.iter().map(|column| self.values(ColumnId { table, column: *column }));
        values.product::<f64>().min(self.rows(table))
    }

    pub fn is_skewed(&self, id: ColumnId) -> bool {
        !self.schema.tables[id.table].is_unique(id.column)
            && self.ancestors(id).any(|own| self.schema.column(own).is_skewed)
    }

    /// Returns the name that most tables of a group have for a column of their shard key, preferring any to `id`.
    pub fn common_name(&self, members: &[ColumnId]) -> String {
        let name = |id: &ColumnId| self.schema.column(*id).name.as_str();
        let count = |id: &ColumnId| members.iter().filter(|own| name(own) == name(id)).count();
        match members
            .iter()
            .min_by_key(|id| (name(id).eq_ignore_ascii_case("id"), Reverse(count(id)), name(id).len()))
        {
            Some(id) if name(id).eq_ignore_ascii_case("id") => {
                format!("{}.{}", self.schema.tables[id.table].name, name(id))
            }
            id => id.map(name).unwrap_or_default().to_string(),
        }
    }
}
