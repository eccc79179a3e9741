//! The tables of a ring: one for each SQL table, and copies of those under the keys that queries need.

use crate::columns::{Columns, ROWS_PER_VALUE};
use crate::foreign_keys::{ForeignKey, OnDelete};
use faultline_query::cures::free_name;
use faultline_query::print;
use faultline_rows::splitter::Syntax;
use faultline_tables::schema::{Column, ColumnId, CopiedColumn, Index, Schema, Store, Table};
use std::collections::{BTreeMap, BTreeSet};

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

/// Some columns of a table, each with a parameter or a literal.
pub type Values = BTreeMap<usize, String>;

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

/// Returns the type for a column with some number of values. A ring takes a `tinyint` for a flag.
fn cql_type(sql: &str, values: f64) -> &'static str {
    let sql = sql.to_lowercase();
    if sql.starts_with("tinyint") && values <= 2.0 {
        return "tinyint";
    }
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

/// Writes `a = :a` for each of some values.
pub fn assignments(table: &Table, values: &Values, separator: &str) -> String {
    Vec::from_iter(values.iter().map(|(own, value)| format!("{} = {value}", table.columns[*own].name)))
        .join(separator)
}

pub fn insert(table: &Table, values: &Values) -> String {
    let (columns, values): (Vec<usize>, Vec<&str>) =
        values.iter().map(|(own, value)| (*own, value.as_str())).unzip();
    format!(
        "INSERT INTO {} ({}) VALUES ({})",
        table.name,
        table.names(&columns).join(", "),
        values.join(", ")
    )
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
            for (number, column) in sql.columns.iter().enumerate() {
                let name = cql_name(&column.name, |name| table.find(name).is_some());
                let values = columns.values(ColumnId { table: place, column: number });
                table.columns.push(plain(name, cql_type(&column.type_name, values)));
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

    /// Marks a table as needed. Its references, its sized columns, those whose SQL type has few values, and some key
    /// columns get their number of values.
    pub fn use_table(&mut self, table: usize, keys: &[usize]) {
        self.used.insert(table);
        let sql = &self.columns.schema.tables[table];
        for column in (0..sql.columns.len()).filter(|column| !sql.is_unique(*column)) {
            let id = ColumnId { table, column };
            let is_key = keys.contains(&column) || sql.primary_key.contains(&column);
            let is_limited = self.columns.values(id) < (self.columns.rows(table) / ROWS_PER_VALUE).floor()
                && !["boolean", "tinyint"].contains(&self.schema.column(id).type_name.as_str());
            if sql.columns[column].is_sized
                || self.columns.parent(id).is_some()
                || (is_key || is_limited) && !self.columns.is_identifying(id)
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
        self.index(by);
        let holder = &mut self.schema.tables[by.table];
        holder.columns.iter().position(|own| own.copy == copy).unwrap_or_else(|| {
            holder.columns.push(Column {
                copy,
                ..plain(cql_name(&name, |name| holder.find(name).is_some()), &type_name)
            });
            holder.columns.len() - 1
        })
    }

    /// Adds an index on a column, unless that is the partition key.
    fn index(&mut self, id: ColumnId) {
        let (holder, columns) = (&mut self.schema.tables[id.table], vec![id.column]);
        if holder.shard_key != columns && holder.indexes.iter().all(|own| own.columns != columns) {
            let name = format!("{}_{}_idx", holder.name, holder.columns[id.column].name);
            holder.indexes.push(Index { name, columns, is_unique: false, is_global: false });
        }
    }

    /// Returns the name of a table that finds whole rows of `table` by some columns. Adds an index or a copy if need be.
    pub fn finder(&mut self, table: usize, columns: &[usize]) -> String {
        if let [column] = *columns {
            self.use_table(table, &[]);
            self.index(ColumnId { table, column });
            return self.schema.tables[table].name.clone();
        }
        let all = Vec::from_iter(0..self.schema.tables[table].columns.len());
        self.arranged(table, &Arrangement { partition: columns.to_vec(), clustering: Vec::new() }, &all)
    }

    /// Returns the references by which columns are copied.
    pub fn copying_keys(&self) -> Vec<ForeignKey> {
        let all = self.schema.tables.iter().enumerate().flat_map(|(table, own)| {
            own.columns.iter().filter_map(move |own| own.copy.map(|copy| (table, copy.by, copy.of.table)))
        });
        let key = |(table, by, parent): (usize, usize, usize)| ForeignKey {
            table,
            columns: vec![by],
            parent,
            parent_columns: self.schema.tables[parent].primary_key.clone(),
            on_delete: OnDelete::Other,
        };
        BTreeSet::from_iter(all).into_iter().map(key).collect()
    }

    pub fn is_used(&self, table: usize) -> bool {
        self.used.contains(&table)
    }

    /// Returns the name under which a statement returns a column for a later one.
    pub fn alias(&self, id: ColumnId) -> String {
        format!("{}_{}", self.schema.tables[id.table].name, self.schema.column(id).name)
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
