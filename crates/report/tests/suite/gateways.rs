//! Tests the part `gateway`. The oracles are the senders' own counts, arithmetic on the settings, and the machines'
//! core time.

use faultline_cluster::deliveries::DeliveryFigures;
use faultline_engine::{Purpose, Stream};
use faultline_report::promises::PromiseStatus;
use faultline_report::verdict::Verdict;
use faultline_scenario::parse::parse;
use faultline_session::Session;
use faultline_test_runs::sketches::drawn;
use faultline_test_runs::story::tells;
use faultline_test_runs::{merge, run, scenario};
use serde_json::{Value, json};

const DIRECT: &str = "people>app app>db app>push";
const THROUGH_LOG: &str = "people>app app>db db>log log>workers workers>push";
const THROUGH_QUEUE: &str = "people>app app>db app>queue:notify queue>workers workers>push";
const ROUTINGS: [&str; 3] = ["registry", "publish_subscribe", "polling"];

/// Returns a scenario of 20 s with 100 messages a second, for 300 users in rooms of three unless `gateway` differs.
fn file(wires: &str, gateway: &Value, faults: &[Value]) -> Value {
    let mut file = drawn(wires);
    let mut section = json!({"connections": 300, "room_size": 3, "poll_ms": 2000});
    merge(&mut section, gateway);
    file["clusters"][0]["design"]["parts"]["push"]["gateway"] = section;
    merge(
        &mut file,
        &json!({"duration_ms": 20_000, "workload": {"rate_per_s": 100, "reads": 0, "keys": 1000, "zipf_theta": 0}, "faults": faults}),
    );
    file
}

fn fault(name: &str, node: &str, for_ms: u32) -> Value {
    json!({"at_ms": 3000, "for_ms": for_ms, "do": {name: {"nodes": {"nodes": [node]}}}})
}

fn play(file: &Value) -> (Session, DeliveryFigures) {
    let session = run(scenario(file));
    let figures = session.clusters()[0].deliveries().unwrap();
    (session, figures)
}

fn verdict(session: &Session, promise: &str) -> Verdict {
    PromiseStatus::of(promise.parse().unwrap(), &session.clusters()[0], session.script()).verdict()
}

fn verdicts(session: &Session) -> [Verdict; 3] {
    ["every-message-delivered", "delivered-once", "delivered-in-order"]
        .map(|promise| verdict(session, promise))
}

fn mechanisms(session: &Session) -> Vec<String> {
    let explanations = faultline_session::frames::explanations(session, 0);
    explanations.iter().flat_map(|own| own.main_causes()).map(|cause| cause.mechanism.clone()).collect()
}

fn has_cause(session: &Session, mechanism: &str) {
    let found = mechanisms(session);
    assert!(found.iter().any(|own| own == mechanism), "{mechanism} is not among {found:?}");
}

fn core_ms(session: &Session, prefix: &str) -> f64 {
    let world = session.clusters()[0].world();
    let bodies = world.node_ids().map(|node| world.body(node)).filter(|body| body.name().starts_with(prefix));
    bodies.map(|body| body.machine().busy_time().as_ms_f64()).sum()
}

#[test]
fn every_write_reaches_each_member_of_its_room() {
    for (wires, delivery) in
        [DIRECT, THROUGH_LOG, THROUGH_QUEUE].into_iter().flat_map(|wires| ROUTINGS.map(|own| (wires, own)))
    {
        let (session, figures) = play(&file(wires, &json!({"delivery": delivery, "hubs": 2}), &[]));
        let writes = session.clusters()[0].drained().recorder().counts.ok;
        assert_eq!((figures.delivered, figures.reconnects), (3 * writes, 0), "{wires}, {delivery}");
        assert_eq!(verdicts(&session), [Verdict::Kept; 3], "{wires}, {delivery}");
    }
}

