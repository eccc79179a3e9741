//! Runs a request on the initial rows, with the code that proxies and servers run, and counts what it does.

use super::explain::{growths, plan};
use super::{Dataset, mix};
use faultline_rows::answer::{Answer, SqlError};
use faultline_rows::database::{Database, Trial, TrialCall};
use faultline_rows::program::{Call, Program, Schema, Scope, Session, Shards, Stop};
use faultline_rows::request::Step;
use faultline_rows::storage::Exclusive;
use faultline_rows::store::Store;
use faultline_rows::time::START_US;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::rc::Rc;

/// The number of draws of the arguments over which the figures are averaged. There are fewer once so many rows have been visited.
const DRAWS: u64 = 16;
const VISITS_MAX: u64 = 200_000;

/// Shards that answer at once.
struct LocalShards<'s> {
    ranges: &'s [RangeInclusive<u32>],
    stores: Vec<Store>,
    session: Session,
    calls: Vec<TrialCall>,
    visited: u64,
}

impl Shards for LocalShards<'_> {
    fn schema(&self) -> Option<Rc<dyn Schema>> {
        self.stores[0].schema()
    }

    fn ranges(&self) -> &[RangeInclusive<u32>] {
        self.ranges
    }

    fn participants(&self) -> Vec<usize> {
        Vec::new()
    }

    fn ask(&mut self, _: Scope, calls: Vec<(usize, Rc<dyn Program>)>) -> Result<Vec<Rc<Answer>>, Stop> {
        let round = self.calls.last().map_or(1, |last| last.round + 1);
        let answer = |(shard, program): (usize, Rc<dyn Program>)| {
            let mut storage = Exclusive::new(&mut self.stores[shard], self.ranges[shard].clone());
            let answer = Call { program, session: self.session, assumes: None }
                .run(&mut storage)
                .ok_or(Stop::Interrupted)?;
            self.visited += storage.rows_examined;
            let (unsimulated, affected) =
                answer.result.as_ref().map_or((0, None), |own| (own.unsimulated_rows, own.affected));
            let rows_examined = storage.rows_examined + unsimulated;
            self.calls.push(TrialCall { round, shard, rows_examined, rows_written: affected.unwrap_or(0) });
            Ok(Rc::new(answer))
        };
        calls.into_iter().map(answer).collect()
    }
}

pub(super) fn run(
    dataset: &Dataset,
    request: usize,
    ranges: &[RangeInclusive<u32>],
) -> Result<Trial, SqlError> {
    let (mut trial, mut draws, mut visited) = (plan(dataset, request)?, 0, 0);
    let (growths, mut errors) = (growths(dataset, request)?, Vec::new());
    while let Some(invocation) =
        dataset.invoke(request, mix(draws), draws, false).filter(|_| draws < DRAWS && visited < VISITS_MAX)
    {
        let stores = ranges.iter().map(|range| dataset.initial(range.clone())).collect();
        let session = Session { now_us: START_US, seed: invocation.seed, ..Session::default() };
        let mut shards = LocalShards { ranges, stores, session, calls: Vec::new(), visited: 0 };
        let (mut arguments, mut has_row) = (invocation.arguments.to_vec(), false);
        let mut growths = growths.iter();
        for step in invocation.steps.iter() {
            match step {
                Step::Require { wants_row } if *wants_row != has_row => break,
                Step::Run { statement, keeps } => {
                    let output = match statement
                        .program(arguments.as_slice().into())
                        .coordinate(&session, &mut shards)
                    {
                        Ok(output) => output,
                        Err(stop) => {
                            errors.extend(if let Stop::Error(error) = stop {
                                Some(error.message)
                            } else {
                                None
                            });
                            break;
                        }
                    };
                    for (column, parameter) in keeps {
                        arguments[*parameter] =
                            output.rows.first().map(|row| row[*column].clone()).unwrap_or_default();
                    }
                    has_row = output.has_row();
                    let (factor, limit) = growths.next().copied().unwrap_or((1.0, f64::MAX));
                    trial.rows_returned += limit.min(output.rows.len() as f64 * factor);
                    trial.rows_written += limit.min(output.affected.unwrap_or(0) as f64 * factor);
                }
                _ => {}
            }
        }
        trial.shards += BTreeSet::from_iter(shards.calls.iter().map(|call| call.shard)).len() as f64;
        trial.rows_examined += shards.calls.iter().map(|call| call.rows_examined).sum::<u64>() as f64;
        trial.mean_calls += shards.calls.len() as f64;
        if draws == 0 {
            trial.calls = shards.calls;
        }
        (draws, visited) = (draws + 1, visited + shards.visited);
    }
    for figure in [
        &mut trial.shards,
        &mut trial.mean_calls,
        &mut trial.rows_examined,
        &mut trial.rows_returned,
        &mut trial.rows_written,
    ] {
        *figure /= draws.max(1) as f64;
    }
    let always_fails = errors.len() as u64 == draws;
    Ok(Trial { error: errors.into_iter().next().filter(|_| always_fails), ..trial })
}
