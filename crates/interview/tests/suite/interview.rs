//! Interviews: every question tells three candidates apart, and a judgement is about the candidate's own design.

use faultline_challenge::bundled;
use faultline_interview::attempt::{Attempt, SECONDS};
use faultline_interview::brief::Brief;
use faultline_interview::candidates::Candidate;
use faultline_interview::check::disproved;
use faultline_interview::exam::{Exam, admitted};
use faultline_interview::export::markdown;
use faultline_interview::follow_up::follow_ups;
use faultline_interview::grade::Grade;
use faultline_interview::phase::Phase;
use faultline_interview::question::{Level, Question, Requirement};
use faultline_interview::topic_matcher::TopicMatcher;
use faultline_interview::verdict::{Assessment, estimated, gives_away};
use faultline_judge::rules::merged;
use faultline_judge::work::Results;
use faultline_learn::lessons;
use faultline_quantity::typed::{Field, Reading};
use faultline_session::link::ShareLink;
use proptest::prelude::*;
use serde_json::{Value, json};

pub fn text(name: &str) -> String {
    std::fs::read_to_string(format!(
        "{}/static/interviews/{name}.json",
        concat!(env!("CARGO_MANIFEST_DIR"), "/../..")
    ))
    .expect(name)
}

pub fn question(name: &str) -> Question {
    Question::parse(&text(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// Returns the entries of the site's question index that have this difficulty level.
fn listed(level: Level) -> Vec<Value> {
    let mut index: Vec<Value> = serde_json::from_str(&text("index")).expect("it is JSON");
    index.retain(|entry| entry["level"] == json!(level));
    assert!(index.len() >= 4, "{level:?} has {} questions", index.len());
    index
}

#[test]
fn every_question_is_listed_as_it_calls_itself_and_names_practice_that_exists() {
    for entry in &[Level::Easy, Level::Medium, Level::Hard].map(listed).concat() {
        let question = question(entry["name"].as_str().expect("a name"));
        let Question { name, title, about, level, .. } = &question;
        assert_eq!(*entry, json!({"name": name, "title": title, "about": about, "level": level}));
        assert!(
            question.twists.len() >= 2 && !question.candidates.also_right.is_empty(),
            "{name} has only one way"
        );
        let requirements =
            question.requirements.iter().chain(question.twists.iter().flat_map(|twist| &twist.add));
        for address in requirements.filter_map(|one| one.practise.as_ref()) {
            let is_lesson = address.strip_prefix("#/learn/").and_then(lessons::find).is_some();
            assert!(
                is_lesson || address.strip_prefix("#/challenge/").and_then(bundled::find).is_some(),
                "{name}: {address}"
            );
        }
    }
}

fn tells_candidates_apart(name: &str) {
    let problems = disproved(&question(name), &text(name), &mut Results::default());
    let problems: Vec<String> = problems.iter().map(ToString::to_string).collect();
    assert!(
        problems.is_empty(),
        "{name}:
{}",
        problems.join(
            "
"
        )
    );
}

fn level_holds(level: Level) {
    listed(level).iter().for_each(|entry| tells_candidates_apart(entry["name"].as_str().expect("a name")));
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn the_first_question_tells_three_candidates_apart() {
    tells_candidates_apart("url-shortener");
}

#[test]
#[ignore = "cargo xtask test --long interviews"]
fn all_content_easy_questions_tell_three_candidates_apart() {
    level_holds(Level::Easy);
}

#[test]
#[ignore = "cargo xtask test --long interviews"]
fn all_content_medium_questions_tell_three_candidates_apart() {
    level_holds(Level::Medium);
}

#[test]
#[ignore = "cargo xtask test --long interviews"]
fn all_content_hard_questions_tell_three_candidates_apart() {
    level_holds(Level::Hard);
}

#[test]
fn the_interviewer_hears_own_words_and_asks_back_where_they_are_unclear() {
    let hearing = TopicMatcher::new(&question("url-shortener"));
    for (typed, topics) in [
        ("HOW MANY REQEUSTS PER SECOND", &["load"][..]),
        ("can we lose data if a server dies?", &["durability"]),
        ("what is the budget, and do links expire?", &["budget", "retention"]),
        ("Should I use MySQL or Cassandra?", &["solution"]),
        ("how many users and latency target?", &["load", "latency"]),
        ("How many requests per second, how fast?", &["load", "latency"]),
        ("how many reads and writes per second", &["load"]),
        ("Is this a mobile app or a web app?", &["clients"]),
        ("what about the thing", &[]),
        ("budget latency retention durability availability", &[]),
    ] {
        assert_eq!(
            hearing.hear(typed).iter().map(|topic| topic.name.as_str()).collect::<Vec<_>>(),
            topics,
            "{typed}"
        );
    }
}

#[test]
fn a_question_about_concurrent_users_is_one_about_connections() {
    let hearing = TopicMatcher::new(&question("chat"));
    for typed in [
        "How many concurrent users?",
        "How many users are connected at the same time?",
        "How many users are online at the peak?",
    ] {
        assert!(hearing.hear(typed).iter().any(|topic| topic.name == "connections"), "{typed}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 4, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn an_answer_stays_told_whatever_is_typed_after_it(typed in prop::collection::vec("\\PC{1,60}", 100)) {
        let question = question("url-shortener");
        let (hearing, mut attempt) = (TopicMatcher::new(&question), Attempt::begin(&question, false, 0));
        attempt.ask(&hearing, "budget?");
        typed.iter().for_each(|typed| attempt.ask(&hearing, typed));
        prop_assert!(attempt.knows(&question, "budget") && attempt.exchanges.len() <= 80);
    }
}

#[test]
fn what_was_never_asked_is_not_told_and_is_judged_all_the_same() {
    let question = question("url-shortener");
    let mut attempt = Attempt::begin(&question, false, 0);
    let rate = |brief: Brief| brief.board(&question.candidates.strong).expect("it runs").workload.rate_per_s;
    assert!(
        rate(attempt.told(&question)) * 10.0 < rate(Brief::new(&question, None)),
        "the board tells the load"
    );
    assert!(gives_away(&question, &attempt, &question.estimates[0]));
    assert!(!attempt.told(&question).requirements.iter().any(Requirement::is_judged));
    attempt.ask(&TopicMatcher::new(&question), "How much traffic? Is there a peak?");
    assert_eq!(rate(attempt.told(&question)), rate(Brief::new(&question, None)));

    let (question, mut results) =
        (super::verdicts::with_only("url-shortener", &["kept"]), Results::default());
    let careless = Candidate::Careless.attempt(&question, 0, &mut results);
    let verdict = results.settle(|results| Assessment::of(&question, &careless, results));
    assert!(verdict.decisive.contains("never asked"), "{}", verdict.decisive);
    assert_eq!([verdict.defending.grade, verdict.reacting.grade], [Some(Grade::Wrong); 2]);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn follow_ups_and_evidence_are_runs_of_the_candidates_own_design() {
    let (question, mut results) = (question("url-shortener"), Results::default());
    let brief = Brief::new(&question, None);
    let mut said = Vec::new();
    let asynchronous = json!({"parts": {"db": {"database": {"replication": "asynchronous"}}}});
    for (change, loses) in [(json!({}), false), (asynchronous, true)] {
        let drawing = merged(&question.candidates.strong, &change);
        let exam = results.settle(|results| Exam::of(&brief, &drawing, results));
        let asked = results.settle(|results| follow_ups(&exam, results));
        for address in
            exam.all().iter().map(|one| &one.point.address).chain(asked.iter().map(|one| &one.address))
        {
            let run = ShareLink::decode(&address.as_ref().expect("a run")[1..]).expect("it opens");
            assert_eq!(run.scenario.clusters, brief.scenario(&drawing).expect("it runs").clusters);
        }
        // The run that is predicted and the run that judges the design are one truth.
        let lost = asked
            .iter()
            .find(|one| one.probes[0].ask.contains("lost"))
            .expect("a question about lost writes");
        let kept = &exam.find("kept").expect("a requirement").point;
        assert_eq!((lost.probes[0].right() == 1, kept.grade == Grade::Wrong), (loses, loses), "{kept:?}");
        said.push(lost.says.clone());
    }
    assert_ne!(said[0], said[1]);
}

#[test]
fn the_bill_prices_what_is_kept_in_every_copy() {
    let mut question = question("url-shortener");
    question.keeps[0].megabytes = "10000000".to_string();
    question.requirements.retain(|one| !one.is_judged());
    // Three copies of 10,000 GB at $0.115.
    let holds = Some("abs(it.kept_usd_per_month - 3450) < 1 and it.usd_per_month > 3450".to_string());
    question.requirements.push(Requirement { holds, ..Requirement::default() });
    let drawing =
        merged(&question.candidates.strong, &json!({"parts": {"db": {"database": {"replicas": 2}}}}));
    let exam = Results::default().settle(|results| Exam::of(&Brief::new(&question, None), &drawing, results));
    assert_eq!(exam.grade(), Grade::Right, "{exam:?}");
}

#[test]
fn a_design_that_is_empty_or_makes_its_machines_faster_is_not_taken() {
    let question = question("url-shortener");
    let refusal =
        |drawing: Value| admitted(&Brief::new(&question, None), &drawing).expect_err("it is refused");
    assert!(refusal(json!({"parts": {}})).contains("needs users"));
    let faster = json!({"parts": {"app": {"service": {"service": {"constant_ms": 0.001}}}}});
    assert!(refusal(merged(&question.candidates.strong, &faster)).contains("parts.app.service.service"));
}

#[test]
fn an_estimate_is_judged_in_any_unit_and_stands_once_it_is_handed_in() {
    let question = question("url-shortener");
    let storage = question.estimates.iter().find(|one| one.name == "storage").expect("an estimate");
    for (typed, grade) in [
        ("2 TB", Grade::Right),
        ("about 2TB", Grade::Right),
        ("just under 2 TB", Grade::Right),
        ("1.5e6 MB", Grade::Right),
        ("10,5 TB", Grade::Defensible),
        ("150 TB", Grade::Wrong),
    ] {
        let Reading::Number(number) = Field::of(storage.unit, &storage.label).read(typed) else {
            panic!("{typed}")
        };
        let mut attempt = Attempt { phase: Phase::Estimate, ..Attempt::default() };
        attempt.estimate("storage", Some(number));
        attempt.go_on();
        attempt.estimate("storage", Some(1.8e6));
        assert_eq!(estimated(&Brief::new(&question, None), &attempt, storage).grade, grade, "{typed}");
    }
    let mut attempt = Attempt { phase: Phase::Defend, ..Attempt::default() };
    [0, 1].into_iter().for_each(|option| attempt.predict("one", vec![option]));
    assert_eq!(attempt.predictions["one"], [0], "a prediction was corrected");
}

#[test]
fn a_mock_interview_ends_at_45_minutes_and_its_export_has_the_candidates_words() {
    let question = question("url-shortener");
    for is_mock in [false, true] {
        let mut attempt = Attempt::begin(&question, is_mock, 0);
        attempt.ask(&TopicMatcher::new(&question), "Which colour has the logo?");
        assert_eq!((attempt.spent(), attempt.runs_over(&question)), (60, false));
        attempt.phase = Phase::Explain;
        attempt.explain(&question.decisions[0].name, "Weil Größe zählt");
        attempt.spend(SECONDS - 61);
        assert!(attempt.runs_over(&question) && attempt.phase == Phase::Explain);
        attempt.spend(1);
        assert_eq!(attempt.phase == Phase::Verdict, is_mock);
        let verdict = Results::default().settle(|results| Assessment::of(&question, &attempt, results));
        assert_eq!(verdict.reacting.grade, None);
        assert!(markdown(&question, &attempt, &verdict, None, "").contains("> Weil Größe zählt"));
        let address = attempt.address().expect("it fits");
        assert_eq!(Attempt::decode(address.rsplit('/').next().expect("a link")), Ok(attempt));
    }
}

#[test]
fn a_mistake_in_a_file_is_named_with_its_line() {
    for (pointer, value, said) in [
        ("/version", json!(4), "versions 1 to 3"),
        ("/version", json!(2), "needs `\"version\": 3`"),
        ("/deep_dives/0/senior", json!([]), "deep_dives[0].senior"),
        ("/hints/0/with", json!(["cash"]), "cache"),
        ("/estimates/0/formula", json!("it.busiest"), "estimates[0]"),
        ("/decisions/0/rests_on", json!(["kep"]), "kept"),
        ("/requirements/0/assumed", Value::Null, "`assumed`"),
        ("/twists", json!([]), "from 1 to 8"),
        ("/world/workload", json!(7), "workload"),
    ] {
        let mut tree: Value = serde_json::from_str(&text("url-shortener")).expect("it is JSON");
        *tree.pointer_mut(pointer).expect(pointer) = value;
        let error = Question::parse(&format!("{tree:#}")).expect_err(pointer).to_string();
        assert!(error.contains(said) && error.contains("line"), "{error}");
    }
}

#[test]
fn a_rate_is_read_as_candidates_write_it() {
    let field = Field::of(faultline_quantity::Unit::PerSecond, "At the peak");
    for typed in ["~250 TPS", "Roughly 250 req/s", "ca. 250 payments per second", "15k requests a minute"] {
        assert_eq!(field.read(typed), Reading::Number(250.0), "{typed}");
    }
    assert_eq!(field.read("2 million per second"), Reading::Number(2e6));
    assert!(matches!(field.read("250 bytes a second"), Reading::Wrong(_)));
}

#[test]
fn a_sensible_question_costs_no_minute() {
    let question = question("rate-limiter");
    let (hearing, mut attempt) = (TopicMatcher::new(&question), Attempt::begin(&question, true, 0));
    for typed in ["Can I use a token bucket in Redis?", "Webhooks or polling?"] {
        attempt.ask(&hearing, typed);
    }
    assert!(attempt.exchanges.iter().all(|exchange| !exchange.topics.is_empty()), "{:?}", attempt.exchanges);
    assert_eq!(attempt.spent(), 0);
    attempt.ask(&hearing, "which programming language?");
    assert_eq!(attempt.spent(), 60);
}

#[test]
fn in_a_former_edition_few_ticked_points_lower_the_rating() {
    let (question, mut results) =
        (super::verdicts::with_only("former/url-shortener-3", &["kept"]), Results::default());
    let mut attempt = Candidate::Strong.attempt(&question, 0, &mut results);
    attempt.ticks.clear();
    let mut defending =
        |attempt: &Attempt| results.settle(|results| Assessment::of(&question, attempt, results)).defending;
    assert_eq!(defending(&attempt).grade, Some(Grade::Right));
    attempt.tick(&question.decisions[0].name, 0);
    assert_eq!(defending(&attempt).grade, Some(Grade::Defensible));
}

#[test]
#[ignore = "cargo xtask test --long interviews"]
fn all_content_lost_payments_outweigh_a_near_miss_and_their_repair_is_named() {
    let (question, mut results) = (question("former/payment-3"), Results::default());
    let mut attempt = Candidate::Strong.attempt(&question, 0, &mut results);
    let goes_on_alone = json!({"parts": {"db": {"database": {"failover": null}}}});
    attempt.drawn = Some(merged(&question.candidates.strong, &goes_on_alone));
    let mut verdict = |interval_ms: u32| {
        let check = json!({"interval_ms": interval_ms, "timeout_ms": 150, "threshold": 3});
        attempt.redrawn = Some(merged(
            &question.candidates.strong,
            &json!({"parts": {"db": {"database": {"health_check": check}}}}),
        ));
        results.settle(|results| Assessment::of(&question, &attempt, results))
    };
    let near = verdict(400);
    assert!(
        near.decisive.contains("No confirmed payment is lost") && near.decisive.contains("repaired"),
        "{}",
        near.decisive
    );
    assert!(near.reacting.points[0].said.starts_with("A near miss"), "{:?}", near.reacting);
    assert!(
        near.reacting.grade == Some(Grade::Defensible) && near.reacting.said.contains("You repaired"),
        "{:?}",
        near.reacting
    );
    assert_eq!(verdict(2_000).reacting.grade, Some(Grade::Wrong));
}

#[test]
fn every_interviewer_knows_the_daily_users_and_the_one_of_payments_an_outage_of_the_provider() {
    let answer = |question: &Question, typed: &str| {
        let (hearing, mut attempt) = (TopicMatcher::new(question), Attempt::begin(question, true, 0));
        attempt.ask(&hearing, typed);
        attempt.exchanges[0].answer(&hearing, &Brief::new(question, None)).to_lowercase()
    };
    for question in super::model::all() {
        let said = answer(&question, "How many DAU do we have?");
        assert!(said.contains("active"), "{}: {said}", question.name);
    }
    assert!(answer(&question("payment"), "What happens if the PSP is down?").contains("pending"));
}
