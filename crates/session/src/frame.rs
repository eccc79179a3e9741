//! What the interface needs to draw one moment, and what it needs to know once.
//!
//! Frames are plain values: the page never sees a node. All times are simulated
//! nanoseconds on the run's clock.
//!
//! **To add a field to frames.** Designs run on workers of their own (`crates/session/src/lanes`). A field of `ClusterFrame`
//! needs nothing more; any other that depends on the simulation is put together in `crates/session/src/lanes/merge.rs`.
//! Test: `crates/report/tests/suite/lanes.rs` compares whole frames.

pub use super::transaction_figures::TransactionFigures;
use faultline_engine::Touched;
use faultline_scenario::meaning::Meaning;
use serde::{Deserialize, Serialize};

/// Messages under way that one frame shows at most, per cluster.
pub const MESSAGES_SHOWN_MAX: usize = 160;
/// Narrator lines that are kept.
pub const NARRATION_MAX: usize = 400;

/// What does not change while a run runs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Layout {
    pub scenario_name: String,
    pub title: String,
    pub question: String,
    pub things_to_try: Vec<String>,
    pub seed: u64,
    pub end_ns: u64,
    pub zones: Vec<String>,
    /// Width of one point of the series.
    pub bucket_ns: u64,
    pub clusters: Vec<ClusterLayout>,
    pub price_sheet: String,
    /// Whether its scenario has a script, which another page shows.
    pub has_script: bool,
    /// Whether its scenario has regions, or a fault that names a zone.
    #[serde(default)]
    pub is_about_zones: bool,
    /// The regions with the indexes of their zones. Empty if a fault names a single zone, which a region would hide.
    #[serde(default)]
    pub regions: Vec<(String, Vec<u8>)>,
}

/// One cluster's nodes and fixed links.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClusterLayout {
    pub name: String,
    /// `sharded_sql`, `gossip_ring`, or `design` for a drawn one.
    pub kind: String,
    /// In a few words: `2 shards, 1 replica each, reads from primary`.
    pub summary: String,
    pub nodes: Vec<NodeLayout>,
    pub links: Vec<LinkLayout>,
    /// The boxes that it is drawn as when it is closed.
    pub parts: Vec<PartLayout>,
    /// The arrows as they are drawn, by places among the parts.
    pub wires: Vec<(u8, u8)>,
    /// For each wire, the kinds of data that it is for; empty if it names none.
    pub wire_data: Vec<String>,
    /// For each wire, what it does; none while it does not run, and in a counting service.
    pub wire_meanings: Vec<Option<Meaning>>,
    /// For each wire, the operations and the share that it is for; empty if those are all.
    #[serde(default)]
    pub wire_scopes: Vec<String>,
    /// The regions that parts stand in, each with the places of its parts.
    pub regions: Vec<(String, Vec<u8>)>,
    /// The most popular keys of its ring, each with its token in turns from the top.
    #[serde(default)]
    pub ring_keys: Vec<(String, f32)>,
}

/// One part of a design.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PartLayout {
    /// Unique in its cluster; faults name it by this.
    pub key: String,
    /// `users`, `database` …
    pub kind: String,
    /// What people read.
    pub name: String,
    pub nodes: Vec<u16>,
    /// Its middle on the board, where somebody put it.
    pub place: Option<(f32, f32)>,
    /// Whether it shows its nodes.
    pub is_open: bool,
    /// How many of its nodes only assist the others, and are not among those that people set: HTTP proxies, or a store for checkpoints.
    #[serde(default)]
    pub assistants: usize,
    /// Why no request or event gets to it although it is wired, in a sentence. Empty if it gets work.
    #[serde(default)]
    pub why_idle: String,
}

