//! The leader's duties: log replication (section 5.3), commitment (5.4.2) and leadership transfer (thesis
//! 3.10).

use crate::{AppendEntries, Host, Message, Quorum, Raft, Role, StateMachine};
use faultline_engine::SimTime;
use std::rc::Rc;

/// Maximum number of unacknowledged entries in flight to one follower.
const IN_FLIGHT_MAX: u64 = 1_024;

/// The leader's record of one follower's replication progress.
#[derive(Clone, Copy)]
pub(crate) struct Progress {
    match_index: u64,
    next_index: u64,
    flow: Flow,
    /// The times of the follower's last response and of the last message sent to it.
    pub heard: SimTime,
    pub sent: SimTime,
    /// The send time of the latest message that the follower has acknowledged.
    pub acknowledged: Option<SimTime>,
    snapshot_sent: Option<SimTime>,
}

#[derive(Clone, Copy, PartialEq)]
enum Flow {
    /// The leader is searching for the last entry that both logs share, one message at a time.
    Probe {
        is_waiting: bool,
    },
    Replicate,
}

impl Progress {
    /// Creates the progress of a follower that has just acknowledged the whole log.
    pub fn caught_up(last_index: u64, now: SimTime) -> Progress {
        Progress {
            match_index: last_index,
            next_index: last_index + 1,
            flow: Flow::Replicate,
            heard: now,
            sent: now,
            acknowledged: Some(now),
            snapshot_sent: None,
        }
    }

    fn unknown(last_index: u64, now: SimTime) -> Progress {
        let flow = Flow::Probe { is_waiting: false };
        Progress {
            match_index: 0,
            flow,
            sent: SimTime::ZERO,
            acknowledged: None,
            ..Progress::caught_up(last_index, now)
        }
    }