#[test]
fn polling_costs_half_an_interval_and_a_request_for_each_user() {
    let users = |delivery: &str| json!({"delivery": delivery, "connections": 30_000, "simulated": 300});
    let (polling, polled) = play(&file(DIRECT, &users("polling"), &[]));
    assert!((900.0..1_100.0).contains(&polled.delay_ms.p50.unwrap()), "{polled:?}");
    // 30,000 users poll ten times, for 0.1 ms each.
    assert!((core_ms(&polling, "push-gateway") / 30_000.0 - 1.0).abs() < 0.05);

    let (pushing, pushed) = play(&file(DIRECT, &users("registry"), &[]));
    assert!(pushed.delay_ms.p99.unwrap() < 20.0, "{pushed:?}");
    assert!(core_ms(&pushing, "push-") < 0.1 * core_ms(&polling, "push-"));
}

#[test]
fn the_scale_changes_no_cost() {
    let cost = |simulated: u32| {
        let gateway = json!({"connections": 6000, "simulated": simulated, "room_size": 10});
        core_ms(&play(&file(DIRECT, &gateway, &[fault("kill", "push-gateway-1", 1000)])).0, "push-")
    };
    let ratio = cost(300) / cost(6_000);
    assert!((0.95..1.05).contains(&ratio), "{ratio}");
}

#[test]
fn apps_lose_what_they_missed_unless_they_resume() {
    let with = |resume: bool| json!({"resume": resume, "jitter": false, "reconnect_ms": 4000});
    let kill = [fault("kill", "push-gateway-1", 10_000)];
    let (session, figures) = play(&file(DIRECT, &with(false), &kill));
    // Each room has one member at the dead node, who is away for four seconds.
    assert!((340..460).contains(&figures.lost), "{figures:?}");
    assert_eq!(verdicts(&session), [Verdict::Broken, Verdict::Kept, Verdict::Kept]);
    assert!(session.narration().any(|line| tells(&line.text, "said.gateway.lost")));
    has_cause(&session, "no_resume");

    let (session, figures) = play(&file(DIRECT, &with(true), &kill));
    assert_eq!((verdicts(&session), figures.reconnects), ([Verdict::Kept; 3], 100));
    assert!((3_900.0..4_100.0).contains(&figures.delay_ms.max.unwrap()), "{figures:?}");
    has_cause(&session, "reconnecting");

    let mut short = with(true);
    short["history_ms"] = json!(1000);
    has_cause(&play(&file(DIRECT, &short, &kill)).0, "history_gone");
}

#[test]
fn a_kill_resets_connections_that_have_been_idle_since_the_start() {
    let kill = json!({"at_ms": 100, "for_ms": 100, "do": {"kill": {"nodes": {"nodes": ["push-gateway-1"]}}}});
    let (_, figures) = play(&file(DIRECT, &json!({"heartbeat_ms": 60_000, "reconnect_ms": 100}), &[kill]));
    assert!(figures.reconnects == 100 && figures.delay_ms.max.unwrap() < 500.0, "{figures:?}");
}

#[test]
fn a_silent_node_is_noticed_by_heartbeats() {
    let longest = |heartbeat_ms: u32| {
        let gateway =
            json!({"heartbeat_ms": heartbeat_ms, "timeout_ms": 1000, "reconnect_ms": 100, "nodes": 2});
        play(&file(DIRECT, &gateway, &[fault("crash", "push-gateway-1", 16_000)])).1.delay_ms.max.unwrap()
    };
    assert!((1_500.0..2_200.0).contains(&longest(1_000)));
    assert!((7_000.0..9_200.0).contains(&longest(8_000)));
}

#[test]
fn a_verdict_is_undecided_while_users_cannot_connect() {
    let (session, figures) = play(&file(DIRECT, &json!({"memory_mb": 1, "connection_kb": 20}), &[]));
    assert_eq!((figures.disconnected, figures.lost), (150, 0), "three nodes hold 50 connections each");
    assert_eq!(verdicts(&session), [Verdict::Undecided; 3]);
    assert_eq!(verdict(&session, "delivered-within:60s"), Verdict::Broken);
    has_cause(&session, "connection_memory");
}

