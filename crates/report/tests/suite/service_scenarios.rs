//! Checks over two seeds that each bundled counting scenario shows its intended effect.

use faultline_content::presets;
use faultline_report::service::ServiceReport;
use faultline_session::Session;
use faultline_session::bill::effort;
use faultline_test_runs::run;

/// Runs a bundled scenario with a seed. Returns the seed, each cluster's service report, and the session.
fn with_seed(name: &str, seed: u64) -> (u64, Vec<ServiceReport>, Session) {
    let mut scenario = presets::find(name).expect("it is bundled").scenario().expect("valid");
    scenario.seed = seed;
    let session = run(scenario);
    let of = |run| ServiceReport::of(run, session.now()).expect("a service");
    let reports = session.clusters().iter().map(of).collect();
    (seed, reports, session)
}

/// Runs a bundled scenario with seeds 1 and 2.
fn over_seeds(name: &str) -> Vec<(u64, Vec<ServiceReport>, Session)> {
    (1..=2).map(|seed| with_seed(name, seed)).collect()
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_hot_partition_falls_behind_and_sub_counts_keep_up() {
    for (seed, reports, _) in over_seeds("service-scale") {
        let [one, split] = &reports[..] else { panic!("two clusters") };
        let (late, soon) = (one.stored_after_ms.p99, split.stored_after_ms.p99);
        assert!(late > soon.map(|ms| 2.0 * ms), "seed {seed}: {late:?} {soon:?}");
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn workers_that_are_added_catch_up_and_cost_while_they_are_on() {
    for (seed, reports, session) in over_seeds("add-workers") {
        let [two, six] = &reports[..] else { panic!("two clusters") };
        let (late, soon) = (two.stored_after_ms.p99, six.stored_after_ms.p99);
        assert!(late > soon.map(|ms| 1.5 * ms), "seed {seed}: {late:?} {soon:?}");
        // Two for a minute, and four for half of one.
        let hours = (six.worker_hours - two.worker_hours) * 3_600.0;
        assert!((hours - 4.0 * 30.0).abs() < 8.0, "seed {seed}: {hours} s");
        let month = |cluster: usize| session.clusters()[cluster].summary(session.now()).cost.usd_per_month;
        let added = |cluster: usize| session.clusters()[cluster].usd_added_by_faults(session.now());
        assert_eq!(month(1), month(0), "seed {seed}: they are alike before the spike");
        assert!(added(1) > added(0), "seed {seed}: {} {}", added(0), added(1));
        assert_eq!((six.views.overdue, six.views.counted_twice), (0, 0), "seed {seed}: {:?}", six.views);
    }
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn a_crash_loses_or_doubles_or_neither() {
    for (seed, reports, _) in over_seeds("service-reliable") {
        let [most, least, exactly] = &reports[..] else { panic!("three clusters") };
        assert!(most.views.missing > 50 && most.views.counted_twice == 0, "seed {seed}: {:?}", most.views);
        assert!(
            least.views.missing == 0 && least.views.counted_twice > 500,
            "seed {seed}: {:?}",
            least.views
        );
        assert_eq!((exactly.views.missing, exactly.views.counted_twice), (0, 0), "seed {seed}");
    }
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn an_acknowledged_view_is_lost_unless_a_majority_had_it() {
    for (seed, reports, session) in over_seeds("acknowledgements") {
        let missing: Vec<u64> = reports.iter().map(|report| report.views.missing).collect();
        assert!(missing[0] > 100 && missing[1] > 100, "seed {seed}: {missing:?}");
        assert_eq!(missing[2..], [0, 0], "seed {seed}");
        let twice: Vec<u64> = reports.iter().map(|report| report.views.counted_twice).collect();
        assert!(twice[..3] == [0, 0, 0] && twice[3] > 0, "seed {seed}: {twice:?}");
        let p50 = |cluster: usize| session.clusters()[cluster].summary(session.now()).write.p50_ms;
        assert!(p50(0) < p50(1) && p50(1) < p50(2), "seed {seed}: {} {} {}", p50(0), p50(1), p50(2));
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn counting_in_memory_spares_the_database() {
    for (seed, reports, session) in over_seeds("service-fast") {
        let [each, gathered] = &reports[..] else { panic!("two clusters") };
        let writes = |report: &ServiceReport| report.row_writes_per_view.expect("views were taken");
        assert!(writes(each) > 3.0 * writes(gathered), "seed {seed}: {} {}", writes(each), writes(gathered));
        // Who reads feels it.
        let p50 = |cluster: usize| session.clusters()[cluster].summary(session.now()).read.p50_ms;
        assert!(p50(0) > p50(1), "seed {seed}: {} {}", p50(0), p50(1));
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn an_outage_of_thirty_seconds_costs_time_and_no_view() {
    for (seed, reports, _) in over_seeds("database-down") {
        let [report] = &reports[..] else { panic!("one cluster") };
        assert!(report.times_spilled > 0 && report.times_held_back > 0, "seed {seed}: {report:?}");
        assert!(report.stored_after_ms.p99 > Some(20_000.0), "seed {seed}: {:?}", report.stored_after_ms);
        // What is missing at the end is on its way: about a flush and a half.
        assert!(
            report.views.missing < 8_000 && report.views.counted_twice == 0,
            "seed {seed}: {:?}",
            report.views
        );
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn three_stores_count_the_same_and_cost_differently() {
    for (seed, reports, session) in over_seeds("which-store") {
        for report in &reports {
            let views = report.views;
            assert_eq!((views.missing, views.counted_twice), (0, 0), "seed {seed}: {views:?}");
            assert_eq!(views.counted, views.taken, "seed {seed}");
        }
        let of = |figure: fn(&ServiceReport) -> f64| reports.iter().map(figure).collect::<Vec<f64>>();
        assert_eq!(of(|report| report.joins_per_page.expect("pages")), [2.0, 1.0, 2.0], "seed {seed}");
        assert_eq!(of(|report| report.rows_renamed as f64), [1.0, 21.0, 1.0], "seed {seed}");
        let writes = of(|report| report.row_writes_per_view.expect("views"));
        assert!(
            writes[1] > 1.1 * writes[0],
            "seed {seed}: the most watched have rows of their own: {writes:?}"
        );
        let usd = |cluster: usize| session.clusters()[cluster].summary(session.now()).cost.usd_per_month;
        assert!(usd(1) < usd(0) && usd(0) < usd(2), "seed {seed}: two databases cost most");
        let parts = |cluster: usize| effort(&session, &session.clusters()[cluster]).technologies.len();
        assert!(parts(1) < parts(0) && parts(0) < parts(2), "seed {seed}: and are most to look after");
    }
}

#[test]
fn a_bug_stays_in_counts_and_not_where_views_are_stored() {
    for (seed, reports, _) in over_seeds("what-is-stored") {
        let [events, counts, both] = &reports[..] else { panic!("three clusters") };
        assert_eq!(
            (events.views.missing, both.views.missing),
            (0, 0),
            "seed {seed}: {:?} {:?}",
            events.views,
            both.views
        );
        assert!(counts.views.missing > 1_000, "seed {seed}: {:?}", counts.views);
        assert!(
            counts.stored_by_device.is_none()
                && events.stored_by_device.is_some()
                && both.stored_by_device.is_some()
        );
        let writes = |report: &ServiceReport| report.row_writes_per_view.expect("views were taken");
        assert!(writes(events) > 1.5 * writes(counts), "seed {seed}: {} {}", writes(events), writes(counts));
        let shown = |report: &ServiceReport| report.shown_after_ms.p50.expect("some are followed");
        assert!(shown(events) < shown(counts), "seed {seed}: {} {}", shown(events), shown(counts));
        let late = both.stored_after_ms.p99;
        assert!(late < Some(5_000.0), "seed {seed}: what is counted again is not stored late: {late:?}");
        let stored = |report: &ServiceReport| report.database_mb + report.object_store_mb;
        assert!(stored(events) > 4.0 * stored(counts), "seed {seed}: {} {}", stored(events), stored(counts));
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn the_rarer_the_jobs_the_later_the_counts_and_the_fewer_the_hours() {
    // Hours take their time.
    for (seed, reports, session) in [with_seed("stream-or-batch", 1)] {
        let delays: Vec<f64> =
            reports.iter().map(|report| report.stored_after_ms.p50.expect("followed")).collect();
        assert!(delays[1] > 10.0 * delays[0] && delays[2] > 5.0 * delays[1], "seed {seed}: {delays:?}");
        let hours: Vec<f64> = reports.iter().map(|report| report.worker_hours).collect();
        assert!(hours[1] < 0.1 * hours[0] && hours[2] < 0.6 * hours[1], "seed {seed}: {hours:?}");
        let usd = |cluster: usize| session.clusters()[cluster].summary(session.now()).cost.usd_per_month;
        assert!(usd(2) < usd(1) && usd(1) < 0.95 * usd(0), "seed {seed}: {} {} {}", usd(0), usd(1), usd(2));
        for report in &reports {
            assert_eq!(
                (report.views.missing, report.views.counted_twice),
                (0, 0),
                "seed {seed}: {:?}",
                report.views
            );
        }
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_name_stands_once_or_with_every_video() {
    for (seed, reports, _) in over_seeds("a-page-and-a-rename") {
        let rows: Vec<u64> = reports.iter().map(|report| report.rows_renamed).collect();
        assert_eq!(rows, [1, 21, 1], "seed {seed}");
        // Views, title and channel; or a video's row that has its channel's name.
        let asked = reports.iter().map(|report| (report.queries_per_page, report.joins_per_page));
        let of = |queries, joins| (Some(queries), Some(joins));
        assert_eq!(asked.collect::<Vec<_>>(), [of(3.0, 2.0), of(2.0, 1.0), of(3.0, 2.0)], "seed {seed}");
        let writes: Vec<f64> =
            reports.iter().map(|report| report.row_writes_per_view.expect("views")).collect();
        assert!(
            writes[1] > 1.2 * writes[0],
            "seed {seed}: rows of the most watched are written too: {writes:?}"
        );
        let disagreed: Vec<f64> = reports.iter().map(|report| report.names_disagreed_ms).collect();
        assert!(
            disagreed[1] > 50.0 + disagreed[0].max(disagreed[2]),
            "seed {seed}: row after row: {disagreed:?}"
        );
    }
}

#[test]
fn a_malformed_view_is_put_aside_or_stops_its_partition() {
    for (seed, reports, _) in over_seeds("poison") {
        let [aside, stuck] = &reports[..] else { panic!("two clusters") };
        assert!(
            aside.views.dead_letters_malformed > 0 && aside.log_lag_views < 3_000,
            "seed {seed}: {aside:?}"
        );
        assert!(stuck.log_lag_views > 5_000 && stuck.views.missing > 5_000, "seed {seed}: {stuck:?}");
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_field_is_added_without_errors_or_with() {
    for (seed, reports, session) in over_seeds("add-a-field") {
        let unknown: Vec<u64> = session
            .clusters()
            .iter()
            .map(|run| {
                let causes = run.summary(session.now()).causes;
                causes.iter().find(|(cause, _)| cause.contains("field")).map_or(0, |(_, count)| *count)
            })
            .collect();
        assert!(unknown[2] > 500, "seed {seed}: strict readers fail: {unknown:?}");
        assert_eq!((unknown[0], unknown[1], unknown[3]), (0, 0, 0), "seed {seed}");
        // Under a lock nobody writes: workers try again, and counts come late.
        let again = |cluster: usize| reports[cluster].row_write_retries;
        assert!(again(0) > 50 && again(1) < again(0) / 10, "seed {seed}: {} {}", again(0), again(1));
        let late = |cluster: usize| reports[cluster].stored_after_ms.p99;
        assert!(late(0) > late(1).map(|ms| ms + 100.0), "seed {seed}: {:?} {:?}", late(0), late(1));
    }
}
