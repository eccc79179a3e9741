//! The data that the page draws: a frame for each moment, and a layout that is sent once.
//!
//! Frames are plain values: the page never sees a node. All times are simulated nanoseconds on the run's
//! clock.

mod costs;
mod figures;
mod fixed;

pub use crate::transaction_figures::TransactionFigures;
pub use costs::{Bill, BillTable, CostBar, PriceLine};
pub use figures::{Answers, Checked, DeliveryFigures, Figures, ServiceFigures};
pub use fixed::{ClusterLayout, Layout, LinkLayout, LinkUse, NodeLayout, PartLayout};

use faultline_engine::Touched;
use serde::{Deserialize, Serialize};

/// Maximum number of in-flight messages that a frame shows for each cluster.
pub const MESSAGES_SHOWN_MAX: usize = 160;
/// Maximum number of lines of a run's narration that are kept.
pub const NARRATION_MAX: usize = 400;

/// A snapshot of one cluster for the page.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClusterFrame {
    pub figures: Figures,
    pub nodes: Vec<NodeFrame>,
    pub parts: Vec<PartFrame>,
    pub wires: Vec<WireFrame>,
    /// A sample of up to [`MESSAGES_SHOWN_MAX`] in-flight messages. A sampled message stays in the sample
    /// from frame to frame.
    pub messages: Vec<MessageFrame>,
    /// The total number of messages in flight.
    pub messages_under_way: u32,
    /// Messages that a network cut or packet loss has recently stopped.
    pub stops: Vec<StopFrame>,
    pub series: Vec<SeriesPoint>,
    pub trace_hash: u64,
    /// The new [label](NodeLayout::label) of every node. Empty if the labels have not changed.
    pub labels: Vec<String>,
    /// The partitions of a counting service's log. Empty without a counting service.
    pub partitions: Vec<PartitionFrame>,
    /// The new token ranges of every ring node ([`NodeLayout::arcs`]). Empty if they have not changed.
    pub arcs: Vec<Vec<(f32, f32)>>,
    /// The token ranges that each ring node is taking over or giving away ([`NodeLayout::moving_arcs`]).
    /// Empty if they have not changed.
    #[serde(default)]
    pub moving_arcs: Vec<Vec<(f32, f32)>>,
}

/// The health of a part or a node. The diagram draws each state differently.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Condition {
    #[default]
    Calm,
    /// The part consists of users whose requests fail.
    Failing,
    /// The part or node is saturated.
    Full,
    /// The part or node waits for another part.
    Waiting,
    /// The part or node refuses requests.
    Refusing,
    /// The node has crashed or was killed. A part is down if some of its nodes are.
    Down,
    CutOff,
    /// The part or node is paused, or slowed by a fault.
    Stalled,
    /// The part or node is starting, warming up or catching up.
    Recovering,
}

/// A snapshot of one part of a design for the page.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PartFrame {
    /// The part's [key](PartLayout::key). Parts are matched by key, because the drawing being edited can have
    /// other parts than the running design.
    pub key: String,
    pub condition: Condition,
    /// Whether the part's trouble is severe: users notice it, or the part does no work at all.
    pub is_grave: bool,
    /// Whether the part is the root cause of the current failures.
    pub is_cause: bool,
    /// The part's status, in one short line.
    pub words: String,
    /// Utilization of the resource that the status line names, from 0 to 1. `None` if the line names no
    /// resource.
    #[serde(default)]
    pub bar: Option<f32>,
    /// Number of requests or events queued for the part. Zero while the number is no more than is normally in
    /// transit.
    pub waiting: u32,
}

/// A snapshot of one wire of a design for the page.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WireFrame {
    /// The keys of the caller and of the part that it calls.
    pub from: String,
    pub to: String,
    /// Requests or events per second on the wire, averaged over the last second.
    pub per_second: f32,
    /// Whether the wire leads to the root cause of the failures, or to a part that the root cause overloads.
    pub is_troubled: bool,
}

