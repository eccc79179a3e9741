//! What makes a verdict fair: real scale, caught mistakes, named parts, alternatives, and the link to the walkthrough.

use super::interview::question;
use super::model::all;
use faultline_interview::alternatives::{alternatives, conclusion};
use faultline_interview::attempt::Attempt;
use faultline_interview::brief::Brief;
use faultline_interview::calibration::Calibration;
use faultline_interview::exam::{Exam, Progress, admitted};
use faultline_interview::facts::facts;
use faultline_interview::follow_up::follow_ups;
use faultline_interview::grade::Grade;
use faultline_interview::phase::Phase;
use faultline_interview::question::Question;
use faultline_interview::topic_matcher::TopicMatcher;
use faultline_interview::variants::{classic_mistakes, harmless_changes};
use faultline_interview::verdict::Assessment;
use faultline_judge::rules::merged;
use faultline_judge::work::{Results, Work};
use faultline_learn::lesson::Lesson;
use faultline_learn::walkthrough::steps;
use faultline_learn::walkthroughs::WALKTHROUGHS;
use faultline_scenario::design::Design;
use faultline_test_worlds::slices::slice;
use serde_json::{Value, json};

/// A question with only some of its judged requirements, and without deep dives.
pub fn with_only(name: &str, requirements: &[&str]) -> Question {
    let mut question = question(name);
    question.requirements.retain(|one| !one.is_judged() || requirements.contains(&one.name.as_str()));
    Question { deep_dives: Vec::new(), data_model: None, ..question }
}

fn exam(question: &Question, change: Value, results: &mut Results) -> Exam {
    let drawing = merged(&question.candidates.strong, &change);
    results.settle(|results| Exam::of(&Brief::new(question, None), &drawing, results))
}

#[test]
fn a_metric_is_null_if_the_report_lacks_its_field() {
    let question = question("url-shortener");
    let brief = Brief::new(&question, None);
    let scenario = brief.scenario(&question.candidates.strong).unwrap();
    let metrics = |cluster: Value| {
        let facts = facts(&brief, &scenario, &json!({"clusters": [cluster]}));
        ["backlog", "answered"].map(|name| facts["it"][name].as_f64())
    };
    let operations = json!({"invoked": 12, "ok": 4, "rejected": 1, "under_way": 2});
    assert_eq!(metrics(json!({"writes_waiting": null, "operations": operations})), [Some(0.0), Some(0.5)]);
    assert_eq!(metrics(json!({"operations": {"invoked": 12, "ok": 4}})), [None, None]);
}

#[test]
fn up_to_20_000_requests_a_second_the_whole_system_runs() {
    for question in all() {
        for twist in [None].into_iter().chain(question.twists.iter().map(Some)) {
            let brief = Brief::new(&question, twist);
            let drawing =
                merged(&question.candidates.strong, twist.map_or(&json!({}), |twist| &twist.solution));
            let run = brief.scenario(&drawing).unwrap();
            let (rate, name) = (run.workload.rate_per_s, (&question.name, twist.map(|twist| &twist.name)));
            assert!(
                rate <= 20_000.0 && (brief.cells == 1.0 || rate * brief.cells > 20_000.0),
                "{name:?} runs {rate} of {}",
                brief.cells
            );
            assert!(run.duration_ms >= 20_000.0, "{name:?} is too short for caches to go stale");
        }
    }
}

#[test]
fn the_interviewer_says_which_share_of_the_system_is_drawn() {
    for (name, said) in [
        ("count-video-views", "the whole system"),
        ("nearby-drivers", "You draw 1/"),
        ("former/chat-2", "You draw 1/10"),
    ] {
        let question = question(name);
        let (hearing, mut attempt) = (TopicMatcher::new(&question), Attempt::begin(&question, false, 0));
        ["What is a cell?", "do I draw the whole system?"]
            .into_iter()
            .for_each(|typed| attempt.ask(&hearing, typed));
        for exchange in &attempt.exchanges {
            let answer = exchange.answer(&hearing, &Brief::new(&question, None));
            assert!(answer.contains(said), "{name}, {}: {answer}", exchange.typed);
        }
    }
}

