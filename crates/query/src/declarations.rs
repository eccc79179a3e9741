//! Builds a schema from the statements that declare its tables, and from the sizes in their comments.

use crate::syntax::Name;
use crate::syntax::sizes::{self, Sizes};
use crate::syntax::tables::{self, ColumnItem, Declaration, Item};
use crate::syntax::tokens::{self, Token};
use crate::{QueryError, at_most, unknown};
use faultline_tables::schema::{Column, ColumnId, ColumnKind, CopiedColumn, Index, Schema, Store, Table};
use faultline_texts_core::text;

/// The rows of a table whose size no comment gives. A reference table has a hundredth of them.
pub const DEFAULT_ROWS: u64 = 100_000;
/// The rows for each value of a column whose size no comment, key or type gives.
const DEFAULT_ROWS_PER_VALUE: u64 = 10;
const TABLES_MAX: usize = 512;
const COLUMNS_MAX: usize = 256;
/// MySQL's limits on the indexes of a table and the columns of a key.
const INDEXES_MAX: usize = 64;
const KEY_COLUMNS_MAX: usize = 16;

/// The declarations of one store.
#[derive(Clone, Copy, Debug)]
pub struct StoreText<'t> {
    pub text: &'t str,
    pub store: Store,
    pub part: usize,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Declared {
    pub schema: Schema,
    pub skipped: Vec<Skipped>,
}

/// One kind of thing in a text that has no effect on the simulation.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Skipped {
    pub what: String,
    /// The line where it first occurs.
    pub line: usize,
    pub count: usize,
}

impl Skipped {
    pub fn describe(&self) -> String {
        text!("sql.skipped", what = self.what, count = self.count, line = self.line)
    }
}

pub fn read_tables(text: &str, store: Store) -> Result<Declared, QueryError> {
    read_stores(&[StoreText { text, store, part: 0 }]).map_err(|(_, error)| error)
}

/// Reads the tables of several stores into one schema, so that a column can copy one of another store. An error
/// comes with its store's part.
pub fn read_stores(stores: &[StoreText]) -> Result<Declared, (usize, QueryError)> {
    let mut builder = Builder::default();
    for store in stores {
        builder.read(store).map_err(|error| (store.part, error))?;
    }
    for table in 0..builder.declared.schema.tables.len() {
        builder.settle_keys(table).map_err(|error| builder.in_store(table, error))?;
    }
    for (table, names) in std::mem::take(&mut builder.foreign_keys) {
        builder.index_foreign_key(table, names).map_err(|error| builder.in_store(table, error))?;
    }
    let links = std::mem::take(&mut builder.links);
    let (references, copies): (Vec<&Link>, Vec<&Link>) =
        links.iter().partition(|link| link.kind == LinkKind::Reference);
    for link in references.into_iter().chain(copies) {
        builder.resolve(link, &links).map_err(|error| builder.in_store(link.table, error))?;
    }
    builder.settle_sizes();
    Ok(builder.declared)
}

/// A mention of another table, which is resolved when all tables are known.
struct Link {
    table: usize,
    column: usize,
    kind: LinkKind,
    to_table: Name,
    to_column: Option<String>,
}

#[derive(PartialEq, Eq)]
enum LinkKind {
    Reference,
    /// A copied column, with the column that identifies its source row if the comment names it.
    Column(Option<String>),
    Table,
}

#[derive(Default)]
struct Builder {
    declared: Declared,
    /// The line of each table's declaration.
    lines: Vec<usize>,
    links: Vec<Link>,
    /// The `FOREIGN KEY` clauses within `CREATE TABLE`, each with its table.
    foreign_keys: Vec<(usize, Vec<Name>)>,
}

impl Builder {
    fn in_store(&self, table: usize, error: QueryError) -> (usize, QueryError) {
        (self.declared.schema.tables[table].part, error)
    }

    fn skip(&mut self, line: usize, what: &str) {
        match self.declared.skipped.iter_mut().find(|skipped| skipped.what == what) {
            Some(skipped) => skipped.count += 1,
            None => self.declared.skipped.push(Skipped { what: what.to_string(), line, count: 1 }),
        }
    }

