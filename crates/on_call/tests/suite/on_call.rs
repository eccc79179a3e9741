//! On call: every incident can be diagnosed from its signals, answers are graded by the run, and files are
//! validated.

use faultline_on_call::bundled::{self, INCIDENTS};
use faultline_on_call::cause::{Cause, CauseKind, Hidden, Location};
use faultline_on_call::difficulty::{Difficulty, telling};
use faultline_on_call::file::Incident;
use faultline_on_call::harm::{Damage, Harm};
use faultline_on_call::monitoring::{Look, Monitoring};
use faultline_on_call::proof::flaws;
use faultline_on_call::shift::{GradedDiagnosis, PlayerAction, Shift};
use faultline_on_call::signal::{Dashboard, Metric};
use faultline_on_call::variant::Variant;
use faultline_session::Session;
use faultline_session::link::ShareLink;
use serde_json::{Value, json};

fn incident(name: &str) -> Incident {
    Incident::parse(bundled::find(name).expect(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

fn night(name: &str, seed: u32) -> Variant {
    Variant::draw(&incident(name), seed).unwrap_or_else(|error| panic!("{name}, seed {seed}: {error}"))
}

fn machine<'a>(monitoring: &'a Monitoring, name: &str) -> &'a Dashboard {
    &monitoring.machines.iter().find(|(own, _)| own == name).expect(name).1
}

/// Returns the text of the incident `the-shop` with one field changed.
fn changed(pointer: &str, value: Value) -> String {
    let mut tree: Value = serde_json::from_str(bundled::find("the-shop").unwrap()).unwrap();
    *tree.pointer_mut(pointer).expect(pointer) = value;
    format!("{tree:#}")
}

fn can_be_told_and_mended(name: &str, seed: u32) {
    let night = night(name, seed);
    let flaws = flaws(&night, &Difficulty::measure(&night).unwrap());
    assert!(flaws.is_empty(), "{name}, seed {seed}: {flaws:?}");
    let monitoring = &night.case.monitoring;
    let notes = monitoring.looks().flat_map(|look| &monitoring.shown(look).1.notes);
    for text in notes.map(|note| &note.text).chain([&night.case.brief]) {
        let names_fault =
            ["crash", "pause", "cut off", "skew", "spike"].iter().any(|word| text.contains(word));
        assert!(!names_fault, "{name} tells its fault: {text}");
    }
}

#[test]
fn the_first_incident_can_be_told_from_its_signals_and_mended() {
    can_be_told_and_mended(INCIDENTS[0].0, 1);
}

#[test]
fn every_incident_can_be_read() {
    for (name, _) in INCIDENTS {
        assert_eq!(incident(name).name, *name);
    }
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_every_incident_can_be_told_from_its_signals_and_mended() {
    for (name, _) in INCIDENTS {
        [1, 2].into_iter().for_each(|seed| can_be_told_and_mended(name, seed));
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn incidents_about_data_do_the_harm_that_they_teach() {
    for (name, harm) in [
        ("the-bank", Harm::Lost),
        ("the-address-book", Harm::Lost),
        ("the-video-site", Harm::CountedTwice),
        ("the-hotel", Harm::Lost),
        ("the-shopping-cart", Harm::OldAnswers),
        ("the-forum", Harm::OldAnswers),
        ("the-game", Harm::Lost),
        ("the-warehouse", Harm::StoresDiffer),
        ("the-savings-bank", Harm::TotalWrong),
        ("the-payment-service", Harm::CountedTwice),
    ] {
        let damage = Damage::of(&night(name, 3).case.monitoring);
        let right: Vec<Harm> = Harm::ALL.into_iter().filter(|harm| damage.is(*harm)).collect();
        assert_eq!(right, [harm], "{name}: {damage:?}");
    }
}

#[test]
fn the_split_brain_of_the_hotel_has_healed_and_its_link_opens_the_same_run() {
    let case = night("the-hotel", 1).case;
    let link = ShareLink::decode(&case.address.unwrap()).unwrap();
    let mut session = Session::open(link.scenario, Some(link.seed), link.commands, None).unwrap();
    session.run_until(session.end());
    let summary = session.clusters()[0].summary(session.now());
    assert!(summary.split_brain_writes > 0, "two primaries took writes");
    assert!(summary.errant_transactions > 0, "the old primary came back, and gave its writes up");
    assert_eq!(
        summary.lost_acknowledged_writes,
        Damage::of(&case.monitoring).lost,
        "the audit counts as reports do"
    );
    let mut marks = session.state().marks().iter();
    assert!(marks.any(|mark| mark.at_ns == link.at.unwrap().0), "the link stands at a broken promise");
}

#[test]
fn a_seed_gives_the_same_night_again_and_another_seed_another_answer() {
    let first = night("the-shop", 1).case;
    assert!(first == night("the-shop", 1).case, "the same seed drew two nights");
    assert_ne!(first.hidden, night("the-shop", 2).case.hidden);
}

#[test]
fn a_crash_and_a_pause_differ_in_age_and_pings_and_chance_alone_tells_nothing() {
    let watched = |fault: Value| {
        let mut scenario = incident("the-shop").scenario(1, None).unwrap();
        scenario.faults =
            serde_json::from_value(json!([{"at_ms": 8000, "for_ms": 3000, "do": fault}])).unwrap();
        Monitoring::watch(scenario).unwrap().0
    };
    let nodes = json!({"nodes": ["service-1"]});
    for (kind, age_ms, unreached) in
        [("crash", 6_500.0, 1.0), ("kill", 6_500.0, 0.0), ("pause", 20_000.0, 0.0)]
    {
        let monitoring = watched(json!({kind: {"nodes": nodes}}));
        let ages = &machine(&monitoring, "service-1").signal(Metric::Uptime).unwrap().readings;
        assert_eq!(ages[18], None, "{kind}: the process gives no numbers");
        assert!((ages[39].unwrap() - age_ms).abs() <= 500.0, "{kind}: ages {ages:?}");
        let pings = machine(&monitoring, "service-2").signal(Metric::Unreached).unwrap();
        assert_eq!(pings.peak(), unreached, "{kind}: machines without an answer to pings");
    }
    let slower = |factor: f64| watched(json!({"slow_machine": {"nodes": nodes, "factor": factor}}));
    assert_eq!(telling(&slower(1.1), &slower(1.2)), [], "nobody sees a tenth of a millisecond");
}

#[test]
fn a_diagnosis_is_judged_answer_by_answer_and_faults_come_in_any_order() {
    let case = night("the-bank", 1).case;
    let mut causes: Vec<Cause> = case.hidden.iter().rev().map(Hidden::cause).collect();
    let score =
        |causes: &[Cause], harm| GradedDiagnosis::of(&case, causes, harm).map(|verdict| verdict.score());
    assert_eq!(score(&causes, Harm::Lost), Some((5, 5)));
    assert_eq!(score(&causes, Harm::OldAnswers), Some((4, 5)), "more happened than old reads");
    assert_eq!(score(&causes[..1], Harm::Lost), None, "a fault has no answer");
    assert_eq!(
        score(&[causes[0].clone(), causes[0].clone()], Harm::Lost),
        Some((4, 5)),
        "a place counts once"
    );
    causes[0] = Cause { place: Location::Users, kind: CauseKind::Spike };
    assert_eq!(score(&causes, Harm::Lost), Some((3, 5)));
}

#[test]
fn a_second_look_is_free() {
    let mut shift = Shift::default();
    for look in [Look::Machine(0), Look::Audit, Look::Machine(0)] {
        shift.add(PlayerAction::Look(look));
    }
    assert_eq!(shift.minutes(), 13);
}

#[test]
fn a_wrong_file_is_refused_with_the_place() {
    for (pointer, value, expected) in [
        ("/version", json!(2), "reads version 1"),
        ("/name", json!("The Shop"), "lower-case"),
        ("/brief", json!(" "), "has 0 characters"),
        ("/faults", json!([]), "has 0 entries"),
        ("/faults/0/in_all", json!(3), "at most 2 faults"),
        ("/faults/0/kinds", json!(["loss"]), "no answer"),
        ("/promise", json!("fast"), "promise"),
        ("/world/duration_ms", json!(1e9), "world.duration_ms"),
        ("/world/workload/reads", json!(7), "world.workload.reads"),
        ("/design/parts/shop/service/nodes", json!(0), "design.parts.shop"),
        ("/mends/1/design", json!({"parts": {"db": null}}), "mends[1].design"),
    ] {
        let error = Incident::parse(&changed(pointer, value)).expect_err(pointer).to_string();
        assert!(error.contains(expected), "{pointer}: {error}");
    }
}

#[test]
fn a_night_that_cannot_be_drawn_says_why() {
    for (pointer, value, expected) in [
        ("/design/parts/shop/service/nodes", json!(30), "at most 24"),
        ("/faults", json!([{"kinds": ["clock"], "in_all": 1}]), "the promise held"),
        ("/mends/0/design", json!({}), "no fix keeps"),
        ("/promise", json!("p99-below:1ms"), "must hold without any"),
    ] {
        let error =
            Variant::draw(&Incident::parse(&changed(pointer, value)).unwrap(), 1).err().expect(pointer);
        assert!(error.to_string().contains(expected), "{pointer}: {error}");
    }
}

#[test]
fn the_page_lists_the_incidents_of_the_program() {
    let index: Value = serde_json::from_str(include_str!("../../../../static/incidents/index.json")).unwrap();
    let entries = INCIDENTS.iter().map(|(name, _)| {
        let incident = incident(name);
        assert_eq!(incident.name, *name, "a file is called as its incident");
        json!({"name": name, "title": incident.title, "about": incident.about})
    });
    assert_eq!(index, entries.collect::<Value>());
}