    fn has_room(&self, last_index: u64) -> bool {
        match self.flow {
            Flow::Probe { is_waiting } => !is_waiting,
            Flow::Replicate => {
                self.next_index <= last_index && self.next_index - self.match_index <= IN_FLIGHT_MAX
            }
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Transfer {
    to: usize,
    pub until: SimTime,
}

impl<S: StateMachine> Raft<S> {
    pub fn become_leader(&mut self, host: &mut impl Host<S>) {
        (self.role, self.leader) = (Role::Leader, Some(self.id));
        self.term_start = self.log.last_index() + 1;
        self.has_given_up_lease = false;
        self.progress = vec![Progress::unknown(self.log.last_index(), host.now()); self.settings.servers];
        let empty = host.elected(self);
        self.propose(empty, host);
    }

    /// Appends an entry in the leader's term and replicates it to all servers. Returns the entry's index.
    pub fn propose(&mut self, entry: S::Entry, host: &mut impl Host<S>) -> u64 {
        debug_assert!(self.is_leader(), "only a leader proposes");
        self.append(entry, host);
        let index = self.log.last_index();
        self.replicate(host);
        self.sync_entries(host);
        index
    }

    /// Returns the highest index of the leader's log that a server is known to have stored durably.
    pub fn match_index(&self, server: usize) -> u64 {
        match self.progress.get(server) {
            Some(_) if server == self.id => self.stable_index,
            progress => progress.map_or(0, |progress| progress.match_index),
        }
    }

    /// Returns the time of a server's last response to this leader.
    pub fn heard(&self, server: usize) -> Option<SimTime> {
        self.progress.get(server).map(|progress| progress.heard)
    }

    /// Resets a server's match index, so that its earlier acknowledgements no longer count.
    pub fn distrust(&mut self, server: usize) {
        self.progress[server].match_index = 0;
    }

    /// Sends entries to every follower, up to its in-flight limit. Followers at the same position share one
    /// message.
    fn replicate(&mut self, host: &mut impl Host<S>) {
        let mut last: Option<Rc<AppendEntries<S>>> = None;
        for peer in self.others() {
            while self.progress[peer].has_room(self.log.last_index()) {
                let needs_snapshot = self.progress[peer].next_index <= self.log.snapshot_index();
                last = Some(self.send_entries(peer, last, needs_snapshot, self.settings.entries_max, host));
            }
        }
    }

    pub(crate) fn send_due_heartbeats(&mut self, host: &mut impl Host<S>) {
        for peer in self.others() {
            if host.now().since(self.progress[peer].sent) >= self.settings.heartbeat {
                self.send_heartbeat(peer, host);
            }
        }
    }

    /// Sends a heartbeat, with the next entries unless the link is congested. The response reveals whether
    /// earlier entries were lost.
    pub(crate) fn send_heartbeat(&mut self, peer: usize, host: &mut impl Host<S>) {
        let entries_max = if self.is_congested(peer, host) { 0 } else { self.settings.entries_max };
        self.send_entries(peer, None, false, entries_max, host);
    }

    fn is_congested(&self, peer: usize, host: &mut impl Host<S>) -> bool {
        host.send_backlog(peer) > self.settings.heartbeat
    }

    fn send_entries(
        &mut self,
        peer: usize,
        like: Option<Rc<AppendEntries<S>>>,
        needs_snapshot: bool,
        entries_max: u64,
        host: &mut impl Host<S>,
    ) -> Rc<AppendEntries<S>> {
        let (now, snapshot_index) = (host.now(), self.log.snapshot_index());
        let previous = (self.progress[peer].next_index - 1).clamp(snapshot_index, self.log.last_index());
        let has_snapshot = previous == snapshot_index && (S::IS_SMALL || needs_snapshot);
        let like =
            like.filter(|like| like.prev_log_index == previous && like.snapshot.is_some() == has_snapshot);
        let append = like.unwrap_or_else(|| self.entries_after(previous, has_snapshot, entries_max, now));
        let progress = &mut self.progress[peer];
        progress.sent = now;
        progress.next_index = previous + 1;
        match &mut progress.flow {
            Flow::Probe { is_waiting } => *is_waiting = true,
            Flow::Replicate => progress.next_index += append.entries.len() as u64,
        }
        if has_snapshot && !S::IS_SMALL {
            progress.snapshot_sent = Some(now);
        }
        host.send(peer, Message::AppendEntries(Rc::clone(&append)));
        append
    }

    fn entries_after(
        &self,
        previous: u64,
        has_snapshot: bool,
        entries_max: u64,
        now: SimTime,
    ) -> Rc<AppendEntries<S>> {
        Rc::new(AppendEntries {
            term: self.current_term,
            prev_log_index: previous,
            prev_log_term: self.log.term(previous).expect("it is kept, or ends the snapshot"),
            entries: self.log.between(previous, previous + entries_max).cloned().collect(),
            leader_commit: self.commit_index,
            snapshot_index: self.log.snapshot_index(),
            snapshot: has_snapshot.then(|| Rc::clone(self.log.snapshot())),
            sent: now,
        })
    }

    /// Steps down if a response has a later term. Returns whether this server is still the leader of the
    /// response's term.
    fn is_answered_in(&mut self, term: u32, host: &mut impl Host<S>) -> bool {
        self.see_term(term, host);
        term == self.current_term && self.is_leader()
    }

    pub(crate) fn on_appended(
        &mut self,
        peer: usize,
        term: u32,
        match_index: u64,
        sent: SimTime,
        host: &mut impl Host<S>,
    ) {
        if !self.is_answered_in(term, host) {
            return;
        }
        // A higher index can only come from a response to an earlier leader of the same term, after disks
        // were lost.
        let match_index = match_index.min(self.log.last_index());
        let progress = &mut self.progress[peer];
        progress.heard = host.now();
        progress.acknowledged = progress.acknowledged.max(Some(sent));
        progress.match_index = progress.match_index.max(match_index);
        progress.next_index = progress.next_index.max(match_index + 1);
        progress.flow = Flow::Replicate;
        self.advance_commit_index(host);
        if self.is_leader() {
            self.replicate(host);
            self.finish_transfer(host);
        }
    }

    pub(crate) fn on_rejected(
        &mut self,
        peer: usize,
        term: u32,
        prev_log_index: u64,
        hint: u64,
        host: &mut impl Host<S>,
    ) {
        if !self.is_answered_in(term, host) {
            return;
        }
        let (now, patience) = (host.now(), self.settings.election_timeout);
        let is_congested = self.is_congested(peer, host);
        let progress = &mut self.progress[peer];
        progress.heard = now;
        // Ignore a rejection of a message that was sent before the last probe or snapshot.
        let is_outdated = progress.flow != Flow::Replicate && prev_log_index + 1 != progress.next_index;
        if is_outdated
            || progress.snapshot_sent.is_some_and(|sent| now.since(sent) < patience || is_congested)
        {
            return;
        }
        progress.flow = Flow::Probe { is_waiting: false };
        progress.next_index = hint + 1;
        // The match index decreases only if the follower has lost entries that it had acknowledged.
        progress.match_index = progress.match_index.min(hint);
        self.replicate(host);
    }

    /// Advances the commit index to the highest entry that a quorum stores, if that entry is from the
    /// leader's own term (section 5.4.2).
    pub fn advance_commit_index(&mut self, host: &mut impl Host<S>) {
        let replicated = match host.quorum() {
            Quorum::Majority => self.reached_by_majority(|server| self.match_index(server)),
            Quorum::All(servers) => servers.iter().map(|server| self.match_index(server)).min(),
            Quorum::Unreachable => None,
        };
        let counts = |index: &u64| *index >= self.term_start || self.settings.counts_old_terms;
        let Some(index) = replicated.filter(|index| *index > self.commit_index).filter(counts) else {
            return;
        };
        self.commit_index = index;
        host.committed(self);
        if !self.voters().contains(self.id) && self.is_change_committed() {
            self.become_follower(None, host);
        }
    }

    /// Returns the highest value of `of` that a majority of the voters has reached.
    pub(crate) fn reached_by_majority<T: Ord + Copy>(&self, of: impl Fn(usize) -> T) -> Option<T> {
        let voters = self.voters();
        voters.iter().map(&of).filter(|value| voters.has_majority(|server| of(server) >= *value)).max()
    }

    /// Transfers leadership to a voter once it has the whole log, or gives up after an election timeout. The
    /// host should propose nothing meanwhile.
    pub fn transfer_leadership(&mut self, to: usize, host: &mut impl Host<S>) {
        if self.is_leader() && to != self.id && self.voters().contains(to) {
            self.transfer = Some(Transfer { to, until: host.now() + self.settings.election_timeout });
            self.finish_transfer(host);
        }
    }

    /// Returns the target of the leadership transfer in progress, if any.
    pub fn transferee(&self) -> Option<usize> {
        self.transfer.map(|transfer| transfer.to)
    }

    fn finish_transfer(&mut self, host: &mut impl Host<S>) {
        if let Some(to) = self.transferee().filter(|to| self.match_index(*to) == self.log.last_index()) {
            self.has_given_up_lease = true;
            host.send(to, Message::TimeoutNow { term: self.current_term });
        }
    }
}
