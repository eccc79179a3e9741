//! The interface by which observers inspect protocol messages.

use crate::payload::{Reading, RowPayload, Series};
use crate::trace::Tracer;
use faultline_engine::{NodeId, Ticket};
use faultline_raft::{Message as RaftMessage, StateMachine};
use faultline_workload::operation::OperationId;

/// Describes a protocol message to observers. Each protocol's message enum implements it.
pub trait DescribeMessage {
    /// The type of node whose state is needed to interpret some messages, for example to resolve a request
    /// handle or a log position.
    type Node;

    /// Returns the label of a control message, or `None` for a message that only concerns users' operations.
    fn label(&self) -> Option<Label> {
        None
    }

    /// Returns the operations that the message requests or answers, and those whose writes it carries.
    fn operations(&self, ends: Ends<Self::Node>, tracer: &mut Tracer) -> Vec<OperationId>;

    /// Returns what the message says about one row. [`Reading::read`] drops the result if the user is not
    /// watching that row.
    fn payload(&self, ends: Ends<Self::Node>, reading: Reading) -> Option<RowPayload>;

    /// Returns the ticket (request handle) that the reply to this message will carry.
    fn ticket(&self) -> Option<(Series, Ticket)> {
        None
    }
}

/// The sender and the receiver of a message. The state of each is `None` unless that node is of type `N`.
pub struct Ends<'w, N> {
    pub from: NodeId,
    pub to: NodeId,
    pub sender: Option<&'w N>,
    pub receiver: Option<&'w N>,
}

impl<'w, N> Ends<'w, N> {
    /// Narrows the sender and receiver to one role type, for a protocol that knows only that role.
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
    /// Returns the label of a Raft message. `with_entries` is the label for an `AppendEntries` that is not a
    /// heartbeat.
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
