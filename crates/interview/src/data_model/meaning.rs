//! What statements do, in the names of their columns. Two requests on different tables can be compared by that.

use super::ModelRequest;
use super::facts::names;
use faultline_tables::data::Data;
use faultline_tables::plan::{
    Change, Condition, Field, Item, Plan, Purpose, Reach, Route, Statement, Test, Value,
};
use faultline_tables::schema::Store;
use faultline_texts::text;
use std::collections::{BTreeMap, BTreeSet};

/// How a column is compared. `<` and `<=` count as the same, and so do `=` and `IN`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Comparison {
    pub operator: &'static str,
    /// Whether the value is a parameter, and not a literal.
    pub is_parameter: bool,
}

/// The rows of one statement.
#[derive(Clone, Debug)]
pub(super) struct Rows {
    /// The largest table that it reads, or the one that it writes.
    pub table: usize,
    /// The columns that select the rows.
    pub selected_by: BTreeSet<String>,
    pub is_one: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Verb {
    Insert,
    Update,
    Delete,
}

#[derive(Clone, Debug)]
pub(super) struct Written {
    pub verb: Verb,
    pub rows: Rows,
    /// The columns that are inserted or set.
    pub columns: Vec<String>,
}

/// The result of a query that can return several rows.
#[derive(Clone, Debug)]
pub(super) struct List {
    pub rows: Rows,
    /// The sort columns, each with whether it descends.
    pub order: Vec<(String, bool)>,
    pub limit: Option<usize>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Meaning {
    /// The columns that are compared with values which the caller has to know.
    pub given: BTreeMap<String, Comparison>,
    pub joins: Vec<[String; 2]>,
    /// The returned columns and totals.
    pub returned: BTreeSet<String>,
    pub lists: Vec<List>,
    pub written: Vec<Written>,
}

fn name(data: &Data, field: Field) -> String {
    data.table(field.table).columns[field.column].name.to_ascii_lowercase()
}

fn conditions(statement: &Statement) -> impl Iterator<Item = &Condition> {
    let is_insert = statement.write.as_ref().is_some_and(|write| matches!(write.change, Change::Insert(_)));
    let routes = statement.routes.iter().filter(move |route| !is_insert && route.purpose != Purpose::Copies);
    routes.flat_map(|route| &route.steps).flat_map(|step| step.seek.iter().chain(&step.filters))
}

fn comparison(test: &Test) -> Comparison {
    let (operator, value) = match test {
        Test::Equal(value) => ("=", Some(*value)),
        Test::In(values) => ("=", values.first().copied()),
        Test::Unequal(value) => ("<>", Some(*value)),
        Test::Range { low: Some(low), high: Some(_) } => ("BETWEEN", Some(low.value)),
        Test::Range { low: Some(low), high: None } => (">", Some(low.value)),
        Test::Range { low: None, high } => ("<", high.map(|high| high.value)),
    };
    Comparison { operator, is_parameter: matches!(value, Some(Value::Parameter(_))) }
}

fn item_name(data: &Data, statement: &Statement, item: Item) -> Option<String> {
    match item {
        Item::Field(field) => Some(name(data, field)),
        Item::Total(total) => Some(
            statement.output.totals[total]
                .map_or("COUNT(*)".into(), |field| format!("SUM({})", name(data, field))),
        ),
        Item::Constant(_) => None,
    }
}

/// Returns the order of a statement's rows. Without `ORDER BY`, one partition of a ring still has its stored order.
fn order(data: &Data, statement: &Statement) -> Vec<(String, bool)> {
    let table = data.table(statement.sources[0]);
    if statement.output.order.is_empty()
        && table.store == Store::Ring
        && statement.routes[0].reach == Reach::One
    {
        let columns = table.clustering().iter().map(|column| &table.columns[*column]);
        return columns.map(|column| (column.name.to_ascii_lowercase(), column.is_descending)).collect();
    }
    let key =
        |(item, is_descending): &(Item, bool)| Some((item_name(data, statement, *item)?, *is_descending));
    statement.output.order.iter().filter_map(key).collect()
}

/// Returns whether a route finds at most one row, by a primary key or a unique index of each table.
fn finds_one(data: &Data, route: &Route) -> bool {
    route.steps.iter().all(|step| {
        let table = data.table(step.table);
        let is_fixed = |column: &usize| {
            let mut all = step.seek.iter().chain(&step.filters);
            all.any(|condition| condition.field.column == *column && matches!(condition.test, Test::Equal(_)))
        };
        let unique = table.indexes.iter().filter(|index| index.is_unique).map(|index| &index.columns);
        unique.chain([&table.primary_key]).any(|key| key.iter().all(is_fixed))
    })
}

impl Meaning {
    pub fn of(data: &Data, plan: &Plan) -> Meaning {
        // A later statement can use the values of a single row that an earlier one has read.
        let (mut meaning, mut learned) = (Meaning::default(), BTreeSet::new());
        for statement in &plan.statements {
            let largest = statement.sources.iter().copied().max_by_key(|table| data.table(*table).rows);
            let is_one = statement.main_routes().all(|route| finds_one(data, route));
            let mut rows = Rows { table: largest.unwrap_or(0), selected_by: BTreeSet::new(), is_one };
            let mut fixed = Vec::new();
            for condition in conditions(statement) {
                let column = name(data, condition.field);
                if let Test::Equal(Value::Field(other)) = condition.test {
                    meaning.joins.push([column, name(data, other)]);
                    continue;
                }
                fixed.extend(matches!(condition.test, Test::Equal(_)).then(|| column.clone()));
                rows.selected_by.insert(column.clone());
                if !learned.contains(&column) {
                    meaning.given.entry(column).or_insert(comparison(&condition.test));
                }
            }
            if let Some(write) = &statement.write {
                let (verb, columns) = match &write.change {
                    Change::Insert(rows) => {
                        (Verb::Insert, rows[0].iter().map(|(column, _)| *column).collect())
                    }
                    Change::Delete => (Verb::Delete, Vec::new()),
                    Change::Set(_) | Change::Add(_) => (Verb::Update, write.columns.clone()),
                };
                meaning.written.push(Written {
                    verb,
                    columns: names(data.table(rows.table), &columns),
                    rows,
                });
                continue;
            }
            let returned =
                statement.output.columns.iter().filter_map(|(_, item)| item_name(data, statement, *item));
            let returned = Vec::from_iter(returned.filter(|_| statement.output.limit != Some(0)));
            meaning.returned.extend(returned.iter().cloned());
            if is_one {
                learned.extend(returned);
            } else {
                let mut order = order(data, statement);
                order.retain(|(column, _)| !fixed.contains(column));
                meaning.lists.push(List { rows, order, limit: statement.output.limit });
            }
        }
        meaning
    }

    /// Describes a request's columns to the candidate.
    pub fn describe(&self, request: &ModelRequest) -> String {
        let listed = |names: Vec<&String>| Vec::from_iter(names.into_iter().cloned()).join(", ");
        let set = self.written.iter().flat_map(|written| &written.columns);
        let [given, returned, set] = [
            self.given.keys().chain(&request.knows).collect(),
            self.returned.iter().collect(),
            set.collect(),
        ]
        .map(listed);
        let sentences = [
            (!given.is_empty()).then(|| text!("model.knows", columns = given)),
            (!returned.is_empty()).then(|| text!("model.returns", columns = returned)),
            (!set.is_empty()).then(|| text!("model.sets", columns = set)),
        ];
        Vec::from_iter(sentences.into_iter().flatten()).join(" ")
    }
}
