//! One short run of a program on named nodes, for a figure in a lesson. It has no clients and no checker.

use crate::MessageFault;
use serde::{Deserialize, Serialize};

/// The limits on a figure's nodes, on the steps and the messages of one run, and on its simulated time.
pub const NODES_MAX: usize = 7;
pub const STEPS_MAX: usize = 150;
pub const MESSAGES_MAX: usize = 400;
pub const MS_MAX: u32 = 600_000;

/// Everything that determines a run. Nodes are given by their places in `nodes`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Setup {
    pub source: String,
    /// The program's constant `given`, as JSON on one line.
    pub given: String,
    pub nodes: Vec<String>,
    /// The delay of each link, by sender and then by receiver.
    pub delays_ms: Vec<Vec<u32>>,
    /// What each node's `Date.now()` gives at the start.
    pub clocks_ms: Vec<i32>,
    pub until_ms: u32,
    /// Of several faults that match a message, the last one acts.
    pub faults: Vec<Fault>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Fault {
    /// Acts on the `nth` matching message that is sent, counted from 1, or on all of them.
    Message {
        kind: String,
        from: Option<u16>,
        to: Option<u16>,
        nth: Option<u32>,
        fate: MessageFault,
        by_ms: u32,
    },
    Crash {
        node: u16,
        at_ms: u32,
        for_ms: Option<u32>,
    },
    /// Separates these nodes from all others.
    Cut {
        nodes: Vec<u16>,
        at_ms: u32,
        for_ms: Option<u32>,
    },
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Run {
    /// Each node's values of `node.show` before the first step, as JSON.
    pub initial: Vec<Option<String>>,
    pub steps: Vec<Step>,
    pub messages: Vec<Message>,
    /// Why the run ended early, in a sentence.
    pub problem: Option<String>,
    /// The program's line that caused the problem.
    pub line: Option<u32>,
}

/// One event at one node, with what the node did in response.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Step {
    pub at_ns: u64,
    pub node: u16,
    pub event: Event,
    /// Places in [`Run::messages`].
    pub sent: Vec<usize>,
    /// The texts of `console.log`.
    pub notes: Vec<String>,
    /// The node's values of `node.show` afterwards, as JSON.
    pub shown: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Event {
    Start,
    Timer,
    /// A `disk.sync()` has ended.
    Synced,
    /// A message arrives, given by its place in [`Run::messages`].
    Receive(usize),
    /// A message does not arrive.
    Lose(usize),
    Crash,
    Restart,
    Cut(Vec<u16>),
    Heal(Vec<u16>),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Message {
    pub from: u16,
    pub to: u16,
    pub kind: String,
    /// The body as JSON.
    pub body: String,
    /// Its number among the messages of its type on its link, from 1.
    pub nth: u32,
}

impl Run {
    /// Returns a node's values of `node.show` after the first `steps` steps.
    pub fn shown(&self, node: u16, steps: usize) -> Option<&str> {
        let latest = self.steps.iter().take(steps).rfind(|step| step.node == node);
        latest.map_or(self.initial.get(usize::from(node))?, |step| &step.shown).as_deref()
    }

    pub fn is_down(&self, node: u16, steps: usize) -> bool {
        let own = self.steps.iter().take(steps).filter(|step| step.node == node);
        own.fold(false, |was, step| step.event == Event::Crash || was && step.event != Event::Restart)
    }

    /// Returns the messages that have been sent within the first `steps` steps, and have neither arrived nor been lost.
    pub fn under_way(&self, steps: usize) -> Vec<usize> {
        let mut open = Vec::new();
        for step in self.steps.iter().take(steps) {
            if let Event::Receive(message) | Event::Lose(message) = step.event {
                open.retain(|other| *other != message);
            }
            open.extend(&step.sent);
        }
        open
    }
}

impl Message {
    /// Returns the fault that acts on this message alone.
    pub fn fault(&self, fate: MessageFault, by_ms: u32) -> Fault {
        let (from, to, nth) = (Some(self.from), Some(self.to), Some(self.nth));
        Fault::Message { kind: self.kind.clone(), from, to, nth, fate, by_ms }
    }
}
