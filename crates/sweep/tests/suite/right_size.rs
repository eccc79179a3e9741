//! Right-sizing: the cheapest design that keeps a target, the same on any number of workers.

use crate::sample_knobs::{KNOBS, counting, loaded};
use faultline_driver::driver::Driver;
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_judge::sizing::{SUCCESS_SHARE_MIN, Target};
use faultline_scenario::parse;
use faultline_scenario::prices::PriceSheet;
use faultline_session::measured::{Measured, measure};
use faultline_sweep::ahead::Ahead;
use faultline_sweep::right_size::{Job, SEEDS, Search};
use faultline_sweep::space::{self, Space};
use serde_json::{Value, json};

fn search(target: Target, runs: usize) -> Search {
    let scenario = loaded();
    Search::new(Space::new(&scenario, 1, KNOBS), target, scenario.seed, runs)
}

/// Runs a right-sizing search to its end. `order` can reorder each round's jobs, to simulate runs of
/// different speeds.
fn run_search(search: &mut Search, mut order: impl FnMut(&mut Vec<Job>)) {
    while !search.is_over() {
        let mut jobs = search.take_all();
        order(&mut jobs);
        for job in jobs {
            let scenario = search.points[job.point].scenario.clone();
            let measured = measure(scenario, job.seed, 1).expect("it is valid");
            search.hear(job, measured);
        }
    }
}

