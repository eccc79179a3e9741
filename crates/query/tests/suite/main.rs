//! The tests of this crate, in one binary. `crates/report/tests/suite/tables_oracle.rs` compares results with SQLite.

mod cures;
mod declarations;
mod plans;

use faultline_query::explanation::{Explanation, explain};
use faultline_query::trial::{Shards, mean_costs};
use faultline_query::{QueryError, plan_request, read_tables};
use faultline_tables::data::{Data, Scale};
use faultline_tables::schema::Store;

fn data(tables: &str, store: Store) -> Data {
    let schema = read_tables(tables, store).unwrap_or_else(|error| panic!("{error}\n{tables}")).schema;
    let scale = Scale::to_fit(&schema, 5_000);
    Data::new(schema, scale)
}

/// Explains one statement on four shards.
fn explained(data: &Data, statement: &str) -> Result<Explanation, QueryError> {
    let plan = plan_request(data, &[statement]).map_err(|(_, error)| error)?;
    Ok(explain(data, &plan.statements[0], mean_costs(data, &plan, &|_| Shards::even(4)).1))
}
