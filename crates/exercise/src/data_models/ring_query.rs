//! Which queries does a ring accept without `ALLOW FILTERING`? The simulator's CQL engine decides, and gives the reasons.
//!
//! Level 1 has one partition key column and one clustering column. Level 2 has two of each, and `IN`. Level 3 adds
//! `ORDER BY` and a clustering order.

use super::{Condition, Test, where_clause, with_sql};
use crate::answer::Choice;
use crate::diagram::WIDTH_MAX;
use crate::notation::joined;
use crate::{Diagram, Dice, Exercise, Field, Kind, Level};
use faultline_query::{read_tables, with_request};
use faultline_tables::database::StoreSource;
use faultline_texts::text;
use serde_json::json;

pub const KIND: Kind = Kind {
    name: "ring-query",
    lesson: "normalised-or-query-first",
    minutes: 4,
    title: || text!("exercise.ring-query.title"),
    rule: || text!("exercise.ring-query.rule"),
    generate,
};

const COLUMNS: [&str; 5] = ["shop", "day", "item", "buyer", "price"];
const IDS: [&str; 4] = ["a", "b", "c", "d"];

/// A column with whether it is sorted in descending order.
type SortKey = (&'static str, bool);

fn sort_keys(keys: &[SortKey]) -> String {
    joined(
        keys.iter().map(|(column, is_descending)| {
            format!("{column} {}", if *is_descending { "DESC" } else { "ASC" })
        }),
        ", ",
    )
}

#[derive(serde::Serialize)]
struct Table {
    partition: Vec<&'static str>,
    clustering: Vec<SortKey>,
    /// A column outside the primary key.
    other: &'static str,
}

#[derive(serde::Serialize)]
struct Query {
    conditions: Vec<Condition>,
    order: Vec<SortKey>,
}

impl Table {
    fn draw(level: Level, dice: &mut Dice) -> Table {
        let mut columns = COLUMNS;
        dice.shuffle(&mut columns[..4]);
        let (partition, clustering) = level.select([(1, 1), (2, 2), (1, 2)]);
        let clustering = columns[partition..partition + clustering].iter();
        Table {
            partition: columns[..partition].to_vec(),
            clustering: clustering
                .map(|column| (*column, level == Level::Hard && dice.percent(50)))
                .collect(),
            other: columns[4],
        }
    }

    fn lines(&self) -> Vec<String> {
        let clustering = Vec::from_iter(self.clustering.iter().map(|(column, _)| *column));
        let keys = self.partition.iter().chain(&clustering);
        let columns = keys.chain([&self.other]).map(|column| format!("  {column} int,"));
        let key = format!("  PRIMARY KEY (({}), {})", self.partition.join(", "), clustering.join(", "));
        let end = if self.clustering.iter().any(|(_, is_descending)| *is_descending) {
            vec![") WITH CLUSTERING ORDER BY".to_string(), format!("  ({});", sort_keys(&self.clustering))]
        } else {
            vec![");".to_string()]
        };
        ["CREATE TABLE sales (".to_string()].into_iter().chain(columns).chain([key]).chain(end).collect()
    }

    fn query(&self, level: Level, dice: &mut Dice) -> Query {
        let is_ordered = level == Level::Hard && dice.percent(75);
        let mut conditions = Vec::new();
        let mut restrict = |dice: &mut Dice, column, [absent, range, list]: [usize; 3]| {
            let (chance, value) = (dice.below(100), dice.between(2, 4));
            let test = if chance < absent {
                return;
            } else if chance < absent + range {
                if dice.percent(50) { Test::Below(value + 1) } else { Test::AtLeast(value) }
            } else if chance < absent + range + list {
                Test::In(vec![value, value + 1])
            } else {
                Test::Equal(value)
            };
            conditions.push(Condition { column, test });
        };
        for column in &self.partition {
            restrict(dice, column, level.select([[20, 20, 0], [10, 8, 20], [8, 5, 0]]));
        }
        for (column, _) in &self.clustering {
            restrict(dice, column, [if is_ordered { 60 } else { 35 }, 25, 0]);
        }
        restrict(dice, self.other, [level.select([75, 92, 95]), 5, 0]);
        dice.shuffle(&mut conditions);
        // Sorting by a column that has one value is pointless, and Cassandra has special rules for it.
        let is_fixed =
            |column| conditions.iter().any(|own| own.column == column && matches!(own.test, Test::Equal(_)));
        let mut order = Vec::new();
        for (column, _) in self.clustering.iter().filter(|(column, _)| is_ordered && !is_fixed(*column)) {
            if dice.percent(70) {
                order.push((*column, dice.percent(50)));
            }
        }
        Query { conditions, order }
    }
}

impl Query {
    fn clauses(&self) -> String {
        let order = (!self.order.is_empty()).then(|| format!("ORDER BY {}", sort_keys(&self.order)));
        joined(where_clause(&self.conditions).into_iter().chain(order), " ")
    }
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let table = Table::draw(level, dice);
    let database =
        read_tables(StoreSource::ring(&table.lines().join("\n"))).expect("the generated table is valid");
    let mut is_accepted = [true, false, dice.percent(50), dice.percent(50)];
    dice.shuffle(&mut is_accepted);
    let (mut queries, mut explanation) = (Vec::<Query>::new(), Vec::new());
    for is_accepted in is_accepted {
        let (query, refusal) = dice.search(|dice| {
            let query = table.query(level, dice);
            let is_new = queries.iter().all(|other| other.clauses() != query.clauses());
            if query.conditions.is_empty() || !is_new {
                return None;
            }
            let refusal =
                with_request(database.source(), &[format!("SELECT * FROM sales {}", query.clauses())]).err();
            (refusal.is_none() == is_accepted).then_some((query, refusal))
        });
        let clauses = query.clauses();
        explanation.push(match refusal {
            Some(error) => {
                text!("exercise.ring-query.refused", clauses, why = error.message.replace('`', ""))
            }
            None if query.order.is_empty() => text!("exercise.ring-query.accepted", clauses),
            None => text!("exercise.ring-query.accepted-ordered", clauses),
        });
        queries.push(query);
    }
    let options =
        Vec::from_iter(IDS.iter().zip(&queries).map(|(id, query)| Choice::new(*id, query.clauses())));
    let right = IDS.iter().zip(is_accepted).filter(|(_, is_accepted)| *is_accepted).map(|(id, _)| id);
    let diagram = Some(with_sql(Diagram::new(WIDTH_MAX, 0.0), table.lines()));
    Exercise {
        question: text!("exercise.ring-query.question").into(),
        solved: diagram.clone(),
        diagram,
        fields: vec![Field::many("accepted", "SELECT * FROM sales …", options, right)],
        explanation,
        case: json!({"table": table, "queries": queries}),
        run: None,
    }
}
