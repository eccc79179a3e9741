//! Tests of the event log's Kafka behaviour: in-sync replicas, unclean elections, rebalances and evictions.

use faultline_content::presets;
use faultline_engine::SimTime;
use faultline_report::service::ServiceReport;
use faultline_session::Session;
use faultline_test_runs::story::tells;
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};

fn is_told(session: &Session, key: &str) -> bool {
    session.narration().any(|line| tells(&line.text, key))
}

/// Returns each cluster's number of successful writes between two seconds of the run.
fn answered(session: &mut Session, from_s: u64, to_s: u64) -> Vec<u64> {
    let [before, after] = [from_s, to_s].map(|second| {
        session.run_until(SimTime::from_ms(second * 1_000));
        session.clusters().iter().map(|run| run.summary(session.now()).write.count).collect::<Vec<_>>()
    });
    after.iter().zip(before).map(|(after, before)| after - before).collect()
}

#[test]
fn all_copies_are_those_in_sync_and_an_unclean_election_loses_views() {
    let scenario = presets::find("in-sync-replicas").expect("bundled").scenario().expect("valid");
    let mut session = Session::open(scenario, None, Vec::new(), None).expect("valid");
    let mut take_views =
        |from, to| answered(&mut session, from, to).iter().map(|views| *views > 0).collect::<Vec<_>>();
    assert_eq!(take_views(5, 12), [false, false, true, true], "with one copy of two");
    assert_eq!(take_views(16, 20), [false, false, false, true], "with a copy that is not in sync");
    assert_eq!(take_views(24, 26), [true; 4], "with both copies back");
    session.run_until(session.end());
    let lost = |run| ServiceReport::of(run, session.now()).expect("a service").views.missing > 0;
    assert_eq!(
        session.clusters().iter().map(lost).collect::<Vec<_>>(),
        [false, false, false, true],
        "lost views"
    );
    assert!(
        is_told(&session, "said.unclean_leader") && is_told(&session, "said.in_sync"),
        "the story tells it"
    );
}

/// Builds a scenario in which users write through an event log, and workers store the writes.
fn logged(log: Value, faults: Value) -> Value {
    json!({"version": 1, "name": "logged", "title": "Logged", "duration_ms": 20_000, "faults": faults,
        "workload": {"rate_per_s": 100, "reads": 0, "keys": 500, "zipf_theta": 0},
        "clusters": [{"design": {"name": "Mine", "plain_names": true,
            "parts": {"people": {"users": {}}, "app": {"service": {}}, "log": {"event_log": log}, "work": {"workers": {"nodes": 3}}, "db": {"database": {}}},
            "wires": [["people", "app"], ["app", "log"], ["app", "db"], ["work", "log"], ["work", "db"]]}}]})
}

#[test]
fn a_slow_copy_holds_writes_up_until_it_leaves_the_set() {
    let slow =
        json!([{"at_ms": 2_000, "do": {"slow_disk": {"nodes": {"nodes": ["broker-3"]}, "factor": 10_000}}}]);
    for (in_sync, waits) in [(Value::Null, false), (json!({"min_replicas": 2}), true)] {
        let log = json!({"brokers": 3, "replication": 3, "partitions": 1, "in_sync": in_sync});
        let mut session =
            Session::open(scenario(&logged(log, slow.clone())), None, Vec::new(), None).expect("valid");
        assert_eq!(answered(&mut session, 3, 4)[0] == 0, waits, "whether writes wait, with {in_sync}");
        assert!(answered(&mut session, 7, 9)[0] > 150, "writes go on without it, with {in_sync}");
    }
}

#[test]
fn a_worker_that_joins_stops_all_others_only_by_the_classic_protocol() {
    for stop_the_world in [false, true] {
        let late =
            json!([{"at_ms": 0, "for_ms": 5_000, "do": {"crash": {"nodes": {"nodes": ["worker-3"]}}}}]);
        let file = logged(json!({"partitions": 6, "stop_the_world": stop_the_world}), late);
        let mut session = Session::open(scenario(&file), None, Vec::new(), None).expect("valid");
        let held: Vec<usize> = (40..100)
            .map(|tenth| {
                session.run_until(SimTime::from_ms(tenth * 100));
                let world = session.clusters()[0].world();
                world
                    .node_ids()
                    .filter_map(|node| world.process(node).as_consumer())
                    .map(|worker| worker.partitions().count())
                    .sum()
            })
            .collect();
        assert_eq!(
            (held.iter().min(), held.last()),
            (Some(if stop_the_world { &0 } else { &4 }), Some(&6)),
            "partitions at work: {held:?}"
        );
    }
}

#[test]
fn a_stuck_worker_keeps_its_partitions_unless_it_is_evicted() {
    let groups = json!([{"nodes": ["worker-1"]}, {"roles": ["mysql"]}]);
    let cut = json!([{"at_ms": 3_000, "do": {"partition": {"groups": groups}}}]);
    for (interval, is_evicted) in [(Value::Null, false), (json!(2_000), true)] {
        let session =
            run(scenario(&logged(json!({"partitions": 3, "poll_interval_ms": interval}), cut.clone())));
        let (_, log) = session.clusters()[0].logs_now()[0];
        assert_eq!(log.written - log.done < 50, is_evicted, "whether others do its events: {log:?}");
        assert_eq!(is_told(&session, "said.worker_evicted"), is_evicted, "whether that is told");
    }
}

#[test]
fn an_evicted_worker_returns_and_every_view_counts_once() {
    let service = json!({"log": {"partitions": 4, "poll_interval_ms": 1_000, "stop_the_world": true}, "workers": {"nodes": 2, "service": {"constant_ms": 0.5}}});
    let session = run(scenario(
        &json!({"version": 1, "name": "slow", "title": "Slow", "duration_ms": 25_000,
        "workload": {"rate_per_s": 300, "reads": 0, "keys": 50}, "clusters": [{"sharded_sql": {"service": service}}],
        "faults": [{"at_ms": 3_000, "for_ms": 6_000, "do": {"slow_machine": {"nodes": {"nodes": ["worker-1"]}, "factor": 200}}},
            {"at_ms": 15_000, "do": {"load_spike": {"factor": 0}}}]}),
    ));
    assert!(is_told(&session, "said.worker_evicted"), "it is evicted");
    let cluster = &session.clusters()[0];
    let views = ServiceReport::of(cluster, session.now()).expect("a service").views;
    assert_eq!((views.missing, views.counted_twice), (0, 0), "missing, and counted twice");
    let workers = cluster.world().node_ids().filter_map(|node| cluster.world().process(node).as_worker());
    assert_eq!(
        workers.map(|worker| worker.partitions().count()).collect::<Vec<_>>(),
        [2, 2],
        "partitions in the end"
    );
}
