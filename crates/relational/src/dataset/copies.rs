//! The copies among a design's tables, as their comments declare them. Tables are named by their places in the schema.

use super::in_tables;
use super::script::{Hints, Script};
use super::sizes::Original;
use crate::schema::{Schema, Table};
use faultline_rows::value::{Collation, Row, Value};
use faultline_tables::database::{Place, SourceError};

/// A table with one row for each row of another.
#[derive(Clone, Debug)]
pub struct TableCopy {
    pub holder: usize,
    pub source: usize,
    /// Pairs of a column of the holder and its original.
    pub columns: Vec<(usize, usize)>,
    /// The source's columns in which a row needs values to have a copy.
    pub required: Vec<usize>,
}

/// A column that repeats one of the row to which its own row refers.
#[derive(Clone, Copy, Debug)]
pub struct ColumnCopy {
    pub holder: usize,
    pub column: usize,
    /// The holder's column with the primary key of the source row.
    pub by: usize,
    pub source: usize,
    pub original: usize,
}

#[derive(Default)]
pub struct Copies {
    /// Global indexes are among them.
    pub tables: Vec<TableCopy>,
    pub columns: Vec<ColumnCopy>,
}

impl TableCopy {
    /// Returns the copy of a row, unless it has none.
    pub fn of(&self, holder: &Table, row: &[Value]) -> Option<Vec<Value>> {
        let mut copy = vec![Value::Null; holder.columns.len()];
        self.columns.iter().for_each(|(own, original)| copy[*own] = holder.typed(*own, &row[*original]));
        self.required.iter().all(|own| !row[*own].is_null()).then_some(copy)
    }
}

impl Table {
    /// Converts a value of another table to a column's type, if it can. A ring's collections stay as they are.
    pub(super) fn typed(&self, column: usize, value: &Value) -> Value {
        use crate::cast::{Coercion, cast};
        let converted =
            || cast(value, &self.columns[column].ty, Coercion::Explicit, crate::Dialect::PostgreSql).ok();
        (!matches!(value, Value::Array(_) | Value::Map(_) | Value::Bytes(_)))
            .then(converted)
            .flatten()
            .unwrap_or_else(|| value.clone())
    }

    /// Returns a row that has only the values of its primary key.
    pub(super) fn keyed<'v>(&self, key: impl Iterator<Item = &'v Value>) -> Row {
        let mut row = vec![Value::Null; self.columns.len()];
        self.primary_key()
            .into_iter()
            .zip(key)
            .for_each(|(column, value)| row[column] = self.typed(column, value));
        row.into()
    }

    fn named(&self, name: &str) -> Option<usize> {
        self.visible().iter().position(|column| column.name.eq_ignore_ascii_case(name))
    }
}

pub fn are_same(one: &Value, other: &Value) -> bool {
    one.compare(other, Collation::Binary).is_eq()
}

/// Finds the column that refers to the rows of `source`: by a reference, or else by a name such as `channel_id`.
fn referring_column(holder: &Table, hints: &Hints, source: &Table) -> Option<usize> {
    let key = &source.columns[source.primary_key()[0]].name;
    let enforced = holder.foreign_keys.iter().find(|own| own.parent == source.id).map(|own| own.columns[0]);
    let hinted = || {
        holder.named(
            &hints.references.iter().find(|(_, parent, _)| parent.eq_ignore_ascii_case(&source.name))?.0,
        )
    };
    let singular = source.name.trim_end_matches(['s', 'S']);
    enforced
        .or_else(hinted)
        .or_else(|| holder.named(&format!("{singular}_{key}")))
        .or_else(|| holder.named(key).filter(|_| !key.eq_ignore_ascii_case("id")))
}