#[test]
fn repeats_and_reordering_on_the_way_reach_the_recipients() {
    let crash = [json!({"at_ms": 3500, "for_ms": 1000, "do": {"crash": {"nodes": {"parts": ["workers"]}}}})];
    let with = |deduplicate: bool| play(&file(THROUGH_LOG, &json!({"deduplicate": deduplicate}), &crash)).0;
    assert_eq!(verdicts(&with(true)), [Verdict::Kept; 3]);
    assert_eq!(verdicts(&with(false)), [Verdict::Kept, Verdict::Broken, Verdict::Kept]);

    for (ordered, expected) in [(true, Verdict::Kept), (false, Verdict::Broken)] {
        let mut file = file(THROUGH_QUEUE, &json!({}), &[fault("pause", "workers-worker-1", 3000)]);
        file["clusters"][0]["design"]["parts"]["queue"]["queue"] = json!({"ordered": ordered});
        file["workload"]["keys"] = json!(5);
        assert_eq!(verdict(&play(&file).0, "delivered-in-order"), expected);
    }
}

#[test]
fn a_write_that_never_reaches_the_hub_is_not_delivered() {
    let (session, figures) = play(&file(DIRECT, &json!({}), &[fault("kill", "push-hub-1", 2000)]));
    assert!(figures.unpublished > 100 && figures.lost == 0, "{figures:?}");
    assert_eq!(verdict(&session, "every-message-delivered"), Verdict::Broken);
    let (session, _) = play(&file(THROUGH_LOG, &json!({}), &[fault("kill", "push-hub-1", 2000)]));
    assert_eq!(verdicts(&session), [Verdict::Kept; 3]);
}

#[test]
fn a_reconnect_storm_lasts_unless_handshakes_are_limited() {
    let with = |accept_queue: u32, is_polite: bool| {
        let gateway = json!({
            "connections": 200_000, "nodes": 4, "accept_queue": accept_queue, "backoff": is_polite, "jitter": is_polite,
        });
        let mut file = file(DIRECT, &gateway, &[fault("kill", "push-gateway-1", 1000)]);
        file["duration_ms"] = json!(60_000);
        play(&file)
    };
    let (session, stormy) = with(1_000_000, false);
    assert!(stormy.disconnected > 50_000, "the storm has spread to the other nodes' users: {stormy:?}");
    has_cause(&session, "reconnect_storm");
    let (_, calm) = with(2_000, true);
    assert_eq!((calm.disconnected, calm.reconnects), (0, 50_000));
}

#[test]
fn a_deploy_that_drains_spreads_the_reconnects() {
    let most_at_once = |drain_ms: u32| {
        let deploy = json!({"nodes": {"parts": ["push"]}, "rollout": {"drain_ms": drain_ms}});
        let gateway = json!({"connections": 30_000, "simulated": 600});
        let mut file = file(DIRECT, &gateway, &[json!({"at_ms": 1000, "do": {"deploy": deploy}})]);
        file["duration_ms"] = json!(60_000);
        let mut session = Session::open(scenario(&file), None, Vec::new(), None).unwrap();
        let mut disconnected = |step: u64| {
            session.run_until(faultline_engine::SimTime::from_ms(250 * step));
            session.clusters()[0].deliveries().unwrap().disconnected
        };
        let most = (1..=240).map(&mut disconnected).max().unwrap();
        assert_eq!(verdicts(&session), [Verdict::Kept; 3]);
        assert!(session.clusters()[0].rollouts()[0].completed.is_some());
        most
    };
    assert!(most_at_once(0) >= 9_000 && most_at_once(15_000) < 3_000);
}

#[test]
fn a_large_room_overloads_a_registry_first_and_then_one_core() {
    let with = |delivery: &str, share: f64| {
        let gateway = json!({"connections": 90_000, "simulated": 300, "large_room": 30_000, "delivery": delivery, "machine": {"cores": 8}});
        let mut file = file(
            THROUGH_LOG,
            &gateway,
            &[json!({"at_ms": 2000, "for_ms": 8000, "do": {"hot_key": {"share": share}}})],
        );
        file["workload"]["keys"] = json!(100_000);
        play(&file).0
    };
    // A message takes 600 ms at a registry, or 100 ms at each node.
    assert_eq!(verdict(&with("registry", 0.03), "delivered-within:1s"), Verdict::Broken);
    assert_eq!(verdict(&with("publish_subscribe", 0.03), "delivered-within:1s"), Verdict::Kept);
    let hot = with("publish_subscribe", 0.2);
    assert_eq!(verdict(&hot, "delivered-within:1s"), Verdict::Broken);
    has_cause(&hot, "hot_fan_out");
}

