//! An outage's goal judges the run that is shown, and says which change the task forbids.

use faultline_judge::Verdict;
use faultline_judge::outage::judge;
use faultline_report::run_report::RunReport;
use faultline_scenario::parse;
use faultline_session::Session;
use serde_json::{Value, json};

fn read(path: &str) -> Value {
    serde_json::from_str(
        &std::fs::read_to_string(format!("{}/../../static/{path}", env!("CARGO_MANIFEST_DIR"))).unwrap(),
    )
    .unwrap()
}

/// Judges one design of an outage after edits, each a JSON pointer with its new value. Also returns the report.
fn judged(name: &str, design: usize, edits: &[(&str, Value)]) -> (Verdict, String, Value) {
    let story =
        read("outages.json").as_array().unwrap().iter().find(|story| story["name"] == name).unwrap().clone();
    let original = read(&format!("scenarios/{name}.json"));
    let mut shown = original.clone();
    shown["checks"] = story.get("checks").unwrap_or(&original["checks"]).clone();
    shown["clusters"] = json!([original["clusters"][design]]);
    for (pointer, value) in edits {
        let (parent, field) = pointer.rsplit_once('/').unwrap();
        shown.pointer_mut(parent).expect(pointer)[field] = value.clone();
    }
    let [original, shown] = [original, shown].map(|scenario| parse(&scenario.to_string()).unwrap());
    let mut session = Session::open(shown.clone(), None, Vec::new(), None).unwrap();
    session.run_until(session.end());
    let report = serde_json::to_value(RunReport::of(&session, None, None)).unwrap();
    let (outcome, said) = judge(&story, &original, &shown, &report, 0);
    (outcome, said, report)
}

#[test]
fn the_goal_gives_the_share_that_the_headline_gives() {
    let app = "/clusters/0/design/parts/app/service";
    let time_outs = ["/workload/timeout_ms", &format!("{app}/timeout_ms"), &format!("{app}/pool_timeout_ms")];
    let patient = time_outs.map(|pointer| (pointer, json!(30_000)));
    for edits in [&[][..], &[("/workload/rate_per_s", json!(1))], &patient] {
        let (outcome, said, report) = judged("gocardless-2015", 0, edits);
        let share = report["clusters"][0]["answered_share"].as_f64().unwrap();
        assert_eq!(
            (outcome, said),
            (Verdict::Broken, format!("As it was misses the goal: {:.0} % are answered.", share * 100.0))
        );
    }
}

#[test]
fn the_fix_meets_the_goal() {
    for name in ["gocardless-2015", "github-2018", "gitlab-2017", "twilio-2013"] {
        let (outcome, said, _) = judged(name, 1, &[]);
        assert_eq!(outcome, Verdict::Kept, "{name}: {said}");
    }
}

#[test]
fn a_run_that_is_no_longer_the_outage_misses_the_goal_with_the_reason() {
    let mut only_reads = read("scenarios/twilio-2013.json")["workload"].take();
    (only_reads["data"], only_reads["requests"]) = (json!({"b": {}}), json!({"look": {"steps": ["read b"]}}));
    for (name, pointer, value, reason) in [
        (
            "slack-2016",
            "/clusters/0/design/parts/redis/queue/messages_max",
            json!(100_000),
            "the task allows no larger Redis",
        ),
        ("discord-2023", "/workload/rate_per_s", json!(100), "this run has fewer"),
        ("discord-2023", "/workload/timeout_ms", json!(90), "the task needs 98 %"),
        ("gitlab-2017", "/workload/timeout_ms", json!(1), "the task needs 70 %"),
        ("twilio-2013", "/workload", only_reads, "the traffic is not"),
        ("slack-2016", "/workload/reads", json!(1), "the traffic is not"),
        ("slack-2016", "/faults/0/for_ms", json!(1_000), "a fault of the outage"),
        ("slack-2016", "/duration_ms", json!(9_000), "shorter than the outage"),
    ] {
        let (outcome, said, _) = judged(name, 0, &[(pointer, value)]);
        assert!(outcome == Verdict::Broken && said.contains(reason), "{name}, {pointer}: {said}");
    }
}
