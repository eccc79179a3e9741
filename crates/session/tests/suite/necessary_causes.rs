//! A fault is blamed if and only if it matters. The oracle runs the scenario file again without the fault.

use super::loaded_designs::{check_all, many, one_of};
use faultline_engine::{Purpose, SimDuration, SimTime, Stream};
use faultline_session::Session;
use faultline_session::frames::ending_of;
use faultline_session::frames::explanations;
use faultline_test_runs::sketches::drawn;
use faultline_test_runs::{input, run, scenario};
use faultline_test_worlds::seeds::Dice;
use faultline_words::explanation::Reason;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Fewer failed requests than this are no outage.
const FAILURES_MIN: u64 = 10;

fn causes(session: &Session) -> Vec<Reason> {
    explanations(session, 0).into_iter().flat_map(|explanation| explanation.causes).collect()
}

/// Returns the faults that are blamed for an effect.
fn blamed(session: &Session, effect: &str) -> BTreeSet<usize> {
    let named =
        |cause: Reason| cause.fault.into_iter().chain(cause.other_faults.into_iter().map(|(fault, _)| fault));
    causes(session)
        .into_iter()
        .filter(|cause| cause.effect == effect)
        .flat_map(named)
        .map(|fault| fault as usize)
        .collect()
}

/// Returns the mechanism and the fault of each main cause.
fn main_causes(session: &Session) -> Vec<(String, Option<u32>)> {
    causes(session)
        .into_iter()
        .filter(|cause| cause.is_main)
        .map(|cause| (cause.mechanism, cause.fault))
        .collect()
}

#[test]
fn runs_whose_truth_is_known_get_their_true_causes() {
    for (name, expected) in [
        ("runs/01-hanging-requests", &[("single_point_of_failure", Some(0))][..]),
        ("runs/06-unrelated-overload", &[("single_point_of_failure", Some(0)), ("overload", None)]),
        ("runs/07-mild-fault-and-delay", &[("slow_network", Some(1))]),
        ("runs/08-mild-fault-and-overload", &[("overload", None)]),
        ("runs/09-mild-fault-and-old-reads", &[("stale_cache", None)]),
        ("runs/11-retries-of-another", &[("single_point_of_failure", Some(0)), ("overload", None)]),
        ("runs/12-hot-row-of-another", &[("overload", None)]),
        ("runs/13-blocked-failover", &[("failover", Some(0)), ("failover_cooldown", Some(1))]),
        ("reports/14-slow-counters", &[("cache_timeout", Some(0))]),
        ("causes/brief-pause-in-overload", &[("overload", None)]),
        ("causes/slow-disk-breaks-a-promise", &[("slow_disk", Some(0))]),
        ("causes/slow-disk-beside-slow-data", &[("slow_disk", Some(0))]),
        ("causes/pause-beside-errors", &[("errors", Some(0)), ("single_point_of_failure", Some(1))]),
    ] {
        let found = main_causes(&run(scenario(&input(name))));
        let found = Vec::from_iter(found.iter().map(|(mechanism, fault)| (mechanism.as_str(), *fault)));
        assert_eq!(found, expected, "{name}");
    }
}

#[test]
fn a_fault_is_not_blamed_for_failures_that_come_anyway() {
    for name in ["causes/errors-of-a-provider", "causes/crash-during-overload"] {
        let (session, mut calm) = (run(scenario(&input(name))), input(name));
        calm["faults"] = json!([]);
        let failed = |session: &Session| session.clusters()[0].drained().recorder().counts.failures();
        let (with, without) = (failed(&session), failed(&run(scenario(&calm))));
        let of_fault = explanations(&session, 0).remove(0).effects;
        let blamed: u64 =
            of_fault.iter().filter(|one| one.effect == "failures").filter_map(|one| one.count).sum();
        // The two runs differ by chance too.
        let most = with.saturating_sub(without) + 3 * without.isqrt();
        assert!(blamed <= most, "{name}: {blamed} are blamed, of {with}; {without} fail without the fault");
    }
    let errors = explanations(&run(scenario(&input("causes/errors-of-a-provider"))), 0).remove(0);
    assert!(
        errors.end.contains("until the fault ended") && !errors.causes[0].sentence.contains("Provider"),
        "{errors:?}"
    );
}

