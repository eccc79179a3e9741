//! Every operation ends, whichever participant fails in whichever phase, and the store works afterwards.

use crate::resharding::every_row_once;
use crate::stores::{drawn, report};
use faultline_cluster::run::ClusterRun;
use faultline_engine::SimDuration;
use faultline_session::Session;
use faultline_test_runs::{self as runs, story::tells};
use serde_json::{Value, json};

const BEGIN_MS: f64 = 16_000.0;
/// A fault that a failure detector notices, and one that outlasts everybody's patience.
const DURATIONS_MS: [f64; 2] = [14_000.0, 75_000.0];
/// The time from the end of a fault to the further operation, and from that to the end of the run.
const SETTLE_MS: f64 = 25_000.0;

/// One or two operations in a row, and a further one that must succeed after any outcome of these.
struct Plan {
    store: Value,
    faults: Vec<Value>,
    participants: &'static [&'static str],
    further: Value,
}

fn at(ms: f64, fault: Value) -> Value {
    json!({"at_ms": ms, "do": fault})
}

fn plans() -> Vec<Plan> {
    let in_a_row =
        |operations: &[&Value]| Vec::from_iter(operations.iter().map(|one| at(BEGIN_MS, (*one).clone())));
    let ring = |faults: Vec<Value>| Plan {
        store: json!({"ring": {"nodes": 5, "spares": 3, "r": 2, "w": 2, "stream_mbit_per_s": 0.1}}),
        faults,
        participants: &["ring-1", "ring-2", "ring-3", "ring-4", "ring-6"],
        further: json!({"join": {"node": "db-ring-8"}}),
    };
    let (join, leave) = (json!({"join": {"node": "db-ring-6"}}), json!({"leave": {"node": "db-ring-1"}}));
    let replace = json!({"replace": {"node": "db-ring-5", "by": "db-ring-6"}});
    let dead = at(1_000.0, json!({"crash": {"nodes": {"nodes": ["db-ring-5"]}}}));
    let database = |faults: Vec<Value>| Plan {
        store: json!({"database": {
            "shards": [{"from": "A", "to": "M"}, {"from": "N", "to": "Z"}], "spare_shards": 2, "query_proxies": 1,
            "config_nodes": 3, "replicas": 2, "replication": {"semi_synchronous": {"replicas": 1}},
            "failover": {"fencing": "semi_sync"}, "resharding": {"chunk_rows": 10, "chunk_every_ms": 100},
        }}),
        faults,
        participants: &[
            "config-1",
            "config-2",
            "mysql-1-1",
            "mysql-1-2",
            "mysql-2-1",
            "mysql-3-1",
            "query-proxy-1",
        ],
        further: json!({"split": {"shard": 1, "at": "C"}}),
    };
    let (split, merge) =
        (json!({"split": {"shard": 1, "at": "G"}}), json!({"merge": {"shard": 2, "into": 1}}));
    let switchover = json!({"switchover": {"shard": 1}});
    vec![
        ring(in_a_row(&[&join])),
        ring(in_a_row(&[&leave])),
        ring([vec![dead], in_a_row(&[&replace])].concat()),
        ring(in_a_row(&[&join, &leave])),
        ring(in_a_row(&[&join, &json!({"leave": {"node": "db-ring-6"}})])),
        database(in_a_row(&[&split])),
        database(in_a_row(&[&merge])),
        database(in_a_row(&[&merge, &split])),
        database(in_a_row(&[&switchover, &split])),
        Plan { further: switchover.clone(), ..database(in_a_row(&[&switchover])) },
        Plan {
            store: json!({"database": {"replication": "raft", "replicas": 2}}),
            faults: in_a_row(&[&switchover]),
            participants: &["mysql-1-1", "mysql-1-2", "mysql-1-3"],
            further: switchover,
        },
    ]
}

fn scenario(store: &Value, faults: &[Value], duration_ms: f64) -> Value {
    drawn(
        json!({"people": {"users": {}}, "db": store}),
        json!([["people", "db"]]),
        json!({"duration_ms": duration_ms, "faults": faults, "workload": {"clients": 3, "rate_per_s": 15, "keys": 150}}),
    )
}

