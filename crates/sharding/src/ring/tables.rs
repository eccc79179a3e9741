//! The tables of a ring: one for each SQL table, and copies of those under the keys that queries need.

use crate::columns::Columns;
use faultline_query::cures::free_name;
use faultline_query::print;
use faultline_rows::splitter::Syntax;
use faultline_tables::outline::Verb;
use faultline_tables::schema::{Column, ColumnId, CopiedColumn, Index, Schema, Store, Table};
use std::collections::BTreeSet;

/// The first column of a primary key is the partition key if it has at least this many values.
const PARTITIONS_MIN: f64 = 1_000.0;
/// Cassandra's limit on the name of a table, less room for a number.
const NAME_CHARS_MAX: usize = 44;
const RESERVED: &str = "add allow alter and apply asc authorize batch begin by check columnfamily constraint create default \
    delete desc describe distinct drop entries exclude execute foreign from full fulltext global grant group if in index \
    infinity insert into is json key keyspace like limit materialized modify nan norecursive not null of on or order primary \
    rename replace revoke schema select set shard spatial table to token truncate unique unlogged unset update use using \
    values view where with";

/// How a query wants the rows of a table arranged. Numbers are columns of that table.
pub struct Arrangement {
    pub partition: Vec<usize>,
    /// The first clustering columns, each with whether it descends.
    pub clustering: Vec<(usize, bool)>,
}

/// A write of a table, with the columns that it sets.
pub struct Write {
    pub verb: Verb,
    pub table: usize,
    pub columns: Vec<usize>,
}

#[derive(Clone)]
pub struct Tables<'t> {
    pub columns: &'t Columns,
    /// The SQL tables in their places and with their columns in place, and then the copies.
    pub schema: Schema,
    used: BTreeSet<usize>,
}

/// Returns a name that CQL accepts without quotes.
fn cql_name(name: &str, is_taken: impl Fn(&str) -> bool) -> String {
    let letter = |own: char| if own.is_ascii_alphanumeric() { own.to_ascii_lowercase() } else { '_' };
    let mut name = String::from_iter(name.chars().map(letter).take(NAME_CHARS_MAX));
    if !name.starts_with(|own: char| own.is_ascii_lowercase()) {
        name.insert(0, 'x');
    }
    name.extend(RESERVED.split_whitespace().any(|own| own == name).then_some('_'));
    free_name(name, is_taken)
}

fn cql_type(sql: &str) -> &'static str {
    let sql = sql.to_lowercase();
    let types: [(&[&str], &str); 9] = [
        (&["[", "enum", "interval", "point"], "text"),
        (&["bool"], "boolean"),
        (&["uuid"], "uuid"),
        (&["int", "serial"], "bigint"),
        (&["numeric", "decimal", "money"], "decimal"),
        (&["float", "double", "real"], "double"),
        (&["timestamp", "datetime"], "timestamp"),
        (&["date"], "date"),
        (&["blob", "bytea", "binary"], "blob"),
    ];
    types
        .into_iter()
        .find(|(parts, _)| parts.iter().any(|part| sql.contains(part)))
        .map_or("text", |(_, cql)| cql)
}

fn plain(name: String, type_name: &str) -> Column {
    Column { name, type_name: type_name.to_string(), ..Column::default() }
}

fn equalities(table: &Table, columns: impl IntoIterator<Item = usize>, separator: &str) -> String {
    Vec::from_iter(columns.into_iter().map(|own| format!("{} = ?", table.columns[own].name))).join(separator)
}

pub fn insert(table: &Table, columns: &[usize]) -> String {
    let parameters = vec!["?"; columns.len()].join(", ");
    format!("INSERT INTO {} ({}) VALUES ({parameters})", table.name, table.names(columns).join(", "))
}