#[test]
fn the_board_and_the_verdict_have_one_bill_which_tells_nothing_that_was_not_asked() {
    let mut question = with_only("url-shortener", &["budget"]);
    question.world["duration_ms"] = 2_000.into();
    let (brief, mut results) = (Brief::new(&question, None), Results::default());
    let run = brief.scenario(&question.candidates.strong).unwrap();
    assert_eq!(brief.board(&question.candidates.strong).unwrap().scale, run.scale);
    let usd = results.settle(|results| {
        Ok(results.report(&run)?["clusters"][0]["cost"]["usd_per_month"].as_f64().unwrap())
    });
    assert_eq!(
        exam(&question, json!({}), &mut results).all()[0].found,
        faultline_quantity::Unit::Usd.written(usd)
    );
    let unasked =
        Attempt::begin(&question, false, 0).told(&question).board(&question.candidates.strong).unwrap();
    assert!(!run.scale.unwrap().stored.is_empty() && unasked.scale.unwrap().stored.is_empty());
}

#[test]
fn a_miss_names_its_part_and_the_load_as_the_page_does_and_leads_to_the_walkthrough() {
    let question = with_only("url-shortener", &["kept"]);
    let asynchronous = json!({"parts": {"db": {"database": {"name": "Links", "replication": "asynchronous", "failover": null}}}});
    let mut results = Results::default();
    let exam = exam(&question, asynchronous, &mut results);
    let point = &exam.all()[0].point;
    assert_eq!((point.grade, &point.parts), (Grade::Wrong, &vec!["db".to_string()]));
    assert!(
        point.said.contains("Look at: Links.") && point.said.contains("at 80 requests a second"),
        "{}",
        point.said
    );
    assert!(point.said.contains("replica"), "the remedy is named: {}", point.said);
    assert!(point.walkthrough.as_ref().unwrap().starts_with("#/walkthrough/url-shortener/"));
    let asked = results.settle(|results| follow_ups(&exam, results)).remove(0);
    assert!(
        asked.says.contains("Links, server")
            && !format!("{} {}", asked.says, point.said).contains("db-mysql"),
        "{}",
        asked.says
    );
    assert!(
        asked.probes[0].ask.contains("worst moment") && asked.probes[0].right() == 1,
        "{:?}",
        asked.probes[0]
    );
}

#[test]
fn a_cache_that_is_never_invalidated_is_caught_and_named() {
    let question = with_only("wallet", &["current"]);
    let mut wires = question.candidates.strong["wires"].clone();
    wires.as_array_mut().unwrap().push(json!({"from": "app", "to": "memory", "cache": "expire"}));
    let exam =
        exam(&question, json!({"parts": {"memory": {"cache": {}}}, "wires": wires}), &mut Results::default());
    assert_eq!((exam.grade(), &exam.all()[0].point.parts), (Grade::Wrong, &vec!["memory".to_string()]));
}

#[test]
fn a_comparison_says_which_requirements_only_one_design_meets() {
    let (question, mut results) = (with_only("booking-seats", &["budget"]), Results::default());
    let model = exam(&question, json!({}), &mut results);
    let dear = exam(&question, json!({"parts": {"app": {"service": {"nodes": 30}}}}), &mut results);
    assert!(conclusion(&model, &dear).ends_with("Only your design meets “Cost of a month”."));
    assert!(conclusion(&dear, &model).starts_with("Only the alternative meets “Cost of a month”."));
    assert!(conclusion(&dear, &dear).starts_with("Both designs meet the same"));
}

#[test]
fn findings_come_one_by_one_and_the_long_run_starts_first() {
    let question = with_only("notifications", &["kept", "answered", "budget"]);
    let (brief, mut results) = (Brief::new(&question, None), Results::default());
    let progress = |results: &Results| Progress::of(&brief, &question.candidates.strong, results).unwrap();
    let Work::Run(run, _) = progress(&results).pending.remove(0) else { panic!("a search comes first") };
    results.settle(|results| results.report(&run).map(drop));
    assert_eq!((progress(&results).examined.len(), progress(&results).pending.len()), (2, 1));
}

#[test]
fn a_few_minutes_say_nothing_about_the_use_of_time_in_either_mode() {
    let question = with_only("notifications", &[]);
    for (is_mock, seconds, grade) in
        [(true, 107, None), (false, 240, None), (true, 2_000, Some(Grade::Right))]
    {
        let attempt = Attempt {
            seconds: [seconds / 6; 6],
            phase: Phase::Verdict,
            ..Attempt::begin(&question, is_mock, 0)
        };
        assert_eq!(
            Results::default().settle(|results| Assessment::of(&question, &attempt, results)).time.grade,
            grade
        );
    }
}

