//! The view of Raft that scripted runs display: each server's term, vote, timer and log, and the messages
//! that change them.

use crate::focus::Watch;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_raft::{Durable, Election, Entry, Log, Message, Objection, Raft, StateMachine};
use faultline_workload::holding::Value;
use faultline_workload::operation::KeyId;

/// Number of most recent Raft log entries that are displayed.
pub const ENTRIES_SHOWN: u64 = 7;

/// The displayed state of one server in the Raft group that stores a row shown to the user. For a server that
/// is down, this is its disk state.
#[derive(Clone, Debug, PartialEq)]
pub struct Server {
    /// All servers of the Raft group.
    pub group: Vec<NodeId>,
    pub term: u32,
    pub office: ServerRole,
    pub voted_for: Option<NodeId>,
    pub is_voter: bool,
    pub commit_index: u64,
    pub last_index: u64,
    /// The term and content of the most recent log entries, ending at `last_index`.
    pub entries: Vec<(u32, Content)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerRole {
    Follower { leader: Option<NodeId> },
    PreCandidate,
    Candidate,
    Leader,
    Down,
}

/// A summary of a Raft log entry for display.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    /// The no-op with which a leader begins its term.
    Empty,
    /// A Raft log entry with writes, summarised by the first written row that the user is watching.
    Write(KeyId, Value),
    Prepare,
    Voters(usize),
    /// A Raft log entry that concerns none of the rows that the user is watching.
    Other,
}

/// A running Raft election timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timer {
    pub node: NodeId,
    pub left: SimDuration,
    /// The upper bound of the randomised election timeout.
    pub longest: SimDuration,
}

/// A summary of a Raft message for display, excluding the row values that it carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RaftSummary {
    RequestVote {
        term: u32,
        election: Election,
        /// The term and the index of the candidate's last entry.
        last: (u32, u64),
    },
    Vote {
        term: u32,
        is_pre_vote: bool,
    },
    /// A Raft message that replicates a term's initial no-op entry or a membership change.
    Entry {
        index: u64,
    },
    Appended {
        index: u64,
    },
    Rejected {
        index: u64,
    },
    Snapshot,
    /// A leader's heartbeat that confirms its leadership before it answers a read.
    Confirm,
    Confirmed,
    TimeoutNow,
}

/// A Raft state machine whose log entries can be summarised for display.
pub trait Shown: StateMachine {
    fn content(entry: &Self::Entry, watch: Watch) -> Content;
}

/// Access to a Raft server's election state, independent of its state machine type.
pub trait Voter {
    /// Returns the server's running election timer, if any. `clock` is the time on the node's own clock.
    fn timer(&self, node: NodeId, clock: SimTime) -> Option<Timer>;

    /// Returns the request's term and why this server would deny `candidate` (an index in the group) its
    /// vote. Raft sends no explicit denial.
    fn refusal(&self, candidate: usize, request: RaftSummary, clock: SimTime) -> Option<(u32, Objection)>;
}

impl<S: StateMachine> Voter for Raft<S> {
    fn timer(&self, node: NodeId, clock: SimTime) -> Option<Timer> {
        let longest = self.settings().election_timeout.scaled(1.0 + self.settings().election_spread);
        Some(Timer { node, left: self.election_deadline()?.since(clock), longest })
    }

    fn refusal(&self, candidate: usize, request: RaftSummary, clock: SimTime) -> Option<(u32, Objection)> {
        let RaftSummary::RequestVote { term, election, last } = request else { return None };
        Some((term, self.objection(candidate, term, election, last, clock)?))
    }
}

/// Builds the displayed [`Server`] state from a Raft server's memory or disk.
pub struct Reader<'a> {
    pub group: &'a [NodeId],
    pub watch: Watch<'a>,
}

impl Reader<'_> {
    pub fn running<S: Shown>(&self, raft: &Raft<S>) -> Server {
        let office = match raft.role() {
            faultline_raft::Role::Follower => {
                ServerRole::Follower { leader: raft.leader().map(|place| self.group[place]) }
            }
            faultline_raft::Role::Candidate { election: Election::PreVote, .. } => ServerRole::PreCandidate,
            faultline_raft::Role::Candidate { .. } => ServerRole::Candidate,
            faultline_raft::Role::Leader => ServerRole::Leader,
        };
        let is_voter = raft.voters().contains(raft.id());
        Server {
            office,
            is_voter,
            ..self.with_log(raft.entries(), (raft.term(), raft.voted_for()), raft.commit_index())
        }
    }

    pub fn on_disk<S: Shown>(&self, disk: Option<&Durable<S>>, applied: u64) -> Server {
        let empty = Durable::default();
        let Durable { current_term, voted_for, log } = disk.unwrap_or(&empty);
        self.with_log(log, (*current_term, voted_for.map(usize::from)), applied.max(log.snapshot_index()))
    }

    fn with_log<S: Shown>(
        &self,
        log: &Log<S>,
        (term, vote): (u32, Option<usize>),
        commit_index: u64,
    ) -> Server {
        let last_index = log.last_index();
        let last = log.between(last_index.saturating_sub(ENTRIES_SHOWN), last_index);
        Server {
            group: self.group.to_vec(),
            term,
            office: ServerRole::Down,
            voted_for: vote.map(|place| self.group[place]),
            is_voter: true,
            commit_index,
            last_index,
            entries: last.map(|entry| (entry.term(), S::content(entry, self.watch))).collect(),
        }
    }
}

/// Summarises a Raft message for display. Returns `None` for routine heartbeats and their responses.
///
/// `receiver` is the destination server, and `place` is the sender's index in the group. `waits_since` is the
/// time at which the leader received its oldest unanswered watched read.
pub fn says<S: Shown>(
    message: &Message<S>,
    (receiver, place): (Option<&Raft<S>>, usize),
    waits_since: Option<SimTime>,
    watch: Watch,
) -> Option<RaftSummary> {
    let content = |entry: &S::Entry| S::content(entry, watch);
    let is_for_read = |sent: SimTime| waits_since.is_some_and(|since| since <= sent);
    Some(match *message {
        Message::RequestVote { term, election, last_log_index, last_log_term } => {
            RaftSummary::RequestVote { term, election, last: (last_log_term, last_log_index) }
        }
        Message::Vote { term, is_pre_vote } => RaftSummary::Vote { term, is_pre_vote },
        Message::TimeoutNow { .. } => RaftSummary::TimeoutNow,
        // One such reply is sent for every heartbeat that a cut held up. Only the arrival of the first
        // matters.
        Message::NewerTerm { .. } => return None,
        Message::Rejected { prev_log_index, .. } => RaftSummary::Rejected { index: prev_log_index },
        Message::AppendEntries(ref append) => {
            let is_own = |entry: &S::Entry| matches!(content(entry), Content::Empty | Content::Voters(_));
            match append.entries.iter().rposition(is_own) {
                _ if append.snapshot.is_some() && !S::IS_SMALL => RaftSummary::Snapshot,
                Some(at) => RaftSummary::Entry { index: append.prev_log_index + 1 + at as u64 },
                None if is_for_read(append.sent) => RaftSummary::Confirm,
                None => return None,
            }
        }
        Message::Appended { term, match_index, sent } => {
            let leader = receiver.filter(|leader| leader.is_leader() && leader.term() == term)?;
            let mut news = leader.entries().between(leader.match_index(place), match_index);
            if news.any(|entry| content(entry) != Content::Other) {
                RaftSummary::Appended { index: match_index }
            } else if is_for_read(sent) {
                RaftSummary::Confirmed
            } else {
                return None;
            }
        }
    })
}
