//! Statements under races and faults.

use super::world::{Failure, MEMBERS, Order, Packet, Ring, SPARE, rows_of, set_of};
use faultline_cql::Connection;
use faultline_engine::{Distribution, FaultKind, Purpose, SimDuration, Stream};
use faultline_ring::cell_message::CellMessage;
use faultline_ring::message::RingMessage;
use faultline_ring::ring_status::RingAdmin;
use faultline_ring::settings::{AntiEntropy, HintedHandoff, ReadRepair, RingSettings};
use faultline_ring::storage::StorageSettings;
use faultline_ring::storage::compaction::Strategy;
use faultline_workload::operation::{Cause, Outcome};
use serde_json::json;
use std::rc::Rc;

type Adjust = fn(&mut RingSettings);

const TOKEN_OF_ONE: i64 = -4_069_959_284_402_364_209;
const READ: &str = "SELECT a, b FROM t WHERE id = 1";

fn ring_with_table(seed: u64, adjust: impl FnOnce(&mut RingSettings)) -> (Ring, [u16; 3]) {
    let mut ring = Ring::new(seed, adjust);
    ring.at(0, "CREATE TABLE t (id int PRIMARY KEY, a int, b int)");
    let replicas = ring.replicas(TOKEN_OF_ONE);
    (ring, replicas)
}

fn with_hints(settings: &mut RingSettings) {
    settings.hinted_handoff =
        Some(HintedHandoff { window: SimDuration::from_ms(60_000), rate_per_s: 1e3, expire: true });
}

fn with_anti_entropy(settings: &mut RingSettings) {
    let (interval, key_service) = (SimDuration::from_ms(1_000), Distribution::constant_ms(0.001));
    settings.anti_entropy = Some(AntiEntropy { interval, depth: 6, key_service, job_per_key: None });
}

fn with_small_memtables(settings: &mut RingSettings) {
    let service = Distribution::constant_ms(0.01);
    settings.storage = Some(Rc::new(StorageSettings {
        memtable_bytes: 300,
        commit_log_bytes: 1 << 20,
        false_positives: 0.01,
        cache_blocks: 4,
        disk_bytes_per_s: 1e8,
        compaction: Some(Strategy::SizeTiered {
            min_threshold: 2,
            max_threshold: 32,
            bucket_low: 0.0,
            bucket_high: 1e3,
        }),
        compaction_bytes_per_s: None,
        table_service: service.clone(),
        merge_service: service.clone(),
        replay_service: service,
    }));
}

/// Runs a statement while some nodes are down and believed dead, and brings them back.
fn without(ring: &mut Ring, down: &[u16], coordinator: u16, text: &str) {
    let fault = ring.crash(down);
    ring.wait(3_500);
    ring.at(coordinator, text);
    ring.lift(fault);
    ring.wait(2_000);
}

#[test]
fn writes_of_different_columns_to_different_replicas_merge() {
    let (mut ring, [first, second, third]) = ring_with_table(1, |_| {});
    ring.at(0, "CONSISTENCY ONE");
    without(&mut ring, &[second, third], first, "UPDATE t SET a = 1 WHERE id = 1");
    without(&mut ring, &[first, third], second, "UPDATE t SET b = 2 WHERE id = 1");
    assert_eq!((ring.look(first, READ), ring.look(second, READ)), (json!([[1, null]]), json!([[null, 2]])));
    ring.at(0, "CONSISTENCY ALL");
    assert_eq!(ring.at(third, READ), json!([[1, 2]]));
}

#[test]
fn a_read_is_stale_at_one_and_not_at_quorum() {
    let (mut ring, [first, _, third]) = ring_with_table(2, |_| {});
    ring.at(first, "INSERT INTO t (id, a, b) VALUES (1, 1, 1)");
    without(&mut ring, &[third], first, "DELETE a FROM t WHERE id = 1");
    assert_eq!(ring.at(third, READ), json!([[null, 1]]));
    ring.at(third, "CONSISTENCY ONE");
    assert_eq!(ring.at(third, READ), json!([[1, 1]]));
}