/// Draws settings and faults from the seed. With resume and deduplication, no fault that keeps the disks breaks a promise.
fn survives_random_faults(seed: u64) {
    let mut dice = Stream::new(seed, Purpose::Key, 0);
    let gateway = json!({
        "delivery": ROUTINGS[dice.below(3) as usize], "hubs": 1 + dice.below(2), "nodes": 1 + dice.below(3),
        "large_room": 30 * dice.below(2), "heartbeat_ms": 500 + dice.below(8_000), "timeout_ms": 500 + dice.below(8_000),
        "backoff": dice.chance(0.5), "jitter": dice.chance(0.5), "start_ms": dice.below(1_000),
    });
    let mut fault = |_| {
        let target = [
            json!({"nodes": ["push-gateway-1"]}),
            json!({"nodes": ["push-hub-1"]}),
            json!({"parts": ["push"]}),
        ];
        let nodes = &target[dice.below(3) as usize];
        let all = [
            json!({"crash": {"nodes": nodes}}),
            json!({"kill": {"nodes": nodes}}),
            json!({"pause": {"nodes": nodes}}),
            json!({"partition": {"groups": [nodes, {"all": true}]}}),
            json!({"one_way_cut": {"from": nodes, "to": {"all": true}}}),
            json!({"loss": {"from": nodes, "probability": 0.5}}),
            json!({"deploy": {"nodes": {"parts": ["push"]}, "rollout": {"drain_ms": 2000 * dice.below(2)}}}),
        ];
        json!({"at_ms": 1_000 + dice.below(12_000), "for_ms": 100 + dice.below(6_000), "do": all[dice.below(7) as usize]})
    };
    let mut file = file(THROUGH_LOG, &gateway, &Vec::from_iter((0..4).map(&mut fault)));
    merge(
        &mut file,
        &json!({"seed": seed, "network": {"stream_timeout_ms": 1000}, "workload": {"rate_per_s": 40, "reads": 0, "keys": 1000, "zipf_theta": 0.8}}),
    );
    let (session, figures) = play(&file);
    assert_eq!(verdicts(&session), [Verdict::Kept; 3], "seed {seed}: {figures:?}");
    mechanisms(&session);
}

