//! Tests random designs under one known fault: every failure has a cause, the advice fits the design, and the
//! design recovers.

use super::loaded_designs::{check_all, many, one_of};
use faultline_cluster::run::ClusterRun;
use faultline_cluster::trouble::Trouble;
use faultline_engine::{Purpose, SimTime, Stream};
use faultline_session::Session;
use faultline_session::frames::ending_of;
use faultline_test_runs::sketches::{drawn, sketch};
use faultline_test_runs::variation::vary;
use faultline_test_runs::{run, scenario};
use faultline_test_worlds::seeds::Dice;
use faultline_words::advice::against_failures;
use serde_json::{Value, json};

const FAULT_MS: u64 = 10_000;
const LATE_MS: u64 = 85_000;
const END_MS: u64 = 95_000;

/// Returns a design that the random generator cannot produce: a cache as the store, a shared rate limit, an
/// autoscaler, or two regions.
fn special(seed: u64) -> Value {
    let set = |mut file: Value, path: &str, value: Value| {
        *file.pointer_mut(&format!("/clusters/0/design/parts/{path}")).unwrap() = value;
        file
    };
    match seed % 4 {
        0 => set(drawn("people>app app>cache"), "cache/cache", json!({"replica": true})),
        1 => set(
            drawn("people>balancer balancer>app balancer>cache:count app>db"),
            "balancer/load_balancer",
            json!({"rate_limit": {"shared": true}}),
        ),
        2 => set(
            drawn("people>balancer balancer>app app>db"),
            "app/service",
            json!({"nodes": 2, "autoscaling": {"target_per_s": 12}}),
        ),
        _ => {
            let mut file =
                drawn("people>balancer people>balancer2 balancer>app balancer2>app2 app>db app2>db");
            file["zones"] = json!(["east-a", "west-a"]);
            file["regions"] =
                json!([{"name": "east", "zones": ["east-a"]}, {"name": "west", "zones": ["west-a"]}]);
            file["clusters"][0]["design"]["regions"] = json!([{"name": "east", "parts": ["balancer", "app", "db"]}, {"name": "west", "parts": ["balancer2", "app2"]}]);
            file
        }
    }
}

fn open(file: &Value) -> Session {
    let mut session = Session::open(scenario(file), None, Vec::new(), None).expect("it is valid");
    session.without_checkpoints();
    session
}

/// Runs until `at_ms`, and returns the numbers of failed requests and of waiting writes.
fn look(session: &mut Session, at_ms: u64) -> (u64, u64) {
    session.run_until(SimTime::from_ms(at_ms));
    let run = &session.clusters()[0];
    (run.recorder().counts.failures(), run.writes_waiting().unwrap_or(0))
}

/// Finds a change that the advice proposes although the part or its callers already have it. `design` is the
/// design's JSON with all defaults.
fn redundant(advice: &str, design: &Value, part: &str) -> Option<&'static str> {
    let section = |key: &str| design["parts"][key].as_object().unwrap().values().next().unwrap().clone();
    let is_on = |value: &Value| ![Value::Null, json!(false), json!(0)].contains(value);
    let ends = |wire: &Value| {
        (
            wire.get(0).unwrap_or(&wire["from"]).as_str().unwrap().to_string(),
            wire.get(1).unwrap_or(&wire["to"]).clone(),
        )
    };
    let callers = Vec::from_iter(
        design["wires"]
            .as_array()
            .unwrap()
            .iter()
            .map(ends)
            .filter(|(_, to)| to == part)
            .map(|(from, _)| from),
    );
    let all_callers = |kind: &str, has: &dyn Fn(Value) -> bool| {
        let mut own = callers.iter().filter(|key| key.starts_with(kind)).peekable();
        own.peek().is_some() && own.all(|key| has(section(key)))
    };
    let own = section(part);
    let proposals = [
        ("Add a replica that takes over", is_on(&own["replica"]) || is_on(&own["replicas"])),
        ("(persistence)", own["persistence"] == "every_write"),
        (
            "either of two replicas",
            own["replicas"].as_u64() >= Some(2) && own["replication"] != "synchronous",
        ),
        ("Add a configuration service", is_on(&own["config_nodes"])),
        ("(buffering)", is_on(&own["buffering"])),
        ("(pre-vote)", is_on(&own["raft"]["pre_vote"])),
        ("(check-quorum)", is_on(&own["raft"]["check_quorum"])),
        ("(a sloppy quorum)", is_on(&own["sloppy_quorum"])),
        ("Run a second node", own["nodes"].as_u64() >= Some(2)),
        ("(request coalescing)", is_on(&own["join_requests"])),
        (
            "(fsync)",
            is_on(&own["durable"])
                || [&own["sync"], &own["commit_log_sync"]].contains(&&json!("every_write")),
        ),
        ("(synchronous replication)", own["replication"] == "synchronous" || own["replication"] == "raft"),
        ("(Raft)", own["replication"] == "raft"),
        (
            "(health checks)",
            all_callers("balancer", &|own| {
                own["health_check"]["http"] == true
                    && own["health_check"]["interval_ms"].as_f64() <= Some(100.0)
                    && own["health_check"]["fall"].as_u64() <= Some(2)
            }),
        ),
        (
            "(time-outs and retries)",
            all_callers("app", &|own| {
                own["retries"]["attempt_timeout_ms"].as_f64().is_some_and(|ms| ms <= 300.0)
            }),
        ),
    ];
    proposals.into_iter().find(|(words, has)| *has && advice.contains(words)).map(|(words, _)| words)
}

