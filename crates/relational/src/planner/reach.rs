//! Tells from the form of a plan's conditions which shards it needs, whatever their values are.

use super::access::equal_values;
use crate::expr::{Comparison, Expr, Op};
use crate::plan::{Plan, Scan};
use crate::types::Type;

/// The shards that a scan needs, the fewest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reach {
    One,
    Some,
    /// Those that a global index names, which has this place in its table.
    Lookup(usize),
    Every,
    /// Any one.
    Reference,
}

/// Returns the values that conditions allow for a column, if they list them.
pub fn given_values<'c>(scan: &Scan, conditions: &[&'c Expr], column: usize) -> Option<&'c [Expr]> {
    let is_constant = |own: &&Expr| own.sources().len() == 1;
    let subject = scan.table.own(column).at(scan.source);
    equal_values(conditions.iter().copied().filter(is_constant), &subject, scan.source)
        .filter(|values| !values.is_empty())
}

/// Returns the least and the greatest value that conditions allow for the shard key of a table on range shards.
pub fn bounds<'c>(scan: &Scan, conditions: &[&'c Expr]) -> [Option<&'c Expr>; 2] {
    let (mut bounds, Some(column)) =
        ([None, None], scan.table.ranges.as_ref().and_then(|_| scan.table.shard_key().first().copied()))
    else {
        return [None, None];
    };
    let subject = scan.table.own(column).at(scan.source);
    for condition in conditions {
        let (comparison, collation, value) = match (&condition.op, &condition.arguments[..]) {
            (Op::Compare(own, collation), [left, value]) if *left == subject => (*own, collation, value),
            (Op::Compare(own, collation), [value, right]) if *right == subject => {
                (own.mirrored(), collation, value)
            }
            _ => continue,
        };
        let is_alike = value.ty.is_text() == subject.ty.is_text()
            && !matches!(value.ty, Type::Real | Type::Double)
            && !matches!(subject.ty, Type::Real | Type::Double);
        if value.sources().is_empty()
            && is_alike
            && (!subject.ty.is_text() || *collation == subject.ty.collation())
        {
            if matches!(comparison, Comparison::Greater | Comparison::AtLeast | Comparison::Equal) {
                bounds[0] = Some(value);
            }
            if matches!(comparison, Comparison::Less | Comparison::AtMost | Comparison::Equal) {
                bounds[1] = Some(value);
            }
        }
    }
    bounds
}

pub fn reach(scan: &Scan, conditions: &[&Expr]) -> Reach {
    let count = |column: usize| given_values(scan, conditions, column).map(<[_]>::len);
    let counts: Option<Vec<usize>> = scan.table.shard_key().into_iter().map(count).collect();
    match counts.map(|counts| counts.into_iter().max()) {
        Some(None) => Reach::Reference,
        Some(Some(1)) => Reach::One,
        Some(_) => Reach::Some,
        None if bounds(scan, conditions).iter().any(Option::is_some) => Reach::Some,
        None => {
            let usable = scan.table.indexes.iter().enumerate().filter(|(_, index)| {
                let has_all_rows = || {
                    index.required().all(|own| count(own).is_some() || scan.table.columns[own].is_required)
                };
                index.entries.is_some() && index.parts[0].column().and_then(count).is_some() && has_all_rows()
            });
            usable
                .min_by_key(|(_, index)| !index.is_unique)
                .map_or(Reach::Every, |(place, _)| Reach::Lookup(place))
        }
    }
}

/// Lists the scans that decide the shards of a bound plan, each with the conditions that its rows have to meet.
pub fn routed_scans(plan: &Plan) -> Vec<(&Scan, Vec<&Expr>)> {
    fn collect<'p>(plan: &'p Plan, above: &[&'p Expr], all: &mut Vec<(&'p Scan, Vec<&'p Expr>)>) {
        let (inputs, exprs) = plan.parts();
        let (inputs, conditions) = match plan {
            Plan::Scan(scan) => return all.push((scan, above.to_vec())),
            Plan::Filter { .. } | Plan::Inner { .. } => (inputs, [above, &exprs].concat()),
            Plan::Outer { left, is_full: false, .. } => (vec![&**left], above.to_vec()),
            _ => (inputs, Vec::new()),
        };
        inputs.into_iter().for_each(|input| collect(input, &conditions, all));
    }
    let mut all = Vec::new();
    collect(plan, &[], &mut all);
    all
}
