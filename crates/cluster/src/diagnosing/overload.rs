//! Explains why a node had more work than it could do.
//!
//! A fault is to blame only if it can move work to that node, and the overload began with it or soon after it.

use super::Diagnosis;
use super::call_tree::Window;
use super::cause::{Effect, Finding, Mechanism};
use super::suspects::{AFTERMATH, Hit, LONG_AFTERMATH};
use crate::measuring::trouble::Trouble;
use faultline_engine::{NodeId, SimTime};
use faultline_scenario::design::Content;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::kind::Kind;
use faultline_workload::generator::Source;
use std::mem::discriminant;

/// A cache counts as warm once it holds this share of the rows that it could hold.
const FILLED: f64 = 0.9;

impl Diagnosis<'_> {
    /// Explains a queue that has stood at a node since `since`, for its cores, a pool or the lock of a row.
    pub(super) fn overload(&self, node: NodeId, trouble: Trouble, since: SimTime, window: Window) -> Finding {
        // A node can be saturated at times long before a fault makes requests fail there.
        let is_chronic = self.causes.iter().any(|cause| {
            (cause.effect, cause.fault) == (Effect::Failures, None)
                && self.view.part_of(cause.root.node) == self.view.part_of(node)
        });
        let onset = Window {
            from: since,
            to: if is_chronic { since + self.history.interval() } else { window.to.max(since) },
        };
        let load = self.load_in(window).or_else(|| self.load_in(onset.earlier_by(AFTERMATH)));
        let is_hot = self.faults_in(window).any(|(_, fault)| matches!(fault.spec, FaultSpec::HotKey { .. }));
        let has_own_rows =
            self.view.node(node).profile().is_database || self.view.node(node).profile().is_cache;
        let mechanism = match trouble {
            Trouble::HotRow => Mechanism::HotRow,
            Trouble::NoRoom => Mechanism::PoolExhaustion,
            _ if is_hot && has_own_rows => Mechanism::HotPartition,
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
        // A load that comes on top of an overload has not caused it.
        let is_older = load.is_none_or(|load| self.faults[load].began > since + self.history.interval());
        let shifted = is_older.then(|| self.shifted_work(&own, onset, window)).flatten();
        let shifted = shifted
            .filter(|shifted| load.is_none() || shifted.fault.is_some() && shifted.root.overloads.is_some());
        let is_lasting =
            |finding: &Finding| finding.fault.is_some_and(|fault| self.faults[fault].ended.is_none());
        match shifted {
            // A storm outlasts its trigger, and is then a cause of its own.
            Some(shifted)
                if !self.is_retry_storm
                    || is_lasting(&shifted)
                    || shifted.mechanism == Mechanism::ColdCache =>
            {
                shifted
            }
            shifted if self.is_retry_storm && trouble != Trouble::HotRow => {
                let storm = Finding::new(Mechanism::RetryStorm, node, Trouble::RetryStorm);
                Finding { others: own.others, ..storm }.by(load.or(shifted.and_then(|shifted| shifted.fault)))
            }
            _ => own.by(load),
        }
    }

    /// Finds what has moved work to an overloaded node.
    fn shifted_work(&self, own: &Finding, onset: Window, window: Window) -> Option<Finding> {
        let full = own.root.node;
        let because = |mechanism: Mechanism, node: NodeId, trouble: Trouble| {
            let mut finding = Finding::new(mechanism, node, trouble).with_peer(full);
            finding.root.overloads = Some(full);
            finding
        };
        let lasting = |hit: &Hit| hit.trouble.filter(|_| self.hit_among(&[hit.node], window).is_some());
        let caches = if own.root.trouble == Trouble::HotRow { Vec::new() } else { self.caches_before(full) };
        if let Some(hit) = self.hit_among(&caches, onset.earlier_by(LONG_AFTERMATH)) {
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
        let operation = self.operation_in(self.view.part_of(full), onset);
        if let Some(hit) =
            operation.filter(|hit| self.faults[hit.fault].ended.is_none_or(|ended| ended >= window.from))
        {
            return Some(Finding { mechanism: Mechanism::BackgroundWork, ..own.clone() }.by(Some(hit.fault)));
        }
        if let Some(hit) = self.hit_among(&self.group_of(full), onset.earlier_by(AFTERMATH)) {
            let finding = match lasting(&hit).filter(|_| hit.node != full) {
                Some(trouble) => because(Mechanism::LostCapacity, hit.node, trouble),
                None => Finding::new(Mechanism::ThunderingHerd, full, Trouble::CatchingUp),
            };
            return Some(finding.by(Some(hit.fault)));
        }
        if let Some(autoscaler) = self.scaled_in(full, onset) {
            return Some(because(Mechanism::ScaleIn, autoscaler, Trouble::ScaledIn));
        }
        // What a fault elsewhere has held up arrives at once.
        let mut earlier = self
            .causes
            .iter()
            .rev()
            .filter(|cause| cause.effect >= Effect::Failures && cause.fault.is_some());
        if let Some(cause) = earlier
            .find(|cause| cause.first <= onset.to + self.timeout && cause.last + AFTERMATH >= onset.from)
        {
            return Some(Finding::new(Mechanism::ThunderingHerd, full, Trouble::CatchingUp).by(cause.fault));
        }
        let part = self.view.part_of(full);
        let callers =
            self.view.blueprint.design.callers_of(part).flat_map(|caller| self.view.nodes_of(caller));
        let near = Vec::from_iter(
            self.view.nodes_of(part).chain(callers).filter(|node| self.kind_of(*node) != Kind::Users),
        );
        if let Some(hit) = self.hit_among(&near, onset.earlier_by(AFTERMATH)) {
            return Some(
                Finding::new(Mechanism::ThunderingHerd, full, Trouble::CatchingUp).by(Some(hit.fault)),
            );
        }
        let filling = caches.into_iter().find(|cache| self.is_still_filling(*cache))?;
        Some(because(Mechanism::ColdCache, filling, Trouble::Cold))
    }

    /// Returns the nodes of the caches and CDNs that keep reads away from a node. Empty if there are no reads.
    fn caches_before(&self, node: NodeId) -> Vec<NodeId> {
        let (design, part) = (&self.view.blueprint.design, self.view.part_of(node));
        let is_before = |cache: &usize| match design.kind_of(*cache) {
            Kind::Cdn => self.parts_behind(*cache).contains(&part),
            Kind::Cache if !design.is_store(*cache) && design.is_store(part) => {
                design.callers_of(*cache).any(|caller| self.parts_behind(caller).contains(&part))
            }
            _ => false,
        };
        let caches = (0..design.parts.len()).filter(|_| self.read_share() > 0.0).filter(is_before);
        caches.flat_map(|cache| self.view.nodes_of(cache)).collect()
    }

    /// Finds a node's autoscaler, if it stopped a process before the overload began.
    fn scaled_in(&self, node: NodeId, onset: Window) -> Option<NodeId> {
        self.view.nodes_of(self.view.part_of(node)).find(|other| {
            let at = self.view.node(*other).gauges().scaled_in_at;
            at.is_some_and(|at| at >= onset.earlier_by(LONG_AFTERMATH).from)
        })
    }

    /// Whether a cache misses mostly because it began empty. It is not too small, nothing has expired, and its misses
    /// are a large part of the store's work.
    fn is_still_filling(&self, cache: NodeId) -> bool {
        let (blueprint, gauges) = (self.view.blueprint, self.view.node(cache).gauges());
        let Some(((hits, misses), rows)) = gauges.lookups.zip(gauges.cached_rows) else { return false };
        let Content::Cache(section) = &blueprint.design.parts[self.view.part_of(cache)].content else {
            return false;
        };
        let room =
            (section.entries as usize).min(blueprint.traffic.keys.len() / section.nodes.max(1) as usize);
        let elapsed = self.view.now().since(SimTime::ZERO);
        let writes_per_read = (1.0 - self.read_share()) / self.read_share();
        elapsed <= LONG_AFTERMATH
            && (section.ttl_ms == 0.0 || elapsed.as_ms_f64() <= section.ttl_ms)
            && (rows as f64) < FILLED * room as f64
            && misses as f64 > (hits + misses) as f64 * writes_per_read.max(0.05)
    }

    fn read_share(&self) -> f64 {
        match &self.view.blueprint.traffic.source {
            Source::Generated(traffic) => traffic.reads,
            Source::Recorded(_) => 0.5,
        }
    }
}
