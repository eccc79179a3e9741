//! Tests that well-known weak spots get the textbook fixes, and that nothing else in the design changes.

use crate::{ANSWERED, NO_LOSS, design, hardened, request};
use faultline_fixes::{Change, Fix, cluster};
use faultline_harden::Hardening;
use faultline_report::verdict::Verdict;
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_scenario::validate::validate;
use faultline_test_runs::scenario;
use faultline_test_runs::sketches::{drawn, sketch};
use faultline_test_runs::variation::vary;
use serde_json::json;
use std::collections::BTreeSet;

fn fixes(hardening: &Hardening, repair: usize) -> Vec<(Fix, String)> {
    hardening.progress().repairs[repair]
        .changes()
        .into_iter()
        .map(|change| (change.fix, change.part))
        .collect()
}

#[test]
fn a_store_in_memory_gets_persistence_and_nothing_else_changes() {
    let hardening = hardened(request(&design("people>app app>cache"), &[NO_LOSS], "one-crash"), 2);
    assert_eq!(fixes(&hardening, 0), [(Fix::Persistence, "cache".to_string())]);
    let (repair, asked) = (&hardening.progress().repairs[0], hardening.request());
    assert_eq!(repair.verdict, Some(Verdict::Kept));
    assert_eq!(repair.fixes[0].settings, r#"cache: persistence = "every_write""#);
    assert!(repair.price_of(0).unwrap().starts_with("no extra cost, writes +"), "{:?}", repair.price_of(0));
    let fixed = asked.scenario_with(&repair.changes());
    assert_eq!(Scenario { clusters: asked.scenario.clusters.clone(), ..fixed }, asked.scenario);
}

#[test]
fn a_promise_about_latency_alone_warns_that_it_ignores_outages() {
    let warns = |promises: &[&str]| {
        let hardening = hardened(request(&design("people>db"), promises, "one-kill"), 2);
        hardening
            .progress()
            .untried()
            .is_some_and(|note| note.contains("only the requests that get an answer"))
    };
    assert!(warns(&["p99-below:5s"]));
    assert!(!warns(&["p99-below:5s", "answered:1%"]));
}

#[test]
fn retries_of_writes_come_with_idempotency_keys_for_providers() {
    let mut file = design("people>app app>db app>mail");
    file["clusters"][0]["design"]["parts"]["mail"]["third_party"] = json!({"idempotency_keys": false});
    let before = Design::of(&scenario(&file).clusters[0]);
    let has_keys = |fix| {
        let fixed = Change::new(fix, "app").applied_to(&before, 1_000.0).unwrap();
        serde_json::to_value(fixed.drawn()).unwrap()["parts"]["mail"]["third_party"]["idempotency_keys"]
            != false
    };
    assert!(has_keys(Fix::RetryWrites) && !has_keys(Fix::Retries));
}

#[test]
#[ignore = "cargo xtask test --long hardening"]
fn a_queue_becomes_a_log_and_the_result_does_not_depend_on_the_threads() {
    let file = design("people>app app>db app>queue queue>workers workers>mail");
    let [one, three] =
        [1, 3].map(|threads| hardened(request(&file, &[NO_LOSS, ANSWERED], "one-crash"), threads));
    assert_eq!(format!("{:?}", one.progress()), format!("{:?}", three.progress()));
    assert_eq!(one.progress().repairs[0].verdict, Some(Verdict::Kept));
    for (fix, part) in [
        (Fix::ReplicatedLog, "queue"),
        (Fix::Balance, "app"),
        (Fix::Failover, "db"),
        (Fix::SyncReplica, "db"),
    ] {
        assert!(fixes(&one, 0).contains(&(fix, part.to_string())), "{fix:?}: {:?}", fixes(&one, 0));
    }
}

#[test]
#[ignore = "cargo xtask test --long hardening"]
fn under_a_partition_no_design_is_both_available_and_linearizable() {
    let mut file = design("people>ring");
    file["workload"] = json!({"rate_per_s": 30, "reads": 0.7, "keys": 50, "clients": 6});
    let hardening = hardened(request(&file, &["linearizable", "answered:90%"], "one-zone"), 2);
    let verdicts = Vec::from_iter(hardening.progress().repairs.iter().map(|repair| repair.verdict.unwrap()));
    assert_eq!(
        verdicts,
        [Verdict::Broken, Verdict::Kept, Verdict::Kept],
        "{:#?}",
        hardening.progress().repairs
    );
    assert!(hardening.progress().repairs[0].headline().starts_with("No design was found that keeps all"));
}

#[test]
fn a_load_balancer_is_put_between_its_neighbours_and_no_other_part_moves() {
    let mut file = drawn("people>app app>db");
    file["clusters"][0]["design"]["board"] =
        json!({"places": {"people": [100, 200], "app": [500, 300], "db": [800, 50]}});
    let before = Design::of(&scenario(&file).clusters[0]);
    let mut places =
        Change::new(Fix::Balance, "app").applied_to(&before, 1_000.0).unwrap().board().places.clone();
    assert_eq!(places.remove("app-balancer"), Some([300.0, 250.0]));
    assert_eq!(places, before.board().places);
}

/// Fixes must be idempotent: otherwise a fix that the design already has would be proposed again.
#[test]
fn fixes_are_idempotent_and_structural_fixes_give_valid_designs() {
    let (mut valid, mut invalid) = (BTreeSet::new(), std::collections::BTreeMap::new());
    let extra = [
        "people>app app>cache",
        "people>app app>db app>search",
        "people>app app>cache cache>db",
        "people>app app>db app>mail",
        "people>log log>workers workers>db",
        "people>app app>db app>search db>search",
    ];
    for (seed, wires) in (0..12).map(sketch).chain(extra.map(String::from)).enumerate() {
        let mut file = drawn(&wires);
        vary(
            &mut file,
            0.2,
            &mut faultline_engine::Stream::new(seed as u64, faultline_engine::Purpose::Swarm, 0),
        );
        let scenario = scenario(&file);
        let design = Design::of(&scenario.clusters[0]);
        for (fix, part) in
            Fix::ALL.iter().copied().flat_map(|fix| design.parts.iter().map(move |part| (fix, part)))
        {
            let change = Change::new(fix, &part.key);
            let Some(changed) = change.applied_to(&design, 1_000.0) else { continue };
            assert!(
                fix.times_max() > 1 || change.applied_to(&changed, 1_000.0).is_none(),
                "{change:?} in {wires}"
            );
            match validate(&Scenario { clusters: vec![cluster(changed.drawn().clone())], ..scenario.clone() })
            {
                Ok(_) => drop(valid.insert(fix)),
                Err(error) => drop(invalid.entry(fix).or_insert(format!("{} in {wires}: {error}", part.key))),
            }
        }
    }
    // Behind a service, this fix needs multi-step requests, and is proposed only if the workload has them.
    assert_eq!(Vec::from_iter(invalid.keys()), [&Fix::CompareAndSet], "{invalid:#?}");
    use Fix::*;
    for fix in [
        Balance,
        SecondAddress,
        DatabaseInstead,
        CacheAside,
        SecondIndex,
        CaptureChanges,
        Outbox,
        ReplicatedLog,
        CallLater,
        Gateway,
    ] {
        assert!(valid.contains(&fix), "{fix:?}");
    }
}

#[test]
fn the_scenarios_own_faults_follow_a_part_that_is_replaced() {
    let mut file = design("people>app app>db app>queue queue>workers workers>db2");
    let crash = |nodes| json!({"at_ms": 1000, "for_ms": 500, "do": {"crash": {"nodes": nodes}}});
    file["faults"] = json!([
        crash(json!({"nodes": ["queue-queue", "app-service-1"]})),
        crash(json!({"roles": ["queue"]})),
        crash(json!({"roles": ["mysql"], "parts": ["queue"]}))
    ]);
    let fixed =
        request(&file, &[ANSWERED], "one-crash").scenario_with(&[Change::new(Fix::ReplicatedLog, "queue")]);
    let aims = Vec::from_iter(fixed.faults.iter().map(|one| json!(one.fault.selectors()[0])));
    assert_eq!(
        aims,
        [
            json!({"nodes": ["queue-broker-1", "app-service-1"]}),
            json!({"nodes": ["queue-broker-1"], "roles": ["queue"]}),
            json!({"nodes": ["queue-broker-1"], "roles": ["mysql"]})
        ]
    );
}

#[test]
fn an_abandoned_attempt_of_a_retried_write_does_not_overwrite_a_newer_write() {
    let mut file = design("people>app app>app2 app2>db");
    file["workload"] = json!({"rate_per_s": 200, "reads": 0.5, "keys": 500, "clients": 6});
    file["clusters"][0]["design"]["parts"]["app2"]["service"]["nodes"] = 2.into();
    file["duration_ms"] = 8_000.into();
    file["faults"] =
        json!([{"at_ms": 2000, "for_ms": 1500, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-1"]}}}}]);
    let fixes = [
        (Fix::Failover, "db"),
        (Fix::SyncReplica, "db"),
        (Fix::FastFailover, "db"),
        (Fix::RetryWrites, "app"),
    ];
    let fixed = request(&file, &[NO_LOSS], "one-crash")
        .scenario_with(&fixes.map(|(fix, part)| Change::new(fix, part)));
    let losses = |file: &serde_json::Value| {
        let runs = (1..=3).map(|seed| Scenario { seed, ..scenario(file) });
        runs.filter(|run| faultline_search::judge(run, 0, &NO_LOSS.parse().unwrap()).unwrap().is_broken)
            .count()
    };
    let mut file = json!(fixed);
    assert_eq!(losses(&file), 0);
    file["clusters"][0]["design"]["parts"]["app2"]["service"]["pool_timeout_ms"] = 30_000.into();
    assert_ne!(losses(&file), 0);
}

#[test]
fn deselecting_a_fix_drops_the_fixes_for_the_part_that_it_creates() {
    let asked = request(&design("people>app app>cache"), &[NO_LOSS], "one-crash");
    let all = [
        (Fix::DatabaseInstead, "cache"),
        (Fix::Balance, "app"),
        (Fix::Failover, "cache"),
        (Fix::SecondAddress, "app-balancer"),
    ]
    .map(|(fix, part)| Change::new(fix, part));
    let without =
        |fix: Fix| Vec::from_iter(asked.selected(&all, |one| one.fix != fix).iter().map(|one| one.fix));
    assert_eq!(without(Fix::DatabaseInstead), [Fix::Balance, Fix::SecondAddress]);
    assert_eq!(without(Fix::Balance), [Fix::DatabaseInstead, Fix::Failover]);
    assert_eq!(without(Fix::Failover).len(), 3);
}

#[test]
#[ignore = "cargo xtask test --long hardening"]
fn a_dual_write_of_one_kind_of_data_gets_an_outbox() {
    let mut file = design("people>app");
    file["workload"] = json!({"rate_per_s": 40, "keys": 200, "data": {"posts": {}, "feeds": {}},
        "requests": {"post": {"share": 1, "steps": ["write posts"]}, "scroll": {"share": 1, "steps": ["read feeds"]}}});
    file["clusters"][0]["design"] = json!({
        "parts": {"people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}}, "queue": {"queue": {}},
            "workers": {"workers": {}}, "feeds": {"cache": {}}},
        "wires": [["people", "app"], {"from": "app", "to": "db", "data": ["posts"]},
            {"from": "app", "to": "feeds", "data": ["feeds"]}, {"from": "app", "to": "queue", "data": ["posts"]},
            ["queue", "workers"], {"from": "workers", "to": "feeds", "fan_out": 3, "into": "feeds"}]
    });
    let hardening = hardened(request(&file, &["stores-agree"], "one-crash"), 2);
    let made = fixes(&hardening, 0);
    assert_eq!(hardening.progress().repairs[0].verdict, Some(Verdict::Kept), "{made:?}");
    assert!(made.contains(&(Fix::Outbox, "queue".to_string())), "{made:?}");
}

#[test]
fn a_single_load_balancer_gets_a_second_one_that_takes_over_its_address() {
    let mut file = design("people>balancer balancer>app app>db");
    file["duration_ms"] = 8_000.into();
    file["faults"] =
        json!([{"at_ms": 2000, "do": {"crash": {"nodes": {"nodes": ["balancer-load-balancer-1"]}}}}]);
    let asked = request(&file, &[ANSWERED], "one-crash");
    let is_broken = |fix: Fix| {
        let fixed = asked.scenario_with(&[Change::new(fix, "balancer")]);
        faultline_search::judge(&fixed, 0, &ANSWERED.parse().unwrap()).unwrap().is_broken
    };
    assert!(is_broken(Fix::SecondNode), "a second node alone leaves the dead address in use");
    assert!(!is_broken(Fix::Standby));

    file["clusters"][0]["design"]["parts"]["balancer"]["load_balancer"] =
        json!({"nodes": 2, "failover_ms": 3000});
    let slow = Design::of(&scenario(&file).clusters[0]);
    let fits = |fix: Fix| Change::new(fix, "balancer").applied_to(&slow, 1_000.0).is_some();
    assert!(!fits(Fix::Standby) && fits(Fix::FastFailover), "a slow pair needs only a shorter interval");

    let direct = request(&design("people>app app>db"), &[ANSWERED], "one-crash");
    let balanced = json!(direct.scenario_with(&[Change::new(Fix::Balance, "app")]));
    let pair = &balanced["clusters"][0]["design"]["parts"]["app-balancer"]["load_balancer"];
    assert_eq!((&pair["nodes"], &pair["failover_ms"]), (&json!(2), &json!(100.0)));
}

#[test]
fn a_counterexample_that_does_not_recur_adds_no_fix() {
    let mut hardening = crate::table(request(&design("people>app app>cache"), &[NO_LOSS], "one-crash"), 2);
    let harmless = json!([{"at_ms": 2_000, "for_ms": 500, "do": {"kill": {"nodes": {"parts": ["app"]}}}}]);
    hardening.make_it_hold(vec![(NO_LOSS.parse().unwrap(), serde_json::from_value(harmless).unwrap())]);
    faultline_jobs::finish(&mut hardening, 2);
    assert_eq!(fixes(&hardening, 0), [(Fix::Persistence, "cache".to_string())]);
    assert_eq!(hardening.progress().repairs[0].verdict, Some(Verdict::Kept));
}

#[test]
#[ignore = "cargo xtask test --long hardening"]
fn a_store_in_memory_that_must_answer_and_lose_nothing_gets_no_asynchronous_replica() {
    let hardening = hardened(request(&design("people>app app>cache"), &[NO_LOSS, ANSWERED], "one-crash"), 2);
    assert!(fixes(&hardening, 0).contains(&(Fix::DatabaseInstead, "cache".to_string())));
    assert_eq!(hardening.progress().repairs[0].verdict, Some(Verdict::Kept));
}

#[test]
fn a_query_that_scans_gets_its_index() {
    let tables = "CREATE TABLE t ( -- 2M rows\n id INT PRIMARY KEY,\n sku INT -- 2M values\n)";
    let file = json!({
        "version": 1, "name": "scan", "title": "Scan", "duration_ms": 2_000,
        "workload": {"rate_per_s": 20, "keys": 10, "requests": {"find": {"steps": ["SELECT id FROM t WHERE sku = ?"]}}},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "db": {"database": {"tables": tables}}}, "wires": [["people", "db"]]}}],
    });
    let hardening = hardened(request(&file, &["p99-below:5s", "answered:5%"], "one-kill"), 2);
    assert_eq!(fixes(&hardening, 0)[0], (Fix::Indexes, "db".to_string()));
    assert_eq!(hardening.progress().repairs[0].verdict, Some(Verdict::Kept));
}

#[test]
#[ignore = "cargo xtask test --long hardening"]
fn workers_timestamp_their_writes_so_that_one_from_behind_a_partition_cannot_win() {
    let mut file = design("people>log workers>log workers>ring");
    file["seed"] = 77.into();
    let hardening = hardened(request(&file, &[NO_LOSS], "one-zone"), 2);
    assert_eq!(fixes(&hardening, 0), [(Fix::ClientTimestamps, "ring".to_string())]);
    assert_eq!(hardening.progress().repairs[0].verdict, Some(Verdict::Kept));
}
