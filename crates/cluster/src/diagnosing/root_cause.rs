//! Finds why requests wait or fail, by following the wait-for chain to its end.
//!
//! Users wait for a load balancer, which waits for a service, which waits for a database. The root cause is the first node in that
//! chain that is down, cut off, or saturated for a reason of its own. A refused request waits for no node. Its cause is a node on the
//! request path that is down or cut off.

use crate::building::view::ClusterView;
use crate::measuring::trouble::{RootCause, Trouble};
use crate::message::Control;
use faultline_describe::status::{Belief, Need, Obstacle, Profile};
use faultline_engine::{FaultKind, NodeId, SimDuration, SimTime};
use faultline_measure::load::FULL;
use faultline_scenario::design::Content;
use faultline_scenario::kind::Kind;
use faultline_workload::client_event::ClientControl;
use faultline_workload::generator::Source;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// Minimum queue length at which a node counts as saturated. A short burst stays below it.
const QUEUE_MIN: usize = 5;
/// Saturation within this time after a node's restart is attributed to the restart.
const CATCHING_UP: SimDuration = SimDuration::from_ms(3_000);
/// Saturation of a store within this time after a cache's restart is attributed to the cache.
const WARMING_UP: SimDuration = SimDuration::from_ms(60_000);

/// A cache counts as warm once it holds this share of the rows that it could hold.
const FILLED: f64 = 0.9;

/// One search for the root cause, in the current state of a cluster.
#[derive(Clone, Copy)]
pub(crate) struct Diagnosis<'a> {
    pub view: ClusterView<'a>,
    /// The CPU utilization of each node over the last bucket.
    pub loads: &'a [f32],
    pub is_retry_storm: bool,
}