fn check_diagnosis(session: &Session, broken: &str) -> Result<(), String> {
    let run: &ClusterRun = &session.clusters()[0];
    let failures: u64 = run.buckets().iter().map(|bucket| bucket.counts.failures()).sum();
    let blamed: u64 = run.blamed().iter().map(|blamed| blamed.failures).sum();
    if blamed != failures {
        return Err(format!("{blamed} of {failures} failures have a cause"));
    }
    let design = &serde_json::to_value(session.scenario()).unwrap()["clusters"][0]["design"];
    let part_of = |node| run.blueprint().design.parts[run.part_of(node)].key.clone();
    let Some(worst) = run.most_blamed() else { return Ok(()) };
    let is_of_links = matches!(
        worst.cause.trouble,
        Trouble::CutOff { .. } | Trouble::LeavesOut { .. } | Trouble::RetryStorm
    );
    if !is_of_links && !broken.starts_with(&format!("{}-", part_of(worst.cause.node))) {
        return Err(format!("{broken} was broken, and the cause is {worst:?}"));
    }
    let of_failures =
        run.blamed().iter().map(|blamed| (against_failures(run, &blamed.cause), part_of(blamed.cause.node)));
    let of_losses = run.losses().first().map(|loss| (ending_of(session).next, part_of(loss.node)));
    for (advice, part) in of_failures.chain(of_losses) {
        if let Some(words) = redundant(&advice, design, &part) {
            return Err(format!("{part} already has what “{words}” proposes: {advice}"));
        }
    }
    Ok(())
}

fn check(seed: u64) -> Result<bool, String> {
    let mut dice = Dice(Stream::new(seed, Purpose::Swarm, 9));
    let mut file = if seed.is_multiple_of(3) { special(seed) } else { drawn(&sketch(seed)) };
    file["workload"] = json!({"rate_per_s": 30, "reads": 0.5, "keys": 200, "clients": 4});
    (file["seed"], file["duration_ms"]) = (seed.into(), END_MS.into());
    vary(&mut file, 0.15, &mut dice.0);
    let mut calm = open(&file);
    // The fault is the only known cause only if the design gets through the whole run without it.
    let (failures, waiting) = look(&mut calm, END_MS);
    if failures > 0 || waiting > 200 {
        return Ok(false);
    }
    let names = calm.clusters()[0].blueprint().directory.names.iter();
    let node = one_of(
        &mut dice,
        &Vec::from_iter(
            names.filter(|name| !name.starts_with("people") && !name.ends_with("autoscaler")).cloned(),
        ),
    );
    let nodes = json!({"nodes": [node]});
    let fault = match dice.below(5) {
        0 | 1 => json!({"crash": {"nodes": nodes}}),
        2 => json!({"kill": {"nodes": nodes}}),
        3 => json!({"pause": {"nodes": nodes}}),
        _ => json!({"partition": {"groups": [nodes, {"all": true}]}}),
    };
    file["faults"] = json!([{"at_ms": FAULT_MS, "for_ms": 100 + dice.below(14_900), "do": fault}]);
    if faultline_scenario::parse::parse(&file.to_string()).is_err() {
        return Ok(false);
    }
    let mut session = open(&file);
    let (before, waited) = look(&mut session, LATE_MS);
    let (after, waits) = look(&mut session, END_MS);
    let recovered = match after - before {
        0 if waits > 200 && waits >= waited => Err(format!("{waits} writes wait, and {waited} did before")),
        0 => Ok(()),
        late => Err(format!("{late} requests fail a minute after the fault")),
    };
    recovered
        .and_then(|()| check_diagnosis(&session, &node))
        .map(|()| true)
        .map_err(|problem| format!("{problem}\n{file}"))
}

#[test]
fn designs_with_any_settings_name_their_fault_and_recover_from_it() {
    check_all(1..=12, check);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn one_fault_many() {
    check_all(many(), check);
}

#[test]
fn the_crash_of_every_kind_of_part_that_users_need_has_its_cause_and_advice() {
    for (wires, part, words) in [
        ("people>cdn cdn>app app>db", "cdn", "More nodes do not help"),
        ("people>balancer balancer>app app>db", "balancer", "Run a second load balancer"),
        ("people>app app>db", "app", "behind a pair of load balancers"),
        ("people>app app>db", "db", "Add a replica that takes over"),
        ("people>app app>ring", "ring", "(a circuit breaker)"),
        ("people>app app>cache", "cache", "Add a replica that takes over"),
        ("people>app app>db app>search", "search", "(change data capture)"),
        ("people>app app>db app>mail", "mail", "Call it later"),
        ("people>app app>db app>queue queue>workers workers>mail", "queue", "(a replicated log)"),
        ("people>app app>db app>log log>workers workers>db", "log", "(a circuit breaker)"),
    ] {
        let mut file = drawn(wires);
        file["faults"] = json!([{"at_ms": 2_000, "do": {"crash": {"nodes": {"parts": [part]}}}}]);
        let session = run(scenario(&file));
        let run = &session.clusters()[0];
        let cause = &run.most_blamed().unwrap_or_else(|| panic!("the crash of {part} has no cause")).cause;
        assert_eq!(run.blueprint().design.parts[run.part_of(cause.node)].key, part);
        assert!(against_failures(run, cause).contains(words), "{part}: {}", against_failures(run, cause));
        assert!(!against_failures(run, cause).contains("five replicas"), "the crash would strike those too");
    }
}