#[test]
fn resuming_apps_get_every_message_once_and_in_order_under_any_fault() {
    (1..=12).for_each(survives_random_faults);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn resuming_apps_get_every_message_once_and_in_order_under_any_fault_many() {
    (13..=200).for_each(survives_random_faults);
}

#[test]
fn settings_that_do_not_fit_are_refused_with_their_place() {
    for (gateway, field) in [
        (json!({"connections": 5_000_000}), "simulated"),
        (json!({"room_size": 301}), "room_size"),
        (json!({"large_room": 300}), "large_room"),
        (json!({"room_size": 300, "hubs": 2}), "hubs"),
    ] {
        let error = parse(&file(DIRECT, &gateway, &[]).to_string()).unwrap_err().to_string();
        assert!(error.contains(&format!("push.gateway.{field}")), "{error}");
    }
}

#[test]
fn the_delay_of_a_later_step_begins_with_its_request() {
    let delay_ms = |steps: Value| {
        let mut file = file("people>app app>db app>push", &json!({}), &[]);
        file = super::size::with(
            file,
            &json!({"duration_ms": 3_000, "workload": {"requests": {"send": {"steps": steps}}}}),
        );
        let figures = play(&file).1;
        assert_eq!((figures.untimed, figures.unordered), (0, 0));
        figures.delay_ms.p50.unwrap()
    };
    assert!(
        delay_ms(json!(["read", "read", "read", "read", "read", "read", "write"]))
            > delay_ms(json!(["write"])) + 2.0
    );
}

#[test]
fn the_large_room_gets_messages_whichever_kind_of_data_is_pushed() {
    for pushed in ["bids", "prices"] {
        let mut file = file("people>app app>db", &json!({"large_room": 200}), &[]);
        let workload = json!({"zipf_theta": 0.9, "data": {"bids": {"share": 1}, "prices": {"share": 1}}});
        file = super::size::with(file, &json!({"duration_ms": 3_000, "workload": workload}));
        let design = &mut file["clusters"][0]["design"];
        design["wires"].as_array_mut().unwrap().push(json!({"from": "app", "to": "push", "data": [pushed]}));
        let figures = play(&file).1;
        assert!(figures.delivered > 6 * figures.messages, "{pushed}: {figures:?}");
    }
}

#[test]
fn the_writes_of_statements_spread_over_all_rooms() {
    use super::size::{PLACE, orders, with};
    let mut file = super::size::file(&json!({"database": {"tables": orders("100")}}), &[PLACE], &[]);
    file["clusters"][0]["design"]["wires"].as_array_mut().unwrap().push(json!(["app", "push"]));
    let gateway = |section: Value| {
        let mut file = file.clone();
        file["clusters"][0]["design"]["parts"]["push"] =
            json!({"gateway": with(json!({"connections": 300, "room_size": 1}), &section)});
        file
    };
    // Users who are away for good lack one message for each that their room gets, and half of them are away.
    let figures = play(&gateway(json!({"memory_mb": 1, "connection_kb": 20}))).1;
    assert!(figures.waiting.abs_diff(figures.delivered) < figures.messages / 6, "{figures:?}");
    let refusal =
        faultline_scenario::parse::parse(&gateway(json!({"large_room": 100})).to_string()).unwrap_err();
    assert!(refusal.to_string().contains("push.gateway.large_room"), "{refusal}");
}

fn deploy(strategy: &str) -> Value {
    let rollout = json!({"strategy": strategy, "drain_ms": 1000, "watch_ms": 2000});
    json!({"at_ms": 1000, "do": {"deploy": {"nodes": {"parts": ["push"]}, "rollout": rollout, "version": {"errors": 1}}}})
}

#[test]
fn a_canary_without_users_is_judged_when_it_gets_some() {
    let mut canary = file(DIRECT, &json!({}), &[deploy("canary")]);
    canary["duration_ms"] = json!(60_000);
    let (session, figures) = play(&canary);
    let is_told = |key| session.narration().any(|line| tells(&line.text, key));
    assert!(is_told("said.release.canary_idle") && is_told("said.release.rolled_back"));
    assert_eq!(figures.disconnected, 0);

    let (session, figures) = play(&file(DIRECT, &json!({}), &[deploy("rolling")]));
    assert_eq!(figures.disconnected, 300);
    has_cause(&session, "faulty_release");
}

#[test]
fn a_simulated_connection_has_to_fit_its_handshakes_into_the_time_out() {
    let refusal = |simulated: u32| {
        let gateway = json!({"connections": 300_000, "simulated": simulated, "handshake_ms": 5});
        parse(&file(DIRECT, &gateway, &[]).to_string()).err().map(|error| error.to_string())
    };
    assert!(refusal(599).is_some_and(|own| own.contains("at least 600")), "{:?}", refusal(599));
    assert_eq!(refusal(600), None);
}

#[test]
fn the_forecast_knows_the_thread_of_a_large_room() {
    let gateway = json!({
        "connections": 60_000, "simulated": 600, "large_room": 30_000, "message_ms": 0.05, "delivery": "publish_subscribe",
    });
    let mut hot = file(DIRECT, &gateway, &[]);
    merge(&mut hot["workload"], &json!({"rate_per_s": 30, "zipf_theta": 1.2}));
    let report = json!(faultline_report::run_report::RunReport::of(&play(&hot).0, None, None).clusters[0]);
    let first = &report["forecast"]["first"];
    assert_eq!((&first["resource"], &first["is_full"]), (&json!("room_thread"), &json!(true)), "{report}");
}

#[test]
fn many_nodes_move_a_reconnect_storm_to_the_hub() {
    let storm = |hubs: u32| {
        let gateway = json!({"connections": 1_000_000, "simulated": 1000, "nodes": 48, "hubs": hubs});
        let restart = json!({"at_ms": 2000, "do": {"restart": {"nodes": {"roles": ["gateway"]}}}});
        let mut file = file(DIRECT, &gateway, &[restart]);
        (file["duration_ms"], file["workload"]["rate_per_s"]) = (json!(60_000), json!(10));
        play(&file)
    };
    let (session, figures) = storm(1);
    assert!(figures.disconnected > 500_000, "{figures:?}");
    has_cause(&session, "hub_storm");
    assert_eq!(storm(4).1.disconnected, 0);
}
