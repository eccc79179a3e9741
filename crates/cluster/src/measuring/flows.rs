//! Request and failure rates between the parts of a design.

use crate::building::view::ClusterView;
use faultline_engine::{SimDuration, SimTime, Tally};
use std::rc::Rc;

/// Interval at which the traffic counters of network links are read. Each rate is averaged over two
/// intervals.
const INTERVAL: SimDuration = SimDuration::from_ms(500);

/// The counters of all links at one moment, summed for each sending and each receiving part.
#[derive(Clone, Default)]
struct Reading {
    at: SimTime,
    tallies: Rc<Vec<Tally>>,
}

/// The last three readings of the link counters, oldest first.
#[derive(Clone, Default)]
pub(crate) struct Flows([Reading; 3]);

/// The traffic per second from one part to another.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Flow {
    /// Requests and log events per second.
    pub requests: f32,
    /// Error responses per second.
    pub failures: f32,
}

impl Flows {
    pub fn observe(&mut self, view: ClusterView) {
        let now = view.world.now();
        if now.since(self.0[2].at) < INTERVAL {
            return;
        }
        let parts = view.blueprint.design.parts.len();
        let mut tallies = vec![Tally::default(); parts * parts];
        for (from, to, tally) in view.world.network().tallies() {
            let sum = &mut tallies[view.part_of(from) * parts + view.part_of(to)];
            *sum = sum.plus(tally);
        }
        self.0.rotate_left(1);
        self.0[2] = Reading { at: now, tallies: Rc::new(tallies) };
    }

    /// Counts, for each part, the requests or events that it received from other parts. For a part that
    /// received none, counts those that it sent.
    pub fn handled(view: ClusterView) -> Vec<u64> {
        let mut counts = vec![[0, 0]; view.blueprint.design.parts.len()];
        for (from, to, tally) in view.world.network().tallies() {
            let (from, to) = (view.part_of(from), view.part_of(to));
            if from != to {
                counts[to][0] += u64::from(tally.requests);
                counts[from][1] += u64::from(tally.requests);
            }
        }
        counts.into_iter().map(|[got, sent]| if got > 0 { got } else { sent }).collect()
    }

    /// Returns the traffic from part `from` to part `to`, averaged over the last second.
    pub fn flow(&self, view: ClusterView, from: usize, to: usize) -> Flow {
        let [oldest, _, newest] = &self.0;
        let place = from * view.blueprint.design.parts.len() + to;
        let read = |reading: &Reading| reading.tallies.get(place).copied().unwrap_or_default();
        let sent = read(newest).since(read(oldest));
        let seconds = (newest.at.since(oldest.at).as_ms_f64() / 1e3).max(1e-9) as f32;
        Flow { requests: sent.requests as f32 / seconds, failures: sent.failures as f32 / seconds }
    }
}
