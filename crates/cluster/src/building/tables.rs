//! Adds a design's tables to the traffic that all designs share, and to its bill.

use faultline_measure::stored_data::StoredCost;
use faultline_rows::database::TableSummary;
use faultline_scenario::Scenario;
use faultline_scenario::database::store_with_tables;
use faultline_scenario::design::{Content, Design};
use faultline_scenario::prices::{PriceSheet, is_managed};
use faultline_scenario::tables::{catalog, kind_of};
use faultline_tables::schema::Table;
use faultline_workload::generator::Traffic;
use std::rc::Rc;

pub(super) fn with_tables(scenario: &Scenario, design: &Design, traffic: &Rc<Traffic>) -> Rc<Traffic> {
    if let Some(database) = faultline_scenario::database::of_design(design, scenario) {
        return Rc::new(Traffic { keys: traffic.keys.with_database(database), ..Traffic::clone(traffic) });
    }
    let Some(catalog) = catalog(design, scenario, traffic.keys.len() as u32).map(std::sync::Arc::new) else {
        return Rc::clone(traffic);
    };
    let kind = |table: &Table| kind_of(design, &scenario.workload, table).unwrap_or(0);
    let data =
        traffic.data.clone().with_tables(&catalog, catalog.data.schema.tables.iter().map(kind).collect());
    Rc::new(Traffic { keys: traffic.keys.with_catalog(&catalog), data, ..Traffic::clone(traffic) })
}

/// Returns the size of a table and its indexes on all nodes of its store, in GB.
pub(crate) fn stored_gb(design: &Design, table: &Table) -> f64 {
    let copies = match &design.parts[table.part].content {
        Content::Database(sql) => (sql.replicas + 1) * if table.is_reference { sql.shard_count() } else { 1 },
        Content::Ring(ring) => ring.n,
        _ => 0,
    };
    table.stored_bytes() * f64::from(copies) / 1e9
}

/// Returns the size of a database's tables and indexes on all its servers, in GB.
pub(crate) fn database_gb(design: &Design, traffic: &Traffic) -> f64 {
    let (Some(database), Some((_, sql))) = (traffic.keys.database(), store_with_tables(design)) else {
        return 0.0;
    };
    let copies = |table: &TableSummary| {
        (sql.replicas + 1) * if table.shard_key.is_empty() { sql.shard_count() } else { 1 }
    };
    database.tables().iter().map(|table| table.bytes * f64::from(copies(table)) / 1e9).sum()
}

/// Adds the monthly price of the volumes that the tables fill.
pub(super) fn with_storage(
    mut cost: StoredCost,
    design: &Design,
    traffic: &Traffic,
    prices: &PriceSheet,
) -> StoredCost {
    if let Some((_, sql)) = store_with_tables(design) {
        cost.on_volumes += database_gb(design, traffic)
            * prices.storage_usd_per_gb_month(is_managed(&sql.mysql_machine.machine_type));
    }
    for table in traffic.keys.catalog().iter().flat_map(|catalog| &catalog.data.schema.tables) {
        let machine = match &design.parts[table.part].content {
            Content::Database(sql) => &sql.mysql_machine,
            Content::Ring(ring) => &ring.machine,
            _ => continue,
        };
        cost.on_volumes +=
            stored_gb(design, table) * prices.storage_usd_per_gb_month(is_managed(&machine.machine_type));
    }
    cost
}
