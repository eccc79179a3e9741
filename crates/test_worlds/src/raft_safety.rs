//! The five properties of figure 3 of the Raft paper, checked while a group runs.

use faultline_raft::{Entry, Raft, StateMachine};
use std::collections::BTreeMap;

/// Checks Raft's safety properties by inspecting each server after every step, against the history of the
/// whole group.
pub struct Safety<S: StateMachine> {
    /// Returns a fingerprint that distinguishes log entries.
    identity: fn(&S::Entry) -> u64,
    leaders: BTreeMap<u32, Leadership>,
    /// For each (index, term) seen: the entry's fingerprint, and the term of the preceding entry.
    entries: BTreeMap<(u64, u32), (u64, Option<u32>)>,
    /// For each committed index: the entry's term, and the lowest term in which a server knew it to be
    /// committed.
    committed: BTreeMap<u64, (u32, u32)>,
    /// For each server: its last log entry and its commit index at the previous check.
    seen: BTreeMap<usize, ((u64, u32), u64)>,
}

/// The leader of a term, and the index and term of its last observed log entry.
#[derive(Clone, Copy)]
struct Leadership {
    server: usize,
    last: (u64, u32),
}

impl<S: StateMachine> Safety<S> {
    pub fn new(identity: fn(&S::Entry) -> u64) -> Safety<S> {
        let (leaders, entries, committed, seen) = Default::default();
        Safety { identity, leaders, entries, committed, seen }
    }

    /// Returns the number of terms that have had a leader.
    pub fn elections(&self) -> usize {
        self.leaders.len()
    }

    /// Returns the highest index that any server has known to be committed.
    pub fn commit_index(&self) -> u64 {
        self.committed.last_key_value().map_or(0, |(index, _)| *index)
    }

    /// Checks one server's current state. Returns an error that names the violated safety property.
    pub fn look_at(&mut self, raft: &Raft<S>) -> Result<(), String> {
        let (log, id, term) = (raft.entries(), raft.id(), raft.term());
        let has = |(index, term): (u64, u32)| index < log.snapshot_index() || log.term(index) == Some(term);
        let last = (log.last_index(), log.last_term());
        let (checked, known) = match self.seen.insert(id, (last, raft.commit_index())) {
            Some((before, commit_index)) if has(before) => (before.0, commit_index),
            _ => (0, 0),
        };
        for index in checked.max(log.snapshot_index()) + 1..=log.last_index() {
            let entry = log.entry(index).expect("it is after the snapshot");
            let own = ((self.identity)(entry), log.term(index - 1));
            if *self.entries.entry((index, entry.term())).or_insert(own) != own {
                return Err(format!(
                    "log matching: server {id} has another entry {index} of term {}",
                    entry.term()
                ));
            }
        }
        for index in (known + 1).max(log.snapshot_index())..=raft.commit_index() {
            let own = log.term(index).expect("what is committed is in the log");
            let (first, since) = self.committed.entry(index).or_insert((own, term));
            *since = term.min(*since);
            if *first != own {
                return Err(format!(
                    "state machine safety: server {id} commits entry {index} of term {own}, not of term {first}"
                ));
            }
        }
        if !raft.is_leader() {
            return Ok(());
        }
        let before = self.leaders.insert(term, Leadership { server: id, last });
        match before {
            Some(Leadership { server, .. }) if server != id => {
                Err(format!("election safety: servers {server} and {id} lead term {term}"))
            }
            Some(Leadership { last, .. }) if !has(last) => {
                Err(format!("leader append-only: server {id} has lost its entry {}", last.0))
            }
            // By log matching, a log that has the last committed entry has all earlier ones.
            _ => match self.committed.iter().rfind(|(_, (_, since))| *since < term) {
                Some((index, (own, _))) if !has((*index, *own)) => Err(format!(
                    "leader completeness: server {id} leads term {term} without entry {index} of term {own}"
                )),
                _ => Ok(()),
            },
        }
    }
}
