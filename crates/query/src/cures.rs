//! The usual changes to tables that make a costly request cheaper. Whether one is worth its price is for a run to
//! show, since it also changes the other requests.

use crate::declarations::index_name;
use crate::syntax::Name;
use crate::syntax::statements::{self, ColumnName, Expression, Operand, Operator, Verb};
use crate::{plan_request, print};
use faultline_tables::data::Data;
use faultline_tables::plan::{Access, Condition, Item, Plan, Reach, Route, Statement, Step, Test, Value};
use faultline_tables::schema::{Column, ColumnId, CopiedColumn, Index, Schema, Store, Table};
use faultline_texts_core::text;

/// A column with fewer values would leave shards empty.
pub(crate) const ROUTING_VALUES_MIN: u64 = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CureKind {
    ShardKey,
    Index,
    GlobalIndex,
    CopiedColumn,
    /// A copy of a ring's table, with the key that one query needs.
    QueryTable,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Cure {
    pub kind: CureKind,
    pub title: String,
    /// The store that changes, and its new declarations.
    pub part: usize,
    pub tables: String,
    /// The request's new statements, if they change too.
    pub statements: Option<Vec<String>>,
}

/// Returns the cures for a request. A query that a ring refuses can be cured too.
pub fn cures(data: &Data, texts: &[String]) -> Vec<Cure> {
    let mut all: Vec<Cure> = Vec::new();
    for (place, text) in texts.iter().enumerate() {
        let Ok(parsed) = statements::parse(text) else { continue };
        let planned = plan_request(data, &[text]).map(|plan| plan.statements).unwrap_or_default();
        let mut found = Vec::from_iter(planned.iter().flat_map(|statement| of_keys(&data.schema, statement)));
        if let [select @ statements::Statement { verb: Verb::Select, .. }] = &parsed[..] {
            let rewritten = copied_column(&data.schema, select, planned.first())
                .or_else(|| query_table(data, select, planned.first()));
            found.extend(rewritten.map(|(cure, select)| {
                let mut texts = texts.to_vec();
                texts[place] = print::select(&select);
                Cure { statements: Some(texts), ..cure }
            }));
        }
        for cure in found {
            all.extend((!all.contains(&cure)).then_some(cure));
        }
    }
    all
}

/// Returns the local indexes that would spare a plan its scans on one store, each as `table (columns)`.
pub fn missing_indexes(schema: &Schema, plan: &Plan, part: usize) -> Vec<String> {
    let mut missing = Vec::new();
    for statement in
        plan.statements.iter().filter(|own| own.write.as_ref().is_none_or(|write| !write.is_by_key))
    {
        for (place, route) in statement.main_routes().enumerate() {
            for step in &route.steps {
                let table = &schema.tables[step.table];
                let columns = better_index(table, statement, step, place == 0)
                    .filter(|_| table.part == part && table.store != Store::Ring);
                missing.extend(columns.map(|columns| {
                    let names = Vec::from_iter(
                        columns.iter().map(|column| print::quoted(&table.columns[*column].name)),
                    );
                    format!("{} ({})", print::quoted(&table.name), names.join(", "))
                }));
            }
        }
    }
    missing
}

fn changed(
    schema: &Schema,
    table: usize,
    (kind, title): (CureKind, String),
    change: impl FnOnce(&mut Schema),
) -> Cure {
    let (mut schema, part) = (schema.clone(), schema.tables[table].part);
    change(&mut schema);
    Cure { kind, title, part, tables: print::tables(&schema, part), statements: None }
}

fn names(table: &Table, columns: &[usize]) -> String {
    Vec::from_iter(columns.iter().map(|column| table.columns[*column].name.as_str())).join(", ")
}

/// Proposes indexes and shard keys for the tables of a statement on sharded SQL.
fn of_keys(schema: &Schema, statement: &Statement) -> Vec<Cure> {
    let mut cures = Vec::new();
    let is_by_key = statement.write.as_ref().is_some_and(|write| write.is_by_key);
    for (place, route) in statement.main_routes().enumerate().filter(|_| !is_by_key) {
        for step in route.steps.iter().filter(|step| schema.tables[step.table].store != Store::Ring) {
            let own = &schema.tables[step.table];
            let add_index = |kind: CureKind, title: String, columns: Vec<usize>| {
                let is_global = kind == CureKind::GlobalIndex;
                let index = Index {
                    name: index_name(own, &columns),
                    is_unique: is_global && own.is_unique(columns[0]),
                    columns,
                    is_global,
                };
                changed(schema, step.table, (kind, title), |schema| {
                    schema.tables[step.table].indexes.push(index)
                })
            };
            if let Some(columns) = better_index(own, statement, step, place == 0) {
                cures.push(add_index(
                    CureKind::Index,
                    text!("cure.index", table = own.name, columns = names(own, &columns)),
                    columns,
                ));
            }
            let Some(column) = routing_column(own, route, step)
                .filter(|_| !own.is_reference && own.store != Store::Unsharded)
            else {
                continue;
            };
            let (table, name) = (&own.name, &own.columns[column].name);
            if matches!(route.reach, Reach::Every | Reach::Lookup) && own.shard_key != [column] {
                let title = (CureKind::ShardKey, text!("cure.shard-key", table, column = name));
                cures.push(changed(schema, step.table, title, |schema| {
                    schema.tables[step.table].shard_key = vec![column]
                }));
            }
            if route.reach == Reach::Every {
                cures.push(add_index(
                    CureKind::GlobalIndex,
                    text!("cure.global-index", table, column = name),
                    vec![column],
                ));
            }
        }
    }
    cures
}

/// Returns the best column to route by among those whose values are known before the route is sent: a key before any
/// other, whose number of values may be a guess, and then the most selective one.
fn routing_column(table: &Table, route: &Route, step: &Step) -> Option<usize> {
    let is_inner = |value: &Value| matches!(value, Value::Field(other) if route.steps.iter().any(|step| step.source == other.source));
    let known = step
        .seek
        .iter()
        .chain(&step.filters)
        .filter(|condition| condition.test.listed().is_some_and(|values| !values.iter().any(is_inner)));
    let rank = |condition: &&Condition| {
        let (place, column) = (condition.field.column, &table.columns[condition.field.column]);
        let is_key = column.references.is_some()
            || table.is_unique(place)
            || column.name.to_lowercase().ends_with("_id");
        (!is_key, condition.shares[0].to_bits())
    };
    let can_spread =
        |condition: &&Condition| table.columns[condition.field.column].values >= ROUTING_VALUES_MIN;
    known.filter(can_spread).min_by_key(rank).map(|condition| condition.field.column)
}

/// Returns the columns of an index that serves a step better: its equalities, then its order or else a range.
fn better_index(table: &Table, statement: &Statement, step: &Step, is_first: bool) -> Option<Vec<usize>> {
    let conditions = || step.seek.iter().chain(&step.filters);
    let column_of = |condition: &Condition| condition.field.column;
    let own_column = |(item, _): &(Item, bool)| {
        if let Item::Field(field) = item {
            (field.source == step.source).then_some(field.column)
        } else {
            None
        }
    };
    let order: Option<Vec<usize>> = statement.output.order.iter().map(own_column).collect();
    let order = order.filter(|order| is_first && !order.is_empty() && statement.output.groups.is_none());
    let range = conditions().find(|condition| matches!(condition.test, Test::Range { .. })).map(column_of);
    let listed = conditions().filter(|condition| {
        matches!(condition.test, Test::Equal(_)) || order.is_none() && condition.test.listed().is_some()
    });
    let mut columns: Vec<usize> = Vec::new();
    for column in listed.map(column_of).chain(order.clone().unwrap_or_else(|| range.into_iter().collect())) {
        columns.extend((!columns.contains(&column) && columns.len() < 4).then_some(column));
    }
    let is_scanned = matches!(step.access, Access::Scan | Access::HashJoin);
    let discards_most = step.filters.iter().map(|filter| filter.shares[0]).product::<f64>() < 0.2
        && step.seek.len() < step.key.len();
    let exists = table.primary_key.starts_with(&columns)
        || table.indexes.iter().any(|index| !index.is_global && index.columns.starts_with(&columns));
    ((is_scanned || discards_most || order.is_some() && statement.is_sorted) && !exists).then_some(columns)
}

/// Replaces the lookup of a referenced row by copies of the columns that the query takes from it.
fn copied_column(
    schema: &Schema,
    select: &statements::Statement,
    plan: Option<&Statement>,
) -> Option<(Cure, statements::Statement)> {
    let plan = plan.filter(|plan| plan.main_routes().count() > 1)?;
    let [step] = &plan.routes.last()?.steps[..] else { return None };
    let ([Condition { test: Test::Equal(Value::Field(by)), field: key, .. }], []) =
        (&step.seek[..], &step.filters[..])
    else {
        return None;
    };
    let (source, alias) = (&schema.tables[step.table], select.sources[step.source].name());
    if source.primary_key != [key.column] || step.table == by.table || source.copy_of.is_some() {
        return None;
    }
    let is_of_source = |name: &ColumnName| {
        name.table.as_ref().map_or_else(
            || source.find(&name.column.text).is_some(),
            |table| table.text.eq_ignore_ascii_case(&alias.text),
        )
    };
    let mut select = select.clone();
    select.predicates.retain(|predicate| {
        !is_of_source(&predicate.column)
            && !matches!(&predicate.operands[..], [Operand::Column(other)] if is_of_source(other))
    });
    let mut copies: Vec<Column> = Vec::new();
    let holder = select.sources[by.source].name().clone();
    let keys = select.groups.iter_mut().chain(select.order.iter_mut().map(|(key, _)| key));
    for expression in select.selected.iter_mut().map(|(own, _)| own).chain(keys) {
        let name = match expression {
            Expression::All(table)
                if table.as_ref().is_none_or(|table| table.text.eq_ignore_ascii_case(&alias.text)) =>
            {
                return None;
            }
            Expression::Operand(Operand::Column(name))
            | Expression::Sum(name)
            | Expression::Count(Some(name))
                if is_of_source(name) =>
            {
                name
            }
            _ => continue,
        };
        let column =
            source.find(&name.column.text).filter(|column| source.columns[*column].copy.is_none())?;
        let text = format!("{}_{}", source.name.trim_end_matches('s'), source.columns[column].name);
        if schema.tables[by.table].find(&text).is_none() && copies.iter().all(|copy| copy.name != text) {
            let copy = Some(CopiedColumn { of: ColumnId { table: step.table, column }, by: by.column });
            copies.push(Column {
                name: text.clone(),
                is_sized: false,
                is_skewed: false,
                references: None,
                copy,
                ..source.columns[column].clone()
            });
        }
        *name = ColumnName { table: Some(holder.clone()), column: Name { text, line: 1 } };
    }
    select.sources.remove(step.source);
    let columns = Vec::from_iter(
        copies.iter().filter_map(|own| Some(format!("{}.{}", source.name, schema.column(own.copy?.of).name))),
    )
    .join(", ");
    let title = text!("cure.copy", columns, table = schema.tables[by.table].name);
    (!copies.is_empty()).then(|| {
        (
            changed(schema, by.table, (CureKind::CopiedColumn, title), |schema| {
                // A write to the source has to find its copies.
                let table = &mut schema.tables[by.table];
                let serves = |key: &Vec<usize>| key.first() == Some(&by.column);
                if !serves(&table.primary_key) && !table.indexes.iter().any(|index| serves(&index.columns)) {
                    let name = format!("{}_by_{}", table.name, table.columns[by.column].name);
                    table.indexes.push(Index {
                        name,
                        columns: vec![by.column],
                        is_unique: false,
                        is_global: false,
                    });
                }
                table.columns.extend(copies)
            }),
            select,
        )
    })
}

/// Copies a ring's table under the key that a query needs: its equalities, then its order or its range. The query
/// filters within its partition for a range that this key cannot serve.
fn query_table(
    Data { schema, scale, .. }: &Data,
    select: &statements::Statement,
    plan: Option<&Statement>,
) -> Option<(Cure, statements::Statement)> {
    let [only] = &select.sources[..] else { return None };
    let named = schema.find(&only.table.text)?;
    let table = schema.tables[named].copy_of.unwrap_or(named);
    let source = &schema.tables[table];
    let is_cheap = plan.is_some_and(|plan| {
        plan.routes[0].reach != Reach::Every && plan.routes[0].steps[0].filters.is_empty()
    });
    if source.store != Store::Ring || is_cheap {
        return None;
    }
    let mut copy =
        Table { copy_of: Some(table), indexes: Vec::new(), primary_key: Vec::new(), ..source.clone() };
    for column in &mut copy.columns {
        *column = Column {
            is_sized: false,
            is_skewed: false,
            is_descending: false,
            references: None,
            copy: None,
            ..column.clone()
        };
    }
    let is_listed =
        |predicate: &&statements::Predicate| matches!(predicate.operator, Operator::Equal | Operator::In);
    let (listed, ranges): (Vec<_>, Vec<_>) = select.predicates.iter().partition(is_listed);
    let mut key = Vec::from_iter(listed.iter().map(|predicate| source.find(&predicate.column.column.text)));
    copy.shard_key = key.iter().copied().collect::<Option<_>>().filter(|key: &Vec<usize>| !key.is_empty())?;
    for (expression, is_descending) in &select.order {
        let Expression::Operand(Operand::Column(name)) = expression else { return None };
        copy.columns[source.find(&name.column.text)?].is_descending = *is_descending;
        key.push(source.find(&name.column.text));
    }
    key.extend(ranges.iter().map(|predicate| source.find(&predicate.column.column.text)));
    for column in key.into_iter().chain(source.primary_key.iter().copied().map(Some)) {
        copy.primary_key.extend(Some(column?).filter(|column| !copy.primary_key.contains(column)));
    }
    let key_names = |own: &Table| (names(own, &own.shard_key), names(own, &own.primary_key));
    let is_alike = |(place, own): &(usize, &Table)| {
        own.copy_of.unwrap_or(*place) == table
            && key_names(own).0 == key_names(&copy).0
            && (select.order.is_empty() && ranges.is_empty() || key_names(own) == key_names(&copy))
    };
    let existing = schema.tables.iter().enumerate().find(is_alike);
    if existing.is_some_and(|(place, _)| place == named) {
        return None;
    }
    let stem = format!("{}_by_{}", source.name, source.columns[copy.shard_key[0]].name);
    copy.name = [stem.clone()]
        .into_iter()
        .chain((2..).map(|number| format!("{stem}_{number}")))
        .find(|name| schema.find(name).is_none())?;
    existing.into_iter().for_each(|(_, own)| copy.name.clone_from(&own.name));
    let mut select = select.clone();
    let is_qualified = print::select(&select).contains('.');
    select.sources[0] = statements::Source {
        table: Name { text: copy.name.clone(), line: 1 },
        alias: is_qualified.then(|| only.name().clone()),
    };
    let title = if existing.is_some() {
        text!("cure.other-table", table = copy.name)
    } else {
        text!("cure.query-table", table = copy.name)
    };
    let mut cured = schema.clone();
    cured.tables.extend(existing.is_none().then_some(copy));
    let cured = Data::new(cured, *scale);
    let select = [false, true]
        .map(|allows_filtering| statements::Statement { allows_filtering, ..select.clone() })
        .into_iter()
        .find(|select| plan_request(&cured, &[print::select(select)]).is_ok())?;
    Some((changed(&cured.schema, table, (CureKind::QueryTable, title), |_| {}), select))
}
