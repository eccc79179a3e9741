//! The values that requirement expressions can read. `it` is the design's report, extended with a few derived
//! metrics.

use super::brief::Brief;
use super::question::Question;
use faultline_measure::stored_data::{STORED_DATA, memory_usd_per_gb_month};
use faultline_quantity::Unit;
use faultline_report::waiting::count_waiting_requests;
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_scenario::kind::Kind;
use faultline_scenario::names::{MYSQL, RING_NODE};
use faultline_scenario::prices::PriceSheet;
use faultline_scenario::schema::{CachePartSection, WorkloadSection};
use faultline_texts::text;
use serde_json::Value;

/// Builds the evaluation context for requirements: their values under `asked`, and the design's metrics under
/// `it`. A metric is null if the report lacks a field that it is derived from, so that it meets no limit.
pub fn facts(brief: &Brief, scenario: &Scenario, report: &Value) -> Value {
    let design = Design::of(&scenario.clusters[0]);
    let mut it = report["clusters"][0].clone();
    count_waiting_requests(&mut it);
    // The volumes that come with the machines hold part of the data.
    let holds_data = |role: &&Value| [MYSQL, RING_NODE, STORED_DATA].iter().any(|name| role["role"] == *name);
    let storage =
        list(&it["cost"]["split"]).filter(holds_data).map(|role| role["usd_per_hour"]["storage"].as_f64());
    let kept_usd = storage.sum::<Option<f64>>().map(|usd| usd * PriceSheet::of(scenario).hours_per_month);
    it["usd_per_month"] = it["cost"]["usd_per_month"].clone();
    it["providers"] = at_providers(&design, &it);
    it["fan_out"] = fan_out(&design, &scenario.workload);
    it["backlog"] = backlog(&it).into();
    it["kept_usd_per_month"] = kept_usd.into();
    it["answered"] = answered(&it).into();
    it["busiest"] = it["forecast"]["first"]["share"].clone();
    let keeps_events = (0..design.parts.len()).any(|part| design.keeps_events(part));
    it["keeps_events"] = u8::from(keeps_events).into();
    let mut facts = brief.facts();
    facts["it"] = it;
    facts
}

/// Returns the number of writes that wait in event logs. The report has null for a design without a log.
fn backlog(cluster: &Value) -> Option<f64> {
    let waiting = cluster.get("writes_waiting")?;
    if waiting.is_null() { Some(0.0) } else { waiting.as_f64() }
}

/// Aggregates the metrics of all third-party providers. Each metric is null if the design calls no provider.
fn at_providers(design: &Design, cluster: &Value) -> Value {
    let is_provider =
        |copy: &&Value| design.parts_of(Kind::ThirdParty).any(|part| copy["part"] == design.parts[part].key);
    let all = |figure: &'static str| {
        list(&cluster["copies"]["each"]).filter(is_provider).filter_map(move |copy| copy[figure].as_f64())
    };
    let sums = ["applied", "waiting", "missing", "twice"]
        .map(|figure| (figure, all(figure).reduce(|sum, one| sum + one)));
    let worst = ["age_ms_p99", "age_ms_max"].map(|figure| (figure, all(figure).reduce(f64::max)));
    sums.into_iter().chain(worst).collect()
}

/// Returns, for each kind of data, the number of rows that workers write per event.
fn fan_out(design: &Design, workload: &WorkloadSection) -> Value {
    let rows = |data: &String| {
        let wires = design.wires.iter().filter(|wire| wire.into.as_ref() == Some(data));
        wires.map(|wire| wire.fan_out.unwrap_or(1)).sum::<u32>()
    };
    workload.data.keys().map(|data| (data.clone(), rows(data))).collect()
}

/// Returns the share of finished requests that got an answer. A rejection, such as a conflict, counts as an
/// answer. The share is NaN, which is null in JSON, if the report lacks one of the counts.
pub fn answered(cluster: &Value) -> f64 {
    let counts = ["ok", "rejected", "invoked", "under_way"].map(|name| cluster["operations"][name].as_f64());
    let [Some(ok), Some(rejected), Some(invoked), Some(under_way)] = counts else { return f64::NAN };
    (ok + rejected) / (invoked - under_way).max(1.0)
}

/// Returns a sentence with the storage prices, if the question bills long-term data.
pub fn storage_prices(question: &Question) -> Option<String> {
    question.keeps.first()?;
    let prices = PriceSheet::of(&Brief::new(question, None).scenario(&question.candidates.strong).ok()?);
    let by_gigabyte = [
        prices.storage_usd_per_gb_month(true),
        prices.storage_usd_per_gb_month(false),
        prices.backups_usd_per_gb_month(),
        memory_usd_per_gb_month(&prices, &CachePartSection::default().machine.machine_type),
    ];
    let [database, ring, objects, memory] = by_gigabyte.map(|usd| Unit::Usd.written(usd * 1e3));
    Some(text!("room.prices", database, ring, objects, memory))
}

pub(super) fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}
