//! Tests of drawn designs: minimal ones, and the effect of each part on the whole.

use super::data::report;
use faultline_cluster::role::Role;
use faultline_cluster::run::ClusterRun;
use faultline_content::presets::PRESETS;
use faultline_report::brief;
use faultline_report::run_report::RunReport;
use faultline_report::table::fault_line;
use faultline_scenario::design::{Design, draw};
use faultline_scenario::{Scenario, parse};
use faultline_session::Session;
use faultline_session::layout::layout;
use faultline_test_runs::story::{tells, tells_with};
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};

/// Builds a ten-second scenario of one drawn design, with 2,000 keys and 12 clients.
fn drawn(workload: Value, parts: Value, wires: Value, faults: Value) -> Scenario {
    let mut all = json!({"rate_per_s": 200, "reads": 0.9, "keys": 2_000});
    let own = workload.as_object().expect("an object").clone();
    all.as_object_mut().expect("an object").extend(own);
    scenario(&json!({
        "version": 1, "name": "drawn", "title": "Drawn", "duration_ms": 10_000, "workload": all, "faults": faults,
        "clusters": [{"design": {"name": "Mine", "parts": parts, "wires": wires}}]
    }))
}

/// Returns the counts of failed and unknown operations by cause.
fn errors(cluster: &ClusterRun) -> Vec<(String, u64)> {
    cluster.recorder().causes()
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_every_bundled_scenario_runs_the_same_when_it_is_written_out_as_parts_and_wires() {
    for preset in PRESETS {
        let mut as_it_is = preset.scenario().expect("it is valid");
        // What differs would differ from the first events on.
        as_it_is.duration_ms = as_it_is.duration_ms.min(3_000.0);
        as_it_is.faults.retain(|fault| fault.at_ms < 3_000.0);
        let mut written_out = as_it_is.clone();
        draw(&mut written_out);
        let text = serde_json::to_string(&written_out).expect("it is JSON");
        let written_out = parse(&text).unwrap_or_else(|error| panic!("{}: {error}", preset.name));
        let [one, other] = [as_it_is, written_out].map(run);
        assert_eq!(one.trace_hash(), other.trace_hash(), "{}", preset.name);
        // The page shows it in the same way, so that whoever begins to change a design knows it again.
        let looks = |session| {
            let clusters = layout(session).clusters.into_iter();
            clusters.map(|cluster| (cluster.kind, cluster.summary, cluster.nodes)).collect::<Vec<_>>()
        };
        assert_eq!(looks(&one), looks(&other), "{}", preset.name);
    }
}

#[test]
fn a_system_that_was_written_out_is_another_one_once_it_gets_a_part_of_another_kind() {
    let preset = PRESETS.iter().find(|preset| preset.name == "video-views").expect("it is the first");
    let mut scenario = preset.scenario().expect("it is valid");
    draw(&mut scenario);
    let mut scenario = serde_json::to_value(&scenario).expect("it is JSON");
    let kind = |scenario: &Value| {
        let design = &parse(&scenario.to_string()).expect("it is valid").clusters[0];
        Design::of(design).system()
    };
    let design = &mut scenario["clusters"][0]["design"];
    design["parts"]["sql"]["database"]["replicas"] = json!(2);
    assert_eq!(kind(&scenario), "sharded_sql", "it only has more of the same");
    let design = &mut scenario["clusters"][0]["design"];
    design["parts"]["app"] = json!({"service": {}});
    design["wires"] = json!([["people", "app"], ["app", "sql"]]);
    assert_eq!(kind(&scenario), "design", "a service stands before it");
}

/// Returns a run's whole narration as one string.
fn told(session: &Session) -> String {
    session.narration().map(|line| line.text.as_str()).collect::<Vec<_>>().join("\n")
}

#[test]
fn who_has_no_copy_or_nobody_to_promote_one_is_told_so_once_it_is_down() {
    let crash = json!([{"at_ms": 3000, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-1"]}}}}]);
    let down = |database: Value| {
        let parts = json!({"people": {"users": {}}, "db": {"database": database}});
        told(&run(drawn(json!({}), parts, json!([["people", "db"]]), crash.clone())))
    };
    let counts = |story: &str| {
        let alone = story
            .lines()
            .filter(|line| tells_with(line, "said.unattended.alone", &[("node", "db-mysql-1-1")]));
        (alone.count(), story.lines().filter(|line| tells(line, "said.unattended")).count())
    };
    let told = down(json!({}));
    assert_eq!(counts(&told), (1, 0), "{told}");
    let told = down(json!({"replicas": 1}));
    assert_eq!(counts(&told), (0, 1), "{told}");
    let told = down(json!({"replicas": 1, "config_nodes": 1}));
    assert_eq!(counts(&told), (0, 0), "{told}");
}

#[test]
fn a_fault_whose_nodes_are_not_there_says_so() {
    let faults = json!([
        {"at_ms": 100, "do": {"crash": {"nodes": {"nodes": ["db-mysql-9-9"]}}}},
        {"at_ms": 100, "do": {"crash": {"nodes": {"parts": ["db"]}}}},
        {"at_ms": 100, "do": {"load_spike": {"factor": 2}}}
    ]);
    let parts = json!({"people": {"users": {}}, "db": {"database": {}}});
    let mut scenario = drawn(json!({}), parts, json!([["people", "db"]]), faults);
    scenario.duration_ms = 200.0;
    let mut session =
        faultline_session::Session::open(scenario, None, Vec::new(), None).expect("it is valid");
    session.run_until(session.end());
    let report = RunReport::of(&session, None, None);
    let has_target: Vec<bool> = report.faults.iter().map(|fault| fault.has_target).collect();
    assert_eq!(has_target, [false, true, true]);
    let line = "0.1 s to the end: db-mysql-9-9 crashed; it had no effect, because no machine of this design can be its target";
    assert_eq!(fault_line(&report.faults[0]), line);
}

#[test]
fn users_a_service_and_one_server_are_a_whole_system() {
    let session = run(drawn(
        json!({}),
        json!({"people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}}}),
        json!([["people", "app"], ["app", "db"]]),
        json!([]),
    ));
    let run = &session.clusters()[0];
    let names: Vec<&str> = run.world().node_ids().map(|node| run.world().body(node).name()).collect();
    assert_eq!(names[12..], ["db-mysql-1-1", "app-service-1"]);
    assert_eq!(errors(run), []);
    let counts = run.recorder().counts;
    assert_eq!((counts.stale_reads, run.lost_acknowledged_writes()), (0, 0));
    let report = report(&session);
    let db = &report["parts"]["db"];
    assert_eq!(json!([db["kind"], db["nodes"], db["handled"]]), json!(["database", 1, 1_970]));
    assert_eq!(db["shards"], json!([{"primary": "db-mysql-1-1", "range": "A–Z"}]));
    assert_eq!(report["parts"]["people"], json!({"kind": "users", "nodes": 12, "handled": 1_970}));
}

#[test]
fn a_lone_server_that_restarts_serves_again_without_anybody_who_tells_it_what_it_is() {
    let crash = json!([{"at_ms": 2_000, "for_ms": 1_000, "do": {"crash": {"nodes": {"parts": ["db"]}}}}]);
    let parts = json!({"people": {"users": {}}, "db": {"database": {}}});
    let session = run(drawn(json!({}), parts, json!([["people", "db"]]), crash));
    let run = &session.clusters()[0];
    // Its machine is back after three seconds, and it needs three more to start.
    let late = run.history().filter(|operation| operation.invoked.as_ms_f64() > 7_000.0);
    let late: Vec<bool> = late.map(|operation| operation.outcome.is_ok()).collect();
    assert!(
        late.len() > 500 && late.iter().all(|ok| *ok),
        "{} of {}",
        late.iter().filter(|ok| **ok).count(),
        late.len()
    );
    assert!(!errors(run).is_empty(), "the crash was felt");
    assert_eq!(run.lost_acknowledged_writes(), 0, "every commit was on disk");
}

#[test]
fn without_a_configuration_service_a_dead_primary_stays_dead_until_a_person_promotes() {
    let parts = json!({"people": {"users": {}}, "db": {"database": {"replicas": 1}}});
    let crash = json!({"at_ms": 2_000, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-1"]}}}});
    let promote = json!({"at_ms": 5_000, "do": {"promote": {"node": "db-mysql-1-2"}}});
    let after_5_s = |faults: Value| {
        let session = run(drawn(json!({}), parts.clone(), json!([["people", "db"]]), faults));
        let late =
            session.clusters()[0].history().filter(|operation| operation.invoked.as_ms_f64() > 6_000.0);
        let (ok, all) = late.fold((0, 0), |(ok, all), one| (ok + u32::from(one.outcome.is_ok()), all + 1));
        f64::from(ok) / f64::from(all)
    };
    assert_eq!(after_5_s(json!([crash])), 0.0, "nobody promoted it");
    assert!(after_5_s(json!([crash, promote])) > 0.99, "a person did");
}

#[test]
fn a_server_takes_only_so_many_connections_and_proxies_share_theirs() {
    let slow = json!({"constant_ms": 20.0});
    let mut database = json!({"read_service": slow, "connections": {"max": 8}});
    let parts = |database: &Value| json!({"people": {"users": {}}, "db": {"database": database}});
    let refused = |database: &Value| {
        let session =
            run(drawn(json!({"rate_per_s": 400}), parts(database), json!([["people", "db"]]), json!([])));
        let causes = session.clusters()[0].recorder().causes();
        causes.iter().any(|(cause, _)| cause.contains("no connection left"))
    };
    assert!(refused(&database), "12 clients want more than 8 connections");
    database["query_proxies"] = 1.into();
    database["shard_proxies"] = 1.into();
    assert!(!refused(&database), "a proxy asks on connections of its own");
}

#[test]
fn a_cache_takes_reads_off_the_store_and_old_rows_show_only_where_writes_leave_them_there() {
    let parts = json!({
        "people": {"users": {}}, "app": {"service": {}}, "memory": {"cache": {}}, "db": {"database": {}}
    });
    let with = |caching: &str| {
        let look = json!({"from": "app", "to": "memory", "cache": caching});
        let wires = json!([["people", "app"], look, ["app", "db"]]);
        run(drawn(json!({"keys": 50, "rate_per_s": 400}), parts.clone(), wires, json!([])))
    };
    for caching in ["aside", "write_through", "expire"] {
        let session = with(caching);
        let run = &session.clusters()[0];
        assert_eq!(errors(run), [], "{caching}");
        let reads = run.history().filter(|operation| operation.kind.name() == "read");
        let (cached, all) = reads.fold((0, 0), |(cached, all), read| {
            let is_cached = format!("{:?}", read.served_by) == "Cache";
            (cached + u32::from(is_cached), all + 1)
        });
        assert!(cached * 2 > all, "{caching}: {cached} of {all} reads came from the cache");
        let stale = run.recorder().counts.stale_reads;
        if caching == "expire" {
            assert!(stale > 100, "rows that were written stay in the cache: {stale}");
        } else {
            assert!(stale < 10, "{caching}: only a race leaves an old row there: {stale}");
        }
    }
}

#[test]
fn a_load_balancer_passes_by_a_dead_machine_once_its_health_checks_missed_it() {
    let parts = json!({
        "people": {"users": {}}, "balancer": {"load_balancer": {"health_check": {}, "max_fails": 0, "timeout_ms": 500}},
        "app": {"service": {"nodes": 3}}, "db": {"database": {}}
    });
    let wires = json!([["people", "balancer"], ["balancer", "app"], ["app", "db"]]);
    let crash = json!([{"at_ms": 1_000, "do": {"crash": {"nodes": {"nodes": ["app-service-2"]}}}}]);
    let session =
        run(Scenario { duration_ms: 15_000.0, ..drawn(json!({"reads": 0.0}), parts, wires, crash) });
    let run = &session.clusters()[0];
    let failed = |from: f64, to: f64| {
        let within = run.history().filter(|operation| (from..to).contains(&operation.invoked.as_ms_f64()));
        within.filter(|operation| !operation.outcome.is_ok()).count()
    };
    assert!(failed(1_000.0, 4_000.0) > 100, "one write in three went to a dead machine");
    assert_eq!(failed(13_000.0, 14_900.0), 0, "three checks, each two seconds after the last has timed out");
}

#[test]
fn a_dead_process_takes_its_part_of_the_requests_from_a_load_balancer_that_checks_nobody_and_no_more() {
    let parts = json!({
        "people": {"users": {}}, "balancer": {"load_balancer": {}}, "app": {"service": {"nodes": 3}}, "db": {"database": {}}
    });
    let wires = json!([["people", "balancer"], ["balancer", "app"], ["app", "db"]]);
    let crash = json!([{"at_ms": 1_000, "do": {"crash": {"nodes": {"nodes": ["app-service-2"]}}}}]);
    let session = run(drawn(json!({"rate_per_s": 300}), parts, wires, crash));
    let run = &session.clusters()[0];
    let late: Vec<bool> = run
        .history()
        .filter(|operation| (5_000.0..8_900.0).contains(&operation.invoked.as_ms_f64()))
        .map(|operation| operation.outcome.is_ok())
        .collect();
    let answered = late.iter().filter(|is_ok| **is_ok).count() as f64 / late.len() as f64;
    assert!((0.6..0.72).contains(&answered), "{answered} of the requests are answered, by two of three");
    // Users wait a second, and the load balancer would wait thirty: what nobody waits for does not pile up there.
    let balancers = run.world().node_ids().filter_map(|node| match run.world().process(node) {
        Role::LoadBalancer(balancer) => Some(balancer.in_flight()),
        _ => None,
    });
    let under_way: Vec<usize> = balancers.collect();
    assert!(under_way[0] < 150, "{under_way:?} requests are under way");
    let told = told(&session);
    let nodes = [("by", "balancer-load-balancer-1"), ("node", "app-service-2")];
    assert_eq!(told.lines().filter(|line| tells_with(line, "said.still_asked", &nodes)).count(), 1, "{told}");
}

#[test]
fn users_leave_a_dead_load_balancer_and_try_it_with_one_request_at_a_time() {
    let parts = json!({
        "people": {"users": {}}, "balancer": {"load_balancer": {"nodes": 2}}, "app": {"service": {}}, "db": {"database": {}}
    });
    let wires = json!([["people", "balancer"], ["balancer", "app"], ["app", "db"]]);
    let crash = json!([
        {"at_ms": 1_000, "for_ms": 6_000, "do": {"crash": {"nodes": {"nodes": ["balancer-load-balancer-1"]}}}}
    ]);
    let session = run(drawn(json!({"rate_per_s": 300, "clients": 4}), parts, wires, crash));
    let failed = |from: f64, to: f64| {
        let history = session.clusters()[0].history();
        let invoked = history.filter(|operation| (from..to).contains(&operation.invoked.as_ms_f64()));
        invoked.filter(|operation| !operation.outcome.is_ok()).count()
    };
    let first = failed(1_000.0, 2_000.0);
    assert!(first > 100, "half of the first second's requests find nobody: {first}");
    let tries = failed(2_100.0, 7_000.0);
    assert!((4..=4 * 5).contains(&tries), "each of four clients tries it once a second: {tries}");
    assert_eq!(failed(8_200.0, 8_900.0), 0);
}

#[test]
fn two_stores_of_the_same_data_are_written_one_after_the_other() {
    let parts = json!({
        "people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}}, "search": {"ring": {}}
    });
    let wires = json!([["people", "app"], ["app", "db"], ["app", "search"]]);
    let session = run(drawn(json!({"reads": 0.5}), parts, wires, json!([])));
    let run = &session.clusters()[0];
    assert_eq!(errors(run), []);
    let newest = run.recorder().acknowledged().newest(0).expect("the most popular row was written");
    let nodes = run.world().node_ids().filter_map(|node| run.world().process(node).as_ring());
    assert!(
        nodes.map(|ring| ring.cell(0).content.value).any(|value| value == newest.value),
        "the ring has it too"
    );
}

#[test]
fn what_cannot_be_is_refused_with_the_part_the_reason_and_what_would_be_right() {
    let refusal = |parts: Value, wires: Value| {
        let text = json!({
            "version": 1, "name": "drawn", "title": "Drawn", "duration_ms": 1_000, "workload": {"rate_per_s": 1},
            "clusters": [{"design": {"parts": parts, "wires": wires}}]
        });
        parse(&text.to_string()).expect_err("it cannot be").to_string()
    };
    let parts = json!({"people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}}});
    for (wires, wanted) in [
        (json!([]), "clusters[0].design.parts.app: has nowhere to keep data: draw a wire from it to a store"),
        (
            json!([["app", "db"]]),
            "parts.people: reach nothing: draw a wire from them to a service or a store",
        ),
        (json!([["people", "app"], ["db", "app"]]), "draw the wire the other way"),
        (json!([["people", "app"], ["app", "dbb"]]), "there is no part `dbb`; did you mean `db`?"),
    ] {
        let found = refusal(parts.clone(), wires);
        assert!(found.contains(wanted), "{found}\nlacks: {wanted}");
    }
    let found = refusal(json!({"Meine Datenbank": {"database": {}}}), json!([]));
    assert!(found.contains("lower-case letters, digits and hyphens"), "{found}");
    let found = refusal(json!({"reports": {"collectors": {}}}), json!([]));
    assert!(found.contains("also needs event_log, workers, readers, object_store"), "{found}");
}

#[test]
fn an_empty_board_is_a_design_in_which_nothing_happens() {
    let session = run(drawn(json!({}), json!({}), json!([]), json!([])));
    assert_eq!(session.events(), 0);
    assert_eq!(report(&session)["parts"], json!({}));
}

#[test]
fn a_design_that_stores_no_accounts_yet_loses_no_money() {
    let workload = json!({
        "data": {"accounts": {"initial": 1_000, "keeps_total": true}},
        "requests": {"pay": {"steps": ["subtract 10 from accounts[from]", "add 10 to accounts[to]"]}}
    });
    for parts in [json!({}), json!({"db": {"database": {}}})] {
        let session = run(drawn(workload.clone(), parts.clone(), json!([]), json!([])));
        let told = brief::explained(&session, &RunReport::of(&session, None, None), false);
        assert!(!told.contains("total"), "{parts}: {told}");
        assert_eq!(session.clusters()[0].last_audit().total_change, 0, "{parts}");
    }
}

#[test]
fn a_service_that_dies_between_two_stores_leaves_them_apart_and_that_is_reported() {
    let parts = json!({
        "people": {"users": {}}, "app": {"service": {}}, "search": {"database": {}},
        "db": {"database": {"write_service": {"constant_ms": 40}}}
    });
    let wires = json!([["people", "app"], ["app", "db"], ["app", "search"]]);
    let crash =
        |at_ms: u32| json!({"at_ms": at_ms, "for_ms": 100, "do": {"crash": {"nodes": {"parts": ["app"]}}}});
    let crashes: Value = (1..8).map(|second| crash(second * 1_000)).collect();
    // Every row is written once at most, so that no order of two writes can matter.
    let workload = json!({"reads": 0.0, "rate_per_s": 40, "keys": 100_000, "zipf_theta": 0.0});
    let diverged = |faults: Value| {
        let session = run(drawn(workload.clone(), parts.clone(), wires.clone(), faults));
        session.clusters()[0].diverged_rows()
    };
    assert_eq!(diverged(json!([])), Some(0));
    assert!(diverged(crashes).is_some_and(|rows| rows > 0), "rows that only the first store has");
}

#[test]
fn a_fault_whose_target_was_removed_stays_and_says_that_it_has_none() {
    let crash = json!([{"at_ms": 1_000, "do": {"crash": {"nodes": {"parts": ["memory"]}}}}]);
    let parts = json!({"people": {"users": {}}, "db": {"database": {}}});
    let session = run(drawn(json!({}), parts, json!([["people", "db"]]), crash));
    let told: Vec<&str> = session.narration().map(|line| line.text.as_str()).collect();
    assert!(told.iter().any(|line| line.contains("memory") && tells(line, "said.no_target")), "{told:?}");
}

#[test]
fn a_lone_server_that_comes_back_with_an_empty_disk_has_lost_its_writes() {
    let empties = json!([{
        "at_ms": 4_000, "for_ms": 2_000,
        "do": {"crash": {"disk_lost": true, "nodes": {"nodes": ["db-mysql-1-1"]}}}
    }]);
    let session = run(drawn(
        json!({"reads": 0.3, "keys": 5_000, "zipf_theta": 0.0}),
        json!({"people": {"users": {}}, "db": {"database": {}}}),
        json!([["people", "db"]]),
        empties,
    ));
    let lost = session.clusters()[0].lost_acknowledged_writes();
    assert!(lost > 300, "{lost} writes are lost; some 560 were acknowledged before the crash");
}

#[test]
fn a_service_with_too_many_requests_goes_on_answering_those_that_it_can() {
    let answered = |rate: u32| {
        let session = run(drawn(
            json!({"rate_per_s": rate, "timeout_ms": 1_000}),
            json!({"people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}}}),
            json!([["people", "app"], ["app", "db"]]),
            json!([]),
        ));
        let report = report(&session);
        report["goodput_per_second"].as_f64().expect("it is a number")
    };
    let (much, more) = (answered(3_000), answered(6_000));
    assert!(more > 0.7 * much, "{much} a second are answered, and {more} if twice as many ask");
}

#[test]
fn a_query_proxy_reads_elsewhere_while_a_replica_does_not_answer() {
    let session = run(drawn(
        json!({}),
        json!({"people": {"users": {}}, "db": {"database": {"query_proxies": 1, "replicas": 1, "reads": "replica"}}}),
        json!([["people", "db"]]),
        json!([{"at_ms": 2_000, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-2"]}}}}]),
    ));
    let unanswered = report(&session)["operations"]["unknown"].as_u64().expect("a number");
    let reads = 1_440;
    assert!(
        (1..reads / 2).contains(&unanswered),
        "{unanswered} of {reads} reads after the crash are not answered"
    );
}

#[test]
fn the_story_says_which_part_is_full_and_whom_a_service_waits_for() {
    let told = |service: Value, faults: Value| {
        let parts = json!({"people": {"users": {}}, "app": {"service": service}, "db": {"database": {}}});
        let wires = json!([["people", "app"], ["app", "db"]]);
        let session = run(drawn(json!({"rate_per_s": 400}), parts, wires, faults));
        let events = session.narration().map(|line| line.text.clone());
        Vec::from_iter(events.chain(faultline_report::explanations::lines(&session))).join("\n")
    };
    let busy = told(json!({"service": {"constant_ms": 8}}), json!([]));
    assert!(
        busy.contains("Service got more work than it could handle") && !busy.contains("circuit breaker"),
        "{busy}"
    );
    let crash = json!([{"at_ms": 1_000, "do": {"crash": {"nodes": {"parts": ["db"]}}}}]);
    let waits = told(json!({}), crash);
    assert!(waits.lines().any(|line| tells_with(line, "said.crowded", &[("by", "db-mysql-1-1")])), "{waits}");
}

#[test]
fn a_service_takes_the_answer_of_the_ring_node_that_an_update_was_passed_on_to() {
    let all: Vec<serde_json::Value> =
        serde_json::from_str(include_str!("../../../../tests/behaviours/runs.json")).expect("it is JSON");
    let run = all.iter().find(|run| run["name"] == "passed-on").expect("it is there");
    let counts = faultline_test_runs::run(faultline_test_runs::scenario(run)).clusters()[0].recorder().counts;
    assert!(counts.ok > 300 && counts.errors() == 0, "{counts:?}");
}

#[test]
fn a_counting_service_gets_a_query_proxy_on_the_board_and_is_refused_without_one() {
    use faultline_board::{Drawing, Kind};
    let mut drawing = Drawing::new(json!({"parts": {}}));
    for kind in [Kind::Users, Kind::Database, Kind::Collectors] {
        drawing.add(kind, None, None).expect("there is room");
    }
    let mut tree = json!({
        "version": 1, "name": "counts", "title": "Counts", "duration_ms": 3000, "workload": {"rate_per_s": 50, "keys": 10},
        "clusters": [{"design": drawing.design()}],
    });
    assert!(
        faultline_test_runs::run(faultline_test_runs::scenario(&tree)).clusters()[0].recorder().counts.ok
            > 100
    );
    tree["clusters"][0]["design"]["parts"]["db"]["database"] = json!({});
    let error = faultline_scenario::parse(&tree.to_string()).expect_err("nobody can be asked").to_string();
    assert!(error.contains("query_proxies: is 0"), "{error}");
}

#[test]
fn a_service_leaves_a_dead_ring_node_out_and_takes_it_back() {
    let session = faultline_test_runs::run(faultline_test_runs::scenario(&json!({
        "version": 1, "name": "dead", "title": "Dead", "duration_ms": 20000, "workload": {"rate_per_s": 100, "reads": 0},
        "clusters": [{"design": {
            "parts": {"people": {"users": {}}, "app": {"service": {"timeout_ms": 500}}, "ring": {"ring": {}}},
            "wires": [["people", "app"], ["app", "ring"]],
        }}],
        "faults": [{"at_ms": 1000, "for_ms": 7000, "do": {"crash": {"nodes": {"nodes": ["ring-ring-1"]}}}}],
    })));
    let run = &session.clusters()[0];
    // A third of the requests of one time-out, and then one try at a time.
    assert!(run.recorder().counts.errors() < 40, "{:?}", run.recorder().counts);
    let jobs = |name| run.world().body(run.world().find(name).expect(name)).machine().served_count();
    assert!(jobs("ring-ring-1") * 3 > jobs("ring-ring-2"), "it got no work after it came back");
}

#[test]
fn whatever_three_parts_are_added_to_users_the_board_runs_or_is_refused() {
    use faultline_board::{Drawing, Kind};
    let mut run = std::collections::BTreeSet::new();
    for presses in Kind::ALL
        .map(|one| Kind::ALL.map(|two| Kind::ALL.map(|three| [Kind::Users, one, two, three])))
        .as_flattened()
        .as_flattened()
    {
        let (mut drawing, mut selected) = (Drawing::new(json!({"parts": {}})), None::<String>);
        for kind in presses {
            selected = drawing.add(*kind, selected.as_deref(), None).ok().map(|added| added.key).or(selected);
            let text = json!({
                "version": 1, "name": "pressed", "title": "Pressed", "duration_ms": 2500,
                "workload": {"rate_per_s": 10, "keys": 5, "reads": 0.5}, "clusters": [{"design": drawing.design()}],
            });
            match faultline_scenario::parse(&text.to_string()) {
                Ok(scenario) if run.insert(text.to_string()) => drop(faultline_test_runs::run(scenario)),
                Err(error)
                    if *kind == Kind::Database
                        && presses[1..3] == [Kind::Collectors, Kind::Database]
                        && presses[3] != *kind =>
                {
                    panic!("a store does not complete a counting service: {error}")
                }
                _ => {}
            }
        }
    }
    assert!(run.len() > 100, "only {} boards ran", run.len());
}