#[test]
fn a_cause_names_the_setting_that_decided_and_the_advice_changes_it() {
    for (name, mechanism, setting, advice) in [
        ("runs/10-locks-of-another", "metadata_lock", "dbb.schema_change.lock_wait_ms", "a lock time-out"),
        ("runs/13-blocked-failover", "failover_cooldown", "db.failover.block_ms", "Failovers apart"),
        ("reports/03-frozen-cache", "cache_timeout", "app.cache_timeout_ms", "a short cache time-out"),
        (
            "reports/05-unclean-election",
            "unclean_election",
            "log.in_sync.unclean_election",
            "no unclean elections",
        ),
        ("causes/log-lacks-copies", "no_quorum", "log.in_sync.min_replicas", "fewer replicas in sync"),
        ("causes/log-needs-all-copies", "no_quorum", "log.in_sync.min_replicas", "fewer replicas in sync"),
        ("causes/restart-before-failover", "restart_before_failover", "redis.failover_ms", "faster failure"),
        ("causes/dead-letters-to-a-provider", "dead_letter", "q.deliveries_max", "without a limit"),
        ("reports/06-queue-in-memory", "unsynced_writes", "queue.durable", "Queue"),
        (
            "reports/11-job-longer-than-time-out",
            "acknowledgement_timeout",
            "queue.ack_timeout_ms",
            "Wait longer",
        ),
    ] {
        let session = run(scenario(&input(name)));
        let cause = causes(&session).into_iter().find(|cause| cause.mechanism == mechanism).expect(name);
        assert_eq!(cause.setting.as_deref(), Some(setting), "{name}");
        let next = ending_of(&session).next;
        assert!(next.contains(advice), "{name}: {next}");
    }
}

#[test]
fn failures_that_an_overload_takes_over_have_not_stopped() {
    let end = explanations(&run(scenario(&input("causes/overload-comes-sooner"))), 0).remove(0).end;
    assert!(end.contains("without the fault too"), "{end}");
}

#[test]
fn a_few_failures_are_not_called_none() {
    let next = ending_of(&run(scenario(&input("reports/13-few-failures")))).next;
    assert!(next.starts_with("Very few requests failed"), "{next}");
}

fn during(fault: Value) -> Value {
    json!({"at_ms": 3_000, "for_ms": 3_000, "do": fault})
}

#[test]
fn an_ordinary_crash_needs_no_second_run_and_a_slow_machine_needs_one() {
    let mut file = drawn("people>balancer balancer>app app>db");
    file["clusters"][0]["design"]["parts"]["db"]["database"] = json!({"replicas": 1, "config_nodes": 3});
    let mut second_runs = |kind: &str, mut fields: Value, node: &str| {
        fields["nodes"] = json!({"nodes": [node]});
        file["faults"] = json!([during(json!({kind: fields}))]);
        let session = run(scenario(&file));
        assert_eq!(blamed(&session, "failures"), [0].into(), "{kind} of {node}");
        session.clusters()[0].second_run_count()
    };
    for node in ["db-mysql-1-1", "app-service-1", "balancer-load-balancer-1"] {
        assert_eq!(second_runs("crash", json!({}), node), 0, "{node}");
    }
    assert_eq!(second_runs("slow_machine", json!({"factor": 500}), "db-mysql-1-1"), 1);
}