    fn read(&mut self, store: &StoreText) -> Result<(), QueryError> {
        let tokens = tokens::split(store.text)?;
        let mut previous_line = 0;
        for (place, statement) in tokens.statements.iter().enumerate() {
            let (first, last) = (statement[0].line, statement[statement.len() - 1].line);
            // A statement has the comments on its own lines, and those on the free line above it.
            let start = tokens.comments.partition_point(|comment| {
                comment.offset < statement[0].offset
                    && comment.line <= previous_line.max(first.saturating_sub(2))
            });
            let next = tokens.statements.get(place + 1).map_or(usize::MAX, |next| next[0].offset);
            let end =
                tokens.comments.partition_point(|comment| comment.line <= last && comment.offset < next);
            let comments = &tokens.comments[start..end.max(start)];
            previous_line = last;
            match tables::parse(statement)? {
                Declaration::Skipped(what) => self.skip(first, &what),
                Declaration::Table { name, is_reference, items } => {
                    let table = self.add_table(store, name, is_reference)?;
                    for item in &items {
                        if let Item::ForeignKey(names) = item {
                            self.foreign_keys.push((table, names.clone()));
                        }
                    }
                    self.add_items(table, items, comments)?;
                }
                Declaration::Addition { table, items } => match self.declared.schema.find(&table.text) {
                    Some(table) => self.add_items(table, items, comments)?,
                    // A dump also indexes its views and partitions.
                    None if self
                        .declared
                        .skipped
                        .iter()
                        .any(|skipped| skipped.what.starts_with("CREATE")) =>
                    {
                        self.skip(first, &text!("sql.skipped.of-no-table", table = table.text));
                    }
                    None => return Err(no_table(&self.declared.schema, &table)),
                },
            }
        }
        Ok(())
    }

    fn add_table(&mut self, store: &StoreText, name: Name, is_reference: bool) -> Result<usize, QueryError> {
        let schema = &mut self.declared.schema;
        at_most(schema.tables.len() + 1, TABLES_MAX, name.line, text!("sql.of.tables"))?;
        if schema.find(&name.text).is_some() {
            return Err(QueryError::invalid(name.line, text!("sql.twice", name = name.text)));
        }
        if is_reference && store.store == Store::Ring {
            return Err(QueryError::invalid(name.line, text!("sql.ring.reference")));
        }
        self.lines.push(name.line);
        schema.tables.push(Table {
            name: name.text,
            store: store.store,
            part: store.part,
            rows: if is_reference { DEFAULT_ROWS / 100 } else { DEFAULT_ROWS },
            columns: Vec::new(),
            primary_key: Vec::new(),
            shard_key: Vec::new(),
            is_reference,
            indexes: Vec::new(),
            copy_of: None,
        });
        Ok(schema.tables.len() - 1)
    }

    fn add_items(&mut self, table: usize, items: Vec<Item>, comments: &[Token]) -> Result<(), QueryError> {
        let columns = Vec::from_iter(
            items.iter().filter_map(|item| if let Item::Column(column) = item { Some(column) } else { None }),
        );
        let own = &mut self.declared.schema.tables[table];
        let first = own.columns.len();
        for column in &columns {
            at_most(own.columns.len() + 1, COLUMNS_MAX, column.name.line, text!("sql.of.columns"))?;
            if own.find(&column.name.text).is_some() {
                return Err(QueryError::invalid(
                    column.name.line,
                    text!("sql.twice", name = column.name.text),
                ));
            }
            own.columns.push(column_of(column));
        }
        for comment in comments {
            let before = columns.iter().rposition(|column| column.offset < comment.offset);
            let column = before.filter(|column| columns[*column].last_line == comment.line);
            self.apply(sizes::read(comment)?, (table, column.map(|column| first + column)), comment.line)?;
        }
        items.into_iter().try_for_each(|item| self.add_constraint(table, item))
    }

