//! Tests of workers that aggregate events from a log or a queue into any store, under each delivery mode.

use super::architectures::{Drawn, draw, handled, kill, unanswered};
use faultline_engine::{Purpose, Stream};
use faultline_report::run_report::ClusterReport;
use faultline_report::service::ServiceReport;
use faultline_report::verdict::Verdict;
use faultline_scenario::design::Design;
use faultline_test_runs::scenario;
use serde_json::{Value, json};

pub const BOOK: &str =
    "people>balancer balancer>app app>log app>cache app>db log>workers workers>db workers>files";
pub const QUEUED: &str = "people>app app>queue app>db queue>workers workers>db workers>files";
const CLICKS: &str = "people>app app>db app>log log>workers workers>db2";
pub const ONCE: &str = "every-view-counted-once";

/// Builds a design whose `workers` part aggregates events. Traffic stops after 10 s, so that everything can
/// arrive.
fn counting(wires: &str) -> Drawn {
    draw(wires)
        .set("workers", json!({"window_ms": 2_000}))
        .traffic(json!({"rate_per_s": 300, "reads": 0.2}))
        .lasting(25_000)
        .fault(10_000, 15_000, json!({"load_spike": {"factor": 0}}))
}

fn figures(report: &ClusterReport) -> &ServiceReport {
    report.service.as_ref().expect("it has the figures of counting")
}

/// Runs a design, and returns the numbers of missing, lost and double-counted events.
fn errors(design: &Drawn) -> (u64, u64, u64) {
    let views = figures(&design.run()).views;
    (views.missing, views.lost.expect("it is decided"), views.counted_twice)
}

pub fn crash(part: &str, disk_lost: bool) -> Value {
    json!({"crash": {"nodes": {"parts": [part]}, "disk_lost": disk_lost}})
}

const SHAPES: [(&str, &str); 22] = [
    (BOOK, "ask ask instead cache ask read write archive"),
    (QUEUED, "ask instead ask read write archive"),
    (CLICKS, "ask ask notify read write"),
    ("people>app app>log app>db workers>log workers>db", "ask instead ask read write"),
    ("people>app app>log app>ring log>workers workers>ring", "ask instead ask read write"),
    ("people>app app>log app>cache log>workers workers>cache", "ask instead store read write"),
    ("people>app app>log app>files log>workers workers>files", "ask instead ask read write"),
    ("people>log people>db log>workers workers>db", "instead ask read write"),
    ("people>queue queue>workers workers>db workers>cache", "instead read write write"),
    (
        "people>balancer balancer>app balancer>app2 app>log log>workers workers>db app2>db app2>cache workers>cache",
        "ask ask ask instead read write ask cache invalidate",
    ),
    (
        "people>cdn cdn>app people>app app>log app>db log>workers workers>db",
        "ask ask ask instead ask read write",
    ),
    (
        "people>app app>log app>db log>workers workers>log2 log2>workers2 workers2>db log>workers3 workers3>ring",
        "ask instead ask read notify read write read write",
    ),
    (
        "people>app app>log app>db log>workers workers>db workers>search workers>mail workers>app2",
        "ask instead ask read write notify notify consult",
    ),
    ("people>app app>db db>log log>workers workers>db2", "ask ask capture read write"),
    ("people>queue queue>workers2 workers2>log log>workers workers>db", "instead read instead read write"),
    (
        "people>balancer balancer>app app>db balancer>app2 app2>log app2>db2 log>workers workers>db2",
        "ask ask ask ask instead ask read write",
    ),
    ("people>queue queue>workers workers>db people2>app app>db", "instead read write ask ask"),
    ("people>app app>db db>log log>workers workers>db", "ask ask capture read write"),
    (
        "people>app app>log app>db log>workers workers>db db>db2 db2>db",
        "ask instead ask read write replicate replicate",
    ),
    (
        "people>app app>log log>workers workers>db people2>app2 app2>cache app2>db",
        "ask instead read write ask cache ask",
    ),
    (
        "people>app app>log2 app>db log2>workers2 workers2>log log>workers workers>db",
        "ask instead ask read instead read write",
    ),
    (
        "people>app app>queue queue>workers2 workers2>log log>workers workers>db",
        "ask instead read instead read write",
    ),
];