fn run(scenario: &Value) -> Session {
    runs::run(runs::scenario(scenario))
}

/// Returns a time in each phase of a plan's operations, which must all succeed without a fault.
fn phases(plan: &Plan) -> Vec<f64> {
    let session = run(&scenario(&plan.store, &plan.faults, BEGIN_MS + 40_000.0));
    let operations = || session.clusters()[0].operations();
    assert!(operations().all(|one| one.ended.is_some() && one.failure.is_none()), "{:?}", plan.faults);
    let ended = operations().filter_map(|one| one.ended).max().expect("an operation").as_ms_f64();
    let told =
        session.narration().map(|line| line.at_ns as f64 / 1e6).filter(|ms| (BEGIN_MS..=ended).contains(ms));
    let mut times: Vec<f64> =
        told.flat_map(|ms| [ms - 0.5, ms + 0.01]).chain([BEGIN_MS.midpoint(ended)]).collect();
    times.sort_by(f64::total_cmp);
    times.dedup();
    times
}

/// Checks that the running nodes agree on the ring, and that enough replicas have each acknowledged write.
fn every_range_has_its_owners(run: &ClusterRun, least: usize) -> Result<(), String> {
    let world = run.world();
    let nodes: Vec<_> =
        world.node_ids().filter_map(|node| Some((node, world.process(node).as_ring()?))).collect();
    let newest = run.membership_of(run.part_of(nodes[0].0)).expect("a ring");
    let mut up = nodes.iter().filter(|(id, _)| !world.body(*id).is_down());
    if newest.change.is_some() || up.any(|(_, node)| node.view().number != newest.number) {
        return Err("the ring has not settled".to_string());
    }
    let keys = &run.blueprint().traffic.keys;
    for key in run.recorder().acknowledged().written_keys() {
        let written = run.recorder().acknowledged().newest(key).expect("it was written");
        let replicas = newest.ring().replicas(keys.token(key));
        let has = |node: &&u16| !written.is_newer_than(&nodes[usize::from(**node)].1.cell(key).content);
        if replicas.len() != 3 || replicas.iter().filter(has).count() < least {
            return Err(format!("too few of the replicas {replicas:?} have key {key}"));
        }
    }
    Ok(())
}

fn check(plan: &Plan, fault: Value, (at_ms, for_ms): (f64, f64)) -> Result<(), String> {
    let further_ms = at_ms + for_ms + SETTLE_MS;
    let mut faults = plan.faults.clone();
    faults.extend([
        json!({"at_ms": at_ms, "for_ms": for_ms, "do": fault}),
        at(further_ms, plan.further.clone()),
    ]);
    // A node whose replacement has failed stays a member, so it has to return.
    let is_replacement = faults[0]["do"]["crash"].is_object();
    if is_replacement {
        faults[0]["for_ms"] = json!(at_ms + for_ms + SETTLE_MS / 2.0);
    }
    let file = scenario(&plan.store, &faults, further_ms + SETTLE_MS);
    let session = run(&file);
    let run = &session.clusters()[0];
    let problem = if run.operations().any(|one| one.ended.is_none()) {
        Err("an operation has not ended".to_string())
    } else if let Some(failure) = &run.operations().last().expect("the further one").failure {
        Err(format!("the further operation fails: {failure:?}"))
    } else if run.lost_acknowledged_writes() > 0 {
        Err("writes are lost".to_string())
    } else if run.has_failed_within(0, SimDuration::from_ms(5_000)) {
        Err("requests still fail".to_string())
    } else if plan.store["ring"].is_null() {
        if plan.store["database"]["config_nodes"].is_null() { Ok(()) } else { every_row_once(run) }
    } else if run.recorder().counts.stale_reads > 0 && !is_replacement {
        Err("a quorum read is stale".to_string())
    } else {
        // A replacement makes do with the replicas that are alive.
        every_range_has_its_owners(run, if is_replacement { 1 } else { 2 })
    };
    problem.map_err(|problem| format!("{problem}: {file}"))
}