    fn apply(
        &mut self,
        sizes: Sizes,
        (table, column): (usize, Option<usize>),
        line: usize,
    ) -> Result<(), QueryError> {
        let own = &mut self.declared.schema.tables[table];
        own.rows = sizes.rows.unwrap_or(own.rows);
        match column.map(|column| &mut own.columns[column]) {
            Some(column) => {
                column.is_skewed |= sizes.is_skewed;
                if let Some(values) = sizes.values {
                    (column.values, column.is_sized) = (values, true);
                }
            }
            None if sizes.values.is_some() => {
                return Err(QueryError::invalid(line, text!("sql.values-without-column")));
            }
            None => {}
        }
        if let Some((source, by)) = sizes.copy_of {
            let (kind, to_table, to_column) = match (source.rsplit_once('.'), column) {
                (Some((table, name)), Some(_)) => (LinkKind::Column(by), table, Some(name.to_string())),
                (None, None) => (LinkKind::Table, source.as_str(), None),
                _ => return Err(QueryError::invalid(line, text!("sql.copy-form"))),
            };
            let to_table = Name { text: to_table.to_string(), line };
            self.links.push(Link { table, column: column.unwrap_or(0), kind, to_table, to_column });
        }
        Ok(())
    }

    fn add_constraint(&mut self, table: usize, item: Item) -> Result<(), QueryError> {
        let own = &mut self.declared.schema.tables[table];
        match item {
            Item::Column(_) | Item::ForeignKey(_) => {}
            Item::Skipped(line, what) => self.skip(line, what),
            Item::PrimaryKey(names) if !own.primary_key.is_empty() => {
                return Err(QueryError::invalid(names[0].line, text!("sql.twice", name = "PRIMARY KEY")));
            }
            Item::PrimaryKey(names) => own.primary_key = key_of(own, &names)?,
            Item::ShardKey(names) => own.shard_key = key_of(own, &names)?,
            Item::Descending(name) => {
                let column = find_column(own, &name)?;
                own.columns[column].is_descending = true;
            }
            Item::Reference { column, table: to_table, to } => {
                let (column, to_column) = (find_column(own, &column)?, to.map(|name| name.text));
                self.links.push(Link { table, column, kind: LinkKind::Reference, to_table, to_column });
            }
            Item::Index { name, columns: names, is_unique, is_global } => {
                let (line, columns) = (names[0].line, key_of(own, &names)?);
                at_most(own.indexes.len() + 1, INDEXES_MAX, line, text!("sql.of.indexes"))?;
                match own.store {
                    Store::Ring if is_global => {
                        return Err(QueryError::invalid(line, text!("sql.ring.global-index")));
                    }
                    Store::Ring if is_unique || columns.len() > 1 => {
                        // The ring does not enforce it, but the rows stay what they are in SQL.
                        let first = &mut own.columns[columns[0]];
                        if columns.len() == 1 && !first.is_sized {
                            (first.values, first.is_sized) = (own.rows, true);
                        }
                        self.skip(line, text!("sql.skipped.ring-index"));
                    }
                    _ => {
                        let name = name.map_or_else(|| index_name(own, &columns), |name| name.text);
                        own.indexes.push(Index {
                            name,
                            columns,
                            is_unique,
                            is_global: is_global && !own.is_reference,
                        });
                    }
                }
            }
        }
        Ok(())
    }

    /// Adds an index for a foreign key unless one begins with its columns, as InnoDB does. `REFERENCES` after
    /// a column gets none, as in MySQL. Nor does a key in `ALTER TABLE`, where PostgreSQL's dumps declare them.
    fn index_foreign_key(&mut self, table: usize, names: Vec<Name>) -> Result<(), QueryError> {
        let own = &self.declared.schema.tables[table];
        let columns = key_of(own, &names)?;
        let local = own.indexes.iter().filter(|index| !index.is_global).map(|index| &index.columns);
        if own.store == Store::Ring || local.chain([&own.primary_key]).any(|key| key.starts_with(&columns)) {
            return Ok(());
        }
        self.add_constraint(
            table,
            Item::Index { name: None, columns: names, is_unique: false, is_global: false },
        )
    }

    /// Applies the default shard key. On a ring, it moves the partition key to the front of the primary key.
    fn settle_keys(&mut self, table: usize) -> Result<(), QueryError> {
        let (own, line) = (&mut self.declared.schema.tables[table], self.lines[table]);
        if own.columns.is_empty() || own.store == Store::Ring && own.primary_key.is_empty() {
            let problem = if own.columns.is_empty() {
                text!("sql.no-columns", table = own.name)
            } else {
                text!("sql.ring.no-key", table = own.name)
            };
            return Err(QueryError::invalid(line, problem));
        }
        if own.is_reference {
            own.shard_key.clear();
        } else if own.shard_key.is_empty() {
            own.shard_key =
                own.primary_key[..if own.store == Store::Ring { 1 } else { own.primary_key.len() }].to_vec();
        }
        if own.store == Store::Ring {
            own.primary_key.retain(|column| !own.shard_key.contains(column));
            own.primary_key.splice(0..0, own.shard_key.iter().copied());
        }
        Ok(())
    }