/// One node's fixed facts. Its place on the page is the page's business.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeLayout {
    /// Unique in its cluster; faults name it by this.
    pub name: String,
    /// What people call it: `Posts, copy 2`. See [`titles`](super::titles).
    pub title: String,
    /// The same within its part: `copy 2`.
    pub caption: String,
    /// Whether it stands where primaries stand. The page keeps this up to date.
    pub leads: bool,
    /// `client`, `query-proxy`, `shard-proxy`, `mysql`, `config`, `ring-node`.
    pub role: String,
    /// Whether it is a database server whose shard replicates by Raft.
    pub has_raft: bool,
    /// The faults of single nodes that have an effect on it, by their names in files.
    #[serde(default)]
    pub faults: Vec<String>,
    /// Whether it is a worker that adds events up.
    #[serde(default)]
    pub adds_up: bool,
    /// A few letters to write into it, at first; see [`ClusterFrame::labels`].
    pub label: String,
    pub zone: u8,
    /// The shard it belongs to, and which of its role there (0 is the first primary).
    pub shard: Option<u8>,
    pub ordinal: u16,
    /// Machine type and its price.
    pub machine_type: String,
    pub usd_per_hour: f64,
    /// Ring nodes: share of the keys whose first replica it is, 0 to 1.
    pub ownership: f32,
    /// Ring nodes: start angles of its tokens as fractions of the ring, with their lengths, at first; see
    /// [`ClusterFrame::arcs`].
    pub arcs: Vec<(f32, f32)>,
    /// The same of the ranges that it takes over while it joins, or gives away while it leaves.
    #[serde(default)]
    pub moving_arcs: Vec<(f32, f32)>,
}

/// What a fixed link is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkUse {
    Query,
    Replication,
    HealthCheck,
    Gossip,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct LinkLayout {
    pub from: u16,
    pub to: u16,
    pub use_for: LinkUse,
}

/// One moment of a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Frame {
    pub time_ns: u64,
    /// How far this future has been run; scrubbing goes from 0 to here.
    pub frontier_ns: u64,
    pub playing: bool,
    /// Where it is going as fast as it can, if it is.
    pub leads_to_ns: Option<u64>,
    pub finished: bool,
    /// Simulated seconds per real second that were asked for.
    pub speed: f64,
    /// Simulated seconds per real second that the last second reached.
    pub reached_speed: f64,
    pub trace_hash: u64,
    pub events: u64,
    pub clusters: Vec<ClusterFrame>,
    pub faults: Vec<FaultFrame>,
    pub branches: Vec<BranchFrame>,
    /// Lines that are new or otherwise since the last frame; all that are kept if `reset`.
    pub narration: Vec<Line>,
    /// Promises that were found broken since the last frame; all of them if `reset`.
    pub marks: Vec<MarkFrame>,
    /// The series, from bucket `series_from` on; the page keeps what came before.
    pub series_from: u32,
    /// Everything that the page keeps (narration, series) starts anew: the run was seeked or loaded.
    pub reset: bool,
    pub inspector: Option<Inspector>,
    pub bill: Option<Box<Bill>>,
}

/// One cluster at one moment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClusterFrame {
    pub figures: Figures,
    pub nodes: Vec<NodeFrame>,
    pub parts: Vec<PartFrame>,
    pub wires: Vec<WireFrame>,
    /// Up to [`MESSAGES_SHOWN_MAX`] of those under way; the same ones from frame to frame.
    pub messages: Vec<MessageFrame>,
    /// How many are under way in all.
    pub messages_under_way: u32,
    /// Messages that a cut or a loss stopped in the last moments.
    pub stops: Vec<StopFrame>,
    pub series: Vec<SeriesPoint>,
    pub trace_hash: u64,
    /// What every node is called from now on; nothing if the page knows it.
    pub labels: Vec<String>,
    /// The partitions of the log of a counting service; nothing without one.
    pub partitions: Vec<PartitionFrame>,
    /// The arcs of every node of a ring from now on ([`NodeLayout::arcs`]); nothing if the page knows them.
    pub arcs: Vec<Vec<(f32, f32)>>,
    /// The same for [`NodeLayout::moving_arcs`].
    #[serde(default)]
    pub moving_arcs: Vec<Vec<(f32, f32)>>,
}

/// How a part or a node is doing. The picture has a look for each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Condition {
    #[default]
    Calm,
    /// Users whose requests fail.
    Failing,
    /// It has more work than it can do.
    Full,
    /// Its requests wait for another part.
    Waiting,
    /// It turns requests away.
    Refusing,
    /// It is dead or killed; of a part, some of its nodes are.
    Down,
    CutOff,
    /// It is paused, or a fault slows it.
    Stalled,
    /// It starts, warms up or catches up.
    Recovering,
}

