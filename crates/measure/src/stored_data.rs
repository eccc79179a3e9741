//! The cost of data that is kept for longer than a run.
//!
//! A run lasts seconds, and a bill is about a month with years of data. So a scenario can say how much data there is. It is priced
//! in each store of the design that holds it, once for each replica.

use faultline_scenario::design::{Content, Design};
use faultline_scenario::prices::{PriceSheet, is_managed};
use faultline_scenario::schema::StoredData;

/// The label of the cost breakdown's line for stored data.
pub const STORED_DATA: &str = "stored data";

/// The monthly cost of stored data, in USD.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct StoredCost {
    /// The cost of data on the volumes of database servers and ring nodes.
    pub on_volumes: f64,
    /// The cost of data in object stores and in memory.
    pub elsewhere: f64,
}

impl StoredCost {
    pub fn of(stored: &[StoredData], design: &Design, prices: &PriceSheet) -> StoredCost {
        let mut cost = StoredCost::default();
        for StoredData { data, megabytes } in stored {
            let gigabytes = megabytes / 1e3;
            let on_volumes = |copies: u32, machine_type: &str| {
                gigabytes * f64::from(copies) * prices.storage_usd_per_gb_month(is_managed(machine_type))
            };
            for part in (0..design.parts.len()).filter(|part| holds(design, *part, data)) {
                match &design.parts[part].content {
                    Content::Database(sql) => {
                        cost.on_volumes += on_volumes(sql.replicas + 1, &sql.mysql_machine.machine_type)
                    }
                    Content::Ring(ring) => cost.on_volumes += on_volumes(ring.n, &ring.machine.machine_type),
                    Content::Cache(cache) => {
                        let copies = f64::from(1 + u8::from(cache.replica));
                        cost.elsewhere +=
                            gigabytes * copies * memory_usd_per_gb_month(prices, &cache.machine.machine_type);
                    }
                    _ => cost.elsewhere += gigabytes * prices.backups_usd_per_gb_month(),
                }
            }
        }
        cost
    }
}

/// Returns the monthly price per GB of an in-memory store, which needs as many machines as its data fills.
pub fn memory_usd_per_gb_month(prices: &PriceSheet, machine_type: &str) -> f64 {
    let gigabytes = prices.items_of(machine_type).next().and_then(|machine| machine.ram_gib);
    let usd = prices.usd_per_hour(machine_type).unwrap_or(0.0) * prices.hours_per_month;
    gigabytes.map_or(0.0, |gigabytes| usd / f64::from(gigabytes))
}

/// Returns whether a part stores a kind of data permanently.
fn holds(design: &Design, part: usize, data: &str) -> bool {
    match data {
        "events" if design.counts_events() => design.keeps_events(part),
        "counts" if design.counts_events() => design.keeps_sums(part),
        _ => design.is_store(part) && design.wires_to(part).any(|wire| design.carries(wire, data)),
    }
}
