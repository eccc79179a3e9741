//! Raft shards under traffic: elections, the ways to read, snapshots, voters, two-phase commit, and locks with tokens.

use faultline_content::presets;
use faultline_report::run_report::RunReport;
use faultline_scenario::parse;
use faultline_session::Session;
use faultline_test_runs::story::{tells, tells_with};
use faultline_test_runs::{merge, run, scenario};
use serde_json::{Value, json};

/// Builds a ten-second scenario with users and one Raft shard of three servers.
fn shard(more: Value, faults: Value) -> Value {
    let mut database = json!({"replication": "raft"});
    merge(&mut database, &more);
    json!({
        "version": 1, "name": "raft", "title": "Raft", "duration_ms": 10_000, "faults": faults,
        "workload": {"rate_per_s": 200, "keys": 20, "reads": 0.9},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "db": {"database": database}}, "wires": [["people", "db"]]}}],
    })
}

/// Builds a scenario with one Raft shard behind a service that runs the given steps.
fn served(more: Value, data: Value, steps: &str, faults: Value) -> Value {
    let mut tree = shard(more, faults);
    tree["workload"] = json!({
        "rate_per_s": 60, "keys": 12, "zipf_theta": 0, "timeout_ms": 2_000, "data": data,
        "requests": {"job": {"steps": Vec::from_iter(steps.split(", "))}},
    });
    let design = &mut tree["clusters"][0]["design"];
    design["parts"]["app"] = json!({"service": {"nodes": 2}});
    design["wires"] = json!([["people", "app"], ["app", "db"]]);
    tree
}

fn servers(numbers: &[u8]) -> Value {
    json!({"nodes": Vec::from_iter(numbers.iter().map(|number| format!("db-mysql-1-{number}")))})
}

fn crash(at_ms: u32, numbers: &[u8]) -> Value {
    json!({"at_ms": at_ms, "do": {"crash": {"nodes": servers(numbers)}}})
}

pub fn report_of(session: &Session) -> Value {
    json!(RunReport::of(session, None, None).clusters[0])
}

pub fn report(tree: &Value) -> Value {
    report_of(&run(scenario(tree)))
}

fn number(report: &Value, path: &str) -> f64 {
    report
        .pointer(&format!("/{path}"))
        .and_then(Value::as_f64)
        .unwrap_or_else(|| panic!("no {path} in {report}"))
}

fn answered(report: &Value) -> f64 {
    number(report, "operations/ok") / number(report, "operations/invoked")
}

/// Returns the term, snapshot index and last log index of each running server.
fn logs(session: &Session) -> Vec<(u32, u64, u64)> {
    let world = session.clusters()[0].world();
    let running = world.node_ids().filter(|node| !world.body(*node).is_down());
    let rafts = running.filter_map(|node| world.process(node).as_mysql()?.raft());
    rafts.map(|raft| (raft.term(), raft.entries().snapshot_index(), raft.entries().last_index())).collect()
}

#[test]
fn a_majority_elects_a_leader_without_a_configuration_service_and_a_minority_does_not() {
    let one = report(&shard(json!({}), json!([crash(2_000, &[1])])));
    assert!(
        (0.75..0.92).contains(&answered(&one)),
        "one or two seconds of ten are lost: {}",
        one["operations"]
    );
    let two = report(&shard(json!({}), json!([crash(2_000, &[1, 2])])));
    assert!(answered(&two) < 0.22, "{}", two["operations"]);
    let of_five = report(&shard(json!({"replicas": 4}), json!([crash(2_000, &[1, 2])])));
    assert!(answered(&of_five) > 0.75, "{}", of_five["operations"]);
    for report in [one, of_five] {
        assert_eq!((number(&report, "lost_acknowledged_writes"), number(&report, "stale_reads")), (0.0, 0.0));
    }
}

