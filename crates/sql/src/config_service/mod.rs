//! Configuration service: it decides which server is the primary of each shard.
//!
//! Models: one service that does the jobs of ZooKeeper or etcd, and of Orchestrator (3.2) or VTOrc (Vitess 20). It has one
//! node, or three nodes that agree by majority (consensus with Raft). One of the three is the leader for as long as a
//! majority confirms it. When the nodes cannot agree, no replica is promoted.
//!
//! The leader regularly asks every MySQL node whether it is alive, and counts the misses in a row. If a primary misses too
//! many checks, the replica with the most transactions replaces it, under a higher version number (epoch). This failover
//! has these steps:
//! - A majority agrees on the failover.
//! - The proxies are told that the shard has no primary.
//! - The old primary is stopped from taking writes (fencing), if that is switched on. Its lease runs out, or it is switched
//!   off, or its replicas stop confirming its commits.
//! - The new primary executes the transactions that it has received, and takes over.
//! - A majority agrees again, and all nodes are told.
//!
//! After a failover, the same shard gets no other failover for a while (anti-flapping, as in Orchestrator; Vitess 20 has
//! none). In a planned switchover the primary stops first, and a replica takes over when it has every write. Replicas in
//! other regions can be excluded from taking over.
//!
//! When an operator asks for it, the service moves a range of keys to another shard. It copies the rows, catches up with
//! new writes, pauses writes for a limited time, compares the rows, and publishes a new shard map. A cancelled move leaves
//! nothing behind. A move starts again after a failover, and fails after five pauses that took too long. The service also passes schema changes on to primaries. It has a shard restored from its backups when an
//! operator asks, or when nothing is left of the shard.
//!
//! Simplified: the service reaches the power switches in a tenth of a second, over a management network that never fails. A
//! new leader does not know when the old leader's last failover was. Leases assume that all clocks run equally fast; the
//! clocks may show different times. A node of the service that loses its disk does not vote until it has caught up. The
//! real Orchestrator does not count misses: it asks the replicas whether they have lost the primary too. It chooses a
//! replica by rules. By default, it does not wait until that replica has executed the transactions that it has received.
//! Neither Orchestrator nor Vitess gives primaries a lease. After a failover, a move copies all rows again; Vitess continues
//! from the position that it has saved.
//!
//! Left out: witnesses (nodes that only vote).

mod failover;
pub mod member;
mod resharding;
mod restoring;
mod schema_change;
pub mod state;
mod switchover;

use super::driver;
use super::event::{Admin, SqlEvent, SqlHost, SqlTimer, SqlToken};
use super::message::{Pong, SqlMessage};
use super::record::ConfigDisk;
use super::settings::{Fencing, SqlSettings};
use super::shard_map::{ShardEntry, ShardMap};
use failover::{Failover, Phase};
use faultline_describe::operation::Failure;
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use faultline_workload::route::Topology;
use member::Member;
use resharding::Resharding;
use std::rc::Rc;

/// Interval at which the leader drives pending operator requests.
const LOOK_EVERY: SimDuration = SimDuration::from_ms(20);

/// The configuration leader's health record for one MySQL server.
#[derive(Clone, Debug)]
pub struct Health {
    pub node: NodeId,
    shard: usize,
    /// Consecutive health checks without an answer.
    pub missed: u32,
    answered_round: u32,
    answered: Option<Pong>,
    /// The last epoch for which the server confirmed that it paused for a change of primary, and whether it
    /// had executed all its transactions.
    held: (u32, bool),
}

