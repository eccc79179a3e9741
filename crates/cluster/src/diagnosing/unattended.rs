//! Detects failures that the design does not repair by itself: a shard without a primary and without failover, and a dead service
//! to which a load balancer keeps sending requests.

use crate::building::view::ClusterView;
use crate::measuring::watcher::{Notable, Watcher};
use faultline_describe::status::{Belief, ServerStatus};
use faultline_engine::{NodeId, SimDuration};
use faultline_scenario::schema::ReplicationMode;

/// A problem that nothing repairs, such as a shard without a primary, is reported once it has lasted this
/// long.
const REPORT_AFTER: SimDuration = SimDuration::from_ms(1_000);
/// A Raft shard without a leader is reported after this many minimum election timeouts.
const ELECTIONS_AWAITED: f64 = 4.0;

/// Tracks how long each shard has lacked a primary, and how long each dead service has kept receiving
/// requests.
#[derive(Clone, Default)]
pub(super) struct Unattended {
    /// How long each monitored shard has lacked a Raft leader, lacked a primary with no automatic failover,
    /// or waited for replicas that are all down. Ordered by part and shard.
    shards: Vec<SimDuration>,
    /// How long each node has been dead while a load balancer still sends it requests.
    asked: Vec<SimDuration>,
}

impl Unattended {
    /// Reports shards that stay without a primary, or whose primary waits for replicas that are all down.
    /// Each episode is reported once.
    pub fn observe_primaries(&mut self, view: ClusterView, watcher: &mut Watcher, bucket: SimDuration) {
        let blueprint = view.blueprint;
        let mut all = std::mem::take(&mut self.shards).into_iter();
        let mut now = Vec::new();
        for (part, database) in blueprint.design.databases() {
            if database.has_raft() {
                let report_after =
                    SimDuration::from_ms_f64(ELECTIONS_AWAITED * database.raft.election_timeout_ms);
                for server in view.part(part).leaders().into_iter().flatten() {
                    let before = all.next().unwrap_or_default();
                    let leads = view.is_primary(server);
                    let since = if leads { SimDuration::ZERO } else { before + bucket };
                    if before < report_after && since >= report_after {
                        watcher.report(view.world.now(), Notable::NoLeader { node: server });
                    }
                    now.push(since);
                }
                continue;
            }
            let waits_for_copies =
                database.replication_in_effect() != ReplicationMode::Asynchronous && database.replicas > 0;
            if database.config_nodes > 0 && !waits_for_copies {
                continue;
            }
            for (shard, server) in view.part(part).leaders().into_iter().enumerate() {
                let before = all.next().unwrap_or_default();
                let is_down = |server: NodeId| view.world.body(server).is_down();

                let has_one = server.is_some_and(|server| view.is_primary(server) && !is_down(server));

                let servers = blueprint.maps[part].iter().flat_map(|map| &map.shards[shard].nodes);
                let (down, copies): (Vec<NodeId>, Vec<NodeId>) =
                    servers.copied().partition(|node| is_down(*node));
                let waits = |server: ServerStatus| server.committing > 0 && !server.is_degraded;
                let is_alone = has_one
                    && waits_for_copies
                    && copies.len() == 1
                    && view.server(copies[0]).is_some_and(waits);
                let since = if is_alone || !has_one && database.config_nodes == 0 {
                    before + bucket
                } else {
                    SimDuration::ZERO
                };
                if before < REPORT_AFTER
                    && since >= REPORT_AFTER
                    && let Some(node) = down.first()
                {
                    let notable = if is_alone {
                        Notable::WaitsAlone { node: copies[0] }
                    } else {
                        Notable::Unattended { node: *node, copies: copies.len() }
                    };
                    watcher.report(view.world.now(), notable);
                }
                now.push(since);
            }
        }
        self.shards = now;
    }

    /// Reports dead services that receive requests from a load balancer without health checks. Each episode
    /// is reported once.
    pub fn observe_balancers(&mut self, view: ClusterView, watcher: &mut Watcher, bucket: SimDuration) {
        let now = view.world.now();
        let mut asked_by = vec![None; view.world.node_count()];
        let is_any_dead = view.world.node_ids().any(|node| view.world.body(node).is_machine_dead());
        for node in view.world.node_ids().filter(|_| is_any_dead) {
            let Some(Belief::Backends { unchecked, .. }) = view.node(node).belief(view.time(node)) else {
                continue;
            };
            let dead = unchecked.into_iter().filter(|asked| view.world.body(*asked).is_machine_dead());
            dead.for_each(|dead| asked_by[dead.index()] = Some(node));
        }
        let mut all = std::mem::take(&mut self.asked);
        all.resize(asked_by.len(), SimDuration::ZERO);
        for ((node, by), since) in view.world.node_ids().zip(asked_by).zip(&mut all) {
            let before = *since;
            *since = if by.is_some() { before + bucket } else { SimDuration::ZERO };
            if before < REPORT_AFTER
                && *since >= REPORT_AFTER
                && let Some(by) = by
            {
                watcher.report(now, Notable::StillAsked { node, by });
            }
        }
        self.asked = all;
    }
}
