//! What the servers of a group send each other.

use crate::{Entry, Snapshot, StateMachine};
use faultline_engine::SimTime;
use std::rc::Rc;

/// Why a vote is asked for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Election {
    /// To learn whether it would win. No term or vote changes.
    PreVote,
    TimedOut,
    /// The leader has asked for it, so servers that hear that leader vote all the same.
    Transfer,
}

/// Entries for a follower. Without any, it is a heartbeat.
#[derive(Clone, Debug)]
pub struct AppendEntries<S: StateMachine> {
    pub term: u32,
    pub prev_log_index: u64,
    pub prev_log_term: u32,
    pub entries: Vec<S::Entry>,
    pub leader_commit: u64,
    /// The last index of the leader's snapshot. If that is `prev_log_index`, the snapshot itself may come along.
    pub snapshot_index: u64,
    pub snapshot: Option<Rc<Snapshot<S>>>,
    /// By the leader's clock.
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
    /// The follower has the leader's log up to an index, and has heard what that `sent` at this time.
    Appended {
        term: u32,
        match_index: u64,
        sent: SimTime,
    },
    /// The follower lacks the entry at `prev_log_index`. The leader should go on after `hint`.
    Rejected {
        term: u32,
        prev_log_index: u64,
        hint: u64,
    },
    /// The leader asks a follower that has its whole log to stand at once.
    TimeoutNow {
        term: u32,
    },
    /// The answer to a message of an earlier term.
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

    /// The entries that it carries.
    pub fn entries(&self) -> &[S::Entry] {
        if let Message::AppendEntries(append) = self { &append.entries } else { &[] }
    }
}
