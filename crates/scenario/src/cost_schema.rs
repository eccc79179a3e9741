//! What a scenario says of money: prices of its own, and what it takes to build and to run a cluster.

use super::limits::*;
use faultline_setting::Settings;
use serde::{Deserialize, Serialize};

/// An item of the price sheet at another price.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct PriceOverride {
    /// As the sheet calls it: `EC2 m6i.large`, `Cross-zone transfer` …
    #[setting(required)]
    pub item: String,
    /// In the item's unit. What the sheet computes from it follows.
    #[setting(required, range = 0.0..=1_000_000.0)]
    pub usd: f64,
}

/// Weights by which the work on a cluster is estimated: to build it, and to keep it running.
///
/// They are estimates, to be changed. The report of a run says how they are put together.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct EffortSection {
    /// What an hour of an engineer costs, with all that comes with the wage.
    #[setting(default = 100.0, range = EFFORT, label = "Hour of an engineer", unit = "USD")]
    pub usd_per_hour: f64,
    /// To learn a technology, choose its settings and automate it, once.
    #[setting(default = 80.0, range = EFFORT, label = "A technology, once", unit = "hours")]
    pub technology_hours: f64,
    /// To configure, deploy, test and watch one kind of part, once.
    #[setting(default = 24.0, range = EFFORT, label = "A kind of part, once", unit = "hours")]
    pub part_hours: f64,
    /// To keep a technology up to date, a month.
    #[setting(default = 4.0, range = EFFORT, label = "A technology, a month", unit = "hours")]
    pub technology_hours_per_month: f64,
    /// To look after one running process, a month.
    #[setting(default = 0.5, range = EFFORT, label = "A process, a month", unit = "hours", step = 0.1)]
    pub process_hours_per_month: f64,
    /// What is left of looking after a process where the vendor runs its machine.
    #[setting(
        default = 0.3, range = SHARE, label = "Left where a vendor runs it", step = 0.1
    )]
    pub vendor_run_share: f64,
    /// For each step that somebody had to do by hand in the run.
    #[setting(default = 0.5, range = EFFORT, label = "A step by hand", unit = "hours", step = 0.1)]
    pub step_hours: f64,
    /// How often a month what goes wrong in the run goes wrong.
    #[setting(default = 1.0, range = 0.0..=1_000.0, label = "Such runs a month")]
    pub such_runs_per_month: f64,
}