#[test]
fn each_way_to_read_has_its_latency_and_its_risk() {
    let sides = json!([{"nodes": ["db-mysql-1-1", "people-client-1"]}, servers(&[2, 3])]);
    let cut = json!({"at_ms": 2_000, "for_ms": 5_000, "do": {"partition": {"groups": sides}}});
    let drift = json!({"at_ms": 2_000, "for_ms": 5_000, "do": {"clock_drift": {"nodes": servers(&[1]), "rate": 0.1}}});
    let read = |way: &Value, faults: Value| {
        let mut tree = shard(way.clone(), faults);
        tree["network"] = json!({"cross_zone": {"constant_ms": 10}});
        let report = report(&tree);
        (number(&report, "stale_reads") > 0.0, number(&report, "latency_ms/read/p50"))
    };
    let (confirmed, lease) = (json!({}), json!({"raft": {"lease_reads": true}}));
    let is_stale =
        |way: &Value| [json!([]), json!([cut]), json!([cut, drift])].map(|faults| read(way, faults).0);
    assert_eq!(is_stale(&confirmed), [false, false, false]);
    assert_eq!(is_stale(&lease), [false, false, true]);
    assert_eq!(is_stale(&json!({"reads": "replica"})), [true, true, true]);
    let round_ms = read(&confirmed, json!([])).1 - read(&lease, json!([])).1;
    assert!((19.0..35.0).contains(&round_ms), "a confirmation takes {round_ms} ms");
}

#[test]
fn pre_vote_keeps_a_server_that_returns_from_unseating_the_leader() {
    let sides = json!([servers(&[3]), servers(&[1, 2])]);
    let cut = json!([{"at_ms": 1_000, "for_ms": 5_000, "do": {"partition": {"groups": sides}}}]);
    let term = |pre_vote: bool| {
        logs(&run(scenario(&shard(json!({"raft": {"pre_vote": pre_vote}}), cut.clone()))))[0].0
    };
    assert_eq!(term(true), 1);
    assert!(term(false) > 3);
}

#[test]
fn check_quorum_unseats_a_leader_that_can_send_and_hears_no_follower() {
    let deaf =
        json!([{"at_ms": 1_000, "do": {"one_way_cut": {"from": servers(&[2, 3]), "to": servers(&[1])}}}]);
    let share = |check_quorum: bool| {
        answered(&report(&shard(json!({"raft": {"check_quorum": check_quorum}}), deaf.clone())))
    };
    assert!(share(true) > 0.55, "{}", share(true));
    assert!(share(false) < 0.12, "{}", share(false));
}

#[test]
fn a_follower_that_lacks_dropped_entries_catches_up_by_a_snapshot() {
    let mut away = crash(500, &[3]);
    away["for_ms"] = json!(4_000);
    let mut tree =
        shard(json!({"start_ms": 300, "raft": {"entries_kept": 10}}), json!([away, crash(7_000, &[2])]));
    tree["workload"]["reads"] = json!(0.5);
    let session = run(scenario(&tree));
    let report = report_of(&session);
    assert!(
        answered(&report) > 0.99,
        "the third server makes the majority at the end: {}",
        report["operations"]
    );
    assert!(
        logs(&session).iter().all(|(_, snapshot, last)| *last > 900 && last - snapshot < 60),
        "{:?}",
        logs(&session)
    );
}

#[test]
fn taking_dead_voters_out_one_at_a_time_keeps_a_majority() {
    let remove = |at_ms: u32, node: &str| json!({"at_ms": at_ms, "do": {"remove_voter": {"node": node}}});
    let mut faults = vec![crash(1_000, &[4, 5]), crash(5_000, &[3])];
    assert!(answered(&report(&shard(json!({"replicas": 4}), json!(faults)))) < 0.52);
    faults.extend([remove(2_000, "db-mysql-1-4"), remove(2_000, "db-mysql-1-5")]);
    assert!(answered(&report(&shard(json!({"replicas": 4}), json!(faults)))) > 0.99);
}

