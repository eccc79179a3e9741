//! Wires mean what people draw: their direction, their operations and shares, loops, and several parts of one kind.

use super::architectures::{Drawn, draw, handled, kill, unanswered};
use faultline_report::run_report::{ClusterReport, RunReport};
use faultline_report::verdict::Verdict;
use faultline_scenario::design::Design;
use faultline_scenario::parse::parse;
use faultline_session::warnings::warnings;
use faultline_test_runs::story::tells;
use faultline_test_runs::{merge, run, scenario};
use serde_json::{Value, json};

impl Drawn {
    /// Adds fields to the wire that is written as `from>to`.
    pub fn wire(mut self, ends: &str, fields: Value) -> Drawn {
        let (from, to) = ends.split_once('>').unwrap();
        let wires = self.0["clusters"][0]["design"]["wires"].as_array_mut().unwrap();
        let is_meant =
            |wire: &&mut Value| **wire == json!([from, to]) || wire["from"] == from && wire["to"] == to;
        let wire = wires.iter_mut().find(is_meant).unwrap();
        if wire.is_array() {
            *wire = json!({"from": from, "to": to});
        }
        merge(wire, &fields);
        self
    }

    pub fn meanings(&self) -> String {
        let design = Design::of(&scenario(&self.0).clusters[0]);
        Vec::from_iter(design.wires.iter().map(|wire| wire.meaning.name())).join(" ")
    }

    pub fn refusal(&self) -> String {
        parse(&self.0.to_string()).expect_err("it is refused").to_string()
    }

    pub fn verdict(&self, promise: &str) -> Verdict {
        let tree = self.clone().at("", json!({"checks": {"promises": [promise]}})).0;
        RunReport::of(&run(scenario(&tree)), None, None).checks[0].verdict
    }
}

fn writes(report: &ClusterReport) -> u64 {
    report.latency_ms.write.count
}

fn reads(report: &ClusterReport) -> u64 {
    report.latency_ms.read.count
}

#[track_caller]
fn assert_share(part: u64, whole: u64, share: f64) {
    // Four standard deviations of a binomial count, and a few requests that are under way.
    let slack = 4.0 * (whole as f64 * share * (1.0 - share)).sqrt() + 12.0;
    assert!(
        whole > 200 && (part as f64 - whole as f64 * share).abs() <= slack,
        "{part} of {whole} is not {share}"
    );
}

const CRAWLER: &str = "people>queue workers>queue workers>mail workers>queue2 workers2>queue2 workers2>files workers2>cache workers2>queue";

#[test]
fn plain_wires_of_the_books_run_with_their_usual_meaning() {
    for (wires, meanings) in [
        (CRAWLER, "instead read notify instead read write deduplicate requeue"),
        ("people>log log>workers workers>db", "instead read write"),
        ("people>queue queue>workers workers>mail", "notify read notify"),
        ("people>queue people>app app>db queue>workers workers>db", "instead ask ask read write"),
        ("people>app app>db people>log log>workers workers>files", "ask ask instead read write"),
        ("people>db people>app app>db", "ask ask ask"),
        (
            "people>app app>db app>log workers>queue log>workers queue>workers2 workers2>mail",
            "ask ask notify notify read read notify",
        ),
        (
            "people>app app>db app>queue queue>workers workers>mail workers>queue2 queue2>workers",
            "ask ask notify read notify requeue read",
        ),
        (
            "people>app app>db app>log log>workers workers>mail workers>log",
            "ask ask notify read notify requeue",
        ),
        ("people>app app>db app>queue queue>workers workers>app", "ask ask notify read requeue"),
        (
            "people>app app>db app>log log>workers workers>files workers>app2",
            "ask ask notify read write consult",
        ),
        ("people>app app>cache cache>db", "ask ask read_through"),
        ("people>app app>cache app>cache2 app>db", "ask cache cache ask"),
        ("people>app app>db app>search app>search2", "ask ask index index"),
        (
            "people>app app>db app>log app>log2 log>workers workers>mail log2>workers2 workers2>log3 workers2>log4 log3>workers3 workers3>mail2 log4>workers4 workers4>mail3",
            "ask ask notify notify read notify read notify notify read notify read notify",
        ),
        (
            "people>app app>db app>app2 app2>db2 app2>log workers>log workers>db2",
            "ask ask ask ask instead read write",
        ),
        (
            "people>app app>db people2>app2 app2>db app2>queue queue>workers workers>db",
            "ask ask ask ask notify read derive",
        ),
    ] {
        assert_eq!(draw(wires).meanings(), meanings, "{wires}");
        let report = draw(wires).lasting(5_000).run();
        assert_eq!((unanswered(&report), report.lost_acknowledged_writes), (0, 0), "{wires}");
        assert!(report.parts.values().all(|part| part.handled > 20), "{wires}: {:?}", report.parts);
        assert!(report.copies.iter().all(|copies| copies.missing + copies.effects_twice == 0), "{wires}");
    }
}

