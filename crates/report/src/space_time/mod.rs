//! Space-time diagrams of operations and messages.
//!
//! ```text
//!            12.190 s          12.304 s
//! client 1   ├─ write ─┤
//! client 3                     ├─ read ─┤
//! proxy      ──┬───▲───────────┬───▲──────
//! mysql        ▼───┘
//! ```
//!
//! Time runs to the right, every operation and node has a lane, and messages are arrows between lanes
//! (Lamport, "Time, clocks, and the ordering of events in a distributed system", CACM 1978). The [`axis`]
//! collapses long idle periods.
//!
//! A [`Diagram`] is plain data. [`of_run`] builds one from a time range of a run, [`of_turn`] from the events
//! before a turning point, and [`of_history`] from a checked history. [`svg`] renders it, for the page and
//! for files.

pub mod axis;
pub mod by_events;
pub mod of_history;
pub mod of_run;
pub mod of_turn;
pub mod svg;

/// The contents of a space-time diagram. Times are in nanoseconds.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Diagram {
    pub from_ns: u64,
    pub to_ns: u64,
    /// The diagram's lanes, from top to bottom.
    pub lanes: Vec<Lane>,
    pub bars: Vec<Bar>,
    pub arrows: Vec<Arrow>,
    pub flags: Vec<Flag>,
    pub bands: Vec<Band>,
    /// Whether the time axis shows positions in a history file instead of seconds.
    pub counts_lines: bool,
}

/// A horizontal lane of a space-time diagram, for one operation or one node.
#[derive(Clone, Debug, PartialEq)]
pub struct Lane {
    pub name: String,
    pub note: String,
    pub is_node: bool,
}

/// The emphasis with which a diagram draws an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// The operation that exposes the violation.
    Culprit,
    /// An operation that the violating operation contradicts.
    Witness,
    Plain,
    /// An operation that failed or has an unknown outcome.
    Failed,
}

/// An operation drawn as a bar from its invocation to its response.
#[derive(Clone, Debug, PartialEq)]
pub struct Bar {
    pub lane: usize,
    pub from_ns: u64,
    /// The response time in ns, or `None` if no response arrived.
    pub to_ns: Option<u64>,
    pub tone: Tone,
    pub words: String,
}

/// The purpose of a message, which determines the style of its arrow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Use {
    Request,
    Answer,
    /// A message that replicates writes.
    Replication,
    Other,
}

/// A message drawn as an arrow between two lanes.
#[derive(Clone, Debug, PartialEq)]
pub struct Arrow {
    pub from_lane: usize,
    pub to_lane: usize,
    pub sent_ns: u64,
    pub ended_ns: u64,
    pub is_for: Use,
    pub is_stopped: bool,
    pub words: String,
    /// The label drawn beside the arrow, if there is room.
    pub label: Option<&'static str>,
}

/// A marker for an event at a node, such as a promotion.
#[derive(Clone, Debug, PartialEq)]
pub struct Flag {
    pub lane: usize,
    pub at_ns: u64,
    pub words: String,
}

/// A shaded band that shows the duration of a fault.
#[derive(Clone, Debug, PartialEq)]
pub struct Band {
    pub from_ns: u64,
    pub to_ns: u64,
    pub words: String,
}

impl Diagram {
    /// Narrows the diagram's time range to its contents, with a small margin.
    pub fn close_up(&mut self) {
        let moments = self.moments();
        let busy: u64 = self.bars.iter().map(|bar| bar.to_ns.unwrap_or(self.to_ns) - bar.from_ns).sum();
        let around = busy / 8 + 1;
        let first = moments.iter().min().copied().unwrap_or(self.from_ns);
        let last = moments.iter().max().copied().unwrap_or(self.to_ns);
        self.from_ns = self.from_ns.max(first.saturating_sub(around));
        self.to_ns = self.to_ns.min(last + around);
    }

    /// Returns the start and end times of all operations, messages and markers, but not of faults.
    pub fn moments(&self) -> Vec<u64> {
        let bars = self.bars.iter().flat_map(|bar| [Some(bar.from_ns), bar.to_ns]).flatten();
        let arrows = self.arrows.iter().flat_map(|arrow| [arrow.sent_ns, arrow.ended_ns]);
        let flags = self.flags.iter().map(|flag| flag.at_ns);
        bars.chain(arrows).chain(flags).map(|at| at.clamp(self.from_ns, self.to_ns)).collect()
    }
}