impl<'t> Tables<'t> {
    pub fn new(columns: &'t Columns) -> Tables<'t> {
        let mut schema = Schema::default();
        for (place, sql) in columns.schema.tables.iter().enumerate() {
            let name = cql_name(&sql.name, |name| schema.find(name).is_some());
            let (store, syntax, rows) = (Store::Ring, Syntax::Cql, columns.rows(place) as u64);
            let mut table =
                Table { name, store, syntax, rows, is_reference: false, copy_of: None, ..sql.clone() };
            table.columns.clear();
            table.indexes.clear();
            for column in &sql.columns {
                let name = cql_name(&column.name, |name| table.find(name).is_some());
                table.columns.push(plain(name, cql_type(&column.type_name)));
            }
            if table.primary_key.is_empty() {
                table.primary_key.push(table.columns.len());
                table.columns.push(plain(cql_name("row_id", |name| table.find(name).is_some()), "uuid"));
            }
            let is_spread =
                |length: &usize| columns.key_values(place, &table.primary_key[..*length]) >= PARTITIONS_MIN;
            let length = (1..table.primary_key.len()).find(is_spread).unwrap_or(table.primary_key.len());
            table.shard_key = table.primary_key[..length].to_vec();
            schema.tables.push(table);
        }
        Tables { columns, schema, used: BTreeSet::new() }
    }

    /// Marks a table as needed. Its references, its sized columns and some key columns get their number of values.
    pub fn use_table(&mut self, table: usize, keys: &[usize]) {
        self.used.insert(table);
        let sql = &self.columns.schema.tables[table];
        for column in (0..sql.columns.len()).filter(|column| !sql.is_unique(*column)) {
            let id = ColumnId { table, column };
            let is_key = keys.contains(&column) || sql.primary_key.contains(&column);
            if sql.columns[column].is_sized
                || self.columns.parent(id).is_some()
                || is_key && !self.columns.is_identifying(id)
            {
                let own = &mut self.schema.tables[table].columns[column];
                (own.values, own.is_sized, own.is_skewed) =
                    (self.columns.values(id) as u64, true, self.columns.is_skewed(id));
            }
        }
    }

    fn serves(&self, holder: &Table, source: &Table, wanted: &Arrangement) -> bool {
        let position = |column: &usize| {
            holder
                .primary_key
                .iter()
                .position(|own| holder.columns[*own].name == source.columns[*column].name)
        };
        let fixed = wanted.partition.len();
        let reversed = (fixed..).zip(&wanted.clustering).map(|(place, (column, is_descending))| {
            (position(column) == Some(place))
                .then(|| holder.columns[holder.primary_key[place]].is_descending != *is_descending)
        });
        fixed >= holder.shard_key.len()
            && wanted.partition.iter().all(|column| position(column).is_some_and(|place| place < fixed))
            && reversed.collect::<Option<BTreeSet<bool>>>().is_some_and(|all| all.len() <= 1)
    }

    /// Returns the name of a table that has some columns of `table` in an arrangement. Adds a copy if there is none.
    pub fn arranged(&mut self, table: usize, wanted: &Arrangement, needed: &[usize]) -> String {
        self.use_table(table, &wanted.partition);
        let source = self.schema.tables[table].clone();
        let mut holders = self
            .schema
            .tables
            .iter()
            .enumerate()
            .filter(|(place, own)| own.copy_of.unwrap_or(*place) == table);
        let known = holders.find(|(_, own)| self.serves(own, &source, wanted)).map(|(place, _)| place);
        let place = known.unwrap_or_else(|| self.add_copy(table, wanted));
        let holder = &mut self.schema.tables[place];
        for Column { name, type_name, .. } in needed.iter().map(|column| &source.columns[*column]) {
            if holder.find(name).is_none() {
                holder.columns.push(plain(name.clone(), type_name));
            }
        }
        holder.name.clone()
    }

    fn add_copy(&mut self, table: usize, wanted: &Arrangement) -> usize {
        let source = &self.schema.tables[table];
        let name = format!("{}_by_{}", source.name, source.names(&wanted.partition).join("_"));
        let name = cql_name(&name, |name| self.schema.find(name).is_some());
        let mut copy =
            Table { name, copy_of: Some(table), columns: Vec::new(), indexes: Vec::new(), ..source.clone() };
        let ascending = |column: &usize| (*column, false);
        let key = wanted.partition.iter().map(ascending).chain(wanted.clustering.iter().copied());
        for (column, is_descending) in key.chain(source.primary_key.iter().map(ascending)) {
            let Column { name, type_name, .. } = &source.columns[column];
            if copy.find(name).is_none() {
                copy.columns.push(Column { is_descending, ..plain(name.clone(), type_name) });
            }
        }
        (copy.primary_key, copy.shard_key) =
            ((0..copy.columns.len()).collect(), (0..wanted.partition.len()).collect());
        self.used.insert(self.schema.tables.len());
        self.schema.tables.push(copy);
        self.schema.tables.len() - 1
    }

    /// Returns the column in which a table keeps a copy of `original`, from the row that its column `by` refers to.
    /// An index on `by` lets a write of the original find its copies, whether or not the log has such a write.
    pub fn copied_column(&mut self, by: ColumnId, original: ColumnId) -> usize {
        self.use_table(original.table, &[]);
        let (source, copy) =
            (&self.schema.tables[original.table], Some(CopiedColumn { of: original, by: by.column }));
        let Column { name, type_name, .. } = &source.columns[original.column];
        let (name, type_name) = (format!("{}_{name}", source.name.trim_end_matches('s')), type_name.clone());
        let holder = &mut self.schema.tables[by.table];
        let columns = vec![by.column];
        if holder.shard_key != columns && holder.indexes.iter().all(|own| own.columns != columns) {
            let name = format!("{}_{}_idx", holder.name, holder.columns[by.column].name);
            holder.indexes.push(Index { name, columns, is_unique: false, is_global: false });
        }
        holder.columns.iter().position(|own| own.copy == copy).unwrap_or_else(|| {
            holder.columns.push(Column {
                copy,
                ..plain(cql_name(&name, |name| holder.find(name).is_some()), &type_name)
            });
            holder.columns.len() - 1
        })
    }

    /// Returns the copies of the columns that a write changes, each with its origin.
    fn changed_copies(&self, write: &Write) -> Vec<(ColumnId, CopiedColumn)> {
        let all = self.schema.tables.iter().enumerate().flat_map(|(table, own)| {
            own.columns
                .iter()
                .enumerate()
                .filter_map(move |(column, own)| Some((ColumnId { table, column }, own.copy?)))
        });
        let is_changed = |of: ColumnId| {
            write.verb == Verb::Update && of.table == write.table && write.columns.contains(&of.column)
        };
        all.filter(|(_, copy)| is_changed(copy.of)).collect()
    }

    /// Returns the statements that keep the copies up to date after a write.
    pub fn upkeep(&self, write: &Write) -> Vec<String> {
        let (source, mut all) = (&self.schema.tables[write.table], Vec::new());
        let filled = source.columns.iter().enumerate().filter_map(|(column, own)| Some((column, own.copy?)));
        let filled = Vec::from_iter(filled.filter(|(_, copy)| write.columns.contains(&copy.by)));
        for (column, CopiedColumn { of, .. }) in &filled {
            let origin = &self.schema.tables[of.table];
            let key = equalities(origin, origin.primary_key.clone(), " AND ");
            all.push(format!("SELECT {} FROM {} WHERE {key}", origin.columns[of.column].name, origin.name));
            all.push(update(source, &[*column]));
        }
        let changed =
            Vec::from_iter(write.columns.iter().copied().chain(filled.iter().map(|(column, _)| *column)));
        all.extend(self.upkeep_of_tables(&Write { columns: changed, ..*write }));
        for (id, copy) in self.changed_copies(write) {
            let holder = &self.schema.tables[id.table];
            let key = holder.names(&holder.primary_key).join(", ");
            all.push(format!(
                "SELECT {key} FROM {} WHERE {}",
                holder.name,
                equalities(holder, [copy.by], "")
            ));
            all.push(update(holder, &[id.column]));
            all.extend(self.upkeep_of_tables(&Write {
                verb: Verb::Update,
                table: id.table,
                columns: vec![id.column],
            }));
        }
        all
    }

    fn upkeep_of_tables(&self, write: &Write) -> Vec<String> {
        let (source, mut all) = (&self.schema.tables[write.table], Vec::new());
        for copy in self.schema.tables.iter().filter(|own| own.copy_of == Some(write.table)) {
            let changed =
                Vec::from_iter(source.names(&write.columns).iter().filter_map(|name| copy.find(name)));
            let delete = format!(
                "DELETE FROM {} WHERE {}",
                copy.name,
                equalities(copy, copy.primary_key.clone(), " AND ")
            );
            let insert = insert(copy, &Vec::from_iter(0..copy.columns.len()));
            match write.verb {
                Verb::Insert => all.push(insert),
                Verb::Delete => all.push(delete),
                _ if changed.iter().any(|own| copy.primary_key.contains(own)) => all.extend([delete, insert]),
                _ => all.extend((!changed.is_empty()).then(|| update(copy, &changed))),
            }
        }
        all
    }

    /// Returns the text of the tables that are used, each followed by its copies, and their number.
    pub fn declarations(&self) -> (String, usize) {
        let mut used = Vec::from_iter(
            self.used.iter().map(|place| (self.schema.tables[*place].copy_of.unwrap_or(*place), *place)),
        );
        used.sort();
        let texts = used.iter().map(|(_, place)| print::table(&self.schema, &self.schema.tables[*place]));
        (Vec::from_iter(texts).join("\n"), used.len())
    }
}

fn update(table: &Table, columns: &[usize]) -> String {
    let (set, key) =
        (equalities(table, columns.to_vec(), ", "), equalities(table, table.primary_key.clone(), " AND "));
    format!("UPDATE {} SET {set} WHERE {key}", table.name)
}