/// One part at one moment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PartFrame {
    /// See [`PartLayout::key`]. A draft has other parts than its run.
    pub key: String,
    pub condition: Condition,
    /// Whether users feel its trouble, or it does no work at all.
    pub is_grave: bool,
    /// Whether the requests that fail now are put down to it.
    pub is_cause: bool,
    /// Its state in one short line.
    pub words: String,
    /// Utilisation of its busiest node, 0 to 1.
    pub load: f32,
    /// How full the resource is that its words name, 0 to 1. None if they name none.
    #[serde(default)]
    pub bar: Option<f32>,
    /// Requests or events that have piled up for it; zero while they are merely on their way.
    pub waiting: u32,
}

/// One wire at one moment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WireFrame {
    /// The keys of the caller and of the part that it calls.
    pub from: String,
    pub to: String,
    /// Requests or events, averaged over a second.
    pub per_second: f32,
    /// Whether it leads to the cause of the failures.
    pub is_troubled: bool,
}

/// The answers to four questions about a design: does it answer, is it right, is it fast, what does it cost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Answers {
    /// The share of the requests that ended which got an answer; none if none ended.
    pub answered: Option<f64>,
    /// Confirmed writes that are gone, or confirmed views that nothing holds any more.
    pub lost: u64,
    pub stale_reads: u64,
    /// Of reads or writes, whichever are slower; none if nothing was answered.
    pub p99_ms: Option<f64>,
    pub usd_per_month: f64,
}

/// The figures above a cluster. Rates are over the last simulated second.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Figures {
    pub answers: Answers,
    /// The same just before the faults that act now began, or before the last one.
    pub before_fault: Option<Answers>,
    pub invoked: u64,
    pub ok: u64,
    pub failed: u64,
    pub unknown: u64,
    /// Of the failed operations, those that were rejected on purpose.
    pub rejected: u64,
    /// Failed and unknown by cause, most frequent first.
    pub causes: Vec<(String, u64)>,
    /// When the run is over: the root cause of most failures, and what to try against it.
    pub root_cause: Option<(String, String)>,
    pub throughput_per_second: f64,
    /// What the users send, as their wires show it.
    #[serde(default)]
    pub sent_per_second: f32,
    /// [`unanswered`](Self::unanswered) as the story counts it: until the end of the last bucket.
    #[serde(default)]
    pub unanswered_as_told: u64,
    pub goodput_per_second: f64,
    pub read_latency_ms_p50: f64,
    pub read_latency_ms_p99: f64,
    pub write_latency_ms_p50: f64,
    pub write_latency_ms_p99: f64,
    pub stale_reads: u64,
    pub lost_acknowledged_writes: u64,
    /// Which rows the two figures before this one speak of.
    pub checked: Checked,
    /// None of a run without transactions.
    pub transactions: Option<TransactionFigures>,
    /// Of the lost writes, those that somebody replaced without having seen them.
    pub overwritten_unseen: u64,
    /// Of the unknown operations, those that were still under way when the run ended.
    pub cut_short: u64,
    /// Acknowledged writes that wait in event logs; none without a log.
    pub writes_waiting: Option<u64>,
    /// What to try against the cause that has lost most writes.
    pub loss_advice: Option<String>,
    /// None without derived copies.
    pub copies: Option<super::copy_figures::CopyFigures>,
    /// Whether more of them wait than are merely on their way.
    pub has_backlog: bool,
    /// Largest lag of a replica in ms; none where there are no replicas of that kind.
    pub replication_lag_ms: Option<f64>,
    /// Where reads follow writes: the delay in ms from which on 99.9 % of them see the write, and the share that
    /// does after the first of the listed delays, which is given with it.
    pub visible_after_ms: Option<f64>,
    pub visible_at: Option<(f64, f64)>,
    /// Of a counting service; none without one.
    pub service: Option<ServiceFigures>,
    /// Its lost, waiting and twice counted views.
    pub views: Option<super::view_figures::ViewFigures>,
    pub usd_per_hour: f64,
    pub usd_per_month: f64,
    /// What faults and spikes have added to the cost of this run, if that is worth a word. The other costs are those of the stated load.
    #[serde(default)]
    pub usd_added_by_faults: Option<f64>,
    /// Of it, what is paid whether or not anything is used.
    pub standing_usd_per_month: f64,
    pub usd_per_million_operations: Option<f64>,
}

