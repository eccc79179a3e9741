//! Scenario file sections for traffic: user groups, load patterns, rate limits, autoscaling and shard keys.

use super::limits::*;
use faultline_setting::{Settings, above_zero, between, characters};
use serde::{Deserialize, Serialize};

/// A group of users. The workload's clients are divided evenly among the groups.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct GroupSection {
    /// The group's share of the load, relative to the other groups.
    #[setting(default = 1.0, range = above_zero(1_000.0))]
    pub share: f64,
    /// The share of the group's operations that are reads. The default is the workload's share.
    #[setting(range = SHARE)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reads: Option<f64>,
    /// The kinds of `workload.requests` that the group sends. If empty, it sends all kinds.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub requests: Vec<String>,
    /// The region that the group's users are in. If empty, they are in the region of their users part.
    #[setting(range = characters(0, NAME_CHARS_MAX))]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub region: String,
    /// Whether a service that sheds load refuses this group's requests first.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub low_priority: bool,
}

/// Load that rises evenly to the workload's rate.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct RampSection {
    /// The share of the load that comes at the start.
    #[setting(default = 0.1, range = SHARE, label = "Load at the start", step = 0.05)]
    pub from: f64,
    /// The load is full after this time.
    #[setting(default = 20_000.0, range = TIMEOUT_MS, label = "Full after")]
    pub over_ms: f64,
}

/// Load that follows a day: it begins at night, and reaches the workload's rate at noon.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct DaySection {
    /// The share of the load that comes at night.
    #[setting(default = 0.2, range = SHARE, label = "Load at night", step = 0.05)]
    pub night: f64,
    /// How long a day lasts in the run.
    #[setting(default = 60_000.0, range = TIMEOUT_MS, label = "Length of a day")]
    pub length_ms: f64,
}

/// How requests are counted against a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum LimitAlgorithm {
    /// A bucket holds up to one window's limit of tokens and refills at a steady rate; each request takes one token.
    #[setting(choice = "token bucket")]
    TokenBucket,
    /// A counter starts again with each window of the clock.
    #[setting(choice = "fixed window")]
    FixedWindow,
    /// The requests of the last window are remembered one by one.
    #[setting(choice = "sliding window")]
    SlidingWindow,
}

/// A limit on the requests of each client.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct RateLimitSection {
    /// How many requests one client may send in a window; further ones are rejected.
    #[setting(default = 20, range = 1..=100_000, label = "Requests of one client", unit = "a window")]
    pub requests: u32,
    /// The length of the time window in which the rate limit counts requests.
    #[setting(default = 1_000.0, range = between(10.0, 3_600_000.0), label = "Window of the limit")]
    pub window_ms: f64,
    /// A token bucket and a fixed window allow bursts of up to twice the limit; a sliding window never allows more than
    /// the limit.
    #[setting(default = LimitAlgorithm::TokenBucket, label = "How requests are counted")]
    pub algorithm: LimitAlgorithm,
    /// All nodes share their rate limit counters in the cache that they are wired to; otherwise each node has its own
    /// counters.
    #[setting(label = "Count in a shared cache")]
    pub shared: bool,
}

/// What an autoscaler measures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ScalingMetric {
    /// The autoscaler measures the request rate of each process.
    #[setting(choice = "requests")]
    Requests,
    /// The autoscaler measures how busy the cores are (CPU utilization).
    #[setting(choice = "processor load")]
    Cpu,
}

/// Autoscaling: a service gets more processes when the load rises.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct AutoscalingSection {
    /// The service never has more processes than this.
    #[setting(default = 8, range = SERVICE_NODES, label = "Processes at most")]
    pub nodes_max: u32,
    /// The autoscaler measures either the request rate or the CPU load; the CPU load also falls while a service waits
    /// for its database.
    #[setting(default = ScalingMetric::Requests, label = "Scale by")]
    pub metric: ScalingMetric,
    /// The autoscaler adds or removes processes to keep their CPU utilization near this value.
    #[setting(default = 0.5, range = between(0.01, 1.0), label = "Target processor load", step = 0.05, when = "metric.cpu")]
    pub target_cpu: f64,
    /// The autoscaler adds or removes processes so that each gets about this many requests per second.
    #[setting(default = 500.0, range = between(1.0, 1_000_000.0), label = "Target for each process", unit = "requests/s", when = "metric.requests")]
    pub target_per_s: f64,
    /// How often the autoscaler looks at the load.
    #[setting(default = 2_000.0, range = between(500.0, 600_000.0), label = "Look at the load every", system("EC2 Auto Scaling", 60_000))]
    pub interval_ms: f64,
    /// The autoscaler starts processes after this many checks in a row find the load too high.
    #[setting(default = 1, range = 1..=100, label = "Scale out after", unit = "looks", system("EC2 Auto Scaling", 3))]
    pub scale_out_rounds: u32,
    /// The autoscaler stops a process after this many checks in a row find the load low.
    #[setting(default = 3, range = 1..=100, label = "Scale in after", unit = "looks", system("EC2 Auto Scaling", 15))]
    pub scale_in_rounds: u32,
    /// A new machine needs this long until it takes requests.
    #[setting(default = 10_000.0, range = PAUSE_MS, label = "Time to boot")]
    pub boot_ms: f64,
}

/// A column that decides where a row is stored, in place of the row's own key.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ShardKeySection {
    /// How many values of the shard key are in use at one time; a date has only one.
    #[setting(default = 10, range = 1..=KEYS_MAX, label = "Values of the shard key")]
    pub values: u32,
    /// The skew of the shard key: at 0 all values have the same number of rows; at 1 the most common value has twice as
    /// many rows as the second.
    #[setting(default = 1.0, range = 0.0..=2.0, label = "Skew of the shard key", unit = "Zipf", step = 0.01)]
    pub zipf_theta: f64,
    /// The kinds of `workload.data` that have this shard key. Without any, all rows have it.
    pub data: Vec<String>,
}
