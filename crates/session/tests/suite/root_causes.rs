//! Each kind of trouble is named as the cause of failures, and gets advice that fits it.

use faultline_cluster::causes::{Effect, Mechanism};
use faultline_session::Session;
use faultline_session::frames::ending_of;
use faultline_test_runs::story::{tells_with, template};
use faultline_test_runs::{run, scenario};
use faultline_words::root_cause_words::describe;
use serde_json::{Value, json};

fn main_cause(session: &Session) -> String {
    let run = &session.clusters()[0];
    describe(run, &run.most_blamed().expect("requests fail").cause)
}

/// Runs a design of users, a load balancer, services and a database, with the given settings and an optional
/// fault.
fn shop(workload: &Value, service: &Value, database: &Value, fault: Option<Value>) -> Session {
    let parts = json!({"people": {"users": {}}, "lb": {"load_balancer": {}}, "app": {"service": service}, "db": {"database": database}});
    run(scenario(&json!({
        "version": 1, "name": "shop", "title": "Shop", "duration_ms": 12_000, "workload": workload,
        "clusters": [{"design": {"parts": parts, "wires": [["people", "lb"], ["lb", "app"], ["app", "db"]]}}],
        "faults": Vec::from_iter(fault.map(|fault| json!({"at_ms": 2_000, "for_ms": 4_000, "do": fault}))),
    })))
}

/// Runs a design, and returns the kinds of trouble that caused failed requests, in alphabetical order.
fn troubles(workload: &Value, parts: &Value, wires: &Value, faults: &Value) -> Vec<&'static str> {
    let session = run(scenario(&json!({
        "version": 1, "name": "causes", "title": "Causes", "duration_ms": 30_000, "workload": workload,
        "clusters": [{"design": {"parts": parts, "wires": wires}}], "faults": faults,
    })));
    let blamed = session.clusters()[0].blamed().iter().filter(|blamed| blamed.failures > 0);
    std::collections::BTreeSet::from_iter(blamed.map(|blamed| blamed.cause.trouble.name()))
        .into_iter()
        .collect()
}

#[test]
fn a_load_balancer_is_the_cause_while_it_leaves_out_a_backend_that_is_well() {
    let parts = json!({"people": {"users": {}}, "lb": {"load_balancer": {}}, "app": {"service": {"nodes": 2, "start_ms": 0}}, "db": {"database": {}}});
    let wires = json!([["people", "lb"], ["lb", "app"], ["app", "db"]]);
    let kill = |at_ms: u32, node: &str| json!({"at_ms": at_ms, "for_ms": 2_000, "do": {"kill": {"nodes": {"nodes": [node]}}}});
    // The first request that the second service refuses has no other backend to go to.
    let in_turn = json!([kill(5_000, "app-service-1"), kill(10_000, "app-service-2")]);
    assert_eq!(troubles(&json!({"rate_per_s": 60}), &parts, &wires, &in_turn), ["killed", "leaves_out"]);
    let at_once = json!([kill(5_000, "app-service-1"), kill(5_000, "app-service-2")]);
    assert_eq!(troubles(&json!({"rate_per_s": 60}), &parts, &wires, &at_once), ["killed", "leaves_out"]);
}

#[test]
fn a_store_that_is_full_after_the_restart_of_its_cache_is_put_down_to_the_cache() {
    let parts = json!({
        "people": {"users": {}}, "app": {"service": {}}, "memory": {"cache": {"ttl_ms": 0}},
        "db": {"database": {"read_service": {"constant_ms": 25}}},
    });
    let wires = json!([["people", "app"], ["app", "memory"], ["app", "db"]]);
    let faults = json!([
        {"at_ms": 0, "for_ms": 20_000, "do": {"load_spike": {"factor": 0.1}}},
        {"at_ms": 22_000, "do": {"restart": {"nodes": {"parts": ["memory"]}}}},
    ]);
    let workload = json!({"rate_per_s": 600, "reads": 1, "keys": 500, "zipf_theta": 0});
    let found = troubles(&workload, &parts, &wires, &faults);
    assert!(found.contains(&"cold") && !found.contains(&"full"), "{found:?}");
}

#[test]
fn one_cut_between_zones_is_one_cause() {
    let session = run(faultline_content::presets::find("zone-partition").unwrap().scenario().unwrap());
    for run in session.clusters() {
        let failures = || run.causes().iter().filter(|cause| cause.effect == Effect::Failures);
        assert!(failures().all(|cause| cause.fault == Some(0)), "{}", run.name());
        assert_eq!(
            failures().filter(|cause| cause.mechanism == Mechanism::Partition).count(),
            1,
            "{}",
            run.name()
        );
    }
}