/// A snapshot of one partition of a counting service's log.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct PartitionFrame {
    /// The node id of the partition's leading broker.
    pub leader: Option<u16>,
    /// The number of uncounted video views.
    pub lag: u64,
}

/// The meaning of the progress arc that is drawn around a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ArcKind {
    /// The node's missed health checks, as a share of the failure threshold.
    HealthCheck,
    /// The neighbours' suspicion of the node, as a share of the level at which they declare it dead.
    Suspicion,
    /// The time since a worker's last checkpoint, as a share of the checkpoint interval.
    Checkpoint,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct NodeFrame {
    pub condition: Condition,
    /// Whether the node is the root cause of the current failures.
    pub is_cause: bool,
    pub up: bool,
    /// Whether an autoscaler keeps the node out of service.
    #[serde(default)]
    pub stands_by: bool,
    pub paused: bool,
    /// Whether a fault slows the node's machine or disk.
    pub slow: bool,
    /// The error of the node's wall clock, in nanoseconds.
    pub clock_offset_ns: i64,
    /// Number of jobs that wait for a core. For a worker of the counting service, the number of rows that
    /// wait to be written, in memory and on disk.
    pub queue: u32,
    pub queue_limit: u32,
    /// The node's CPU utilization over the last time bucket, from 0 to 1.
    pub load: f32,
    /// The node's status in a few words, such as `primary, generation 4` or `replica, 12 ms behind`.
    pub state: String,
    /// A label for the resource that [saturates](Condition::Full) the node. `None` if the node is not
    /// saturated, or the resource is the CPU.
    #[serde(default)]
    pub bottleneck: Option<String>,
    /// Whether the node is a primary that accepts writes, or the leader of the configuration service.
    pub primary: bool,
    /// Whether the node is in a split brain: another node of its shard also accepts writes.
    pub conflict: bool,
    pub arc: Option<(f32, ArcKind)>,
    /// For a ring node, the first 64 peers that it believes dead.
    pub believes_dead: Vec<u16>,
    /// For a service that holds a lock, the fencing token and whether the lease has expired.
    #[serde(default)]
    pub lease: Option<(u64, bool)>,
    /// For a client, the numbers of requests that ended and that failed in about the last second.
    pub requests_ended: u32,
    pub requests_failed: u32,
}

