//! Lost, waiting and twice counted views: the header, the ending, the story, the chart, the report and the verdicts agree.

use faultline_driver::question::{Picture, Sight};
use faultline_engine::SimTime;
use faultline_report::promises::PromiseStatus;
use faultline_report::questions::look;
use faultline_report::service::ServiceReport;
use faultline_report::verdict::Verdict;
use faultline_scenario::promise::Promise;
use faultline_session::Session;
use faultline_session::frames::{cluster_frame, ending_of};
use faultline_test_runs::story::tells;
use faultline_test_runs::{run, scenario};
use faultline_words::ending::inconsistency;
use serde_json::{Value, json};

/// Builds a scenario with one broker, three workers, and a database behind one query proxy.
fn counting(workers: &Value, faults: &[Value], duration_ms: u64) -> Value {
    let mut all = json!({"nodes": 3, "checkpoint_ms": 5_000});
    faultline_test_runs::merge(&mut all, workers);
    json!({
        "version": 1, "name": "views", "title": "Views", "duration_ms": duration_ms,
        "workload": {"clients": 3, "rate_per_s": 100, "reads": 0, "keys": 24, "timeout_ms": 3_000, "zipf_theta": 0},
        "clusters": [{"design": {
            "name": "Views",
            "parts": {
                "people": {"users": {}},
                "collectors": {"collectors": {"nodes": 1}},
                "log": {"event_log": {"brokers": 1, "replication": 1, "partitions": 3}},
                "workers": {"workers": all},
                "readers": {"readers": {"nodes": 1}},
                "objects": {"object_store": {}},
                "db": {"database": {"query_proxies": 1}}
            },
            "wires": [
                ["people", "collectors"], ["people", "readers"], ["collectors", "log"], ["workers", "log"],
                ["workers", "db"], ["workers", "objects"], ["readers", "db"], ["readers", "objects"]
            ],
            "plain_names": true,
            "counting": {}
        }}],
        "faults": faults
    })
}

fn ran(workers: &Value, faults: &[Value], duration_ms: u64) -> Session {
    run(scenario(&counting(workers, faults, duration_ms)))
}

/// A crash that lasts to the end of the run.
fn crash(nodes: &[&str], at_ms: u64) -> Value {
    json!({"at_ms": at_ms, "do": {"crash": {"nodes": {"nodes": nodes}}}})
}

fn standing(session: &Session, promise: Promise) -> PromiseStatus {
    PromiseStatus::of(promise, &session.clusters()[0], session.script())
}

/// Returns the lost, waiting and double-counted views, asserting that every display shows the same three
/// numbers.
fn agreed(session: &Session) -> [u64; 3] {
    let cluster = &session.clusters()[0];
    let report = ServiceReport::of(cluster, session.now()).expect("it has a service").views;
    let found = [report.lost.expect("decided"), report.waiting.expect("decided"), report.counted_twice];
    let [lost, waiting, twice] = found;

    let frame = cluster_frame(session, cluster, 0, None);
    let views = frame.figures.views.as_ref().expect("it has a service");
    assert_eq!([views.lost, views.waiting, views.counted_twice], found, "the figures of the page");
    assert_eq!([frame.figures.answers.lost, frame.figures.lost_acknowledged_writes], [lost; 2], "the header");
    let last = frame.series.last().expect("it has run");
    let charted = [last.views_lost, last.views_waiting, last.views_counted_twice];
    assert_eq!(charted.map(|views| views as u64), found, "the end of the chart");

    let all = lost + waiting + twice;
    for (promise, amount) in [(Promise::NoAcknowledgedWriteLost, lost), (Promise::EveryViewCountedOnce, all)]
    {
        let status = standing(session, promise);
        let verdict = if amount > 0 { Verdict::Broken } else { Verdict::Kept };
        assert_eq!((status.verdict(), status.amount as u64), (verdict, amount), "{promise:?}");
    }
    let sentence = &ending_of(session).designs[0].sentence;
    assert_eq!(sentence.contains("lost nothing"), all == 0, "the ending: {sentence}");

    for (views, key) in found.into_iter().zip(["said.views.lost", "said.views.waiting", "said.views.twice"]) {
        let last = session.narration().filter(|line| tells(&line.text, key)).last();
        let told = last.and_then(|line| line.text.split(' ').next()?.replace(',', "").parse().ok());
        assert!(views == 0 || told == Some(views), "the story says {told:?} and not {views} in {key}");
    }
    found
}

/// Returns the "Why?" picture for the narration line that was made from the given text key.
fn why(session: &Session, key: &str) -> Picture {
    let line = session.narration().find(|line| tells(&line.text, key)).expect("the story tells it");
    look(session, &Sight::Turn { cluster: 0, line: line.number }).expect("the line has evidence")
}

