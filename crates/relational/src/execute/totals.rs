//! Groups rows, and computes aggregates.

use super::{Emit, Executor, Flow, Tuple};
use crate::arithmetic::Arithmetic;
use crate::cast::{Coercion, cast};
use crate::error::Result;
use crate::expr::{Expr, Source};
use crate::functions::check_size;
use crate::plan::{Aggregation, Plan, Total};
use faultline_rows::key;
use faultline_rows::value::{Row, Value, bytes_of};
use std::collections::{BTreeMap, BTreeSet};

/// An aggregate of the rows so far.
#[derive(Default)]
pub(super) struct Accumulator {
    value: Value,
    count: i64,
    seen: BTreeSet<Vec<u8>>,
    /// The sort key and the arguments of each row, for a function that needs them all.
    collected: Vec<(Vec<u8>, Vec<Value>)>,
}

impl Accumulator {
    pub fn result(&mut self, total: &Total) -> Result<Value> {
        self.collected.sort_by(|(one, _), (other, _)| one.cmp(other));
        check_size(self.collected.iter().map(|(_, values)| bytes_of(values) as usize).sum())?;
        let all = self.collected.iter().map(|(_, values)| values);
        Ok(match total.function {
            Aggregation::Count => Value::Int(self.count),
            _ if self.collected.is_empty() => self.value.clone(),
            Aggregation::Collect => Value::Array(all.map(|values| values[0].clone()).collect()),
            _ => {
                let pieces =
                    all.flat_map(|values| [&values[1], &values[0]]).skip(1).filter(|piece| !piece.is_null());
                Value::text(String::from_iter(pieces.map(Value::to_string)))
            }
        })
    }
}

impl<'e> Executor<'e> {
    /// Adds the current row to an aggregate.
    pub(super) fn accumulate(&mut self, total: &Total, own: &mut Accumulator) -> Result<()> {
        if !self.holds(total.filter.as_slice())? {
            return Ok(());
        }
        let values = self.values(&total.arguments)?;
        let counted = if total.function == Aggregation::Concatenate { &values[..1] } else { &values[..] };
        if total.function != Aggregation::Collect && counted.iter().any(Value::is_null) {
            return Ok(());
        }
        let mut order = Vec::new();
        if total.is_distinct {
            counted
                .iter()
                .zip(&total.arguments)
                .for_each(|(value, expr)| key::encode(value, expr.ty.collation(), &mut order));
            if !own.seen.insert(order.clone()) {
                return Ok(());
            }
            self.keep(order.len())?;
        }
        own.count += 1;
        match total.function {
            Aggregation::Count => {}
            Aggregation::Sum if own.count == 1 => {
                own.value = cast(&values[0], &total.ty.unrounded(), Coercion::Implicit, self.dialect)?
            }
            Aggregation::Sum => {
                own.value = Arithmetic::Add.apply(&own.value, &values[0], &total.ty, self.dialect)?
            }
            Aggregation::Min | Aggregation::Max => {
                let order = values[0].compare(&own.value, total.arguments[0].ty.collation());
                if own.count == 1
                    || if total.function == Aggregation::Min { order.is_lt() } else { order.is_gt() }
                {
                    own.value = values[0].clone();
                }
            }
            Aggregation::Collect | Aggregation::Concatenate => {
                self.keep(bytes_of(&values) as usize)?;
                own.collected.push((
                    if total.order.is_empty() { order } else { self.sort_key(&total.order)? },
                    values,
                ));
            }
        }
        Ok(())
    }

    pub(super) fn aggregate(
        &mut self,
        input: &Plan,
        source: Source,
        groups: &[Expr],
        totals: &[Total],
        emit: Emit<'_, 'e>,
    ) -> Flow {
        let mut sources = input.outputs();
        let started = || Vec::from_iter(totals.iter().map(|_| Accumulator::default()));
        let (mut places, mut all) = (BTreeMap::new(), Vec::<(Tuple, Vec<Accumulator>)>::new());
        self.for_each(input, |executor| {
            let place = *places.entry(executor.group_key(groups)?).or_insert(all.len());
            if place == all.len() {
                executor.keep(size_of::<Accumulator>() * totals.len())?;
                all.push((executor.saved(&sources)?, started()));
            }
            totals.iter().zip(&mut all[place].1).try_for_each(|(total, own)| executor.accumulate(total, own))
        })?;
        if all.is_empty() && groups.is_empty() {
            all.push((vec![Row::default(); sources.len()], started()));
        }
        for (tuple, accumulators) in &mut all {
            tuple.push(
                totals
                    .iter()
                    .zip(accumulators)
                    .map(|(total, own)| own.result(total))
                    .collect::<Result<_>>()?,
            );
        }
        sources.push(source);
        self.emit_tuples(&sources, all.into_iter().map(|(tuple, _)| tuple), emit)
    }
}
