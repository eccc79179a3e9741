//! Explanations name the fault that was injected, blame only faults that are necessary, and agree with traces.

use super::loaded_designs::{Loaded, check_all, many, one_of};
use faultline_cluster::causes::Effect;
use faultline_engine::{Purpose, SimDuration, SimTime, Stream};
use faultline_session::Session;
use faultline_session::frames::explanations;
use faultline_session::frames::figures;
use faultline_session::trace_view::TraceQuestion;
use faultline_test_runs::sketches::{drawn, sketch};
use faultline_test_runs::{run, scenario};
use faultline_test_worlds::seeds::Dice;
use faultline_words::explanation::Explanation;
use serde_json::{Value, json};

/// Fewer failed requests than this are no outage.
const FAILURES_MIN: u64 = 5;

fn failures(session: &Session) -> u64 {
    session.clusters()[0].recorder().counts.failures()
}

/// Returns a generated design: one under load, or one with many kinds of part. Also returns its servers.
fn design(seed: u64) -> (Value, Vec<String>, Dice) {
    if seed.is_multiple_of(2) {
        let Loaded { mut file, nodes, dice } = Loaded::draw(seed, 20, 60);
        file["duration_ms"] = 16_000.into();
        return (file, nodes, dice);
    }
    let mut file = drawn(&sketch(seed));
    file["workload"] = json!({"rate_per_s": 60, "reads": 0.5, "keys": 200, "clients": 3});
    (file["seed"], file["duration_ms"]) = (seed.into(), 16_000.into());
    let session = Session::open(scenario(&file), None, Vec::new(), None).unwrap();
    let names = session.clusters()[0].blueprint().directory.names.iter();
    let nodes = names.filter(|name| !name.starts_with("people")).cloned().collect();
    (file, nodes, Dice(Stream::new(seed, Purpose::Swarm, 10)))
}

/// Returns a fault of any kind that needs no special part, and the node that it names, if it names one.
fn any_fault(dice: &mut Dice, nodes: &[String]) -> (Value, Option<String>) {
    let node = one_of(dice, nodes);
    let (own, zone) = (json!({"nodes": [node]}), json!({"zones": ["a"]}));
    let faults = [
        json!({"crash": {"nodes": own}}),
        json!({"crash": {"nodes": own, "disk_lost": true}}),
        json!({"kill": {"nodes": own}}),
        json!({"restart": {"nodes": own}}),
        json!({"pause": {"nodes": own}}),
        json!({"slow_machine": {"nodes": own, "factor": 500}}),
        json!({"slow_disk": {"nodes": own, "factor": 2_000}}),
        json!({"errors": {"nodes": own, "share": 0.5}}),
        json!({"partition": {"groups": [own, {"all": true}]}}),
        json!({"one_way_cut": {"from": own, "to": {"all": true}}}),
        json!({"loss": {"to": own, "probability": 0.8}}),
        json!({"delay": {"from": own, "extra": {"constant_ms": 1_500}}}),
        json!({"crash": {"nodes": zone}}),
        json!({"partition": {"groups": [zone, {"all": true}]}}),
        json!({"load_spike": {"factor": 8}}),
        json!({"hot_key": {"share": 0.95}}),
        json!({"clock_drift": {"nodes": own, "rate": 20}}),
        json!({"switchover": {"shard": 1}}),
    ];
    let place = dice.below(faults.len() as u32) as usize;
    (faults[place].clone(), (place < 8).then_some(node))
}

fn with_faults(file: &Value, faults: &[Value]) -> Option<Session> {
    let mut file = file.clone();
    file["faults"] = json!(faults);
    Some(run(faultline_scenario::parse::parse(&file.to_string()).ok()?))
}

fn told(session: &Session) -> String {
    let lines =
        explanations(session, 0).into_iter().map(|Explanation { heading, effect, causes, end, .. }| {
            let causes =
                Vec::from_iter(causes.iter().map(|cause| format!("{:.2} {}", cause.share, cause.sentence)));
            format!("{heading}\n  {effect}\n  {}\n  {end}\n", causes.join("\n  "))
        });
    lines.collect()
}

