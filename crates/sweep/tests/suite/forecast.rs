//! Checks that a design scaled as its forecast advises can handle ten times the load.

use faultline_measure::forecast::Forecast;
use faultline_measure::load::Resource;
use faultline_scenario::design::draw;
use faultline_session::{Session, bill};
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};

fn file(cluster: Value, workload: Value) -> Value {
    json!({"version": 1, "name": "one", "title": "One", "duration_ms": 4_000, "workload": workload, "clusters": [cluster]})
}

fn forecast(file: &Value) -> (Forecast, Session) {
    let session = run(scenario(file));
    (session.clusters()[0].forecast(session.now()), session)
}

fn answered(session: &Session) -> f64 {
    let counts = session.clusters()[0].recorder().counts;
    counts.ok as f64 / counts.invoked as f64
}

/// Asserts that ten times the load saturates the original design, and that the forecast design serves it at
/// the forecast price.
fn assert_advice_holds(file: &Value) {
    let ten = forecast(file).0.at.remove(0);
    assert!(ten.obstacles.is_empty(), "machines will do: {ten:?}");
    let mut drawn = scenario(file);
    draw(&mut drawn);
    drawn.workload.rate_per_s *= 10.0;
    let mut grown = serde_json::to_value(drawn).expect("JSON");
    let unchanged = forecast(&grown).0.first.expect("there are machines");
    assert!(unchanged.is_full, "the advice is needed: {unchanged:?}");
    for change in &ten.changes {
        let part =
            grown["clusters"][0]["design"]["parts"][&change.part].as_object_mut().expect("the part is there");
        part.values_mut().for_each(|section| section[change.setting] = json!(change.to));
    }
    let (after, session) = forecast(&grown);
    let first = after.first.expect("there are machines");
    assert!(!first.is_full && first.share > 0.4, "neither full nor idle: {first:?} after {:?}", ten.changes);
    assert!(answered(&session) > 0.99, "{} are answered after {:?}", answered(&session), ten.changes);
    let machines: u32 = after.roles.iter().map(|role| role.machines).sum();
    assert_eq!(u64::from(machines), ten.machines, "machines that were forecast");
    let usd = session.clusters()[0].summary(session.now()).cost.usd_per_month;
    assert!(
        (usd / ten.usd_per_month - 1.0).abs() < 0.15,
        "it costs {usd}, and {} were forecast",
        ten.usd_per_month
    );
}

fn even(rate_per_s: u32, reads: f64) -> Value {
    json!({"rate_per_s": rate_per_s, "reads": reads, "keys": 5_000, "zipf_theta": 0, "clients": 48})
}

#[test]
fn idle_replicas_are_no_capacity() {
    let sql = json!({"hash_shards": 2, "replicas": 5, "query_proxies": 4, "cache": {"entries": 0}});
    assert_advice_holds(&file(json!({"sharded_sql": sql}), even(2_400, 0.9)));
}

#[test]
fn a_ring_grows_for_its_busiest_node() {
    assert_advice_holds(&file(
        json!({"gossip_ring": {"nodes": 4, "read_service": {"constant_ms": 1.0}}}),
        even(600, 0.8),
    ));
}

#[test]
fn a_counting_service_gets_partitions_with_its_workers() {
    let service = json!({"log": {"partitions": 4}, "workers": {"nodes": 2, "service": {"constant_ms": 2.0}}});
    let workload = json!({"rate_per_s": 400, "reads": 0.0, "keys": 500, "zipf_theta": 0});
    let mut file = file(json!({"sharded_sql": {"service": service}}), workload);
    // Workers get their partitions after a second.
    file["duration_ms"] = json!(12_000);
    assert_advice_holds(&file);
}

fn drawn(app: Value, db: Value) -> Value {
    json!({"design": {"name": "Mine", "wires": [["people", "app"], ["app", "db"]],
        "parts": {"people": {"users": {}}, "app": {"service": app}, "db": {"database": db}}}})
}

#[test]
fn every_part_of_a_drawn_design_grows() {
    let design =
        drawn(json!({"service": {"constant_ms": 1.0}}), json!({"read_service": {"constant_ms": 1.0}}));
    assert_advice_holds(&file(design, even(400, 0.9)));
}

