//! Counts what a request does on the initial rows.

use super::explain::{add_statement, growth_of, plan};
use super::local::{Caller, Local, Ran};
use super::template::Template;
use super::{Dataset, mix};
use faultline_rows::answer::SqlError;
use faultline_tables::database::Database;
use faultline_tables::trial::{TableScan, Trial};
use std::collections::BTreeSet;

/// The number of draws of the arguments over which the figures are averaged. There are fewer once so many rows have been visited.
const DRAWS: u64 = 16;
const VISITS_MAX: u64 = 200_000;

/// Adds the searches and the tables of the statements that keep copies up to date.
fn add_upkeep(dataset: &Dataset, ran: &[Ran], trial: &mut Trial) -> Result<(), SqlError> {
    for Ran { bound, .. } in ran.iter().filter(|own| own.is_follow_up) {
        let (template, mut own) = (Template::of(&bound.statement), Trial::default());
        let (outline, schema) = (&template.outlines[0], dataset.schema());
        let name = &schema.tables[outline.tables[0]].name;
        if outline.is_write() && !trial.copies_written.contains(name) {
            trial.copies_written.push(name.clone());
        }
        if !outline.finds_one(schema)
            && !trial.scans.iter().any(|scan| scan.is_for_copies && scan.table == *name)
        {
            add_statement(dataset, template, &bound.arguments, &mut own)?;
            trial.scans.extend(own.scans.into_iter().map(|scan| TableScan { is_for_copies: true, ..scan }));
        }
    }
    Ok(())
}

pub(super) fn run(dataset: &Dataset, request: usize) -> Result<Trial, SqlError> {
    let (mut trial, mut draws, mut visited, mut errors) = (plan(dataset, request)?, 0, 0, Vec::new());
    while let Some(invocation) =
        dataset.invoke(request, mix(draws), draws, false).filter(|_| draws < DRAWS && visited < VISITS_MAX)
    {
        let mut local = Local::new(dataset);
        let Caller { ran, error, .. } = Caller::new(invocation, false).finish(&mut local);
        for Ran { bound, output, is_follow_up } in &ran {
            let count = if *is_follow_up { 0 } else { output.rows.len() as u64 };
            let (factor, limit) = if count.max(output.affected.unwrap_or(0)) == 0 {
                (1.0, 0.0)
            } else {
                growth_of(dataset, Template::of(&bound.statement), &bound.arguments)?
            };
            trial.rows_returned += limit.min(count as f64 * factor);
            trial.rows_written += limit.min(output.affected.unwrap_or(0) as f64 * factor);
        }
        add_upkeep(dataset, &ran, &mut trial)?;
        errors.extend(error.map(|error| error.message));
        trial.shards +=
            BTreeSet::from_iter(local.calls.iter().map(|call| (call.part, call.shard))).len() as f64;
        trial.rows_examined += local.calls.iter().map(|call| call.rows_examined).sum::<u64>() as f64;
        trial.mean_calls += local.calls.len() as f64;
        (draws, visited) = (draws + 1, visited + local.visited);
        if draws == 1 {
            trial.calls = local.calls;
        }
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
