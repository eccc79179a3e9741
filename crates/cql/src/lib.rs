//! CQL, as Cassandra 4.1 and 5.0 speak it. Start at [`Connection`].
//!
//! One `SELECT` takes this way:
//!
//! 1. The client's `connection` gives its text to the `parser`, and sends the `syntax` tree to a coordinator.
//! 2. The coordinator plans it against its `catalog`. `restrictions` turns the `WHERE` clause into partitions and
//!    ranges of rows, or refuses it.
//! 3. The ring reads those from their replicas, and merges the cells.
//! 4. `select` makes `records` of the live cells, filters and groups them, and evaluates each `expression`.
//!
//! A write goes through `modification`, `assignment` and `batch`, and a schema change through `definition`.
//!
//! A scenario's ring begins with [`Tables`], and its requests are [`Template`]s. Nothing here has a clock.

mod arithmetic;
mod assignment;
mod batch;
mod catalog;
mod condition;
mod connection;
mod definition;
mod expression;
mod filter;
mod followed;
mod functions;
mod literal;
mod modification;
mod outline;
mod parser;
mod partitioner;
mod prepared;
mod records;
mod restrictions;
mod select;
mod sql_values;
mod syntax;
mod tables;
mod types;

pub use connection::{Connection, Prepared};
pub use followed::Followed;
pub use prepared::{Refusal, Template};
pub use tables::{Applied, Capture, ColumnShape, Shape, Tables};

type Result<T> = std::result::Result<T, faultline_rows::answer::SqlError>;

/// Returns from the function with a formatted error.
macro_rules! refuse {
    ($($message:tt)+) => {
        return Err(faultline_cells::statement::refusal(format!($($message)+)))
    };
}
use refuse;
