//! Rules: queries that an observer runs on the rows of all shards.
//!
//! The rows stand in one store without secondary indexes. Each key ends with its row's keyspace ID, so two shards' rows
//! with the same primary key are both there.

use super::Tables;
use crate::bind::Main;
use crate::error::{Result, fail};
use crate::execute::{Backend, Executor};
use crate::plan::Plan;
use crate::program::Statement;
use crate::schema::{Placement, Schema, Table};
use faultline_rows::answer::SqlError;
use faultline_rows::database::{Found, Rule, UncheckedKey, Written};
use faultline_rows::key::{IndexId, Key};
use faultline_rows::program::{Program, Session};
use faultline_rows::storage::ReadOnly;
use faultline_rows::store::{Change, Content, Store, Stored};
use faultline_rows::time::START_US;
use sqlparser::ast;
use std::rc::Rc;

struct Query {
    tables: Rc<Tables>,
    schema: Rc<Schema>,
    statement: Statement,
    reads: Vec<IndexId>,
    is_about_single_rows: bool,
}

pub(super) fn compile(tables: &Rc<Tables>, text: &str) -> Result<Rc<dyn Rule>> {
    let mut schema = Schema::clone(&tables.schema);
    schema.tables.iter_mut().for_each(|table| Rc::make_mut(table).indexes.truncate(1));
    let statement = Statement::parse(text, tables.dialect)?;
    if !matches!(statement.parsed.statement, ast::Statement::Query(_)) || statement.needs_primary() {
        fail!(READ_ONLY, "a rule is a SELECT that neither writes nor locks");
    }
    let bound = statement.bound(&schema)?;
    let (mut scans, mut combines_rows) = (0, false);
    if let Main::Query(query) = &bound.main {
        query.plan.walk(&mut |plan| match plan {
            Plan::Scan(_) => scans += 1,
            Plan::Filter { .. } | Plan::Project { .. } | Plan::Sort { .. } | Plan::Inner { .. } => {}
            Plan::Limit { offset: 0, .. } | Plan::Distinct { .. } => {}
            _ => combines_rows = true,
        });
        query.plan.walk(&mut |plan| combines_rows |= plan.parts().1.iter().any(|expr| expr.has_subquery()));
    }
    let is_about_single_rows = scans == 1 && !combines_rows;
    Ok(Rc::new(Query {
        tables: Rc::clone(tables),
        schema: Rc::new(schema),
        statement,
        reads: bound.tables,
        is_about_single_rows,
    }))
}

/// The zero keeps the key below [`Key::after`] the row's, whatever byte the keyspace ID begins with.
fn observed_key(row: &Key, point: u32) -> Key {
    Key::new(&[row.bytes(), &[0], &point.to_be_bytes()].concat())
}

fn observed(tables: &Tables) -> Store {
    let rows = tables.schema.tables.iter().flat_map(|table| tables.store.entries_of(table.id));
    let entry =
        |(key, stored): (&Key, &Stored)| (observed_key(key, stored.point.unwrap_or(0)), stored.clone());
    let mut store = Store::default();
    store.add_all(rows.map(entry).collect());
    store
}

impl Rule for Query {
    fn is_about_single_rows(&self) -> bool {
        self.is_about_single_rows
    }

    fn reads(&self, mark: &Key) -> bool {
        self.reads.contains(&mark.marked().0.index())
    }

    fn constraint(&self) -> Option<String> {
        let ast::Statement::Query(query) = &self.statement.parsed.statement else { return None };
        let ast::SetExpr::Select(select) = &*query.body else { return None };
        let [ast::TableWithJoins { relation: ast::TableFactor::Table { name, alias: None, .. }, joins }] =
            &select.from[..]
        else {
            return None;
        };
        let having = select.having.as_ref().map(|own| own.to_string().to_uppercase());
        let constraint = match (&select.selection, &select.group_by, having.as_deref()) {
            (Some(condition), ..) if self.is_about_single_rows => format!("CHECK (NOT ({condition}))"),
            (None, ast::GroupByExpr::Expressions(key, _), Some("COUNT(*) > 1" | "COUNT(*) >= 2"))
                if !key.is_empty() =>
            {
                format!("UNIQUE ({})", Vec::from_iter(key.iter().map(ToString::to_string)).join(", "))
            }
            _ => return None,
        };
        joins.is_empty().then(|| format!("ALTER TABLE {name} ADD {constraint};"))
    }

    fn find(&self, written: &[Written], has_initial_rows: bool) -> std::result::Result<Found, SqlError> {
        let mut store = Store::default();
        if has_initial_rows {
            store.clone_from(self.tables.observed.get_or_init(|| observed(&self.tables)));
        }
        for (mark, row) in written {
            let (key, point) = mark.marked();
            store.apply(&Change {
                key: observed_key(&key, point),
                content: row.clone().map(Content::Row),
                point: None,
            });
        }
        let (dialect, session) = (self.tables.dialect, Session { now_us: START_US, ..Session::default() });
        let mut storage = ReadOnly::new(&store, 0..=u32::MAX);
        let mut executor =
            Executor::new(dialect, Rc::clone(&self.schema), &session, Backend::Storage(&mut storage));
        let output = self
            .statement
            .run_with(&session, &mut executor, false)
            .map_err(|error| error.in_dialect(dialect))?;
        Ok(Found { columns: output.columns.unwrap_or_default().to_vec(), rows: output.rows })
    }
}

