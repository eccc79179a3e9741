//! A node of the configuration service as a server of a [Raft](faultline_raft) group. It acts only while it holds a leader's lease.

use super::state::{Applied, ConfigState};
use crate::event::{SqlEvent, SqlHost, SqlTimer, SqlToken};
use crate::message::SqlMessage;
use crate::record::{ConfigDisk, ConfigRecord, SqlRecord};
use crate::settings::SqlSettings;
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use faultline_raft::{Host, Log, Message, Raft, Role, Settings, Synced};
use std::rc::Rc;

/// A Raft message between nodes of the configuration service.
pub type Agreement = Message<Applied>;

/// Number of lease periods for which a node that lost its disk waits for a leader before voting again. No
/// shard can fail over meanwhile, so the wait only just outlasts one election.
const ABSTENTION: u64 = 3;
/// Maximum number of uncommitted configuration states. Further proposals are refused.
const PROPOSED_MAX: u64 = 1_024;
/// Number of committed states that the log retains for lagging followers.
const KEPT: u64 = 64;
const HEARTBEATS_PER_LEASE: u64 = 8;

#[derive(Clone)]
pub struct Member {
    raft: Raft<Applied>,
    group: Group,
}

#[derive(Clone)]
struct Group {
    settings: Rc<SqlSettings>,
    first: Rc<ConfigState>,
}

impl Group {
    fn state_at<'a>(&'a self, log: &'a Log<Applied>, index: u64) -> &'a Rc<ConfigState> {
        log.entry(index).or(log.snapshot().state.0.as_ref()).unwrap_or(&self.first)
    }

    /// Returns a copy of the leader's newest state, numbered as its next log entry.
    fn next_state(&self, raft: &Raft<Applied>) -> ConfigState {
        let last = raft.entries().last_index();
        ConfigState {
            term: raft.term(),
            number: last + 1,
            ..ConfigState::clone(self.state_at(raft.entries(), last))
        }
    }
}

impl Member {
    pub fn new(settings: Rc<SqlSettings>, place: usize) -> Member {
        let lease = settings.failover.leader_lease;
        let heartbeat = SimDuration(lease.0 / HEARTBEATS_PER_LEASE);
        let rules = Settings {
            leases: true,
            abstention: ABSTENTION,
            ..Settings::new(settings.config.len(), lease, heartbeat)
        };
        let first = Rc::new(ConfigState::first(Rc::clone(&settings.first_map)));
        Member { raft: Raft::new(rules, place), group: Group { settings, first } }
    }

    pub fn raft(&self) -> &Raft<Applied> {
        &self.raft
    }

    /// Returns the last configuration state that this node knows to be committed.
    pub fn agreed(&self) -> &Rc<ConfigState> {
        self.group.state_at(self.raft.entries(), self.raft.commit_index())
    }

    /// Returns the newest configuration state in the log, committed or not.
    pub fn newest(&self) -> &ConfigState {
        self.group.state_at(self.raft.entries(), self.raft.entries().last_index())
    }

    pub fn term(&self) -> u32 {
        self.raft.term()
    }

    pub fn follows(&self) -> bool {
        self.raft.role() == Role::Follower
    }

    /// Returns whether this node holds the leader's lease at `now` on its own clock.
    pub fn leads(&self, now: SimTime) -> bool {
        self.raft.holds_lease(now)
    }

    pub fn on_start<P: SqlHost>(&mut self, disk: &ConfigDisk, ctx: &mut Context<P>) {
        self.raft.recover(disk, 0);
        self.raft.start(ctx.is_first_start(), &mut OnNode(&self.group, ctx));
        ctx.set_clock_timer(self.raft.settings().heartbeat, SqlTimer::Raft);
    }

    pub fn on_tick<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let host = &mut OnNode(&self.group, ctx);
        self.raft.on_tick(host);
        self.raft.compact(self.raft.commit_index().saturating_sub(KEPT), host);
        ctx.set_clock_timer(self.raft.settings().heartbeat, SqlTimer::Raft);
    }

    pub fn expire_election_timer<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.raft.expire_election_timer(&mut OnNode(&self.group, ctx));
    }

    pub fn on_synced<P: SqlHost>(&mut self, synced: Synced, ctx: &mut Context<P>) {
        self.raft.on_synced(synced, &mut OnNode(&self.group, ctx));
    }

    pub fn on_message<P: SqlHost>(&mut self, from: NodeId, message: Agreement, ctx: &mut Context<P>) {
        if let Some(place) = self.group.settings.config.iter().position(|node| *node == from) {
            self.raft.on_message(place, message, &mut OnNode(&self.group, ctx));
        }
    }

    /// Proposes the newest state with `change` applied. Returns its log index, or `None` if this node is not
    /// the leader or too many proposals are pending.
    pub fn propose<P: SqlHost>(
        &mut self,
        change: impl FnOnce(&mut ConfigState),
        ctx: &mut Context<P>,
    ) -> Option<u64> {
        if !self.raft.is_leader()
            || self.raft.entries().last_index() - self.raft.commit_index() >= PROPOSED_MAX
        {
            return None;
        }
        let mut state = self.group.next_state(&self.raft);
        change(&mut state);
        Some(self.raft.propose(Rc::new(state), &mut OnNode(&self.group, ctx)))
    }
}

struct OnNode<'a, 'c, P: SqlHost>(&'a Group, &'a mut Context<'c, P>);

impl<P: SqlHost> Host<Applied> for OnNode<'_, '_, P> {
    fn now(&self) -> SimTime {
        self.1.clock()
    }

    fn draw(&mut self) -> f64 {
        self.1.random().unit()
    }

    fn send(&mut self, to: usize, message: Agreement) {
        self.1.send(self.0.settings.config[to], SqlMessage::Agreement(message));
    }

    fn write(&mut self, record: ConfigRecord) {
        self.1.disk_append(SqlRecord::Config(record));
    }

    fn sync(&mut self, synced: Synced) {
        self.1.disk_sync(SqlToken::Raft(synced));
    }

    fn elected(&mut self, raft: &Raft<Applied>) -> Rc<ConfigState> {
        self.1.output(SqlEvent::Leads { node: self.1.id(), term: raft.term() });
        Rc::new(self.0.next_state(raft))
    }

    fn deposed(&mut self, _: &Raft<Applied>) {
        self.1.output(SqlEvent::LeadsNoMore { node: self.1.id() });
    }
}
