//! What a script sees of Raft: the term, the vote, the timer and the log of each server, and the messages that change them.

use crate::focus::Watch;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_raft::{Durable, Election, Entry, Log, Message, Objection, Raft, StateMachine};
use faultline_workload::holding::Value;
use faultline_workload::operation::KeyId;

/// The last entries of a log that are shown.
pub const ENTRIES_SHOWN: u64 = 7;

/// One server of a Raft group that has a watched row. For a server that is down, this is the state on its disk.
#[derive(Clone, Debug, PartialEq)]
pub struct Server {
    /// All servers of the group.
    pub group: Vec<NodeId>,
    pub term: u32,
    pub office: Office,
    pub voted_for: Option<NodeId>,
    pub is_voter: bool,
    pub commit_index: u64,
    pub last_index: u64,
    /// The last entries, up to `last_index`.
    pub entries: Vec<(u32, Content)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Office {
    Follower { leader: Option<NodeId> },
    PreCandidate,
    Candidate,
    Leader,
    Down,
}

/// What an entry holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    /// The no-op with which a leader begins its term.
    Empty,
    /// The first watched row that it writes.
    Write(KeyId, Value),
    Prepare,
    Voters(usize),
    /// Nothing that is watched.
    Other,
}

/// An election timer that runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timer {
    pub node: NodeId,
    pub left: SimDuration,
    /// The longest time-out that it can draw.
    pub longest: SimDuration,
}

/// What a message of Raft says beside the values that it carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Says {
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
    /// The empty first entry of a term, or a change of the voters.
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
    /// A leader asks whether it still leads, before it answers a read.
    Confirm,
    Confirmed,
    TimeoutNow,
}

/// A state machine whose entries people can be shown.
pub trait Shown: StateMachine {
    fn content(entry: &Self::Entry, watch: Watch) -> Content;
}

/// The election state of a Raft server, whatever its state machine is.
pub trait Voter {
    /// `clock` is the time on the node's own clock.
    fn timer(&self, node: NodeId, clock: SimTime) -> Option<Timer>;

    /// Why it would not vote for the candidate with this index in the group. Raft sends no answer then.
    fn refusal(&self, candidate: usize, request: Says, clock: SimTime) -> Option<(u32, Objection)>;
}

impl<S: StateMachine> Voter for Raft<S> {
    fn timer(&self, node: NodeId, clock: SimTime) -> Option<Timer> {
        let longest = self.settings().election_timeout.scaled(1.0 + self.settings().election_spread);
        Some(Timer { node, left: self.election_deadline()?.since(clock), longest })
    }

    fn refusal(&self, candidate: usize, request: Says, clock: SimTime) -> Option<(u32, Objection)> {
        let Says::RequestVote { term, election, last } = request else { return None };
        Some((term, self.objection(candidate, term, election, last, clock)?))
    }
}

/// Reads a [`Server`] from memory or from disk.
pub struct Reader<'a> {
    pub group: &'a [NodeId],
    pub watch: Watch<'a>,
}

impl Reader<'_> {
    pub fn running<S: Shown>(&self, raft: &Raft<S>) -> Server {
        let office = match raft.role() {
            faultline_raft::Role::Follower => {
                Office::Follower { leader: raft.leader().map(|place| self.group[place]) }
            }
            faultline_raft::Role::Candidate { election: Election::PreVote, .. } => Office::PreCandidate,
            faultline_raft::Role::Candidate { .. } => Office::Candidate,
            faultline_raft::Role::Leader => Office::Leader,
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
            office: Office::Down,
            voted_for: vote.map(|place| self.group[place]),
            is_voter: true,
            commit_index,
            last_index,
            entries: last.map(|entry| (entry.term(), S::content(entry, self.watch))).collect(),
        }
    }
}

/// What a Raft message says. `None` for heartbeats and their answers.
///
/// `receiver` is the server that it goes to, and `place` is the index of its sender in the group. `waits_since` is when the leader
/// received the oldest watched read that it has not answered.
pub fn says<S: Shown>(
    message: &Message<S>,
    (receiver, place): (Option<&Raft<S>>, usize),
    waits_since: Option<SimTime>,
    watch: Watch,
) -> Option<Says> {
    let content = |entry: &S::Entry| S::content(entry, watch);
    let is_for_read = |sent: SimTime| waits_since.is_some_and(|since| since <= sent);
    Some(match *message {
        Message::RequestVote { term, election, last_log_index, last_log_term } => {
            Says::RequestVote { term, election, last: (last_log_term, last_log_index) }
        }
        Message::Vote { term, is_pre_vote } => Says::Vote { term, is_pre_vote },
        Message::TimeoutNow { .. } => Says::TimeoutNow,
        // It answers each heartbeat that a cut has held up. The moment that matters is when the first answer arrives.
        Message::NewerTerm { .. } => return None,
        Message::Rejected { prev_log_index, .. } => Says::Rejected { index: prev_log_index },
        Message::AppendEntries(ref append) => {
            let is_own = |entry: &S::Entry| matches!(content(entry), Content::Empty | Content::Voters(_));
            match append.entries.iter().rposition(is_own) {
                _ if append.snapshot.is_some() && !S::IS_SMALL => Says::Snapshot,
                Some(at) => Says::Entry { index: append.prev_log_index + 1 + at as u64 },
                None if is_for_read(append.sent) => Says::Confirm,
                None => return None,
            }
        }
        Message::Appended { term, match_index, sent } => {
            let leader = receiver.filter(|leader| leader.is_leader() && leader.term() == term)?;
            let mut news = leader.entries().between(leader.match_index(place), match_index);
            match news.any(|entry| content(entry) != Content::Other) {
                true => Says::Appended { index: match_index },
                false if is_for_read(sent) => Says::Confirmed,
                false => return None,
            }
        }
    })
}