fn header(session: &Session) -> Option<String> {
    let figures = cluster_frame(session, &session.clusters()[0], 0, None).figures;
    inconsistency(&figures).map(|(words, ..)| words)
}

#[test]
fn views_that_at_least_once_workers_count_twice_are_told_everywhere() {
    let session = ran(&json!({"delivery": "at_least_once"}), &[crash(&["worker-1"], 9_000)], 30_000);
    assert_eq!(agreed(&session), [0, 0, 28]);
    assert_eq!(header(&session).as_deref(), Some("28 twice"));
    let ending = ending_of(&session);
    assert_eq!(ending.designs[0].sentence, "It counted **28** views **twice**, so its counts are too high.");
    assert!(ending.next.contains("effectively once"), "{}", ending.next);

    let picture = why(&session, "said.views.twice");
    assert!(picture.parts.contains(&("counted twice".to_string(), 28)), "{:?}", picture.parts);
    assert!(picture.steps.iter().any(|(_, step)| step.contains("crashed")), "{:?}", picture.steps);
}

#[test]
fn the_diagram_of_a_worker_that_crashed_between_two_heartbeats_shows_its_last_one() {
    let session = ran(&json!({"delivery": "at_least_once"}), &[crash(&["worker-1"], 9_500)], 15_000);
    let picture = why(&session, "said.worker_lost");
    assert!(picture.svg.contains("I am here"), "the diagram has no heartbeat: {:?}", picture.steps);
}

#[test]
fn views_behind_a_dead_query_proxy_wait_and_are_not_lost() {
    let session = ran(&json!({}), &[crash(&["query-proxy-1"], 5_000)], 30_000);
    assert_eq!(agreed(&session), [0, 1_649, 0]);
    assert_eq!(header(&session).as_deref(), Some("1,649 overdue"));
    let ending = ending_of(&session);
    let waiting = "**1,649** acknowledged views are overdue, but not lost. Counting waits for **Database, query proxy**.";
    assert!(ending.designs[0].sentence.starts_with(waiting), "{}", ending.designs[0].sentence);
    assert!(ending.next.starts_with("At **Database**: Run two of each proxy."), "{}", ending.next);
}

#[test]
fn waiting_views_are_counted_once_the_proxy_is_back_and_were_never_called_lost() {
    let mut fault = crash(&["query-proxy-1"], 5_000);
    fault["for_ms"] = json!(25_000);
    let session = ran(&json!({}), &[fault], 50_000);
    assert_eq!(agreed(&session), [0, 0, 0]);
    let at =
        |seconds: u64| session.clusters()[0].audited_views(SimTime(seconds * 1_000_000_000)).expect("views");
    assert_eq!(at(30).waiting, 1_649);
    assert!((0..=50).all(|seconds| at(seconds).lost == 0));
    assert!(session.narration().any(|line| tells(&line.text, "said.views.none_waiting")));
}

#[test]
fn a_loss_counts_however_soon_after_it_the_run_ends() {
    for duration_ms in [9_600, 12_000, 30_000] {
        let session = ran(&json!({"delivery": "at_most_once"}), &[crash(&["worker-1"], 9_500)], duration_ms);
        assert_eq!(agreed(&session), [6, 0, 0], "after {duration_ms} ms");
        assert_eq!(ending_of(&session).designs[0].sentence, "It **lost 6** views that it had acknowledged.");
    }
}

#[test]
fn lost_and_waiting_views_of_one_run_are_told_apart() {
    let faults = [crash(&["worker-1", "worker-2", "worker-3"], 9_500)];
    let session = ran(&json!({"delivery": "at_most_once"}), &faults, 30_000);
    assert_eq!(agreed(&session), [52, 1_128, 0]);
}

#[test]
fn views_behind_a_malformed_one_wait_although_they_will_never_be_counted() {
    let poison = json!({"at_ms": 5_000, "for_ms": 1_000, "do": {"poison": {"share": 0.2}}});
    let session = ran(&json!({"dead_letters": false}), &[poison], 30_000);
    assert_eq!(agreed(&session), [0, 1_533, 0]);
    let advice = ending_of(&session).next;
    assert!(advice.contains("(a dead-letter queue)"), "{advice}");
}

#[test]
fn views_that_await_the_next_batch_job_are_neither_lost_nor_overdue() {
    let session = ran(&json!({"trigger": {"every_ms": 600_000}}), &[], 30_000);
    assert_eq!(agreed(&session), [0, 0, 0]);
}
