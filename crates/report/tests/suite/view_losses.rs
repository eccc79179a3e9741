//! A surplus in a sum does not hide a lost view, nor a lost view a duplicate.

use super::aggregation::{BOOK, ONCE, QUEUED, crash};
use super::architectures::{Drawn, draw, kill};
use faultline_report::service::ViewsReport;
use faultline_report::verdict::Verdict;
use serde_json::{Value, json};

const NONE_LOST: &str = "no-acknowledged-write-lost";

/// Builds a design in which all views go into one sum, so that any two errors can cancel out.
fn one_sum(wires: &str) -> Drawn {
    draw(wires)
        .set("workers", json!({"window_ms": 12_000, "delivery": "at_least_once", "checkpoint_ms": 2_500}))
        .traffic(json!({"rate_per_s": 300, "reads": 0.2, "keys": 1}))
        .lasting(30_000)
        .fault(11_000, 19_000, json!({"load_spike": {"factor": 0}}))
}

fn views(design: &Drawn) -> ViewsReport {
    design.run().service.expect("it has the figures of counting").views
}

fn with_duplicates(design: Drawn, at_ms: u32) -> Drawn {
    design.fault(at_ms, 500, kill("workers"))
}

#[test]
fn duplicates_and_views_that_a_bug_left_out_do_not_cancel() {
    for wires in [BOOK, QUEUED] {
        let design = || one_sum(wires);
        let with_bug = |design: Drawn| design.fault(5_000, 400, json!({"counting_bug": {"device": 1}}));
        // The bug is over, and its effect is in a checkpoint, before the crash.
        let (left_out, twice) =
            (views(&with_bug(design())).lost, views(&with_duplicates(design(), 9_500)).counted_twice);
        let both = with_duplicates(with_bug(design()), 9_500);
        let found = views(&both);
        assert!(left_out > Some(10) && found.counted > found.taken, "{wires}: {found:?}");
        assert_eq!((found.lost, found.maybe_lost, found.counted_twice), (left_out, 0, twice), "{wires}");
        assert_eq!((Some(found.missing), found.waiting), (left_out, Some(0)), "{wires}");
        assert_eq!(both.verdict(NONE_LOST), Verdict::Broken, "{wires}");
    }
}

fn with_failover(design: Drawn, database: Value) -> Drawn {
    let cut = json!({"partition": {"groups": [{"nodes": ["db-mysql-1-1"]}, {"nodes": ["db-mysql-1-2", "db-mysql-1-3"]}]}});
    let crash = json!({"crash": {"nodes": {"nodes": ["db-mysql-1-1"]}, "disk_lost": true}});
    design.set("db", database).fault(9_900, 20_000, cut).fault(10_900, 19_000, crash)
}

#[test]
fn a_loss_of_the_store_that_duplicates_make_up_for_is_undecided() {
    let design = with_duplicates(one_sum(BOOK), 4_500);
    let design =
        with_failover(design, json!({"replicas": 2, "replication": "asynchronous", "config_nodes": 3}));
    let found = views(&design);
    assert!(found.counted > found.taken && found.maybe_lost > 50 && found.lost.is_none(), "{found:?}");
    assert_eq!(design.verdict(NONE_LOST), Verdict::Undecided);
}

#[test]
fn additions_that_a_counter_never_acknowledged_do_not_hide_those_that_it_lost() {
    let (first, others) =
        (json!({"nodes": ["ring-ring-1"]}), json!({"nodes": ["ring-ring-2", "ring-ring-3"]}));
    let workers = json!({"parts": ["workers"]});
    // The first node alone acknowledges additions. Then the others apply additions, and their answers do not arrive.
    let design = one_sum("people>app app>log app>ring log>workers workers>ring")
        .set("ring", json!({"versions": "g_counter", "nodes": 3, "r": 1, "w": 1}))
        .fault(100, 12_500, json!({"partition": {"groups": [first, others]}}))
        .fault(100, 5_000, json!({"partition": {"groups": [workers, others]}}))
        .fault(5_000, 7_500, json!({"partition": {"groups": [workers, first]}}))
        .fault(5_000, 7_500, json!({"one_way_cut": {"from": others, "to": workers}}));
    let crash = |disk_lost: bool| json!({"crash": {"nodes": first, "disk_lost": disk_lost}});
    let lost = design.clone().fault(12_000, 1_000, crash(true));
    let found = views(&lost);
    assert!(found.counted > found.taken && found.maybe_lost > 500, "{found:?}");
    assert_eq!(lost.verdict(NONE_LOST), Verdict::Undecided);
    assert_eq!(design.fault(12_000, 1_000, crash(false)).verdict(NONE_LOST), Verdict::Kept);
}

#[test]
fn a_store_that_keeps_what_it_acknowledged_is_decided_beside_duplicates() {
    let replicated = with_failover(
        with_duplicates(one_sum(BOOK), 4_500),
        json!({"replicas": 2, "replication": "raft", "config_nodes": 3}),
    );
    let restarted = with_duplicates(one_sum(BOOK), 4_500).fault(10_000, 500, crash("db", false));
    let ring = with_duplicates(one_sum("people>app app>log app>ring log>workers workers>ring"), 4_500)
        .set("ring", json!({"versions": "g_counter"}))
        .fault(10_000, 3_000, json!({"crash": {"nodes": {"nodes": ["ring-ring-1"]}}}));
    for design in [replicated, restarted, ring] {
        let found = views(&design);
        assert_eq!((found.lost, found.maybe_lost), (Some(0), 0), "{found:?}");
        assert!(found.counted_twice > 0, "{found:?}");
        assert_eq!([design.verdict(NONE_LOST), design.verdict(ONCE)], [Verdict::Kept, Verdict::Broken]);
    }
}