#[test]
fn every_model_answer_is_asked_about_its_store_and_its_variants_can_run() {
    for question in all() {
        let (brief, strong) = (Brief::new(&question, None), &question.candidates.strong);
        assert!(alternatives(&brief, strong)[0].ask.contains("MySQL"), "{}", question.name);
        let design = Design::of(&brief.scenario(strong).unwrap().clusters[0]);
        let mistakes =
            classic_mistakes(strong, &design).into_iter().map(|mistake| (mistake.name, mistake.drawing));
        for (name, drawing) in mistakes.chain(harmless_changes(strong, &design)) {
            assert_ne!(
                admitted(&brief, &drawing),
                admitted(&brief, strong),
                "{}: {name} changes nothing",
                question.name
            );
            assert_eq!(admitted(&brief, &drawing).err(), None, "{}: {name}", question.name);
        }
    }
}

#[test]
fn an_alternative_changes_one_part_and_keeps_the_rest() {
    let question = question("url-shortener");
    let brief = Brief::new(&question, None);
    let parts = json!({"people": {"users": {}}, "app": {"service": {}}, "memory": {"cache": {}}, "db": {"database": {"replicas": 1, "hash_shards": 2}}});
    let own = json!({"parts": parts, "wires": [["people", "app"], ["app", "memory"], ["app", "db"]]});
    let [ring, uncached] = &alternatives(&brief, &own)[..] else {
        panic!("the store and the cache are asked about")
    };
    assert_eq!(
        (ring.drawing["parts"]["db"]["ring"]["nodes"].as_u64(), &ring.drawing["wires"]),
        (Some(4), &own["wires"])
    );
    assert_eq!(
        uncached.drawing["wires"],
        json!([{"from": "people", "to": "app"}, {"from": "app", "to": "db"}])
    );
    let back = &alternatives(&brief, &ring.drawing)[0];
    assert!(back.ask.starts_with("Why a ring") && admitted(&brief, &back.drawing).is_ok());
}

#[test]
fn a_walkthrough_ends_with_the_model_answer_and_has_a_step_for_every_requirement() {
    for question in all() {
        let name = &question.name;
        let lesson =
            Lesson::parse(WALKTHROUGHS.iter().find(|one| one.name == name).expect(name).text).unwrap();
        let steps = steps(&lesson);
        assert!(question.requirements.iter().all(|one| !one.is_judged() || one.step.is_some()), "{name}");
        let added = question.twists.iter().flat_map(|twist| &twist.add);
        for step in question.requirements.iter().chain(added).filter_map(|one| one.step.as_ref()) {
            assert!(steps.iter().any(|own| own.id == *step), "{name} has no step {step}");
        }
        let figure = &steps.last().unwrap().figures[0].figure;
        let shown = figure.applied_to(&figure.base(|_| unreachable!()).unwrap()).unwrap();
        let model = Brief::new(&question, None)
            .scenario(&merged(&question.candidates.strong, &json!({"name": "Design"})))
            .unwrap();
        assert_eq!(
            faultline_scenario::Scenario { name: model.name.clone(), title: model.title.clone(), ..shown },
            model,
            "{name}"
        );
    }
}

#[test]
fn a_model_answer_that_breaks_its_own_requirement_is_reported() {
    let mut question = with_only("notifications", &["kept"]);
    question.candidates.strong["parts"]["db"] = json!({"database": {}});
    let problems = Calibration::of(&question, 5, &mut Results::default()).problems;
    assert!(problems[0].contains("the strong design misses `kept`"), "{problems:?}");
}

#[test]
#[ignore = "cargo xtask test --long calibration"]
fn calibration_model_answers_hold_against_1000_schedules_and_classic_mistakes_are_caught() {
    // This takes hours of processor time, and goes on long after the other tests have left the cores.
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    for question in slice(all()) {
        let Calibration { problems, mistakes } =
            Calibration::of(&question, 1_000, &mut Results::with_threads(threads));
        assert!(problems.is_empty(), "{}:\n{}", question.name, problems.join("\n"));
        let is_caught = |mistake: &str| {
            mistakes.iter().any(|one| one.starts_with(mistake) && !one.ends_with("breaks no requirement"))
        };
        assert!(is_caught("a single instance"), "{}: {mistakes:?}", question.name);
    }
}