#[test]
fn too_few_replicas_fail_a_write_and_silent_ones_leave_it_unknown() {
    let (mut ring, [first, second, third]) = ring_with_table(3, |_| {});
    ring.crash(&[second, third]);
    let write = "UPDATE t SET a = 1 WHERE id = 1";
    assert_eq!(ring.try_at(first, write), Err(Failure::Ended(Outcome::Unknown(Cause::TimedOut))));
    ring.wait(3_000);
    for text in [write, READ, "SELECT * FROM t", "DELETE FROM t WHERE id = 1 IF EXISTS"] {
        assert_eq!(
            ring.try_at(first, text),
            Err(Failure::Ended(Outcome::Failed(Cause::TooFewReplicas))),
            "{text}"
        );
    }
}

#[test]
fn each_means_of_repair_brings_a_missed_write() {
    let read_repair = |settings: &mut RingSettings| settings.read_repair = ReadRepair::Blocking;
    let means: [(Adjust, bool); 4] =
        [(|_| {}, false), (with_hints, true), (read_repair, true), (with_anti_entropy, true)];
    for (number, (adjust, repairs)) in means.into_iter().enumerate() {
        let (mut ring, [first, _, third]) = ring_with_table(4, adjust);
        without(&mut ring, &[third], first, "UPDATE t SET a = 1, b = 2 WHERE id IN (1, 2, 3, 4, 5, 6)");
        assert_eq!(ring.at(third, "SELECT count(*) FROM t"), json!([[6]]));
        ring.wait(4_000);
        assert_eq!(
            ring.look(third, READ),
            if repairs { json!([[1, 2]]) } else { json!([]) },
            "means {number}"
        );
    }
}

#[test]
fn a_delete_that_a_replica_misses_for_the_grace_period_is_undone() {
    for (grace_ms, expected) in [(1_000, json!([[1, 1]])), (100_000, json!([]))] {
        let (mut ring, [first, _, third]) =
            ring_with_table(5, |settings| settings.gc_grace = SimDuration::from_ms(grace_ms));
        ring.at(first, "INSERT INTO t (id, a, b) VALUES (1, 1, 1)");
        without(&mut ring, &[third], first, "DELETE FROM t WHERE id = 1");
        assert_eq!(ring.at(third, READ), expected, "a grace of {grace_ms} ms");
    }
}

#[test]
fn deleted_rows_and_dropped_tables_leave_memory_and_sorted_tables() {
    for adjust in [with_hints, with_small_memtables] {
        let (mut ring, [first, ..]) = ring_with_table(5, |settings| {
            adjust(settings);
            settings.gc_grace = SimDuration::from_ms(1_000);
        });
        let key = ring.node(first).settings().keys.key_of_token(TOKEN_OF_ONE);
        ring.at(0, "CREATE TABLE other (id int PRIMARY KEY)");
        for removal in ["DELETE FROM t WHERE id = 1", "DROP TABLE t"] {
            ring.at(0, "INSERT INTO t (id, a, b) VALUES (1, 1, 1)");
            assert!(!ring.node(first).row(key).is_empty(), "the row is stored");
            ring.at(0, removal);
            ring.wait(2_000);
            // Further writes cause flushes and compactions.
            (2..100).for_each(|id| drop(ring.at(0, &format!("INSERT INTO other (id) VALUES ({id})"))));
            ring.wait(500);
            assert!(ring.node(first).row(key).is_empty(), "{removal} leaves nothing behind");
        }
    }
}

#[test]
fn a_chosen_write_survives_its_proposer_although_no_replica_has_stored_it() {
    let (mut ring, replicas) = ring_with_table(1, |_| {});
    let proposer = (0..MEMBERS).find(|node| !replicas.contains(node)).expect("two members are no replicas");
    ring.send(proposer, "INSERT INTO t (id, a) VALUES (1, 1) IF NOT EXISTS").expect("it is sent");
    let is_acceptance = |(_, packet): (_, &Packet)| matches!(packet, Packet::Ring(RingMessage::Cells(message)) if matches!(**message, CellMessage::Accepted { .. }));
    while !ring.world.messages_in_flight().any(is_acceptance) {
        ring.world.step(&mut |_, _, _| {});
    }
    ring.crash(&[proposer]);
    ring.wait(100);
    assert_eq!(ring.at(replicas[0], READ), json!([]));
    let answer = ring.at(replicas[0], "INSERT INTO t (id, a) VALUES (1, 2) IF NOT EXISTS");
    assert_eq!((answer, ring.at(replicas[0], READ)), (json!([[false, 1, 1, null]]), json!([[1, null]])));
}