#[test]
fn operations_end_under_a_fault_of_each_participant_in_each_phase() {
    // The quick tests take a sample. Its step is prime, so that it reaches every value of each dimension.
    let step = if std::env::var_os("FAULTLINE_LONG").is_some() { 1 } else { 31 };
    let (mut problems, mut count) = (Vec::new(), 0);
    for plan in plans() {
        let times: Vec<(f64, f64)> =
            phases(&plan).into_iter().flat_map(|ms| DURATIONS_MS.map(|for_ms| (ms, for_ms))).collect();
        for (node, time) in
            plan.participants.iter().flat_map(|node| times.iter().map(move |time| (node, *time)))
        {
            let nodes = json!({"nodes": [format!("db-{node}")]});
            let cut = json!({"partition": {"groups": [nodes, {"all": true}]}});
            for fault in [json!({"crash": {"nodes": nodes}}), json!({"kill": {"nodes": nodes}}), cut] {
                count += 1;
                problems.extend((count % step == 0).then(|| check(&plan, fault, time).err()).flatten());
            }
        }
    }
    assert!(count > 2_000, "only {count} cases");
    assert!(problems.is_empty(), "{} cases fail:\n{}", problems.len(), problems.join("\n"));
}

fn operations(session: &Session) -> Value {
    report(session)["clusters"][0]["parts"]["db"]["operations"].clone()
}

fn down(kind: &str, nodes: &[&str]) -> Value {
    json!({kind: {"nodes": {"nodes": Vec::from_iter(nodes.iter().map(|node| format!("db-{node}")))}}})
}

#[test]
fn two_dead_replicas_of_a_range_are_replaced_from_the_living_one() {
    let ring = json!({"ring": {"nodes": 3, "spares": 2, "r": 2, "w": 2}});
    let replace = |dead: u32, by: u32| json!({"replace": {"node": format!("db-ring-{dead}"), "by": format!("db-ring-{by}")}});
    let faults =
        [at(2e3, down("crash", &["ring-1", "ring-2"])), at(20e3, replace(1, 4)), at(30e3, replace(2, 5))];
    let session = run(&scenario(&ring, &faults, 70e3));
    let states = [0, 1].map(|index| operations(&session)[index]["state"].clone());
    assert_eq!(states, ["succeeded", "succeeded"], "{}", operations(&session));
    assert!(!session.clusters()[0].has_failed_within(0, SimDuration::from_ms(15_000)));
}

#[test]
fn a_node_that_dies_while_joining_is_forgotten() {
    let ring = json!({"ring": {"nodes": 3, "spares": 2, "r": 2, "w": 2, "stream_mbit_per_s": 0.002}});
    let join = |node: &str| json!({"join": {"node": node}});
    let faults =
        [at(10e3, join("db-ring-4")), at(14e3, down("kill", &["ring-4"])), at(30e3, join("db-ring-5"))];
    let session = run(&scenario(&ring, &faults, 300e3));
    let (dead, later) = (&operations(&session)[0], &operations(&session)[1]);
    assert_eq!(
        (&dead["state"], &dead["reason"]),
        (&json!("failed"), &json!("db-ring-4 did not answer in time"))
    );
    assert_eq!(later["state"], "succeeded");
    assert!(session.narration().any(|line| line.text.contains("until **db-ring-4** has finished")));
}

#[test]
fn a_leave_says_that_it_waits_for_its_dead_receiver_and_then_fails() {
    let ring = json!({"ring": {"nodes": 4, "r": 2, "w": 2}});
    let faults = [at(2e3, down("kill", &["ring-3"])), at(20e3, json!({"leave": {"node": "db-ring-1"}}))];
    let waiting = operations(&run(&scenario(&ring, &faults, 30e3)));
    assert_eq!((&waiting[0]["state"], &waiting[0]["waits_for"]), (&json!("waiting"), &json!(["db-ring-3"])));
    let session = run(&scenario(&ring, &faults, 60e3));
    assert_eq!(operations(&session)[0]["reason"], "db-ring-3 did not answer in time");
    for key in ["said.operation.waits", "said.operation.failed"] {
        assert_eq!(session.narration().filter(|line| tells(&line.text, key)).count(), 1, "{key}");
    }
}

