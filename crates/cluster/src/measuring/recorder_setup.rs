//! Chooses the checkers and ledgers that the recorder of a cluster needs.

use crate::building::blueprint::Blueprint;
use faultline_engine::SimDuration;
use faultline_measure::limits::LimitLedger;
use faultline_measure::recorder::{Recorder, Rows};
use faultline_measure::service::ServiceRecorder;
use faultline_measure::transactions::TransactionLedger;
use faultline_scenario::design::Design;
use faultline_scenario::promise::Promise;
use faultline_scenario::schema::{Scenario, VersionsMode};
use faultline_scenario::script::Script;

pub(crate) fn recorder(scenario: &Scenario, blueprint: &Blueprint) -> Recorder {
    let traffic = &blueprint.traffic;
    let mut recorder = match &blueprint.service {
        Some(service) => Recorder::of_service(service),
        None => {
            let later = blueprint.records.written_later(traffic.keys.len());
            Recorder::of_rows(traffic.keys.len(), rows(scenario, blueprint), later)
        }
    };
    for (place, aggregation) in blueprint.aggregations.iter().enumerate() {
        match place == 0 && blueprint.audited().is_some() {
            true => recorder.service = Some(ServiceRecorder::new(&aggregation.settings)),
            false => recorder.further_off_time.include(&aggregation.settings),
        }
    }
    recorder.limits = limits(&blueprint.design);
    let is_audited =
        scenario.has_transactions() || scenario.checks.promised().any(Promise::is_about_transactions);
    if is_audited && blueprint.service.is_none() {
        recorder.transactions =
            Some(Box::new(TransactionLedger::new(traffic.keys.len(), !blueprint.design.has_counters())));
    }
    recorder
}

/// Returns the rule by which a cluster's stores order the writes of a row.
fn rows(scenario: &Scenario, blueprint: &Blueprint) -> Rows {
    let Blueprint { records, design, .. } = blueprint;
    match design.record_ring() {
        // The other stores may be in memory, and have no shards.
        first if (records.shards() > 0 || first.is_none()) && records.has_rings(design) => {
            Rows::OfShardsAndRings(records.shards())
        }
        None => Rows::OfShards(records.shards()),
        Some(ring) => match ring.versions {
            VersionsMode::GCounter | VersionsMode::PnCounter => Rows::Counters,
            VersionsMode::Siblings => Rows::Siblings,
            _ if blueprint.traffic.counts || scenario.script.as_ref().is_some_and(Script::only_adds) => {
                Rows::BuiltUpon
            }
            _ => Rows::Overwritten,
        },
    }
}

/// Creates a rate limit checker for each part that has a rate limit.
fn limits(design: &Design) -> Vec<LimitLedger> {
    let ledger = |part| {
        design
            .rate_limit(part)
            .map(|limit| LimitLedger::new(part, limit.requests, SimDuration::from_ms_f64(limit.window_ms)))
    };
    (0..design.parts.len()).filter_map(ledger).collect()
}