#[test]
fn views_that_a_queue_gives_to_another_worker_are_not_lost_when_the_first_comes_back() {
    let first = json!({"kill": {"nodes": {"nodes": ["workers-worker-1"]}}});
    let design =
        one_sum(QUEUED).set("workers", json!({"nodes": 2})).set("queue", json!({"visibility_ms": 4_000}));
    let found = views(&design.fault(4_500, 7_000, first));
    assert_eq!((found.lost, found.maybe_lost), (Some(0), 0), "{found:?}");
    assert!(found.counted_twice > 50, "{found:?}");
}

#[test]
fn a_run_that_ends_before_views_are_counted_again_does_not_keep_the_promise() {
    for wires in [BOOK, QUEUED] {
        let design = || {
            draw(wires)
                .set(
                    "workers",
                    json!({"window_ms": 12_000, "delivery": "at_least_once", "checkpoint_ms": 2_500}),
                )
                .traffic(json!({"rate_per_s": 300, "reads": 0.2, "keys": 1}))
        };
        let killed = |duration_ms| with_duplicates(design().lasting(duration_ms), 4_500).verdict(ONCE);
        assert_eq!((killed(7_000), killed(45_000)), (Verdict::Undecided, Verdict::Broken), "{wires}");
        assert_eq!(design().lasting(7_000).verdict(ONCE), Verdict::Kept, "{wires}");
    }
}

#[test]
fn rows_on_a_disk_that_is_lost_are_not_both_counted_and_lost() {
    let cut = json!({"partition": {"groups": [{"nodes": ["db-mysql-1-1"]}, {"nodes": ["db-mysql-1-2"]}]}});
    let crash = json!({"crash": {"nodes": {"nodes": ["db-mysql-1-1"]}, "disk_lost": true}});
    let design = draw(BOOK)
        .set("db", json!({"replicas": 1}))
        .set("workers", json!({"delivery": "effectively_once", "window_ms": 2_000}))
        .traffic(json!({"rate_per_s": 200, "reads": 0, "keys": 10}))
        .lasting(7_000);
    let found = views(&design.fault(3_000, 4_000, cut).fault(6_500, 500, crash));
    let lost = found.lost.expect("it is decided");
    assert!(lost > 0 && lost <= found.missing, "{found:?}");
}

#[test]
fn a_dead_letter_that_was_never_acknowledged_breaks_no_promise() {
    let design = draw(BOOK)
        .set("workers", json!({"delivery": "effectively_once", "window_ms": 2_000, "lateness_ms": 0}))
        .traffic(json!({"rate_per_s": 200, "reads": 0, "keys": 10}))
        .lasting(30_000)
        .fault(3_000, 3_000, json!({"pause": {"nodes": {"parts": ["app"]}}}));
    let found = views(&design);
    assert!(found.dead_letters_late > 0 && found.lost == Some(0), "{found:?}");
    assert_eq!(design.verdict(ONCE), Verdict::Kept);
}

#[test]
fn a_ring_that_passes_additions_on_to_their_replicas_counts_each_view_once() {
    for wires in ["workers>ring", "workers>app2 app2>ring"] {
        let design = one_sum(&format!("people>app app>log app>ring log>workers {wires}"))
            .traffic(json!({"keys": 50}))
            .set("ring", json!({"versions": "g_counter", "nodes": 6}));
        let found = views(&design);
        assert_eq!((found.counted, found.counted_twice), (found.taken, 0), "{wires}: {found:?}");
    }
}

#[test]
fn views_that_wait_for_their_flush_do_not_hide_duplicates() {
    let twice = [15_100, 15_500, 15_900, 19_700].map(|duration_ms| {
        let workers = json!({"window_ms": 60_000, "delivery": "at_least_once", "checkpoint_ms": 2_500});
        let design = draw(BOOK).set("workers", workers).traffic(json!({"rate_per_s": 300, "keys": 1}));
        views(&with_duplicates(design.lasting(duration_ms), 4_500)).counted_twice
    });
    assert!(twice[0] > 100 && twice.iter().all(|count| *count == twice[0]), "{twice:?}");
}

#[test]
fn the_store_that_was_wired_first_is_audited_whatever_its_name() {
    for (first, second) in [("db", "db2"), ("db2", "db")] {
        let design = one_sum(&format!("people>app app>log log>workers workers>{first} workers>{second}"));
        assert_eq!(
            design.fault(12_000, 500, crash(first, true)).verdict(NONE_LOST),
            Verdict::Broken,
            "{first}"
        );
    }
}

#[test]
fn the_page_learns_of_sums_that_a_store_has_lost_before_they_are_overdue() {
    let design = one_sum(BOOK).fault(7_000, 500, crash("db", true));
    let session = faultline_test_runs::run(faultline_test_runs::scenario(&design.0));
    let audited = session.clusters()[0].audited_views(faultline_engine::SimTime::from_ms(9_000));
    assert!(audited.is_some_and(|views| views.lost > 500), "{audited:?}");
}
