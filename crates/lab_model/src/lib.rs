//! What is asked of a node's program, the schedules that it is tried on, and the state of that search.
//!
//! Nothing here runs a program. A [`Check`] hands out [`Task`]s, and `faultline_lab` works on them, on threads or in the page's
//! workers. So the page links this crate without the interpreter. The library exposes none of these types, so they are
//! exhaustive, and the compiler finds every place that a new workload or fault concerns.

mod by_hand;
mod check;
pub mod figure;
mod finding;
mod schedule;
mod search;
mod workload;

pub use by_hand::Intervention;
pub use check::{Check, Order, Outcome, Report, TASK_SECONDS_MAX, Task, Verdict};
pub use finding::{Finding, Line, Message, NodeState, Operation, Subject};
pub use schedule::{Action, FaultKind, Load, MessageFault, Move, Schedule};
pub use search::{Done, Job, KINDS_MAX, Kinds};
pub use workload::{KEYS_MAX, Request, Workload};

use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// The limits on a cluster's nodes, and on a program's size in bytes.
pub const NODES_MAX: u16 = 25;
pub const SOURCE_BYTES_MAX: usize = 256 << 10;
/// One millisecond, in the nanoseconds of schedules.
pub const MS: u64 = 1_000_000;
/// The name under which programs call the linearizable store, as in Maelstrom.
pub const STORE: &str = "lin-kv";
/// The delay of the links to the store, in ms. It is far away, so that a goal for the time of replies keeps it off their path.
pub const STORE_MS: u32 = 50;

/// A program, and how it is to be checked.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Lab {
    pub source: String,
    pub workload: Workload,
    pub nodes: u16,
    pub faults: Vec<FaultKind>,
    pub seed: u64,
    /// The number of schedules that a search tries.
    pub schedules: u32,
    /// The delay of every link between two nodes. With `None`, each has its own from 1 to 5 ms.
    pub link_ms: Option<u32>,
    /// Whether the nodes can call the [`STORE`], which never fails.
    pub has_store: bool,
    /// Whether some runs end with one node gone for good, so that the others have to serve without it.
    pub has_outage: bool,
    /// The values that the figures of a run under load have to stay below.
    pub goals: Vec<(Figure, f64)>,
}

/// What a run under load measures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Figure {
    MessagesPerOperation,
    /// The time within which nine of ten operations are answered, in ms.
    P90ReplyMs,
    /// The median time until all nodes have a broadcast message, in ms.
    MedianMs,
    /// The longest time until all nodes have a broadcast message, in ms.
    MaxMs,
}

impl Figure {
    pub const ALL: [Figure; 4] =
        [Figure::MessagesPerOperation, Figure::P90ReplyMs, Figure::MedianMs, Figure::MaxMs];

    /// Returns the load that measures the figure.
    pub fn load(self) -> Load {
        if matches!(self, Figure::MedianMs | Figure::MaxMs) { Load::Probed } else { Load::Plain }
    }

    pub fn name(self) -> &'static str {
        match self {
            Figure::MessagesPerOperation => "messages_per_operation",
            Figure::P90ReplyMs => "p90_reply_ms",
            Figure::MedianMs => "median_ms",
            Figure::MaxMs => "max_ms",
        }
    }

    /// Returns a sentence with measured figures, after a space. Empty if there are none.
    pub fn all_written(figures: &[(Figure, f64)]) -> String {
        let all = Vec::from_iter(figures.iter().map(|(figure, value)| figure.written(*value)));
        if all.is_empty() { String::new() } else { text!("lab.figures", figures = all.join("; ")) }
    }

    /// Writes a value of the figure with its meaning.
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
    /// Returns a check with all kinds of faults and the workload's default budget, or says why there can be none.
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
            // Otherwise a fixed leader would pass.
            has_outage: workload == Workload::Election && nodes > 2,
            goals: Vec::new(),
        };
        lab.with_source(source)
    }

    /// Returns the same check of another program, or says why there can be none.
    pub fn with_source(&self, source: &str) -> Result<Lab, String> {
        if source.len() > SOURCE_BYTES_MAX {
            let size = source.len().div_ceil(1024);
            return Err(text!("lab.refusal.size", size, most = SOURCE_BYTES_MAX >> 10));
        }
        Ok(Lab { source: source.to_string(), ..self.clone() })
    }

    /// Returns the delay of the link between two processes, unless it is drawn from 1 to 5 ms.
    pub fn delay_ms(&self, one: u16, other: u16) -> Option<u32> {
        match one.max(other) {
            node if node < self.nodes => self.link_ms,
            last => (Some(last) == self.store()).then_some(STORE_MS),
        }
    }

    /// Returns the number of the process that stands for all clients. It follows the nodes.
    pub fn clients(&self) -> u16 {
        self.nodes
    }

    /// Returns the number of the store's process, which is the last.
    pub fn store(&self) -> Option<u16> {
        self.has_store.then_some(self.nodes + 1)
    }

    /// Returns the name of a node or of the store.
    pub fn name(&self, process: u16) -> String {
        if Some(process) == self.store() { STORE.to_string() } else { format!("n{process}") }
    }
}
