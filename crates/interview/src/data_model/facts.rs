//! A question's facts, and how a candidate's tables map onto them.

use super::meaning::Meaning;
use super::{Finding, Mistake, ModelTask, count};
use faultline_query::{print, read_tables, with_request};
use faultline_rows::splitter::Syntax;
use faultline_tables::database::{StoreSource, even_shards};
use faultline_tables::schema::{Column, Schema, Store, Table};
use faultline_texts::{separator, text};

pub(super) struct Facts<'t> {
    pub task: &'t ModelTask,
    schema: Schema,
    /// What each request has to do.
    pub meanings: Vec<Meaning>,
}

pub(super) fn names(table: &Table, columns: &[usize]) -> Vec<String> {
    columns.iter().map(|column| table.columns[*column].name.to_ascii_lowercase()).collect()
}

/// Returns the columns of a table's primary key, and then those of each unique index.
pub(super) fn unique_keys(table: &Table) -> Vec<Vec<String>> {
    let unique = table.indexes.iter().filter(|index| index.is_unique).map(|index| &index.columns);
    [&table.primary_key].into_iter().chain(unique).map(|columns| names(table, columns)).collect()
}

impl<'t> Facts<'t> {
    /// Fails with the field of the task that is wrong, and why.
    pub fn of(task: &'t ModelTask) -> Result<Facts<'t>, (String, String)> {
        let wrong = |field: &str, problem: String| (field.to_string(), problem);
        let database = read_tables(StoreSource::alone(
            Store::Unsharded,
            Syntax::MySql,
            &task.facts.join("\n"),
            even_shards(1),
        ));
        let database = database.map_err(|error| wrong("facts", error.to_string()))?;
        let mut facts = Facts { task, schema: database.schema().clone(), meanings: Vec::new() };
        for table in facts.tables() {
            let is_shared =
                |column: &&Column| column.references.is_none() && facts.owner(&column.name) != Some(table);
            if table.primary_key.is_empty() {
                return Err(wrong("facts", format!("`{}` needs a primary key", table.name)));
            } else if let Some(column) = table.columns.iter().find(is_shared) {
                return Err(wrong(
                    "facts",
                    format!("two tables have `{}`; rename one, or make it a reference", column.name),
                ));
            }
        }
        let known = task.requests.iter().flat_map(|request| &request.knows);
        if let Some(name) =
            known.chain(&task.current).chain(&task.rising).find(|name| facts.column(name).is_none())
        {
            return Err(wrong("facts", format!("no table has the column `{name}`")));
        }
        for (index, request) in task.requests.iter().enumerate() {
            let own = with_request(database.source(), std::slice::from_ref(&request.statement));
            let own = own.map_err(|error| wrong(&format!("requests[{index}].statement"), error.message))?;
            facts.meanings.push(Meaning::of(&facts.schema, own.steps(0).unwrap_or_default()));
        }
        Ok(facts)
    }

    pub fn tables(&self) -> &[Table] {
        &self.schema.tables
    }

    /// Returns the table that defines a column. Other tables can refer to it under the same name.
    fn owner(&self, name: &str) -> Option<&Table> {
        let with_it =
            self.tables().iter().filter_map(|table| Some((table, &table.columns[table.find(name)?])));
        with_it.min_by_key(|(_, column)| column.references.is_some()).map(|(table, _)| table)
    }

    /// Returns a column as `table` has it, or else as its owner does.
    pub fn column_in<'f>(&'f self, table: &'f Table, name: &str) -> Option<&'f Column> {
        table.find(name).map(|column| &table.columns[column]).or_else(|| self.column(name))
    }

    pub fn column(&self, name: &str) -> Option<&Column> {
        self.owner(name).and_then(|table| Some(&table.columns[table.find(name)?]))
    }

    /// Returns whether two columns are the same, or hold keys of the same table.
    pub fn are_joinable(&self, one: &str, other: &str) -> bool {
        let target =
            |name| self.column(name).map(|own| own.references.map_or(own, |to| self.schema.column(to)));
        one == other || target(one).zip(target(other)).is_some_and(|(one, other)| one.name == other.name)
    }

    /// Returns whether a row of a table determines a column: its own, or one of a row that it refers to.
    fn determines(&self, table: &Table, name: &str, depth: usize) -> bool {
        let mut referred = table.columns.iter().filter_map(|column| column.references);
        table.find(name).is_some()
            || depth < self.tables().len()
                && referred.any(|to| self.determines(&self.tables()[to.table], name, depth + 1))
    }

    /// Returns the table of the facts of which a candidate's table has one row for each row.
    pub fn grain(&self, own: &Table) -> Option<&Table> {
        let is_itself = |table: &&Table| {
            names(table, &table.primary_key) == names(own, &own.primary_key)
                && table.columns.iter().all(|column| own.find(&column.name).is_some())
        };
        let known = self.known_columns(own);
        let fits =
            |table: &&Table| !known.is_empty() && known.iter().all(|name| self.determines(table, name, 0));
        self.tables()
            .iter()
            .find(is_itself)
            .or_else(|| self.tables().iter().filter(fits).min_by_key(|table| table.rows))
    }

    /// Returns a candidate's columns that are among the facts. There are none in a table about something else, such
    /// as users, of whom the facts have only the id.
    fn known_columns(&self, own: &Table) -> Vec<String> {
        let mut known = names(own, &Vec::from_iter(0..own.columns.len()));
        known.retain(|name| self.column(name).is_some());
        let is_key_of_a_fact = self.tables().iter().any(|table| names(table, &table.primary_key) == known);
        if known.len() == 1 && known == names(own, &own.primary_key) && !is_key_of_a_fact {
            Vec::new()
        } else {
            known
        }
    }

    /// Gives a candidate's tables the sizes of the facts, whatever their comments say. Returns what is wrong with their
    /// columns and keys.
    pub fn impose_sizes(&self, schema: &mut Schema) -> Vec<Finding> {
        let mut findings = Vec::new();
        for own in schema.tables.iter_mut().filter(|own| !own.is_index && !self.known_columns(own).is_empty())
        {
            let Some(grain) = self.grain(own) else {
                findings.push((Mistake::Incomplete, text!("model.no-grain", table = own.name)));
                continue;
            };
            own.rows = grain.rows;
            for column in &mut own.columns {
                let fact = self.column_in(grain, &column.name);
                (column.is_sized, column.is_skewed) =
                    (fact.is_some(), fact.is_some_and(|fact| fact.is_skewed));
                column.values = fact.map_or(column.values, |fact| fact.values);
            }
            // A column with a stated number of values gets no new ones, which the id of an inserted row needs.
            let id = grain
                .primary_key
                .last()
                .filter(|_| grain.primary_key.len() == 1)
                .and_then(|id| own.find(&grain.columns[*id].name));
            if let Some(id) = id.filter(|id| own.primary_key.last() == Some(id) || own.is_unique(*id)) {
                own.columns[id].is_sized = false;
            }
            findings.extend(self.wrong_key(own, grain));
        }
        findings
    }

    fn wrong_key(&self, own: &Table, grain: &Table) -> Option<Finding> {
        let (table, key) = (&own.name, names(own, &own.primary_key));
        let Some(last) = key.last() else { return Some((Mistake::Incomplete, text!("model.no-key", table))) };
        // A new column at the end of the primary key is a surrogate key. Nothing says how others are distributed.
        let is_new = |name: &String| self.column(name).is_none();
        let mut keyed = key.iter().cloned().chain(names(own, &own.shard_key));
        if let Some(column) = keyed.find(|name| is_new(name) && name != last) {
            let why = text!("model.unknown-key-column", table, column);
            let with_bucket = self.task.current.first().map(|period| text!("model.bucket", why, period));
            return Some((Mistake::Incomplete, with_bucket.unwrap_or(why)));
        }
        let (identifying, claimed) = (unique_keys(grain), unique_keys(own));
        let identifies =
            |claim: &Vec<String>| identifying.iter().any(|all| all.iter().all(|name| claim.contains(name)));
        let needed = identifying[0].join(", ");
        if let Some(wrong) = claimed.iter().find(|claim| !claim.iter().any(is_new) && !identifies(claim)) {
            let key = wrong.join(", ");
            return Some((
                Mistake::KeyNotUnique,
                text!("model.key-not-unique.said", table, key, fact = grain.name, needed),
            ));
        }
        // A generated id is unique by itself. Any other key needs the store to refuse a second row.
        let is_generated = identifying[0].iter().any(|name| self.task.rising.contains(name));
        (is_new(last) && !is_generated && !claimed.iter().any(identifies))
            .then(|| (Mistake::KeyNotUnique, text!("model.key-not-unique.surrogate", table, needed)))
    }

    pub fn starter(&self) -> String {
        let table = |table: &Table| {
            let column = |column: &Column| {
                format!("  {} {}", print::quoted(&column.name, table.syntax), column.type_name)
            };
            format!(
                "CREATE TABLE {} (\n{}\n);\n",
                print::quoted(&table.name, table.syntax),
                Vec::from_iter(table.columns.iter().map(column)).join(",\n")
            )
        };
        Vec::from_iter(self.tables().iter().map(table)).join("\n")
    }

    pub fn described(&self) -> Vec<String> {
        let table = |table: &Table| {
            let column = |column: &Column| {
                let is_notable = column.is_sized && column.values < table.rows || column.references.is_some();
                let notes = [
                    is_notable.then(|| text!("model.fact.values", count = count(column.values as f64))),
                    column.is_skewed.then(|| text!("model.fact.skewed").to_string()),
                    self.task.current.contains(&column.name).then(|| text!("model.fact.current").to_string()),
                    self.task.rising.contains(&column.name).then(|| text!("model.fact.rising").to_string()),
                ];
                let notes = Vec::from_iter(notes.into_iter().flatten()).join("; ");
                if notes.is_empty() { column.name.clone() } else { format!("{} ({notes})", column.name) }
            };
            let columns = Vec::from_iter(table.columns.iter().map(column)).join(separator());
            let (rows, key) = (
                count(table.rows as f64),
                Vec::from_iter(unique_keys(table).iter().map(|key| format!("({})", key.join(", "))))
                    .join(text!("model.fact.and")),
            );
            text!("model.fact", table = table.name, rows, key, columns)
        };
        self.tables().iter().map(table).collect()
    }
}
