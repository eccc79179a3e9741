//! A schedule: the requests and faults of one run. With the program, it determines the run.

use crate::workload::Request;
use serde::Serialize;

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Schedule {
    /// The seed of the links' delays, of the disks' speeds, and of `Math.random`.
    pub seed: u64,
    pub moves: Vec<Move>,
    /// Whether the run goes on to the quiet period and the last requests. Otherwise it ends soon after its last move.
    pub is_whole: bool,
}

/// A request or a fault. It takes place after all events of its instant.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Move {
    pub at_ns: u64,
    /// How long a fault lasts, or by how much a message is late.
    pub for_ns: u64,
    #[serde(flatten)]
    pub action: Action,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(tag = "do", rename_all = "snake_case")]
#[non_exhaustive]
pub enum Action {
    Request {
        node: u16,
        body: Request,
    },
    /// The disk keeps this percentage of the unsynced writes, the oldest first.
    Crash {
        node: u16,
        keeps_percent: u8,
    },
    Pause {
        node: u16,
    },
    Cut {
        from: Vec<u16>,
        to: Vec<u16>,
        both_ways: bool,
    },
    /// Moves a node's wall clock for good.
    Clock {
        node: u16,
        by_ms: i32,
    },
    /// Acts on a message that would arrive at the move's time. `nth` counts the link's messages of that instant.
    Message {
        from: u16,
        to: u16,
        kind: String,
        nth: u32,
        fate: Fate,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Fate {
    Lost,
    Held,
    /// It arrives, and again later.
    Duplicated,
}

/// The kinds of fault that a search may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FaultKind {
    Crash,
    Partition,
    Loss,
    Duplicate,
    Reorder,
    Pause,
    Clock,
}

impl FaultKind {
    pub const ALL: [FaultKind; 7] = [
        FaultKind::Crash,
        FaultKind::Partition,
        FaultKind::Loss,
        FaultKind::Duplicate,
        FaultKind::Reorder,
        FaultKind::Pause,
        FaultKind::Clock,
    ];

    pub fn name(self) -> &'static str {
        match self {
            FaultKind::Crash => "crash",
            FaultKind::Partition => "partition",
            FaultKind::Loss => "loss",
            FaultKind::Duplicate => "duplicate",
            FaultKind::Reorder => "reorder",
            FaultKind::Pause => "pause",
            FaultKind::Clock => "clock",
        }
    }
}

impl Schedule {
    pub fn new(seed: u64, moves: Vec<Move>, is_whole: bool) -> Schedule {
        Schedule { seed, moves, is_whole }
    }

    /// Returns the time at which the last request is sent, or the last fault ends.
    pub(crate) fn calm_ns(&self) -> u64 {
        self.moves.iter().map(|one| one.at_ns + one.for_ns).max().unwrap_or(0)
    }

    pub(crate) fn requests(&self) -> Vec<Request> {
        let request =
            |one: &Move| if let Action::Request { body, .. } = one.action { Some(body) } else { None };
        self.moves.iter().filter_map(request).collect()
    }
}

impl Move {
    pub fn new(at_ns: u64, for_ns: u64, action: Action) -> Move {
        Move { at_ns, for_ns, action }
    }
}
