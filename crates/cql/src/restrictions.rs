//! Turns a `WHERE` clause into partitions and ranges of rows, and finds what is left to filter.
//!
//! Follows Cassandra's `StatementRestrictions`.

use crate::catalog::{Index, Role, Table};
use crate::condition::{Subject, Test};
use crate::expression::Scope;
use crate::syntax::{IndexTarget, Operator, Relation};
use crate::types::Type;
use crate::{Result, refuse};
use faultline_cells::selection::Span;
use faultline_rows::value::Value;
use std::ops::{Range, RangeInclusive};

/// Maximum number of keys that the `IN` lists of one statement may combine to.
pub(crate) const KEYS_MAX: usize = 1_000;

pub(crate) struct Restrictions {
    pub tests: Vec<Test>,
    /// The partition keys, if `=` or `IN` restricts each of their columns.
    pub partitions: Option<Vec<Vec<Value>>>,
    /// The combinations of values that `=` and `IN` give the first clustering columns.
    pub prefixes: Vec<Vec<Value>>,
    /// The position of the first column after those.
    pub prefix_end: usize,
}

impl Restrictions {
    pub fn new(relations: &[Relation], table: &Table, scope: &Scope) -> Result<Restrictions> {
        if relations.len() > KEYS_MAX {
            refuse!("A WHERE clause can have at most {KEYS_MAX} relations");
        }
        let mut tests: Vec<Test> = Vec::new();
        for relation in relations {
            let test = Test::new(relation, table, scope)?;
            check(&test, &tests, table)?;
            tests.push(test);
        }
        let key = table.positions(Role::Partition);
        let (partitions, key_end) = combinations(&tests, key.clone())?;
        let (prefixes, prefix_end) = combinations(&tests, table.positions(Role::Clustering))?;
        let partitions = (key_end == key.end).then_some(partitions);
        if partitions.as_ref().map_or(1, Vec::len) * prefixes.len() > KEYS_MAX {
            refuse!("The IN lists combine to more than {KEYS_MAX} keys. Use several statements");
        }
        Ok(Restrictions { tests, partitions, prefixes, prefix_end })
    }

    pub fn has_role(&self, role: Role, table: &Table) -> bool {
        self.tests.iter().any(|test| table.columns[test.columns.start].role == role)
    }

    /// Returns whether `=` gives the column at a position one value.
    pub fn is_fixed(&self, position: usize) -> bool {
        self.tests
            .iter()
            .any(|test| test.is_point() && test.values.len() == 1 && test.columns.contains(&position))
    }

    /// Returns whether a test selects a contiguous range of rows within each partition.
    pub fn is_in_order(&self, test: &Test, table: &Table) -> bool {
        let start = test.columns.start;
        table.columns[start].role == Role::Clustering
            && (start < self.prefix_end && test.is_point()
                || start == self.prefix_end && test.operator.is_slice())
    }

    /// Returns the ranges of clustering keys that the tests allow.
    pub fn spans(&self, table: &Table) -> Vec<Span> {
        let slices =
            self.tests.iter().filter(|test| test.operator.is_slice() && self.is_in_order(test, table));
        let of_prefix = |prefix: &Vec<Value>| {
            slices.clone().fold(vec![Span::with_prefix(&table.clustering_key(prefix))], |spans, slice| {
                let allowed = spans_of_slice(slice, prefix, table);
                spans
                    .iter()
                    .flat_map(|span| allowed.iter().filter_map(|own| own.intersection(span)))
                    .collect()
            })
        };
        self.prefixes.iter().flat_map(of_prefix).collect()
    }

    /// Returns a range that includes the tokens that the tests allow.
    pub fn tokens(&self) -> RangeInclusive<i64> {
        let (mut first, mut last) = (i64::MIN, i64::MAX);
        for test in self.tests.iter().filter(|test| test.subject == Subject::Token) {
            let Some(Value::Int(token)) = test.values.values().next() else { continue };
            if !test.operator.is_lower_bound() {
                last = last.min(*token);
            }
            if test.operator.is_lower_bound() || test.operator == Operator::Equal {
                first = first.max(*token);
            }
        }
        first..=last
    }

    /// Returns the tests that neither the partition key nor the order of the rows serves.
    pub fn filters<'r>(&'r self, table: &'r Table) -> impl Iterator<Item = &'r Test> + Clone {
        let is_keyed = self.partitions.is_some();
        self.tests.iter().filter(move |test| match table.columns[test.columns.start].role {
            Role::Partition => !is_keyed && test.subject != Subject::Token,
            _ => !is_keyed || !self.is_in_order(test, table),
        })
    }

