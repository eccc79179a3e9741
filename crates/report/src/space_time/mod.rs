//! Space-time diagrams: who did what when, and what travelled between them.
//!
//! ```text
//!            12.190 s          12.304 s
//! client 1   ├─ write ─┤
//! client 3                     ├─ read ─┤
//! proxy      ──┬───▲───────────┬───▲──────
//! mysql        ▼───┘
//! ```
//!
//! Time goes to the right, every operation and every node has a lane, messages go from lane to lane (Lamport, "Time, clocks,
//! and the ordering of events in a distributed system", CACM 1978). Where nothing happens for long the [`axis`] leaves time
//! out. A [`Diagram`] is plain: [`of_run`] makes one of a stretch of a run, [`of_turn`] of what led to a turning point,
//! [`of_history`] of a checked history, and [`svg`] draws it, for the page and for files.

pub mod axis;
pub mod of_history;
pub mod of_run;
pub mod of_turn;
pub mod svg;

/// What is drawn. Times are nanoseconds.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Diagram {
    pub from_ns: u64,
    pub to_ns: u64,
    /// From top to bottom.
    pub lanes: Vec<Lane>,
    pub bars: Vec<Bar>,
    pub arrows: Vec<Arrow>,
    pub flags: Vec<Flag>,
    pub bands: Vec<Band>,
    /// Whether times are places in a file, not seconds.
    pub counts_lines: bool,
}

/// A line of the diagram: an operation's, or a node's.
#[derive(Clone, Debug, PartialEq)]
pub struct Lane {
    pub name: String,
    pub note: String,
    pub is_node: bool,
}

/// How much an operation matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// It shows that a promise was broken.
    Culprit,
    /// It contradicts that one.
    Witness,
    Plain,
    /// It failed, or nobody knows.
    Failed,
}

/// An operation, from when it was asked for until it was answered.
#[derive(Clone, Debug, PartialEq)]
pub struct Bar {
    pub lane: usize,
    pub from_ns: u64,
    /// None if no answer came.
    pub to_ns: Option<u64>,
    pub tone: Tone,
    pub words: String,
}

/// What a message is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Use {
    Request,
    Answer,
    /// Copies of what was written.
    Replication,
    Other,
}

/// A message.
#[derive(Clone, Debug, PartialEq)]
pub struct Arrow {
    pub from_lane: usize,
    pub to_lane: usize,
    pub sent_ns: u64,
    pub ended_ns: u64,
    pub is_for: Use,
    pub is_stopped: bool,
    pub words: String,
    /// What is written beside it, where there is room.
    pub label: Option<&'static str>,
}

/// Something that happened to a node.
#[derive(Clone, Debug, PartialEq)]
pub struct Flag {
    pub lane: usize,
    pub at_ns: u64,
    pub words: String,
}

/// A fault while it lasted.
#[derive(Clone, Debug, PartialEq)]
pub struct Band {
    pub from_ns: u64,
    pub to_ns: u64,
    pub words: String,
}

impl Diagram {
    /// Begins shortly before the first and ends shortly after the last thing that is drawn.
    pub fn close_up(&mut self) {
        let moments = self.moments();
        let busy: u64 = self.bars.iter().map(|bar| bar.to_ns.unwrap_or(self.to_ns) - bar.from_ns).sum();
        let around = busy / 8 + 1;
        let first = moments.iter().min().copied().unwrap_or(self.from_ns);
        let last = moments.iter().max().copied().unwrap_or(self.to_ns);
        self.from_ns = self.from_ns.max(first.saturating_sub(around));
        self.to_ns = self.to_ns.min(last + around);
    }

    /// Every moment at which something begins or ends, faults aside.
    pub fn moments(&self) -> Vec<u64> {
        let bars = self.bars.iter().flat_map(|bar| [Some(bar.from_ns), bar.to_ns]).flatten();
        let arrows = self.arrows.iter().flat_map(|arrow| [arrow.sent_ns, arrow.ended_ns]);
        let flags = self.flags.iter().map(|flag| flag.at_ns);
        bars.chain(arrows).chain(flags).map(|at| at.clamp(self.from_ns, self.to_ns)).collect()
    }
}