#[test]
fn whatever_is_full_now_is_named_before_the_places_where_requests_wait_for_it() {
    let sql = |settings: Value| json!({"sharded_sql": settings});
    let one_row = json!({"rate_per_s": 1_500, "reads": 0, "keys": 1});
    let slow = json!({"constant_ms": 5.0});
    let mut narrow = file(sql(json!({})), even(1_000, 0.5));
    narrow["network"] = json!({"bandwidth_mbit_per_s": 0.5});
    let workers = json!({"service": {"workers": {"service": {"constant_ms": 1.0}}}});
    for (resource, file) in [
        (Resource::RowLock, file(sql(json!({})), one_row.clone())),
        (Resource::Cores, file(sql(json!({"read_service": slow})), even(3_000, 1.0))),
        (Resource::Appliers, file(sql(json!({"apply_service": slow})), even(800, 0.0))),
        (Resource::Pool, file(sql(json!({"pool_size": 1, "pool_queue": 100})), even(3_000, 0.0))),
        (
            Resource::Queue,
            file(
                drawn(json!({}), json!({"mysql_machine": {"queue_limit": 1}, "read_service": slow})),
                even(250, 1.0),
            ),
        ),
        (Resource::LogPartition, file(sql(workers), one_row)),
        (Resource::Network, narrow),
    ] {
        let (forecast, session) = forecast(&file);
        let first = forecast.first.expect("there are machines");
        assert!(first.is_full && first.resource == resource, "{resource:?} is full, and named is {first:?}");
        let note = &bill::tables(&session, &session.clusters()[0])[1].note;
        assert!(note.starts_with(&format!("{} is full now", first.node)), "{note}");
    }
}

#[test]
fn a_hot_row_is_said_to_be_beyond_machines_and_is() {
    let hot = |shards: u32, rate_per_s: u32| {
        file(
            json!({"sharded_sql": {"hash_shards": shards}}),
            json!({"rate_per_s": rate_per_s, "reads": 0, "keys": 10}),
        )
    };
    let (now, session) = forecast(&hot(2, 400));
    assert!(answered(&session) > 0.99, "all is well now");
    assert!(now.at[0].obstacles[0].contains("locked all the time"), "{:?}", now.at[0]);
    assert!(answered(&forecast(&hot(16, 4_000)).1) < 0.95, "eight times the shards do not help");
}

#[test]
fn a_hot_key_behind_a_log_is_said_to_be_beyond_partitions() {
    let obstacles = |workload: Value| {
        let design = json!({"design": {"name": "Mine",
            "wires": [["people", "app"], ["app", "log"], ["app", "db"], ["work", "log"], ["work", "db"]],
            "parts": {"people": {"users": {}}, "app": {"service": {}}, "log": {"event_log": {}},
                "work": {"workers": {}}, "db": {"database": {}}}}});
        forecast(&file(design, workload)).0.at[0].obstacles.join(" ")
    };
    let hot = obstacles(json!({"rate_per_s": 150, "reads": 0, "keys": 1}));
    assert!(hot.contains("one key fills its partition"), "{hot}");
    assert_eq!(obstacles(even(150, 0.0)), "", "many keys spread over more partitions");
}

#[test]
fn the_second_after_recorded_traffic_is_no_spare_time() {
    let lines: String = (0..1_000).map(|line| format!("{},get,k{line},1\n", 2 * line)).collect();
    let recording = faultline_workload::recorded::parse(&lines, 1.0).expect("CSV");
    let file =
        file(json!({"sharded_sql": {"hash_shards": 1, "read_service": {"constant_ms": 3.8}}}), even(1, 1.0));
    let mut session =
        Session::open(scenario(&file), None, Vec::new(), Some(recording.into())).expect("valid");
    session.run_until(session.end());
    let forecast = session.clusters()[0].forecast(session.now());
    let first = forecast.first.expect("there are machines");
    assert!((first.share - 0.95).abs() < 0.01, "500 reads of 3.8 ms a second on two cores: {first:?}");
    let shards: Vec<u64> = forecast.sooner.iter().map(|step| step.changes[0].to).collect();
    assert_eq!(shards, [2, 5], "for this load, and three times that");
}

#[test]
fn a_design_whose_replica_falls_behind_keeps_no_target() {
    for (appliers, misses) in [(1, 1), (4, 0)] {
        let sql = json!({"hash_shards": 1, "appliers": appliers, "apply_service": {"constant_ms": 4}});
        let measured = faultline_session::measured::measure(
            scenario(&file(json!({"sharded_sql": sql}), even(300, 0.0))),
            1,
            0,
        );
        let missed = faultline_judge::sizing::Target::default().misses(&measured.expect("valid"));
        assert_eq!(missed.len(), misses, "with {appliers} appliers: {missed:?}");
    }
}