#[test]
fn a_node_that_has_left_serves_no_client() {
    let session = run(&scenario(
        &json!({"ring": {"nodes": 4}}),
        &[at(2e3, json!({"leave": {"node": "db-ring-1"}}))],
        60e3,
    ));
    let run = &session.clusters()[0];
    let left = run.blueprint().directory.find("db-ring-1").expect("a node");
    let last = run
        .history()
        .filter(|done| done.endpoint == left && done.outcome.is_ok())
        .map(|done| done.invoked)
        .max();
    let ended = run.operations().find_map(|leave| leave.ended).expect("it has left");
    assert!(last.expect("it served before") < ended + SimDuration::from_ms(30_000));
    assert_eq!(run.recorder().counts.errors(), 0);
}

#[test]
fn a_buffer_holds_the_writes_of_a_cut_over() {
    let failures = |buffering: Value| {
        let database = json!({"database": {
            "shards": [{"from": "A", "to": "Z"}], "spare_shards": 1, "query_proxies": 1, "shard_proxies": 1, "config_nodes": 3,
            "proxy_timeout_ms": 30000, "resharding": {"write_pause_ms_max": 30000}, "buffering": buffering,
        }});
        let slow = json!({"at_ms": 1000, "for_ms": 6500, "do": {"slow_disk": {"nodes": {"nodes": ["db-mysql-2-1"]}, "factor": 300}}});
        let mut file = scenario(&database, &[slow, at(5e3, json!({"split": {"shard": 1, "at": "N"}}))], 12e3);
        runs::merge(&mut file["workload"], &json!({"rate_per_s": 200, "keys": 2000, "timeout_ms": 10000}));
        let session = run(&file);
        assert_eq!(operations(&session)[0]["state"], "succeeded");
        session.clusters()[0].recorder().counts.errors()
    };
    assert!(failures(Value::Null) > 10);
    assert_eq!(failures(json!({"size": 50000})), 0);
}

#[test]
fn an_impossible_operation_says_why() {
    let (ring, database) = (
        json!({"ring": {"spares": 1}}),
        json!({"database": {"shards": [{"from": "A", "to": "M"}, {"from": "N", "to": "Z"}], "query_proxies": 1, "config_nodes": 1}}),
    );
    for (store, fault, reason) in [
        (&ring, json!({"join": {"node": "db-ring-1"}}), "already part"),
        (&ring, json!({"leave": {"node": "db-ring-1"}}), "fewer nodes than replicas"),
        (&ring, json!({"leave": {"node": "db-ring-4"}}), "db-ring-4 is not part"),
        (
            &ring,
            json!({"replace": {"node": "db-ring-1", "by": "db-ring-4"}}),
            "db-ring-1 is not believed dead",
        ),
        (&database, json!({"split": {"shard": 1, "at": "G"}}), "no spare shard"),
        (&database, json!({"split": {"shard": 1, "at": "T"}}), "split point"),
        (&database, json!({"merge": {"shard": 1, "into": 3}}), "no such shard"),
        (&database, json!({"switchover": {"shard": 1}}), "no healthy replica"),
        (&database, json!({"switchover": {"shard": 3}}), "no such shard"),
    ] {
        let session = run(&scenario(store, &[at(2e3, fault.clone())], 3e3));
        let said = operations(&session)[0]["reason"].as_str().map(String::from).unwrap_or_default();
        assert!(said.contains(reason), "{fault}: {said}");
        assert!(session.narration().any(|line| line.text.replace("**", "").contains(&said)), "{fault}");
    }
}

