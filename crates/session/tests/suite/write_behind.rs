//! Tests a write-behind cache: it is fast without faults, and a crash loses the writes that it has not
//! flushed.

use faultline_cluster::run::ClusterRun;
use faultline_scenario::parse;
use faultline_session::Session;
use faultline_test_runs::story::{tells_with, template};
use faultline_test_runs::{merge, run, scenario};
use serde_json::{Value, json};

/// Returns a design with a service, a cache and a database. `caching` is the write policy, and `cache` has
/// the cache's settings.
fn design(caching: &str, cache: Value) -> Value {
    let mut wires =
        json!([["people", "app"], {"from": "app", "to": "memory", "cache": caching}, ["app", "db"]]);
    if caching == "write_behind" {
        wires.as_array_mut().expect("a list").push(json!(["memory", "db"]));
    }
    let parts = json!({
        "people": {"users": {}}, "app": {"service": {}}, "memory": {"cache": cache}, "db": {"database": {}}
    });
    json!({"design": {"name": caching, "parts": parts, "wires": wires}})
}

/// Runs designs side by side for ten seconds, with half of all operations writing.
fn session(workload: Value, designs: &[Value], faults: Value) -> Session {
    let mut all = json!({"rate_per_s": 200, "reads": 0.5, "keys": 500});
    merge(&mut all, &workload);
    run(scenario(&json!({
        "version": 1, "name": "behind", "title": "Behind", "duration_ms": 10_000, "workload": all, "faults": faults,
        "clusters": designs
    })))
}

/// Returns the number of writes that the cache has accepted, and the number of rows that it has flushed.
fn taken_and_written(run: &ClusterRun) -> (u64, u64) {
    let mut caches = run.world().node_ids().filter_map(|node| run.world().process(node).as_cache()?.behind());
    caches.next().expect("a cache that writes behind").taken_and_written()
}

fn rows_in_cache(run: &ClusterRun) -> usize {
    let caches = run.world().node_ids().filter_map(|node| run.world().process(node).as_cache()?.behind());
    caches.map(|cache| cache.len()).sum()
}

#[test]
fn while_all_is_well_nothing_is_lost_or_old_and_writers_wait_less_than_with_a_cache_written_through() {
    let designs =
        [design("write_through", json!({})), design("write_behind", json!({"write_delay_ms": 500}))];
    let session = session(json!({}), &designs, json!([]));
    let [through, behind] = session.clusters() else { panic!("two designs") };
    assert_eq!(behind.recorder().causes(), []);
    assert_eq!(behind.lost_acknowledged_writes(), 0);
    assert_eq!(behind.recorder().counts.stale_reads, 0, "a row that waits for the store is not old");
    let broken = behind.recorder().sessions.broken;
    assert_eq!(broken, Default::default(), "versions of the cache and of the store are told apart");
    let median = |run: &ClusterRun| run.recorder().writes.quantile_ms(0.5).expect("there were writes");
    assert!(2.0 * median(behind) < median(through), "{} ms, {} ms", median(behind), median(through));
    let ledger = behind.balance().expect("a ledger");
    let written = (0..500).filter(|key| behind.recorder().acknowledged().newest(*key).is_some()).count();
    let stores = || behind.world().node_ids().filter_map(|node| behind.world().process(node).as_mysql());
    let stored = (0..500).filter(|key| stores().any(|server| server.row(*key).content.value != 0)).count();
    assert_eq!((ledger.kept, ledger.lost), (stored as u64, 0), "the last write of every stored row is kept");
    assert!(ledger.waiting >= (written - stored) as u64 && written > stored, "the others wait: {ledger:?}");
}

