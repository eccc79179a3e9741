//! The numbers above the picture of a design.

use super::TransactionFigures;
pub use faultline_cluster::deliveries::DeliveryFigures;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// A design's four headline metrics: availability, correctness, latency and cost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Answers {
    /// The share of completed requests that got an answer. `None` if no request has completed.
    pub answered: Option<f64>,
    /// Number of acknowledged writes and video views that were lost.
    pub lost: u64,
    pub stale_reads: u64,
    /// The p99 latency of reads or of writes, whichever is higher, in milliseconds. `None` if no request was
    /// answered.
    pub p99_ms: Option<f64>,
    pub usd_per_month: f64,
}

/// The metrics that the page shows above a cluster. Rates cover the last simulated second.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Figures {
    pub answers: Answers,
    /// The headline metrics just before the active faults began, or else before the most recent fault.
    pub before_fault: Option<Answers>,
    pub invoked: u64,
    pub ok: u64,
    pub failed: u64,
    pub unknown: u64,
    /// Number of failed operations that were deliberately rejected.
    pub rejected: u64,
    /// Numbers of failed and unknown operations for each cause, most frequent first.
    pub causes: Vec<(String, u64)>,
    /// Advice against the root cause of most failures. `None` until the run is over, or without failures.
    pub failure_advice: Option<String>,
    pub throughput_per_second: f64,
    /// Requests per second that the users send, as shown on their wires.
    #[serde(default)]
    pub sent_per_second: f32,
    /// The number of [`unanswered`](Self::unanswered) operations up to the end of the last complete time
    /// bucket. The narration uses this count.
    #[serde(default)]
    pub unanswered_as_told: u64,
    pub goodput_per_second: f64,
    pub read_latency_ms_p50: f64,
    pub read_latency_ms_p99: f64,
    pub write_latency_ms_p50: f64,
    pub write_latency_ms_p99: f64,
    pub stale_reads: u64,
    pub lost_acknowledged_writes: u64,
    /// Whether the counts of stale reads and lost writes cover all rows, some or none.
    pub checked: Checked,
    /// Statistics on transactions. `None` for a run without transactions.
    pub transactions: Option<TransactionFigures>,
    /// Number of the `unknown` operations that were still in flight when the run ended, and get an answer later.
    pub cut_short: u64,
    /// Number of acknowledged writes that are in transit to their store. `None` if there are none and the
    /// design has no log.
    pub writes_waiting: Option<u64>,
    /// Advice against the worst harm to writes: that they are lost, wrong or waiting. `None` until the run is over.
    pub loss_advice: Option<String>,
    /// Advice against stale reads. `None` until the run is over.
    pub stale_advice: Option<String>,
    /// Statistics on derived copies of the data, such as search indexes. `None` if the design has none.
    pub copies: Option<crate::copy_figures::CopyFigures>,
    /// Statistics on the messages that gateways push. `None` if the design has none.
    pub delivery: Option<DeliveryFigures>,
    /// `None` if the scenario has no rules.
    pub rules: Option<crate::rule_figures::Rules>,
    /// Whether a log or a queue holds more events than are normally in transit.
    pub has_backlog: bool,
    /// The largest replication lag in milliseconds. `None` if there are no replicas whose lag is measured.
    pub replication_lag_ms: Option<f64>,
    /// For a workload with probe reads: the delay in milliseconds after which 99.9 % of reads see a write
    /// (t-visibility). `visible_at` has the first listed probe delay, and the share of reads that see the
    /// write after it.
    pub visible_after_ms: Option<f64>,
    pub visible_at: Option<(f64, f64)>,
    /// Statistics of the service that counts video views. `None` if the design has none.
    pub service: Option<ServiceFigures>,
    /// The numbers of video views that the counting service has lost, delayed or counted twice.
    pub views: Option<crate::view_figures::ViewFigures>,
    pub usd_per_hour: f64,
    pub usd_per_month: f64,
    /// The cost in USD that faults and spikes have added to this run, or `None` if it is negligible. The
    /// other costs assume the stated load.
    #[serde(default)]
    pub usd_added_by_faults: Option<f64>,
    /// Whether the costs cover the whole run including its faults, because the run has batch jobs or an early
    /// fault.
    #[serde(default)]
    pub is_cost_with_faults: bool,
    /// The fixed part of the monthly cost in USD, which is paid regardless of usage.
    pub standing_usd_per_month: f64,
    pub usd_per_million_operations: Option<f64>,
}

/// Statistics of the service that counts video views, since the start of the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ServiceFigures {
    /// Number of video views that were acknowledged to their viewers.
    pub views_taken: u64,
    pub views_counted: u64,
    /// Number of acknowledged video views that are not counted yet, whether in transit or lost.
    pub views_missing: u64,
    /// Number of uncounted video views that should have been counted by now.
    pub views_overdue: u64,
    pub views_counted_twice: u64,
    pub dead_letters: u64,
    /// Number of video views in the log that no worker has counted yet.
    pub log_lag: u64,
    /// The p50 and p99 delay from a video view until queries include it, in milliseconds. `None` until a
    /// sampled view has appeared.
    pub shown_after_ms: Option<(f64, f64)>,
}

impl Figures {
    /// Returns the number of operations that failed or got no answer in time. A rejection is an answer.
    pub fn unanswered(&self) -> u64 {
        self.failed + self.unknown - self.cut_short - self.rejected
    }
}

/// Whether the consistency checkers cover all, some or none of a design's rows. They cover only rows with a
/// single source of truth.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Checked {
    #[default]
    All,
    Part,
    Nothing,
    /// A ring has got a kind of write that they do not follow.
    NotAllWrites,
    /// An operator's statement has overwritten rows.
    NotOperatorWrites,
}

impl Checked {
    /// Returns the sentence that limits a verdict, with a space before it. It is empty if everything was checked.
    pub fn reservation(self) -> String {
        match self {
            Checked::All => String::new(),
            Checked::Part | Checked::Nothing => text!("ending.unchecked", is_part = self == Checked::Part),
            Checked::NotOperatorWrites => text!("ending.unchecked-operator").to_string(),
            Checked::NotAllWrites => text!("ending.unchecked-writes").to_string(),
        }
    }
}