#[test]
fn a_join_whose_stream_is_cut_fails_and_one_that_is_slow_does_not_wait() {
    let ring = json!({"ring": {"nodes": 4, "spares": 2, "r": 2, "w": 2, "stream_mbit_per_s": 0.002}});
    let join = at(20e3, json!({"join": {"node": "db-ring-5"}}));
    let slow = run(&scenario(&ring, std::slice::from_ref(&join), 300e3));
    assert_eq!(operations(&slow)[0]["state"], "succeeded");
    assert!(!slow.narration().any(|line| tells(&line.text, "said.operation.waits")));

    let others = json!({"nodes": ["db-ring-1", "db-ring-2", "db-ring-3", "db-ring-4"]});
    let cut = at(24e3, json!({"partition": {"groups": [{"nodes": ["db-ring-5"]}, others]}}));
    // Gossip still reaches the joining node through the other spare.
    let session = run(&scenario(&ring, &[join, cut], 300e3));
    assert_eq!(operations(&session)[0]["state"], "failed");
    assert!(report(&session)["faults"][0]["label"].as_str().is_some_and(|label| label.contains("failed")));
    assert_eq!(every_range_has_its_owners(&session.clusters()[0], 2), Ok(()));
}

#[test]
fn a_leave_that_is_cancelled_while_its_node_is_down_stays_cancelled() {
    let ring = json!({"ring": {"nodes": 4, "stream_mbit_per_s": 0.002}});
    let leave = json!({"at_ms": 20e3, "for_ms": 5e3, "do": {"leave": {"node": "db-ring-2"}}});
    let crash = json!({"at_ms": 22e3, "for_ms": 10e3, "do": down("crash", &["ring-2"])});
    let session = run(&scenario(&ring, &[leave, crash], 200e3));
    assert_eq!(operations(&session)[0]["reason"], "it was cancelled");
    assert_eq!(report(&session)["clusters"][0]["ownership"]["nodes"].as_array().map(Vec::len), Some(4));
}

#[test]
fn a_switchover_lasts_until_a_replica_has_taken_over() {
    let database = json!({"database": {"replicas": 1, "config_nodes": 1}});
    let session = run(&scenario(&database, &[at(2e3, json!({"switchover": {"shard": 1}}))], 4e3));
    let end_ms = &report(&session)["faults"][0]["end_ms"];
    assert!(end_ms.as_f64() > Some(2e3) && *end_ms == operations(&session)[0]["end_ms"], "{end_ms}");
    assert!(!session.narration().any(|line| tells(&line.text, "said.lifted")));
}

#[test]
fn rows_that_move_back_to_a_shard_which_misses_the_new_map_are_not_taken_for_lost() {
    let plan = plans()
        .into_iter()
        .find(|plan| plan.faults[0]["do"]["merge"].is_object() && plan.faults.len() == 2)
        .expect("a plan");
    let ended = phases(&plan).into_iter().rev().nth(1).expect("the time just before the end");
    let cut = json!({"partition": {"groups": [{"nodes": ["db-mysql-2-1"]}, {"all": true}]}});
    assert_eq!(check(&plan, cut, (ended, DURATIONS_MS[0])), Ok(()));
}

#[test]
fn a_restarted_consumer_is_a_new_member_and_the_group_waits_for_the_old_one() {
    let parts = json!({
        "people": {"users": {}}, "app": {"service": {}}, "counts": {"database": {}},
        "log": {"event_log": {"partitions": 3, "session_timeout_ms": 20000, "stop_the_world": true}},
        "workers": {"workers": {"task": "add_up", "nodes": 3}},
    });
    let wires = json!([
        ["people", "app"],
        ["app", "log"],
        ["log", "workers"],
        ["workers", "counts"],
        ["app", "counts"]
    ]);
    let restart = at(10e3, json!({"restart": {"nodes": {"nodes": ["workers-worker-2"]}}}));
    let more = json!({"duration_ms": 40000, "workload": {"counts": true, "reads": 0.05, "keys": 40}, "faults": [restart]});
    let session = run(&drawn(parts, wires, more));
    let resumed = session
        .narration()
        .filter(|line| line.at_ns > 10_000_000_000 && line.text.contains("from its checkpoint"));
    let seconds: Vec<u64> = resumed.map(|line| line.at_ns / 1_000_000_000).collect();
    assert!(seconds.len() == 3 && seconds.iter().all(|second| (29..=31).contains(second)), "{seconds:?}");
}
