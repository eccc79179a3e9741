//! Chooses the checkers and ledgers that the recorder of a cluster needs.

use crate::building::blueprint::Blueprint;
use crate::building::world::data_of;
use faultline_check::sessions::Versions;
use faultline_engine::SimDuration;
use faultline_measure::limits::RateLimitChecker;
use faultline_measure::recorder::{Recorder, Rows};
use faultline_measure::service::ServiceRecorder;
use faultline_measure::transactions::TransactionChecker;
use faultline_scenario::design::Design;
use faultline_scenario::promise::Promise;
use faultline_scenario::schema::{Scenario, VersionsMode};

pub(crate) fn recorder(scenario: &Scenario, blueprint: &Blueprint) -> Recorder {
    let traffic = &blueprint.traffic;
    let mut recorder = match &blueprint.service {
        Some(service) => Recorder::of_service(service),
        None => {
            let later = blueprint.records.written_later(traffic.keys.len());
            Recorder::of_rows(traffic.keys.len() + traffic.keys.row_id_count(), rows(blueprint), later)
        }
    };
    for (place, aggregation) in blueprint.aggregations.iter().enumerate() {
        if place == 0 && blueprint.audited().is_some() {
            recorder.service = Some(ServiceRecorder::new(&aggregation.settings))
        } else {
            recorder.further_off_time.include(&aggregation.settings)
        }
    }
    recorder.limits = limits(&blueprint.design);
    let is_audited =
        scenario.has_transactions() || scenario.checks.promised().any(Promise::is_about_transactions);
    if is_audited && blueprint.service.is_none() {
        recorder.transactions = Some(Box::new(TransactionChecker::new(traffic.keys.len(), true)));
    }
    if blueprint.service.is_none() {
        let versions = blueprint.records.of_kinds().iter().map(|store| versions(&blueprint.design, *store));
        recorder.set_versions(&data_of(&blueprint.design, traffic), versions.collect());
    }
    recorder
}

/// Returns which kinds of store order the writes of a cluster's rows.
fn rows(Blueprint { records, design, .. }: &Blueprint) -> Rows {
    match (records.shards(), records.has_rings(design)) {
        (0, true) => Rows::Overwritten,
        (shards, true) => Rows::OfShardsAndRings(shards),
        (shards, false) => Rows::OfShards(shards),
    }
}

/// Returns what the versions of a store's rows mean.
fn versions(design: &Design, store: Option<usize>) -> Versions {
    match store.and_then(|part| design.ring_at(part)).map(|ring| ring.versions) {
        Some(VersionsMode::GCounter | VersionsMode::PnCounter) => Versions::Count,
        Some(VersionsMode::Siblings) => Versions::Nothing,
        _ => Versions::Order,
    }
}

/// Creates a rate limit checker for each part that has a rate limit.
fn limits(design: &Design) -> Vec<RateLimitChecker> {
    let ledger = |part| {
        design.rate_limit(part).map(|limit| {
            RateLimitChecker::new(part, limit.requests, SimDuration::from_ms_f64(limit.window_ms))
        })
    };
    (0..design.parts.len()).filter_map(ledger).collect()
}
