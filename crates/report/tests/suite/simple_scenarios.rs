//! Checks that the suggestions under `try` in the introductory scenarios hold for several seeds.

use faultline_content::presets;
use faultline_report::run_report::{ClusterReport, RunReport};
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};

/// Runs a modified bundled scenario with three seeds, and returns the reports.
fn reports(name: &str, change: impl Fn(&mut Value)) -> Vec<ClusterReport> {
    let preset = presets::find(name).unwrap_or_else(|| panic!("no scenario {name}"));
    let mut tree: Value = serde_json::from_str(preset.json).expect("it is JSON");
    change(&mut tree);
    let report = |seed: u64| {
        tree["seed"] = json!(seed);
        RunReport::of(&run(scenario(&tree)), None, None).clusters.remove(0)
    };
    [1, 2, 3].map(report).into()
}

fn as_it_is(_: &mut Value) {}

/// Returns a scenario edit that sets one field of a part.
fn set(part: &'static str, field: &'static str, value: Value) -> impl Fn(&mut Value) {
    move |tree| {
        let part = &mut tree["clusters"][0]["design"]["parts"][part];
        let fields = part.as_object_mut().and_then(|kinds| kinds.values_mut().next());
        fields.expect("a part has a kind")[field] = value.clone();
    }
}

/// Returns a scenario edit that adds a fault.
fn also(fault: Value) -> impl Fn(&mut Value) {
    move |tree| tree["faults"].as_array_mut().expect("it has faults").push(fault.clone())
}

/// Returns the number of operations that ended unsuccessfully.
fn failures(report: &ClusterReport) -> u64 {
    report.operations.failed + report.operations.unknown - report.operations.under_way
}

fn turned_away(report: &ClusterReport) -> u64 {
    let causes = report.causes.iter().filter(|cause| cause.cause == "turned away: overloaded");
    causes.map(|cause| cause.count).sum()
}

#[test]
fn one_server_answers_until_the_load_has_grown_and_only_more_cores_help() {
    let until_20_s = |tree: &mut Value| {
        tree["duration_ms"] = json!(20_000);
        tree["faults"].as_array_mut().expect("it has faults").truncate(1);
    };
    for report in reports("one-server", until_20_s) {
        assert_eq!(failures(&report), 0, "300 requests a second are answered");
    }
    let machine = json!({"machine_type": "RDS MySQL Single-AZ db.m6i.xlarge", "cores": 4, "storage_gb": 100});
    for report in reports("one-server", set("db", "mysql_machine", machine)) {
        assert_eq!(failures(&report), 0, "four cores answer 600 a second");
    }
    let plain = reports("one-server", as_it_is);
    let processes = reports("one-server", set("app", "nodes", json!(2)));
    let patient = reports("one-server", set("app", "in_flight_max", json!(2_000)));
    for ((plain, processes), patient) in plain.iter().zip(&processes).zip(&patient) {
        assert!(turned_away(plain) > 500, "{} are turned away", turned_away(plain));
        let more = processes.operations.ok as f64 / plain.operations.ok as f64;
        assert!(more < 1.02, "a second process answers {more} times as many");
        assert_eq!(turned_away(patient), 0, "there is room for all");
        assert!(failures(patient) > 2 * failures(plain), "{} fail by waiting", failures(patient));
    }
}

#[test]
fn a_copy_takes_over_only_if_somebody_promotes_it() {
    for report in reports("server-and-copy", as_it_is) {
        assert!(report.goodput_per_second < 70.0, "after 10 of 30 s nobody gets an answer");
    }
    let promote = json!({"at_ms": 15_000, "do": {"promote": {"node": "db-mysql-1-2"}}});
    for report in reports("server-and-copy", also(promote)) {
        assert!(report.goodput_per_second > 160.0, "all but 5 s are answered: {}", report.goodput_per_second);
    }
    for report in reports("server-and-copy", set("db", "config_nodes", json!(1))) {
        assert!(failures(&report) < 2 * 200, "{} fail, more than come in two seconds", failures(&report));
    }
    for report in reports("server-and-copy", set("db", "reads", json!("replica"))) {
        let reads = report.latency_ms.read.count;
        assert!(reads > 4_600, "{reads} reads of 4,800 are answered");
        assert!(failures(&report) > 600, "writes are not");
    }
}

#[test]
fn a_cache_bears_a_hot_row_and_its_answers_are_as_old_as_it_keeps_them() {
    for report in reports("with-a-cache", as_it_is) {
        assert_eq!(failures(&report), 0);
        assert!((4_500.0..5_000.0).contains(&report.stale_age_ms_max), "{} ms", report.stale_age_ms_max);
    }
    let removes = |tree: &mut Value| tree["clusters"][0]["design"]["wires"][1]["cache"] = json!("aside");
    for report in reports("with-a-cache", removes) {
        assert!(report.stale_reads < 100, "{} reads are old", report.stale_reads);
    }
    let crash = json!({"at_ms": 20_000, "do": {"crash": {"nodes": {"parts": ["memory"]}}}});
    for report in reports("with-a-cache", also(crash)) {
        assert!(turned_away(&report) > 500, "{} are turned away", turned_away(&report));
    }
}

#[test]
fn two_people_book_one_seat_until_it_is_written_if_unchanged() {
    let calm = |tree: &mut Value| {
        tree["duration_ms"] = json!(10_000);
        tree["faults"] = json!([]);
    };
    let careful = |tree: &mut Value| {
        let steps = &mut tree["workload"]["requests"]["book"]["steps"];
        steps[1] = json!("write_if_unchanged seats");
    };
    let (calm, rushed) = (reports("double-booking", calm), reports("double-booking", as_it_is));
    for (calm, rushed) in calm.iter().zip(&rushed) {
        let (few, many) = (calm.lost_acknowledged_writes, rushed.lost_acknowledged_writes);
        assert!(few > 0 && many > 3 * few, "{few} bookings are lost, and {many} when all want one seat");
    }
    for report in reports("double-booking", careful) {
        assert_eq!(report.lost_acknowledged_writes, 0);
        assert!(failures(&report) > 20, "{} come too late", failures(&report));
    }
}

#[test]
fn writes_wait_in_a_log_for_a_database_that_is_down_and_are_read_later() {
    let with_log = |tree: &mut Value| {
        tree["clusters"].as_array_mut().expect("a list").remove(0);
    };
    for (straight, later) in reports("store-later", as_it_is).iter().zip(&reports("store-later", with_log)) {
        let (all, reads) = (failures(straight), failures(later));
        assert!(reads > 300 && 10 * all > 18 * reads, "{all} requests fail, and {reads} where only reads do");
        assert_eq!((straight.stale_reads, straight.lost_acknowledged_writes), (0, 0));
        assert!(
            later.stale_reads > 50 && later.lost_acknowledged_writes == 0,
            "{} old reads",
            later.stale_reads
        );
        assert_eq!(later.parts["log"].events_waiting, Some(0), "all of them are in the database at the end");
    }
}
