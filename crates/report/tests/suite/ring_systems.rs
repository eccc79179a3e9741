//! Tests the settings that make a ring behave like specific real systems, and those systems' defaults.

use super::ring_mechanisms::reports;
use faultline_cluster::run::ClusterRun;
use faultline_content::presets;
use faultline_engine::SimTime;
use faultline_scenario::parse::parse;
use faultline_session::Session;
use faultline_test_runs::only_store::OnlyStore;
use faultline_test_runs::story::{tells, tells_with};
use faultline_test_runs::{self as runs, merge};
use serde_json::{Value, json};

/// Returns whether each of two clusters' narration has a line made from the given text key.
fn told(session: &Session, key: &str) -> [bool; 2] {
    [0, 1].map(|at| session.narration().any(|line| line.cluster == Some(at) && tells(&line.text, key)))
}

fn bundled(name: &str, seed: u64) -> Session {
    let mut scenario = presets::find(name).expect("it is bundled").scenario().expect("it is valid");
    scenario.seed = seed;
    runs::run(scenario)
}

fn in_two_regions(cluster: Value, faults: Value) -> Value {
    json!({
        "version": 1, "name": "regions", "title": "Regions", "duration_ms": 4000,
        "zones": ["a", "b", "c", "d", "e", "f"],
        "regions": [{"name": "east", "zones": ["a", "b", "c"]}, {"name": "west", "zones": ["d", "e", "f"]}],
        "workload": {"clients": 6, "rate_per_s": 100, "reads": 0.5, "keys": 200, "zipf_theta": 0},
        "clusters": [cluster], "faults": faults
    })
}

fn failed_before(run: &ClusterRun, ms: u64) -> usize {
    let early = run.history().filter(|operation| operation.invoked < SimTime::from_ms(ms));
    early.filter(|operation| operation.completed.is_some() && !operation.outcome.is_ok()).count()
}

#[test]
fn nodes_that_know_all_do_not_depend_on_their_neighbours() {
    let ring = |peers| {
        json!({"nodes": 16, "gossip": {"neighbours": 1, "seeds": 2, "interval_ms": 50, "peers": peers},
                              "failure_detection": {"time_out": {"after_ms": 1500}}})
    };
    let rings = ["neighbours", "everybody"].map(ring);
    let session = runs::pair("gossip_ring", json!({"rate_per_s": 1}), rings, json!([]), 10_000);
    let [few, all] = [0, 1].map(|at| session.clusters()[at].false_convictions());
    assert!(few > 0 && all == 0, "{few} living nodes are convicted among pairs, {all} if all are known");
}

#[test]
fn local_quorums_find_replicas_of_every_key_only_if_n_counts_in_each_region() {
    for partitioning in ["by_token", "equal_ranges", "equal_shares"] {
        for on in [false, true] {
            let ring = json!({"nodes": 12, "n_per_region": on, "partitioning": partitioning, "region_aware": true,
                              "read_level": "local_quorum", "write_level": "local_quorum"});
            let session = runs::run(runs::scenario(&in_two_regions(json!({"gossip_ring": ring}), json!([]))));
            let run = &session.clusters()[0];
            // Two nodes stand in each zone.
            let in_every_zone = |replicas: &[u16]| {
                replicas.len() == 6 && (0..6).all(|zone| replicas.iter().any(|node| node / 2 == zone))
            };
            assert_eq!(
                run.only_ring().expect("a ring").all_ranges(in_every_zone),
                on,
                "{partitioning}: placement"
            );
            assert_eq!(failed_before(run, 4_000) == 0, on, "{partitioning}: failures");
        }
    }
}

#[test]
fn a_region_keeps_its_replicas_and_too_many_in_all_are_refused() {
    let ring = json!({"spares": 1, "n_per_region": true, "gossip": {"interval_ms": 20}});
    let faults = json!([
        {"at_ms": 100, "do": {"leave": {"node": "ring-1"}}},
        {"at_ms": 500, "do": {"crash": {"nodes": {"nodes": ["ring-6"]}}}},
        {"at_ms": 3500, "do": {"replace": {"node": "ring-6", "by": "ring-7"}}},
    ]);
    let session = runs::run(runs::scenario(&in_two_regions(json!({"gossip_ring": ring}), faults)));
    let fails = |reason: &str| {
        let reason = [("reason", runs::story::template(reason))];
        session.narration().any(|line| runs::story::tells_with(&line.text, "said.operation.failed", &reason))
    };
    assert!(fails("said.operation.too_few"), "the east would have two nodes for three replicas");
    assert!(fails("said.operation.other_region"), "the spare stands in the other region");
    let many = in_two_regions(json!({"gossip_ring": {"nodes": 20, "n": 8, "n_per_region": true}}), json!([]));
    let error = parse(&many.to_string()).expect_err("there is no room").to_string();
    assert!(error.contains("16 replicas in all regions"), "{error}");
}

