//! Log replication on the follower, which makes its log match the leader's (section 5.3).

use crate::{AppendEntries, Entry, Host, Log, Message, Raft, Record, Role, Snapshot, StateMachine};
use std::rc::Rc;

impl<S: StateMachine> Raft<S> {
    pub(crate) fn on_append_entries(
        &mut self,
        leader: usize,
        append: &AppendEntries<S>,
        host: &mut impl Host<S>,
    ) {
        if append.term < self.current_term {
            return host.send(leader, Message::NewerTerm { term: self.current_term });
        }
        self.see_term(append.term, host);
        // A term can have two leaders only if voters, or the service that appoints leaders, have lost their
        // disks.
        if self.is_leader() {
            return;
        }
        (self.role, self.leader) = (Role::Follower, Some(leader));
        self.leader_trusted_until = host.now() + self.settings.election_timeout;
        self.leader_sent = self.leader_sent.max(append.sent);
        self.reset_election_timer(host);
        if let Some(hint) = self.mismatch(append) {
            let Some(snapshot) = &append.snapshot else {
                let (term, prev_log_index) = (self.current_term, append.prev_log_index);
                return host.send(leader, Message::Rejected { term, prev_log_index, hint });
            };
            self.install(snapshot, host);
        }
        let has_appended = self.append_new(append, host);
        self.verified_index = self.verified_index.max(append.prev_log_index + append.entries.len() as u64);
        self.commit_index = self.commit_index.max(append.leader_commit.min(self.verified_index));
        if self.commit_index == append.leader_commit
            && self.log.term(self.commit_index) == Some(self.current_term)
        {
            self.abstains_until = None;
        }
        if has_appended { self.sync_entries(host) } else { self.acknowledge(host) }
    }

    /// Runs the `AppendEntries` consistency check. On failure, returns the index after which the leader
    /// should retry, skipping the whole conflicting term.
    fn mismatch(&self, append: &AppendEntries<S>) -> Option<u64> {
        let previous = append.prev_log_index;
        if previous < self.log.snapshot_index() {
            // An elected leader has all that is committed. An appointed one may lack what this snapshot holds.
            return (self.settings.is_appointed && self.verified_index == 0).then_some(append.snapshot_index);
        }
        let Some(term) = self.log.term(previous) else { return Some(self.log.last_index()) };
        if term == append.prev_log_term {
            return None;
        }
        let mut hint = previous.saturating_sub(1);
        while hint > self.commit_index && self.log.term(hint) == Some(term) {
            hint -= 1;
        }
        Some(hint)
    }

    /// Replaces the log with the leader's snapshot. No fsync is awaited, because a snapshot holds only
    /// committed entries.
    fn install(&mut self, snapshot: &Rc<Snapshot<S>>, host: &mut impl Host<S>) {
        let index = snapshot.last_index;
        self.log = Log::after(Rc::clone(snapshot));
        self.truncations += 1;
        (self.stable_index, self.verified_index, self.commit_index) = (index, index, index);
        host.write(Record::Snapshot(Rc::clone(snapshot)));
    }

    /// Appends the entries that the follower lacks, truncating any conflicting ones. Returns whether anything
    /// was appended.
    fn append_new(&mut self, append: &AppendEntries<S>, host: &mut impl Host<S>) -> bool {
        let mut has_appended = false;
        for (index, entry) in (append.prev_log_index + 1..).zip(&append.entries) {
            if index <= self.log.snapshot_index() || self.log.term(index) == Some(entry.term()) {
                continue;
            }
            if index <= self.log.last_index() {
                self.truncate(index - 1);
            }
            self.append(entry.clone(), host);
            has_appended = true;
        }
        has_appended
    }

    fn truncate(&mut self, last_index: u64) {
        self.log.truncate(last_index);
        self.truncations += 1;
        self.stable_index = self.stable_index.min(last_index);
        self.verified_index = self.verified_index.min(last_index);
        // The commit index decreases only if a majority has lost entries that it had acknowledged.
        self.commit_index = self.commit_index.min(last_index);
    }

    /// Acknowledges to the leader the highest index that both matches the leader's log and is durable here.
    pub(crate) fn acknowledge(&mut self, host: &mut impl Host<S>) {
        if let Some(leader) = self.leader.filter(|_| self.is_term_durable && self.role == Role::Follower) {
            let match_index = self.verified_index.min(self.stable_index);
            host.send(
                leader,
                Message::Appended { term: self.current_term, match_index, sent: self.leader_sent },
            );
        }
    }
}
