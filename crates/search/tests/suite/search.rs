//! Checks that the fault search breaks breakable designs, spares safe ones, and gives reproducible answers.

use crate::known_designs::{BREAKABLE, GOOD, known, quests};
use faultline_jobs::JobSource;
use faultline_scenario::Scenario;
use faultline_scenario::fault_model::{FaultModel, Kind};
use faultline_scenario::parse::parse;
use faultline_scenario::promise::Promise;
use faultline_search::remedies::{Remedy, remedies};
use faultline_search::rig::{Done, Job, Rig};
use faultline_search::setup::{SearchSetup, end_ms};
use faultline_search::{Pass, Search, SearchRequest, find, judge};
use faultline_test_worlds::slices::slice;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{RngSeed, TestRunner};
use serde_json::{Value, json};

/// Returns whether the search breaks a design. If so, asserts that the resulting scenario reproduces the
/// break and needs every fault.
fn breaks_truly(request: SearchRequest) -> bool {
    let (promise, about) = (request.promise, format!("{}, seed {}", request.scenario.title, request.seed));
    let Some(broken) = find(request).expect("it can be searched").broken else { return false };
    let scenario = parse(&json!(broken.scenario).to_string()).expect("the answer is a scenario");
    let status = judge(&scenario, 0, &promise).expect("it runs");
    assert!(
        status.is_broken && status.amount == broken.amount,
        "{about}: {} is now {status:?}",
        broken.sentence
    );
    assert!(broken.is_smallest, "{about}: {} was not made smallest", broken.sentence);
    for place in 0..scenario.faults.len() {
        let mut fewer = scenario.clone();
        fewer.faults.remove(place);
        assert!(
            !judge(&fewer, 0, &promise).expect("it runs").is_broken,
            "{about}: fault {place} is not needed"
        );
    }
    !broken.faults.is_empty()
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn every_breakable_design_is_broken_by_one_of_the_first_guesses() {
    let all = quests(BREAKABLE, 1);
    assert!(all.len() >= 12);
    for request in all {
        let title = request.scenario.title.clone();
        assert!(breaks_truly(SearchRequest { schedules: 10, ..request }), "{title} held");
    }
}

fn good_designs_hold(pass: Pass, guesses: u32) {
    for request in slice(quests(GOOD, 1)) {
        let title = request.scenario.title.clone();
        let mut search =
            Search::new(SearchRequest { schedules: guesses, pass, ..request }).expect("it can be searched");
        faultline_jobs::finish(&mut search, std::thread::available_parallelism().map_or(1, usize::from));
        let finding = search.finding();
        let schedules = guesses + finding.single_faults.as_ref().map_or(0, |pass| pass.planned);
        println!("{title}: {}", finding.sentence());
        assert!(finding.has_held() && finding.schedules == schedules, "{title}: {}", finding.sentence());
        assert!(
            finding.closest.is_some() && finding.simulated_ms > 6_000.0 * f64::from(schedules),
            "{title}"
        );
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn good_designs_hold_against_guesses_changes_and_chance() {
    good_designs_hold(Pass::Skipped, 48);
}

#[test]
#[ignore = "cargo xtask test --long calibration"]
fn calibration_good_designs_hold_against_ten_thousand_schedules() {
    good_designs_hold(Pass::Whole, 10_000);
}

fn any_model() -> impl Strategy<Value = FaultModel> {
    let kinds = prop::sample::subsequence(Kind::ALL.to_vec(), 1..=9);
    (kinds, 1..4_u32, 1..5_u32, prop::bool::weighted(0.2), 1..9_u32).prop_map(
        |(kinds, at_a_time, in_all, zones, seconds)| FaultModel {
            kinds,
            at_a_time,
            in_all,
            zones,
            longest_ms: Some(f64::from(seconds) * 1e3),
            ..FaultModel::default()
        },
    )
}

#[test]
fn what_is_reported_reproduces_and_needs_every_fault() {
    let mut runner = TestRunner::deterministic();
    let cases = (0..12_usize, 1..1_000_u64, any_model(), any::<bool>());
    let is_broken = |_: &u32| {
        let (design, seed, faults, is_guided) = cases.new_tree(&mut runner).expect("a case").current();
        breaks_truly(SearchRequest {
            faults,
            is_guided,
            schedules: 12,
            ..quests(BREAKABLE, seed).swap_remove(design)
        })
    };
    let found = (0..16).filter(is_broken).count();
    assert!(found >= 4, "only {found} of 16 searches reported anything");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 16, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    #[ignore = "cargo xtask test --long seeds"]
    fn every_schedule_keeps_to_the_model(seed in 1..1_000_u64, model in any_model()) {
        let model = FaultModel { spare: vec!["db-mysql-1-2".to_string()], ..model };
        let request = SearchRequest { faults: model.clone(), seed, schedules: 80, ..known("Synchronous replication with") };
        let mut search = Search::new(request.clone()).expect("it can be searched");
        let (ticket, calm) = search.take().expect("a run without faults");
        // Every schedule gets the result of that run, so that the search goes on and on.
        let done = Rig::new(&request).expect("it runs").work(&calm);
        search.hear(ticket, done.clone());
        let directory = search.stage().directory.clone();
        let spared = directory.find("db-mysql-1-2").expect("a replica").0;
        while let Some((ticket, Job::Try { faults, .. })) = search.take() {
            prop_assert!((1..=model.in_all as usize).contains(&faults.len()));
            for one in &faults {
                let kind = Kind::of(&one.fault).expect("a kind of the models");
                let beside = faults.iter().filter(|other| other.at_ms <= one.at_ms && end_ms(other) > one.at_ms);
                prop_assert!(model.kinds.contains(&kind) && one.for_ms <= model.longest_ms, "{one:?}");
                prop_assert!(beside.count() <= model.at_a_time as usize, "{faults:?}");
                prop_assert!(kind.has_sides() || !directory.acts_on(&one.fault).contains(&spared), "{one:?}");
            }
            search.hear(ticket, done.clone());
        }
        prop_assert_eq!(search.schedules(), 80);
    }
}

#[test]
fn the_answer_is_the_same_in_any_order_of_results_and_after_stops() {
    for title in ["Semi-sync", "One server"] {
        let request = SearchRequest { schedules: 40, ..known(title) };
        let mut rig = Rig::new(&request).expect("it runs");
        let mut search =
            Search::new(SearchRequest { schedules: 7, ..request.clone() }).expect("it can be searched");
        for more in [0, 33] {
            search.allow_more(more);
            while !search.is_over() {
                // One job is lost with its worker, and the others come back in reverse.
                search.take();
                search.cancel();
                let jobs: Vec<_> = (0..3).map_while(|_| search.take()).collect();
                jobs.iter().rev().for_each(|(ticket, job)| search.hear(*ticket, rig.work(job)));
            }
        }
        assert_eq!(search.finding(), find(request).expect("it can be searched"), "{title}");
    }
}

#[test]
fn an_answer_that_was_not_made_smaller_says_so() {
    let finding = find(SearchRequest { shrinks: false, ..known("Semi-sync") }).expect("it can be searched");
    assert!(finding.caveat().contains("may also break it"), "{}", finding.caveat());
}

#[test]
fn a_promise_that_breaks_by_itself_needs_no_fault() {
    let finding = find(SearchRequest { promise: Promise::P99Below { ms: 1.0 }, ..known("One server") })
        .expect("it can be searched");
    assert!(
        finding.sentence().starts_with("Without any fault") && finding.schedules == 0,
        "{}",
        finding.sentence()
    );
}

#[test]
fn a_remedy_that_holds_is_told_from_one_that_does_not() {
    let request = known("Semi-sync");
    let faults = find(request.clone()).expect("it can be searched").broken.expect("it breaks").faults;
    let all = remedies(&SearchSetup::new(&request).expect("it is valid"), &faults);
    let weighed = |label: &str| {
        let number = all.iter().position(|remedy| remedy.label.contains(label)).expect(label);
        match Rig::new(&request).expect("it runs").work(&Job::Remedy { faults: faults.clone(), number }) {
            Done::Weighed(weighed) => weighed,
            other => panic!("{other:?}"),
        }
    };
    let (same, synchronous) = (weighed("as it is"), weighed("(synchronous replication)"));
    assert!(!same.holds && synchronous.holds_further, "{same:?}, {synchronous:?}");
    assert!(synchronous.usd_per_month > same.usd_per_month + 100.0, "{synchronous:?}");

    let lease = weighed("(fencing)");
    assert!(!lease.holds_further, "{lease:?}");
}

#[test]
fn the_remedies_of_a_store_in_memory_concern_only_that_store_and_begin_with_persistence() {
    let scenario =
        faultline_test_runs::scenario(&faultline_test_runs::sketches::drawn("people>app app>cache"));
    let request = SearchRequest::new(
        scenario,
        0,
        Promise::NoAcknowledgedWriteLost,
        FaultModel::named("one-crash").unwrap(),
    );
    let faults = find(request.clone()).unwrap().broken.unwrap().faults;
    let all = remedies(&SearchSetup::new(&request).unwrap(), &faults);
    assert!(
        all[1..]
            .iter()
            .all(|remedy| remedy.label.starts_with("Cache: ") && remedy.change.starts_with("cache: "))
    );
    assert!(all[1].label.ends_with("(persistence)"), "{}", all[1].label);
    assert!(!judge(&all[1].scenario, 0, &request.promise).unwrap().is_broken);
}

#[test]
fn a_crashed_queue_is_offered_a_log_and_its_crash_then_strikes_a_broker() {
    let file = faultline_test_runs::sketches::drawn("people>app app>db app>queue queue>workers workers>db");
    let promise = Promise::Answered { percent: 80.0 };
    let request = SearchRequest::new(faultline_test_runs::scenario(&file), 0, promise, FaultModel::default());
    let crash =
        json!([{"at_ms": 2000, "for_ms": 5000, "do": {"crash": {"nodes": {"nodes": ["queue-queue"]}}}}]);
    let all = remedies(&SearchSetup::new(&request).unwrap(), &serde_json::from_value(crash).unwrap());
    assert!(all[1].label.ends_with("(a replicated log)"), "{}", all[1].label);
    assert!(json!(all[1].scenario.faults).to_string().contains("queue-broker-1"));
    assert_eq!(
        [0, 1].map(|place| judge(&all[place].scenario, 0, &promise).unwrap().is_broken),
        [true, false]
    );
}

#[test]
fn promises_with_a_limit_measure_what_a_known_outage_did() {
    let crash = |for_ms: Value| {
        let faults =
            json!([{"at_ms": 5000, "for_ms": for_ms, "do": {"crash": {"nodes": {"parts": ["db"]}}}}]);
        Scenario { faults: serde_json::from_value(faults).expect("faults"), ..known("One server").scenario }
    };
    let amount = |scenario: Scenario, promise: &str| {
        judge(&scenario, 0, &promise.parse().expect("a promise")).expect("it runs").amount
    };
    // The machine is away for two seconds, and the server needs three to start.
    let answered = amount(crash(json!(2000)), "answered");
    assert!((70.0..80.0).contains(&answered), "a quarter of the run is an outage, and {answered} % succeed");
    let back_ms = amount(crash(json!(2000)), "back-within");
    assert!(
        (3_000.0..=4_200.0).contains(&back_ms),
        "it starts, and the last requests time out within a second, not {back_ms} ms"
    );
    assert!(amount(crash(Value::Null), "back-within") > 14_500.0, "a server that stays down is not back");
}

#[test]
fn an_answer_that_a_cut_delays_is_no_second_primary() {
    let request = known("A lease, and");
    let cut = json!([{"at_ms": 3000, "for_ms": 5000, "do": {"one_way_cut": {"from": {"nodes": ["db-mysql-1-1"]}, "to": {"all": true}}}}]);
    let session = faultline_test_runs::run(Scenario {
        faults: serde_json::from_value(cut).expect("faults"),
        ..request.scenario
    });
    let run = &session.clusters()[0];
    assert!(run.recorder().counts.split_brain_writes > 0, "no answer came after the promotion");
    assert_eq!(run.writes_of_deposed(), 0);
}

#[test]
fn a_write_that_a_ring_loses_is_told_and_shown() {
    let broken =
        find(known("A ring that answers before")).expect("it can be searched").broken.expect("it breaks");
    assert!(
        broken.evidence.is_some()
            && broken
                .story
                .iter()
                .any(|(_, line)| line.contains("no replica, log or queue can bring them back")),
        "{:?}",
        broken.story
    );
}

#[test]
fn a_crashed_service_is_offered_a_load_balancer_and_no_replica() {
    let request =
        SearchRequest { promise: Promise::Answered { percent: 95.0 }, ..known("A write to two stores") };
    let faults = find(request.clone()).expect("it can be searched").broken.expect("it breaks").faults;
    let labels: String = remedies(&SearchSetup::new(&request).expect("it is valid"), &faults)
        .into_iter()
        .map(|remedy| remedy.label)
        .collect();
    assert!(labels.contains("load balancer") && !labels.contains("replica"), "{labels}");
}

#[test]
fn transactions_are_mended_by_two_phases_by_locks_and_by_the_isolation_level() {
    let holding = |title: &str| {
        let request = known(title);
        let faults = find(request.clone()).expect("it can be searched").broken.expect("it breaks").faults;
        assert!(!faults.is_empty(), "{title} breaks by itself");
        let holds =
            |remedy: &Remedy| !judge(&remedy.scenario, 0, &request.promise).expect("it runs").is_broken;
        let all = remedies(&SearchSetup::new(&request).expect("it is valid"), &faults);
        all.into_iter().filter(holds).map(|remedy| remedy.label).collect::<Vec<_>>().join("; ")
    };
    let (torn, lost) = (holding("A transfer that commits on one"), holding("A read and a write"));
    assert!(torn.contains("two-phase commit"), "{torn}");
    assert!(lost.contains("for update") && lost.contains("(serializable)"), "{lost}");
}

#[test]
fn a_search_for_lost_writes_says_if_the_users_only_query() {
    let mut scenario = faultline_test_runs::scenario(&serde_json::json!({
        "version": 1, "name": "queries", "title": "Queries", "duration_ms": 5000,
        "workload": {"rate_per_s": 10, "keys": 1, "requests": {"look": {"steps": ["select a from t where id = ?"]}}},
        "clusters": [{"design": {
            "parts": {"people": {"users": {}}, "db": {"database": {"tables": "CREATE TABLE t (id INT PRIMARY KEY, a INT);"}}},
            "wires": [["people", "db"]],
        }}],
    }));
    let caveat = |scenario: &faultline_scenario::Scenario| {
        let request =
            SearchRequest::new(scenario.clone(), 0, Promise::NoAcknowledgedWriteLost, FaultModel::default());
        find(SearchRequest { schedules: 1, pass: faultline_search::Pass::Skipped, ..request })
            .unwrap()
            .caveat()
    };
    assert!(caveat(&scenario).contains("write nothing"));
    scenario.workload.requests.get_mut("look").unwrap().steps =
        vec!["UPDATE t SET a = 1 WHERE id = ?".into()];
    assert!(!caveat(&scenario).contains("write nothing"));
}
