//! Live figures: validation of their views and controls, their overrides, and the page's queries about their
//! runs.

use faultline_content::presets;
use faultline_driver::driver::Driver;
use faultline_driver::protocol::{FromWorker, RunStatus, ToWorker};
use faultline_learn::figure::{Control, Figure, FigureError, all_words};
use faultline_report::files;
use faultline_report::for_page::answer;
use faultline_scenario::parse::fault_names;
use faultline_scenario::{Scenario, document};
use serde_json::{Value, json};
use std::collections::BTreeSet;

fn figure(fields: Value) -> Figure {
    document::read(&fields).expect("the fields are a figure's")
}

fn scenario(name: &str) -> Scenario {
    presets::find(name).expect("it is bundled").scenario().expect("it is valid")
}

fn switches() -> Value {
    serde_json::from_str(include_str!("../../../../static/switches.json")).expect("JSON")
}

/// Returns the validation error of a `video-views` figure with these fields.
fn refusal(mut fields: Value) -> String {
    fields["scenario"] = json!("video-views");
    let original = scenario("video-views");
    let figure = figure(fields);
    let errors = figure
        .applied_to(&original)
        .map_or_else(|error| vec![error], |applied| figure.errors(&applied, &switches()));
    errors.first().expect("it must be refused").to_string()
}

#[test]
fn a_figure_is_its_scenario_with_what_it_changes() {
    let original = scenario("video-views");
    let changed = figure(json!({
        "scenario": "video-views",
        "changes": { "clusters.gossip_ring.r": 1, "workload.rate_per_s": 123.0 },
        "clusters": ["Gossip ring"],
        "figures": ["stale reads"],
        "charts": ["Goodput"],
        "faults": ["crash"],
        "actions": [{ "label": "Crash the primary", "do": { "crash": { "nodes": { "nodes": ["mysql-1-1"] } } } }],
        "switches": ["clusters.gossip_ring.r", "workload.rate_per_s"],
    }));
    let applied = changed.applied_to(&original).expect("it can be run");
    assert_eq!(changed.errors(&applied, &switches()), []);
    assert_eq!(applied.workload.rate_per_s, 123.0);
    assert_ne!(applied, original);
    assert_eq!(Figure::of("video-views").applied_to(&original), Ok(original.clone()));
}

#[test]
fn a_figure_offers_the_switches_of_a_drawn_part() {
    let drawn = scenario("two-primaries");
    let errors = |field: &str| {
        let path = format!("clusters.design.parts.db.database.{field}");
        figure(json!({ "scenario": "two-primaries", "switches": [path] })).errors(&drawn, &switches())
    };
    assert_eq!(errors("failover.fencing"), []);
    assert!(matches!(errors("name")[..], [FigureError::NoSwitch { .. }]), "a name is no switch");
}

#[test]
fn a_figure_that_shows_or_offers_what_does_not_exist_is_told_what_would_be_right() {
    for (fields, told) in [
        (json!({ "clusters": ["Gossip rng"] }), "did you mean `Gossip ring`?"),
        (json!({ "figures": ["stale read"] }), "did you mean `stale reads`?"),
        (json!({ "charts": ["goodput"] }), "did you mean `Goodput`?"),
        (json!({ "faults": ["crsh"] }), "did you mean `crash`?"),
        (json!({ "speed": 0.0 }), "from 0.001 to 100"),
        (json!({ "until_ms": -1.0 }), "from 1 to"),
        (json!({ "switches": ["clusters[0].name"] }), "has no switch"),
        (json!({ "switches": ["clusters.gossip_rng.r"] }), "did you mean `Gossip ring`?"),
        (json!({ "changes": { "workload.rate": 1 } }), "rate"),
        (
            json!({ "actions": [{ "label": "Crash it", "do": { "crash": { "nodes": { "nodes": ["mysql-9-1"] } } } }] }),
            "actions: Crash it: ",
        ),
    ] {
        let refusal = refusal(fields.clone());
        assert!(refusal.contains(told), "{fields} was told: {refusal}");
    }
    let mut many = Figure::of("video-views");
    many.changes = (0..=50).map(|number| (format!("clusters[{number}].r"), json!(1))).collect();
    let original = scenario("video-views");
    assert_eq!(many.applied_to(&original), Err(FigureError::TooManyChanges(51)));
}

/// Compares the metric names with the page's. The page compiles only for browsers, so the test reads its
/// source.
#[test]
fn the_words_of_figures_are_those_of_the_page() {
    let source = include_str!("../../../../crates/page/src/playground/figures.rs");
    let calls = ["figure(", "none_is_right(", "latency("];
    let behind = calls.iter().flat_map(|call| source.split(call).skip(1));
    let words = behind.filter_map(|rest| rest.trim_start().strip_prefix('"')?.split_once('"'));
    let of_page: BTreeSet<&str> = words.map(|(words, _)| words).collect();
    assert_eq!(all_words().into_iter().collect::<BTreeSet<_>>(), of_page);
}