#[test]
fn the_direction_of_a_wire_to_a_source_changes_nothing_in_the_run() {
    let hash = |wires| draw(wires).lasting(3_000).run().trace_hash;
    assert_eq!(
        hash("people>app app>db app>log log>workers workers>db"),
        hash("people>app app>db app>log workers>log workers>db")
    );
}

#[test]
fn wires_that_ran_before_duplicates_could_be_dropped_keep_their_meaning() {
    let design = draw("people>app app>db app>queue workers>queue workers>cache workers>app2");
    assert_eq!(design.meanings(), "ask ask notify read invalidate write");
}

#[test]
fn the_ledger_follows_writes_from_users_through_two_queues() {
    let pipeline = draw("people>queue queue>workers workers>queue2 queue2>workers2 workers2>db");
    let report = pipeline.run();
    assert_eq!(
        (reads(&report), report.unchecked_operations),
        (0, 0),
        "users who only reach a queue only write"
    );
    assert!(writes(&report) > 900, "they send as many requests");
    assert_eq!(pipeline.verdict("no-acknowledged-write-lost"), Verdict::Kept);
    let cut = json!({"partition": {"groups": [{"parts": ["workers2"]}, {"parts": ["queue2"]}]}});
    let crash = json!({"crash": {"nodes": {"parts": ["queue2"]}, "disk_lost": true}});
    let lost = pipeline.fault(2_000, 2_500, cut).fault(4_000, 500, crash).run().lost_acknowledged_writes;
    assert!(
        (150..250).contains(&lost),
        "two seconds of writes waited in the second queue, and {lost} are lost"
    );
}

#[test]
fn a_loop_sends_its_share_round_again_for_ten_rounds_at_most() {
    // Each event is done once, and once more for each of its rounds.
    for (share, events_of_a_write) in [(None, 2.0), (Some(0.2), 1.25), (Some(1.0), 11.0)] {
        let looping =
            draw("people>queue queue>workers workers>db workers>queue").traffic(json!({"zipf_theta": 0}));
        let looping = looping.wire("workers>queue", share.map_or(json!({}), |share| json!({"share": share})));
        let report = looping.run();
        let found = handled(&report, "db") as f64 / writes(&report) as f64;
        assert!((found / events_of_a_write - 1.0).abs() < 0.08, "{share:?}: {found} events for each write");
        assert_eq!(report.lost_acknowledged_writes, 0, "follow-up events overwrite no row of a user");
    }
}

#[test]
fn a_circle_of_calls_is_refused() {
    let refusal = draw("people>app app>db app>app2 app2>app").refusal();
    assert!(refusal.contains("circle of calls"), "{refusal}");
}

#[test]
fn a_share_of_the_requests_takes_its_wire() {
    for (wires, canary, before) in [
        ("people>balancer balancer>app balancer>app2 app>db app2>db", "balancer>app2", "balancer"),
        ("people>app people>app2 app>db app2>db", "people>app2", "people"),
        ("people>app3 app3>app app3>app2 app>db app2>db", "app3>app2", "app3"),
        ("people>balancer balancer>app balancer>app2 app>db app2>db2", "balancer>app2", "balancer"),
    ] {
        let design =
            draw(wires).traffic(json!({"zipf_theta": 0, "keys": 10_000})).wire(canary, json!({"share": 0.1}));
        let report = design.run();
        assert_share(handled(&report, "app2"), handled(&report, before), 0.1);
        assert_share(handled(&report, "app"), handled(&report, before), 0.9);
        assert_eq!(
            (unanswered(&report), report.stale_reads, report.unchecked_operations),
            (0, 0, 0),
            "{wires}"
        );
    }
}

#[test]
fn reads_and_writes_take_their_own_wires() {
    let design =
        draw("people>balancer balancer>app balancer>app2 app>db app2>db").traffic(json!({"reads": 0.7}));
    let report = design.wire("balancer>app2", json!({"on": "writes"})).run();
    assert!(
        handled(&report, "app2").abs_diff(writes(&report)) < 3
            && handled(&report, "app").abs_diff(reads(&report)) < 3
    );
}

#[test]
fn a_read_model_is_stale_while_its_workers_are_down() {
    let design = draw("people>app app>db app>db2 db>log log>workers workers>db2")
        .wire("app>db2", json!({"on": "reads"}));
    assert_eq!(design.meanings(), "ask ask ask capture read write");
    let (calm, broken) = (design.run(), design.clone().fault(3_000, 2_000, kill("workers")).run());
    assert_eq!((calm.unchecked_operations, calm.lost_acknowledged_writes), (0, 0));
    assert!(
        broken.stale_age_ms_max > 3_000.0 && broken.stale_reads > 2 * calm.stale_reads,
        "{} and {}",
        calm.stale_reads,
        broken.stale_reads
    );
    assert_eq!(design.verdict("stores-agree"), Verdict::Kept);
}