#[test]
fn a_lone_server_that_returns_without_its_last_writes_is_not_told_as_a_failover() {
    let lazy = json!({"redo_log_sync": {"every_ms": 3_000}, "binlog_sync": {"every_ms": 3_000}});
    let crash = json!({"crash": {"nodes": {"parts": ["db"]}}});
    let session = shop(&json!({"rate_per_s": 100}), &json!({}), &lazy, Some(crash));
    let story: String = session.narration().map(|line| line.text.clone() + "\n").collect();
    assert!(
        story.lines().any(|line| tells_with(
            line,
            "said.lost",
            &[("why", template("loss.crash")), ("node", "db-mysql-1-1")]
        )) && !story.contains("new primary"),
        "{story}"
    );
}

#[test]
fn a_lone_server_that_loses_its_disk_is_not_told_as_a_failover() {
    let wipe = json!({"crash": {"nodes": {"parts": ["db"]}, "disk_lost": true}});
    let session = shop(&json!({"rate_per_s": 100}), &json!({}), &json!({}), Some(wipe));
    let story: String = session.narration().map(|line| line.text.clone() + "\n").collect();
    assert!(
        story
            .lines()
            .filter(|line| tells_with(
                line,
                "said.lost",
                &[("why", template("loss.disk_lost")), ("node", "db-mysql-1-1"), ("writes", "many")]
            ))
            .count()
            == 1
            && !story.contains("new primary"),
        "{story}"
    );
}

#[test]
fn queries_behind_a_schema_change_are_not_taken_for_a_hot_row() {
    let session = run(faultline_content::presets::find("metadata-lock").unwrap().scenario().unwrap());
    assert_eq!(session.clusters()[0].most_blamed().unwrap().cause.trouble.name(), "table_lock");
}

#[test]
fn each_cause_gets_the_advice_that_fits_it() {
    let crash = |node: &str| Some(json!({"crash": {"nodes": {"nodes": [node]}}}));
    let (usual, plain, two) = (json!({"rate_per_s": 400}), json!({}), json!({"nodes": 2}));
    let heavy = json!({"constant_ms": 8});
    let one_row = json!({"rate_per_s": 400, "reads": 0, "keys": 1});
    let slow_commits = json!({"disk": {"fsync": {"constant_ms": 5}}});
    let storm = json!({"nodes": 2, "retries": {"max": 3, "budget": null, "attempt_timeout_ms": 50}, "pool_size": 500});
    let waits = json!({"replicas": 1, "replication": "synchronous"});
    for (session, cause, advice) in [
        (
            shop(&usual, &two, &plain, crash("db-mysql-1-1")),
            "**Database** crashed. Requests needed **Database**, and nothing could take its place",
            "Add a replica that takes over by itself",
        ),
        (
            shop(&usual, &two, &json!({"replicas": 1, "config_nodes": 1}), crash("db-mysql-1-1")),
            "**Database, server 1** was the primary",
            "Notice a dead node sooner",
        ),
        (
            shop(&usual, &two, &waits, crash("db-mysql-1-2")),
            "waited for its replica, **Database, server 2**",
            "either of two replicas",
        ),
        (
            shop(&usual, &two, &plain, crash("app-service-2")),
            "requests to **Service, node 2**, because it does not test its backends",
            "health checks",
        ),
        (shop(&usual, &plain, &plain, crash("app-service-1")), "**Service** crashed", "Run a second node"),
        (shop(&usual, &json!({"service": heavy}), &plain, None), "**Service** got more work", "Run 2 nodes"),
        (
            shop(&usual, &two, &json!({"read_service": heavy}), None),
            "**Database** got more work",
            "(scale up)",
        ),
        (
            shop(&usual, &storm, &json!({"read_service": heavy, "connections": {"max": 2000}}), None),
            "a retry storm",
            "a budget",
        ),
        (shop(&one_row, &two, &slow_commits, None), "the lock of one row", "several rows"),
    ] {
        let ending = ending_of(&session);
        let run = &session.clusters()[0];
        let said = faultline_words::root_cause_words::describe(run, &run.most_blamed().unwrap().cause);
        assert!(said.contains(cause), "{cause}: {said}");
        assert!(ending.next.contains(advice), "{cause}: {}", ending.next);
    }
}

#[test]
fn advice_names_no_setting_that_the_caller_lacks_or_has_already() {
    let next = |balancer: Value, database: Value, node: &str| {
        let parts = json!({"people": {"users": {}}, "lb": {"load_balancer": balancer}, "app": {"service": {"nodes": 2}}, "db": {"database": database}});
        let session = run(scenario(&json!({
            "version": 1, "name": "advice", "title": "Advice", "duration_ms": 12_000, "workload": {"rate_per_s": 200},
            "clusters": [{"design": {"parts": parts, "wires": [["people", "lb"], ["lb", "app"], ["app", "db"]]}}],
            "faults": [{"at_ms": 2_000, "do": {"crash": {"nodes": {"nodes": [node]}}}}],
        })));
        ending_of(&session).next
    };
    let waits =
        json!({"replicas": 1, "config_nodes": 1, "replication": {"semi_synchronous": {"replicas": 1}}});
    for (said, words) in [
        (next(json!({"nodes": 2}), json!({}), "lb-load-balancer-1"), "takes over its address"),
        (next(json!({"health_check": {}}), json!({}), "app-service-1"), "several times a second"),
        (next(json!({}), waits, "db-mysql-1-1"), "either of two replicas"),
    ] {
        assert!(said.contains(words), "{said}");
    }
}

