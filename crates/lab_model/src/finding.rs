//! The account of one run: what went wrong, its events, and the nodes' states at its end.

use crate::schedule::Schedule;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Finding {
    pub schedule: Schedule,
    /// What is wrong, in a sentence. `None` if the run has kept the promise.
    pub problem: Option<String>,
    /// The problem's kind, for programs.
    pub kind: Option<String>,
    /// The program's line, for an exception or a limit.
    pub line: Option<u32>,
    /// Whether only a failed compare-and-set shows the violation. `faultline check` ignores those by default.
    pub needs_refusals: bool,
    /// Whether the checker reached its limit.
    pub is_undecided: bool,
    /// The events, in order.
    pub lines: Vec<Line>,
    pub messages: Vec<Message>,
    /// The number of further messages, which are late in a long run and did not lead to the problem.
    pub left_out: usize,
    pub operations: Vec<Operation>,
    /// The nodes after the last reply at fault, or else at the end.
    pub nodes: Vec<NodeState>,
    /// The clients' calls, in Jepsen's format.
    pub history: String,
    pub trace_hash: u64,
}

/// An event of a run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Line {
    pub at_ns: u64,
    pub subject: Subject,
    pub text: String,
    /// Whether it belongs to one of the calls that the problem names.
    pub is_at_fault: bool,
    /// Whether it is a fault, a call, one of the last notes, or a message that led to the problem.
    pub is_relevant: bool,
}

/// What an event is about. At one instant, events come in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Subject {
    /// A message, by its place in [`Finding::messages`].
    Arrived(usize),
    /// A node's `console.log`.
    Note(u16),
    Sent(usize),
    /// A fault, by its place in the schedule.
    FaultEnd(usize),
    Fault(usize),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Message {
    pub from: u16,
    /// `None` if no node has the name that it was sent to.
    pub to: Option<u16>,
    /// The place in [`Finding::operations`] of a client's request or of its reply.
    pub operation: Option<usize>,
    pub kind: String,
    /// The body as JSON, which is cut short if it is long.
    pub body: String,
    pub is_reply: bool,
    /// The line that sent it. For a reply, that of its handler.
    pub line: Option<u32>,
    pub sent_ns: u64,
    /// When it would arrive without a fault, and its `nth` there. `None` if no fault can act on it.
    pub due: Option<(u64, u32)>,
    pub handled_ns: Vec<u64>,
}

/// A client's call.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Operation {
    /// The request, and its result if it has one.
    pub text: String,
    pub sent_ns: u64,
    pub replied_ns: Option<u64>,
    pub is_answered: bool,
    pub is_at_fault: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeState {
    pub name: String,
    pub is_running: bool,
    pub is_paused: bool,
    /// The values of `node.show`, as JSON.
    pub shown: Option<String>,
    /// Each key's value as JSON, with the unsynced writes.
    pub disk: BTreeMap<String, String>,
    pub unsynced_writes: usize,
}

impl Finding {
    /// Returns the relevant events with one line for each message.
    pub fn summary(&self) -> impl Iterator<Item = &Line> {
        let is_to_client =
            |place: usize| self.messages[place].is_reply && self.messages[place].operation.is_some();
        self.lines.iter().filter(|line| line.is_relevant).filter(move |line| match line.subject {
            Subject::Sent(place) => !is_to_client(place),
            Subject::Arrived(place) => is_to_client(place),
            _ => true,
        })
    }

    /// Groups all events, or only the relevant ones, by their instant.
    pub fn steps(&self, has_all: bool) -> Vec<Vec<&Line>> {
        let lines = Vec::from_iter(self.lines.iter().filter(|line| has_all || line.is_relevant));
        lines.chunk_by(|one, next| one.at_ns == next.at_ns).map(<[_]>::to_vec).collect()
    }
}