#[test]
fn two_phase_commit_keeps_the_total_and_goes_on_when_a_coordinator_and_a_leader_die_for_good() {
    let transfer = "begin, subtract 10 from accounts[a], add 10 to accounts[b], commit";
    let database =
        json!({"hash_shards": 2, "query_proxies": 2, "transactions": {"across_shards": "two_phase"}});
    let mut in_doubt = 0.0;
    for at_ms in (2_000..2_040).step_by(8) {
        let kill = json!({"at_ms": at_ms, "do": {"crash": {"nodes": {"nodes": ["db-query-proxy-1", "db-mysql-1-1"]}}}});
        let data = json!({"accounts": {"initial": 10_000, "keeps_total": true}});
        let mut tree = served(database.clone(), data, transfer, json!([kill]));
        tree["duration_ms"] = json!(16_000);
        merge(&mut tree["workload"], &json!({"keys": 400, "rate_per_s": 100}));
        let found = &report(&tree)["transactions"];
        assert!(number(found, "committed") > 600.0, "{at_ms}: {found}");
        assert_eq!(found["total_change"], 0, "{at_ms}: {found}");
        // An election takes one or two seconds. What is still in doubt at the end would count with fourteen.
        assert!(number(found, "in_doubt_ms_max") < 3_000.0, "{at_ms}: {found}");
        in_doubt += number(found, "in_doubt");
    }
    assert!(in_doubt > 0.0, "no crash fell between the two phases");
}

#[test]
fn a_paused_holder_of_a_lock_destroys_data_unless_it_passes_its_token() {
    let pause = |at_ms: u32| json!({"at_ms": at_ms, "for_ms": 600, "do": {"pause": {"nodes": {"nodes": ["app-service-1"]}}}});
    let pauses = json!([2_000, 4_000, 6_000, 8_000].map(pause));
    let counted = |steps: &str, faults: &Value| {
        let report =
            report(&served(json!({}), json!({"totals": {"initial": 0}, "locks": {}}), steps, faults.clone()));
        assert!(answered(&report) > 0.85, "{}", report["operations"]);
        (
            number(&report, "transactions/anomalies/lost_update") > 0.0,
            number(&report, "operations/rejected") > 0.0,
        )
    };
    let locked = |token: &str| {
        format!(
            "lock totals in locks for 200 ms, read totals{token}, wait 20 ms, write totals = totals + 1{token}, unlock totals"
        )
    };
    assert_eq!(counted("read totals, wait 20 ms, write totals = totals + 1", &json!([])), (true, false));
    assert_eq!(counted(&locked(""), &json!([])), (false, false));
    assert_eq!(counted(&locked(""), &pauses), (true, false));
    assert_eq!(counted(&locked(" with token"), &pauses), (false, true));
    let told = |token: &str, faults: &Value| {
        let data = json!({"totals": {"initial": 0}, "locks": {}});
        let story = story(&run(scenario(&served(json!({}), data, &locked(token), faults.clone()))));
        ["after its lease has ended", "has seen a higher token"].map(|words| story.contains(words))
    };
    assert_eq!(
        [told("", &json!([])), told("", &pauses), told(" with token", &pauses)],
        [[false; 2], [true, false], [true; 2]]
    );
}

