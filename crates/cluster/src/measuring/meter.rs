//! Meters the usage-based charges of CDNs, providers and autoscaled machines.

use crate::building::view::ClusterView;
use crate::role::Role;
use faultline_engine::{NodeId, SimTime};
use faultline_front::edge::EdgeCounts;
use faultline_measure::cost::{CostKinds, machine_usd_per_hour};
use faultline_scenario::design::Content;
use std::collections::BTreeMap;

/// For each CDN edge, the sum of its earlier incarnations and its last reading. An edge resets its counters when it crashes.
#[derive(Clone, Default)]
pub(crate) struct Meter(BTreeMap<NodeId, [EdgeCounts; 2]>);

impl Meter {
    fn reading(&self, node: NodeId, now: EdgeCounts) -> [EdgeCounts; 2] {
        let [earlier, last] = self.0.get(&node).copied().unwrap_or_default();
        [if now.requests < last.requests { earlier.plus(last) } else { earlier }, now]
    }

    pub fn observe(&mut self, view: ClusterView) {
        for node in view.world.node_ids() {
            if let Role::Edge(edge) = view.world.process(node) {
                let reading = self.reading(node, edge.counts);
                self.0.insert(node, reading);
            }
        }
    }

    /// What a node has done since the run began, if it is an edge.
    pub fn edge_counts(&self, view: ClusterView, node: NodeId) -> Option<EdgeCounts> {
        let Role::Edge(edge) = view.world.process(node) else { return None };
        let [earlier, now] = self.reading(node, edge.counts);
        Some(earlier.plus(now))
    }

    /// USD since the start.
    pub fn metered(&self, view: ClusterView, node: NodeId, now: SimTime) -> CostKinds {
        let (prices, nothing) = (&view.blueprint.prices, CostKinds::default());
        match (view.world.process(node), &view.blueprint.design.parts[view.part_of(node)].content) {
            (Role::Edge(_), _) => {
                let (EdgeCounts { bytes, requests, .. }, (gigabyte, million)) =
                    (self.edge_counts(view, node).unwrap_or_default(), prices.cdn_usd());
                CostKinds {
                    traffic: bytes as f64 / 1e9 * gigabyte + requests as f64 / 1e6 * million,
                    ..nothing
                }
            }
            (Role::ThirdParty(provider), Content::ThirdParty(section)) => {
                let fee = prices.provider_call_usd.unwrap_or(section.usd_per_call);
                CostKinds { compute: provider.effects() as f64 * fee, ..nothing }
            }
            (Role::Autoscaler(autoscaler), Content::Service(service)) => {
                let hours = autoscaler.further_time(now).as_ms_f64() / 3.6e6;
                CostKinds {
                    compute: hours * machine_usd_per_hour(prices, &service.machine).total(),
                    ..nothing
                }
            }
            _ => nothing,
        }
    }
}
