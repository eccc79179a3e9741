//! Runs whose right verdict, cause or figure follows from how they are built (`tests/inputs/verdicts/`).

use crate::checkout::root;
use crate::command_line::{Scratch, error, faultline, out};
use faultline_test_runs::merge;
use serde_json::{Value, json};
use std::fs;

fn input(name: &str) -> String {
    root().join("tests/inputs/verdicts").join(name).display().to_string()
}

fn file(name: &str) -> Value {
    faultline_test_runs::input(&format!("verdicts/{name}"))
}

/// Runs a command on a scenario, and returns its JSON whatever the exit code.
fn json_for(command: &str, scenario: &Value, flags: &[&str]) -> Value {
    let scratch = Scratch::new(&format!(
        "verdict-{}",
        faultline_engine::random::name_hash(&format!("{scenario}{flags:?}"))
    ));
    let output =
        faultline(&[&[command, &scratch.file("s.json", scenario.to_string()), "--json"], flags].concat());
    serde_json::from_str(&out(&output)).unwrap_or_else(|_| panic!("{}", error(&output)))
}

fn run(scenario: &Value) -> Value {
    json_for("run", scenario, &[])
}

/// Returns the causes of one effect in a report's first design.
fn causes(report: &Value, effect: &str) -> Vec<Value> {
    let explanations = report["clusters"][0]["explanations"].as_array().expect("a list");
    let all = explanations.iter().flat_map(|explanation| explanation["causes"].as_array().expect("a list"));
    let own = Vec::from_iter(all.filter(|cause| cause["effect"] == effect).cloned());
    assert!(!own.is_empty(), "there are no {effect}: {explanations:?}");
    own
}

#[test]
fn a_name_stays_text_in_every_line_of_a_markdown_report() {
    let scratch = Scratch::new("markup-in-a-name");
    faultline(&["run", &input("16-markup-in-a-name.json"), "--report", &scratch.path("report")]);
    let text = fs::read_to_string(scratch.path("report/report.md")).expect("it is written");
    let advice = text.lines().find(|line| line.starts_with("Try next")).expect("advice");
    assert!(advice.contains(r"\<b\>Orders"), "{advice}");
    assert!(!text.contains("<b>"), "{text}");
}

#[test]
fn a_limit_of_concurrent_requests_is_not_told_as_overload() {
    let ring = file("17-limit-told-as-overload");
    let behind_service = |in_flight_max: u32| {
        let service = json!({"in_flight_max": in_flight_max, "queue_max": 0, "machine": {"cores": 64}});
        let mut scenario = ring.clone();
        scenario["clusters"][0]["design"]["parts"]["db"]["ring"]["in_flight_max"] = 1_024.into();
        scenario["clusters"][0]["design"]["parts"]["app"] = json!({"service": service});
        scenario["clusters"][0]["design"]["wires"] = json!([["people", "app"], ["app", "db"]]);
        scenario
    };
    let mut users = behind_service(200);
    merge(&mut users["workload"], &json!({"clients": 1, "in_flight_max": 1}));
    for (scenario, setting, advice) in [
        (&ring, "db.in_flight_max", "Allow more requests"),
        (&behind_service(1), "app.in_flight_max", "Allow more requests"),
        (&users, "workload.in_flight_max", "in_flight_max"),
    ] {
        let report = run(scenario);
        for cause in causes(&report, "failures") {
            assert_eq!(cause["setting"], setting, "{cause}");
        }
        let said = report["clusters"][0]["root_causes"][0]["advice"].as_str().expect("advice");
        assert!(said.contains(advice) && !said.contains("cores"), "{said}");
    }
}

#[test]
fn a_write_that_waits_in_a_log_is_not_told_as_replication_lag() {
    let report = run(&file("18-rebalance-told-as-lag"));
    for cause in causes(&report, "stale_reads") {
        assert!(cause["mechanism"] == "deferred_write" || cause["share"].as_f64() < Some(0.2), "{cause}");
    }
}

#[test]
fn a_quorum_is_the_same_as_a_level_and_as_a_number() {
    for level in ["quorum", "local_quorum", "all"] {
        let mut scenario = file("19-three-of-five-dead");
        merge(
            &mut scenario["clusters"][0]["design"]["parts"]["db"]["ring"],
            &json!({"read_level": level, "write_level": level}),
        );
        for cause in causes(&run(&scenario), "failures") {
            assert_eq!(cause["mechanism"], "no_quorum", "{level}: {cause}");
        }
    }
}

#[test]
fn a_fault_that_hits_nothing_says_so() {
    let mut scenario = file("20-faults-hit-nothing");
    let (app, nobody) = (json!({"parts": ["app"]}), json!({"parts": ["database"]}));
    for (at_ms, fault) in [
        (3_100, json!({"one_way_cut": {"from": app, "to": nobody}})),
        (3_600, json!({"loss": {"from": nobody, "probability": 1}})),
        (4_100, json!({"rebuild": {"shard": 2}})),
    ] {
        scenario["faults"]
            .as_array_mut()
            .expect("a list")
            .push(json!({"at_ms": at_ms, "for_ms": 100, "do": fault}));
    }
    let report = run(&scenario);
    assert!(
        report["faults"].as_array().expect("a list").iter().all(|fault| fault["has_target"] == false),
        "{}",
        report["faults"]
    );
    let output = faultline(&["run", &input("20-faults-hit-nothing.json")]);
    assert!(!out(&output).contains("saw no error"), "{}", out(&output));
    assert!(
        error(&output).contains("database") && error(&output).contains("no shard 3"),
        "{}",
        error(&output)
    );
}

