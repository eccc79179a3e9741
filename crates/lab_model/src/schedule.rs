//! A schedule: the requests and faults of one run. With the program, it determines the run.

use crate::workload::Request;
use crate::{Lab, MS};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Schedule {
    /// The seed of the links' delays, of the disks' speeds, and of `Math.random`.
    pub seed: u64,
    pub moves: Vec<Move>,
    /// Whether the run goes on to the quiet period and the last requests. Otherwise it ends soon after its last move.
    pub is_whole: bool,
    /// The steady load that the run begins with, by which goals are measured.
    pub load: Option<Load>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Load {
    Plain,
    /// With further reads of all nodes, which show when a broadcast has reached them. They may cause messages, so such a run
    /// counts none.
    Probed,
}

/// A request or a fault. It takes place after all events of its instant.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Move {
    pub at_ns: u64,
    /// How long a fault lasts, or by how much a message is late.
    pub for_ns: u64,
    #[serde(flatten)]
    pub action: Action,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "snake_case")]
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
    /// The node crashes, and never starts again.
    Outage {
        node: u16,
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
        fate: MessageFault,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MessageFault {
    Lost,
    Held,
    /// It arrives, and again later.
    Duplicated,
}

/// The kinds of fault that a search may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
        Schedule { seed, moves, is_whole, load: None }
    }

    /// Returns a few requests at different nodes, without any fault.
    pub fn sample(lab: &Lab) -> Schedule {
        let mut schedule = Schedule::new(lab.seed, Vec::new(), true);
        for number in 0..4 {
            let (change, read) = lab.workload.examples(&schedule.requests());
            let body = change.filter(|_| number % 2 == 0).unwrap_or(read);
            let at_ns = (1_000 + 300 * u64::from(number)) * MS;
            schedule.moves.push(Move::new(at_ns, 0, Action::Request { node: number % lab.nodes, body }));
        }
        schedule
    }

    /// Returns the node that is gone at the end of the run.
    pub fn absent(&self) -> Option<u16> {
        self.moves
            .iter()
            .find_map(|one| if let Action::Outage { node } = one.action { Some(node) } else { None })
    }

    /// Returns the time at which the last request is sent, or the last fault ends.
    pub fn calm_ns(&self) -> u64 {
        self.moves.iter().map(|one| one.at_ns + one.for_ns).max().unwrap_or(0)
    }

    pub fn requests(&self) -> Vec<Request> {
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