#[test]
fn every_shape_of_the_books_counts_each_event_once_and_gives_every_part_work() {
    for (wires, meanings) in SHAPES {
        for counts in [false, true] {
            let design = counting(wires).traffic(json!({"counts": counts}));
            assert_eq!(design.meanings(), meanings, "{wires}");
            let report = design.run();
            let views = figures(&report).views;
            assert!(views.taken > 1_000, "{wires}: {views:?}");
            assert_eq!((views.counted, views.missing, views.counted_twice), (views.taken, 0, 0), "{wires}");
            assert_eq!(
                (unanswered(&report), report.lost_acknowledged_writes, report.stale_reads),
                (0, 0, 0),
                "{wires}"
            );
            assert!(report.parts.values().all(|part| part.handled > 5), "{wires}: {:?}", report.parts);
            assert!(report.copies.iter().all(|copies| copies.missing + copies.effects_twice == 0), "{wires}");
        }
        assert_eq!(counting(wires).verdict(ONCE), Verdict::of(false, !wires.contains("db>log")), "{wires}");
    }
}

#[test]
fn the_database_gets_sums_and_the_object_store_single_events() {
    let report = counting(BOOK).traffic(json!({"rate_per_s": 2_000, "keys": 50})).run();
    let counted = figures(&report);
    assert!(counted.row_writes_per_view < Some(0.1), "{:?}", counted.row_writes_per_view);
    assert_eq!(counted.stored_by_device.iter().flatten().sum::<u64>(), counted.views.taken);
    // An event waits for the next flush, and then for the cache's time to live: a second each.
    let (stored, shown) = (&counted.stored_after_ms, &counted.shown_after_ms);
    assert!(
        shown.count > 100
            && stored.p50 < Some(1_000.0)
            && shown.p50 > stored.p50
            && shown.p999 < Some(2_500.0),
        "{stored:?} {shown:?}"
    );
}

#[test]
fn a_time_to_live_that_somebody_chose_delays_the_counts() {
    let shown = |design: Drawn| {
        figures(&design.traffic(json!({"rate_per_s": 2_000, "keys": 5})).run()).shown_after_ms.p50.unwrap()
    };
    assert!(shown(counting(BOOK).set("cache", json!({"ttl_ms": 8_000}))) > 3.0 * shown(counting(BOOK)));
}

#[test]
fn a_cache_that_reads_through_keeps_totals() {
    let design = counting("people>app app>log app>cache cache>db log>workers workers>db");
    let report = design.traffic(json!({"keys": 3, "reads": 0.9})).run();
    assert!(handled(&report, "cache") > 2_500 && handled(&report, "db") < 200, "{:?}", report.parts);
}

#[test]
fn services_with_a_pipeline_each_to_one_store_both_get_writes() {
    let wires = "people>app app>log app>db log>workers workers>db people>app2 app2>log2 app2>db log2>workers2 workers2>db";
    for design in [counting(wires).set("workers2", json!({"window_ms": 2_000})), draw(wires)] {
        let report = design.run();
        assert!(report.parts.values().all(|part| part.handled > 100), "{:?}", report.parts);
    }
}

#[test]
fn a_crash_of_the_workers_costs_what_their_delivery_says() {
    for wires in [BOOK, QUEUED, CLICKS] {
        let after_crash = |delivery: &str| {
            errors(&counting(wires).set("workers", json!({"delivery": delivery})).fault(
                5_500,
                500,
                kill("workers"),
            ))
        };
        assert!(
            matches!(after_crash("at_most_once"), (missing @ 50.., lost, 0) if lost == missing),
            "{wires}"
        );
        assert!(matches!(after_crash("at_least_once"), (0, 0, 50..)), "{wires}");
        assert_eq!(after_crash("effectively_once"), (0, 0, 0), "{wires}");
    }
}

#[test]
fn lost_events_are_lost_writes_only_where_they_take_the_place_of_those() {
    let verdicts = |wires| {
        let lossy = counting(wires).set("workers", json!({"delivery": "at_most_once"})).fault(
            5_500,
            500,
            kill("workers"),
        );
        [lossy.verdict(ONCE), lossy.verdict("no-acknowledged-write-lost")]
    };
    assert_eq!(verdicts(BOOK), [Verdict::Broken; 2]);
    assert_eq!(verdicts(CLICKS), [Verdict::Broken, Verdict::Kept]);
}

