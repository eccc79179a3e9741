//! Requests that consist of SQL or CQL statements, in terms of the messages that all requests use.
//!
//! A client [expands](expand) a request into its calls: a query for each statement, and a write for each row. A
//! service sends them, and joins the routes of a statement in a [`Join`]. Every node has the design's
//! [`Catalog`](faultline_tables::catalog::Catalog), so a call only names its route and its parameters.
//!
//! Only the files of this module know how the fields of those messages are used for statements.

mod cached;
mod calls;
mod join;
mod reply;
pub(crate) mod values;

pub use cached::CacheableQuery;
pub use calls::{
    Expansion, deferred_calls, expand, local_indexes_written, plan_of, query_of, reach_of, route_of,
};
pub(crate) use calls::{is_of_table_row, marked_with_plan};
pub use join::Join;
pub use reply::{Reply, ReturnedRow, Work, rows_examined};
pub use values::{RESULT_ROWS_MAX, value_of};

/// Maximum number of simulated rows of a table in a run. A call has 15 bits for a row's number.
pub const ROWS_MAX: u64 = 20_000;
/// Maximum number of rows that one request writes, and of queries that one join sends. A larger request fails.
pub const CALLS_MAX: usize = 5_000;
