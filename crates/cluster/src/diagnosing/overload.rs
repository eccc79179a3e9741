//! Explains why a node was overloaded.
//!
//! A fault is a suspect if it can shift work onto that node.

use super::Diagnosis;
use super::call_tree::Window;
use super::cause::{Finding, Mechanism};
use super::suspects::Hit;
use super::tables::dropped_indexes;
use crate::measuring::injected::InjectedFault;
use crate::measuring::trouble::Trouble;
use faultline_describe::status::Obstacle;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_scenario::design::Content;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::kind::Kind;
use faultline_workload::generator::Source;
use faultline_workload::operation::KeyId;
use std::mem::discriminant;

/// A cache counts as warm once it holds this share of the rows that it could hold.
const WARM_SHARE: f64 = 0.9;
/// An overload is blamed on a cache's initial warm-up only this long into the run, and on an autoscaler's scale-in only
/// if it began at most this long afterwards.
const ADAPTATION: SimDuration = SimDuration::from_ms(120_000);
/// The row on which the fault `hot_key` concentrates the load.
const HOT_KEY: KeyId = 0;

impl Diagnosis<'_> {
    /// Explains why requests have queued at a node since `since`, waiting for CPU, a pool or a row lock.
    pub(super) fn overload(&self, node: NodeId, trouble: Trouble, since: SimTime, window: Window) -> Finding {
        if let Some(finding) = self.explain_by_slow_version(node, window) {
            return finding;
        }
        let mut lasting = self.faults_in(window);
        let hot = lasting.find(|(_, fault)| matches!(fault.spec, FaultSpec::HotKey { .. }));
        let hot = hot.map(|(fault, _)| fault).filter(|_| self.serves(node, HOT_KEY, window));
        let mechanism = match trouble {
            Trouble::HotRow => Mechanism::HotRow,
            Trouble::NoRoom => Mechanism::PoolExhaustion,
            Trouble::DiskReads => Mechanism::DiskReads,
            _ if hot.is_some() => Mechanism::HotPartition,
            _ => Mechanism::Overload,
        };
        let is_alike = |other: &NodeId| {
            trouble == Trouble::Full && self.history.saturated_since(*other, window).is_some()
        };
        let has_same_role =
            |other: &NodeId| discriminant(&self.role_of(*other)) == discriminant(&self.role_of(node));
        let others = Vec::from_iter(
            self.view.nodes_of(self.view.part_of(node)).filter(has_same_role).filter(is_alike),
        );
        let own = Finding { others, ..Finding::new(mechanism, node, trouble) };
        let load = hot.or_else(|| self.load_in(Window { from: since.min(window.from), ..window }));
        if let Some(finding) =
            self.after_statement(&own, window).or_else(|| self.after_cold_start(&own, window))
        {
            return finding;
        }
        let shifted = self.shifted_work(&own, since, window);
        // An ongoing load spike is a likelier suspect than a fault that has ended.
        let is_lasting =
            |finding: &Finding| finding.fault.is_some_and(|fault| self.faults[fault].ended.is_none());
        let shifted = shifted
            .filter(|shifted| load.is_none() || shifted.fault.is_some() && shifted.root.overloads.is_some());
        let is_storm = trouble != Trouble::HotRow && self.retry_storms.contains(&self.view.part_of(node));
        match shifted {
            // A retry storm that outlasts its trigger is a cause of its own.
            Some(shifted)
                if !is_storm || is_lasting(&shifted) || shifted.mechanism == Mechanism::ColdCache =>
            {
                shifted
            }
            shifted if is_storm => {
                let storm = Finding::new(Mechanism::RetryStorm, node, Trouble::RetryStorm);
                Finding { others: own.others, ..storm }.by(load.or(shifted.and_then(|shifted| shifted.fault)))
            }
            _ => own.by(load),
        }
    }

    /// Returns the operator's latest statement in a node's database that began before the end of a window.
    pub(super) fn statement_at(&self, node: NodeId, window: Window) -> Option<usize> {
        let is_here = |fault: &InjectedFault| {
            self.view.nodes_of(self.view.part_of(node)).any(|own| fault.commands(self.view, own))
        };
        let mut faults = self.faults_in(window.since_start());
        faults
            .find(|(_, fault)| matches!(fault.spec, FaultSpec::Sql { .. }) && is_here(fault))
            .map(|(index, _)| index)
    }

    /// Blames an operator's statement for the locks that it holds, or for the work that it has left to the queries.
    fn after_statement(&self, own: &Finding, window: Window) -> Option<Finding> {
        let fault = self.statement_at(own.root.node, window)?;
        let has_ended = self.faults[fault].ended.is_some_and(|end| end < window.from);
        let is_latest =
            self.faults_in(window.since_start()).next().is_some_and(|(latest, _)| latest == fault);
        let has_dropped = || !dropped_indexes(self.view, own.root.node).is_empty();
        (own.root.trouble == Trouble::HotRow && !has_ended || has_dropped() || has_ended && is_latest)
            .then(|| own.clone().by(Some(fault)))
    }

    /// Blames the restart or the failover after which a node has had to fill its memory again.
    fn after_cold_start(&self, own: &Finding, window: Window) -> Option<Finding> {
        let (node, group) = (own.root.node, self.group_of(own.root.node));
        self.view
            .node(node)
            .space()
            .filter(|space| space.is_cold && own.root.trouble == Trouble::DiskReads)?;
        let switchover = || self.operation_in(self.view.part_of(node), window.since_start());
        let hit = self.suspect(&group, window).or_else(switchover)?;
        Some(Finding { mechanism: Mechanism::ColdMemory, ..own.clone() }.by(Some(hit.fault)))
    }

    /// Whether a node is a database node of the shard that stores `key`, or a cache in front of that key's
    /// store.
    fn serves(&self, node: NodeId, key: KeyId, window: Window) -> bool {
        let (profile, part) = (self.view.node(node).profile(), self.view.part_of(node));
        let stores_key = |store: &usize| self.view.blueprint.records.stores(*store, key);
        if profile.is_database {
            return stores_key(&part) && self.needed_in(part, Some(key), window).contains(&node);
        }
        let mut callers = self.view.blueprint.design.callers_of(part);
        profile.is_cache && callers.any(|caller| self.downstream_parts(caller).iter().any(stores_key))
    }

    /// Explains the overload in `own` by what shifted work onto its node: a lost or cold cache, an operation, a failed
    /// peer, a scale-in, or a burst after a fault. `since` is when the overload began.
    fn shifted_work(&self, own: &Finding, since: SimTime, window: Window) -> Option<Finding> {
        let full = own.root.node;
        let because = |mechanism: Mechanism, node: NodeId, trouble: Trouble| {
            let mut finding = Finding::new(mechanism, node, trouble).with_peer(full);
            finding.root.overloads = Some(full);
            finding
        };
        let lasting = |hit: &Hit| hit.trouble.filter(|_| self.hit_among(&[hit.node], window).is_some());
        let caches =
            if own.root.trouble == Trouble::HotRow { Vec::new() } else { self.upstream_caches(full) };
        if let Some(hit) = self.suspect(&caches, window) {
            let is_empty = matches!(hit.trouble, Some(Trouble::Dead | Trouble::Killed));
            match lasting(&hit) {
                Some(trouble) => {
                    return Some(because(Mechanism::CacheAway, hit.node, trouble).by(Some(hit.fault)));
                }
                None if is_empty => {
                    return Some(because(Mechanism::ColdCache, hit.node, Trouble::Cold).by(Some(hit.fault)));
                }
                None => {}
            }
        }
        if let Some(hit) = self.operation_in(self.view.part_of(full), window) {
            return Some(Finding { mechanism: Mechanism::BackgroundWork, ..own.clone() }.by(Some(hit.fault)));
        }
        if let Some(hit) = self.suspect(&self.group_of(full), window) {
            let finding = match lasting(&hit).filter(|_| hit.node != full) {
                Some(trouble) => because(Mechanism::LostCapacity, hit.node, trouble),
                None => Finding::new(Mechanism::ThunderingHerd, full, Trouble::CatchingUp),
            };
            return Some(finding.by(Some(hit.fault)));
        }
        if let Some(autoscaler) = self.scaled_in(full, since) {
            return Some(because(Mechanism::ScaleIn, autoscaler, Trouble::ScaledIn));
        }
        // Requests that a fault held up anywhere on their path arrive in a burst.
        let (design, part) = (&self.view.blueprint.design, self.view.part_of(full));
        let is_on_path = |other: &usize| {
            let behind = self.downstream_parts(*other);
            design.kind_of(*other) != Kind::Users && (*other == part || behind.contains(&part))
        };
        let parts = (0..design.parts.len()).filter(is_on_path).chain(self.downstream_parts(part));
        let near = Vec::from_iter(parts.flat_map(|part| self.view.nodes_of(part)));
        if let Some(hit) = self.suspect(&near, window) {
            return Some(
                Finding::new(Mechanism::ThunderingHerd, full, Trouble::CatchingUp).by(Some(hit.fault)),
            );
        }
        let filling = caches.into_iter().find(|cache| self.is_warming_up(*cache))?;
        // Data that has outgrown a store's memory stays slow to read, however warm a cache gets.
        let reads_disk = |node: &NodeId| {
            matches!(self.history.obstacle(*node, window.since_start()), Some((Obstacle::DiskReads, _)))
        };
        if let Some(server) = self.view.nodes_of(part).find(reads_disk) {
            return Some(Finding::new(Mechanism::DiskReads, server, Trouble::DiskReads));
        }
        Some(because(Mechanism::ColdCache, filling, Trouble::Cold))
    }

    /// Returns the cache and CDN nodes that absorb reads in front of a node. Empty if the workload has no
    /// reads.
    fn upstream_caches(&self, node: NodeId) -> Vec<NodeId> {
        let (design, part) = (&self.view.blueprint.design, self.view.part_of(node));
        let is_upstream = |cache: &usize| match design.kind_of(*cache) {
            Kind::Cdn => self.downstream_parts(*cache).contains(&part),
            Kind::Cache if !design.is_store(*cache) && design.is_store(part) => {
                design.callers_of(*cache).any(|caller| self.downstream_parts(caller).contains(&part))
            }
            _ => false,
        };
        let caches = (0..design.parts.len()).filter(|_| self.read_share() > 0.0).filter(is_upstream);
        caches.flat_map(|cache| self.view.nodes_of(cache)).collect()
    }

    /// Returns the autoscaler of a node's part, if it scaled in recently enough to explain an overload that
    /// began at `since`.
    fn scaled_in(&self, node: NodeId, since: SimTime) -> Option<NodeId> {
        self.view.nodes_of(self.view.part_of(node)).find(|other| {
            let at = self.view.node(*other).gauges().scaled_in_at;
            at.is_some_and(|at| at + ADAPTATION >= since)
        })
    }

    /// Whether a cache is still warming up after a cold start: it has free capacity, no entry has expired
    /// yet, and its misses are a large part of the store's load.
    fn is_warming_up(&self, cache: NodeId) -> bool {
        let (blueprint, gauges) = (self.view.blueprint, self.view.node(cache).gauges());
        let Some(((hits, misses), rows)) = gauges.lookups.zip(gauges.cached_rows) else { return false };
        let Content::Cache(section) = &blueprint.design.parts[self.view.part_of(cache)].content else {
            return false;
        };
        let room =
            (section.entries as usize).min(blueprint.traffic.keys.len() / section.nodes.max(1) as usize);
        let elapsed = self.view.now().since(SimTime::ZERO);
        let writes_per_read = (1.0 - self.read_share()) / self.read_share();
        elapsed <= ADAPTATION
            && (section.ttl_ms == 0.0 || elapsed.as_ms_f64() <= section.ttl_ms)
            && (rows as f64) < WARM_SHARE * room as f64
            && misses as f64 > (hits + misses) as f64 * writes_per_read.max(0.05)
    }

    fn read_share(&self) -> f64 {
        match &self.view.blueprint.traffic.source {
            Source::Generated(traffic) => traffic.reads,
            Source::Recorded(_) => 0.5,
        }
    }
}
