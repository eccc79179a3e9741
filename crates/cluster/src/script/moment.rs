//! One moment of the watched rows: what has just happened, what every node holds, and what travels.

use super::Lock;
use super::cargo::Cargo;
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
    pub happenings: Vec<Happening>,
    /// By node.
    pub nodes: Vec<Rc<NodeState>>,
    /// Held messages first, then those that a cut has stopped, then the others in the order of their receivers.
    pub under_way: Vec<UnderWay>,
    /// Of the servers of watched Raft groups.
    pub timers: Vec<Timer>,
    /// The faults that act on links.
    pub link_faults: Vec<FaultKind<Control>>,
    /// The steps whose faults last, and whether another fault does.
    pub faults: Vec<usize>,
    pub has_other_faults: bool,
    /// Steps of the script that have been sent, and the moments since the last of them.
    pub steps_sent: usize,
    pub since_step: u32,
    /// Whether the last step is over here: every open request has ended or is blocked.
    pub is_turn: bool,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeState {
    pub standing: Standing,
    /// Of a database server that runs.
    pub is_primary: Option<bool>,
    pub holdings: Vec<Holding>,
    pub locks: Vec<Lock>,
    pub raft: Option<Server>,
    /// Of a Paxos acceptor, for each watched key: the ballots that it has promised and accepted.
    pub ballots: Vec<(KeyId, (u64, u64))>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Standing {
    #[default]
    Up,
    Paused,
    Starting,
    /// Its process is gone.
    Killed,
    /// Its machine is dead.
    Crashed,
}

#[derive(Clone, Debug, PartialEq)]
pub struct UnderWay {
    pub from: NodeId,
    pub to: NodeId,
    pub cargo: Cargo,
    pub passage: Passage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Passage {
    Travels,
    Held,
    /// It waits on its connection behind a held message.
    Queued,
    /// A cut has stopped it.
    Cut,
    Lost,
}

#[derive(Clone, Debug)]
pub enum Happening {
    /// The step with this index is sent. Of one that names messages: those that it has found.
    Step {
        index: usize,
        messages: Vec<UnderWay>,
    },
    /// `heard` are the replies of replicas that an answer rests on.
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
    /// A node holds a value no longer, and nothing in its place.
    Forgot {
        node: NodeId,
        holding: Holding,
    },
    Answered {
        client: NodeId,
        answer: Answer,
    },
    /// A client waits for a held message.
    Blocked {
        client: NodeId,
    },
    /// A client's statement waits for a lock that the transaction of this operation has.
    WaitsForLock {
        client: NodeId,
        holder: OperationId,
    },
    /// A shard has prepared, and has heard no decision in time.
    InDoubt {
        node: NodeId,
    },
    /// The coordinator of a two-phase commit has logged its decision to commit.
    Decided {
        node: NodeId,
    },
    /// The wait of a step is over.
    Waited {
        ms: f64,
    },
    Became {
        node: NodeId,
        standing: Standing,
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
    /// A load balancer leaves a backend out, or takes it in again.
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

/// How an operation ended.
#[derive(Clone, Debug, PartialEq)]
pub struct Answer {
    pub done: Completed,
    /// The rows of a range, or the siblings of a read.
    pub returned: Vec<(KeyId, Option<Number>)>,
    /// The verdict of the checker.
    pub is_stale: bool,
}