#[test]
fn a_data_centre_is_added_while_the_ring_serves() {
    for seed in 1..=3 {
        let session = bundled("add-a-data-centre", seed);
        let [each, in_all] = session.clusters() else { panic!("two clusters") };
        assert_eq!(
            each.only_ring().expect("a ring").replicas_per_key(),
            6,
            "seed {seed}: all three have joined"
        );
        assert_eq!((failed_before(each, 26_000), each.lost_acknowledged_writes()), (0, 0), "seed {seed}");
        assert!(failed_before(in_all, 17_000) > 10, "seed {seed}: some keys have no local replica");
        assert!(each.recorder().counts.stale_reads > 30, "seed {seed}: the cut makes reads old");
        let slow = |from_ms, to_ms| {
            let within = SimTime::from_ms(from_ms)..SimTime::from_ms(to_ms);
            let operations = each.history().filter(|operation| within.contains(&operation.invoked));
            operations
                .filter(|one| one.completed.is_some_and(|at| at.since(one.invoked).as_ms_f64() > 40.0))
                .count()
        };
        assert!(
            slow(0, 4_000) > 300 && slow(9_000, 17_000) == 0,
            "seed {seed}: the west is served in the west"
        );
    }
}

#[test]
fn a_new_data_centre_gets_every_row_although_an_old_replica_lacks_some() {
    let mut scenario =
        presets::find("add-a-data-centre").expect("it is bundled").scenario().expect("it is valid");
    scenario.clusters.truncate(1);
    scenario.faults.truncate(3);
    for fault in [
        json!({"at_ms": 3000, "do": {"load_spike": {"factor": 0}}}),
        json!({"at_ms": 3500, "for_ms": 100, "do": {"crash": {"nodes": {"nodes": ["ring-1"]}, "disk_lost": true}}}),
    ] {
        scenario.faults.push(serde_json::from_value(fault).expect("a fault"));
    }
    let session = runs::run(scenario);
    let world = session.clusters()[0].world();
    let nodes: Vec<_> = world.node_ids().filter_map(|node| world.process(node).as_ring()).collect();
    let lacked =
        |node: usize| (0..300).filter(|key| nodes[node].row(*key).lacks(&nodes[1].row(*key))).count();
    assert!(lacked(0) > 100, "ring-1 has lost its rows");
    assert_eq!([3, 4, 5].map(lacked), [0; 3], "rows that the new nodes lack");
}

#[test]
fn only_the_clock_that_stamps_writes_loses_them() {
    let workload = json!({"clients": 4, "rate_per_s": 200, "reads": 0.2, "keys": 30});
    for (node, expected) in [("ring-1", [true, false]), ("client-1", [false, true])] {
        let faults =
            json!([{"at_ms": 0, "do": {"clock_skew": {"nodes": {"nodes": [node]}, "offset_ms": 2000}}}]);
        let rings = [json!({}), json!({"client_timestamps": true})];
        let session = runs::pair("gossip_ring", workload.clone(), rings, faults, 2_000);
        assert_eq!(
            reports(&session).map(|ring| ring.lost_acknowledged_writes > 0),
            expected,
            "{node} is ahead"
        );
    }
}

#[test]
fn behind_a_service_its_clocks_stamp_writes_and_those_of_users_do_not() {
    let loses = |clocks_ms: u32, faults: Value| {
        let ring = json!({"client_timestamps": true, "clock_offset": {"uniform_ms": [0, clocks_ms]}});
        let parts = json!({"users": {"users": {}}, "app": {"service": {"nodes": 3}}, "db": {"ring": ring}});
        let design = json!({"design": {"parts": parts, "wires": [["users", "app"], ["app", "db"]]}});
        runs::run(runs::scenario(&in_two_regions(design, faults))).clusters()[0].lost_acknowledged_writes()
            > 0
    };
    assert!(loses(5_000, json!([])), "the clocks of the service are as wrong as those of the ring");
    let users = json!([{"at_ms": 0, "for_ms": 2000, "do": {"clock_skew": {"nodes": {"roles": ["client"]}, "offset_ms": 5000}}}]);
    assert!(!loses(0, users), "users do not call the ring");
}

#[test]
fn deleted_rows_come_back_if_a_repair_job_takes_longer_than_the_grace_period() {
    for seed in 1..=2 {
        let session = bundled("repair-too-slow", seed);
        let [slow, fast] = reports(&session).map(|ring| ring.reads_of_deleted_rows);
        assert!(
            slow > 0 && fast == 0,
            "seed {seed}: {slow} reads of deleted rows, and {fast} with a fast job"
        );
        assert_eq!(told(&session, "said.repair_overdue"), [true, false]);
        assert_eq!(told(&session, "said.repair_complete"), [false, true]);
        assert_eq!(told(&session, "said.repair_incomplete"), [false, true]);
    }
}

