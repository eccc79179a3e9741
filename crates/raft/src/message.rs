//! The messages that the servers of a Raft group exchange.

use crate::{Entry, Snapshot, StateMachine};
use faultline_engine::SimTime;
use std::rc::Rc;

/// The type of election for which a vote is requested.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Election {
    /// A pre-vote, which tests whether the server would win without changing any term or vote.
    PreVote,
    TimedOut,
    /// An election requested by the leader for a leadership transfer. Servers vote even though they still
    /// hear from that leader.
    Transfer,
}

/// The leader's request to append entries to a follower's log. With no entries, it is a heartbeat.
#[derive(Clone, Debug)]
pub struct AppendEntries<S: StateMachine> {
    pub term: u32,
    pub prev_log_index: u64,
    pub prev_log_term: u32,
    pub entries: Vec<S::Entry>,
    pub leader_commit: u64,
    /// The last index of the leader's snapshot. If it equals `prev_log_index`, the message may include the
    /// snapshot.
    pub snapshot_index: u64,
    pub snapshot: Option<Rc<Snapshot<S>>>,
    /// The send time on the leader's clock, which the response echoes.
    pub sent: SimTime,
}

#[derive(Clone, Debug)]
pub enum Message<S: StateMachine> {
    RequestVote {
        term: u32,
        election: Election,
        last_log_index: u64,
        last_log_term: u32,
    },
    Vote {
        term: u32,
        is_pre_vote: bool,
    },
    AppendEntries(Rc<AppendEntries<S>>),
    /// A successful `AppendEntries` response: the follower matches the leader up to `match_index`. `sent`
    /// echoes the leader's latest send time.
    Appended {
        term: u32,
        match_index: u64,
        sent: SimTime,
    },
    /// A failed `AppendEntries` response: the follower lacks the entry at `prev_log_index`. The leader should
    /// retry after index `hint`.
    Rejected {
        term: u32,
        prev_log_index: u64,
        hint: u64,
    },
    /// The leader tells a fully caught-up follower to start an election at once, to transfer leadership.
    TimeoutNow {
        term: u32,
    },
    /// The response to a message with a stale term, carrying the current term.
    NewerTerm {
        term: u32,
    },
}

impl<S: StateMachine> Message<S> {
    pub fn bytes(&self) -> u32 {
        let Message::AppendEntries(append) = self else { return 24 };
        let snapshot = append.snapshot.iter().map(|snapshot| snapshot.state.size());
        append.entries.iter().map(Entry::size).chain(snapshot).fold(48, u32::saturating_add)
    }

    /// Returns the log entries that the message carries.
    pub fn entries(&self) -> &[S::Entry] {
        if let Message::AppendEntries(append) = self { &append.entries } else { &[] }
    }
}