/// A node of the configuration service.
#[derive(Clone)]
pub struct ConfigService {
    settings: Rc<SqlSettings>,
    member: Member,
    health: Vec<Health>,
    failovers: Vec<Failover>,
    resharding: Resharding,
    /// The number of each shard's pending schema change, if any.
    schema_changes: Vec<Option<u64>>,
    /// Each shard's pending restore request, if any.
    restores: Vec<Option<restoring::RestoreRequest>>,
    /// Why the range move or switchover failed that this node has reported on last.
    pub(crate) failure: Option<Failure>,
    operation_timer_set: bool,
    round: u32,
    /// The Raft term in which this node last began to act as leader.
    acts_in: u32,
    /// The last shard map that this node broadcast.
    announced: Rc<ShardMap>,
    /// The number of topology updates sent to direct callers, and the unavailable servers in the latest
    /// update.
    topology_sent: (u32, Vec<NodeId>),
}

impl ConfigService {
    /// Creates the configuration node with the given index in the service's Raft group.
    pub fn new(settings: Rc<SqlSettings>, index: usize) -> ConfigService {
        let map = &settings.first_map;
        let watched = |(shard, entry): (usize, &ShardEntry)| {
            let nodes = entry.nodes.clone().into_iter();
            nodes.map(move |node| Health {
                node,
                shard,
                missed: 0,
                answered_round: 0,
                answered: None,
                held: (0, false),
            })
        };
        ConfigService {
            health: map.shards.iter().enumerate().flat_map(watched).collect(),
            failovers: vec![Failover::default(); map.shards.len()],
            member: Member::new(Rc::clone(&settings), index),
            announced: Rc::clone(map),
            topology_sent: (0, Vec::new()),
            resharding: Resharding::default(),
            schema_changes: vec![None; map.shards.len()],
            restores: vec![None; map.shards.len()],
            failure: None,
            operation_timer_set: false,
            round: 0,
            acts_in: 0,
            settings,
        }
    }

    /// Returns the last shard map that this node knows to be committed.
    pub fn map(&self) -> &ShardMap {
        &self.member.agreed().map
    }

    pub fn member(&self) -> &Member {
        &self.member
    }

    pub fn health(&self) -> &[Health] {
        &self.health
    }

    pub fn threshold(&self) -> u32 {
        self.settings.failover.health_threshold
    }

    /// Returns whether this node leads the configuration service at `now` on its own clock.
    pub fn leads(&self, now: SimTime) -> bool {
        self.member.leads(now)
    }

    /// Returns whether this node is a Raft follower, with or without a known leader.
    pub fn follows(&self) -> bool {
        self.member.follows()
    }

    /// Returns whether the configuration service has only one node.
    pub fn is_alone(&self) -> bool {
        self.settings.config.len() == 1
    }

    pub fn term(&self) -> u32 {
        self.member.term()
    }

    pub fn on_start<P: SqlHost>(&mut self, disk: &ConfigDisk, ctx: &mut Context<P>) {
        self.member.on_start(disk, ctx);
        ctx.set_timer(self.settings.failover.health_interval, SqlTimer::HealthRound);
    }

    pub fn on_timer<P: SqlHost>(&mut self, timer: SqlTimer, ctx: &mut Context<P>) {
        match timer {
            SqlTimer::Raft => self.member.on_tick(ctx),
            SqlTimer::HealthRound => {
                if self.acts(ctx) {
                    self.round += 1;
                    for health in &self.health {
                        ctx.send(health.node, SqlMessage::Ping { round: self.round });
                    }
                    let timeout = self.settings.failover.health_timeout;
                    ctx.set_timer(timeout, SqlTimer::HealthCheck { round: self.round });
                }
                ctx.set_timer(self.settings.failover.health_interval, SqlTimer::HealthRound);
            }
            SqlTimer::HealthCheck { round } if self.acts(ctx) => self.check_round(round, ctx),
            SqlTimer::Failover => self.advance_failovers(ctx),
            SqlTimer::Operation => self.operation_timer(ctx),
            _ => {}
        }
        self.act_on_committed_state(ctx);
    }

    pub fn on_token<P: SqlHost>(&mut self, token: SqlToken, ctx: &mut Context<P>) {
        if let SqlToken::Raft(synced) = token {
            self.member.on_synced(synced, ctx);
            self.act_on_committed_state(ctx);
        }
    }