#[test]
fn a_worker_of_the_page_measures_the_same() {
    let scenario = loaded();
    let measure_by_worker = |scenario: String| {
        let message = ToWorker::Measure { scenario, seed: 5, cluster: 1 };
        // As it travels.
        let bytes = postcard::to_vec(&message).expect("it can be encoded");
        Driver::new().handle(postcard::from_bytes(&bytes).expect("it can be decoded"), &mut || 0.0)
    };
    let said = measure_by_worker(serde_json::to_string(&scenario).expect("JSON"));
    assert_eq!(said, [FromWorker::Measured(measure(scenario, 5, 1).expect("it is valid"))]);
    let said = measure_by_worker(r#"{"version": 1}"#.to_string());
    assert!(matches!(&said[..], [FromWorker::Refused(why)] if why.contains("is missing")), "{said:?}");
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn the_search_finds_the_cheapest_of_a_small_space_in_fewer_runs() {
    let limits = [
        Target { read_ms_p99_max: Some(12.0), success_share_min: Some(0.999), ..Target::default() },
        Target { write_ms_p99_max: Some(9.0), stale_share_max: Some(0.0), ..Target::default() },
        Target { read_ms_p99_max: Some(6.5), lost_writes_max: Some(0), ..Target::default() },
    ];
    let scenario = loaded();
    let space = Space::new(&scenario, 1, KNOBS);
    let mut all = Vec::new();
    for configuration in (0..27u8).map(|number| vec![number % 3, number / 3 % 3, number / 9]) {
        let Ok(candidate) = space.candidate(configuration) else { continue };
        let runs =
            (0..SEEDS).map(|n| measure(candidate.scenario.clone(), scenario.seed + n, 1).expect("valid"));
        all.push((candidate.fixed_usd_per_month, runs.collect::<Vec<_>>()));
    }
    assert_eq!(all.len(), 18, "R = 4 is more than N");
    let mut found = Vec::new();
    let spares = (0..SEEDS).map(|n| measure(scenario.clone(), scenario.seed + n, 1).expect("valid").spare);
    let spare_now = spares.min().expect("there are seeds");
    for (target, keeps_room) in [false, true].into_iter().flat_map(|room| limits.map(|one| (one, room))) {
        let keeping = all.iter().filter(|(_, runs)| {
            runs.iter().all(|run| target.misses(run).is_empty() && (!keeps_room || run.spare >= spare_now))
        });
        let costs = keeping.map(|(_, runs)| runs.iter().map(|run| run.usd_per_month).fold(0.0, f64::max));
        let cheapest = costs.fold(f64::INFINITY, f64::min);
        assert!(cheapest.is_finite(), "{target:?} can be kept");
        let mut space = Space::new(&scenario, 1, KNOBS);
        space.keeps_room = keeps_room;
        let mut search = Search::new(space, target, scenario.seed, 1_000);
        run_search(&mut search, |_| {});
        let best = search.best().expect("something keeps it");
        assert_eq!(search.points[best].usd_per_month(), cheapest, "{target:?}");
        assert!(search.is_exhausted());
        assert!(search.runs() < all.len() * SEEDS as usize, "{} runs", search.runs());
        found.push(cheapest);
    }
    let (found, with_room) = found.split_at(limits.len());
    assert!(with_room[0] > found[0], "room for a loss has a price: {with_room:?}, {found:?}");
    assert!(
        found.windows(2).any(|pair| pair[0] != pair[1]),
        "the limits ask for different things: {found:?}"
    );
}

#[test]
fn a_search_says_that_it_left_out_designs_without_the_node_of_a_fault() {
    let is_narrowed = |node: &str| {
        let mut scenario = serde_json::to_value(loaded()).expect("it is JSON");
        scenario["faults"] = json!([{"at_ms": 1_400, "do": {"crash": {"nodes": {"nodes": [node]}}}}]);
        let scenario = parse(&scenario.to_string()).expect("it is valid");
        let target = Target { read_ms_p99_max: Some(500.0), ..Target::default() };
        let mut search = Search::new(Space::new(&scenario, 1, KNOBS), target, 1, 2);
        run_search(&mut search, |_| {});
        search.is_narrowed_by_faults()
    };
    assert_eq!((is_narrowed("ring-1"), is_narrowed("ring-6")), (false, true));
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn more_workers_than_a_round_has_runs_find_the_same_in_fewer_turns() {
    let target = Target { read_ms_p99_max: Some(7.0), success_share_min: Some(0.99), ..Target::default() };
    // Every free worker takes a run, and `finishing` of those under way end before the next turn.
    let searched = |workers: usize, finishing: usize| {
        let (mut ahead, mut turns, mut busiest) = (Ahead::new(search(target, 25), workers), 0, 0);
        let mut under_way = Vec::new();
        while !ahead.search.is_over() {
            under_way.extend(std::iter::from_fn(|| ahead.take()).take(workers - under_way.len()));
            (turns, busiest) = (turns + 1, busiest.max(under_way.len()));
            assert!(ahead.search.is_over() || !under_way.is_empty(), "the search waits for nobody");
            for (task, scenario, seed) in under_way.split_off(under_way.len().saturating_sub(finishing)) {
                ahead.hear(task, measure(scenario, seed, 1).expect("it is valid"));
            }
        }
        let points: Vec<_> =
            ahead.search.points.iter().map(|point| (&point.configuration, &point.runs)).collect();
        (format!("{points:?} {:?}", ahead.search.best()), turns, busiest)
    };
    let (found, turns, _) = searched(8, 8);
    let (found_by_more, turns_of_more, busiest) = searched(23, 23);
    assert_eq!(found_by_more, found);
    assert_eq!(busiest, 23, "workers were idle");
    assert!(turns_of_more < turns, "{turns_of_more} turns, and {turns} without guesses");
    assert_eq!(searched(11, 2).0, found, "where guesses are still under way when they are asked for");
}

#[test]
fn what_is_tried_does_not_depend_on_which_run_is_over_first() {
    let target = Target { read_ms_p99_max: Some(7.0), success_share_min: Some(0.99), ..Target::default() };
    let told = |order: fn(&mut Vec<Job>)| {
        let mut search = search(target, 25);
        run_search(&mut search, order);
        let points: Vec<_> = search.points.iter().map(|point| (&point.configuration, &point.runs)).collect();
        format!("{points:?} {:?} {:?}", search.best(), search.frontier())
    };
    let in_order = told(|_| {});
    assert_eq!(told(|jobs| jobs.reverse()), in_order);
    assert_eq!(told(|jobs| jobs.sort_by_key(|job| job.point * 7 % 5)), in_order);
}

#[test]
fn a_limit_is_missed_where_all_of_a_kind_fail_and_not_where_there_are_none() {
    let most = Some(500.0);
    let target = Target {
        read_ms_p99_max: most,
        write_ms_p99_max: most,
        stale_share_max: Some(1.0),
        ..Target::default()
    };
    let missed = |reads: f64, faults: Value| {
        let scenario = json!({
            "version": 1, "name": "one-sided", "title": "One-sided", "duration_ms": 2000,
            "workload": {"rate_per_s": 100, "keys": 50, "reads": reads},
            "clusters": [{"gossip_ring": {"nodes": 3, "r": 1, "w": 3}}], "faults": faults,
        });
        let measured = measure(parse(&scenario.to_string()).expect("it is valid"), 1, 0).expect("it runs");
        target.misses(&measured).iter().map(|miss| miss.limit).collect::<Vec<_>>()
    };
    assert_eq!(missed(1.0, json!([])), [""; 0]);
    assert_eq!(missed(0.0, json!([])), [""; 0]);
    assert_eq!(
        missed(0.5, json!([{"at_ms": 0, "do": {"crash": {"nodes": {"nodes": ["ring-1"]}}}}])),
        ["write p99"]
    );
}

#[test]
fn how_writes_are_confirmed_stays_where_there_are_none() {
    let changes_writes = |has_writes: bool| {
        let (scenario, target) = (loaded(), Target { read_ms_p99_max: Some(9.0), ..Target::default() });
        let mut search = Search::new(Space::new(&scenario, 1, space::KNOBS), target, scenario.seed, 200);
        // Another W than now is a little cheaper.
        run_said(&mut search, |search, job| {
            let point = &search.points[job.point];
            let saved =
                if search.space().differences(&point.configuration).contains("W") { 1.0 } else { 0.0 };
            Measured { has_writes, ..said(point.fixed_usd_per_month + 10.0 - saved, 1.0, 5.0) }
        });
        search.space().changes_writes(&search.points[search.best().expect("there is one")].configuration)
    };
    assert_eq!((changes_writes(true), changes_writes(false)), (true, false));
}

#[test]
fn a_search_takes_no_more_runs_than_it_may() {
    let impossible = Target { read_ms_p99_max: Some(0.001), ..Target::default() };
    for runs in [1, 2, 9, 17] {
        let mut search = search(impossible, runs);
        run_search(&mut search, |_| {});
        assert!(search.runs() <= runs, "{} of {runs}", search.runs());
        assert_eq!(search.best(), None);
        assert!(search.closest().is_some());
    }
}

#[test]
fn no_point_of_the_frontier_is_beaten_by_another() {
    let target = Target { read_ms_p99_max: Some(9.0), success_share_min: Some(0.9), ..Target::default() };
    let mut search = search(target, 60);
    run_search(&mut search, |_| {});
    let frontier = search.frontier();
    assert!(frontier.len() > 1, "{frontier:?}");
    let figures = |place: usize| {
        let point = &search.points[place];
        let stale = point.worst.and_then(|worst| worst.stale_share).unwrap_or(0.0);
        [point.usd_per_month(), point.ms_p99(), stale]
    };
    for place in &frontier {
        for other in 0..search.points.len() {
            let (one, other) = (figures(*place), figures(other));
            let is_beaten = one != other && one.iter().zip(&other).all(|(one, other)| other <= one);
            let is_sound = !search.points[*place].misses.iter().any(|miss| miss.limit == "success");
            assert!(is_sound && !is_beaten, "{one:?} by {other:?}");
        }
    }
    assert!(frontier.windows(2).all(|pair| figures(pair[0])[0] <= figures(pair[1])[0]), "by cost");
}

/// Builds fake measurements with the given cost, success rate and read latency.
fn said(usd_per_month: f64, success_share: f64, read_ms_p99: f64) -> Measured {
    Measured {
        falls_behind: false,
        spare: Default::default(),
        trace_hash: (usd_per_month * 1e3 + read_ms_p99 * 1e9) as u64,
        events: 1,
        usd_per_month,
        has_reads: true,
        has_writes: true,
        read_ms_p99: Some(read_ms_p99),
        write_ms_p99: Some(1.0),
        success_share: Some(success_share),
        stale_share: Some(0.0),
        lost_writes: 0,
        views: None,
    }
}

#[test]
fn a_search_says_where_the_cheapest_has_clearly_more_stale_reads() {
    let staler = |stale_share: f64, stale_share_max: Option<f64>| {
        let mut search =
            search(Target { read_ms_p99_max: Some(9.0), stale_share_max, ..Target::default() }, 40);
        run_said(&mut search, |search, job| match job.point {
            0 => said(1_000.0, 1.0, 5.0),
            point => {
                let usd = search.points[point].fixed_usd_per_month.min(900.0);
                Measured { stale_share: Some(stale_share), ..said(usd, 1.0, 5.0) }
            }
        });
        search.staler_percent()
    };
    assert_eq!((staler(0.25, Some(1.0)), staler(0.005, Some(1.0))), (Some((25.0, 0.0)), None));
    assert_eq!(staler(0.25, None), None, "without a limit, staleness is held where it is");
}

fn run_said(search: &mut Search, say: impl Fn(&Search, Job) -> Measured) {
    while !search.is_over() {
        for job in search.take_all() {
            let measured = say(search, job);
            search.hear(job, measured);
        }
    }
}

#[test]
fn a_design_that_fails_fast_is_not_the_cheapest_that_will_do() {
    // The smaller, the faster, for the less of its load it answers.
    let say = |search: &Search, job: Job| {
        let usd = search.points[job.point].fixed_usd_per_month;
        let fails = usd < 0.5 * search.points[0].fixed_usd_per_month;
        said(usd, if fails { 0.57 } else { 1.0 }, if fails { 1.0 } else { 8.0 })
    };
    let asked = Target { read_ms_p99_max: Some(9.0), ..Target::default() };
    let mut scenario = loaded();
    assert_eq!(asked.with_success(&scenario).success_share_min, Some(SUCCESS_SHARE_MIN));
    let mut search = search(asked.with_success(&scenario), 200);
    run_said(&mut search, say);
    let best = &search.points[search.best().expect("there is one")];
    assert_eq!(best.worst.and_then(|worst| worst.success_share), Some(1.0));
    assert!(
        search.rows().iter().all(|row| search.points[*row].worst.expect("run").success_share == Some(1.0))
    );

    scenario.checks.success_share_min = Some(0.9);
    assert_eq!(asked.with_success(&scenario).success_share_min, Some(0.9), "the scenario's own check");
    let own = Target { success_share_min: Some(0.5), ..asked };
    assert_eq!(own.with_success(&scenario), own, "whoever asks gets it");
}

#[test]
fn the_best_always_has_a_row() {
    let target = Target { read_ms_p99_max: Some(9.0), ..Target::default() };
    let mut beaten = 0;
    for runs in 3..30 {
        let mut search = search(target, runs);
        // Writes are no part of the target: something cheaper and as fast may miss it by its reads alone.
        run_said(&mut search, |search, job| {
            let usd = search.points[job.point].fixed_usd_per_month;
            let is_slow = job.point % 3 == 1;
            Measured { write_ms_p99: Some(20.0), ..said(usd, 1.0, if is_slow { 10.0 } else { 5.0 }) }
        });
        let (Some(best), rows) = (search.best(), search.rows()) else { continue };
        assert!(rows.contains(&best), "{runs} runs: {best} is not in {rows:?}");
        let usd = |row: &usize| search.points[*row].usd_per_month();
        assert!(rows.is_sorted_by(|one, other| usd(one) <= usd(other)), "by cost");
        beaten += u32::from(!search.frontier().contains(&best));
    }
    assert!(beaten > 0, "else the frontier would do");
}

#[test]
fn no_configuration_holds_fewer_copies_than_now_unless_somebody_asks() {
    let clusters = json!([
        {"sharded_sql": {"replicas": 2, "replication": "synchronous"}}, {"gossip_ring": {"n": 3, "w": 2}},
        {"sharded_sql": {"name": "Counts", "service": {}}}
    ]);
    let scenario = parse(&counting(clusters, json!([])).to_string()).expect("it is valid");
    let choices = |space: &Space, label: &str| {
        let knob = space.knobs.iter().find(|knob| knob.label == label);
        knob.map(|knob| knob.choices.iter().map(|choice| choice.label.clone()).collect::<Vec<_>>().join(" "))
    };
    for (cluster, label, copies, kept, all) in [
        (0, "Replicas", "Replicas: 2", Some("2 3"), "0 1 2 3"),
        (
            0,
            "A commit waits for",
            "A commit waits for: all replicas",
            Some("all replicas a majority (Raft)"),
            "no replica some replicas all replicas a majority (Raft)",
        ),
        (1, "W", "W: 2", Some("2 3"), "1 2 3"),
        (1, "N", "N: 3", Some("3 5"), "1 2 3 5"),
        (2, "Replicas of the log", "Replicas of the log: 3", None, "1 2 3"),
    ] {
        let space = Space::new(&scenario, cluster, space::KNOBS);
        assert_eq!(choices(&space, label).as_deref(), kept, "{label}");
        assert!(space.copies.iter().any(|own| own == copies), "{:?}", space.copies);
        assert_eq!(space.candidate(space.present()).expect("it is valid").scenario, scenario, "{label}");
        let space = Space::with_fewer_copies(&scenario, cluster, space::KNOBS);
        assert_eq!(choices(&space, label).as_deref(), Some(all), "{label}");
        assert!(space.copies.is_empty());
    }
}

#[test]
fn reads_that_meet_every_acknowledged_write_go_on_doing_so() {
    let clusters = json!([{"gossip_ring": {"n": 3, "r": 2, "w": 2}}]);
    let scenario = parse(&counting(clusters, json!([])).to_string()).expect("it is valid");
    let with = |space: &Space, label: &str, value: &str| {
        let mut configuration = space.present();
        let place = space.knobs.iter().position(|knob| knob.label == label).expect("there is such a knob");
        let choices = &space.knobs[place].choices;
        configuration[place] = choices.iter().position(|choice| choice.label == value).expect(value) as u8;
        space.candidate(configuration).is_ok()
    };
    let space = Space::new(&scenario, 0, space::KNOBS);
    assert!(space.copies.iter().any(|kept| kept == "R + W above N"), "{:?}", space.copies);
    assert!(!with(&space, "R", "1"), "reads of one node miss writes of two of three");
    assert!(!with(&space, "N", "5"), "two of five do not meet two others");
    assert!(with(&space, "R", "3") && with(&space, "W", "3"));
    assert!(with(&Space::with_fewer_copies(&scenario, 0, space::KNOBS), "R", "1"));

    let ring = json!({"nodes": 9, "n": 3, "n_per_region": true, "r": 2, "w": 2});
    let mut file = counting(json!([{"gossip_ring": ring}]), json!([]));
    let space = |file: &Value| Space::new(&parse(&file.to_string()).expect("it is valid"), 0, space::KNOBS);
    assert!(!with(&space(&file), "R", "1"), "three in the only region are three");
    file["regions"] = json!([{"name": "east", "zones": ["a"]}, {"name": "west", "zones": ["b", "c"]}]);
    assert!(with(&space(&file), "R", "1"), "two and two of six never met");
}

#[test]
fn no_run_goes_to_the_machine_or_the_cache_of_proxies_that_are_not_there() {
    let drawn = json!([{"design": {"parts": {"people": {"users": {}}, "db": {"database": {}}}, "wires": [["people", "db"]]}}]);
    let drawn = parse(&counting(drawn, json!([])).to_string()).expect("it is valid");
    let space = Space::new(&drawn, 0, space::KNOBS);
    let can_run = |labels: &[&str]| {
        let turned =
            |knob: &space::Knob| if labels.contains(&knob.label.as_str()) { knob.now + 1 } else { knob.now };
        space.candidate(space.knobs.iter().map(turned).collect()).is_ok()
    };
    assert!(!can_run(&["Proxy machine (db)"]) && !can_run(&["Cache (db)"]));
    assert!(can_run(&["Proxy machine (db)", "Query proxies (db)"]));
    assert!(can_run(&["Cache (db)", "Query proxies (db)", "Shard proxies (db)"]));
}

#[test]
fn every_knob_turns_something_and_its_machines_are_those_of_the_price_sheet() {
    let knobs: Value = serde_json::from_str(space::KNOBS).expect("JSON");
    let sheet = PriceSheet::bundled("aws-us-east-1-on-demand").expect("a sheet");
    for choice in
        knobs.as_array().expect("a list").iter().filter_map(|knob| knob["choices"].as_array()).flatten()
    {
        let Some(machine) = choice["value"]["machine_type"].as_str() else { continue };
        let item =
            sheet.items.iter().find(|item| item.item == machine).unwrap_or_else(|| panic!("{machine}"));
        let cores = choice["value"]["cores"].as_u64().expect("cores");
        assert!(item.vcpu.is_none_or(|vcpu| u64::from(vcpu) == cores), "{machine}");
    }
    let clusters = json!([
        {"sharded_sql": {}}, {"gossip_ring": {}}, {"sharded_sql": {"name": "SQL that counts", "service": {}}},
        {"gossip_ring": {"name": "Ring that counts", "service": {"metadata": {}}}}
    ]);
    let drawn = json!([{"design": {
        "parts": {"people": {"users": {}}, "app": {"service": {}}, "memory": {"cache": {}}, "db": {"database": {}}},
        "wires": [["people", "app"], ["app", "memory"], ["app", "db"]],
    }}]);
    let drawn = parse(&counting(drawn, json!([])).to_string()).expect("it is valid");
    let labels: Vec<String> =
        Space::new(&drawn, 0, space::KNOBS).knobs.iter().map(|knob| knob.label.clone()).collect();
    for wanted in ["Processes (app)", "Cache nodes (memory)", "MySQL machine (db)", "Replicas (db)"] {
        assert!(labels.iter().any(|label| label == wanted), "{wanted} is missing in {labels:?}");
    }
    let scenario = parse(&counting(clusters, json!([])).to_string()).expect("it is valid");
    let knobs = |cluster: usize| Space::new(&scenario, cluster, space::KNOBS).knobs.len();
    assert!(knobs(0) >= 9 && knobs(1) >= 5 && knobs(2) >= knobs(0) + 12);
    assert_eq!(
        knobs(3),
        knobs(1) + (knobs(2) - knobs(0)) + knobs(0),
        "names have a SQL cluster of their own"
    );
    for cluster in 0..4 {
        let space = Space::new(&scenario, cluster, space::KNOBS);
        let now = space.candidate(space.present()).expect("it is valid");
        for (place, knob) in space.knobs.iter().enumerate() {
            let others = (0..knob.choices.len() as u8).filter(|choice| *choice != knob.now);
            let changes = others.filter(|choice| {
                let mut configuration = space.present();
                configuration[place] = *choice;
                space.candidate(configuration).is_ok_and(|candidate| candidate.scenario != now.scenario)
            });
            assert!(changes.count() > 0, "{} does nothing", knob.label);
        }
    }
}

#[test]
fn views_that_come_late_are_missing_or_are_counted_twice_miss_the_target() {
    let service = |delivery: &str| {
        json!({"sharded_sql": {"name": delivery, "service": {"follow_every": 10, "workers": {
            "nodes": 2, "window_ms": 2_000, "delivery": delivery, "checkpoint_ms": 4_000}}}})
    };
    let clusters = json!([
        service("effectively_once"), service("at_most_once"), service("at_least_once"), {"gossip_ring": {}}
    ]);
    let crash = json!([{"at_ms": 7_900, "for_ms": 1_000, "do": {"crash": {"nodes": {"roles": ["worker"]}}}}]);
    let scenario = parse(&counting(clusters, crash).to_string()).expect("it is valid");
    let target = |ms| Target {
        shown_ms_p99_max: Some(ms),
        views_missing_max: Some(0),
        views_twice_max: Some(0),
        ..Target::default()
    };
    let misses = |cluster: usize, ms: f64| {
        let measured = measure(scenario.clone(), 1, cluster).expect("it is valid");
        target(ms).misses(&measured).iter().map(|miss| miss.limit).collect::<Vec<_>>()
    };
    // What is on its way when the run ends is not missing.
    assert_eq!(misses(0, 60_000.0), [""; 0]);
    assert_eq!(misses(0, 100.0), ["readable p99"], "counts are written once a second");
    assert_eq!(misses(1, 60_000.0), ["missing views"]);
    assert_eq!(misses(2, 60_000.0), ["views counted twice"]);
    assert_eq!(misses(3, 0.0), [""; 0], "nobody counts there");
}

#[test]
fn a_search_keeps_spare_nodes_and_looks_beyond_the_edge_of_its_range() {
    let scenario = faultline_test_runs::scenario(&json!({
        "version": 1, "name": "edge", "title": "Edge", "duration_ms": 2_000, "workload": {"rate_per_s": 500, "reads": 1, "zipf_theta": 0},
        "clusters": [{"sharded_sql": {"hash_shards": 1, "query_proxies": 3, "cache": {"entries": 0}, "read_service": {"constant_ms": 10}}}]
    }));
    let knobs = r#"[{"cluster": "sharded_sql", "label": "Shards", "path": "hash_shards", "more": true, "values": [1, 2]},
        {"cluster": "sharded_sql", "label": "Proxies", "path": "query_proxies", "spare": true, "more": true, "values": [1, 2, 3, 4]}]"#;
    assert_eq!(Space::with_fewer_copies(&scenario, 0, knobs).range(), "Shards 1 to 2; Proxies 1 to 4");
    let target = Target { read_ms_p99_max: Some(200.0), ..Target::default() }.with_success(&scenario);
    let mut search = Search::new(Space::new(&scenario, 0, knobs), target, 1, 40);
    while let Some(job) = search.take() {
        search.hear(job, measure(search.points[job.point].scenario.clone(), job.seed, 0).expect("valid"));
    }
    let best = &search.points[search.best().expect("three shards will do")];
    assert_eq!(search.space().words(&best.configuration), ["3", "2"], "within {}", search.space().range());
}

#[test]
fn the_cheapest_design_still_has_room_for_a_lost_machine() {
    let with = |nodes: u32| {
        faultline_test_runs::scenario(&json!({
            "version": 1, "name": "room", "title": "Room", "duration_ms": 4_000, "workload": {"rate_per_s": 500, "reads": 1},
            "clusters": [{"design": {"name": "Mine", "wires": [["people", "app"], ["app", "db"]], "parts": {
                "people": {"users": {}}, "app": {"service": {"nodes": nodes, "service": {"constant_ms": 6}}}, "db": {"database": {}}}}}]
        }))
    };
    let knobs = r#"[{"cluster": "service_part", "label": "Nodes", "path": "nodes", "spare": true, "more": true, "values": [1, 2, 3, 4, 6]}]"#;
    let target = Target { read_ms_p99_max: Some(200.0), ..Target::default() }.with_success(&with(4));
    for (space, survives) in
        [(Space::new(&with(4), 0, knobs), true), (Space::with_fewer_copies(&with(4), 0, knobs), false)]
    {
        let mut search = Search::new(space, target, 1, 20);
        while let Some(job) = search.take() {
            search.hear(job, measure(search.points[job.point].scenario.clone(), job.seed, 0).expect("valid"));
        }
        let best = &search.points[search.best().expect("something will do")];
        let nodes: u32 = search.space().words(&best.configuration)[0].parse().expect("a count");
        let missed = target.misses(&measure(with(nodes - 1), 1, 0).expect("valid"));
        assert!(nodes < 4 && missed.is_empty() == survives, "with one of {nodes} nodes less: {missed:?}");
    }
}

#[test]
fn where_all_are_far_too_slow_the_fastest_is_closest() {
    let mut search = search(Target { write_ms_p99_max: Some(0.01), ..Target::default() }, 8);
    run_search(&mut search, |_| {});
    let only_slow = search.points.iter().filter(|point| point.misses.len() == 1);
    let fastest = only_slow.map(|point| point.ms_p99()).fold(f64::INFINITY, f64::min);
    assert!(fastest < search.points[0].ms_p99(), "something is faster than the design as it is");
    assert_eq!(search.points[search.closest().expect("something was run")].ms_p99(), fastest);
}

#[test]
fn a_design_with_several_full_parts_is_grown_as_a_whole() {
    let slow = json!({"service": {"nodes": 1, "service": {"constant_ms": 10}}});
    let scenario = faultline_test_runs::scenario(&json!({
        "version": 1, "name": "full", "title": "Full", "duration_ms": 2_000, "workload": {"rate_per_s": 500, "reads": 1},
        "clusters": [{"design": {"wires": [["people", "a"], ["a", "b"], ["b", "c"], ["c", "db"]],
            "parts": {"people": {"users": {}}, "a": slow, "b": slow, "c": slow, "db": {"database": {}}}}}]
    }));
    let knobs = r#"[{"cluster": "service_part", "label": "Nodes", "path": "nodes", "more": true, "values": [1, 2, 3, 4, 6]}]"#;
    let target = Target { read_ms_p99_max: Some(200.0), ..Target::default() }.with_success(&scenario);
    let mut search = Search::new(Space::new(&scenario, 0, knobs), target, 1, 12);
    while let Some(job) = search.take() {
        search.hear(job, measure(search.points[job.point].scenario.clone(), job.seed, 0).expect("valid"));
    }
    assert_eq!(
        search.space().words(&search.points[search.best().expect("one will do")].configuration),
        ["4", "4", "4"]
    );
}
