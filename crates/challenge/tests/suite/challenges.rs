//! Challenges: each is won by its intended idea and by other valid designs, and lost without them or by
//! loopholes. A player's file cannot change the world.

use faultline_challenge::bundled::{self, CHALLENGES};
use faultline_challenge::file::Challenge;
use faultline_judge::rules::design_in;
use faultline_judge::rules::is_fact;
use faultline_scenario::Scenario;
use faultline_scenario::json_schema::json_schema;
use serde_json::{Value, json};
use std::collections::BTreeSet;

fn challenge(name: &str) -> Challenge {
    let bundled = bundled::find(name).expect("it comes with the program");
    bundled.challenge().unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// The bundled file with one field changed, as text.
fn changed(pointer: &str, value: Value) -> String {
    let mut tree: Value = serde_json::from_str(CHALLENGES[0].text).expect("it is JSON");
    *tree.pointer_mut(pointer).expect(pointer) = value;
    format!("{tree:#}")
}

fn proofs_hold(name: &str) {
    let disproved: Vec<String> = challenge(name).disproved().iter().map(ToString::to_string).collect();
    assert!(disproved.is_empty(), "{name}:\n{}", disproved.join("\n"));
}

#[test]
fn the_first_is_won_by_several_designs_and_lost_by_the_ways_round_it() {
    proofs_hold(CHALLENGES[0].name);
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_each_is_won_by_several_designs_and_lost_by_the_ways_round_it() {
    CHALLENGES.iter().for_each(|bundled| proofs_hold(bundled.name));
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_a_switch_that_wins_by_itself_is_among_the_designs_that_must_win() {
    let switches: Vec<Value> =
        serde_json::from_str(include_str!("../../../../static/switches.json")).expect("it is JSON");
    let mut unlisted = Vec::new();
    for bundled in CHALLENGES {
        let challenge = challenge(bundled.name);
        // The start misses the first goal. Most changes miss it too, and one run shows that.
        let mut first = challenge.clone();
        first.runs.truncate(1);
        first.goals.truncate(1);
        let start = first.scenarios(&challenge.start).expect("it can be run");
        let mut tried = 0;
        for (pointer, value) in single_changes(&challenge.start, &switches) {
            let difference = pointer.rsplit('/').fold(value.clone(), |inner, field| match field {
                "" => inner,
                _ => json!({field: inner}),
            });
            let design = challenge.design(&difference);
            // Facts and values out of range are refused, and a default changes nothing.
            let is_new = first.scenarios(&design).is_ok_and(|scenarios| scenarios != start);
            let is_listed = challenge.wins.iter().any(|win| win.design.pointer(&pointer).is_some());
            let wins = |of: &Challenge| of.judge(&design).is_ok_and(|verdict| verdict.is_won);
            tried += usize::from(is_new);
            if is_new && !is_listed && wins(&first) && wins(&challenge) {
                unlisted.push(format!("{}: {pointer} = {value}", bundled.name));
            }
        }
        assert!(tried >= 50, "{}: only {tried} changes could be run", bundled.name);
    }
    assert!(unlisted.is_empty(), "add these to `wins`, or stop them by a goal:\n{}", unlisted.join("\n"));
}

/// Returns every change that one of the page's switches can make to a design, as (JSON Pointer, new value).
fn single_changes(design: &Value, switches: &[Value]) -> Vec<(String, Value)> {
    let mut changes = Vec::new();
    for (name, part) in design["parts"].as_object().expect("it has parts") {
        let kind = part.as_object().and_then(|part| part.keys().next()).expect("it has a kind").as_str();
        let cluster = match kind {
            "database" => "sharded_sql",
            "ring" => "gossip_ring",
            "service" => "service_part",
            _ => kind,
        };
        let pointer = |path: &str| format!("/parts/{name}/{kind}/{}", path.replace('.', "/"));
        for switch in switches.iter().filter(|switch| switch["cluster"] == cluster) {
            if switch["when"].as_str().is_none_or(|when| design.pointer(&pointer(when)).is_some()) {
                let at = pointer(switch["path"].as_str().expect("it has a path"));
                let values = values_of(switch, design.pointer(&at).unwrap_or(&switch["default"]));
                changes.extend(values.into_iter().map(|value| (at.clone(), value)));
            }
        }
    }
    changes
}

/// Returns the values to try for a switch: all values of a toggle or choice, a tenth and ten times a number,
/// and also 2 to 5 for node counts.
fn values_of(switch: &Value, now: &Value) -> Vec<Value> {
    if let Some(choices) = switch["choices"].as_array() {
        return choices.iter().map(|choice| choice["value"].clone()).collect();
    }
    if switch["control"] == "toggle" {
        return vec![switch["on"].clone(), switch["off"].clone()];
    }
    let mut values = match (now.as_u64(), now.as_f64()) {
        (Some(whole), _) => vec![json!(whole.div_ceil(10)), json!(whole.max(1) * 10)],
        (None, Some(number)) => vec![json!(number / 10.0), json!(number * 10.0)],
        (None, None) => Vec::new(),
    };
    if switch["path"] == "nodes" {
        values.extend((2..=5_u64).map(Value::from));
    }
    values
}

#[test]
fn every_challenge_names_the_ways_round_it_that_people_find() {
    for bundled in CHALLENGES {
        let challenge = challenge(bundled.name);
        assert_eq!(challenge.name, bundled.name);
        let is_missed =
            |goal: &str| challenge.loses.iter().any(|loss| loss.misses.iter().any(|missed| missed == goal));
        assert!(is_missed("answers"), "{}: no design loses by turning people away", bundled.name);
        assert!(is_missed("budget"), "{}: no design loses by its price", bundled.name);
    }
}

#[test]
fn the_index_lists_them_in_order_as_they_call_themselves() {
    let index: Value =
        serde_json::from_str(include_str!("../../../../static/challenges/index.json")).expect("it is JSON");
    let entry = |name| {
        let Challenge { name, title, about, .. } = challenge(name);
        json!({"name": name, "title": title, "about": about})
    };
    assert_eq!(index, CHALLENGES.iter().map(|bundled| entry(bundled.name)).collect::<Value>());
}

#[test]
fn only_the_design_is_taken_from_a_players_scenario() {
    let challenge = challenge("one-is-too-small");
    let easy = json!({
        "version": 1, "name": "easy", "title": "Easy", "duration_ms": 100, "seed": 7, "prices": "own-hardware",
        "workload": {"rate_per_s": 1}, "clusters": [{"design": challenge.start}],
    });
    let design = design_in(&easy.to_string()).expect("it has a design");
    assert_eq!(design, challenge.start);
    let scenarios = challenge.scenarios(&design).expect("it can be run");
    let seeds: Vec<u64> = scenarios.iter().map(|scenario| scenario.seed).collect();
    assert_eq!(seeds, [1, 2, 3]);
    for Scenario { workload, prices, duration_ms, .. } in &scenarios {
        assert_eq!((workload.rate_per_s, *duration_ms), (400.0, 6_000.0));
        assert_eq!(prices, "aws-us-east-1-on-demand");
    }
}

#[test]
fn a_design_that_changes_the_world_is_refused_with_the_place() {
    let challenge = challenge("many-readers");
    let large = "RDS MySQL Single-AZ db.m6i.large";
    let place = json!([{"zone": "a", "roles": ["client"]}]);
    let past = json!([["people", "db"], ["page", "db"]]);
    let of = |kind: &str, part: &str, fields: Value| json!({"parts": {part: {kind: fields}}});
    for (difference, wanted) in [
        (
            of("database", "db", json!({"read_service": {"constant_ms": 0}})),
            "parts.db.database.read_service: is",
        ),
        (
            of("database", "db", json!({"write_service": {"constant_ms": 0}})),
            "parts.db.database.write_service: is",
        ),
        (of("database", "db", json!({"disk": {"channels": 64}})), "parts.db.database.disk.channels: is 64"),
        (of("database", "db", json!({"connections": {"login_ms": 0}})), "connections.login_ms: is"),
        (of("service", "page", json!({"service": {"constant_ms": 0}})), "parts.page.service.service: is"),
        (
            of("database", "db", json!({"mysql_machine": {"machine_type": large, "cores": 64}})),
            "mysql_machine.cores: is 64; RDS MySQL Single-AZ db.m6i.large has 2",
        ),
        (json!({"placement": place}), "placement: moves people"),
        (json!({"wires": past}), "parts.db: gets requests that pass no service"),
        (of("database", "db", json!({"replicas": 99})), "parts.db.database.replicas: is 99"),
    ] {
        let found = challenge.scenarios(&challenge.design(&difference)).expect_err(wanted).to_string();
        assert!(found.contains(wanted), "{found}\nlacks: {wanted}");
        assert!(!found.contains("clusters[0]"), "a player's file has no clusters: {found}");
    }
    let limited = self::challenge("too-many-connections");
    let more = of("database", "db", json!({"connections": {"max": 1_000}}));
    let found = limited.scenarios(&limited.design(&more)).expect_err("it is a fact").to_string();
    assert!(found.contains("connections.max: is 1000; in this task it is 60"), "{found}");
}

#[test]
fn every_time_that_a_part_takes_is_a_fact() {
    let schema = json_schema();
    let (mut times, mut seen) = (Vec::new(), BTreeSet::new());
    decided_times(&schema, "PartSection", &mut seen, &mut times);
    assert!(seen.contains("SqlSection") && seen.contains("RingSection"), "the schema was walked: {seen:?}");
    assert_eq!(times, [] as [String; 0], "players of challenges could choose how long these take");
}

/// Collects the fields under a schema section that hold a time distribution and that players may change.
fn decided_times(schema: &Value, section: &str, seen: &mut BTreeSet<String>, times: &mut Vec<String>) {
    if !seen.insert(section.to_string()) {
        return;
    }
    fields(&schema["$defs"][section], &mut |field, reference| {
        if field.is_some_and(is_fact) {
        } else if reference == "Distribution" {
            times.push(format!("{section}.{}", field.unwrap_or_default()));
        } else {
            decided_times(schema, reference, seen, times);
        }
    });
}

/// Calls `see` for every schema section that a definition refers to, with the referring field, or `None` for
/// an enum variant.
fn fields(definition: &Value, see: &mut dyn FnMut(Option<&str>, &str)) {
    let references = |of: &Value| -> Vec<String> {
        let text = of.to_string();
        let found =
            text.split("#/$defs/").skip(1).filter_map(|rest| Some(rest.split_once('"')?.0.to_string()));
        found.collect()
    };
    match definition["properties"].as_object() {
        Some(properties) => {
            for (name, field) in properties {
                references(field).iter().for_each(|reference| see(Some(name), reference));
            }
        }
        None => references(definition).iter().for_each(|reference| see(None, reference)),
    }
}

#[test]
fn a_fault_finds_its_victim_under_any_name() {
    let challenge = challenge("one-process-dies");
    let renamed = json!({
        "parts": {"people": {"users": {}}, "hidden": {"service": {}}, "db": {"database": {}}},
        "wires": [["people", "hidden"], ["hidden", "db"]], "plain_names": true,
    });
    let scenarios = challenge.scenarios(&renamed).expect("it can be run");
    for (scenario, kind) in scenarios.iter().zip(["crash", "crash", "kill"]) {
        let fault = serde_json::to_value(&scenario.faults[0].fault).expect("it is JSON");
        assert_eq!(fault[kind]["nodes"]["nodes"], json!(["hidden-service-1"]));
    }
}

#[test]
fn of_two_parts_that_a_fault_fits_each_run_loses_another() {
    let challenge = challenge("one-process-dies");
    let two = json!({
        "parts": {
            "people": {"users": {}}, "front": {"load_balancer": {"timeout_ms": 200}},
            "left": {"service": {}}, "right": {"service": {}}, "db": {"database": {}},
        },
        "wires": [["people", "front"], ["front", "left"], ["front", "right"], ["left", "db"], ["right", "db"]],
    });
    let hit = |scenario: &Scenario| {
        let fault = serde_json::to_value(&scenario.faults[0].fault).expect("it is JSON");
        fault.get("crash").unwrap_or(&fault["kill"])["nodes"]["nodes"].clone()
    };
    let hit: Vec<Value> = challenge.scenarios(&two).expect("it can be run").iter().map(hit).collect();
    assert_eq!(hit, [json!(["left-service-1"]), json!(["right-service-1"]), json!(["left-service-1"])]);
    assert!(
        challenge.judge(&two).expect("it can be run").is_won,
        "two boxes are as good as one with two nodes"
    );
}

#[test]
fn an_empty_board_can_be_judged_and_has_nothing_to_measure() {
    let challenge = challenge("one-is-too-small");
    let verdict = challenge.judge(&json!({"parts": {}, "wires": []})).expect("it can be run");
    assert!(!verdict.is_won);
    assert_eq!(verdict.idea, None, "the idea is told to those who found it");
    assert_eq!(verdict.goals[0].runs[0].said, "nothing to measure");
}

#[test]
fn a_file_that_is_wrong_is_refused_with_the_line_and_what_would_be_right() {
    for (pointer, value, wanted) in [
        ("/version", json!(2), "version: is 2; this program reads version 1"),
        ("/name", json!("One is small"), "name: must be words of lower-case letters"),
        ("/world", json!({"duration_ms": 1_000, "faults": []}), "there is no field `faults`"),
        ("/world/duration_ms", json!(1e9), "`duration_ms` from 1 to 60000"),
        ("/runs", json!([{"seed": 1}]), "runs: has 1 entries; an attempt is judged by 3 runs"),
        ("/runs/1/seed", json!(1), "runs: has a seed twice"),
        ("/goals/1/name", json!("answers"), "goals[1].name: is `answers` a second time"),
        ("/goals/0/figure", json!("it.operations.ok /"), "goals[0].figure: "),
        ("/goals/0/at_least", Value::Null, "goals[0]: must have either `at_most` or `at_least`"),
        ("/loses/0/misses/0", json!("answer"), "there is no goal `answer`; did you mean `answers`?"),
        ("/wins", json!([]), "wins: has 0 entries; it must have from 2"),
        ("/idea", json!(""), "idea: has 0 characters"),
    ] {
        let found = Challenge::parse(&changed(pointer, value)).expect_err(wanted).to_string();
        assert!(found.contains(wanted) && found.contains("(line "), "{found}\nlacks: {wanted}, or a line");
    }
    assert!(Challenge::parse("").is_err() && Challenge::parse("[]").is_err());
}

#[test]
fn a_proof_that_its_runs_do_not_bear_out_is_named_with_what_was_measured() {
    let mut wrong = challenge("one-is-too-small");
    let (won, lost) = (wrong.wins[0].design.clone(), wrong.loses[0].design.clone());
    wrong.loses.truncate(1);
    wrong.wins.truncate(1);
    wrong.loses[0].design = won;
    wrong.wins[0].design = lost;
    let found: Vec<String> = wrong.disproved().iter().map(ToString::to_string).collect();
    assert_eq!(found.len(), 2, "{found:?}");
    assert!(found[0].contains("must win and misses answers ("), "{}", found[0]);
    assert!(found[1].contains("must lose and wins: answers ("), "{}", found[1]);
}

#[test]
fn a_byte_order_mark_does_not_move_the_line_of_an_error() {
    let text = changed("/wins", json!([]));
    let said = |text: &str| Challenge::parse(text).expect_err("it has no wins").to_string();
    assert!(!said(&text).contains("line 1)"), "{}", said(&text));
}