#[test]
fn racing_inserts_have_one_winner() {
    for seed in 1..=20 {
        let (mut ring, _) = ring_with_table(seed, |_| {});
        let insert = |node: u16| format!("INSERT INTO t (id, a) VALUES (1, {node}) IF NOT EXISTS");
        let ids: Vec<_> =
            (0..MEMBERS).map(|node| ring.send(node, &insert(node)).expect("it is sent")).collect();
        let answers: Vec<_> =
            ids.into_iter().map(|id| rows_of(&ring.finish(id).expect("it is answered"))).collect();
        let winner = ring.at(0, READ)[0][0].clone();
        for (node, answer) in answers.iter().enumerate() {
            let expected = if winner == node { json!([[true]]) } else { json!([[false, 1, winner, null]]) };
            assert_eq!(*answer, expected, "seed {seed}");
        }
    }
}

#[test]
fn compare_and_set_loses_no_increment_under_crashes_and_skewed_clocks() {
    for seed in 1..=6 {
        let (mut ring, _) = ring_with_table(seed, |_| {});
        let mut random = Stream::new(seed, Purpose::Token, 0);
        ring.at(0, "INSERT INTO t (id, a, b) VALUES (1, 0, 0) IF NOT EXISTS");
        ring.begin(FaultKind::ClockSkew { nodes: set_of(&[1, 2]), offset_ns: -5_000_000_000 });
        for value in 0..15 {
            let next = value + 1;
            let update =
                |node: u16| format!("UPDATE t SET a = {next}, b = {node} WHERE id = 1 IF a = {value}");
            let ids: Vec<_> =
                (0..MEMBERS).map(|node| ring.send(node, &update(node)).expect("it is sent")).collect();
            ring.wait(random.below(12).into());
            let fault = ring.crash(&[random.below(MEMBERS.into()) as u16]);
            ring.wait(20);
            ring.lift(fault);
            let is_applied = |node: &u16| {
                ring.finish(ids[usize::from(*node)]).is_ok_and(|own| rows_of(&own) == json!([[true]]))
            };
            let winners: Vec<u16> = (0..MEMBERS).filter(is_applied).collect();
            ring.at(0, "CONSISTENCY SERIAL");
            let row = ring.at(random.below(MEMBERS.into()) as u16, READ);
            ring.at(0, "CONSISTENCY QUORUM");
            assert_eq!(row[0][0], next, "seed {seed}");
            assert!(
                winners.iter().all(|winner| row[0][1] == *winner),
                "seed {seed}: {winners:?} won, and the row is {row}"
            );
        }
    }
}

#[test]
fn concurrent_increments_all_count_and_survive_a_restart() {
    for adjust in [with_hints, with_small_memtables] {
        let mut ring = Ring::new(6, adjust);
        ring.at(0, "CREATE TABLE c (id int PRIMARY KEY, n counter)");
        for round in 1..=2 {
            let add = |node| ring.send(node, "UPDATE c SET n = n + 3 WHERE id = 1").expect("it is sent");
            let ids: Vec<_> = (0..MEMBERS).cycle().take(20).map(add).collect();
            ids.into_iter().for_each(|id| drop(ring.finish(id).expect("it succeeds")));
            let fault = ring.crash(&[0, 1, 2, 3, 4]);
            ring.lift(fault);
            ring.wait(2_000);
            ring.connection = Connection::default();
            assert_eq!(ring.at(0, "SELECT n FROM c"), json!([[60 * round]]));
        }
    }
}

#[test]
fn a_logged_batch_is_completed_after_its_coordinator_dies() {
    let (mut ring, _) = ring_with_table(7, |_| {});
    let count = "SELECT count(*) FROM t";
    // The batchlog's confirmations are lost, so the coordinator never writes the rows itself.
    ring.begin(FaultKind::OneWayCut { from: set_of(&[1, 2, 3, 4]), to: set_of(&[0]) });
    ring.send(0, "BEGIN BATCH UPDATE t SET a = 1 WHERE id IN (1, 2, 3, 4, 5, 6); APPLY BATCH")
        .expect("it is sent");
    ring.wait(100);
    ring.crash(&[0]);
    ring.wait(3_500);
    assert_eq!(ring.at(1, count), json!([[0]]));
    ring.wait(1_000);
    assert_eq!(ring.at(1, count), json!([[6]]));
}