/// The effects of all explanations add up to the figures above the picture, and no sentence has a node's file name.
fn check_totals(session: &Session) -> Result<(), String> {
    let (run, all) = (&session.clusters()[0], explanations(session, 0));
    let (figures, effects) =
        (figures(session, run), || all.iter().flat_map(|explanation| &explanation.effects));
    let sum = |name: &str| {
        effects().filter(|effect| effect.effect == name).filter_map(|effect| effect.count).sum::<u64>()
    };
    let (explained, shown) = (
        ["failures", "stale_reads", "lost_writes"].map(sum),
        [figures.unanswered(), figures.stale_reads, figures.answers.lost],
    );
    let said = told(session);
    match run.blueprint().directory.names.iter().find(|name| said.contains(*name) && name.contains('-')) {
        _ if explained != shown => Err(format!("{explained:?} are explained, of {shown:?}")),
        Some(name) => Err(format!("it says {name}")),
        None => Ok(()),
    }
}

fn check_known_fault(seed: u64) -> Result<bool, String> {
    let (file, nodes, mut dice) = design(seed);
    if failures(&run(scenario(&file))) > 0 {
        return Ok(false);
    }
    // Most faults are masked, so several are tried.
    for _ in 0..4 {
        let (fault, node) = any_fault(&mut dice, &nodes);
        let faults = [json!({"at_ms": 4_000, "for_ms": 1_000 + dice.below(5_000), "do": fault})];
        let Some(session) = with_faults(&file, &faults) else { continue };
        let report = |problem: String| format!("{problem}\n{}{}\n{file}", told(&session), faults[0]);
        check_totals(&session).map_err(report)?;
        if failures(&session) < FAILURES_MIN {
            continue;
        }
        let run = &session.clusters()[0];
        let causes = || run.causes().iter().filter(|cause| cause.effect == Effect::Failures);
        let main = causes().max_by_key(|cause| cause.count).unwrap();
        let unblamed: u64 = causes().filter(|cause| cause.fault.is_none()).map(|cause| cause.count).sum();
        let struck = node.and_then(|node| run.blueprint().directory.find(&node));
        // Work that has piled up, and a guard that stays closed, are told where they are.
        let is_named = |node| {
            causes().any(|cause| cause.nodes.contains(&node))
                || !["dead", "killed", "paused", "slow", "errors"].contains(&main.root.trouble.name())
        };
        return if main.fault.is_none() || 20 * unblamed > failures(&session) {
            Err(report(format!("{unblamed} failures have no fault")))
        } else if !struck.is_none_or(is_named) {
            Err(report("another node is named".to_string()))
        } else {
            Ok(true)
        };
    }
    Ok(false)
}