#[test]
fn sums_that_a_store_loses_are_lost_and_those_that_wait_for_it_are_not() {
    let (missing, lost, _) = errors(&counting(BOOK).fault(7_000, 500, crash("db", true)));
    assert!(lost > 800 && lost == missing, "{lost} of {missing}");
    assert_eq!(counting(BOOK).fault(7_000, 500, crash("db", true)).run().lost_acknowledged_writes, lost);
    for wires in [BOOK, QUEUED, SHAPES[11].0] {
        let views = figures(&counting(wires).fault(3_000, 60_000, crash("db", false)).run()).views;
        // What was stored before the crash is on the disk, and waits for nothing.
        assert!(views.counted > 300 && views.missing > 500, "{wires}: {views:?}");
        assert_eq!((views.waiting, views.lost), (Some(views.taken - views.counted), Some(0)), "{wires}");
    }
}

#[test]
fn sums_spill_to_disk_while_the_database_is_away() {
    let design = counting(BOOK).set("workers", json!({"buffer_rows": 20, "backoff_ms_max": 500}));
    let report = design.fault(2_000, 4_000, crash("db", false)).run();
    let counted = figures(&report);
    assert!(counted.times_spilled > 0 && counted.row_write_retries > 0, "{counted:?}");
    assert_eq!((counted.views.counted, counted.views.counted_twice), (counted.views.taken, 0));
}

#[test]
fn events_that_come_after_their_window_has_closed_are_dead_letters() {
    let cut = json!({"partition": {"groups": [{"nodes": ["app-service-1"]}, {"parts": ["log"]}]}});
    let late = |lateness_ms: u32| {
        let design =
            counting(BOOK).set("app", json!({"nodes": 2, "timeout_ms": 20_000, "in_flight_max": 2_000}));
        let design =
            design.set("workers", json!({"lateness_ms": lateness_ms})).fault(1_000, 5_000, cut.clone());
        figures(&design.run()).views.dead_letters_late
    };
    assert!(late(0) > 100);
    assert_eq!(late(60_000), 0);
}

#[test]
fn events_that_a_gateway_sends_again_count_twice_unless_the_workers_remember_them() {
    let retries = json!({"retries": {"unknown_writes": true, "attempt_timeout_ms": 100}});
    let slow = json!({"pause": {"nodes": {"parts": ["log"]}}});
    let design = counting("people>app2 app2>app app>log app>db log>workers workers>db")
        .set("app2", retries)
        .set("app", json!({"nodes": 2}))
        .fault(3_000, 300, slow);
    assert!(errors(&design).2 > 5);
    assert_eq!(errors(&design.set("workers", json!({"deduplicate_views": 100_000}))), (0, 0, 0));
}

#[test]
fn batch_jobs_count_everything_and_are_switched_off_in_between() {
    for wires in [BOOK, QUEUED] {
        for delivery in ["effectively_once", "at_most_once"] {
            let report = counting(wires)
                .set("workers", json!({"trigger": {"every_ms": 6_000}, "delivery": delivery}))
                .run();
            let counted = figures(&report);
            assert_eq!((counted.jobs, counted.views.counted), (4, counted.views.taken), "{wires} {delivery}");
            assert!(counted.worker_hours * 3_600.0 < 10.0, "{wires} {delivery}: {}", counted.worker_hours);
            assert_eq!(
                counted.stored_by_device.iter().flatten().sum::<u64>(),
                counted.views.taken,
                "{wires} {delivery}"
            );
        }
    }
}

#[test]
fn sub_counts_spread_a_hot_key_over_the_workers() {
    let lag = |sub_counts: u32| {
        let slow = json!({"nodes": 4, "service": {"constant_ms": 2}});
        let design = draw(BOOK)
            .set("workers", slow)
            .set("workers", json!({"window_ms": 2_000}))
            .set("app", json!({"sub_counts": sub_counts}));
        let report = design.traffic(json!({"rate_per_s": 1_000, "reads": 0, "keys": 1})).run();
        assert_eq!((figures(&report).views.lost, figures(&report).views.counted_twice), (Some(0), 0));
        figures(&report).log_lag_views
    };
    assert!(lag(1) > 4_000 && lag(8) < 1_000, "{} and {}", lag(1), lag(8));
}