#[test]
fn lines_that_end_in_a_carriage_return_are_lines() {
    let scenario = file("23-carriage-returns");
    let with_line_feeds = serde_json::from_str(&scenario.to_string().replace("\\r", "\\n")).expect("JSON");
    assert_ne!(scenario, with_line_feeds);
    assert_eq!(run(&scenario)["trace_hash"], run(&with_line_feeds)["trace_hash"]);
    let output = faultline(&["check", &input("23-carriage-returns.edn"), "--model", "register"]);
    assert_eq!(output.status.code(), Some(1), "{}", out(&output));
}

#[test]
fn faults_outlast_a_slow_failover_or_the_search_is_undecided() {
    let scenario = file("24-failover-never-reached");
    let found = &json_for("break", &scenario, &["--faults", "one-crash"]);
    assert_eq!(found["verdict"], "broken", "{found}");
    let found = &json_for(
        "break",
        &scenario,
        &["--faults", "one-crash", "--longest-ms", "15000", "--schedules", "30"],
    );
    assert_eq!(found["designs"][0]["verdict"], "undecided", "{found}");
    assert!(found["sentence"].as_str().is_some_and(|said| said.contains("never failed over")), "{found}");
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_narrow_margin_gets_its_fix_which_survives_other_seeds() {
    let scratch = Scratch::new("narrow-margin");
    let (design, fixed) = (input("29-undecided-too-early.json"), scratch.path("fixed.json"));
    let flags = ["--promise=no-acknowledged-write-lost", "--promise=answered:95%", "--faults=one-crash"];
    let output = faultline(&[&["harden", &design, "--out", &fixed], &flags[..]].concat());
    assert_eq!(out(&output).matches("It held against").count(), 2, "{}", out(&output));
    for (promise, seed) in flags[..2].iter().flat_map(|promise| ["2", "3", "4"].map(|seed| (promise, seed))) {
        let output = faultline(&["break", &fixed, promise, flags[2], "--seed", seed]);
        assert!(output.status.success(), "seed {seed}: {}", out(&output));
    }
}

#[test]
fn a_frozen_postgresql_primary_acknowledges_writes_until_its_agent_stops_it() {
    let lost = |database: Value, fault: Value| {
        let mut scenario = file("24-failover-never-reached");
        merge(
            &mut scenario["clusters"][0]["design"]["parts"]["db"]["database"],
            &json!({"binlog_send_ms": 0, "replicas": 2}),
        );
        merge(&mut scenario["clusters"][0]["design"]["parts"]["db"]["database"], &database);
        scenario["workload"]["reads"] = 0.into();
        scenario["faults"] = json!([{"at_ms": 5_000, "for_ms": 45_000, "do": fault}]);
        run(&scenario)["clusters"][0]["split_brain_writes"].as_u64().expect("a count")
    };
    let primary = json!({"nodes": ["db-mysql-1-1"]});
    let pause = json!({"pause": {"nodes": primary}});
    // The recorded server took writes for 0.5 to 0.7 s, and this one gets 20 a second.
    let frozen = lost(json!({}), pause.clone());
    assert!((4..=24).contains(&frozen), "{frozen}");
    assert_eq!(lost(json!({"replication": {"semi_synchronous": {}}}), pause.clone()), 0);
    assert_eq!(lost(json!({"engine": "mysql"}), pause), 0, "this server checks its lease itself");
    let cut = json!({"partition": {"groups": [primary, {"roles": ["config"]}]}});
    assert_eq!(lost(json!({}), cut), 0, "an agent that runs stops the server in time");
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn light_traffic_retention_and_dead_letters_hide_no_loss() {
    for name in ["light-traffic", "short-retention", "dead-letters", "rare-writes"] {
        let flags = ["--promise", "no-acknowledged-write-lost", "--faults", "one-crash"];
        let found = json_for("harden", &file(name), &flags);
        assert!(
            found["verdict"] == "broken" || found["repairs"][0]["fixes"][0].is_object(),
            "{name}: {found}"
        );
    }
}

#[test]
fn a_failover_that_waits_for_a_lease_is_told_so() {
    let told = out(&faultline(&["run", &input("long-lease.json")]));
    assert!(
        told.contains("before its lease of 60.0 s") && told.contains("Shorten the primary's lease"),
        "{told}"
    );
}

#[test]
fn a_student_cannot_choose_the_plan_or_add_a_lesson() {
    let released = root().join("tests/released/6/plans");
    let scratch = Scratch::new("other-plan");
    let mut plan: Value =
        serde_json::from_str(&fs::read_to_string(released.join("week-6.json")).unwrap()).unwrap();
    let own_name = plan["name"].as_str().expect("a name").to_string();
    plan["name"] = "week-4".into();
    let output = faultline(&[
        "grade",
        released.to_str().unwrap(),
        "--plan",
        &scratch.file("plan.json", plan.to_string()),
    ]);
    assert_eq!(output.status.code(), Some(1), "{}", out(&output));
    assert!(
        out(&output).contains(&format!("the plan {own_name}, which is not yours (week-4)")),
        "{}",
        out(&output)
    );

    let [lessons, plan] =
        ["../hand-ins", "week-6.json"].map(|path| released.join(path).display().to_string());
    let graded = out(&faultline(&["grade", &lessons, "--plan", &plan]));
    assert!(graded.contains("the lesson choosing-a-shard-key is not in your plan"), "{graded}");

    let folder = root().join("tests/released/1").display().to_string();
    let output = faultline(&["grade", &folder, "--lesson", &folder]);
    assert_eq!(output.status.code(), Some(2));
    assert!(error(&output).contains("a student may have added it"), "{}", error(&output));
}
