//! From SQL or CQL text to the plans of [`faultline_tables`]. Everything here is a pure function, and simulates nothing.
//!
//! - [`read_tables`] reads `CREATE TABLE` statements or a whole dump, and [`print`] writes them again.
//! - [`plan_request`] plans statements. It chooses shards as Vitess does and indexes as MySQL does, and on a ring
//!   it refuses what Cassandra refuses.
//! - [`trial`] executes a plan on the initial rows, [`explanation`] puts it into words, and [`cures`] proposes
//!   changes to the tables that make it cheaper.

pub mod cures;
mod declarations;
pub mod explanation;
mod planner;
pub mod print;
mod syntax;
pub mod trial;

pub use declarations::{DEFAULT_ROWS, Declared, Skipped, StoreText, read_stores, read_tables};
pub use planner::{plan_literally, plan_request};
pub use syntax::sizes::read_size;
pub use syntax::tokens::TEXT_BYTES_MAX;

use faultline_texts_core::text;
use std::fmt;

/// Why tables or a statement cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueryError {
    /// The line in the text, from 1.
    pub line: usize,
    pub message: String,
    pub kind: ErrorKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// The text is wrong, or uses syntax that is not supported.
    Invalid,
    /// The real store would refuse the statement.
    Refused,
    /// A ring would accept the statement only with `ALLOW FILTERING`.
    NeedsFiltering,
}

impl QueryError {
    fn invalid(line: usize, message: impl Into<String>) -> QueryError {
        QueryError { line, message: message.into(), kind: ErrorKind::Invalid }
    }

    fn refused(message: impl Into<String>) -> QueryError {
        QueryError { line: 1, message: message.into(), kind: ErrorKind::Refused }
    }
}

impl fmt::Display for QueryError {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str(&text!("sql.at-line", line = self.line, problem = self.message))
    }
}

impl std::error::Error for QueryError {}

/// Checks a count against its limit. `what` names the things that are counted.
fn at_most(count: usize, most: usize, line: usize, what: &str) -> Result<(), QueryError> {
    if count > most { Err(QueryError::invalid(line, text!("sql.too-many", what, most))) } else { Ok(()) }
}

/// Returns the error for a name that is none of the known ones.
fn unknown<'k>(line: usize, problem: String, known: impl Iterator<Item = &'k str>) -> QueryError {
    const LISTED_MAX: usize = 12;
    let mut known = Vec::from_iter(known.take(LISTED_MAX + 1));
    if let Some(last) = known.get_mut(LISTED_MAX) {
        *last = "…";
    }
    if known.is_empty() {
        return QueryError::invalid(line, problem);
    }
    QueryError::invalid(line, text!("sql.known", problem, known = known.join(", ")))
}