#[test]
fn the_main_cause_is_the_one_fault() {
    check_all(1..=24, check_known_fault);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn known_faults_many() {
    check_all(many(), check_known_fault);
}

/// Injects two random faults, and a third that touches no request: a slow disk or a wrong clock at a stateless node.
fn check_necessity(seed: u64) -> Result<bool, String> {
    let (file, nodes, mut dice) = design(seed);
    let stateless = Vec::from_iter(
        nodes.iter().filter(|name| name.contains("-service-") || name.contains("load-balancer")),
    );
    if stateless.is_empty() || failures(&run(scenario(&file))) > 0 {
        return Ok(false);
    }
    let idle = match (dice.below(2), json!({"nodes": stateless})) {
        (0, nodes) => json!({"slow_disk": {"nodes": nodes, "factor": 100}}),
        (_, nodes) => json!({"clock_skew": {"nodes": nodes, "offset_ms": 1}}),
    };
    let mut at = |at_ms: u32| json!({"at_ms": at_ms, "for_ms": 1_000 + dice.below(4_000), "do": any_fault(&mut dice, &nodes).0});
    let faults = [at(3_000), at(5_000), json!({"at_ms": 5_500, "do": idle})];
    let Some(session) = with_faults(&file, &faults) else { return Ok(false) };
    let report = |problem: String| format!("{problem}\n{}{}\n{file}", told(&session), json!(faults));
    check_totals(&session).map_err(report)?;
    let causes = explanations(&session, 0).into_iter().flat_map(|explanation| explanation.causes);
    let blamed = Vec::from_iter(causes.filter_map(|cause| Some((cause.fault? as usize, cause.effect))));
    if blamed.iter().any(|(fault, _)| *fault == 2) {
        return Err(report("the idle fault is blamed".to_string()));
    }
    if failures(&session) < FAILURES_MIN {
        return Ok(false);
    }
    // A fault can hide behind another that strikes the same requests, so each is removed as it is blamed.
    let (mut faults, mut session) = (faults.to_vec(), session);
    while failures(&session) >= FAILURES_MIN {
        let causes = session.clusters()[0].causes().iter().filter(|cause| cause.effect == Effect::Failures);
        let blamed = Vec::from_iter(causes.filter_map(|cause| cause.fault));
        if blamed.is_empty() {
            return Err(format!("no fault is blamed\n{}{}\n{file}", told(&session), json!(faults)));
        }
        let alone = Vec::from_iter(
            blamed
                .iter()
                .map(|fault| (*fault, faults[*fault].clone()))
                .collect::<std::collections::BTreeMap<_, _>>()
                .into_values(),
        );
        let unblamed = Vec::from_iter(faults.iter().filter(|fault| !alone.contains(fault)).cloned());
        let rest = with_faults(&file, &unblamed).unwrap();
        if failures(&rest) >= FAILURES_MIN && failures(&with_faults(&file, &alone).unwrap()) == 0 {
            return Err(format!(
                "the blamed faults do no harm, and the others do\n{}{}\n{file}",
                told(&session),
                json!(faults)
            ));
        }
        (faults, session) = (unblamed, rest);
    }
    Ok(true)
}

#[test]
fn without_the_blamed_faults_no_request_fails() {
    check_all(1..=16, check_necessity);
}

/// In these designs a hot key adds to a CDN's stale reads, but too little to be necessary or sufficient for them.
#[test]
fn harm_that_no_single_fault_explains_is_not_blamed_on_an_idle_one() {
    for seed in [105, 113, 165] {
        check_necessity(seed).unwrap_or_else(|problem| panic!("seed {seed}: {problem}"));
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn necessary_causes_many() {
    check_all(many(), check_necessity);
}

fn bundled(name: &str) -> Session {
    let mut session = Session::open(
        faultline_content::presets::find(name).unwrap().scenario().unwrap(),
        None,
        Vec::new(),
        None,
    )
    .unwrap();
    session.run_until(session.end());
    session
}

/// Traces the example of each main cause by a replay, which shares no code with the diagnosis.
fn assert_examples_are_real(session: &Session) {
    for explanation in (0..session.clusters().len()).flat_map(|cluster| explanations(session, cluster)) {
        for cause in explanation.main_causes().filter(|cause| cause.example.is_some()) {
            let (cluster, request) = (explanation.cluster, cause.example);
            let answer = TraceQuestion {
                cluster,
                example: cause.example_kind(),
                is_write: false,
                plan: None,
                request,
            }
            .answer(session);
            let trace = answer
                .waterfalls
                .first()
                .unwrap_or_else(|| panic!("{}: {}", session.scenario().name, cause.sentence));
            assert_eq!(
                trace.summary.contains("failed"),
                cause.effect == "failures",
                "{}: {}",
                cause.sentence,
                trace.summary
            );
            if ["slow_cores", "slow_disk", "hot_row"].contains(&cause.mechanism.as_str()) {
                let run = &session.clusters()[usize::from(cluster)];
                let part = |node: &u16| run.part_of(faultline_engine::NodeId(*node));
                assert!(
                    trace.path.iter().any(|node| part(node) == part(&cause.nodes[0])),
                    "{}",
                    cause.sentence
                );
            }
        }
    }
}

#[test]
fn a_cut_zone_is_told_as_a_zone_with_a_split_brain_and_the_old_reads_of_the_ring() {
    let session = bundled("zone-partition");
    let [database, ring] = [0, 1].map(|cluster| explanations(&session, cluster).remove(0));
    let mechanisms = |explanation: &Explanation| {
        Vec::from_iter(explanation.main_causes().map(|cause| cause.mechanism.clone()))
    };
    assert_eq!(database.heading, "Zone a was cut off from zone b and zone c, from 10.0 to 18.0 s.");
    assert_eq!(database.heading, ring.heading);
    // The cut also keeps writes from the caches of the proxies on its other side.
    assert_eq!(
        mechanisms(&database),
        ["replication_lag", "split_brain", "read_after_loss", "stale_cache", "partition"]
    );
    assert!(
        database.end.starts_with("The failures lasted until the fault ended")
            && database.end.contains("failover at"),
        "{}",
        database.end
    );
    assert_eq!(mechanisms(&ring), ["weak_quorum", "partition"]);
    assert_eq!(ring.effects[0].count, Some(session.clusters()[1].recorder().counts.stale_reads));
    let oldest = session.clusters()[1]
        .causes()
        .iter()
        .filter(|cause| cause.effect == faultline_cluster::causes::Effect::StaleReads);
    let oldest = oldest.map(|cause| cause.peak).fold(0.0, f64::max);
    assert_eq!(oldest, session.clusters()[1].recorder().stale_age_max.as_ms_f64());
    assert_examples_are_real(&session);
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_every_cause_of_a_bundled_scenario_shows_a_real_request() {
    for preset in faultline_content::presets::PRESETS
        .iter()
        .filter(|preset| preset.scenario().unwrap().script.is_none())
    {
        assert_examples_are_real(&bundled(preset.name));
    }
}

fn shop(database: Value, faults: Value) -> Value {
    json!({
        "version": 1, "name": "shop", "title": "Shop", "duration_ms": 12_000, "workload": {"rate_per_s": 100}, "faults": faults,
        "clusters": [{"design": {
            "parts": {"people": {"users": {}}, "app": {"service": {}}, "db": {"database": database}},
            "wires": [["people", "app"], ["app", "db"]],
        }}],
    })
}

#[test]
fn the_end_is_the_failover_or_the_fault_or_nothing() {
    let crash = |for_ms: Value| json!([{"at_ms": 2_000, "for_ms": for_ms, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-1"]}}}}]);
    let failover = json!({"replicas": 1, "config_nodes": 1});
    for (file, mechanism, end) in [
        (
            shop(failover.clone(), crash(6_000.into())),
            "failover",
            "A failover: **Database, server 2** took over",
        ),
        (shop(failover, crash(Value::Null)), "failover", "A failover: **Database, server 2** took over"),
        (
            shop(json!({}), crash(3_000.into())),
            "single_point_of_failure",
            "The failures outlasted the fault, which ended at 5.0 s, because",
        ),
        (shop(json!({"replicas": 1}), crash(Value::Null)), "no_failover", "Nothing ended it."),
    ] {
        let session = run(scenario(&file));
        let explanation = explanations(&session, 0).remove(0);
        let causes = Vec::from_iter(
            explanation
                .main_causes()
                .filter(|cause| cause.effect == "failures")
                .map(|cause| &cause.mechanism),
        );
        assert_eq!(causes, [mechanism], "{}", told(&session));
        assert!(explanation.end.starts_with(end), "{}", told(&session));
    }
}

#[test]
fn the_end_credits_what_stopped_the_harm_and_not_what_happened_beside_it() {
    let end =
        |name: &str, design: usize, place: usize| explanations(&bundled(name), design).remove(place).end;
    // A delay is lifted just after the failover, long after its own harm has stopped.
    let failover = end("semi-sync-degrades", 1, 0);
    assert!(failover.starts_with("A failover"), "{failover}");
    // The overload needs no fault, and a split cures it.
    let split = end("hot-shard-split", 0, 1);
    assert!(split.contains("when this was over: Shard 1 split"), "{split}");
}

#[test]
fn a_milder_fault_on_the_same_path_does_not_take_the_blame() {
    let (app, primary) = (json!({"parts": ["app"]}), json!({"nodes": ["db-mysql-1-1"]}));
    let slow = |factor: f64| json!({"slow_machine": {"nodes": primary, "factor": factor}});
    let delay = |ms: f64| json!({"delay": {"from": app, "to": primary, "extra": {"constant_ms": ms}}});
    let loss = json!({"loss": {"from": app, "to": primary, "probability": 0}});
    let cut = json!({"partition": {"groups": [app, primary]}});
    for (strong, mild) in [
        (json!({"slow_disk": {"nodes": primary, "factor": 500}}), slow(1.01)),
        (json!({"load_spike": {"factor": 10}}), slow(1.01)),
        (slow(50.0), delay(0.1)),
        (delay(1_500.0), delay(1.0)),
        (cut.clone(), delay(0.1)),
        (cut, loss),
        (json!({"crash": {"nodes": primary}}), json!({"pause": {"nodes": primary}})),
    ] {
        let faults = json!([{"at_ms": 2_000, "for_ms": 4_000, "do": strong}, {"at_ms": 2_500, "for_ms": 3_000, "do": mild}]);
        let session = run(scenario(&shop(json!({"read_service": {"constant_ms": 8}}), faults)));
        let explanation = explanations(&session, 0).remove(0);
        let mut blamed = Vec::from_iter(explanation.main_causes().map(|cause| cause.fault));
        blamed.dedup();
        assert_eq!(blamed, [Some(0)], "{}", told(&session));
    }
}

#[test]
fn an_explanation_without_harm_says_if_no_row_was_checked() {
    let faults =
        json!([{"at_ms": 2_000, "do": {"slow_machine": {"nodes": {"parts": ["app"]}, "factor": 1.01}}}]);
    let mut file = shop(json!({}), faults);
    let effect = |file: &Value| explanations(&run(scenario(file)), 0).remove(0).effect;
    assert_eq!(effect(&file), "Users saw no error and no long wait.");
    file["clusters"][0]["design"] = json!({
        "parts": {"people": {"users": {}}, "app": {"service": {}}, "mail": {"third_party": {}}},
        "wires": [["people", "app"], ["app", "mail"]],
    });
    assert!(effect(&file).contains("No row was checked"), "{}", effect(&file));
}

#[test]
fn a_fault_on_nodes_that_a_design_lacks_is_not_told_as_survived() {
    let session = bundled("clock-skew");
    let [database, ring] = [0, 1].map(|design| explanations(&session, design).remove(0).effect);
    assert_eq!(database, "The fault hit nothing: this design does not have what it is aimed at.");
    assert!(ring.contains("lost"), "{ring}");
}

#[test]
fn while_a_fault_lasts_only_the_numbers_of_its_explanation_change() {
    let file = shop(json!({}), json!([{"at_ms": 2_000, "do": {"pause": {"nodes": {"parts": ["db"]}}}}]));
    let mut session = Session::open(scenario(&file), None, Vec::new(), None).unwrap();
    let mut at = |ms: u64| {
        session.run_until(SimTime::from_ms(ms));
        let explanation = explanations(&session, 0).remove(0);
        (
            explanation.effects[0].count,
            (
                explanation.heading.clone(),
                Vec::from_iter(explanation.main_causes().map(|cause| cause.sentence.clone())),
                explanation.end.clone(),
            ),
        )
    };
    let (early, late) = (at(4_000), at(11_000));
    assert!(early.0 < late.0);
    assert_eq!(early.1, late.1);
}

#[test]
fn explanations_do_not_depend_on_how_a_run_is_stepped() {
    let mut file = shop(
        json!({"replicas": 1, "config_nodes": 1}),
        json!([{"at_ms": 2_013, "for_ms": 4_000, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-1"]}}}}]),
    );
    // Its buckets are longer than the interval of the diagnosis, and it ends within one.
    (file["duration_ms"], file["workload"]["rate_per_s"]) = (200_130.into(), 10.into());
    let whole = run(scenario(&file));
    let mut stepped = Session::open(scenario(&file), None, Vec::new(), None).unwrap();
    while stepped.now() < SimTime::from_ms(4_000) {
        stepped.step();
    }
    while !stepped.is_over() {
        stepped.run_until(stepped.now() + SimDuration::from_ms(77));
    }
    assert!(failures(&whole) > 0);
    assert_eq!(explanations(&stepped, 0), explanations(&whole, 0));
    check_totals(&whole).unwrap();
}

#[test]
fn the_example_of_a_lost_update_is_the_step_that_was_lost() {
    let session = bundled("double-booking");
    assert_examples_are_real(&session);
    let run = &session.clusters()[0];
    for cause in explanations(&session, 0).iter().flat_map(|explanation| &explanation.causes) {
        let (id, ended) = cause.example.unwrap();
        let id = faultline_workload::operation::OperationId(id);
        let request =
            faultline_session::tracing::find(&session, 0, id, faultline_engine::SimTime(ended)).unwrap();
        // A booking reads a seat, writes it, and then appends a payment, whose id the request has.
        assert_eq!(run.blueprint().kind_of(request.key), "seats");
        assert_eq!((request.id.0, request.completed.0), (id.0 + 1, ended));
    }
}

#[test]
fn an_anomaly_in_a_second_database_is_told_of_that_database() {
    let session = run(scenario(&json!({
        "version": 1, "name": "two", "title": "Two", "duration_ms": 6_000,
        "workload": {
            "rate_per_s": 300, "keys": 10, "data": {"pages": {}, "stock": {}},
            "requests": {
                "look": {"steps": ["read pages"]},
                "buy": {"steps": ["begin", "read stock", "write stock = stock - 1", "commit"]},
            },
        },
        "clusters": [{"design": {
            "parts": {
                "people": {"users": {}}, "app": {"service": {}},
                "a": {"database": {"name": "Catalogue"}},
                "b": {"database": {"name": "Warehouse", "isolation": "read_committed"}},
            },
            "wires": [["people", "app"], {"from": "app", "to": "a", "data": ["pages"]}, {"from": "app", "to": "b", "data": ["stock"]}],
        }}],
    })));
    let causes = explanations(&session, 0).remove(0).causes;
    let weak = causes.iter().find(|cause| cause.mechanism == "weak_isolation").unwrap();
    assert!(
        weak.sentence.contains("Warehouse") && !told(&session).contains("Catalogue"),
        "{}",
        told(&session)
    );
}

#[test]
fn the_example_of_an_old_read_can_be_a_probe() {
    let mut file = json!(
        faultline_content::presets::PRESETS
            .iter()
            .find(|preset| preset.name == "pbs-lnkd-ssd")
            .unwrap()
            .scenario()
            .unwrap()
    );
    file["duration_ms"] = 3_000.into();
    let session = run(scenario(&file));
    assert!(explanations(&session, 0)[0].causes[0].example.is_some());
    assert_examples_are_real(&session);
}

/// Explains a run of 20 s in which a service calls `parts`.
fn told_of(parts: Value, reads: f64, faults: Value) -> String {
    let mut file = shop(json!({}), faults);
    (file["duration_ms"], file["workload"]) = (20_000.into(), json!({"rate_per_s": 200, "reads": reads}));
    for (key, part) in parts.as_object().unwrap() {
        let design = &mut file["clusters"][0]["design"];
        design["parts"][key] = part.clone();
        design["wires"].as_array_mut().unwrap().extend((key != "db").then(|| json!(["app", key])));
    }
    told(&run(scenario(&file))).replace("**", "")
}

fn fault(at_ms: u32, for_ms: Option<u32>, kind: &str, node: &str, mut fields: Value) -> Value {
    fields["nodes"] = json!({"nodes": [node]});
    json!({"at_ms": at_ms, "for_ms": for_ms, "do": {kind: fields}})
}

#[test]
fn of_two_faults_each_is_told_for_what_it_did() {
    let (server, service) = ("db-mysql-1-1", "app-service-1");
    let slow = |kind: &str, factor: u32| fault(5_000, Some(5_000), kind, server, json!({"factor": factor}));
    let crash = |at_ms: u32, node: &str| fault(at_ms, None, "crash", node, json!({}));
    let errors =
        |at_ms: u32, share: f64| fault(at_ms, Some(4_000), "errors", service, json!({"share": share}));
    let ring = json!({"db": {"ring": {"r": 2, "w": 2}}});
    let second_crash = fault(8_000, Some(3_000), "crash", "db-ring-2", json!({}));
    let failover = json!({"db": {"database": {"replicas": 1, "config_nodes": 3}}});
    let cut = json!({"at_ms": 4_000, "for_ms": 3_000, "do": {"one_way_cut": {"from": {"nodes": [server]}, "to": {"nodes": ["db-mysql-1-2"]}}}});
    for (parts, reads, faults, says, says_not) in [
        (
            json!({}),
            1.0,
            json!([slow("slow_machine", 30), slow("slow_disk", 100)]),
            "Requests queued for",
            "waited for the disk",
        ),
        (ring, 0.7, json!([crash(5_000, "db-ring-1"), second_crash]), "no quorum", "A failure detector"),
        (
            failover.clone(),
            0.7,
            json!([crash(3_000, server), errors(12_000, 0.5)]),
            "took over at 4.",
            "did not end it",
        ),
        (
            json!({}),
            0.7,
            json!([slow("slow_machine", 30), errors(6_000, 0.005)]),
            "Slow requests (the p99)",
            "no error and no long wait",
        ),
        (
            json!({"cache": {"cache": {}}}),
            0.7,
            json!([crash(5_000, "cache-cache-1")]),
            "a cache outage",
            "single point",
        ),
        (
            failover,
            0.7,
            json!([cut, crash(6_000, server)]),
            "held them back: Messages from",
            "no error and no long wait",
        ),
        (
            json!({}),
            0.7,
            json!([crash(19_500, server)]),
            "when the run ended, and failed later",
            "no error and no long wait",
        ),
    ] {
        let told = told_of(parts, reads, faults);
        assert!(told.contains(says) && !told.contains(says_not), "{says}: {told}");
    }
}

#[test]
fn repeated_calls_are_blamed_on_a_fault_on_their_own_way() {
    let wires = "people>app app>db app>queue1 queue1>workers1 workers1>mail1 app>queue2 queue2>workers2 workers2>mail2";
    let mut file = faultline_test_runs::sketches::drawn(wires);
    file["duration_ms"] = 15_000.into();
    let crash = |at_ms: u32, part: &str| json!({"at_ms": at_ms, "for_ms": 6_000, "do": {"crash": {"nodes": {"parts": [part]}}}});
    file["faults"] = json!([crash(2_500, "workers2"), crash(3_000, "workers1")]);
    let session = run(scenario(&file));
    let run = &session.clusters()[0];
    let repeats = explanations(&session, 0)
        .remove(0)
        .causes
        .into_iter()
        .filter(|cause| cause.mechanism == "redelivery");
    let provider =
        |node: u16| run.blueprint().design.parts[run.part_of(faultline_engine::NodeId(node))].key.clone();
    let blamed = Vec::from_iter(repeats.map(|cause| (provider(cause.nodes[0]), cause.fault)));
    assert!(blamed.contains(&("mail2".to_string(), Some(0))), "{blamed:?}");
    assert!(
        blamed.iter().all(|(provider, fault)| (provider == "mail2") == (*fault == Some(0))),
        "{blamed:?}"
    );
}

#[test]
fn a_service_that_is_full_of_waiting_writes_is_told_as_a_cascade() {
    let mut file = drawn("people>app app>db app>queue queue>workers workers>db2");
    file["faults"] = json!([fault(2_000, Some(3_000), "crash", "queue-queue", json!({}))]);
    let cascade = |threads: u32| {
        let mut file = file.clone();
        file["clusters"][0]["design"]["parts"]["app"]["service"]["in_flight_max"] = threads.into();
        told(&run(scenario(&file))).contains("a cascading failure")
    };
    assert_eq!([cascade(10), cascade(1_000)], [true, false]);
}

#[test]
fn more_copies_are_not_advised_against_a_fault_that_strikes_the_whole_part() {
    let preset = faultline_content::presets::PRESETS.iter().find(|preset| preset.name == "short-links");
    let session = run(preset.unwrap().scenario().unwrap());
    let run = &session.clusters()[0];
    let cause =
        run.causes().iter().find(|cause| cause.mechanism == faultline_cluster::causes::Mechanism::NoNodeLeft);
    let fixes =
        Vec::from_iter(faultline_fixes::against(run, cause.unwrap()).into_iter().map(|change| change.fix));
    use faultline_fixes::Fix::{FastFailover, MoreCopies, MoreNodes};
    assert!(![MoreCopies, MoreNodes, FastFailover].iter().any(|fix| fixes.contains(fix)), "{fixes:?}");
}

#[test]
fn a_shorter_timeout_is_advised_only_to_callers_that_wait() {
    let is_advised = |kind: &str| {
        let mut file = drawn("people>app app>db");
        file["clusters"][0]["design"]["parts"]["db"]["database"] = json!({"replicas": 1});
        file["faults"] =
            json!([{"at_ms": 2_000, "for_ms": 3_000, "do": {kind: {"nodes": {"parts": ["db"]}}}}]);
        let session = run(scenario(&file));
        let run = &session.clusters()[0];
        let changes = faultline_fixes::against(run, &run.causes()[0]);
        changes.iter().any(|change| change.fix == faultline_fixes::Fix::ShortTimeout)
    };
    // The machine of a killed process refuses connections, whereas a crashed one does not answer.
    assert_eq!([is_advised("kill"), is_advised("crash")], [false, true]);
}

#[test]
fn a_cache_that_is_away_is_no_cause_of_failures_that_wait_for_a_log() {
    let preset = faultline_content::presets::PRESETS.iter().find(|preset| preset.name == "short-links");
    let mut file = json!(preset.unwrap().scenario().unwrap());
    let crash = json!({"at_ms": 6_300, "for_ms": 2_000, "do": {"crash": {"nodes": {"parts": ["cache"]}}}});
    file["faults"].as_array_mut().unwrap().insert(0, crash);
    let session = run(scenario(&file));
    let causes = explanations(&session, 0).into_iter().flat_map(|explanation| explanation.causes);
    let of_failures = Vec::from_iter(causes.filter(|cause| cause.effect == "failures"));
    assert!(!of_failures.is_empty());
    assert!(of_failures.iter().all(|cause| !cause.sentence.contains("Link cache")), "{}", told(&session));
}

#[test]
fn a_fault_that_lifts_the_latency_just_over_a_promised_limit_is_blamed() {
    let delay =
        |extra_ms: u32| json!({"delay": {"from": {"parts": ["db"]}, "extra": {"constant_ms": extra_ms}}});
    let mut file = drawn("people>app app>db");
    file["clusters"][0]["design"]["parts"]["app"]["service"] =
        json!({"service": {"constant_ms": 100}, "machine": {"cores": 32}});
    (file["duration_ms"], file["workload"]) = (10_000.into(), json!({"rate_per_s": 100, "reads": 1}));
    file["faults"] = json!([{"at_ms": 3_000, "for_ms": 5_000, "do": delay(35)}]);
    let effects = |file: &Value| {
        let causes =
            explanations(&run(scenario(file)), 0).into_iter().flat_map(|explanation| explanation.causes);
        Vec::from_iter(causes.map(|cause| (cause.effect, cause.fault)))
    };
    assert_eq!(effects(&file), []);
    file["checks"] = json!({"promises": ["p99-below:120ms"]});
    assert_eq!(effects(&file), [("slowness".into(), Some(0))]);
}

#[test]
fn the_end_mentions_requests_that_were_sent_during_a_fault_and_fail_after_the_run() {
    let mut file = drawn("people>app app>db");
    file["duration_ms"] = 30_000.into();
    file["workload"] = json!({"rate_per_s": 100, "reads": 0.5, "timeout_ms": 30_000});
    file["faults"] =
        json!([{"at_ms": 5_000, "for_ms": 8_000, "do": {"pause": {"nodes": {"parts": ["app"]}}}}]);
    let told = told(&run(scenario(&file)));
    assert!(told.contains("Some earlier ones waited on, and failed later."), "{told}");
}
