//! Answers "how should this be sharded?" for a schema and a query log ([manual](../../../docs/sharding.md)).
//!
//! ```text
//! log ─log, statement─► entries ─workload, ties─► queries ─options, cost, search─► models ─candidate─► advice
//!                                                    └─────────────── ring ──────────────────────────────┘
//! ```
//!
//! [`advise`] plans, and simulates nothing. It has no parser and no router of its own: the database binds every
//! statement, and the proxy's planner divides it among the shards. [`Advice::run`] then simulates one design at a time,
//! so that a caller can use threads or show progress. [`summary`] and [`markup`] present the result.
//!
//! [`diagram`] lays tables out for the page, and [`declarations`] writes the keys that are chosen there.

pub mod advice;
mod candidate;
mod changes;
mod columns;
mod cost;
pub mod declarations;
pub mod diagram;
mod foreign_keys;
mod lanes;
mod log;
pub mod markup;
mod mentions;
mod options;
mod preparation;
mod references;
mod request_name;
mod ring;
mod search;
mod simulation;
mod statement;
pub mod summary;
mod ties;
mod workload;

pub use advice::{Advice, Choice};
pub use log::{BYTES_MAX as LOG_BYTES_MAX, logged};

use advice::Unused;
use faultline_query::QueryError;
use faultline_rows::splitter::Syntax;
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::ops::RangeInclusive;
use workload::Workload;

/// The numbers of shards, and the rates in requests per second, for which advice can be given.
pub const SHARDS: RangeInclusive<u32> = 2..=faultline_scenario::limits::SHARDS_MAX;
pub const RATE_PER_S: RangeInclusive<f64> = 1.0..=100_000.0;
pub const DEFAULT_SHARDS: u32 = 8;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Problem {
    /// The statements that create the tables.
    pub tables: String,
    /// The query log.
    pub queries: String,
    pub shards: u32,
    /// The rate of the runs. `None` for a moderate one.
    pub rate_per_s: Option<f64>,
}

/// Why there is no advice.
#[derive(Clone, Debug, PartialEq)]
pub enum Error {
    Shards,
    Rate,
    Tables(QueryError),
    NoTables,
    /// The log has nothing but these.
    NoQueries(Vec<Unused>),
}

impl fmt::Display for Error {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        match self {
            Error::Shards => {
                out.write_str(&text!("shard.error.shards", least = SHARDS.start(), most = SHARDS.end()))
            }
            Error::Rate => {
                out.write_str(&text!("shard.error.rate", least = RATE_PER_S.start(), most = RATE_PER_S.end()))
            }
            Error::Tables(error) => error.fmt(out),
            Error::NoTables => out.write_str(text!("shard.error.no-tables")),
            Error::NoQueries(unused) => {
                out.write_str(text!("shard.error.no-queries"))?;
                summary::unused_lines(unused).iter().try_for_each(|line| write!(out, "\n  {line}"))
            }
        }
    }
}

impl std::error::Error for Error {}

/// Proposes models, and ranks them by their plans. None of them has been run yet.
pub fn advise(problem: &Problem) -> Result<Advice, Error> {
    if !SHARDS.contains(&problem.shards) {
        return Err(Error::Shards);
    } else if problem.rate_per_s.is_some_and(|rate| !RATE_PER_S.contains(&rate)) {
        return Err(Error::Rate);
    }
    let workload = Workload::read(problem)?;
    let mut search = search::Search::new(&workload, problem.shards);
    let models = search.models();
    let (rate_per_s, duration_ms) = simulation::pace(&workload, problem.shards, problem.rate_per_s);
    let query = |own: &workload::Query| advice::Query {
        name: own.name.clone(),
        line: own.line,
        calls: own.calls,
        text: own.text.clone(),
        not_run: own.not_run.clone(),
    };
    let used = workload.schema().declared().filter(|(table, _)| !search.options[*table].queries.is_empty());
    let unsized_tables = used.filter(|(_, own)| !own.is_sized).map(|(_, own)| own.name.clone()).collect();
    Ok(Advice {
        shards: problem.shards,
        engine: if workload.syntax == Syntax::MySql { "mysql" } else { "postgresql" }.to_string(),
        format: workload.format,
        candidates: candidate::candidates(&mut search, &models),
        tenant: candidate::tenant(&mut search, &models[0]),
        ring: ring::draft(&workload),
        queries: workload.queries.iter().map(query).collect(),
        unused: workload.unused.clone(),
        indexes: workload.preparation.indexes.clone(),
        references: workload.references.clone(),
        unsized_tables,
        skipped: workload.skipped.clone(),
        rate_per_s,
        duration_ms,
    })
}
