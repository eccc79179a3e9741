//! What the page offers to choose from, where that is neither every kind of a setting nor any number.

use serde_json::{Value, json};

/// Values with their labels.
type Offered = Vec<(Value, &'static str)>;

/// Machines of the price sheets, each with its cores. Other fields of a machine stay as they are.
fn machines(family: &str) -> Offered {
    let sizes = [
        ("large", 2, "m6i.large, 2 cores"),
        ("xlarge", 4, "m6i.xlarge, 4 cores"),
        ("2xlarge", 8, "m6i.2xlarge, 8 cores"),
        ("4xlarge", 16, "m6i.4xlarge, 16 cores"),
    ];
    let machine = |size, cores| json!({"machine_type": format!("{family}.{size}"), "cores": cores});
    sizes.into_iter().map(|(size, cores, label)| (machine(size, cores), label)).collect()
}

pub fn ec2_machines() -> Offered {
    machines("EC2 m6i")
}

pub fn rds_machines() -> Offered {
    machines("RDS MySQL Single-AZ db.m6i")
}

/// Ranges of first letters.
pub fn shards() -> Offered {
    let ranges =
        |ends: &[(&str, &str)]| ends.iter().map(|(from, to)| json!({"from": from, "to": to})).collect();
    vec![
        (ranges(&[("A", "Z")]), "1: A–Z"),
        (ranges(&[("A", "M"), ("N", "Z")]), "2: A–M, N–Z"),
        (ranges(&[("A", "H"), ("I", "Q"), ("R", "Z")]), "3: A–H, I–Q, R–Z"),
        (ranges(&[("A", "F"), ("G", "M"), ("N", "S"), ("T", "Z")]), "4: A–F, G–M, N–S, T–Z"),
    ]
}

pub fn config_nodes() -> Offered {
    vec![(json!(0), "none: a person promotes"), (json!(1), "1"), (json!(3), "3, by majority")]
}

pub fn clock_offsets() -> Offered {
    vec![
        (json!({"constant_ms": 0}), "exact"),
        (json!({"uniform_ms": [0, 20]}), "up to 20 ms off"),
        (json!({"uniform_ms": [0, 500]}), "up to 500 ms off"),
    ]
}

/// Of the event log.
pub fn log_syncs() -> Offered {
    vec![
        (json!("every_write"), "every batch"),
        (json!({"every_ms": 100}), "every 100 ms"),
        (json!({"every_ms": 1_000}), "every second"),
    ]
}

/// When workers work.
pub fn triggers() -> Offered {
    vec![
        (json!("stream"), "stream"),
        (json!({"every_ms": 30_000}), "job every 30 s"),
        (json!({"every_ms": 300_000}), "job every 5 min"),
    ]
}

pub fn price_sheets() -> Offered {
    vec![
        (json!("aws-us-east-1-on-demand"), "cloud, on demand"),
        (json!("aws-us-east-1-three-years"), "cloud, three years paid upfront"),
        (json!("own-hardware"), "own servers, written off over five years"),
    ]
}

pub fn cache_syncs() -> Offered {
    vec![
        (json!(null), "none"),
        (json!({"every_ms": 1_000}), "saved every second"),
        (json!("every_write"), "saved at every write"),
    ]
}
