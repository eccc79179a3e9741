//! Primary changes that lose no acknowledged write: the servers first pause and report their positions.
//!
//! ```text
//! planned:   the primary stops ─► it finishes its commits ─► a replica has executed them all ─► promote that replica
//!                                        └─ takes too long ─► promote the old primary again
//! semi-sync: replicas stop acknowledging ─► too few remain to acknowledge a commit ─► promote the most advanced
//! ```
//!
//! Models `PlannedReparentShard` and `EmergencyReparentShard` of Vitess 20. A commit that k replicas
//! acknowledge is on k + 1 servers. So if at most k servers are silent, they cannot commit by themselves, and
//! one of the others has every acknowledged write.
//!
//! Simplified: the first replica that catches up takes over; an operator cannot choose it. A switchover
//! fails if the service has no leader when it is requested. Vitess also lets the replica catch up once before
//! the primary stops.

use super::failover::Phase;
use super::{ConfigService, Health};
use crate::binlog::Position;
use crate::event::{SqlEvent, SqlHost};
use crate::message::{Pong, SqlMessage};
use faultline_describe::operation::Failure;
use faultline_engine::{Context, NodeId};

impl Health {
    /// Returns the server's last position if it has paused for `epoch` and has usable data.
    fn held_at(&self, epoch: u32) -> Option<Position> {
        self.answered.filter(|pong| self.held.0 == epoch && pong.initialised).map(|pong| pong.position)
    }
}

impl ConfigService {
    /// Starts a planned switchover at an operator's request, or reports that it is refused.
    pub(super) fn switch_over<P: SqlHost>(&mut self, shard: usize, ctx: &mut Context<P>) {
        if !self.acts(ctx) {
            return;
        }
        let Some(entry) = self.map().shards.get(shard) else {
            ctx.output(SqlEvent::NoSuchShard { shard: shard as u8 });
            return;
        };
        let primary = entry.primary;
        let is_free = entry.serving
            && self.failovers[shard].phase == Phase::Watched
            && !self.is_altered(shard)
            && self.member.newest().moving.is_none_or(|moving| !moving.takes_part(shard));
        let replica = self.health.iter().find(|health| self.can_take_over(shard, health));
        self.failure = Some(match replica.map(|replica| replica.node) {
            _ if self.missed(primary) > 0 => Failure::Silent(vec![primary]),
            _ if !is_free => Failure::ShardBusy,
            None => Failure::NoReplica,
            Some(replica) => {
                ctx.output(SqlEvent::SwitchoverBegins { node: primary });
                return self.intend(shard, replica, true, ctx);
            }
        });
        ctx.output(SqlEvent::SwitchoverRefused { shard: shard as u8 });
    }

    /// Returns the nodes that the change of a shard's primary waits for, or `None` if the shard has a primary.
    pub(crate) fn awaited_by_promotion(&self, shard: usize) -> Option<Vec<NodeId>> {
        let entry = self.map().shards.get(shard)?;
        let servers = self.health.iter().filter(|health| health.shard == shard);
        Some(match self.failovers[shard].phase {
            Phase::Watched if entry.serving => return None,
            Phase::Watched => servers.filter(|health| health.missed > 0).map(|health| health.node).collect(),
            Phase::Holding { epoch, .. } => {
                let position = |health: &Health| health.held_at(epoch).filter(|_| health.held.1);
                let last = servers.clone().find(|health| health.node == entry.primary).and_then(position);
                match last {
                    None => vec![entry.primary],
                    _ => {
                        servers.filter(|health| position(health) != last).map(|health| health.node).collect()
                    }
                }
            }
            Phase::Promoting { target, .. } | Phase::Restoring { target, .. } => vec![target],
            Phase::Intent { .. } | Phase::Fencing { .. } | Phase::Concluding { .. } => Vec::new(),
        })
    }