    pub fn on_message<P: SqlHost>(&mut self, from: NodeId, message: SqlMessage, ctx: &mut Context<P>) {
        match message {
            SqlMessage::Agreement(message) => self.member.on_message(from, message, ctx),
            SqlMessage::MapRequest { .. } if self.settings.callers.contains(&from) && self.acts(ctx) => {
                self.send_topology(ctx);
            }
            SqlMessage::MapRequest { version } if !self.settings.callers.contains(&from) => {
                let map = &self.member.agreed().map;
                if map.version > version {
                    ctx.send(from, SqlMessage::Map(Rc::clone(map)));
                }
            }
            SqlMessage::Pong(pong) if self.acts(ctx) => self.on_pong(from, pong, ctx),
            SqlMessage::Held { epoch, pong, is_executed } if self.acts(ctx) => {
                self.on_held(from, epoch, pong, is_executed, ctx);
            }
            SqlMessage::Promoted { epoch, .. } if self.acts(ctx) => self.on_promoted(from, epoch, ctx),
            SqlMessage::Importing { id, progress } if self.acts(ctx) => {
                self.on_importing(from, id, progress, ctx);
            }
            SqlMessage::Frozen { id, attempt, sequence, digest } if self.acts(ctx) => {
                self.on_frozen(from, id, attempt, (sequence, digest), ctx);
            }
            SqlMessage::Restored { number } if self.acts(ctx) => self.on_restored(from, number, ctx),
            SqlMessage::NothingToRestore { number } if self.acts(ctx) => {
                self.on_nothing_to_restore(from, number, ctx);
            }
            SqlMessage::Altered { number } if self.acts(ctx) => self.on_altered(from, number),
            SqlMessage::LeaseRequest { epoch, asked } if self.acts(ctx) => {
                self.on_lease_request(from, epoch, asked, ctx);
            }
            _ => {}
        }
        self.act_on_committed_state(ctx);
    }

