//! The cost and the load of a design before its first fault.
//!
//! Monthly costs are extrapolated from this baseline, so that a few seconds of a fault or a spike do not
//! distort them.

use super::capacity::{Capacity, Loads};
use faultline_engine::SimTime;
use faultline_measure::cost::{Cost, RoleCost};
use faultline_service::settings::Trigger;

/// Minimum fault-free time at the start of a run that is needed to measure its normal cost and load.
const SAMPLE_MIN: SimTime = SimTime::from_ms(1_000);

pub(crate) struct Baseline {
    pub cost: Cost,
    pub split: Vec<RoleCost>,
    pub loads: Loads,
}

impl Baseline {
    /// Measures the cost and load so far. Returns `None` if the run is too short, or has batch jobs, whose
    /// cost shows only over several intervals.
    pub fn measure(capacity: &Capacity<'_>, now: SimTime) -> Option<Baseline> {
        let (bill, blueprint) = (capacity.bill, capacity.bill.view.blueprint);
        let mut counting = blueprint.aggregations.iter().map(|own| &own.settings).chain(&blueprint.service);
        let has_jobs = counting.any(|settings| settings.processing.trigger != Trigger::Stream);
        (now >= SAMPLE_MIN && !has_jobs).then(|| Baseline {
            cost: bill.cost(now),
            split: bill.split(now),
            loads: capacity.loads(now),
        })
    }
}
