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
//! Nothing here has a clock or keeps data.

mod arithmetic;
mod assignment;
mod batch;
mod catalog;
mod condition;
mod connection;
mod definition;
mod expression;
mod functions;
mod literal;
mod modification;
mod parser;
mod partitioner;
mod records;
mod restrictions;
mod select;
mod syntax;
mod types;

pub use connection::{Connection, Prepared};

type Result<T> = std::result::Result<T, faultline_rows::answer::SqlError>;

/// Returns from the function with a formatted error.
macro_rules! refuse {
    ($($message:tt)+) => {
        return Err(faultline_cells::statement::refusal(format!($($message)+)))
    };
}
use refuse;
