//! What requirements can ask of a run: `it` is the design's report, with a few figures more.
//!
//! A run lasts seconds, and a bill is about a month with years of data. So `it.usd_per_month` prices what the question says
//! is *kept*, where this design keeps it and as often as it copies it.

use super::brief::Brief;
use super::question::Question;
use faultline_quantity::Unit;
use faultline_scenario::Scenario;
use faultline_scenario::design::{Content, Design};
use faultline_scenario::kind::Kind;
use faultline_scenario::prices::{PriceSheet, is_managed};
use faultline_scenario::schema::{CachePartSection, WorkloadSection};
use faultline_texts::text;
use serde_json::Value;

/// `asked` and `it`.
pub fn facts(brief: &Brief, scenario: &Scenario, report: &Value) -> Value {
    let design = Design::of(&scenario.clusters[0]);
    let mut it = report["clusters"][0].clone();
    let prices = PriceSheet::of(scenario);
    let volumes =
        list(&it["cost"]["split"]).filter(|role| role["role"] == "mysql" || role["role"] == "ring-node");
    let volumes_usd =
        volumes.map(|role| number(&role["usd_per_hour"]["storage"])).sum::<f64>() * prices.hours_per_month;
    let (on_volumes_usd, in_objects_usd) = kept_usd(brief, &design, &prices);
    let cells = brief.question.cells;
    // The volumes that come with the machines are paid for anyway.
    let kept_usd = on_volumes_usd.max(volumes_usd * cells) + in_objects_usd;
    it["usd_per_month"] = ((number(&it["cost"]["usd_per_month"]) - volumes_usd) * cells + kept_usd).into();
    it["providers"] = at_providers(&design, &it);
    it["fan_out"] = fan_out(&design, &scenario.workload);
    it["backlog"] = number(&it["writes_waiting"]).into();
    it["kept_usd_per_month"] = kept_usd.into();
    it["answered"] = answered(&it).into();
    it["busiest"] = it["forecast"]["first"]["share"].clone();
    let keeps_events = (0..design.parts.len()).any(|part| design.keeps_events(part));
    it["keeps_events"] = u8::from(keeps_events).into();
    let mut facts = brief.facts();
    facts["it"] = it;
    facts
}

/// The figures of all providers together. Each is null in a design that calls none.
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

/// By kind of data: how many of its rows workers write for one event.
fn fan_out(design: &Design, workload: &WorkloadSection) -> Value {
    let rows = |data: &String| {
        let wires = design.wires.iter().filter(|wire| wire.into.as_ref() == Some(data));
        wires.map(|wire| wire.fan_out.unwrap_or(1)).sum::<u32>()
    };
    workload.data.keys().map(|data| (data.clone(), rows(data))).collect()
}

/// The share of ended requests that got an answer. "Somebody else was faster" is an answer.
pub fn answered(cluster: &Value) -> f64 {
    let operations = &cluster["operations"];
    let answers = number(&operations["ok"]) + number(&operations["rejected"]);
    answers / (number(&operations["invoked"]) - number(&operations["under_way"])).max(1.0)
}

/// What a candidate has to add to the board's bill, if the question keeps data.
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

/// Dollars a month for all that is kept: on volumes of machines, and in object stores or in memory.
fn kept_usd(brief: &Brief, design: &Design, prices: &PriceSheet) -> (f64, f64) {
    let (mut volumes, mut objects) = (0.0, 0.0);
    for kept in &brief.question.keeps {
        let gigabytes = brief.number(&kept.megabytes).unwrap_or(0.0) / 1e3;
        for part in (0..design.parts.len()).filter(|part| holds(design, *part, &kept.data)) {
            let (copies, machine) = match &design.parts[part].content {
                Content::Database(sql) => (sql.replicas + 1, &sql.mysql_machine),
                Content::Ring(ring) => (ring.n, &ring.machine),
                Content::Cache(cache) => {
                    let copies = f64::from(1 + u8::from(cache.replica));
                    objects +=
                        gigabytes * copies * memory_usd_per_gb_month(prices, &cache.machine.machine_type);
                    continue;
                }
                _ => {
                    objects += gigabytes * prices.backups_usd_per_gb_month();
                    continue;
                }
            };
            volumes += gigabytes
                * f64::from(copies)
                * prices.storage_usd_per_gb_month(is_managed(&machine.machine_type));
        }
    }
    (volumes, objects)
}

/// A store in memory needs as many machines as its data fills.
fn memory_usd_per_gb_month(prices: &PriceSheet, machine_type: &str) -> f64 {
    let gigabytes = prices.items_of(machine_type).next().and_then(|machine| machine.ram_gib);
    let usd = prices.usd_per_hour(machine_type).unwrap_or(0.0) * prices.hours_per_month;
    gigabytes.map_or(0.0, |gigabytes| usd / f64::from(gigabytes))
}

/// Whether a part keeps a kind of data for good.
fn holds(design: &Design, part: usize, data: &str) -> bool {
    match data {
        "events" if design.counts_events() => design.keeps_events(part),
        "counts" if design.counts_events() => design.keeps_sums(part),
        _ => {
            design.is_store(part)
                && design.wires.iter().any(|wire| wire.to == part && design.carries(wire, data))
        }
    }
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

pub fn number(value: &Value) -> f64 {
    value.as_f64().unwrap_or(0.0)
}