#[test]
fn a_bug_is_made_good_by_counting_the_stored_events_again() {
    for wires in [BOOK, QUEUED] {
        let with_bug = counting(wires).fault(2_000, 4_000, json!({"counting_bug": {"device": 1}}));
        assert!(errors(&with_bug).1 > 150, "{wires}");
        let mut recounted = with_bug;
        recounted.0["faults"].as_array_mut().unwrap().push(json!({"at_ms": 8_000, "do": {"recount": {}}}));
        assert_eq!(errors(&recounted), (0, 0, 0), "{wires}");
    }
}

#[test]
fn workers_are_added_and_taken_away_without_a_wrong_count() {
    for wires in [BOOK, QUEUED] {
        let scaled = counting(wires).set("workers", json!({"spares": 2})).fault(
            2_000,
            4_000,
            json!({"scale_workers": {"workers": 3}}),
        );
        assert_eq!(errors(&scaled), (0, 0, 0), "{wires}");
    }
}

#[test]
fn clicks_are_added_up_beside_rows_that_are_judged_as_before() {
    let design = counting("people>app app>db app>log log>workers workers>db")
        .wire("app>log", json!({"on": "reads"}))
        .traffic(json!({"reads": 0.9}));
    let report = design.run();
    assert_eq!(
        (figures(&report).views.counted, report.unchecked_operations),
        (report.latency_ms.read.count, 0)
    );
    assert_eq!(design.verdict("linearizable"), Verdict::Kept);
    assert!(design.fault(5_000, 500, crash("db", true)).run().lost_acknowledged_writes > 100);
}

#[test]
fn two_parts_of_workers_share_a_log_and_an_object_store() {
    let wires = "people>app app>log app>db log>workers workers>db workers>files log>workers2 workers2>db2 workers2>files";
    let design =
        counting(wires).set("workers2", json!({"window_ms": 10_000})).fault(5_500, 500, kill("workers"));
    assert_eq!(errors(&design), (0, 0, 0));
    assert!(handled(&design.run(), "db2") > 100);
    assert_eq!(design.verdict(ONCE), Verdict::Undecided);
}

#[test]
fn what_no_checker_sees_of_sums_is_undecided() {
    assert_eq!(counting(BOOK).verdict("never-older-than:100ms"), Verdict::Undecided);
    assert_eq!(counting(BOOK).verdict("linearizable"), Verdict::Undecided);
    let by_the_minute = draw(BOOK).set("workers", json!({"window_ms": 60_000}));
    assert_eq!(by_the_minute.verdict(ONCE), Verdict::Kept);
    assert_eq!(by_the_minute.fault(1_000, 60_000, kill("workers")).verdict(ONCE), Verdict::Undecided);
    assert_eq!(
        counting(SHAPES[5].0).set("cache", json!({"expire_ms": 3_000})).verdict(ONCE),
        Verdict::Undecided
    );
    assert_eq!(counting(SHAPES[12].0).verdict("each-effect-once"), Verdict::Undecided);
    assert_eq!(counting(SHAPES[12].0).verdict("stores-agree"), Verdict::Undecided);
}

#[test]
fn a_saved_file_lists_a_window_and_its_workers_still_pass_events_on() {
    let adds_up = |tree: &Value| Design::of(&scenario(tree).clusters[0]).aggregators().count() == 1;
    let saved = |design: Drawn| json!(scenario(&design.0));
    let mut without_task = saved(draw(QUEUED));
    without_task["clusters"][0]["design"]["parts"]["workers"]["workers"]
        .as_object_mut()
        .unwrap()
        .remove("task")
        .unwrap();
    assert!(!adds_up(&without_task) && !adds_up(&saved(draw(QUEUED))));
    assert!(adds_up(&saved(draw(QUEUED).set("workers", json!({"window_ms": 5_000})))));
    assert!(!adds_up(&saved(counting(QUEUED).set("workers", json!({"task": "pass_on"})))));
}

