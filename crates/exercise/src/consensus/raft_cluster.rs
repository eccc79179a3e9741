//! Raft logs that come from playing the steps of the protocol (Ongaro and Ousterhout, 2014, figure 2).
//!
//! In each term a server wins an election, appends entries, and copies parts of its log to some followers. As in figure 8 of
//! the paper, a new leader appends no empty entry. Votes use the log comparison of `faultline_raft`.

use crate::Dice;
use crate::notation::SERVERS;
use faultline_raft::is_up_to_date;
use serde_json::{Map, Value, json};

/// Maximum number of entries in a Raft log, so that it fits a diagram.
const ENTRIES_MAX: usize = 7;

pub struct Cluster {
    /// Each server's Raft log, as the term of each entry.
    pub logs: Vec<Vec<u32>>,
    /// The commit index of each server. The leader's is the one that it had at its election.
    pub commit_indexes: Vec<usize>,
    pub leader: usize,
    pub term: u32,
}

impl Cluster {
    /// Generates Raft logs by simulating the terms of `leaders` successive leaders. The last one is still the
    /// leader.
    pub fn play(dice: &mut Dice, servers: usize, leaders: usize) -> Cluster {
        let mut cluster =
            Cluster { logs: vec![Vec::new(); servers], commit_indexes: vec![0; servers], leader: 0, term: 0 };
        for round in 0..leaders {
            cluster.commit_indexes[cluster.leader] = cluster.commit_index();
            cluster.leader =
                dice.search(|dice| Some(dice.below(servers)).filter(|server| cluster.can_win(*server)));
            // A term passes without a leader after a split vote.
            cluster.term += 1 + u32::from(round > 0 && dice.percent(15));
            if round == 0 {
                cluster.start(dice);
            }
            cluster.lead(dice, round + 1 == leaders);
        }
        cluster
    }

    /// Simulates the first Raft leader committing some entries without failures.
    fn start(&mut self, dice: &mut Dice) {
        let length = dice.between(1, 2);
        self.logs.fill(vec![self.term; length]);
        self.commit_indexes.fill(length);
    }

    fn lead(&mut self, dice: &mut Dice, is_last: bool) {
        let (leader, servers) = (self.leader, self.logs.len());
        let length = (self.logs[leader].len() + dice.pick(&[0, 1, 1, 1, 2, 2])).min(ENTRIES_MAX);
        self.logs[leader].resize(length, self.term);
        let reached = if is_last { dice.between(1, servers - 1) } else { dice.between(0, servers / 2) };
        for follower in dice.distinct(reached, servers - 1) {
            let upto = length.saturating_sub(dice.pick(&[0, 0, 1, 1, 2]));
            self.append_entries((leader + 1 + follower) % servers, upto);
        }
    }

    /// Copies the leader's entries up to an index to a follower, which deletes its own only where they
    /// conflict.
    fn append_entries(&mut self, follower: usize, upto: usize) {
        if self.matching(follower) < upto {
            self.logs[follower] = self.logs[self.leader][..upto].to_vec();
        }
        self.commit_indexes[follower] = self.commit_indexes[follower].max(self.commit_index().min(upto));
    }

    /// Returns the length of the log prefix that a server shares with the leader.
    pub fn matching(&self, server: usize) -> usize {
        self.logs[server]
            .iter()
            .zip(&self.logs[self.leader])
            .take_while(|(own, leaders)| own == leaders)
            .count()
    }

    pub fn majority(&self) -> usize {
        self.logs.len() / 2 + 1
    }

    /// Returns the term and the index of a server's last log entry.
    pub fn last(&self, server: usize) -> (u32, u64) {
        (self.logs[server].last().copied().unwrap_or(0), self.logs[server].len() as u64)
    }

    /// Returns the servers that would vote for a candidate in a new term, including the candidate.
    pub fn voters(&self, candidate: usize) -> Vec<usize> {
        (0..self.logs.len()).filter(|voter| is_up_to_date(self.last(candidate), self.last(*voter))).collect()
    }

    pub fn can_win(&self, candidate: usize) -> bool {
        self.voters(candidate).len() >= self.majority()
    }

    /// Returns the servers that store the leader's log entry at a 1-based index.
    pub fn holders(&self, index: usize) -> Vec<usize> {
        (0..self.logs.len()).filter(|server| self.matching(*server) >= index).collect()
    }

    /// Returns the highest index of the leader's log that a majority stores.
    pub fn replicated(&self) -> usize {
        let mut matching: Vec<usize> = (0..self.logs.len()).map(|server| self.matching(server)).collect();
        matching.sort_unstable();
        matching[self.logs.len() - self.majority()]
    }

    /// Returns the leader's commit index, counting replicas only for entries of its own term (section 5.4.2
    /// of the Raft paper).
    pub fn commit_index(&self) -> usize {
        let (known, replicated) = (self.commit_indexes[self.leader], self.replicated());
        if replicated > known && self.logs[self.leader][replicated - 1] == self.term {
            replicated
        } else {
            known
        }
    }

    pub fn logs_json(&self) -> Value {
        self.logs
            .iter()
            .zip(SERVERS)
            .map(|(log, name)| (name.into(), json!(log)))
            .collect::<Map<_, _>>()
            .into()
    }
}