#[test]
fn whatever_is_written_arrives_in_the_store() {
    let quiet = json!([{"at_ms": 6_000, "do": {"load_spike": {"factor": 0.0}}}]);
    for store in ["database", "ring"] {
        let mut design = design("write_behind", json!({"nodes": 2, "write_delay_ms": 1_000}));
        design["design"]["parts"]["db"] = json!({store: {}});
        let session = session(json!({}), &[design], quiet.clone());
        let run = &session.clusters()[0];
        assert_eq!(rows_in_cache(run), 0, "{store}: nobody has written for four seconds");
        let lost = run.lost_acknowledged_writes();
        let ledger = run.ledger().expect("a ledger");
        let written = (0..500).filter(|key| run.recorder().acknowledged().newest(*key).is_some()).count();
        assert_eq!((ledger.kept, lost), (written as u64, 0), "{store}");
    }
}

#[test]
fn a_crash_of_the_cache_loses_acknowledged_writes_and_the_report_says_so() {
    let crash = json!([{"at_ms": 5_000, "for_ms": 1_000, "do": {"crash": {"nodes": {"parts": ["memory"]}}}}]);
    // Every row is written once at most: what is lost is what waited.
    let workload = json!({"keys": 100_000, "zipf_theta": 0.0, "reads": 0.0, "rate_per_s": 100});
    let designs =
        [design("write_through", json!({})), design("write_behind", json!({"write_delay_ms": 2_000}))];
    let session = session(workload, &designs, crash);
    let [through, behind] = session.clusters() else { panic!("two designs") };
    assert_eq!(through.lost_acknowledged_writes(), 0, "the store had them first");
    let lost = behind.lost_acknowledged_writes();
    assert!((150..250).contains(&lost), "two seconds at 100 writes a second had not been written: {lost}");
    assert_eq!(behind.ledger().expect("a ledger").lost.replicas, lost);
    let ledger = behind.balance().expect("a ledger");
    assert_eq!(
        ledger.acknowledged,
        ledger.kept + ledger.overwritten + ledger.waiting + lost,
        "none of them counts as kept"
    );
    assert!(ledger.waiting.abs_diff(rows_in_cache(behind) as u64) < 10, "{ledger:?}");
    assert!(ledger.overwritten < 10, "{ledger:?}");
    let told: Vec<&str> = session.narration().map(|line| line.text.as_str()).collect();
    assert!(
        told.iter().any(|line| tells_with(
            line,
            "said.lost",
            &[("why", template("loss.crash")), ("writes", "many")]
        )),
        "{told:?}"
    );
}

#[test]
fn two_crashes_lose_what_waited_at_each_and_rows_that_are_written_again_stay_lost() {
    let crash = |at_ms: u32| json!({"at_ms": at_ms, "for_ms": 500, "do": {"crash": {"nodes": {"parts": ["memory"]}}}});
    let lost = |faults: Value| {
        let design = design("write_behind", json!({"write_delay_ms": 1_000}));
        session(json!({"keys": 200}), &[design], faults).clusters()[0].lost_acknowledged_writes()
    };
    let (first, second) = (lost(json!([crash(3_000)])), lost(json!([crash(7_000)])));
    let both = lost(json!([crash(3_000), crash(7_000)]));
    assert!(first > 30 && second > 30, "{first}, {second}");
    assert!(both.abs_diff(first + second) < 20, "{both} in place of {first} and {second}");
}

#[test]
fn several_writes_to_one_row_become_one() {
    let design = design("write_behind", json!({"write_delay_ms": 1_000}));
    let session = session(json!({"keys": 5, "reads": 0.0}), &[design], json!([]));
    let (taken, written) = taken_and_written(&session.clusters()[0]);
    assert!(taken > 1_800, "{taken} writes");
    assert!((25..=50).contains(&written), "each of 5 rows once a second, not {written} times");
}

