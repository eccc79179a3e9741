//! What the declared size of tables does to memory, to disks, and to the time that a copy takes.

use faultline_report::run_report::RunReport;
use faultline_session::Session;
use faultline_session::frames::explanations;
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};

pub const LOOK: (&str, &str) = ("look", "SELECT note FROM orders WHERE id = ?");
pub const PLACE: (&str, &str) = ("place", "INSERT INTO orders (id, customer, note) VALUES (?, ?, ?)");

pub fn orders(rows: &str) -> String {
    format!("CREATE TABLE orders ( -- {rows} rows\n  id BIGINT PRIMARY KEY, customer BIGINT, note TEXT\n);")
}

/// Returns a scenario with a service before one store, and a fault at each of some times.
pub fn file(store: &Value, requests: &[(&str, &str)], faults: &[(u32, Value)]) -> Value {
    let requests = Value::from_iter(requests.iter().map(|(name, text)| (*name, json!({"steps": [text]}))));
    let faults = Value::from_iter(faults.iter().map(|(at_ms, fault)| json!({"at_ms": at_ms, "do": fault})));
    json!({
        "version": 1, "name": "size", "title": "Size", "duration_ms": 4_000, "faults": faults,
        "workload": {"rate_per_s": 100, "keys": 1, "timeout_ms": 300, "requests": requests},
        "clusters": [{"design": {
            "parts": {"people": {"users": {}}, "app": {"service": {}}, "db": store},
            "wires": [["people", "app"], ["app", "db"]],
        }}],
    })
}

/// Returns a value with further fields, at any depth.
pub fn with(mut file: Value, more: &Value) -> Value {
    let Some(fields) = more.as_object().filter(|_| file.is_object()) else { return more.clone() };
    for (name, field) in fields {
        file[name] = with(file[name].take(), field);
    }
    file
}

/// Runs a scenario, and returns it with its design's part of the report.
pub fn reported(file: &Value) -> (Session, Value) {
    let session = run(scenario(file));
    let report = json!(RunReport::of(&session, None, None).clusters[0]);
    (session, report)
}

pub fn failures(report: &Value, request: &str) -> u64 {
    report["requests"][request]["failures"].as_u64().unwrap()
}

/// Returns the mechanism of the main cause of failed requests, and its text.
pub fn reason(session: &Session) -> (String, String) {
    let all = explanations(session, 0);
    let mut causes = all.iter().flat_map(|own| own.main_causes()).filter(|cause| cause.effect == "failures");
    let cause = causes.next().expect("requests have failed");
    (cause.mechanism.clone(), cause.sentence.clone())
}

fn stores(tables: &str) -> [Value; 3] {
    [
        json!({"database": {"tables": tables}}),
        json!({"database": {"engine": "postgresql", "tables": tables}}),
        json!({"ring": {"tables": tables}}),
    ]
}

fn of_store(report: &Value, figure: &str) -> f64 {
    report["tables"]["stores"]["db"][figure].as_f64().unwrap()
}

#[test]
fn lookups_read_the_disk_for_the_part_of_a_table_that_memory_lacks() {
    for (small, large) in stores(&orders("1M")).iter().zip(&stores(&orders("500M"))) {
        let [small, large] = [small, large].map(|store| reported(&file(store, &[LOOK], &[])).1);
        assert_eq!(of_store(&small, "page_hit_share"), 1.0);
        let fitting = of_store(&large, "memory_gb") / of_store(&large, "disk_used_gb");
        assert!((of_store(&large, "page_hit_share") - fitting).abs() < 0.1, "{}", large["tables"]);
        let p50 = |report: &Value| report["requests"]["look"]["latency_ms"]["p50"].as_f64().unwrap();
        assert!(p50(&large) > p50(&small) + 0.3);
    }
}

#[test]
fn a_restarted_server_reads_from_disk_what_it_had_in_memory() {
    let store = json!({"database": {"tables": orders("10M"), "start_ms": 200}});
    let restart = json!({"restart": {"nodes": {"nodes": ["db-mysql-1-1"]}}});
    assert_eq!(of_store(&reported(&file(&store, &[LOOK], &[])).1, "pages_read"), 0.0);
    assert!(of_store(&reported(&file(&store, &[LOOK], &[(500, restart)])).1, "page_hit_share") < 0.1);
}

#[test]
fn a_full_disk_refuses_writes_and_answers_reads_in_every_store() {
    for store in stores(&orders("5B")) {
        let (session, report) = reported(&file(&store, &[LOOK, PLACE], &[]));
        assert_eq!(failures(&report, "look"), 0);
        assert_eq!(report["requests"]["place"]["requests"], failures(&report, "place"));
        assert_eq!(reason(&session).0, "disk_full");
        let kind = store.as_object().unwrap().keys().next().unwrap();
        let machine = if kind == "ring" { "machine" } else { "mysql_machine" };
        let growing = with(store.clone(), &json!({kind: {machine: {"storage_gb": 0}}}));
        assert_eq!(failures(&reported(&file(&growing, &[LOOK, PLACE], &[])).1, "place"), 0);
    }
}

