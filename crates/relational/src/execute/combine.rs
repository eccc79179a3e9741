//! `UNION`, `INTERSECT`, `EXCEPT`, and recursive queries.

use super::{Emit, Executor, Flow, GO_ON};
use crate::error::{Result, fail};
use crate::plan::{Combination, Combine, Query};
use faultline_rows::value::Row;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

/// Most rounds of a recursive query in MySQL (`cte_max_recursion_depth`).
const MYSQL_ROUNDS_MAX: usize = 1_000;

impl<'e> Executor<'e> {
    pub(super) fn combine(&mut self, combine: &Combine, emit: Emit<'_, 'e>) -> Flow {
        let Combine { combination, is_distinct, source, left, right } = combine;
        let mut counts: BTreeMap<Vec<u8>, usize> = BTreeMap::new();
        if matches!(combination, Combination::Intersect | Combination::Except) {
            let columns = right.column_exprs();
            self.for_each(&right.plan, |executor| {
                let key = executor.group_key(&columns)?;
                executor.keep(key.len())?;
                *counts.entry(key).or_default() += 1;
                Ok(())
            })?;
        }
        let mut seen = BTreeSet::new();
        // Passes on the rows of one side that belong to the result, and returns those that a recursion goes on with.
        let mut pass = |executor: &mut Self, side: &Query| -> Result<ControlFlow<(), Vec<Row>>> {
            let (columns, mut passed) = (side.column_exprs(), Vec::new());
            let flow = executor.run(&side.plan, &mut |executor| {
                let key = executor.group_key(&columns)?;
                let is_in_right = counts
                    .get_mut(&key)
                    .filter(|count| **count > 0)
                    .map(|count| *count -= usize::from(!is_distinct))
                    .is_some();
                if is_in_right != (*combination == Combination::Intersect)
                    || *is_distinct && !seen.insert(key)
                {
                    return GO_ON;
                }
                let row = executor.kept_row(side.source)?;
                passed.extend((*combination == Combination::Recursive).then(|| row.clone()));
                executor.set(*source, row);
                emit(executor)
            })?;
            Ok(flow.map_continue(|()| passed))
        };
        let ControlFlow::Continue(mut last) = pass(self, left)? else { return Ok(ControlFlow::Break(())) };
        if *combination == Combination::Union {
            return Ok(pass(self, right)?.map_continue(drop));
        }
        for round in 0.. {
            if last.is_empty() {
                break;
            } else if round == MYSQL_ROUNDS_MAX && self.dialect.is_mysql() {
                fail!(LIMIT, "the recursive query has not ended after {MYSQL_ROUNDS_MAX} rounds");
            }
            self.working.insert(*source, last.into());
            let ControlFlow::Continue(next) = pass(self, right)? else { return Ok(ControlFlow::Break(())) };
            last = next;
        }
        GO_ON
    }
}