#[test]
fn every_fault_of_scenarios_has_a_row_on_the_page() {
    let faults = fault_names();
    assert!(faults.len() > 25, "only {} faults are known", faults.len());
    let source = include_str!("../../../../crates/page/src/faults/kind.rs");
    for fault in faults {
        assert!(
            source.contains(&format!("s, \"{fault}\", ")),
            "{fault} has no row in crates/page/src/faults/kind.rs"
        );
    }
}

/// Returns a driver with a scenario open, and a fake clock that advances by 1 ms on each call.
fn opened(name: &str) -> (Driver, impl FnMut() -> f64) {
    let mut now_ms = 0.0;
    let mut clock = move || {
        now_ms += 1.0;
        now_ms
    };
    let mut driver = Driver::new();
    let scenario = presets::find(name).expect("it is bundled").json.to_string();
    driver.handle(ToWorker::Open { scenario, seed: None, commands: Vec::new(), play: true }, &mut clock);
    (driver, clock)
}

fn standing(driver: &Driver) -> RunStatus {
    match answer(driver, &ToWorker::Standing) {
        Some(FromWorker::Standing(standing)) => *standing,
        other => panic!("no report, but {other:?}"),
    }
}

#[test]
fn playing_pauses_by_itself_at_the_very_moment_and_goes_on_from_there() {
    let (mut driver, mut clock) = opened("video-views");
    driver.handle(ToWorker::PauseAt { time_ns: Some(50_000_000) }, &mut clock);
    while driver.wants_slice() {
        driver.slice(&mut clock);
    }
    let first = standing(&driver);
    assert_eq!((first.time_ns, first.is_over), (50_000_000, false));
    // However fast the computer is.
    let (mut slow, mut clock_of_slow) = opened("video-views");
    slow.handle(ToWorker::PauseAt { time_ns: Some(50_000_000) }, &mut clock_of_slow);
    slow.handle(ToWorker::Speed(0.3), &mut clock_of_slow);
    while slow.wants_slice() {
        slow.slice(&mut clock_of_slow);
    }
    assert_eq!(standing(&slow), first);
    driver.handle(ToWorker::Play, &mut clock);
    (0..20).for_each(|_| drop(driver.slice(&mut clock)));
    assert!(standing(&driver).time_ns > 50_000_000);
}

#[test]
fn a_page_gets_the_report_and_every_file_of_its_run() {
    let (mut driver, mut clock) = opened("primary-crash");
    assert!(answer(&driver, &ToWorker::Play).is_none(), "only questions are answered");
    driver.handle(ToWorker::Seek { time_ns: 12_000_000_000 }, &mut clock);
    while driver.session().is_some_and(|session| session.now().0 < 12_000_000_000) {
        driver.slice(&mut clock);
    }
    let report: Value = serde_json::from_str(&standing(&driver).report).expect("JSON");
    assert_eq!(report["simulated_ms"], 12_000.0);
    let session = driver.session().expect("it is open");
    for name in files::names(session) {
        let Some(FromWorker::File { text, .. }) = answer(&driver, &ToWorker::File { name: name.clone() })
        else {
            panic!("there is no {name}");
        };
        match name.rsplit_once('.').expect("it has an ending").1 {
            "json" => assert!(serde_json::from_str::<Value>(&text).is_ok(), "{name}"),
            "svg" => assert!(text.starts_with("<svg") && text.contains("SQL"), "{name}"),
            "csv" => {
                let columns = text.lines().next().map_or(0, |head| head.split(',').count());
                assert!(text.lines().count() > 100, "{name} has a row for each bucket");
                assert!(text.lines().all(|line| line.split(',').count() == columns), "{name}");
            }
            "md" => {
                assert!(text.contains("**mysql-1-2** takes over"), "what stands out does: {text}");
                assert!(text.contains("| stale reads |"), "figures are a table: {text}");
            }
            other => panic!("nobody checks .{other}"),
        }
    }
    let none = answer(&driver, &ToWorker::File { name: "secret".to_string() });
    assert!(matches!(none, Some(FromWorker::Refused(why)) if why.contains("series.csv")));
    assert!(matches!(answer(&Driver::new(), &ToWorker::Standing), Some(FromWorker::Refused(_))));
}

#[test]
fn figures_of_a_text_are_read_with_their_defaults() {
    let read = figure(json!({ "scenario": "primary-crash" }));
    assert_eq!(read, Figure::of("primary-crash"));
    assert_eq!(read.controls, [Control::Play]);
    let written = serde_json::to_value(&read).expect("JSON");
    assert_eq!(figure(written), read);
}