#[test]
fn what_cannot_be_added_up_says_why() {
    for (design, wanted) in [
        (
            counting("people>app app>db app>queue queue>workers workers>db queue>workers2 workers2>mail"),
            "would add up only some",
        ),
        (counting("people>app app>db app>log log>workers workers>db workers>log"), "cannot go round a loop"),
        (
            counting("people>app app>log app>cache cache>db log>workers workers>cache"),
            "nowhere to write the sums",
        ),
        (
            counting(SHAPES[11].0).set("workers2", json!({"window_ms": 9_000})),
            "would count the sums of workers as single events",
        ),
        (counting(SHAPES[4].0).set("workers", json!({"delivery": "at_least_once"})), "only with counters"),
        (
            counting(BOOK).set("workers", json!({"window_ms": 100})).traffic(json!({"keys": 1_000_000})),
            "rows of sums",
        ),
        (
            draw("people>app app>db app>log log>workers workers>files:archive"),
            "only workers that add events up",
        ),
    ] {
        assert!(design.refusal().contains(wanted), "{}", design.refusal());
    }
}

#[test]
fn a_store_that_is_down_at_the_end_has_the_sums_on_its_disk() {
    let calm = figures(&counting(BOOK).run()).views;
    assert_eq!(figures(&counting(BOOK).fault(24_900, 5_000, kill("db")).run()).views, calm);
}

#[test]
fn counting_is_undecided_after_a_fault_if_users_read_a_copy_of_the_sums() {
    let design = counting("people>app app>log app>db2 log>workers workers>db db>db2");
    assert_eq!(design.clone().fault(12_000, 500, crash("db2", true)).verdict(ONCE), Verdict::Undecided);
}

#[test]
fn two_parts_of_workers_can_feed_the_log_of_an_aggregator() {
    let wires = "people>app app>queue app>db queue>workers2 queue>workers3 workers2>log workers3>log log>workers workers>db";
    let views = figures(&counting(wires).run()).views;
    assert!(views.taken > 2_000 && views.counted == views.taken, "{views:?}");
}

#[test]
fn workers_remember_as_many_events_as_they_are_told_to() {
    let twice = |remembered: u32| {
        let design = counting("people>app app>log2 app>db log2>workers2 workers2>log log>workers workers>db");
        errors(&design.set("workers", json!({"deduplicate_views": remembered})).fault(
            4_500,
            1_000,
            kill("workers2"),
        ))
        .2
    };
    assert!(twice(0) > 100);
    assert_eq!(twice(1_000), 0);
}

/// Crashes, pauses and cuts lose no disk, so every acknowledged event has to be counted in the end, and none twice.
fn drawn_faults_leave_the_counts_exact(seeds: std::ops::Range<u64>) {
    for seed in seeds {
        let mut dice = Stream::new(seed, Purpose::Swarm, 0);
        // A queue delivers again what it has not been told to delete, and a cache or a ring can forget what it has confirmed.
        let shapes = [0, 2, 3, 6, 7, 9, 10, 11, 12, 15].map(|shape| SHAPES[shape].0);
        let wires = shapes[dice.below(shapes.len() as u32) as usize];
        let mut design = counting(wires)
            .set("workers", json!({"nodes": 1 + dice.below(3)}))
            .at("", json!({"seed": seed}))
            .lasting(45_000);
        design.0["faults"][0]["for_ms"] = 35_000.into();
        let parts: Vec<&str> =
            wires.split([' ', '>']).filter(|part| !["people", "files"].contains(part)).collect();
        for _ in 0..1 + dice.below(3) {
            let nodes = json!({"parts": [parts[dice.below(parts.len() as u32) as usize]]});
            let part = &nodes["parts"][0];
            let others: Vec<&&str> = parts.iter().filter(|other| part != **other).collect();
            let fault = match ["crash", "kill", "pause", "partition"][dice.below(4) as usize] {
                "partition" => json!({"partition": {"groups": [nodes, {"parts": others}]}}),
                kind => json!({kind: {"nodes": nodes}}),
            };
            design = design.fault(500 + dice.below(9_000), 100 + dice.below(6_000), fault);
        }
        assert_eq!(errors(&design), (0, 0, 0), "seed {seed}: {}", design.0);
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn forty_drawn_runs_count_exactly() {
    drawn_faults_leave_the_counts_exact(0..40);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_thousand_drawn_runs_count_exactly() {
    drawn_faults_leave_the_counts_exact(40..1_040);
}
