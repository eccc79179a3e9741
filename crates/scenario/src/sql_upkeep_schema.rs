//! The part of the scenario file about the upkeep of a SQL cluster: moving keys, changing the schema, backups.

use super::limits::*;
use faultline_engine::Distribution;
use faultline_setting::Settings;
use serde::{Deserialize, Serialize};

/// How a range of keys moves to another shard.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ReshardingSection {
    /// How many rows of a range that moves are copied in one step.
    #[setting(default = 50, range = 1..=1_000, label = "Rows copied at a time", unit = "rows")]
    pub chunk_rows: u32,
    /// Pause after each step, so that the copy leaves room for queries.
    #[setting(default = 20.0, range = PAUSE_MS, label = "Pause between copies")]
    pub chunk_every_ms: f64,
    /// How long a range takes no writes at most when it is handed over.
    #[setting(default = 500.0, range = TIMEOUT_MS, label = "Longest write pause", system("Vitess 20", 30_000))]
    pub write_pause_ms_max: f64,
}

/// How the schema of a table is changed. Chunk and pause are for smaller tables than gh-ost's.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct SchemaChangeSection {
    /// No row is copied, online or not: only the description of the table changes, as when MySQL adds a column.
    #[setting(label = "Change schema instantly (MySQL)")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub instant: bool,
    /// An instant or blocking change stops waiting for a long transaction, and begins again a second later. MySQL's
    /// `lock_wait_timeout` is a year unless somebody sets it.
    #[setting(
        range = TIMEOUT_MS, label = "Schema change stops waiting", on = 200,
        amount("Wait for the metadata lock", "How long the change, and every query behind it, waits at most.")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lock_wait_ms: Option<f64>,
    /// The schema changes by a copy beside the table, as gh-ost does it; otherwise the table is locked until
    /// it is rewritten.
    #[setting(default = true, label = "Online schema change")]
    pub online: bool,
    /// Core time to write one row as the new schema has it.
    #[setting(default = Distribution::constant_ms(0.2), label = "Schema change, per row")]
    pub row_service: Distribution,
    /// How many rows an online schema change copies in one step.
    #[setting(
        default = 100, range = 1..=1_000, label = "Rows copied at a time", unit = "rows",
        when = "online"
    )]
    pub chunk_rows: u32,
    /// Pause after each step, so that the copy leaves room for queries.
    #[setting(default = 20.0, range = PAUSE_MS, label = "Pause between copies", when = "online")]
    pub chunk_every_ms: f64,
    /// An online schema change waits while a replica is further behind.
    #[setting(
        default = 1_500.0, range = SPAN_MS, label = "Pause above a lag of", when = "online",
        system("gh-ost 1.1", 1_500)
    )]
    pub lag_ms_max: f64,
    /// How long the table is locked at most when the new one takes its place.
    #[setting(
        default = 3_000.0, range = TIMEOUT_MS, label = "Longest cut-over", when = "online",
        system("gh-ost 1.1", 3_000)
    )]
    pub cut_over_ms_max: f64,
}

/// A store of snapshots and binlogs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct BackupsSection {
    /// Time from one snapshot of a shard to the next: the older the snapshot, the more there is to replay.
    #[setting(default = 30_000.0, range = WINDOW_MS, label = "Snapshot every")]
    pub snapshot_every_ms: f64,
    /// Snapshots of a shard that are kept: it can go back as far as the oldest.
    #[setting(default = 2, range = 1..=8, label = "Snapshots kept")]
    pub snapshots: u32,
    /// Time from one fetch of the binlog to the next: so much can be lost when a shard loses all its disks.
    #[setting(default = 1_000.0, range = WINDOW_MS, label = "Binlog fetched every")]
    pub binlog_every_ms: f64,
}
