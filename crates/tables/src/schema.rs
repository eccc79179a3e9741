//! The declared tables of a design, with their keys, indexes and sizes.

/// The tables of all stores of a design.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Schema {
    pub tables: Vec<Table>,
}

/// The kind of store that holds a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Store {
    /// SQL with one shard, and none that a split could use.
    Unsharded,
    /// Sharded SQL that places a row by the hash of its shard key.
    HashShards,
    /// Sharded SQL that places a row by the value of its shard key.
    RangeShards,
    /// A Cassandra-style ring.
    Ring,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Table {
    pub name: String,
    pub store: Store,
    /// The store's index among the design's parts.
    pub part: usize,
    pub rows: u64,
    pub columns: Vec<Column>,
    /// Column indexes. On a ring, the partition key followed by the clustering columns. Can be empty in SQL.
    pub primary_key: Vec<usize>,
    /// The columns that place a row: the shard key, or a ring's partition key. Empty if the row's number does.
    pub shard_key: Vec<usize>,
    /// Whether every shard has a copy of the table.
    pub is_reference: bool,
    pub indexes: Vec<Index>,
    /// The table whose rows this one repeats under another key, as a materialized view does.
    pub copy_of: Option<usize>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Column {
    pub name: String,
    /// The type as declared, such as `VARCHAR(40)`.
    pub type_name: String,
    pub kind: ColumnKind,
    /// The size of a typical value.
    pub bytes: u32,
    /// The number of distinct values. They run from [`Column::least`].
    pub values: u64,
    /// Whether a comment gave the number of values, instead of a default.
    pub is_sized: bool,
    /// Whether value `k` has about `1/k` as many rows as value 1 (Zipf).
    pub is_skewed: bool,
    /// Whether a ring stores this clustering column in descending order.
    pub is_descending: bool,
    pub references: Option<ColumnId>,
    pub copy: Option<CopiedColumn>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ColumnKind {
    Number,
    /// `BOOLEAN`, or MySQL's `TINYINT(1)`.
    Flag,
    Text,
    /// A CQL counter.
    Counter,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ColumnId {
    pub table: usize,
    pub column: usize,
}

/// The origin of a denormalised column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CopiedColumn {
    pub of: ColumnId,
    /// The column of the copy's own table that holds the primary key of the source row.
    pub by: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Index {
    pub name: String,
    pub columns: Vec<usize>,
    pub is_unique: bool,
    /// Whether the entries are sharded by the index's first column, instead of being stored with their rows.
    pub is_global: bool,
}

/// Bytes that a store adds to each row or index entry, for its header and version.
const ENTRY_BYTES: u32 = 24;

impl Schema {
    /// Finds a table by name, in any letter case.
    pub fn find(&self, name: &str) -> Option<usize> {
        self.tables.iter().position(|table| table.name.eq_ignore_ascii_case(name))
    }

    pub fn column(&self, id: ColumnId) -> &Column {
        &self.tables[id.table].columns[id.column]
    }
}

impl Column {
    /// Returns the first value: 0 for a flag, and otherwise 1.
    pub fn least(&self) -> i64 {
        i64::from(self.kind != ColumnKind::Flag || self.values != 2)
    }
}

impl Table {
    /// Finds a column by name, in any letter case.
    pub fn find(&self, name: &str) -> Option<usize> {
        self.columns.iter().position(|column| column.name.eq_ignore_ascii_case(name))
    }

    pub fn bytes_of(&self, columns: impl Iterator<Item = usize>) -> u32 {
        columns.map(|column| self.columns[column].bytes).sum()
    }

    /// Returns whether the table, or one of its columns, is a copy.
    pub fn has_copy(&self) -> bool {
        self.copy_of.is_some() || self.columns.iter().any(|column| column.copy.is_some())
    }

    pub fn row_bytes(&self) -> u32 {
        ENTRY_BYTES + self.bytes_of(0..self.columns.len())
    }

    /// Returns the size of one entry of an index, which also holds the row's primary key.
    pub fn entry_bytes(&self, index: &Index) -> u32 {
        let key = self.primary_key.iter().filter(|column| !index.columns.contains(column));
        ENTRY_BYTES + self.bytes_of(index.columns.iter().chain(key).copied())
    }

    /// Returns the size of one copy of the table and its indexes, in bytes.
    pub fn stored_bytes(&self) -> f64 {
        let entries: u32 = self.indexes.iter().map(|index| self.entry_bytes(index)).sum();
        self.rows as f64 * f64::from(self.row_bytes() + entries)
    }

    /// Returns whether no two rows have the same value in a column.
    pub fn is_unique(&self, column: usize) -> bool {
        self.primary_key == [column]
            || self.indexes.iter().any(|index| index.is_unique && index.columns == [column])
    }

    /// Returns the clustering columns of a table on a ring.
    pub fn clustering(&self) -> &[usize] {
        &self.primary_key[self.shard_key.len()..]
    }
}