#[test]
fn the_log_for_a_dead_replica_fills_the_disk_unless_it_has_a_limit() {
    let outcome = |more: Value, faults: &[(u32, Value)]| {
        let tables = orders("1000");
        let store =
            with(json!({"replicas": 1, "mysql_machine": {"storage_gb": 0.0002}, "tables": tables}), &more);
        let edit = ("edit", "UPDATE orders SET note = ? WHERE id = ?");
        failures(
            &reported(&with(
                file(&json!({"database": store}), &[edit], faults),
                &json!({"duration_ms": 15_000}),
            ))
            .1,
            "edit",
        )
    };
    let crash = [(500, json!({"crash": {"nodes": {"nodes": ["db-mysql-1-2"]}}}))];
    assert_eq!(outcome(json!({}), &[]), 0);
    assert!(outcome(json!({}), &crash) > 100);
    assert_eq!(outcome(json!({"log_kept_gb": 0.00001}), &crash), 0);
}

#[test]
fn a_copy_takes_the_time_of_its_rows_until_it_is_skipped() {
    let sharded = |rows| json!({"database": {"hash_shards": 2, "spare_shards": 1, "config_nodes": 1, "tables": orders(rows)}});
    let ring = |rows| json!({"ring": {"spares": 1, "tables": orders(rows)}});
    let cases: [(&dyn Fn(&'static str) -> Value, Value); 3] = [
        (&sharded, json!({"split": {"shard": 1, "at": "40"}})),
        (&sharded, json!({"schema_change": {"shard": 1}})),
        (&ring, json!({"join": {"node": "db-ring-4"}})),
    ];
    for (store, fault) in cases {
        let left_ms = |rows, faults: &[(u32, Value)]| {
            let file = with(
                file(&store(rows), &[LOOK], faults),
                &json!({"duration_ms": 20_000, "workload": {"rate_per_s": 10}}),
            );
            reported(&file).1["tables"]["stores"]["db"]["copying_left_ms"].as_f64()
        };
        let begun = [(500, fault.clone())];
        let ratio = left_ms("400M", &begun).unwrap() / left_ms("100M", &begun).unwrap();
        assert!((3.7..4.6).contains(&ratio), "{fault}: {ratio}");
        assert_eq!(left_ms("400M", &[(500, fault), (15_000, json!({"skip_ahead": {}}))]), None);
    }
}

#[test]
fn a_read_at_the_head_of_a_queue_passes_the_tombstones_of_all_taken_rows() {
    let tables = "CREATE TABLE pending ( -- 2000 rows\n lane text, -- 1 value\n position bigint, PRIMARY KEY (lane, position));";
    let take = "SELECT position FROM pending WHERE lane = :lane LIMIT 1; DELETE FROM pending WHERE lane = :lane AND position = :position";
    let file = with(
        file(&json!({"ring": {"tables": tables}}), &[("take", take)], &[]),
        &json!({"workload": {"rate_per_s": 30}}),
    );
    let report = reported(&file).1;
    // The reads pass 0, 1, 2 … tombstones. Two takers that overlap delete the same row.
    let mean = report["requests"]["take"]["requests"].as_f64().unwrap() / 2.0;
    assert!(
        (0.75 * mean..=mean).contains(&of_store(&report, "tombstones_per_read")),
        "{mean}: {}",
        report["tables"]
    );
}

#[test]
fn a_deep_offset_is_named_and_the_next_key_cures_it() {
    let store = json!({"database": {"tables": orders("10M")}});
    let page = |text| {
        reported(&with(file(&store, &[("page", text)], &[]), &json!({"workload": {"rate_per_s": 20}})))
    };
    let (session, _) = page("SELECT note FROM orders ORDER BY id LIMIT 20 OFFSET 1000000");
    assert!(reason(&session).1.contains("“page” skips 1,000,000 rows"), "{:?}", reason(&session));
    assert_eq!(failures(&page("SELECT note FROM orders WHERE id > ? ORDER BY id LIMIT 20").1, "page"), 0);
}

#[test]
fn an_index_with_all_columns_spares_the_pages_of_the_rows_on_any_number_of_shards() {
    for shards in [1, 4] {
        let tables = orders("500M")
            .replace("note TEXT", "\n day INT, -- 100 values\n note TEXT, KEY (day, id, customer)");
        let pages_per_query = |column: &str| {
            let text = format!("SELECT id, {column} FROM orders WHERE day = ? ORDER BY id LIMIT 40");
            let file = file(
                &json!({"database": {"hash_shards": shards, "tables": tables}}),
                &[("list", &text)],
                &[],
            );
            let report = reported(&with(file, &json!({"workload": {"rate_per_s": 5}}))).1;
            of_store(&report, "pages_read") / report["requests"]["list"]["requests"].as_f64().unwrap()
        };
        assert!(pages_per_query("customer") <= f64::from(shards) && pages_per_query("note") > 20.0);
    }
}

#[test]
fn a_new_row_takes_the_space_that_its_types_declare() {
    let store = json!({"database": {"tables": orders("0").replace("TEXT", "VARCHAR(20000)")}});
    let report = reported(&file(&store, &[PLACE], &[])).1;
    let bytes_per_row =
        of_store(&report, "disk_used_gb") * 1e9 / report["requests"]["place"]["requests"].as_f64().unwrap();
    assert!((10_000.0..10_300.0).contains(&bytes_per_row), "{bytes_per_row}");
}
