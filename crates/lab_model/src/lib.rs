//! The data model of the programming labs: workloads, fault schedules, and the state of the search for a counterexample.
//!
//! This crate runs no programs, so the page can link it without the interpreter. A [`Check`] issues [`Task`]s, which
//! `faultline_lab` executes on threads or in web workers.

mod check;
mod crash_points;
pub mod figure;
mod finding;
mod intervention;
mod schedule;
mod search;
mod workload;

pub use check::{Check, Order, Outcome, Report, TASK_SECONDS_MAX, Task, Verdict};
pub use finding::{Finding, Line, Message, NodeState, Operation, Subject};
pub use intervention::Intervention;
pub use schedule::{Action, FaultKind, Load, MessageFault, Move, Schedule};
pub use search::{Done, Job, KINDS_MAX, Kinds};
pub use workload::{KEYS_MAX, Request, Workload};

use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// Maximum number of nodes in a lab's cluster.
pub const NODES_MAX: u16 = 25;
/// Maximum size of a program's source, in bytes.
pub const SOURCE_BYTES_MAX: usize = 256 << 10;
/// One millisecond in nanoseconds, the time unit of schedules.
pub const MS: u64 = 1_000_000;
/// The node name of the linearizable key-value store, as in Maelstrom.
pub const STORE: &str = "lin-kv";
/// The delay of the links to the store, in ms. The store is slow, so programs that call it on every request miss the
/// latency goal.
pub const STORE_MS: u32 = 50;

/// A program and the configuration for checking it: workload, cluster size, allowed faults and search budget.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Lab {
    pub source: String,
    pub workload: Workload,
    pub nodes: u16,
    pub faults: Vec<FaultKind>,
    pub seed: u64,
    /// The number of schedules that a search tries.
    pub schedules: u32,
    /// The delay of every node-to-node link. If `None`, each link draws its own delay from 1 to 5 ms.
    pub link_ms: Option<u32>,
    /// Whether the nodes can call the [`STORE`], which never fails.
    pub has_store: bool,
    /// Whether some runs end with one node permanently down, to test that the remaining nodes stay available.
    pub has_outage: bool,
    /// Performance goals: an exclusive upper bound for each metric, measured under steady load.
    pub goals: Vec<(Figure, f64)>,
}

/// A performance metric of a run under steady load.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, strum_macros::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Figure {
    MessagesPerOperation,
    /// The 90th percentile of reply latency, in ms.
    P90ReplyMs,
    /// The median time until all nodes have a broadcast message, in ms.
    MedianMs,
    /// The longest time until all nodes have a broadcast message, in ms.
    MaxMs,
}

impl Figure {
    pub const ALL: [Figure; 4] =
        [Figure::MessagesPerOperation, Figure::P90ReplyMs, Figure::MedianMs, Figure::MaxMs];

    /// Returns the kind of load under which this metric is measured.
    pub fn load(self) -> Load {
        if matches!(self, Figure::MedianMs | Figure::MaxMs) { Load::Probed } else { Load::Plain }
    }

    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Formats measured metrics as a sentence with a leading space. Returns an empty string if there are none.
    pub fn all_written(figures: &[(Figure, f64)]) -> String {
        let all = Vec::from_iter(figures.iter().map(|(figure, value)| figure.written(*value)));
        if all.is_empty() { String::new() } else { text!("lab.figures", figures = all.join("; ")) }
    }

    /// Formats a value of this metric with its unit and description.
    pub fn written(self, value: f64) -> String {
        let (count, ms) =
            (faultline_texts::localised(((value * 100.0).round() / 100.0).to_string()), value.round());
        match self {
            Figure::MessagesPerOperation => text!("lab.figure.messages", count),
            Figure::P90ReplyMs => text!("lab.figure.reply", ms),
            Figure::MedianMs => text!("lab.figure.median", ms),
            Figure::MaxMs => text!("lab.figure.max", ms),
        }
    }
}

impl Lab {
    /// Creates a lab with all fault kinds and the workload's default budget. Fails if the node count or the program's
    /// size is out of range.
    pub fn new(source: &str, workload: Workload, nodes: u16) -> Result<Lab, String> {
        if !(1..=NODES_MAX).contains(&nodes) {
            return Err(text!("lab.refusal.nodes", nodes, most = NODES_MAX));
        }
        let lab = Lab {
            source: String::new(),
            workload,
            nodes,
            faults: FaultKind::ALL.to_vec(),
            seed: 1,
            schedules: workload.schedules(),
            link_ms: None,
            has_store: false,
            // Without an outage, a hard-coded leader would pass.
            has_outage: workload == Workload::Election && nodes > 2,
            goals: Vec::new(),
        };
        lab.with_source(source)
    }

    /// Returns a copy of this lab with another program. Fails if `source` exceeds [`SOURCE_BYTES_MAX`].
    pub fn with_source(&self, source: &str) -> Result<Lab, String> {
        if source.len() > SOURCE_BYTES_MAX {
            let size = source.len().div_ceil(1024);
            return Err(text!("lab.refusal.size", size, most = SOURCE_BYTES_MAX >> 10));
        }
        Ok(Lab { source: source.to_string(), ..self.clone() })
    }

    /// Returns the configured delay of the link between two processes, or `None` if the delay is drawn from 1 to 5 ms.
    pub fn delay_ms(&self, one: u16, other: u16) -> Option<u32> {
        match one.max(other) {
            node if node < self.nodes => self.link_ms,
            last => (Some(last) == self.store()).then_some(STORE_MS),
        }
    }

    /// Returns the id of the single process that simulates all clients. The id follows those of the nodes.
    pub fn clients(&self) -> u16 {
        self.nodes
    }

    /// Returns the process id of the store, if the lab has one. The store is the last process.
    pub fn store(&self) -> Option<u16> {
        self.has_store.then_some(self.nodes + 1)
    }

    /// Returns the name of a node or of the store.
    pub fn name(&self, process: u16) -> String {
        if Some(process) == self.store() { STORE.to_string() } else { format!("n{process}") }
    }
}