    /// Resends the requests that servers pause for a change of primary, while answers are expected soon.
    /// Later they are resent only with each health check.
    pub(super) fn drive_holds<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        for shard in 0..self.failovers.len() {
            let Phase::Holding { epoch, since, .. } = self.failovers[shard].phase else { continue };
            let entry = &self.map().shards[shard];
            let (primary, waited) = (entry.primary, ctx.monotonic().since(since));
            let is_dead = self.missed(primary) >= self.threshold();
            if entry.switches_over && (is_dead || waited >= self.settings.failover.switchover_max) {
                self.failure = self.awaited_by_promotion(shard).map(Failure::Silent);
                ctx.output(SqlEvent::SwitchoverGivenUp { shard: shard as u8 });
                // If the old primary does not answer, a failover follows.
                self.request_promotion(shard, primary, epoch, ctx);
            } else if entry.switches_over || waited < self.settings.failover.health_timeout {
                self.ask_to_hold(shard, epoch, ctx);
                self.set_operation_timer(ctx);
            } else if !std::mem::replace(&mut self.failovers[shard].is_reported, true) {
                ctx.output(SqlEvent::FailoverUnsafe { shard: shard as u8 });
            }
        }
    }

    pub(super) fn ask_to_hold<P: SqlHost>(&self, shard: usize, epoch: u32, ctx: &mut Context<P>) {
        let entry = &self.map().shards[shard];
        for node in &entry.nodes {
            ctx.send(*node, SqlMessage::Hold { epoch, is_planned: entry.switches_over });
        }
    }

    pub(super) fn on_held<P: SqlHost>(
        &mut self,
        from: NodeId,
        epoch: u32,
        pong: Pong,
        is_executed: bool,
        ctx: &mut Context<P>,
    ) {
        let Some(health) = self.health.iter_mut().find(|health| health.node == from) else { return };
        let shard = health.shard;
        let target = match self.failovers[shard].phase {
            Phase::Holding { target, epoch: asked, .. } if asked == epoch => target,
            _ => return,
        };
        health.held = (epoch, is_executed);
        health.answered = Some(pong);
        // This reply also answers the outstanding health checks, whose own replies may be older.
        health.answered_round = self.round;
        if std::mem::take(&mut health.missed) > 0 {
            ctx.output(SqlEvent::HealthCheckAnswered { node: from });
        }
        let is_planned = self.map().shards[shard].switches_over;
        let next =
            if is_planned { self.caught_up(shard, epoch) } else { self.safe_choice(shard, target, epoch) };
        if let Some(next) = next {
            self.failovers[shard].is_reported = false;
            self.request_promotion(shard, next, epoch, ctx);
        }
    }

    /// Returns whether a server is a replica of the shard that is eligible for promotion, as far as is known.
    fn can_take_over(&self, shard: usize, health: &Health) -> bool {
        health.shard == shard
            && health.node != self.map().shards[shard].primary
            && health.missed == 0
            && health.answered.is_none_or(|pong| pong.initialised)
            && self.region_allows(shard, health.node)
    }

    /// Returns a replica that has executed every transaction, once the primary has finished its last one.
    fn caught_up(&self, shard: usize, epoch: u32) -> Option<NodeId> {
        let executed = |health: &Health| health.held_at(epoch).filter(|_| health.held.1);
        let primary = self.map().shards[shard].primary;
        let last = executed(self.health.iter().find(|health| health.node == primary)?)?;
        let is_ready = |health: &&Health| self.can_take_over(shard, health) && executed(health) == Some(last);
        self.health.iter().find(is_ready).map(|health| health.node)
    }

    /// Returns a server that is certain to have every acknowledged write, preferring `target` among equals.
    fn safe_choice(&self, shard: usize, target: NodeId, epoch: u32) -> Option<NodeId> {
        let (mut unknown, mut all_hold) = (0, true);
        let (mut most, mut chosen) = (None, (None, target));
        for health in self.health.iter().filter(|health| health.shard == shard) {
            let (holds, has) = (health.held.0 == epoch, health.held_at(epoch));
            if health.node == target && !holds && health.missed == 0 {
                return None;
            }
            all_hold &= holds;
            unknown += usize::from(has.is_none());
            most = most.max(has);
            let is_better = has > chosen.0 || has == chosen.0 && health.node == target;
            if is_better && self.region_allows(shard, health.node) {
                chosen = (has, health.node);
            }
        }
        // Once all servers have answered, waiting cannot bring back a lost disk.
        let is_enough = all_hold || unknown <= self.settings.confirmations();
        (is_enough && chosen.0 == most).then_some(chosen.1)
    }
}