/// The category of a message, which decides how the picture draws it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MessageUse {
    Request,
    Reply,
    Replication,
    Gossip,
    Control,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct MessageFrame {
    pub from: u16,
    pub to: u16,
    pub sent_ns: u64,
    pub arrives_ns: u64,
    pub use_for: MessageUse,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct StopFrame {
    pub from: u16,
    pub to: u16,
    pub at_ns: u64,
}

/// One point of a cluster's time series, covering one time bucket.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SeriesPoint {
    /// Operations started per second.
    pub throughput: f32,
    /// Successful operations per second.
    pub goodput: f32,
    /// Operations per second that failed or have an unknown outcome.
    pub errors: f32,
    /// Deliberately rejected operations per second. They are included in `errors`.
    pub rejected: f32,
    /// Latency percentiles in milliseconds. NaN if the bucket had no such operation.
    pub read_ms_p50: f32,
    pub read_ms_p99: f32,
    pub write_ms_p50: f32,
    pub write_ms_p99: f32,
    /// Stale reads per second.
    pub stale_reads: f32,
    /// Acknowledged writes found lost in this bucket.
    pub lost_writes: f32,
    /// The largest replication lag in milliseconds. NaN if there are no replicas whose lag is measured.
    pub lag_ms: f32,
    /// At the end of the time bucket: the number of uncounted video views in the log, and of acknowledged
    /// views that are not in the database. NaN without a counting service.
    pub log_lag: f32,
    pub views_missing: f32,
    /// Numbers of video views that are known to be lost, overdue and waiting, or counted twice at the end of
    /// the time bucket. Zero without a counting service.
    pub views_lost: f32,
    pub views_waiting: f32,
    pub views_counted_twice: f32,
    pub usd_per_hour: f32,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FaultFrame {
    pub number: u32,
    /// The fault's name in scenario files, such as `partition` or `crash`.
    pub name: String,
    pub label: String,
    pub begin_ns: u64,
    /// When the fault was lifted, or is scheduled to be. `None` if it has no end yet.
    pub end_ns: Option<u64>,
    pub active: bool,
    /// How long it still needs to copy or rewrite tables, in words. The fault `skip_ahead` ends that.
    #[serde(default)]
    pub time_left: Option<String>,
    /// The fault's impact so far on each cluster.
    pub touched: Vec<FaultTouch>,
    /// The nodes that the fault affects, for each cluster.
    pub nodes: Vec<Vec<u16>>,
    /// For a network cut, each node's side of the cut, for each cluster. 255 means neither side.
    pub groups: Vec<Vec<u8>>,
    /// Whether the fault is a network cut in one direction only.
    pub one_way: bool,
    /// Whether the fault selects a zone or a region.
    #[serde(default)]
    pub is_about_zones: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FaultTouch {
    pub messages: Touched,
    /// Number of operations that failed or had an unknown outcome during the fault. `lost_writes` and
    /// `stale_reads` cover the same period.
    pub operations: u64,
    /// Number of the failed operations that were deliberately rejected.
    pub rejected: u64,
    pub lost_writes: u64,
    pub stale_reads: u64,
    /// The factor by which p99 latency rose in the fault's worst second. 0 if the rise is too small to
    /// report.
    pub slower: f32,
}

/// Describes one branch of a run's timeline for the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BranchFrame {
    pub id: u32,
    pub parent: Option<u32>,
    pub forked_at_ns: u64,
    pub frontier_ns: u64,
    pub current: bool,
    /// The timeline branch's label: a description of the first command after the fork, or `as it was` if
    /// there is none.
    pub label: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Severity {
    Plain,
    /// The narration line reports a recovery.
    Good,
    /// The narration line reports trouble that violates no guarantee.
    Warning,
    /// The narration line reports a violated guarantee.
    Violation,
}

/// One line of a run's narration. A later line with the same number replaces it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Line {
    pub number: u32,
    pub at_ns: u64,
    /// Index of the cluster that the line is about. `None` if it is about all clusters.
    pub cluster: Option<u8>,
    pub severity: Severity,
    /// The line's text. `**` marks emphasis.
    pub text: String,
    /// The evidence that shows why the reported event happened, if there is any.
    pub evidence: Option<Evidence>,
    /// The number of lost writes that this narration line reports. Zero once a later line includes them in
    /// its count.
    #[serde(default)]
    pub lost_writes: Option<u64>,
}

/// A reference to the evidence that explains a line of a run's narration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Evidence {
    /// The evidence is the consistency violation that was found at this time.
    Mark { at_ns: u64 },
    /// The evidence is the control messages that these nodes sent, received or missed.
    Messages { nodes: Vec<u16> },
    /// The evidence is the replication messages that these nodes sent, and the replies.
    Copies { nodes: Vec<u16> },
    /// The evidence is the requests that failed.
    Failures,
    /// The evidence is a counting service's tally of video views by outcome, such as lost or counted twice.
    Views,
}

/// Marks the time and the cluster at which a checker found a violation. The page can [request the
/// evidence](faultline_driver::question::Sight::Mark).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MarkFrame {
    pub at_ns: u64,
    pub cluster: u8,
    /// Whether the violation breaks a guarantee of the design. A stale read from a cache does not.
    pub is_promised: bool,
}

/// The state and the beliefs of one node, as the inspector shows them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Inspector {
    pub cluster: u8,
    pub node: u16,
    /// The label and the value of each fact, in display order.
    pub facts: Vec<(String, String)>,
}

impl NodeFrame {
    /// Formats the node's clock skew. `None` if the skew is below 50 ms.
    pub fn skew(&self) -> Option<String> {
        let ms = self.clock_offset_ns as f64 / 1e6;
        (ms.abs() >= 50.0)
            .then(|| if ms.abs() < 1e3 { format!("{ms:+.0} ms") } else { format!("{:+.1} s", ms / 1e3) })
    }
}
