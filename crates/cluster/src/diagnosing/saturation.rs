//! Reports nodes that stay saturated: their cores are always busy, or their pool is exhausted.

use super::root_cause::Diagnosis;
use crate::measuring::watcher::{Notable, Watcher};
use faultline_describe::status::Obstacle;
use faultline_engine::SimDuration;
use std::collections::BTreeSet;

/// A node becomes saturated at a CPU utilization of `FULL`, and recovers below `FREE`. Either condition must
/// last for `FOR`.
const FULL: f32 = 0.97;
const FREE: f32 = 0.8;
const FOR: SimDuration = SimDuration::from_ms(2_000);

#[derive(Clone, Default)]
struct Hysteresis {
    is_full: bool,
    /// How long the CPU samples have disagreed with the node's current saturation flag, `is_full`.
    contradicted: SimDuration,
}

/// The saturation state of each node, indexed by node.
#[derive(Clone, Default)]
pub(super) struct Saturation(Vec<Hysteresis>);

impl Saturation {
    pub fn observe(&mut self, diagnosis: Diagnosis, watcher: &mut Watcher, bucket: SimDuration) {
        let Diagnosis { view, loads, .. } = diagnosis;
        self.0.resize_with(loads.len(), Hysteresis::default);
        for (node, state) in view.world.node_ids().zip(&mut self.0) {
            let load = loads[node.index()];
            let is_crowded = view.node(node).bottleneck() == Some(Obstacle::PoolExhausted);
            let contradicts = match state.is_full {
                true => load < FREE && !is_crowded,
                false => load >= FULL || is_crowded,
            };
            state.contradicted = if contradicts { state.contradicted + bucket } else { SimDuration::ZERO };
            if state.contradicted < FOR {
                continue;
            }
            *state = Hysteresis { is_full: !state.is_full, contradicted: SimDuration::ZERO };
            if !state.is_full {
                continue;
            }
            // An exhausted pool without a callee in trouble is reported as a root cause, once requests fail.
            if load >= FULL {
                watcher.report(view.now(), Notable::Full { node });
            } else if let Some(cause) = diagnosis.follow_waiting(&[node], &mut BTreeSet::from([node])) {
                watcher.report(view.now(), Notable::Crowded { node, by: cause.node });
            }
        }
    }
}
