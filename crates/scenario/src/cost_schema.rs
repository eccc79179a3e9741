//! Scenario file sections about cost: price overrides, and the engineering effort to build and operate a
//! cluster.

use super::limits::*;
use faultline_setting::Settings;
use serde::{Deserialize, Serialize};

/// Replaces the price of one item of the price sheet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct PriceOverride {
    /// The item's name in the price sheet, such as `EC2 m6i.large` or `Cross-zone transfer`.
    #[setting(required)]
    pub item: String,
    /// The new price in USD per unit of the item. Prices that the sheet computes from this item change with
    /// it.
    #[setting(required, range = 0.0..=1_000_000.0)]
    pub usd: f64,
}

/// Weights for estimating the work to build a cluster and to operate it.
///
/// They are estimates, to be changed. The report of a run says how they are put together.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct EffortSection {
    /// The cost of one hour of an engineer: the wage, and all extra costs of the employer.
    #[setting(default = 100.0, range = EFFORT, label = "Engineer cost per hour", unit = "USD")]
    pub usd_per_hour: f64,
    /// Hours that are needed once to learn a technology, choose its settings and automate it.
    #[setting(default = 80.0, range = EFFORT, label = "A technology, once", unit = "hours")]
    pub technology_hours: f64,
    /// Hours that are needed once to configure, deploy, test and monitor one kind of part.
    #[setting(default = 24.0, range = EFFORT, label = "A kind of part, once", unit = "hours")]
    pub part_hours: f64,
    /// Hours that are needed each month to keep a technology up to date.
    #[setting(default = 4.0, range = EFFORT, label = "A technology, a month", unit = "hours")]
    pub technology_hours_per_month: f64,
    /// Hours that are needed each month to maintain one running process.
    #[setting(default = 0.5, range = EFFORT, label = "A process, a month", unit = "hours", step = 0.1)]
    pub process_hours_per_month: f64,
    /// If a vendor runs the machine of a process, you still have this share of the work of maintaining the process.
    #[setting(
        default = 0.3, range = SHARE, label = "Left where a vendor runs it", step = 0.1
    )]
    pub vendor_run_share: f64,
    /// Hours for each step that a person had to do by hand in the run.
    #[setting(default = 0.5, range = EFFORT, label = "A step by hand", unit = "hours", step = 0.1)]
    pub step_hours: f64,
    /// How many times a month the failures of this run happen.
    #[setting(default = 1.0, range = 0.0..=1_000.0, label = "Such runs a month")]
    pub such_runs_per_month: f64,
}

/// Costs that the bill adds to those of the run: the rest of the system, and data that is kept for longer
/// than a run lasts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ScaleSection {
    /// The whole system consists of this many equal copies of the design, each with the workload of the run.
    #[setting(default = 1.0, range = 1.0..=1_000_000.0)]
    pub copies: f64,
    /// Data that is paid for in every store that holds it, once for each replica.
    #[setting(range = faultline_setting::entries(0, 30, "kinds of data"))]
    pub stored: Vec<StoredData>,
}

/// An amount of data that the whole system stores, for the bill.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct StoredData {
    /// A kind of data of the workload, if it has several. Where workers add events up: `events` or `counts`.
    #[serde(default)]
    pub data: String,
    /// The size of one replica of the stored data, in megabytes.
    #[setting(required, range = 0.0..=1e15)]
    pub megabytes: f64,
}