impl Copies {
    /// Resolves the declared copies. `parts` has the store of each table.
    pub fn of(script: &mut Script, schema: &Schema, parts: &[usize]) -> Result<Copies, SourceError> {
        let mut copies = Copies::default();
        let wrong = |holder: usize, script: &Script, message: String| {
            let line = script.hints.get(&schema.tables[holder].id).map_or(1, |own| own.line);
            SourceError { place: Place::Tables(parts[holder]), ..in_tables(line, message) }
        };
        for (holder, table) in schema.tables.iter().enumerate() {
            let hints = script.hints.get(&table.id).cloned().unwrap_or_default();
            for (column, original) in &hints.copies {
                let Some(source) = schema
                    .tables
                    .iter()
                    .position(|own| own.name.eq_ignore_ascii_case(&original.table) && !own.is_index)
                else {
                    script.part = parts[holder];
                    script.skip(hints.line, &format!("copy of {}, which is no table", original.table));
                    continue;
                };
                let added = match column.as_deref().and_then(|name| table.named(name)) {
                    Some(column) => copies.add_column(schema, (holder, column), source, original, &hints),
                    None if original.column.is_some() => {
                        Err("a copy of a column belongs on the line of its own column".to_string())
                    }
                    None => copies.add_table(schema, holder, source),
                };
                added.map_err(|message| wrong(holder, script, message))?;
            }
            for (index, id) in table.global_indexes() {
                let entries =
                    schema.tables.iter().position(|own| own.id == id).expect("an index has its entries");
                let (columns, required) = (
                    table.entry_columns(index).into_iter().enumerate().collect(),
                    index.required().collect(),
                );
                copies.tables.push(TableCopy { holder: entries, source: holder, columns, required });
            }
        }
        let is_copy = |table: usize| copies.table_copy(table).is_some();
        let is_copied = |table: usize, column: usize| {
            is_copy(table) || copies.columns.iter().any(|own| (own.holder, own.column) == (table, column))
        };
        let of_tables = copies
            .tables
            .iter()
            .filter(|own| !schema.tables[own.holder].is_index && is_copy(own.source))
            .map(|own| own.holder);
        let of_columns = copies.columns.iter().filter(|own| {
            is_copied(own.source, own.original) || is_copied(own.holder, own.by) || own.source == own.holder
        });
        if let Some(holder) = of_tables.chain(of_columns.map(|own| own.holder)).next() {
            return Err(wrong(
                holder,
                script,
                format!("{} copies itself or another copy; name the original", schema.tables[holder].name),
            ));
        }
        for ColumnCopy { holder, by, source, .. } in &copies.columns {
            let (holder, source) = (&schema.tables[*holder], &schema.tables[*source]);
            script.hints.entry(holder.id).or_default().references.push((
                holder.columns[*by].name.clone(),
                source.name.clone(),
                None,
            ));
        }
        Ok(copies)
    }

    fn add_table(&mut self, schema: &Schema, holder: usize, source: usize) -> Result<(), String> {
        let (own, original) = (&schema.tables[holder], &schema.tables[source]);
        let columns = Vec::from_iter(
            own.visible()
                .iter()
                .enumerate()
                .filter_map(|(place, column)| Some((place, original.named(&column.name)?))),
        );
        let key = own
            .primary_key()
            .into_iter()
            .map(|column| columns.iter().find(|(own, _)| *own == column).map(|(_, original)| *original));
        match key
            .collect::<Option<Vec<_>>>()
            .filter(|key| original.primary_key().iter().all(|column| key.contains(column)))
        {
            Some(required) => self.tables.push(TableCopy { holder, source, columns, required }),
            None => {
                return Err(format!(
                    "the primary key of {} needs that of {1}, and can have only columns of {1}",
                    own.name, original.name
                ));
            }
        }
        Ok(())
    }

    fn add_column(
        &mut self,
        schema: &Schema,
        (holder, column): (usize, usize),
        source: usize,
        named: &Original,
        hints: &Hints,
    ) -> Result<(), String> {
        let (own, table, name) =
            (&schema.tables[holder], &schema.tables[source], named.column.as_deref().unwrap_or_default());
        let original =
            table.named(name).ok_or_else(|| format!("table {} has no column {name}", table.name))?;
        let by =
            named.by.as_ref().map_or_else(|| referring_column(own, hints, table), |name| own.named(name));
        match by
            .filter(|_| table.primary_key().len() == 1 && !table.has_hidden_key() && !own.has_hidden_key())
        {
            Some(by) => self.columns.push(ColumnCopy { holder, column, by, source, original }),
            None => {
                return Err(format!(
                    "write `copy of {}.{name} by` and the column that holds the key of {0}; both tables need a primary key, and that of {0} one column",
                    table.name
                ));
            }
        }
        Ok(())
    }

    pub fn table_copy(&self, holder: usize) -> Option<&TableCopy> {
        self.tables.iter().find(|own| own.holder == holder)
    }

    pub fn is_holder(&self, table: usize) -> bool {
        self.table_copy(table).is_some() || self.columns.iter().any(|own| own.holder == table)
    }

    pub fn is_source(&self, table: usize) -> bool {
        self.tables.iter().any(|own| own.source == table)
            || self.columns.iter().any(|own| own.source == table)
    }
}
