//! Compares the run that the user sees with the run of a task.

use faultline_scenario::Scenario;
use faultline_scenario::schema::WorkloadSection;
use faultline_texts::text;

/// Names the first change to the traffic, the faults, the duration or the network that can make the task easier.
pub fn changed_world(original: &Scenario, shown: &Scenario) -> Option<String> {
    let (before, now) = (&original.workload, &shown.workload);
    // How long and for how many requests clients wait is part of the design.
    let WorkloadSection { timeout_ms, in_flight_max, rate_per_s, .. } = *before;
    let traffic = WorkloadSection { timeout_ms, in_flight_max, rate_per_s, ..now.clone() };
    let changes = [
        (now.rate_per_s < before.rate_per_s, text!("outage.changed.load", rate = before.rate_per_s)),
        (traffic != *before, text!("outage.changed.traffic").to_string()),
        (
            original.faults.iter().any(|fault| !shown.faults.contains(fault)),
            text!("outage.changed.faults").to_string(),
        ),
        (shown.duration_ms < original.duration_ms, text!("outage.changed.duration").to_string()),
        (
            (&shown.network, &shown.zones, &shown.regions)
                != (&original.network, &original.zones, &original.regions),
            text!("outage.changed.network").to_string(),
        ),
    ];
    changes.into_iter().find_map(|(is_changed, change)| is_changed.then_some(change))
}