#[test]
fn a_fault_without_a_target_needs_no_second_run() {
    let crash = |node: &str| during(json!({"crash": {"nodes": {"nodes": [node]}}}));
    let mut file = drawn("people>app app>db");
    let other = drawn("people>db")["clusters"][0].clone();
    file["clusters"].as_array_mut().unwrap().insert(0, other);
    file["clusters"][0]["design"]["name"] = "Without a service".into();
    file["faults"] = json!([crash("app-service-1"), crash("db-mysql-1-1")]);
    let session = run(scenario(&file));
    assert_eq!(blamed(&session, "failures"), [1].into());
    assert_eq!(session.clusters()[0].second_run_count(), 0);
}

/// Returns a scenario in which the database pauses twice a second.
fn with_pauses(count: u64) -> Value {
    let pause = json!({"pause": {"nodes": {"parts": ["db"]}}});
    let mut file = drawn("people>app app>db");
    (file["workload"]["rate_per_s"], file["workload"]["timeout_ms"]) = (100.into(), 100.into());
    file["faults"] =
        (0..count).map(|at| json!({"at_ms": 1_000 + 500 * at, "for_ms": 200, "do": pause})).collect();
    file["duration_ms"] = (1_000 + 500 * count).into();
    file
}

#[test]
fn the_work_of_second_runs_grows_linearly_with_the_faults() {
    let [few, many] = [40, 160].map(|count| {
        let session = run(scenario(&with_pauses(count)));
        assert!(!causes(&session).is_empty());
        session.clusters()[0].second_run_events()
    });
    assert!(few > 0 && many < 5 * few, "{few} and {many} events");
}

#[test]
fn many_faults_get_the_same_causes_during_the_run_and_at_its_end() {
    let file = with_pauses(40);
    let mut session = Session::open(scenario(&file), None, Vec::new(), None).unwrap();
    for second in 1..=21 {
        session.run_until(SimTime::from_ms(second * 1_000));
        causes(&session);
    }
    assert_eq!(causes(&session), causes(&run(scenario(&file))));
}

#[test]
fn second_runs_are_freed_after_the_harm_and_the_explanation_stays_the_same() {
    let crash = |node: &str| during(json!({"crash": {"nodes": {"nodes": [node]}}}));
    let mut file = drawn("people>app app>db");
    let mut later = crash("db-mysql-1-1");
    later["at_ms"] = 40_000.into();
    let mut slow = during(json!({"slow_machine": {"nodes": {"nodes": ["app-service-1"]}, "factor": 500}}));
    slow["at_ms"] = 41_000.into();
    file["faults"] = json!([crash("app-service-1"), crash("db-mysql-1-1"), later, slow]);
    file["duration_ms"] = 50_000.into();
    let mut session = Session::open(scenario(&file), None, Vec::new(), None).unwrap();
    let mut live_at = |ms: u64| {
        session.run_until(SimTime::from_ms(ms));
        causes(&session);
        session.clusters()[0].live_second_run_count()
    };
    assert!(live_at(20_000) >= 2);
    assert_eq!(live_at(39_000), 0);
    assert!(live_at(50_000) > 0);
    assert_eq!(causes(&session), causes(&run(scenario(&file))));
}

#[test]
fn only_two_large_second_runs_stay_in_memory_and_the_explanation_stays_the_same() {
    let crash =
        |at_ms: u64, node: &str| json!({"at_ms": at_ms, "do": {"crash": {"nodes": {"nodes": [node]}}}});
    let mut file = drawn("people>app app>db");
    (file["workload"]["rate_per_s"], file["duration_ms"]) = (2_000.into(), 40_000.into());
    // The last fault begins while second runs are ahead of the run.
    file["faults"] = json!([
        crash(1_000, "db-mysql-1-1"),
        crash(1_000, "db-mysql-1-1"),
        crash(1_500, "db-mysql-1-1"),
        crash(37_000, "app-service-1")
    ]);
    let mut session = Session::open(scenario(&file), None, Vec::new(), None).unwrap();
    for second in 1..=40 {
        session.run_until(SimTime::from_ms(second * 1_000));
        causes(&session);
        let run = &session.clusters()[0];
        if second == 36 {
            assert!(run.second_run_count() >= 4, "{}", run.second_run_count());
            assert_eq!(run.live_second_run_count(), 2);
        }
    }
    assert_eq!(causes(&session), causes(&run(scenario(&file))));
}

