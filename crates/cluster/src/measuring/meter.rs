//! Meters the usage-based charges of CDNs, providers and autoscaled machines.

use crate::building::view::ClusterView;
use faultline_describe::status::{EdgeCounts, Usage};
use faultline_engine::{NodeId, SimTime};
use faultline_measure::cost::{CostKinds, machine_usd_per_hour};
use faultline_scenario::design::Content;
use std::collections::BTreeMap;

/// The usage counters of each CDN edge: the total from before its last restart, and the latest reading. An
/// edge resets its counters when it crashes.
#[derive(Clone, Default)]
pub(crate) struct Meter(BTreeMap<NodeId, [EdgeCounts; 2]>);

impl Meter {
    fn reading(&self, node: NodeId, now: EdgeCounts) -> [EdgeCounts; 2] {
        let [earlier, last] = self.0.get(&node).copied().unwrap_or_default();
        [if now.requests < last.requests { earlier.plus(last) } else { earlier }, now]
    }

    pub fn observe(&mut self, view: ClusterView) {
        for node in view.world.node_ids() {
            if let Usage::Edge(counts) = view.node(node).usage(view.now()) {
                let reading = self.reading(node, counts);
                self.0.insert(node, reading);
            }
        }
    }

    /// Returns a CDN edge's counters since the start of the run, across restarts. `None` for other nodes.
    pub fn edge_counts(&self, view: ClusterView, node: NodeId) -> Option<EdgeCounts> {
        let Usage::Edge(counts) = view.node(node).usage(view.now()) else { return None };
        let [earlier, now] = self.reading(node, counts);
        Some(earlier.plus(now))
    }

    /// Returns a node's usage-based charges since the start of the run, in USD.
    pub fn metered(&self, view: ClusterView, node: NodeId, now: SimTime) -> CostKinds {
        let (prices, nothing) = (&view.blueprint.prices, CostKinds::default());
        match (view.node(node).usage(now), &view.blueprint.design.parts[view.part_of(node)].content) {
            (Usage::Edge(_), _) => {
                let (EdgeCounts { bytes, requests, .. }, (gigabyte, million)) =
                    (self.edge_counts(view, node).unwrap_or_default(), prices.cdn_usd());
                CostKinds {
                    traffic: bytes as f64 / 1e9 * gigabyte + requests as f64 / 1e6 * million,
                    ..nothing
                }
            }
            (Usage::Calls(calls), Content::ThirdParty(section)) => {
                let fee = prices.provider_call_usd.unwrap_or(section.usd_per_call);
                CostKinds { compute: calls as f64 * fee, ..nothing }
            }
            (Usage::Machines(time), Content::Service(service)) => {
                let hours = time.as_ms_f64() / 3.6e6;
                CostKinds {
                    compute: hours * machine_usd_per_hour(prices, &service.machine).total(),
                    ..nothing
                }
            }
            // The tariff prices the requests to object stores.
            (Usage::Nothing | Usage::Objects { .. } | Usage::Calls(_) | Usage::Machines(_), _) => nothing,
        }
    }
}