#[test]
fn workers_recover_only_when_the_part_that_failed_takes_a_write() {
    let recoveries = |down_ms| {
        let design =
            draw("people>queue queue>workers workers>files workers>db").fault(1_000, down_ms, kill("db"));
        let session = run(scenario(&design.lasting(20_000).0));
        session.narration().filter(|line| tells(&line.text, "said.worker.answered")).count()
    };
    assert_eq!(recoveries(60_000), 0);
    assert!(recoveries(4_000) > 0);
}

#[test]
fn a_store_that_is_only_read_gets_a_warning() {
    let design = draw("people>app app>db app>db2").wire("app>db2", json!({"on": "reads"})).lasting(500);
    let said = warnings(&run(scenario(&design.0))).join("\n");
    assert!(said.contains("users read db2, and nothing writes there"), "{said}");
}

#[test]
fn a_redirect_publishes_a_click_for_each_read_and_lost_clicks_are_missing() {
    let design = draw("people>app app>db app>cache app>queue queue>workers workers>db2")
        .wire("app>queue", json!({"on": "reads"}));
    let design = design.traffic(json!({"reads": 0.8}));
    let report = design.run();
    assert!(handled(&report, "queue").abs_diff(reads(&report)) < 3, "{:?}", report.parts);
    assert_eq!(design.verdict("stores-agree"), Verdict::Kept);
    let cut = json!({"partition": {"groups": [{"parts": ["workers"]}, {"parts": ["queue"]}]}});
    let crash = json!({"crash": {"nodes": {"parts": ["queue"]}, "disk_lost": true}});
    let report = design.fault(2_000, 2_500, cut).fault(4_000, 500, crash).run();
    let missing = report.copies.unwrap().missing;
    assert!(
        (110..210).contains(&missing) && report.lost_acknowledged_writes == 0,
        "{missing} clicks of two seconds are missing"
    );
}

#[test]
fn a_copy_behind_a_sampled_wire_is_owed_only_its_share() {
    for sampled in ["app>queue", "workers>mail"] {
        let design = draw("people>app app>db app>queue queue>workers workers>mail")
            .wire(sampled, json!({"share": 0.3}));
        let report = design.run();
        assert_share(handled(&report, "mail"), writes(&report), 0.3);
        assert_eq!(design.verdict("each-effect-once"), Verdict::Kept, "{sampled}");
        let report = design
            .set("queue", json!({"deliveries_max": 1, "visibility_ms": 500}))
            .set("mail", json!({"errors": 1}))
            .run();
        assert_share(report.copies.as_ref().unwrap().missing, writes(&report), 0.25);
    }
}

#[test]
fn workers_drop_what_a_cache_has_seen() {
    let twice = |wires: &str| {
        let design =
            draw(wires).set("mail", json!({"idempotency_keys": false, "latency": {"constant_ms": 2}}));
        let design = design.set("workers", json!({"checkpoint_ms": 4_000, "start_ms": 100}));
        let copies = design.fault(3_500, 100, kill("workers")).run().copies.unwrap();
        assert_eq!(copies.missing, 0);
        copies.effects_twice
    };
    let (without, with) = (
        twice("people>app app>db app>log log>workers workers>mail"),
        twice("people>app app>db app>log log>workers workers>mail workers>cache"),
    );
    assert!(
        without > 100 && with <= 8,
        "{without} without the cache, and {with} with it: at most one in each partition"
    );
}

#[test]
fn workers_write_nothing_until_the_service_that_they_ask_answers() {
    let design = draw("people>app app>db app>log log>workers workers>files workers>app2");
    let report = design.fault(0, 10_000, kill("app2")).run();
    assert_eq!((handled(&report, "files"), unanswered(&report)), (0, 0));
}

#[test]
fn a_read_through_cache_spares_its_store_and_is_never_stale() {
    let design = draw("people>app app>cache cache>db")
        .traffic(json!({"reads": 0.9, "rate_per_s": 1_000, "keys": 20}))
        .lasting(4_000);
    let report = design.run();
    assert!(handled(&report, "db") < writes(&report) + reads(&report) / 20, "{:?}", report.parts);
    assert_eq!(design.verdict("linearizable"), Verdict::Kept);
    let report = design.fault(1_000, 1_000, kill("cache")).run();
    assert!(
        unanswered(&report) > 900 && report.lost_acknowledged_writes == 0,
        "every request passes the cache"
    );
}