    fn resolve(&mut self, link: &Link, all: &[Link]) -> Result<(), QueryError> {
        let (schema, line) = (&self.declared.schema, link.to_table.line);
        let Some(table) = schema.find(&link.to_table.text) else {
            if link.kind != LinkKind::Reference {
                return Err(no_table(schema, &link.to_table));
            }
            // People paste only some of their tables.
            self.skip(line, &text!("sql.skipped.reference", table = link.to_table.text));
            return Ok(());
        };
        let (own, source) = (&schema.tables[link.table], &schema.tables[table]);
        let column = match &link.to_column {
            Some(name) => find_column(source, &Name { text: name.clone(), line })?,
            None => source.primary_key.first().copied().unwrap_or(0),
        };
        let of = ColumnId { table, column };
        let is_copy = |other: &Link| other.kind != LinkKind::Reference && other.table == table;
        match &link.kind {
            LinkKind::Reference => {
                self.declared.schema.tables[link.table].columns[link.column].references = Some(of)
            }
            _ if all.iter().any(|other| {
                is_copy(other)
                    && (other.kind == LinkKind::Table
                        || other.column == column && link.kind != LinkKind::Table)
            }) || table == link.table =>
            {
                return Err(QueryError::invalid(line, text!("sql.copy-of-copy")));
            }
            LinkKind::Table => {
                let is_shared = |column: &&usize| source.find(&own.columns[**column].name).is_some();
                let keeps_key = source.primary_key.iter().all(|key| {
                    own.find(&source.columns[*key].name)
                        .is_some_and(|column| own.primary_key.contains(&column))
                });
                if source.primary_key.is_empty()
                    || !keeps_key
                    || !own.primary_key.iter().all(|column| is_shared(&column))
                {
                    return Err(QueryError::invalid(
                        line,
                        text!("sql.copy-key", table = own.name, source = source.name),
                    ));
                }
                self.declared.schema.tables[link.table].copy_of = Some(table);
            }
            LinkKind::Column(by) => {
                let by = match by {
                    Some(name) => Some(find_column(own, &Name { text: name.clone(), line })?),
                    None => foreign_key(own, table, source),
                };
                let is_copied = |column: usize| {
                    all.iter().any(|other| {
                        matches!(other.kind, LinkKind::Column(_))
                            && (other.table, other.column) == (link.table, column)
                    })
                };
                let Some(by) = by.filter(|by| source.primary_key.len() == 1 && !is_copied(*by)) else {
                    return Err(QueryError::invalid(
                        line,
                        text!("sql.copy-by", source = source.name, column = source.columns[column].name),
                    ));
                };
                let key = ColumnId { table, column: source.primary_key[0] };
                let columns = &mut self.declared.schema.tables[link.table].columns;
                columns[link.column].copy = Some(CopiedColumn { of, by });
                columns[by].references.get_or_insert(key);
            }
        }
        Ok(())
    }

    /// Gives every column its number of values.
    fn settle_sizes(&mut self) {
        let schema = &mut self.declared.schema;
        for table in 0..schema.tables.len() {
            schema.tables[table].rows = schema.tables[schema.tables[table].copy_of.unwrap_or(table)].rows;
        }
        let before = schema.clone();
        for (table, own) in schema.tables.iter_mut().enumerate() {
            for (column, own) in own.columns.iter_mut().enumerate() {
                own.values = values_of(&before, ColumnId { table, column }, 0);
            }
        }
    }
}

