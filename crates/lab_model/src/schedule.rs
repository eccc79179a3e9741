//! Schedules: the requests and faults of one run. A schedule and a program together determine the run.

use crate::workload::Request;
use crate::{Lab, MS};
use serde::{Deserialize, Serialize};
use strum::VariantArray as _;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Schedule {
    /// The seed for link delays, disk sync times and `Math.random`.
    pub seed: u64,
    pub moves: Vec<Move>,
    /// Whether the run includes the quiet period and the final requests. Otherwise the run ends soon after its last
    /// move.
    pub is_whole: bool,
    /// The steady load at the start of the run, if the run measures performance goals.
    pub load: Option<Load>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Load {
    Plain,
    /// Adds periodic reads of every node, to measure broadcast latency. These probes may trigger messages, so messages
    /// per operation are not measured under this load.
    Probed,
}

/// A scheduled request or fault. It takes effect after all other events with the same timestamp.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Move {
    pub at_ns: u64,
    /// The duration of a fault, or the extra delay of a message.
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
    /// Crashes a node and later restarts it. The oldest `keeps_percent` percent of its unsynced writes survive.
    Crash {
        node: u16,
        keeps_percent: u8,
    },
    /// Crashes a node permanently.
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
    /// Permanently shifts a node's wall clock.
    Clock {
        node: u16,
        by_ms: i32,
    },
    /// Loses, delays or duplicates a message due at the move's time. `nth` is the message's 0-based index among the
    /// link's arrivals at that time.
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
    /// The message arrives on time, and a copy arrives later.
    Duplicated,
}

/// The kinds of fault that a search may use.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    strum_macros::IntoStaticStr,
    strum_macros::VariantArray,
)]
#[strum(serialize_all = "snake_case")]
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
    pub const ALL: [FaultKind; FaultKind::VARIANTS.len()] = *FaultKind::VARIANTS.first_chunk().unwrap();

    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl Schedule {
    pub fn new(seed: u64, moves: Vec<Move>, is_whole: bool) -> Schedule {
        Schedule { seed, moves, is_whole, load: None }
    }

    /// Returns a fault-free example schedule with a few requests to different nodes.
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

    /// Returns the node that crashes permanently in this schedule, if any.
    pub fn absent(&self) -> Option<u16> {
        self.moves
            .iter()
            .find_map(|one| if let Action::Outage { node } = one.action { Some(node) } else { None })
    }

    /// Returns the time by which all requests have been sent and all temporary faults have ended.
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

    /// Whether this is a crash, pause or partition that is in effect at `now_ns`.
    pub fn disables(&self, now_ns: u64) -> bool {
        matches!(self.action, Action::Crash { .. } | Action::Pause { .. } | Action::Cut { .. })
            && (self.at_ns..self.at_ns + self.for_ns).contains(&now_ns)
    }
}