#[test]
fn what_cannot_work_is_refused_with_what_would() {
    let job = |steps: &str| served(json!({}), json!({"totals": {}, "locks": {}}), steps, json!([]));
    let no_vote = json!([{"at_ms": 1, "do": {"remove_voter": {"node": "db-mysql-1-1"}}}]);
    for (tree, expected) in [
        (shard(json!({"replicas": 0}), json!([])), "give `replicas` 2 or more"),
        (shard(json!({"raft": {"heartbeat_ms": 1_000}}), json!([])), "less than `election_timeout_ms`"),
        (shard(json!({"replication": "asynchronous"}), no_vote), "has no voters"),
        (job("read totals with token"), "needs the token of its row's lock"),
        (job("read totals, unlock totals"), "gives back a lock that the request does not have"),
        (job("lock totals in totals for 5 ms"), "name another kind of data"),
        (job("begin, lock totals in locks for 5 ms, commit"), "put it before \"begin\""),
        (
            job("lock totals in locks for 5 ms, read totals with token, add 1 to totals"),
            "end it with \"with token\"",
        ),
    ] {
        let error = parse::parse(&tree.to_string()).expect_err(expected).to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn in_three_regions_only_raft_is_right_and_it_pays_with_latency() {
    let text = presets::find("three-regions").expect("it is a preset").json;
    let session = run(parse::parse(text).expect("it is valid"));
    let clusters = json!(RunReport::of(&session, None, None).clusters);
    let of = |path: &str| [0, 1, 2].map(|place| number(&clusters[place], path));
    assert_eq!(of("stale_reads").map(|stale| stale > 0.0), [true, false, true]);
    assert_eq!(
        of("lost_acknowledged_writes")[..2].iter().map(|lost| *lost > 0.0).collect::<Vec<_>>(),
        [true, false]
    );
    let [sql, raft, ring] = of("latency_ms/write/p50");
    assert!(raft > sql && raft > ring, "{sql}, {raft}, {ring}");
}

fn story(session: &Session) -> String {
    session.narration().map(|line| line.text.clone() + "\n").collect()
}

fn wipe(numbers: &[u8], for_ms: Option<u32>) -> Value {
    json!({"at_ms": 2_000, "for_ms": for_ms, "do": {"crash": {"nodes": servers(numbers), "disk_lost": true}}})
}

#[test]
fn writes_are_lost_with_the_last_disk_of_their_shard_and_are_counted_once_if_it_returns() {
    let of_mysql = json!({"replication": "asynchronous", "replicas": 2, "config_nodes": 1});
    for database in [json!({}), of_mysql] {
        let lost = |numbers: &[u8], for_ms| {
            let mut tree = shard(database.clone(), json!([wipe(numbers, for_ms)]));
            (tree["duration_ms"], tree["workload"]["rate_per_s"]) = (json!(35_000), json!(50));
            let session = run(scenario(&tree));
            assert!(numbers.len() < 3 || !story(&session).contains(faultline_texts::text!("said.none_lost")));
            number(&report_of(&session), "lost_acknowledged_writes")
        };
        let for_good = lost(&[1, 2, 3], None);
        assert!(for_good >= 5.0, "{database}: {for_good}");
        assert_eq!(lost(&[1, 2, 3], Some(1_000)), for_good, "{database}");
        assert_eq!(lost(&[2, 3], None), 0.0, "{database}");
    }
}

#[test]
fn the_story_says_when_a_server_without_its_disk_abstains_and_why_it_votes_again() {
    let told = |numbers: &[u8]| {
        let mut tree =
            shard(json!({"raft": {"election_timeout_ms": 200}}), json!([wipe(numbers, Some(500))]));
        tree["duration_ms"] = json!(14_000);
        story(&run(scenario(&tree)))
    };
    let (one, two) = (told(&[2]), told(&[2, 3]));
    let votes_again = |story: &str, has_caught_up: &str| {
        story.lines().any(|line| tells_with(line, "said.votes_again", &[("has_caught_up", has_caught_up)]))
    };
    assert!(one.lines().any(|line| tells(line, "said.abstains")) && votes_again(&one, "true"), "{one}");
    assert!(!votes_again(&one, "false") && votes_again(&two, "false"), "{two}");
}

#[test]
fn an_order_that_nobody_can_carry_out_is_warned_of_and_has_no_target() {
    let useless = [
        json!({"restore": {"shard": 1}}),
        json!({"schema_change": {"shard": 1}}),
        json!({"switchover": {"shard": 9}}),
        json!({"remove_voter": {"node": "people-client-1"}}),
    ];
    let useful = [json!({"switchover": {"shard": 1}}), json!({"remove_voter": {"node": "db-mysql-1-2"}})];
    for (faults, has_target) in [(&useless[..], false), (&useful, true)] {
        for fault in faults {
            let mut tree = shard(json!({}), json!([{"at_ms": 100, "do": fault}]));
            tree["duration_ms"] = json!(500);
            let session = run(scenario(&tree));
            assert_eq!(RunReport::of(&session, None, None).faults[0].has_target, has_target, "{fault}");
            assert_eq!(faultline_session::warnings::warnings(&session).is_empty(), has_target, "{fault}");
        }
    }
}
