//! A snapshot of the watched rows: the latest events, the values that every node holds, and the messages in
//! flight.

use super::Lock;
use super::cargo::RowPayload;
use super::consensus::{Server, Timer, Turn};
use super::holdings::Holding;
use crate::message::Control;
use faultline_engine::{FaultKind, NodeId, SimTime};
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{KeyId, Number, OperationId};
use std::rc::Rc;

#[derive(Clone, Debug, Default)]
pub struct Moment {
    pub at: SimTime,
    pub happenings: Vec<ScriptEvent>,
    /// The state of each node, indexed by node.
    pub nodes: Vec<Rc<NodeState>>,
    /// The undelivered messages: first those that the script holds back, then those that a network fault
    /// blocks, then the rest ordered by receiver.
    pub under_way: Vec<UnderWay>,
    /// The election timers of the Raft servers that replicate the script's rows.
    pub timers: Vec<Timer>,
    /// The active network faults.
    pub link_faults: Vec<FaultKind<Control>>,
    /// Indexes of the script steps whose faults are active, and whether any other fault is active.
    pub faults: Vec<usize>,
    pub has_other_faults: bool,
    /// Number of script steps sent so far, and number of snapshots since the latest step.
    pub steps_sent: usize,
    pub since_step: u32,
    /// Whether the latest script step is complete in this snapshot: every request has ended or is blocked.
    pub is_turn: bool,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeState {
    pub standing: ProcessState,
    /// Whether the node believes that it is a primary. `None` unless the node is a running database server.
    pub is_primary: Option<bool>,
    pub holdings: Vec<Holding>,
    pub locks: Vec<Lock>,
    pub raft: Option<Server>,
    /// For a Paxos acceptor, the promised and the accepted ballot of each watched key.
    pub ballots: Vec<(KeyId, (u64, u64))>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ProcessState {
    #[default]
    Up,
    Paused,
    Starting,
    /// The node's process was killed.
    Killed,
    /// The node's machine is dead.
    Crashed,
}

#[derive(Clone, Debug, PartialEq)]
pub struct UnderWay {
    pub from: NodeId,
    pub to: NodeId,
    pub cargo: RowPayload,
    pub passage: Passage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Passage {
    Travels,
    Held,
    /// The message waits on its connection behind a message that the script holds back.
    Queued,
    /// A network cut has stopped the message.
    Cut,
    Lost,
}

#[derive(Clone, Debug)]
pub enum ScriptEvent {
    /// The script step `index` is sent. If the step selects messages, `messages` lists the matches.
    Step {
        index: usize,
        messages: Vec<UnderWay>,
    },
    /// A message is sent. For a response, `heard` lists the replica replies on which it is based.
    Sent {
        message: UnderWay,
        heard: Vec<UnderWay>,
    },
    /// A message has reached a node where no process listens.
    Undelivered(UnderWay),
    Holds {
        node: NodeId,
        holding: Holding,
    },
    /// A node has dropped a value without replacing it.
    Forgot {
        node: NodeId,
        holding: Holding,
    },
    Answered {
        client: NodeId,
        answer: Answer,
    },
    /// A client waits for a message that the script holds back.
    Blocked {
        client: NodeId,
    },
    /// A client's statement waits for a lock held by the transaction of the operation `holder`.
    WaitsForLock {
        client: NodeId,
        holder: OperationId,
    },
    /// A shard has prepared a transaction, and has not received the decision in time.
    InDoubt {
        node: NodeId,
    },
    /// The coordinator of a two-phase commit has logged its decision to commit.
    Decided {
        node: NodeId,
    },
    /// A script's wait step has ended.
    Waited {
        ms: f64,
    },
    Became {
        node: NodeId,
        standing: ProcessState,
    },
    Promoted {
        node: NodeId,
    },
    Raft {
        node: NodeId,
        turn: Turn,
    },
    /// A primary no longer waits for its replicas.
    Degraded {
        node: NodeId,
    },
    /// A load balancer ejects a backend, or readmits it.
    Balanced {
        balancer: NodeId,
        backend: NodeId,
        is_in: bool,
    },
    /// A checker has found that acknowledged writes are lost.
    WritesLost {
        writes: u64,
    },
}

/// The result of a client's operation, as a script shows it.
#[derive(Clone, Debug, PartialEq)]
pub struct Answer {
    pub done: Completed,
    /// The rows that a range query returned, or the siblings that a read returned.
    pub returned: Vec<(KeyId, Option<Number>)>,
    /// Whether the checker found the read stale.
    pub is_stale: bool,
}