/// The figures of a counting service, since the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ServiceFigures {
    /// Views whose viewers were told that they are taken.
    pub views_taken: u64,
    pub views_counted: u64,
    /// Taken and not counted: on their way, or lost.
    pub views_missing: u64,
    /// The missing views that are too late to be still on their way.
    pub views_overdue: u64,
    pub views_counted_twice: u64,
    pub dead_letters: u64,
    /// Views in the log that no worker has counted yet.
    pub log_lag: u64,
    /// Median and p99 from when a view happened to when a reader shows it; none where no view was followed so far.
    pub shown_after_ms: Option<(f64, f64)>,
}

/// A partition of the log.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct PartitionFrame {
    /// The broker that leads it, and the worker that has it.
    pub leader: Option<u16>,
    pub worker: Option<u16>,
    /// Views written for good, those of them that are not counted yet, and those that are in no checkpoint yet.
    pub end: u64,
    pub lag: u64,
    pub at_risk: u64,
}

/// What a clock-like arc round a node stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ArcKind {
    /// Missed health checks, of the threshold.
    HealthCheck,
    /// Suspicion by its neighbours, of what convicts it.
    Suspicion,
    /// Time since a worker's last checkpoint, of the time between two.
    Checkpoint,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct NodeFrame {
    pub condition: Condition,
    /// Whether the requests that fail now are put down to it.
    pub is_cause: bool,
    pub up: bool,
    /// Not crashed: its power was taken away, to fence it.
    pub switched_off: bool,
    /// It runs and serves nobody: it goes through its logs, or takes a copy.
    pub recovers: bool,
    pub paused: bool,
    /// Machine or disk slowed by a fault.
    pub slow: bool,
    /// Clock offset by skew, in ns.
    pub clock_offset_ns: i64,
    /// Jobs that wait for a core; of a worker: rows that wait to be written, in memory and on disk.
    pub queue: u32,
    pub queue_limit: u32,
    /// Utilisation of its cores over the last moments, 0 to 1.
    pub load: f32,
    /// What it is now, in a few words: `primary, epoch 4`, `replica, 12 ms behind`.
    pub state: String,
    /// A primary that takes writes, or the leader of the configuration service.
    pub primary: bool,
    /// Another node of its shard takes writes too.
    pub conflict: bool,
    pub arc: Option<(f32, ArcKind)>,
    /// Ring nodes: whom it believes dead, the first 64.
    pub believes_dead: Vec<u16>,
    /// Services: the fencing token of a lock that it has taken, and whether the lease is over.
    #[serde(default)]
    pub lease: Option<(u64, bool)>,
    /// Clients: the requests that have ended in about the last second, and those of them that failed.
    pub requests_ended: u32,
    pub requests_failed: u32,
}

/// What a message is, for the picture.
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

/// One bucket of the series.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SeriesPoint {
    /// Invoked, per second.
    pub throughput: f32,
    /// Succeeded, per second.
    pub goodput: f32,
    /// Failed or unknown, per second.
    pub errors: f32,
    /// Of those: rejected on purpose, per second.
    pub rejected: f32,
    /// NaN where there was none.
    pub read_ms_p50: f32,
    pub read_ms_p99: f32,
    pub write_ms_p50: f32,
    pub write_ms_p99: f32,
    /// Per second.
    pub stale_reads: f32,
    /// Acknowledged writes found lost in this bucket.
    pub lost_writes: f32,
    /// Largest; NaN where there are no replicas of that kind.
    pub lag_ms: f32,
    /// Views in the log that are not counted yet, and views taken that are not in the database, at the end of the
    /// bucket; NaN without a counting service.
    pub log_lag: f32,
    pub views_missing: f32,
    /// Views that are known to be lost, overdue and waiting, or counted twice at the end of the bucket; zero without a
    /// counting service.
    pub views_lost: f32,
    pub views_waiting: f32,
    pub views_counted_twice: f32,
    pub usd_per_hour: f32,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FaultFrame {
    pub number: u32,
    /// Its name in scenario files: `partition`, `crash` …
    pub name: String,
    pub label: String,
    pub begin_ns: u64,
    /// When it was lifted or will be by schedule.
    pub end_ns: Option<u64>,
    pub active: bool,
    /// Per cluster, what it touched so far.
    pub touched: Vec<FaultTouch>,
    /// The nodes it acts on, per cluster.
    pub nodes: Vec<Vec<u16>>,
    /// For cuts: the group of each node, per cluster (255: none).
    pub groups: Vec<Vec<u8>>,
    /// A cut that is open the other way.
    pub one_way: bool,
    /// Whether it names a zone or a region.
    #[serde(default)]
    pub is_about_zones: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FaultTouch {
    pub messages: Touched,
    /// What happened to operations while it lasted: those that failed or whose outcome is unknown, acknowledged writes that
    /// are lost, and reads that got something old.
    pub operations: u64,
    /// Of those operations, the ones that were rejected on purpose.
    pub rejected: u64,
    pub lost_writes: u64,
    pub stale_reads: u64,
    /// How many times as long as before the slowest hundredth took in its worst second; 0 if that is not worth a word.
    pub slower: f32,
}

/// One future.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BranchFrame {
    pub id: u32,
    pub parent: Option<u32>,
    pub forked_at_ns: u64,
    pub frontier_ns: u64,
    pub current: bool,
    /// Its first own command in words, or `as it was`.
    pub label: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Severity {
    Plain,
    /// Something is well again.
    Good,
    /// Worth watching.
    Warning,
    /// Something promised was broken.
    Violation,
}

/// One sentence of the narrator. A later one with the same number takes its place.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Line {
    pub number: u32,
    pub at_ns: u64,
    /// The cluster it is about; none if it is about all.
    pub cluster: Option<u8>,
    pub severity: Severity,
    /// Plain text; `**` marks what stands out.
    pub text: String,
    /// What shows why it came about, if anything does.
    pub evidence: Option<Evidence>,
}