#[test]
fn a_second_cache_answers_when_the_first_is_down() {
    let store_reads = |wires: &str| {
        let design = draw(wires).traffic(json!({"reads": 0.95, "keys": 20, "rate_per_s": 300}));
        let report = design.fault(1_000, 9_000, kill("cache")).run();
        assert_eq!(unanswered(&report), 0);
        handled(&report, "db") - writes(&report)
    };
    assert!(
        store_reads("people>app app>cache app>db")
            > 10 * store_reads("people>app app>cache app>cache2 app>db")
    );
}

#[test]
fn a_provider_can_be_down_and_keeps_its_idempotency_keys() {
    let design = draw("people>app app>db app>log log>workers workers>mail")
        .set("mail", json!({"idempotency_keys": true, "latency": {"constant_ms": 2}}));
    let down = design.clone().fault(3_000, 7_000, kill("mail")).run();
    assert!(down.copies.unwrap().waiting > 300, "nothing gets to a provider that is down");
    // The workers do the events again that the provider had done before its outage.
    let again = design.set("workers", json!({"checkpoint_ms": 8_000, "start_ms": 100})).fault(
        2_000,
        500,
        kill("mail"),
    );
    let report = again.fault(2_200, 100, kill("workers")).run();
    assert!(handled(&report, "mail") > writes(&report) + 50 && report.copies.unwrap().effects_twice == 0);
    let zones = json!({"crash": {"nodes": {"all": true}}});
    let session =
        run(scenario(&draw("people>app app>db app>mail").lasting(1_000).fault(100, 5_000, zones).0));
    let cluster = &session.clusters()[0];
    assert!(!cluster.world().body(cluster.blueprint().directory.find("mail-third-party").unwrap()).is_down());
}

#[test]
fn each_part_of_users_has_its_own_figures() {
    let report = draw("people>app app>db people2>app2 app2>db").fault(5_000, 5_000, kill("app2")).run();
    let [one, other] = ["people", "people2"].map(|part| report.parts[part].users.unwrap());
    assert_eq!((one.failures, other.failures), (0, unanswered(&report)));
    assert_eq!(one.requests + other.requests, report.operations.invoked - report.operations.under_way);
    assert_share(other.failures, other.requests, 0.5);
}

#[test]
fn a_wrong_share_or_operation_says_what_would_be_right() {
    let two = draw("people>balancer balancer>app balancer>app2 app>db app2>db");
    for (design, words) in [
        (
            two.clone()
                .wire("balancer>app", json!({"share": 0.8}))
                .wire("balancer>app2", json!({"share": 0.4})),
            "would send 120 %",
        ),
        (two.clone().wire("app>db", json!({"share": 0.5})), "no other wire takes the rest"),
        (two.clone().wire("app>db", json!({"on": "reads"})), "gets writes, and has wires only for reads"),
        (two.wire("app>db", json!({"share": 0})), "share"),
        (draw("people>app app>db app>cache").wire("app>cache", json!({"on": "reads"})), "leave `on` out"),
        (
            draw("people>log log>workers workers>db").wire("workers>db", json!({"share": 0.5})),
            "would never be stored",
        ),
    ] {
        assert!(design.refusal().contains(words), "{}", design.refusal());
    }
}

#[test]
fn a_fault_is_offered_for_a_part_if_and_only_if_it_has_an_effect() {
    let wires = "people>cdn cdn>balancer balancer>app app>cache app>db app>search app>queue app>log queue>workers workers>mail log>workers2 workers2>files";
    let design = draw(wires).lasting(2_500).traffic(json!({"rate_per_s": 60}));
    let outcome = |design: &Drawn| {
        let report = design.run();
        json!([report.operations, report.latency_ms, report.copies, report.parts])
    };
    let (calm, layout) = (outcome(&design), faultline_session::layout::layout(&run(scenario(&design.0))));
    let cluster = &layout.clusters[0];
    for part in cluster.parts.iter().filter(|part| part.kind != "users") {
        let (nodes, offered) =
            (json!({"parts": [part.key]}), &cluster.nodes[usize::from(part.nodes[0])].faults);
        for (name, fault) in [
            ("crash", json!({"nodes": nodes})),
            ("pause", json!({"nodes": nodes})),
            ("slow_machine", json!({"nodes": nodes, "factor": 100})),
            ("slow_disk", json!({"nodes": nodes, "factor": 100})),
            ("errors", json!({"nodes": nodes, "share": 1})),
        ] {
            let has_effect = outcome(&design.clone().fault(1_000, 1_500, json!({name: fault}))) != calm;
            assert_eq!(offered.iter().any(|own| own == name), has_effect, "{name} of {}", part.key);
        }
    }
}