/// Returns a column's number of values. `depth` ends a cycle of references.
fn values_of(schema: &Schema, id: ColumnId, depth: usize) -> u64 {
    let (table, column) = (&schema.tables[id.table], schema.column(id));
    let of_other = |other: ColumnId| (depth < 8).then(|| values_of(schema, other, depth + 1));
    let original = table.copy_of.and_then(|source| {
        Some(ColumnId { table: source, column: schema.tables[source].find(&column.name)? })
    });
    let copied =
        column.copy.filter(|_| !table.primary_key.contains(&id.column) && !table.is_unique(id.column));
    if let Some(values) = original.or(copied.map(|copy| copy.of)).and_then(of_other) {
        return values;
    }
    let known = Some(column.values)
        .filter(|values| *values > 0 && column.is_sized)
        .or_else(|| column.references.and_then(of_other));
    match known.or(Some(column.values).filter(|values| *values > 0)) {
        values if table.is_unique(id.column) => values.unwrap_or(0).max(table.rows),
        Some(values) => values,
        None if table.primary_key.last() == Some(&id.column) => table.rows,
        None => table.rows.div_ceil(DEFAULT_ROWS_PER_VALUE),
    }
}

/// Finds the column that refers to the rows of `source`: by `REFERENCES`, or else by a name such as `channel_id`.
fn foreign_key(own: &Table, table: usize, source: &Table) -> Option<usize> {
    let key = &source.columns[*source.primary_key.first()?].name;
    let declared =
        own.columns.iter().position(|column| column.references.is_some_and(|to| to.table == table));
    let singular = source.name.trim_end_matches(['s', 'S']);
    declared
        .or_else(|| own.find(&format!("{singular}_{key}")))
        .or_else(|| own.find(key).filter(|_| !key.eq_ignore_ascii_case("id")))
}

fn column_of(item: &ColumnItem) -> Column {
    let lower = item.type_name.to_ascii_lowercase();
    let has = |words: &[&str]| words.iter().any(|word| lower.contains(word));
    let length = lower.split(['(', ')']).nth(1).and_then(|digits| digits.parse::<u32>().ok());
    let is_flag = has(&["bool", "tinyint(1)"]);
    let (kind, bytes) = if lower == "counter" {
        (ColumnKind::Counter, 8)
    } else if has(&["text", "char", "json", "blob", "bytea", "ascii", "binary", "<", "["]) {
        // A text is taken to fill half of its declared length.
        (ColumnKind::Text, length.map_or(100, |length| length.div_ceil(2).min(10_000)))
    } else if has(&["uuid"]) {
        (ColumnKind::Number, 16)
    } else if is_flag {
        (ColumnKind::Flag, 1)
    } else if item.values.is_some() {
        (ColumnKind::Number, 1)
    } else {
        (ColumnKind::Number, if has(&["int", "serial", "float"]) && !has(&["big"]) { 4 } else { 8 })
    };
    Column {
        name: item.name.text.clone(),
        type_name: item.type_name.clone(),
        kind,
        bytes,
        values: item.values.or(is_flag.then_some(2)).unwrap_or(0),
        is_sized: false,
        is_skewed: false,
        is_descending: false,
        references: None,
        copy: None,
    }
}

fn key_of(table: &Table, names: &[Name]) -> Result<Vec<usize>, QueryError> {
    at_most(names.len(), KEY_COLUMNS_MAX, names[0].line, text!("sql.of.key-columns"))?;
    let mut key = Vec::new();
    for name in names {
        let column = find_column(table, name)?;
        if key.contains(&column) {
            return Err(QueryError::invalid(name.line, text!("sql.twice", name = name.text)));
        }
        key.push(column);
    }
    Ok(key)
}

/// Returns a name such as `videos_by_channel_id`, which no index of the table has yet.
pub(crate) fn index_name(table: &Table, columns: &[usize]) -> String {
    let stem: String =
        format!("{}_by_{}", table.name, table.columns[columns[0]].name).chars().take(60).collect();
    let numbered = (2..).map(|number| format!("{stem}_{number}"));
    let mut names = [stem.clone()].into_iter().chain(numbered);
    names.find(|name| table.indexes.iter().all(|index| index.name != *name)).unwrap_or_default()
}

/// Finds a column, or fails with the names that the table has.
pub(crate) fn find_column(table: &Table, name: &Name) -> Result<usize, QueryError> {
    let known = table.columns.iter().map(|column| column.name.as_str());
    table.find(&name.text).ok_or_else(|| {
        unknown(name.line, text!("sql.no-column", table = table.name, name = name.text), known)
    })
}

pub(crate) fn no_table(schema: &Schema, name: &Name) -> QueryError {
    unknown(
        name.line,
        text!("sql.no-table", name = name.text),
        schema.tables.iter().map(|table| table.name.as_str()),
    )
}