#[test]
fn racing_schema_changes_all_take_effect_and_reach_a_node_that_was_down() {
    let (mut ring, _) = ring_with_table(8, |_| {});
    let fault = ring.crash(&[4]);
    let add = |node| ring.send(node, &format!("ALTER TABLE t ADD c{node} int")).expect("it is sent");
    let ids: Vec<_> = (0..4).map(add).collect();
    ids.into_iter().for_each(|id| drop(ring.finish(id).expect("it succeeds")));
    ring.wait(12_000);
    ring.lift(fault);
    ring.wait(2_000);
    ring.connection = Connection::default();
    assert_eq!(ring.at(4, "SELECT c0, c1, c2, c3 FROM t"), json!([]));
}

#[test]
fn a_joining_node_is_streamed_its_partitions() {
    let (mut ring, _) = ring_with_table(9, |_| {});
    let ids = Vec::from_iter((0..100).map(|id| id.to_string())).join(", ");
    ring.at(0, &format!("UPDATE t SET a = 1 WHERE id IN ({ids})"));
    ring.order(SPARE, Order::Admin(RingAdmin::Join));
    for node in (0..MEMBERS).cycle().take(20) {
        assert_eq!(ring.at(node, "SELECT count(*) FROM t"), json!([[100]]));
        ring.wait(400);
    }
    let tokens = ring.at(0, "SELECT token(id) FROM t");
    let is_owned =
        |row: &&serde_json::Value| ring.replicas(row[0].as_i64().expect("a token")).contains(&SPARE);
    let owned: Vec<_> = tokens.as_array().expect("rows").iter().filter(is_owned).collect();
    assert!(!owned.is_empty(), "the spare has joined");
    assert_eq!(ring.look(SPARE, "SELECT token(id) FROM t"), json!(owned));
}

/// Runs random writes at `ONE` while nodes crash, and lets the ring heal.
fn churn(ring: &mut Ring, seed: u64) {
    let mut random = Stream::new(seed, Purpose::Token, 0);
    ring.at(0, "CONSISTENCY ONE");
    for _ in 0..6 {
        let down = random.below(MEMBERS.into()) as u16;
        let fault = ring.begin(FaultKind::Crash { nodes: set_of(&[down]), disk_lost: random.chance(0.3) });
        for _ in 0..20 {
            let (id, row, value) = (random.below(4), random.below(6), random.below(100));
            let text = match random.below(8) {
                0 => format!("DELETE FROM w WHERE id = {id} AND c > {row}"),
                1 => format!("DELETE FROM w WHERE id = {id} AND c = {row}"),
                2 => format!("UPDATE w SET l = [{value}] WHERE id = {id} AND c = {row}"),
                3 | 4 => format!("UPDATE w SET l = l + [{value}] WHERE id = {id} AND c = {row}"),
                _ => format!("INSERT INTO w (id, c, v) VALUES ({id}, {row}, {value})"),
            };
            ring.send((down + 1 + random.below(4) as u16) % MEMBERS, &text).expect("it is sent");
            ring.wait(random.below(20).into());
        }
        ring.lift(fault);
        ring.wait(300);
    }
    ring.wait(10_000);
}

#[test]
fn replicas_agree_after_healing_and_a_cloned_world_runs_alike() {
    for (seed, has_storage) in [(1, false), (2, true)] {
        let mut ring = Ring::new(seed, |settings| {
            with_anti_entropy(settings);
            if has_storage {
                with_small_memtables(settings);
            }
        });
        ring.at(0, "CREATE TABLE w (id int, c int, v int, l list<int>, PRIMARY KEY (id, c))");
        let mut twin = ring.clone();
        churn(&mut ring, seed);
        let partitions = ring.at(0, "SELECT DISTINCT id, token(id) FROM w");
        assert_ne!(partitions, json!([]), "some writes survive");
        for partition in partitions.as_array().expect("rows") {
            let query = format!("SELECT c, v, l, writetime(v) FROM w WHERE id = {}", partition[0]);
            let [first, second, third] =
                ring.replicas(partition[1].as_i64().expect("a token")).map(|node| ring.look(node, &query));
            assert!(first == second && second == third, "seed {seed}: {first}, {second}, {third}");
        }
        churn(&mut twin, seed);
        assert_eq!(twin.at(0, "SELECT DISTINCT id, token(id) FROM w"), partitions);
        assert_eq!(twin.world.trace_hash(), ring.world.trace_hash());
    }
}