#[test]
fn without_room_for_more_rows_writers_wait_for_the_store() {
    let slow = json!({"write_service": {"constant_ms": 20}});
    let waits = |rows: u32| {
        let mut design = design("write_behind", json!({"write_delay_ms": 60_000, "write_rows_max": rows}));
        design["design"]["parts"]["db"]["database"] = slow.clone();
        let workload = json!({"keys": 100_000, "zipf_theta": 0.0, "reads": 0.0, "rate_per_s": 100});
        let session = session(workload, &[design], json!([]));
        let run = &session.clusters()[0];
        assert!(rows_in_cache(run) <= rows as usize, "{} rows", rows_in_cache(run));
        assert_eq!(run.recorder().causes(), []);
        (run.recorder().writes.quantile_ms(0.99).expect("there were writes"), taken_and_written(run).1)
    };
    let ((roomy, none), (full, written)) = (waits(10_000), waits(50));
    assert_eq!(none, 0, "nothing is due within a minute");
    assert!(written > 800, "{written} rows made room");
    assert!(roomy < 5.0 && full > 15.0, "{roomy} ms with room, {full} ms without");
}

#[test]
fn a_store_that_does_not_answer_gets_its_rows_when_it_does() {
    let crash = json!([
        {"at_ms": 2_000, "for_ms": 2_000, "do": {"crash": {"nodes": {"parts": ["db"]}}}},
        {"at_ms": 5_000, "do": {"load_spike": {"factor": 0.0}}}
    ]);
    let design = design("write_behind", json!({"write_delay_ms": 200, "write_retry_ms": 300}));
    let session = session(json!({"reads": 0.0}), &[design], crash);
    let run = &session.clusters()[0];
    assert_eq!(run.recorder().causes(), [], "writers do not notice");
    assert_eq!((rows_in_cache(run), run.lost_acknowledged_writes()), (0, 0));
}

#[test]
fn a_cache_that_cannot_write_behind_is_refused_with_what_would_be_right() {
    let refusal = |caching: &str, wires: &[Value], workload: Value| {
        let mut cluster = design(caching, json!({}));
        cluster["design"]["parts"]["other"] = json!({"service": {}});
        cluster["design"]["parts"]["ring"] = json!({"ring": {}});
        let all = cluster["design"]["wires"].as_array_mut().expect("a list");
        all.retain(|wire| *wire != json!(["memory", "db"]));
        all.extend(wires.iter().cloned());
        all.push(json!(["other", "ring"]));
        let mut rate = json!({"rate_per_s": 1});
        merge(&mut rate, &workload);
        let text = json!({
            "version": 1, "name": "behind", "title": "Behind", "duration_ms": 1_000, "workload": rate, "clusters": [cluster]
        });
        parse(&text.to_string()).expect_err("it cannot be").to_string()
    };
    let behind = json!(["memory", "db"]);
    for (caching, wires, workload, wanted) in [
        (
            "write_behind",
            vec![],
            json!({}),
            "parts.memory: has no store to write behind to: draw a wire from it to a store",
        ),
        ("write_behind", vec![behind.clone(), json!(["memory", "ring"])], json!({}), "it can have one store"),
        ("aside", vec![behind.clone()], json!({}), "app wants something else of it"),
        (
            "write_behind",
            vec![behind.clone(), json!(["other", "db"])],
            json!({}),
            "other writes to db without it",
        ),
        ("write_behind", vec![behind.clone()], json!({"counts": true}), "a cache only knows the last write"),
        (
            "write_behind",
            vec![behind.clone()],
            json!({"data": {"photos": {}, "others": {}}}),
            "only where all rows are of one kind",
        ),
        (
            "aside",
            vec![json!(["memory", "other"])],
            json!({}),
            "a cache calls only the store whose rows it keeps",
        ),
    ] {
        let found = refusal(caching, &wires, workload);
        assert!(found.contains(wanted), "{found}\nlacks: {wanted}");
    }
}

#[test]
fn a_wire_from_the_cache_to_the_store_is_enough_to_write_behind() {
    let mut plain = design("write_behind", json!({}));
    plain["design"]["name"] = json!("Nothing said");
    plain["design"]["wires"][1] = json!(["app", "memory"]);
    let session = session(json!({}), &[plain, design("write_behind", json!({}))], json!([]));
    let [plain, said] = session.clusters() else { panic!("two designs") };
    assert_eq!(plain.trace_hash(), said.trace_hash());
}