/// By what can be seen why something happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Evidence {
    /// A broken promise, by when it was found.
    Mark { at_ns: u64 },
    /// What these nodes heard and said, and did not hear; operations aside.
    Messages { nodes: Vec<u16> },
    /// Copies of what was written that these nodes sent, and what was answered.
    Copies { nodes: Vec<u16> },
    /// Requests that failed.
    Failures,
    /// What became of the views of a counting service.
    Views,
}

/// That something was found which should not be: when, and in which cluster. The evidence can be [asked
/// for](super::question::Sight::Mark).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MarkFrame {
    pub at_ns: u64,
    pub cluster: u8,
    /// Whether the design had promised that it does not happen. Of old data from a cache, nobody had.
    pub is_promised: bool,
}

/// What a cluster costs, would need and asks for.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Bill {
    pub cluster: u8,
    /// What matters of it, in a sentence or two.
    pub sentence: String,
    /// What each design of the run costs, to be compared.
    pub bars: Vec<CostBar>,
    pub tables: Vec<BillTable>,
    /// That it is billed by.
    pub prices: Vec<PriceLine>,
}

/// What a design costs, part by part.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CostBar {
    pub name: String,
    /// A month.
    pub usd: String,
    /// Each part, and how much of the dearest design it costs: 0 to 1.
    pub parts: Vec<(String, f32)>,
}

/// One table of a bill. The first cell of a row says what it is.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BillTable {
    pub title: String,
    /// None where every row says it itself.
    pub head: Vec<String>,
    pub rows: Vec<Vec<String>>,
    pub note: String,
    /// What it takes for granted: the same for every cluster.
    pub assumes: String,
}

/// One item of the price sheet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PriceLine {
    pub item: String,
    /// No more digits than matter.
    pub usd: String,
    pub unit: String,
    /// Whether it was read, recalled, computed or set.
    pub origin: String,
}

/// What a node is and believes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Inspector {
    pub cluster: u8,
    pub node: u16,
    /// Term and description, in reading order.
    pub facts: Vec<(String, String)>,
}

impl NodeFrame {
    /// How far its clock is off, in words, if that is worth a word.
    pub fn skew(&self) -> Option<String> {
        let ms = self.clock_offset_ns as f64 / 1e6;
        (ms.abs() >= 50.0)
            .then(|| if ms.abs() < 1e3 { format!("{ms:+.0} ms") } else { format!("{:+.1} s", ms / 1e3) })
    }
}

impl Figures {
    /// Operations that failed or got no answer in time. A rejection is an answer.
    pub fn unanswered(&self) -> u64 {
        self.failed + self.unknown - self.cut_short - self.rejected
    }
}

/// Checkers judge only rows with one source of truth.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Checked {
    #[default]
    All,
    Part,
    Nothing,
}
