//! What a message says.

use crate::payload::{Cargo, Reading, Series};
use crate::trace::Tracer;
use faultline_engine::{NodeId, Ticket};
use faultline_raft::{Message as RaftMessage, StateMachine};
use faultline_workload::operation::OperationId;

/// Implemented by the message enum of each protocol.
pub trait DescribeMessage {
    /// The role whose state some of its messages refer to, for example by a ticket or a position in a log.
    type Node;

    /// The kind of a control message. `None` for a message that is only about users' operations.
    fn label(&self) -> Option<Label> {
        None
    }

    /// The operations that it requests or answers, and those whose writes it carries.
    fn operations(&self, ends: Ends<Self::Node>, tracer: &mut Tracer) -> Vec<OperationId>;

    /// What it says about a row. [`Reading::read`] drops the result if that row is not watched.
    fn payload(&self, ends: Ends<Self::Node>, reading: Reading) -> Option<Cargo>;

    /// The ticket by which its answer will refer to it.
    fn ticket(&self) -> Option<(Series, Ticket)> {
        None
    }
}

/// The sender and the receiver of a message. A role is `None` if it is not an `N`.
pub struct Ends<'w, N> {
    pub from: NodeId,
    pub to: NodeId,
    pub sender: Option<&'w N>,
    pub receiver: Option<&'w N>,
}

impl<'w, N> Ends<'w, N> {
    /// The same ends for a protocol that knows only one role.
    pub fn narrow<M>(self, role: impl Fn(&'w N) -> Option<&'w M>) -> Ends<'w, M> {
        Ends {
            from: self.from,
            to: self.to,
            sender: self.sender.and_then(&role),
            receiver: self.receiver.and_then(&role),
        }
    }

    pub fn reversed(self) -> Ends<'w, N> {
        Ends { from: self.to, to: self.from, sender: self.receiver, receiver: self.sender }
    }
}

/// Kinds of control messages: failure detection, failover, replication and consumer groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Label {
    Ping,
    IndirectPing,
    Alive,
    NoAnswerYet,
    Gossip,
    Refused,
    MemberAlive,
    MemberLeaves,
    Assigned,
    Hold,
    Held,
    Promote,
    Promoted,
    ShardEntry,
    LeaseRequest,
    LeaseGranted,
    Replicate,
    Acknowledge,
    SourceAlive,
    Propose,
    Leader,
    RequestVote,
    Vote,
    Heartbeat,
    Appended,
    Rejected,
    NewerTerm,
}

impl Label {
    /// `with_entries` is the label of an `AppendEntries` that is no heartbeat.
    pub fn of_raft<S: StateMachine>(message: &RaftMessage<S>, with_entries: Label) -> Label {
        match message {
            RaftMessage::RequestVote { .. } => Label::RequestVote,
            RaftMessage::Vote { .. } => Label::Vote,
            RaftMessage::AppendEntries(append) if append.entries.is_empty() => Label::Heartbeat,
            RaftMessage::AppendEntries(_) => with_entries,
            RaftMessage::Appended { .. } => Label::Appended,
            RaftMessage::Rejected { .. } => Label::Rejected,
            RaftMessage::TimeoutNow { .. } => Label::Promote,
            RaftMessage::NewerTerm { .. } => Label::NewerTerm,
        }
    }
}