impl Diagnosis<'_> {
    /// Returns the reason why requests wait or fail now. `None` if no node is in trouble.
    pub fn root_cause(&self) -> Option<RootCause> {
        let users: Vec<NodeId> = self.view.clients().collect();
        let awaited = self.follow_waiting(&users, &mut BTreeSet::new());
        match awaited {
            Some(cause) if !cause.trouble.is_of_load() => Some(cause),
            full => {
                let overloads = full.as_ref().map(|full| full.node);
                // A missing node's work falls to the other nodes of its part, and a missing cache's work to
                // its store.
                let shares_work = |node: NodeId| {
                    overloads.is_none_or(|full| {
                        self.view.part_of(full) == self.view.part_of(node) || self.profile(node).is_cache
                    })
                };
                let missing = self.missing_node(&shares_work);
                let found = match &full {
                    Some(full) => missing
                        .or_else(|| self.cold_cache(full))
                        .or_else(|| self.cold_edge(full))
                        .or_else(|| self.scaled_in(full)),
                    None => self.balancer_without_backend(missing).or(missing),
                };
                found
                    .map(|(node, trouble)| RootCause { node, trouble, through: Vec::new(), overloads })
                    .or(full)
            }
        }
    }

    /// Searches depth first from `callers` for a node in trouble, beginning with the callee that has the most open requests.
    pub fn follow_waiting(&self, callers: &[NodeId], seen: &mut BTreeSet<NodeId>) -> Option<RootCause> {
        let mut awaited: BTreeMap<(NodeId, NodeId), usize> = BTreeMap::new();
        for caller in callers {
            for node in self.view.node(*caller).awaited(*caller) {
                *awaited.entry((*caller, node)).or_default() += 1;
            }
        }
        let mut awaited = Vec::from_iter(awaited);
        awaited.sort_by_key(|(_, requests)| Reverse(*requests));
        awaited.into_iter().find_map(|((caller, node), _)| {
            let here = |trouble| RootCause { node, trouble, through: Vec::new(), overloads: None };
            match self.outage_of(node).or_else(|| self.link_trouble(caller, node)) {
                Some(Trouble::CutOff { .. }) if self.does_without(node, caller) => {
                    return Some(RootCause { node: caller, ..here(Trouble::CutOff { from: node }) });
                }
                Some(trouble) => return Some(here(trouble)),
                None => {}
            }
            if !seen.insert(node) {
                return None;
            }
            self.core_trouble(node).map(here).or_else(|| {
                let behind = self.follow_waiting(&[node], seen).map(|mut cause| {
                    if cause.node != node {
                        cause.through.insert(0, node);
                    }
                    cause
                });
                behind.or_else(|| self.queue_trouble(node).map(here))
            })
        })
    }

    /// Finds a node that is down or cut off, and that requests may need. Prefers a node that no other node
    /// can replace.
    fn missing_node(&self, is_meant: &impl Fn(NodeId) -> bool) -> Option<(NodeId, Trouble)> {
        let has_cuts = self.view.world.active_faults().iter().any(|fault| fault.kind.is_on_links());
        let trouble_of = |node: NodeId| {
            let is_needed = |peer: &NodeId| self.talks_to(*peer, node) && !self.does_without(node, *peer);
            let mut peers = self.view.world.node_ids().filter(|peer| has_cuts && is_needed(peer));
            self.outage_of(node)
                .or_else(|| peers.find_map(|peer| self.link_trouble(peer, node)))
                .or_else(|| self.refusals_of(node))
        };
        let stopped = self.view.stopped_nodes();
        let needed = self.view.world.node_ids().filter(|node| !stopped.contains(node));
        let needed = needed.filter(|node| is_meant(*node) && self.is_on_request_path(*node));
        let missing: Vec<(NodeId, Trouble)> =
            needed.filter_map(|node| Some((node, trouble_of(node)?))).collect();
        let group = |node: NodeId| {
            let seat = self.view.blueprint.directory.seats[node.index()];
            (seat.part, seat.role(), seat.post.numbers().0)
        };
        let has_stand_in = |(node, _): &&(NodeId, Trouble)| match () {
            () if self.view.server(*node).is_some() => !self.is_primary_by_map(*node),
            () if self.profile(*node).is_cache => {
                !self.view.blueprint.design.is_store(self.view.part_of(*node))
            }
            () => self.view.world.node_ids().any(|other| {
                group(other) == group(*node)
                    && !stopped.contains(&other)
                    && missing.iter().all(|(missing, _)| *missing != other)
            }),
        };
        let is_of_link =
            |trouble: Trouble| matches!(trouble, Trouble::CutOff { .. } | Trouble::BadLink { .. });
        missing.iter().min_by_key(|one| (has_stand_in(one), is_of_link(one.1))).copied()
    }

    /// Whether `node` and `peer` are servers of one Raft shard, and only `node` reaches a majority of the
    /// voters. A network partition between them is then blamed on `peer`.
    fn does_without(&self, node: NodeId, peer: NodeId) -> bool {
        let Some(server) = self.view.server(node) else { return false };
        let Some(voters) = server.raft.map(|raft| raft.voters) else { return false };
        let servers = server.servers;
        let has_majority = |own: NodeId| {
            let is_in_reach =
                |other: NodeId| self.outage_of(other).or(self.link_trouble(own, other)).is_none();
            voters.has_majority(|voter| is_in_reach(servers[voter]))
        };
        servers.contains(&peer) && has_majority(node) && !has_majority(peer)
    }

    /// Finds a cold cache in front of a saturated store: a cache behind the same service that has recently
    /// restarted, or is still filling since the run began.
    fn cold_cache(&self, full: &RootCause) -> Option<(NodeId, Trouble)> {
        let design = &self.view.blueprint.design;
        let is_store = self.profile(full.node).is_database;
        let is_cold = |node: &NodeId| {
            let restarted_at = self.view.world.body(*node).restarted_at();
            let mut callers = design.callers_of(self.view.part_of(*node));
            self.profile(*node).is_cache
                && !design.is_store(self.view.part_of(*node))
                && restarted_at.map_or_else(
                    || self.is_still_filling(*node),
                    |at| self.view.world.now().since(at) <= WARMING_UP,
                )
                && callers.any(|caller| {
                    design.callers_of(self.view.part_of(full.node)).any(|other| other == caller)
                })
        };
        let is_of_reads = is_store && matches!(full.trouble, Trouble::Full | Trouble::NoRoom);
        self.view.world.node_ids().filter(|_| is_of_reads).find(is_cold).map(|cache| (cache, Trouble::Cold))
    }

    /// Finds a recently restarted CDN edge, whose empty cache may explain why the node behind it is
    /// saturated.
    fn cold_edge(&self, full: &RootCause) -> Option<(NodeId, Trouble)> {
        let is_cold = |edge: &NodeId| {
            self.view.blueprint.design.kind_of(self.view.part_of(*edge)) == Kind::Cdn
                && self.has_restarted_within(*edge, WARMING_UP)
        };
        let parts = full.through.iter().map(|node| self.view.part_of(*node));
        parts.flat_map(|part| self.view.nodes_of(part)).find(is_cold).map(|edge| (edge, Trouble::Cold))
    }

    /// Finds the saturated node's autoscaler, if it has recently stopped a process and no traffic spike
    /// explains the load.
    fn scaled_in(&self, full: &RootCause) -> Option<(NodeId, Trouble)> {
        let has_scaled_in = |node: &NodeId| {
            self.view
                .node(*node)
                .gauges()
                .scaled_in_at
                .is_some_and(|at| self.view.now().since(at) <= WARMING_UP)
        };
        let autoscaler = self.view.nodes_of(self.view.part_of(full.node)).find(has_scaled_in);
        let has_spike = self.view.world.active_faults().iter().any(|fault| {
            matches!(fault.kind, FaultKind::Control { begin: Control::Client(ClientControl::LoadFactorBegins(factor)), .. } if factor > 1.0)
        });
        autoscaler
            .filter(|_| full.trouble != Trouble::RetryStorm && !has_spike)
            .map(|node| (node, Trouble::ScaledIn))
    }

    /// Whether a cache that has never restarted misses mostly because it began empty. It is not too small, nothing has
    /// expired, and its misses are a large part of the store's work.
    fn is_still_filling(&self, cache: NodeId) -> bool {
        let (world, gauges) = (self.view.world, self.view.node(cache).gauges());
        let Some(((hits, misses), rows)) = gauges.lookups.zip(gauges.cached_rows) else { return false };
        let Content::Cache(section) = &self.view.blueprint.design.parts[self.view.part_of(cache)].content
        else {
            return false;
        };
        let room = (section.entries as usize)
            .min(self.view.blueprint.traffic.keys.len() / section.nodes.max(1) as usize);
        let has_expired =
            section.ttl_ms > 0.0 && world.now().since(SimTime::ZERO).as_ms_f64() > section.ttl_ms;
        world.now().since(SimTime::ZERO) <= WARMING_UP
            && world.active_faults().is_empty()
            && !has_expired
            && (rows as f64) < FILLED * room as f64
            && misses as f64 >= (hits + misses) as f64 * self.writes_per_read().max(0.05)
    }

    fn writes_per_read(&self) -> f64 {
        match &self.view.blueprint.traffic.source {
            Source::Generated(traffic) => (1.0 - traffic.reads) / traffic.reads.max(f64::MIN_POSITIVE),
            Source::Recorded(_) => 1.0,
        }
    }

    /// Finds a load balancer that has ejected all its backends, including a healthy backend. While a node
    /// behind the backends is missing, the ejections are justified.
    fn balancer_without_backend(&self, missing: Option<(NodeId, Trouble)>) -> Option<(NodeId, Trouble)> {
        self.view.nodes().find_map(|(node, balancer)| {
            let Belief::Backends { left_out, are_all_left_out, .. } =
                balancer.belief(self.view.time(node))?
            else {
                return None;
            };
            if !are_all_left_out || missing.is_some_and(|(missing, _)| !left_out.contains(&missing)) {
                return None;
            }
            let is_well = |backend: &NodeId| {
                self.outage_of(*backend)
                    .or(self.link_trouble(node, *backend))
                    .or(self.core_trouble(*backend))
                    .is_none()
            };
            left_out.into_iter().find(is_well).map(|backend| (node, Trouble::LeavesOut { backend }))
        })
    }

    /// Returns why a node cannot answer any caller, or `None` if it can answer.
    pub fn outage_of(&self, node: NodeId) -> Option<Trouble> {
        let body = self.view.world.body(node);
        let is_recovering = self.view.server(node).is_some_and(|server| server.is_recovering);
        Some(match () {
            () if body.is_machine_dead() => Trouble::Dead,
            () if body.is_down() && !body.is_starting() => Trouble::Killed,
            () if body.is_paused() => Trouble::Paused,
            () if is_recovering || !self.view.could_answer(node) => Trouble::Starting,
            () => return None,
        })
    }

    /// Returns why a running node refuses requests immediately, or `None` if it does not.
    pub fn refusals_of(&self, node: NodeId) -> Option<Trouble> {
        self.view.node(node).refusal(self.view.now()).map(trouble_of)
    }

    /// Whether a network cut separates a node from a caller or a peer.
    pub fn is_cut_off(&self, node: NodeId) -> bool {
        // Users ask the nearest region, and do not need the others.
        let has_regions = self.view.blueprint.design.regions.len() > 1;
        let is_needed =
            |peer: NodeId| self.talks_to(peer, node) && !(has_regions && self.profile(peer).is_client);
        let mut cuts =
            self.view.world.active_faults().iter().map(|fault| &fault.kind).filter(|kind| kind.is_on_links());
        cuts.any(|kind| {
            let is_parted =
                |peer: &NodeId| *peer != node && (kind.cuts(*peer, node) || kind.cuts(node, *peer));
            self.view.world.node_ids().filter(is_parted).any(is_needed)
        })
    }

    fn link_trouble(&self, caller: NodeId, node: NodeId) -> Option<Trouble> {
        let kinds =
            || self.view.world.active_faults().iter().map(|fault| &fault.kind).filter(|_| caller != node);
        if kinds().any(|kind| kind.cuts(caller, node) || kind.cuts(node, caller)) {
            return Some(Trouble::CutOff { from: caller });
        }
        let is_bad = kinds().any(|kind| kind.hinders(caller, node) || kind.hinders(node, caller));
        is_bad.then_some(Trouble::BadLink { to: caller })
    }

    /// Returns a node's CPU trouble, such as slowness or saturation. This takes precedence over trouble at
    /// the node's callees.
    fn core_trouble(&self, node: NodeId) -> Option<Trouble> {
        let body = self.view.world.body(node);
        let is_full = f64::from(self.loads[node.index()]) >= FULL || body.machine().queue_len() >= QUEUE_MIN;
        match () {
            () if body.slow_factor() > 1.0 => Some(Trouble::Slow),
            () if is_full && self.is_retry_storm => Some(Trouble::RetryStorm),
            () if is_full && self.has_restarted_within(node, CATCHING_UP) => Some(Trouble::CatchingUp),
            () => is_full.then_some(Trouble::Full),
        }
    }

    /// Returns why requests queue at a node whose callees are healthy.
    fn queue_trouble(&self, node: NodeId) -> Option<Trouble> {
        if self.view.world.body(node).disk_slow_factor() > 1.0 {
            return Some(Trouble::Slow);
        }
        self.view.node(node).bottleneck().map(trouble_of)
    }

    /// Whether a user's request can depend on a node.
    pub(super) fn is_on_request_path(&self, node: NodeId) -> bool {
        match self.profile(node).need {
            Need::Always => true,
            Need::Never => false,
            Need::AsPrimary => self.is_primary_by_map(node),
            Need::IfServiceCalls => {
                let design = &self.view.blueprint.design;
                design
                    .callers_of(self.view.part_of(node))
                    .any(|caller| design.kind_of(caller) == Kind::Service)
            }
        }
    }

    /// Whether the current shard map names a node as primary.
    fn is_primary_by_map(&self, node: NodeId) -> bool {
        self.view
            .part(self.view.part_of(node))
            .shard_map()
            .is_some_and(|map| map.shards.iter().any(|shard| shard.primary == node))
    }

    pub(super) fn has_restarted_within(&self, node: NodeId, span: SimDuration) -> bool {
        self.view.world.body(node).restarted_at().is_some_and(|at| self.view.now().since(at) <= span)
    }

    fn profile(&self, node: NodeId) -> Profile {
        self.view.node(node).profile()
    }

    fn talks_to(&self, peer: NodeId, node: NodeId) -> bool {
        let (own, other) = (self.view.part_of(node), self.view.part_of(peer));

        own == other && self.profile(node).has_peers
            || self.view.blueprint.design.callers_of(own).any(|part| part == other)
    }
}

fn trouble_of(obstacle: Obstacle) -> Trouble {
    match obstacle {
        Obstacle::Errors => Trouble::Errors,
        Obstacle::Restoring => Trouble::Restoring,
        Obstacle::TableLock => Trouble::TableLock,
        Obstacle::HotRow => Trouble::HotRow,
        Obstacle::Shedding | Obstacle::ConnectionLimit | Obstacle::PoolExhausted => Trouble::NoRoom,
    }
}
