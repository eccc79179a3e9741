//! Preset choices that the page offers for settings whose values are neither a plain enum nor a free number.

use serde_json::{Value, json};

/// The choices for a setting: JSON values with their labels.
type Choices = Vec<(Value, &'static str)>;

/// Returns choices of machine size for an instance family. Each sets only the machine type and the number of
/// cores.
fn machines(family: &str) -> Choices {
    let sizes = [
        ("large", 2, "m6i.large, 2 cores"),
        ("xlarge", 4, "m6i.xlarge, 4 cores"),
        ("2xlarge", 8, "m6i.2xlarge, 8 cores"),
        ("4xlarge", 16, "m6i.4xlarge, 16 cores"),
    ];
    let machine = |size, cores| json!({"machine_type": format!("{family}.{size}"), "cores": cores});
    sizes.into_iter().map(|(size, cores, label)| (machine(size, cores), label)).collect()
}

pub fn ec2_machines() -> Choices {
    machines("EC2 m6i")
}

pub fn rds_machines() -> Choices {
    machines("RDS MySQL Single-AZ db.m6i")
}

/// Returns choices of one to four shards, as ranges of first letters.
pub fn shards() -> Choices {
    let ranges =
        |ends: &[(&str, &str)]| ends.iter().map(|(from, to)| json!({"from": from, "to": to})).collect();
    vec![
        (ranges(&[("A", "Z")]), "1: A–Z"),
        (ranges(&[("A", "M"), ("N", "Z")]), "2: A–M, N–Z"),
        (ranges(&[("A", "H"), ("I", "Q"), ("R", "Z")]), "3: A–H, I–Q, R–Z"),
        (ranges(&[("A", "F"), ("G", "M"), ("N", "S"), ("T", "Z")]), "4: A–F, G–M, N–S, T–Z"),
    ]
}

pub fn config_nodes() -> Choices {
    vec![(json!(0), "none: a person promotes"), (json!(1), "1"), (json!(3), "3, by majority")]
}

pub fn clock_offsets() -> Choices {
    vec![
        (json!({"constant_ms": 0}), "exact"),
        (json!({"uniform_ms": [0, 20]}), "up to 20 ms off"),
        (json!({"uniform_ms": [0, 500]}), "up to 500 ms off"),
    ]
}

/// Returns the choices for the event log's fsync policy.
pub fn log_syncs() -> Choices {
    vec![
        (json!("every_write"), "every batch"),
        (json!({"every_ms": 100}), "every 100 ms"),
        (json!({"every_ms": 1_000}), "every second"),
    ]
}

/// Returns the choices for when workers run: as a stream, or as periodic batch jobs.
pub fn triggers() -> Choices {
    vec![
        (json!("stream"), "stream"),
        (json!({"every_ms": 5_000}), "job every 5 s"),
        (json!({"every_ms": 30_000}), "job every 30 s"),
        (json!({"every_ms": 300_000}), "job every 5 min"),
    ]
}

pub fn price_sheets() -> Choices {
    vec![
        (json!("aws-us-east-1-on-demand"), "cloud, on demand"),
        (json!("aws-us-east-1-three-years"), "cloud, three years paid upfront"),
        (json!("own-hardware"), "own servers, written off over five years"),
    ]
}

pub fn cache_syncs() -> Choices {
    vec![
        (json!(null), "none"),
        (json!({"every_ms": 1_000}), "saved every second"),
        (json!("every_write"), "saved at every write"),
    ]
}