    /// Checks that a query needs no filtering that it has not allowed. Returns whether it uses an index.
    pub fn check_filtering(&self, table: &Table, allows_filtering: bool) -> Result<bool> {
        let filters = self.filters(table);
        let indexes: Vec<Option<&Index>> = filters.clone().map(|test| index_for(test, table)).collect();
        let is_served =
            matches!(indexes[..], [Some(_)]) || indexes.iter().all(|own| own.is_some_and(|own| own.is_sai));
        if !is_served && !allows_filtering {
            let unserved = filters.zip(&indexes).min_by_key(|(_, index)| index.is_some());
            let name = unserved.map_or("", |(test, _)| &table.columns[test.columns.start].name);
            refuse!(
                "The condition on {name} needs filtering, which can read many rows to return few. Restrict the \
                 partition key and then the clustering columns in order, create an index, or add ALLOW FILTERING"
            );
        }
        let uses_index = indexes.iter().any(Option::is_some);
        if uses_index && !allows_filtering && self.partitions.as_ref().is_some_and(|keys| keys.len() > 1) {
            refuse!("A query on an index cannot have IN on the partition key");
        }
        Ok(uses_index)
    }
}

/// Checks a relation by itself, and against the earlier ones.
fn check(test: &Test, earlier: &[Test], table: &Table) -> Result<()> {
    let column = &table.columns[test.columns.start];
    let name = &column.name;
    let is_containment = |test: &Test| {
        test.subject == Subject::Part || matches!(test.operator, Operator::Contains | Operator::ContainsKey)
    };
    if test.operator == Operator::NotEqual {
        refuse!("A WHERE clause cannot use !=. Use IN, or a range");
    }
    if test.subject == Subject::Token && test.operator == Operator::In {
        refuse!("A token cannot be restricted by IN");
    }
    if test.subject == Subject::Part
        && (test.operator != Operator::Equal || !matches!(column.kind, Type::Map(..)))
    {
        refuse!("A part of {name} can be restricted only by =, and only in a map that is not frozen");
    }
    if column.kind.is_multi_cell() && !is_containment(test) {
        refuse!("{name} is not frozen, and cannot be compared as a whole. Use CONTAINS");
    }
    if test.rows().any(|row| row.is_empty() || row.contains(&Value::Null)) {
        refuse!("{name} cannot be restricted by null");
    }
    for other in
        earlier.iter().filter(|other| (other.subject == Subject::Token) == (test.subject == Subject::Token))
    {
        let overlaps = other.columns.start < test.columns.end && test.columns.start < other.columns.end;
        let is_other_bound = test.operator.is_slice()
            && other.operator.is_slice()
            && test.operator.is_lower_bound() != other.operator.is_lower_bound();
        if overlaps && !is_other_bound && !(is_containment(test) && is_containment(other)) {
            refuse!("{name} is restricted twice. It can have one = or IN, or one bound on each side");
        }
    }
    Ok(())
}

/// Returns the combinations of values that `=` and `IN` give the first of these columns, and the position after them.
fn combinations(tests: &[Test], columns: Range<usize>) -> Result<(Vec<Vec<Value>>, usize)> {
    let (mut combined, mut next) = (vec![Vec::new()], columns.start);
    while let Some(test) =
        tests.iter().find(|test| next < columns.end && test.is_point() && test.columns.start == next)
    {
        if combined.len() * test.values.len() > KEYS_MAX {
            refuse!("The IN lists combine to more than {KEYS_MAX} keys. Use several statements");
        }
        combined =
            combined.iter().flat_map(|before| test.rows().map(move |row| [before, row].concat())).collect();
        next = test.columns.end;
    }
    Ok((combined, next))
}

/// Returns the ranges of keys within one bound. The columns of a tuple can differ in direction, so `(a, b) > (1, 2)`
/// is one range for `a > 1` and one for `a = 1 AND b > 2`.
fn spans_of_slice(slice: &Test, prefix: &[Value], table: &Table) -> Vec<Span> {
    let (mut values, mut spans) = (prefix.to_vec(), Vec::new());
    let mut within = Span::with_prefix(&table.clustering_key(&values));
    for (column, value) in table.columns[slice.columns.clone()].iter().zip(slice.rows().flatten()) {
        values.push(value.clone());
        let equal = Span::with_prefix(&table.clustering_key(&values));
        spans.push(if slice.operator.is_lower_bound() == column.is_descending {
            Span { start: within.start, end: equal.start.clone() }
        } else {
            Span { start: equal.end.clone(), end: within.end }
        });
        within = equal;
    }
    spans.extend(matches!(slice.operator, Operator::AtLeast | Operator::AtMost).then_some(within));
    spans
}

pub(crate) fn index_for<'t>(test: &Test, table: &'t Table) -> Option<&'t Index> {
    let column = &table.columns[test.columns.start];
    let has_ranges = column.kind.is_number()
        || matches!(column.kind, Type::Timestamp | Type::Date | Type::Time | Type::TimeUuid | Type::Inet);
    let serves = |index: &&Index| match (test.subject, test.operator) {
        (Subject::Part, _) => index.target == IndexTarget::Entries,
        (Subject::Column, Operator::Contains) => index.target == IndexTarget::Values,
        (Subject::Column, Operator::ContainsKey) => index.target == IndexTarget::Keys,
        (Subject::Column, Operator::Equal) => index.target == IndexTarget::Full,
        (Subject::Column, operator) => operator.is_slice() && index.is_sai && has_ranges,
        _ => false,
    };
    table
        .indexes
        .iter()
        .filter(|index| index.column == column.id)
        .filter(serves)
        .max_by_key(|index| index.is_sai)
}