    pub fn expire_election_timer<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.member.expire_election_timer(ctx);
    }

    /// Handles an operator's request or its cancellation.
    pub fn on_admin<P: SqlHost>(&mut self, admin: Admin, ctx: &mut Context<P>) {
        match admin {
            Admin::Split { .. } | Admin::Merge { .. } => self.resharding.want(Some(admin)),
            Admin::GiveUpMove => self.resharding.want(None),
            Admin::ChangeSchema { shard } => self.want_schema_change(shard, ctx),
            Admin::GiveUpSchemaChange { shard } => self.give_up_schema_change(shard),
            Admin::Restore { shard, back } => self.want_restore(shard, back, ctx),
            Admin::GiveUpRestore { shard } => self.give_up_restore(shard),
            Admin::SwitchOver { shard } => self.switch_over(usize::from(shard), ctx),
            Admin::Rebuild { .. } | Admin::LongTransaction { .. } | Admin::HandOver { .. } => {}
        }
        self.set_operation_timer(ctx);
    }

    fn set_operation_timer<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        if !self.operation_timer_set {
            self.operation_timer_set = true;
            ctx.set_timer(LOOK_EVERY, SqlTimer::Operation);
        }
    }

    /// Drives the pending range moves, schema changes, restores and switchovers.
    fn operation_timer<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.operation_timer_set = false;
        if self.acts(ctx) {
            if self.moves_are_due() {
                self.drive_move(ctx);
            }
            self.drive_schema_changes(ctx);
            self.drive_restores(ctx);
            self.drive_holds(ctx);
        }
        if self.moves_are_due() || self.wants_schema_change() || self.wants_restore() {
            self.set_operation_timer(ctx);
        }
    }

    fn acts<P: SqlHost>(&self, ctx: &Context<P>) -> bool {
        self.member.leads(ctx.clock()) && self.acts_in == self.member.term()
    }

    /// Acts on newly committed configuration states, if this node is the leader.
    fn act_on_committed_state<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        if !self.member.leads(ctx.clock()) {
            return;
        }
        if self.acts_in != self.member.term() {
            self.begin_to_act(ctx);
        }
        if self.announced.version < self.map().version {
            self.announce(false, ctx);
        }
        self.advance_failovers(ctx);
    }

    /// Starts a term as leader: resets stale health records, and announces the map in case other nodes missed
    /// it.
    fn begin_to_act<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.acts_in = self.member.term();
        let granted_until = match self.settings.failover.fencing {
            Fencing::Lease(length) => ctx.monotonic() + length,
            Fencing::None | Fencing::SemiSync | Fencing::Shutdown { .. } => SimTime::ZERO,
        };
        let targets = &self.member.agreed().targets;
        self.failovers = targets.iter().map(|target| Failover::since(granted_until, *target)).collect();
        for health in &mut self.health {
            health.missed = 0;
            health.answered = None;
            health.answered_round = self.round;
        }
        if !ctx.is_first_start() || self.map().version > 1 {
            self.announce(true, ctx);
        }
        self.inherit_move(ctx);
    }

    /// Sends the committed shard map to proxies and callers. Servers get their shard's entry if it changed,
    /// or if `everything` is set.
    fn announce<P: SqlHost>(&mut self, everything: bool, ctx: &mut Context<P>) {
        let map = Rc::clone(&self.member.agreed().map);
        for proxy in &self.settings.proxies {
            ctx.send(*proxy, SqlMessage::Map(Rc::clone(&map)));
        }
        self.send_topology(ctx);
        for (entry, before) in map.shards.iter().zip(&self.announced.shards) {
            if everything || entry.stamp != before.stamp {
                let shared = Rc::new(entry.clone());
                for node in &entry.nodes {
                    let entry = Rc::clone(&shared);
                    ctx.send(*node, SqlMessage::Shard { version: map.version, entry });
                }
            }
        }
        self.announced = map;
    }

    /// Sends the current topology to the callers that route queries without a query proxy.
    fn send_topology<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        if self.settings.callers.is_empty() {
            return;
        }
        let (times, silent) = (self.topology_sent.0 + 1, self.silent());
        let topology = driver::topology(&self.settings, self.map(), &silent);
        let number = u64::from(self.acts_in) << 32 | u64::from(times);
        let topology = Rc::new(Topology { number, ..topology });
        self.settings.callers.iter().for_each(|caller| ctx.send(*caller, Rc::clone(&topology)));
        self.topology_sent = (times, silent);
    }

    /// Returns the servers that have diverged, or have missed enough health checks to count as dead.
    fn silent(&self) -> Vec<NodeId> {
        let silent = self.health.iter().filter(|health| {
            health.missed >= self.threshold() || health.answered.is_some_and(|pong| pong.is_diverged)
        });
        silent.map(|health| health.node).collect()
    }

    /// Updates direct callers when the set of unavailable servers changes, so that they read elsewhere.
    fn update_callers<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        if !self.settings.callers.is_empty() && self.silent() != self.topology_sent.1 {
            self.send_topology(ctx);
        }
    }

    fn send_shard_entry<P: SqlHost>(&self, node: NodeId, shard: usize, ctx: &mut Context<P>) {
        let map = self.map();
        let entry = Rc::new(map.shards[shard].clone());
        ctx.send(node, SqlMessage::Shard { version: map.version, entry });
    }

    // Health.

    fn check_round<P: SqlHost>(&mut self, round: u32, ctx: &mut Context<P>) {
        let threshold = self.threshold();
        for health in &mut self.health {
            if health.answered_round < round {
                health.missed += 1;
                if health.missed <= threshold {
                    let missed = health.missed;
                    ctx.output(SqlEvent::MissedHealthCheck { node: health.node, missed, threshold });
                }
            }
        }
        self.update_callers(ctx);
        for shard in 0..self.failovers.len() {
            match self.failovers[shard].phase {
                Phase::Watched => {
                    let entry = &self.map().shards[shard];
                    if self.missed(entry.primary) >= threshold || !entry.serving {
                        self.begin(shard, ctx);
                    }
                }
                Phase::Promoting { target, epoch, since } => {
                    self.retry_promotion(shard, target, epoch, since, ctx)
                }
                Phase::Holding { epoch, .. } => self.ask_to_hold(shard, epoch, ctx),
                // Another server will restore the shard.
                Phase::Restoring { target, .. } if self.missed(target) >= threshold => {
                    self.failovers[shard].phase = Phase::Watched;
                }
                Phase::Restoring { .. }
                | Phase::Intent { .. }
                | Phase::Fencing { .. }
                | Phase::Concluding { .. } => {}
            }
        }
    }

    fn shard_of(&self, node: NodeId) -> Option<usize> {
        self.health.iter().find(|health| health.node == node).map(|health| health.shard)
    }

    /// Returns whether a shard's primary is healthy and serving, with no failover in progress.
    fn is_quiet(&self, shard: usize) -> bool {
        let entry = &self.map().shards[shard];
        let health = self.health.iter().find(|health| health.node == entry.primary);
        let is_well = health.is_some_and(|health| {
            health.missed == 0
                && health.answered.is_some_and(|pong| pong.primary && pong.epoch == entry.epoch)
        });
        is_well && entry.serving && self.failovers[shard].phase == Phase::Watched
    }

    fn missed(&self, node: NodeId) -> u32 {
        self.health.iter().find(|health| health.node == node).map_or(0, |health| health.missed)
    }

    fn on_pong<P: SqlHost>(&mut self, from: NodeId, pong: Pong, ctx: &mut Context<P>) {
        let Some(health) = self.health.iter_mut().find(|health| health.node == from) else {
            return;
        };
        if pong.round <= health.answered_round || pong.round > self.round {
            return;
        }
        health.answered_round = pong.round;
        health.answered = Some(pong);
        if health.missed > 0 {
            health.missed = 0;
            ctx.output(SqlEvent::HealthCheckAnswered { node: from });
        }
        let shard = health.shard;
        self.update_callers(ctx);
        let entry = &self.map().shards[shard];
        let (primary, epoch, serving) = (entry.primary, entry.epoch, entry.serving);
        let phase = self.failovers[shard].phase;
        if from == primary {
            let is_primary = pong.primary && pong.epoch == epoch;
            match phase {
                // The primary restarted and awaits its role, or it began an epoch that a former leader
                // never saw.
                Phase::Watched if (!pong.primary || pong.epoch > epoch) && serving => self.begin(shard, ctx),
                Phase::Intent { target, .. } | Phase::Fencing { target, .. }
                    if is_primary
                        && target != from
                        && self.failovers[shard].undisputed
                        && !self.shuts_down() =>
                {
                    self.cancel_failover(shard, ctx);
                }
                _ => {}
            }
        }
        self.cancel_stale_move(from, pong.moves, ctx);
        self.cancel_unwanted_alter(from, pong.alters, ctx);
        let is_target = phase.target().is_some_and(|(target, _)| target == from) || phase.is_of_restore();
        let knows = pong.epoch >= epoch && (pong.primary || pong.has_source);
        if !knows && !is_target && from != primary {
            self.send_shard_entry(from, shard, ctx);
        }
    }

    fn shuts_down(&self) -> bool {
        matches!(self.settings.failover.fencing, Fencing::Shutdown { .. })
    }

    /// Cancels a failover because the old primary responds again and no other server was asked to take over.
    fn cancel_failover<P: SqlHost>(&mut self, shard: usize, ctx: &mut Context<P>) {
        self.failovers[shard].phase = Phase::Watched;
        self.member
            .propose(|state| state.map = Rc::new(state.map.next(|shards| shards[shard].serving = true)), ctx);
    }
}