#[test]
fn a_read_that_asks_one_replica_repairs_nothing_and_a_read_of_a_quorum_does() {
    let one = json!({"nodes": 3, "read_from": "needed", "digest_reads": true, "read_repair": "blocking", "start_ms": 0});
    let faults = json!([{"at_ms": 1500, "for_ms": 10, "do": {"crash": {"nodes": {"nodes": ["ring-1"]}, "disk_lost": true}}}]);
    let workload = json!({"rate_per_s": 600, "reads": 0.95, "keys": 60, "zipf_theta": 0});
    let session = runs::pair("gossip_ring", workload, [one, json!({"read_level": "quorum"})], faults, 3_000);
    let [one, quorum] = [0, 1].map(|at| {
        let run = &session.clusters()[at];
        let world = run.world();
        let node = world.node_ids().find_map(|node| world.process(node).as_ring()).expect("ring-1");
        let late_writes =
            || run.history().filter(|one| one.kind.is_write() && one.invoked > SimTime::from_ms(1_490));
        (0..60)
            .filter(|key| !node.row(*key).is_empty() && late_writes().all(|write| write.key != *key))
            .count()
    });
    assert!(one == 0 && quorum > 5, "rows that reads have brought back: {one} at ONE, {quorum} at QUORUM");
}

#[test]
fn hints_that_outlive_tombstones_bring_rows_back_unless_they_are_dropped() {
    let common = json!({"nodes": 3, "r": 2, "w": 2, "gc_grace_ms": 1000, "hinted_handoff": {"rate_per_s": 60},
                        "commit_log_sync": "every_write", "gossip": {"interval_ms": 20}, "start_ms": 0});
    // One node keeps a write for ring-2, another one the later delete. That tombstone is dropped as soon as it arrives.
    let faults = json!([
        {"at_ms": 0, "for_ms": 6000, "do": {"crash": {"nodes": {"nodes": ["ring-2"]}}}},
        {"at_ms": 3000, "for_ms": 5000, "do": {"load_spike": {"factor": 0}}},
    ]);
    let workload = json!({"rate_per_s": 300, "reads": 0.5, "deletes": 0.5, "keys": 100, "zipf_theta": 0});
    let rings = [common, json!({"hinted_handoff": {"rate_per_s": 60, "expire": true}})];
    let session = runs::pair("gossip_ring", workload, rings, faults, 9_000);
    let [kept, dropped] = reports(&session).map(|ring| ring.reads_of_deleted_rows);
    assert!(kept > 0 && dropped == 0, "{kept} reads of deleted rows, and {dropped} if old hints are dropped");
    assert_eq!(reports(&session).map(|ring| ring.lost_acknowledged_writes > 0), [true, false]);
    assert_eq!(told(&session, "said.hints_expired"), [false, true]);
}

#[test]
fn a_node_that_notices_its_own_pause_convicts_only_the_dead() {
    let rings = [
        json!({"gossip": {"interval_ms": 50}}),
        json!({"gossip": {"interval_ms": 50, "pause_guard_ms": 1000}}),
    ];
    let faults = json!([
        {"at_ms": 2000, "for_ms": 4000, "do": {"pause": {"nodes": {"nodes": ["ring-3"]}}}},
        {"at_ms": 3000, "do": {"crash": {"nodes": {"nodes": ["ring-6"]}}}},
    ]);
    let session = runs::pair("gossip_ring", json!({"rate_per_s": 1}), rings, faults, 12_000);
    let [without, with] = [0, 1].map(|at| session.clusters()[at].false_convictions());
    assert!(without > 0 && with == 0, "{without} living nodes are convicted, and {with} with the guard");
    assert_eq!(
        [0, 1].map(|at| session.narration().any(|line| line.cluster == Some(at)
            && tells_with(&line.text, "said.pause_noticed", &[("one", "true")]))),
        [false, true]
    );
    let world = session.clusters()[1].world();
    let paused = world.process(world.find("ring-3").expect("it is there")).as_ring().expect("of the ring");
    assert!(!paused.gossip().believes_alive(5), "it judges again after the wait");
}

#[test]
fn the_defaults_of_each_system_serve_also_after_those_of_another() {
    let systems: Vec<Value> =
        serde_json::from_str(include_str!("../../../../static/systems/ring.json")).expect("a list");
    for (first, second) in systems.iter().flat_map(|first| systems.iter().map(move |second| (first, second)))
    {
        let mut ring = first["defaults"].clone();
        merge(&mut ring, &second["defaults"]);
        let design =
            json!({"parts": {"users": {"users": {}}, "db": {"ring": ring}}, "wires": [["users", "db"]]});
        for cluster in [json!({"gossip_ring": ring}), json!({"design": design})] {
            let scenario = runs::scenario(&in_two_regions(cluster, json!([])));
            if first == second {
                assert_eq!(failed_before(&runs::run(scenario).clusters()[0], 4_000), 0, "{}", first["name"]);
            }
        }
    }
}