/// Returns the unique keys that lack a column of the shard key, and the foreign keys whose two rows can be on different shards.
pub(super) fn unchecked_keys(tables: &Tables) -> Vec<UncheckedKey> {
    let quoted = |name: &str| tables.dialect.quoted(name);
    let names = |table: &Table, columns: &[usize]| {
        Vec::from_iter(columns.iter().map(|own| table.columns[*own].name.clone()))
    };
    let joined = |names: &[String], separator: &str, each: &dyn Fn(String) -> String| {
        Vec::from_iter(names.iter().map(|name| each(quoted(name)))).join(separator)
    };
    let mut all = Vec::new();
    for table in tables.schema.tables.iter().filter(|table| table.placement != Placement::Reference) {
        let (shard_key, from) = (table.shard_key(), quoted(&table.name));
        let whole = table
            .indexes
            .iter()
            .skip(table.has_hidden_key().into())
            .filter(|own| own.is_unique && own.conditions.is_empty() && own.entries.is_none());
        for key in whole
            .filter_map(|index| index.columns())
            .filter(|key| !shard_key.iter().all(|own| key.contains(own)))
        {
            let columns = names(table, &key);
            let (list, known) =
                (joined(&columns, ", ", &|own| own), joined(&columns, " AND ", &|own| own + " IS NOT NULL"));
            let rule = format!(
                "SELECT {list}, COUNT(*) AS copies FROM {from} WHERE {known} GROUP BY {list} HAVING COUNT(*) > 1"
            );
            all.push(UncheckedKey { table: table.name.clone(), columns, parent: None, rule });
        }
        for (key, parent) in
            table.foreign_keys.iter().filter_map(|key| Some((key, tables.schema.table_by_id(key.parent)?)))
        {
            let own_column = |column: usize| {
                key.parent_columns.iter().position(|own| *own == column).map(|place| key.columns[place])
            };
            let beside: Option<Vec<usize>> = parent.shard_key().into_iter().map(own_column).collect();
            if beside.as_ref() != Some(&shard_key) && parent.placement != Placement::Reference {
                let (columns, theirs) = (names(table, &key.columns), names(parent, &key.parent_columns));
                let pairs = columns
                    .iter()
                    .zip(&theirs)
                    .map(|(own, other)| format!("c.{} = p.{}", quoted(own), quoted(other)));
                let rule = format!(
                    "SELECT c.* FROM {from} c LEFT JOIN {} p ON {} WHERE p.{} IS NULL AND {}",
                    quoted(&parent.name),
                    Vec::from_iter(pairs).join(" AND "),
                    quoted(&theirs[0]),
                    joined(&columns, " AND ", &|own| format!("c.{own} IS NOT NULL"))
                );
                all.push(UncheckedKey {
                    table: table.name.clone(),
                    columns,
                    parent: Some(parent.name.clone()),
                    rule,
                });
            }
        }
    }
    all
}

/// Returns a query for the rows that lack their entry in a global index, and for the entries that lack their row.
pub(super) fn index_rule(tables: &Tables) -> Option<String> {
    let (quoted, mut parts) = (|name: &str| tables.dialect.quoted(name), Vec::new());
    for table in &tables.schema.tables {
        for (index, entries) in
            table.global_indexes().filter_map(|(index, id)| Some((index, tables.schema.table_by_id(id)?)))
        {
            let each = |columns: &[usize], separator: &str, write: &dyn Fn(String) -> String| {
                Vec::from_iter(columns.iter().map(|own| write(quoted(&table.columns[*own].name))))
                    .join(separator)
            };
            let (indexed, key) = (Vec::from_iter(index.required()), table.primary_key());
            let is_same = |own: String| format!("(a.{own} = b.{own} OR a.{own} IS NULL AND b.{own} IS NULL)");
            let on = each(&key, " AND ", &|own| format!("a.{own} = b.{own}"))
                + " AND "
                + &each(&table.entry_columns(index), " AND ", &is_same);
            let (known, absent) = (
                each(&indexed, " AND ", &|own| format!("a.{own} IS NOT NULL")),
                each(&key[..1], "", &|own| format!("b.{own} IS NULL")),
            );
            let row = each(&key, ", '/', ", &|own| format!("a.{own}"));
            for (from, other) in [(table, entries), (entries, table)] {
                let lacking = other.name.replace(['\'', '\\'], "");
                parts.push(format!(
                    "SELECT CONCAT({row}) AS row_key, '{lacking}' AS missing_in FROM {} a LEFT JOIN {} b ON {on} WHERE {known} AND {absent}",
                    quoted(&from.name),
                    quoted(&other.name)
                ));
            }
        }
    }
    (!parts.is_empty()).then(|| parts.join(" UNION ALL "))
}
