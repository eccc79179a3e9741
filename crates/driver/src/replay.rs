//! Loads recorded traffic, which replaces a scenario's generated workload.

use faultline_scenario::Scenario;
use faultline_scenario::fault::FaultSpec;
use faultline_texts::{quote_english, separator, text};
use faultline_workload::recorded::{self, Recording};

/// Reads a file of recorded traffic. A file that is not representative of its traffic is refused.
pub fn read_traffic(text: &str, time_scale: f64, key: recorded::KeyParts) -> Result<Recording, String> {
    let mut recording = recorded::parse_keyed(text, time_scale, key)
        .and_then(Recording::representative)
        .map_err(|error| quote_english(&error.to_string()))?;
    let minutes = recording.end_ns() / 60_000_000_000;
    if minutes > 1 {
        recording.account.notes.push(text!("traffic.lasts", minutes));
    }
    Ok(recording)
}

/// Returns a note that lists the scenario's faults which have no effect under recorded traffic. Without it,
/// the designs would seem to withstand them.
pub fn note_on_idle_faults(scenario: &Scenario) -> Option<String> {
    let is_idle =
        |fault: &&FaultSpec| matches!(fault, FaultSpec::LoadSpike { .. } | FaultSpec::HotKey { .. });
    let faults = scenario.faults.iter().map(|scheduled| &scheduled.fault);
    let idle: Vec<String> = faults.filter(is_idle).map(FaultSpec::describe).collect();
    (!idle.is_empty()).then(|| text!("traffic.idle-faults", faults = idle.join(separator())))
}