#[test]
fn second_runs_within_a_budget_catch_up_and_give_the_same_causes() {
    let crash = |at_ms: u64| json!({"at_ms": at_ms, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-1"]}}}});
    let mut large = drawn("people>app app>db");
    (large["workload"]["rate_per_s"], large["duration_ms"]) = (2_000.into(), 21_000.into());
    large["faults"] = json!([crash(1_000), crash(1_000), crash(1_500)]);
    for file in [with_pauses(40), large] {
        let open = || Session::open(scenario(&file), None, Vec::new(), None).unwrap();
        let (mut limited, mut unlimited, mut interruptions) = (open(), open(), 0);
        for second in (2..=20).step_by(3) {
            limited.run_until(SimTime::from_ms(second * 1_000));
            unlimited.run_until(limited.now());
            let run = &limited.clusters()[0];
            loop {
                let before = run.second_run_events();
                run.budget_second_runs(Some(1_000));
                run.causes();
                assert!(run.second_run_events() < before + 2_000);
                if !run.exceeds_budget() {
                    break;
                }
                interruptions += 1;
                let (runs, events) = (run.second_run_count(), run.second_run_events());
                assert!(
                    interruptions < 10_000,
                    "{runs} runs do not catch up with {second} s in {events} events"
                );
            }
            assert_eq!(run.causes(), unlimited.clusters()[0].causes(), "at {second} s");
        }
        let [own, other] = [limited, unlimited].map(|session| session.clusters()[0].second_run_events());
        assert!(
            interruptions > 10 && own <= 3 * other,
            "{interruptions} interruptions, {own} and {other} events"
        );
    }
}

#[test]
fn only_two_second_runs_of_a_large_ring_stay_in_memory() {
    let pause = |node: u32| during(json!({"pause": {"nodes": {"nodes": [format!("db-ring-{node}")]}}}));
    let mut file = drawn("people>db");
    file["clusters"][0]["design"]["parts"]["db"] = json!({"ring": {"nodes": 150}});
    (file["faults"], file["duration_ms"]) = ((1..=6).map(pause).collect(), 5_000.into());
    let session = run(scenario(&file));
    causes(&session);
    let run = &session.clusters()[0];
    assert!(run.second_run_count() >= 4, "{}", run.second_run_count());
    assert!(run.live_second_run_count() <= 2, "{}", run.live_second_run_count());
}

#[test]
fn faults_that_are_each_enough_or_all_needed_are_all_named() {
    let crash = |node: &str| during(json!({"crash": {"nodes": {"nodes": [node]}}}));
    let mut file = drawn("people>app app>db");
    file["faults"] = json!([crash("app-service-1"), crash("db-mysql-1-1")]);
    let main = causes(&run(scenario(&file)))
        .into_iter()
        .max_by(|one, other| one.share.total_cmp(&other.share))
        .unwrap();
    assert_eq!((main.fault, main.other_faults), (Some(0), vec![(1, true)]));

    let mut file = drawn("people>db");
    file["clusters"][0]["design"]["parts"]["db"]["database"] = json!({"replication": "raft", "replicas": 2});
    file["faults"] = json!([crash("db-mysql-1-2"), crash("db-mysql-1-3")]);
    let session = run(scenario(&file));
    assert_eq!(blamed(&session, "failures"), [0, 1].into());
    assert!(causes(&session).iter().flat_map(|cause| &cause.other_faults).all(|(_, suffices)| !suffices));
}

/// Returns a design of two subsystems that share only their users, under a load that may overload one of them, with one
/// to three faults of any strength. `names` are the keys of the services and the stores.
fn generated(seed: u64, [app_a, store_a, app_b, store_b]: [&str; 4]) -> Value {
    let mut dice = Dice(Stream::new(seed, Purpose::Swarm, 11));
    let store = |dice: &mut Dice| {
        let time = json!({"constant_ms": one_of(dice, &[2, 2, 20, 50])});
        match dice.below(3) {
            0 => {
                json!({"database": {"replicas": 1, "config_nodes": 1, "read_service": time, "write_service": time}})
            }
            _ => json!({"database": {"read_service": time, "write_service": time}}),
        }
    };
    let service = |dice: &mut Dice| json!({"service": {"retries": (dice.below(3) == 0).then(|| json!({}))}});
    let parts = json!({
        "people": {"users": {}}, app_a: service(&mut dice), store_a: store(&mut dice), app_b: service(&mut dice), store_b: store(&mut dice),
    });
    let wire = |from: &str, to: &str, data: &str| json!({"from": from, "to": to, "data": [data]});
    let wires = [
        wire("people", app_a, "a"),
        wire(app_a, store_a, "a"),
        wire("people", app_b, "b"),
        wire(app_b, store_b, "b"),
    ];
    let fault = |dice: &mut Dice, place: u32| {
        let nodes = json!({"parts": [one_of(dice, &[app_a, store_a, app_b, store_b])]});
        let factor = one_of(dice, &[1.01, 1.1, 2.0, 10.0, 300.0]);
        let faults = [
            json!({"crash": {"nodes": nodes}}),
            json!({"pause": {"nodes": nodes}}),
            json!({"slow_machine": {"nodes": nodes, "factor": factor}}),
            json!({"slow_disk": {"nodes": nodes, "factor": factor}}),
            json!({"delay": {"to": nodes, "extra": {"constant_ms": one_of(dice, &[0.1, 20.0, 1_500.0])}}}),
            json!({"loss": {"to": nodes, "probability": one_of(dice, &[0.001, 0.7])}}),
            json!({"load_spike": {"factor": f64::min(factor, 4.0)}}),
        ];
        json!({"at_ms": 3_000 + 2_000 * place + dice.below(2_000), "for_ms": 500 + dice.below(6_000), "do": one_of(dice, &faults)})
    };
    let faults = Vec::from_iter((0..1 + dice.below(3)).map(|place| fault(&mut dice, place)));
    let ramp = (dice.below(2) == 0).then(|| json!({"from": 0.3, "over_ms": 12_000}));
    json!({
        "version": 1, "name": "two", "title": "Two", "seed": seed, "duration_ms": 20_000, "faults": faults,
        "workload": {"rate_per_s": 100, "data": {"a": {}, "b": {}}, "ramp": ramp},
        "clusters": [{"design": {"parts": parts, "wires": wires}}],
    })
}

const NAMES: [&str; 4] = ["appa", "dba", "appb", "dbb"];

fn failures(file: &Value) -> u64 {
    run(scenario(file)).clusters()[0].recorder().counts.failures()
}

fn check(seed: u64) -> Result<bool, String> {
    let file = generated(seed, NAMES);
    let session = run(scenario(&file));
    let (all, blamed) = (session.clusters()[0].recorder().counts.failures(), blamed(&session, "failures"));
    let faults = file["faults"].as_array().unwrap();
    let with = |is_kept: &dyn Fn(usize) -> bool| {
        let mut file = file.clone();
        file["faults"] =
            (0..faults.len()).filter(|fault| is_kept(*fault)).map(|fault| faults[fault].clone()).collect();
        failures(&file)
    };
    let is_same = |one: u64, other: u64| one.abs_diff(other) * 100 <= one;
    for fault in 0..faults.len() {
        let without = with(&|other| other != fault);
        // Of two faults that each suffice, the removal of one changes nothing either.
        let is_idle = is_same(all, without) && is_same(with(&|other| other == fault), with(&|_| false));
        let ends_harm = all >= FAILURES_MIN && 10 * without <= all;
        // A fault that adds a few failures to many is rightly blamed for exactly those.
        let own = session.clusters()[0].causes().iter().filter(|cause| {
            cause.effect == faultline_cluster::causes::Effect::Failures && cause.fault == Some(fault)
        });
        let is_exact = without < all && own.map(|cause| cause.count).sum::<u64>() == all - without;
        if is_idle && !is_exact && blamed.contains(&fault) || ends_harm && !blamed.contains(&fault) {
            let sentences = Vec::from_iter(
                causes(&session).into_iter().map(|cause| (cause.fault, cause.share, cause.sentence)),
            );
            return Err(format!(
                "{all} requests fail, and {without} without fault {fault}: {sentences:#?}\n{file}"
            ));
        }
    }
    Ok(all >= FAILURES_MIN)
}

#[test]
fn a_fault_that_changes_nothing_gets_no_blame_and_one_that_causes_the_harm_does() {
    check_all(1..=30, check);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn blame_many() {
    check_all(many(), check);
}

/// Returns the faults that have a large share of the failures, each with its mechanism.
fn large_causes(file: &Value) -> BTreeSet<(Option<u32>, String)> {
    let session = run(scenario(file));
    let causes = || {
        session.clusters()[0]
            .causes()
            .iter()
            .filter(|cause| cause.effect == faultline_cluster::causes::Effect::Failures)
    };
    let all: u64 = causes().map(|cause| cause.count).sum();
    let large = causes().filter(|cause| cause.count >= FAILURES_MIN.max(all / 10));
    large.map(|cause| (cause.fault.map(|fault| fault as u32), format!("{:?}", cause.mechanism))).collect()
}

#[test]
fn the_names_of_parts_change_no_cause() {
    for name in [
        "06-unrelated-overload",
        "08-mild-fault-and-overload",
        "11-retries-of-another",
        "13-blocked-failover",
    ] {
        let file = input(&format!("runs/{name}"));
        let renamed = file.to_string().replace("\"db", "\"a-store").replace("\"app", "\"z-site");
        assert_eq!(large_causes(&serde_json::from_str(&renamed).unwrap()), large_causes(&file), "{name}");
    }
}

#[test]
fn an_unconnected_subsystem_in_trouble_changes_no_cause() {
    let causes_at_b = |file: &Value| {
        let session = run(scenario(file));
        let run = &session.clusters()[0];
        let is_at_b = |node: &u16| run.blueprint().directory.names[usize::from(*node)].starts_with("dbb");
        let own = causes(&session)
            .into_iter()
            .filter(|cause| cause.effect == "failures" && cause.nodes.iter().all(is_at_b));
        BTreeSet::from_iter(own.map(|cause| (cause.mechanism, cause.fault)))
    };
    for name in ["runs/06-unrelated-overload", "runs/11-retries-of-another"] {
        let (troubled, mut calm) = (input(name), input(name));
        calm["faults"] = json!([]);
        assert_eq!(causes_at_b(&calm), [("overload".to_string(), None)].into(), "{name}");
        assert_eq!(causes_at_b(&troubled), causes_at_b(&calm), "{name}");
    }
}

#[test]
fn no_blame_is_taken_back_and_looking_changes_no_explanation() {
    for seed in 1..=8 {
        let file = generated(seed, NAMES);
        let mut session = Session::open(scenario(&file), None, Vec::new(), None).unwrap();
        let mut so_far = BTreeSet::new();
        while !session.is_over() {
            session.run_until(session.now() + SimDuration::from_ms(370));
            let now = BTreeSet::from_iter(causes(&session).into_iter().filter_map(|cause| cause.fault));
            assert!(
                now.is_superset(&so_far),
                "seed {seed} at {:?}: {so_far:?}, then {now:?}\n{file}",
                session.now()
            );
            so_far = now;
        }
        let whole = run(scenario(&file));
        assert_eq!(explanations(&session, 0), explanations(&whole, 0), "seed {seed}");
        assert_eq!(session.trace_hash(), whole.trace_hash());
    }
}
