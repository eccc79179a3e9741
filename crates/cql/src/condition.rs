//! Tests of a record's values: the relations of a `WHERE`, and the conditions of an `IF`.

use crate::catalog::{Role, Table};
use crate::expression::{Input, Scope, elements, label};
use crate::records::Record;
use crate::syntax::{Operator, Relation, Term};
use crate::types::Type;
use crate::{Result, refuse};
use faultline_rows::value::Value;
use std::collections::BTreeMap;
use std::ops::Range;

/// What a relation tests.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subject {
    Column,
    /// Several clustering columns, as in `(a, b) > (1, 2)`.
    Tuple,
    Token,
    /// An element of a collection, or a field of a user-defined type.
    Part,
}

/// A relation whose values are evaluated.
pub(crate) struct Test {
    pub subject: Subject,
    /// The positions of the tested columns.
    pub columns: Range<usize>,
    pub operator: Operator,
    /// The values by their sort keys. That of a tuple of columns is an array.
    pub values: BTreeMap<Vec<u8>, Value>,
    left: Term,
    /// The type of the values.
    kind: Type,
}

impl Test {
    pub fn new(relation: &Relation, table: &Table, scope: &Scope) -> Result<Test> {
        let Relation { left, operator, values } = relation;
        let (subject, columns) = subject_of(left, table)?;
        let input = Input { scope, table: Some(table), records: &[] };
        let tested = match subject {
            Subject::Tuple => {
                Type::Tuple(table.columns[columns.clone()].iter().map(|own| own.kind.clone()).collect())
            }
            _ => input.evaluate(left, None)?.1,
        };
        let kind = match (operator, tested.thawed()) {
            (Operator::Contains, Type::List(part) | Type::Set(part) | Type::Map(_, part))
            | (Operator::ContainsKey, Type::Map(part, _)) => Type::clone(part),
            (Operator::Contains, _) => {
                refuse!("CONTAINS needs a collection, but {} is {tested}", label(left))
            }
            (Operator::ContainsKey, _) => {
                refuse!("CONTAINS KEY needs a map, but {} is {tested}", label(left))
            }
            _ => tested.clone(),
        };
        let mut sorted = BTreeMap::new();
        for term in values {
            let mut value = match term {
                Term::Call(name, _) if name == "token" => input.value_of_type(term, &kind)?,
                _ => scope.constant(term, &kind)?,
            };
            // A collection that is not frozen cannot be told from null when it is empty.
            let is_empty = value == Value::Array([].into()) || value == Value::Map([].into());
            if is_empty && kind.is_multi_cell() && subject == Subject::Column {
                value = Value::Null;
            }
            if value.is_null() && !matches!(operator, Operator::Equal | Operator::NotEqual | Operator::In) {
                refuse!("{} cannot be compared with null in this way", label(left));
            }
            sorted.insert(kind.sort_key(&value), value);
        }
        Ok(Test { subject, columns, operator: *operator, values: sorted, left: left.clone(), kind })
    }

    /// Returns the values, each as one value for each of the test's columns.
    pub fn rows(&self) -> impl Iterator<Item = &[Value]> {
        let is_tuple = self.subject == Subject::Tuple;
        self.values
            .values()
            .map(move |value| if is_tuple { elements(value) } else { std::slice::from_ref(value) })
    }

    /// Returns whether the test names the values that its columns have, by `=` or `IN`.
    pub fn is_point(&self) -> bool {
        matches!(self.subject, Subject::Column | Subject::Tuple)
            && matches!(self.operator, Operator::Equal | Operator::In)
    }

    /// Tests a record. A row that does not exist has null in every column.
    pub fn holds(&self, record: Option<Record>, table: &Table, scope: &Scope) -> Result<bool> {
        let value = match (self.subject, record) {
            (Subject::Tuple, Some(record)) => {
                Value::Array(self.columns.clone().map(|own| record.value(own)).collect())
            }
            _ => {
                Input { scope, table: Some(table), records: record.as_slice() }.evaluate(&self.left, None)?.0
            }
        };
        let is_listed = |value: &Value| self.values.contains_key(&self.kind.sort_key(value));
        Ok(match (self.operator, &value) {
            (Operator::Equal | Operator::In, _) => is_listed(&value),
            (Operator::NotEqual, _) => !is_listed(&value),
            (_, Value::Null) => false,
            (Operator::ContainsKey, Value::Map(pairs)) => pairs.iter().any(|(key, _)| is_listed(key)),
            (Operator::Contains, Value::Map(pairs)) => pairs.iter().any(|(_, value)| is_listed(value)),
            (Operator::Contains, _) => elements(&value).iter().any(is_listed),
            (operator, _) => {
                self.values.keys().all(|bound| operator.accepts(self.kind.sort_key(&value).cmp(bound)))
            }
        })
    }
}

fn subject_of(left: &Term, table: &Table) -> Result<(Subject, Range<usize>)> {
    let positions = |terms: &[Term]| -> Result<Vec<usize>> {
        let position = |term: &Term| match term {
            Term::Column(name) => table.find(name),
            _ => refuse!("Syntax error: a column is needed in place of {}", label(term)),
        };
        terms.iter().map(position).collect()
    };
    let single = |term: &Term| positions(std::slice::from_ref(term)).map(|found| found[0]..found[0] + 1);
    match left {
        Term::Element(whole, _) | Term::Field(whole, _) => Ok((Subject::Part, single(whole)?)),
        Term::Call(name, terms) if name == "token" => {
            let key = table.positions(Role::Partition);
            if !positions(terms)?.into_iter().eq(key.clone()) {
                refuse!("The function token needs the columns of the partition key, in their order");
            }
            Ok((Subject::Token, key))
        }
        Term::Tuple(terms) => {
            let (found, clustering) = (positions(terms)?, table.positions(Role::Clustering));
            let columns = found.first().map_or(0..0, |first| *first..first + found.len());
            if !clustering.contains(&columns.start)
                || columns.end > clustering.end
                || !columns.clone().eq(found)
            {
                refuse!("A tuple of columns must list neighbouring clustering columns, in their order");
            }
            Ok((Subject::Tuple, columns))
        }
        _ => Ok((Subject::Column, single(left)?)),
    }
}
