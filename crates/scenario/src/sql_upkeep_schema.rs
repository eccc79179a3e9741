//! Scenario file sections for the maintenance of a SQL cluster: resharding, schema changes and backups.

use super::limits::*;
use faultline_engine::Distribution;
use faultline_setting::Settings;
use serde::{Deserialize, Serialize};

/// How a range of keys moves to another shard.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ReshardingSection {
    /// How many rows are copied in one step when keys move to another shard.
    #[setting(default = 50, range = 1..=1_000, label = "Rows copied at a time", unit = "rows")]
    pub chunk_rows: u32,
    /// The copying pauses this long after each step, so that the server has time for queries.
    #[setting(default = 20.0, range = PAUSE_MS, label = "Pause between copies")]
    pub chunk_every_ms: f64,
    /// When keys are handed over to another shard, writes to them stop for at most this long.
    #[setting(default = 500.0, range = TIMEOUT_MS, label = "Longest write pause", system("Vitess 20", 30_000))]
    pub write_pause_ms_max: f64,
}

/// How the schema of a table is changed. The default chunk size and pause suit smaller tables than gh-ost's
/// defaults do.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct SchemaChangeSection {
    /// Only the description of the table changes, as when MySQL adds a column; no row is copied, even if the change is set
    /// to online.
    #[setting(label = "Change schema instantly (MySQL)")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub instant: bool,
    /// A schema change that is instant or locks the table stops waiting for a long transaction, and tries again a second
    /// later. MySQL's `lock_wait_timeout` is a year unless somebody sets it.
    #[setting(
        range = TIMEOUT_MS, label = "Schema change stops waiting", on = 200,
        amount(
            "Wait for the metadata lock",
            "The longest time that the change waits for its lock on the table; all queries behind the change wait too."
        )
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lock_wait_ms: Option<f64>,
    /// The new table is built as a copy beside the old one, as the tool gh-ost does it; otherwise the table is locked until
    /// it is rewritten.
    #[setting(default = true, label = "Online schema change")]
    pub online: bool,
    /// How long one core works to rewrite one row for the new schema.
    #[setting(default = Distribution::constant_ms(0.2), label = "Schema change, per row")]
    pub row_service: Distribution,
    /// How many rows an online schema change copies in one step.
    #[setting(
        default = 100, range = 1..=1_000, label = "Rows copied at a time", unit = "rows",
        when = "online"
    )]
    pub chunk_rows: u32,
    /// The copying pauses this long after each step, so that the server has time for queries.
    #[setting(default = 20.0, range = PAUSE_MS, label = "Pause between copies", when = "online")]
    pub chunk_every_ms: f64,
    /// An online schema change pauses while a replica is further behind than this.
    #[setting(
        default = 1_500.0, range = SPAN_MS, label = "Pause above a lag of", when = "online",
        system("gh-ost 1.1", 1_500)
    )]
    pub lag_ms_max: f64,
    /// The longest time that the table is locked while the new table replaces the old one.
    #[setting(
        default = 3_000.0, range = TIMEOUT_MS, label = "Longest cut-over", when = "online",
        system("gh-ost 1.1", 3_000)
    )]
    pub cut_over_ms_max: f64,
}

/// Backups: a store of snapshots and binlogs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct BackupsSection {
    /// Time between two snapshots of a shard; the older the snapshot, the more writes a restore has to repeat.
    #[setting(default = 30_000.0, range = WINDOW_MS, label = "Snapshot every")]
    pub snapshot_every_ms: f64,
    /// How many snapshots of each shard are kept; a restore can go back as far as the oldest one.
    #[setting(default = 2, range = 1..=8, label = "Snapshots kept")]
    pub snapshots: u32,
    /// How often the backup store fetches the newest writes; if a shard loses all its disks, the writes since the last
    /// fetch are lost.
    #[setting(default = 1_000.0, range = WINDOW_MS, label = "Binlog fetched every")]
    pub binlog_every_ms: f64,
}