/// Returns the node of the main root cause and the advice against it, after ten seconds of a fault in a database.
fn advice_for(database: Value, fault: Value) -> Option<String> {
    let session = run(scenario(&json!({
        "version": 1, "name": "advice", "title": "Advice", "duration_ms": 20_000, "workload": {"rate_per_s": 100},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "db": {"database": database}}, "wires": [["people", "db"]]}}],
        "faults": [{"at_ms": 2_000, "for_ms": 10_000, "do": fault}]
    })));
    let run = &session.clusters()[0];
    let cause = &run.most_blamed()?.cause;
    Some(format!(
        "**{}** {}",
        run.world().body(cause.node).name(),
        faultline_words::advice::against_failures(run, cause)
    ))
}

fn servers(members: &[u32]) -> Value {
    json!({"nodes": Vec::from_iter(members.iter().map(|member| format!("db-mysql-1-{member}")))})
}

#[test]
fn a_cut_in_a_raft_shard_names_the_server_without_a_majority_and_the_setting_that_is_off() {
    let raft = |raft: Value| json!({"replication": "raft", "replicas": 2, "raft": raft});
    let cut = |one: &[u32], other: &[u32]| json!({"partition": {"groups": [servers(one), servers(other)]}});
    let deaf = json!({"one_way_cut": {"from": servers(&[2, 3]), "to": servers(&[1])}});
    for (settings, fault, named, words) in [
        (json!({"pre_vote": false}), cut(&[3], &[1, 2]), "**db-mysql-1-3**", "(pre-vote)"),
        (json!({}), cut(&[1], &[2, 3]), "**db-mysql-1-1**", "Notice a dead node sooner"),
        (json!({"check_quorum": false}), deaf, "**db-mysql-1-1**", "(check-quorum)"),
        // Each server reaches a majority, and either end of the cut is right.
        (json!({"pre_vote": false, "check_quorum": false}), cut(&[1], &[3]), "**db-mysql-1-", "(pre-vote)"),
    ] {
        let advice = advice_for(raft(settings), fault.clone()).unwrap_or_default();
        assert!(advice.starts_with(named) && advice.contains(words), "{fault}: {advice}");
    }
    assert_eq!(advice_for(raft(json!({})), cut(&[3], &[1, 2])), None, "pre-vote helps");
}

#[test]
fn nobody_is_asked_to_take_over_from_a_replica() {
    let advice =
        advice_for(json!({"replicas": 1, "reads": "replica"}), json!({"crash": {"nodes": servers(&[2])}}));
    assert!(
        advice.as_ref().is_some_and(
            |advice| advice.contains("which notices a dead server") && !advice.contains("Add a replica")
        ),
        "{advice:?}"
    );
}

#[test]
fn servers_without_a_vote_make_no_majority() {
    let removed = |node: &str| json!({"at_ms": 1_000, "do": {"remove_voter": {"node": node}}});
    let cut = json!({"partition": {"groups": [servers(&[1, 4, 5]), servers(&[2, 3])]}});
    let database = json!({"replication": "raft", "replicas": 4});
    let session = run(scenario(&json!({
        "version": 1, "name": "voters", "title": "Voters", "duration_ms": 12_000, "workload": {"rate_per_s": 100},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "db": {"database": database}}, "wires": [["people", "db"]]}}],
        "faults": [removed("db-mysql-1-4"), removed("db-mysql-1-5"), {"at_ms": 4_000, "for_ms": 6_000, "do": cut}]
    })));
    let run = &session.clusters()[0];
    assert_eq!(run.world().body(run.most_blamed().unwrap().cause.node).name(), "db-mysql-1-1");
    assert!(main_cause(&session).contains("cut off"), "{}", main_cause(&session));
}

#[test]
fn requests_that_a_restore_turns_away_are_put_down_to_it() {
    let database = json!({"replicas": 1, "config_nodes": 1, "backups": {"snapshot_every_ms": 10_000}});
    let session = run(scenario(&json!({
        "version": 1, "name": "restore", "title": "Restore", "duration_ms": 30_000,
        "network": {"bandwidth_mbit_per_s": 2},
        "workload": {"rate_per_s": 40, "reads": 0.5, "keys": 2_000, "zipf_theta": 0, "payload_bytes": 2_000},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "db": {"database": database}}, "wires": [["people", "db"]]}}],
        "faults": [{"at_ms": 18_000, "do": {"restore": {"shard": 1}}}]
    })));
    let cause = main_cause(&session);
    assert!(cause.contains("copied a backup"), "{cause}");
    let next = ending_of(&session).next;
    assert!(next.contains("Take snapshots"), "{next}");
}
