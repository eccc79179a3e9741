//! What is paid for by use apart from traffic between zones and object stores: a CDN, a provider, and machines that an autoscaler starts.

use super::role::Role;
use super::run::ClusterRun;
use faultline_engine::{NodeId, SimTime};
use faultline_front::edge::EdgeCounts;
use faultline_measure::cost::{CostKinds, machine_usd_per_hour};
use faultline_scenario::design::Content;
use std::collections::BTreeMap;

/// An edge forgets its counts when it crashes, and the bill must not. By edge: those of its earlier lives, and those last seen.
#[derive(Clone, Default)]
pub(super) struct Meter(BTreeMap<NodeId, [EdgeCounts; 2]>);

impl Meter {
    fn reading(&self, node: NodeId, now: EdgeCounts) -> [EdgeCounts; 2] {
        let [earlier, last] = self.0.get(&node).copied().unwrap_or_default();
        [if now.requests < last.requests { earlier.plus(last) } else { earlier }, now]
    }
}

impl ClusterRun {
    pub(super) fn read_meters(&mut self) {
        for node in self.world.node_ids() {
            if let Role::Edge(edge) = self.world.process(node) {
                let reading = self.meter.reading(node, edge.counts);
                self.meter.0.insert(node, reading);
            }
        }
    }

    /// What a node has done since the run began, if it is an edge.
    pub fn edge_counts(&self, node: NodeId) -> Option<EdgeCounts> {
        let Role::Edge(edge) = self.world.process(node) else { return None };
        let [earlier, now] = self.meter.reading(node, edge.counts);
        Some(earlier.plus(now))
    }

    /// USD since the start.
    pub(super) fn metered(&self, node: NodeId, now: SimTime) -> CostKinds {
        let (prices, nothing) = (&self.blueprint().prices, CostKinds::default());
        match (self.world.process(node), &self.blueprint().design.parts[self.part_of(node)].content) {
            (Role::Edge(_), _) => {
                let (EdgeCounts { bytes, requests, .. }, (gigabyte, million)) =
                    (self.edge_counts(node).unwrap_or_default(), prices.cdn_usd());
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
