//! Architecture first, numbers second: durations are asked for, and any other miss is named.

use super::interview::question;
use super::model::all;
use super::verdicts::with_only;
use faultline_interview::brief::Brief;
use faultline_interview::comparison::Comparison;
use faultline_interview::durations::Durations;
use faultline_interview::exam::Exam;
use faultline_interview::grade::Grade;
use faultline_interview::pattern::Pattern;
use faultline_interview::question::{Question, Requirement};
use faultline_interview::review::Review;
use faultline_interview::variants::classic_mistakes;
use faultline_jobs::JobSource;
use faultline_judge::rules::merged;
use faultline_judge::work::{Done, Results};
use faultline_scenario::design::Design;
use serde_json::{Value, json};

fn review(question: &Question, drawing: &Value, named: &[(&str, f64)], results: &mut Results) -> Review {
    let named = Durations::from_iter(named.iter().map(|(setting, ms)| (setting.to_string(), *ms)));
    results.settle(|results| Review::of(&Brief::new(question, None), drawing, &named, results))
}

fn with_fixes(question: &Question, drawing: &Value) -> (Review, Comparison) {
    let (brief, mut results) = (Brief::new(question, None), Results::default());
    let graded = review(question, drawing, &[], &mut results);
    let review = results.settle(|results| graded.clone().with_fixes(&brief, drawing, results));
    let comparison = Comparison::of(&brief, drawing, &review);
    (review, comparison)
}

/// Returns a question with one requirement, for which the default time to live of a cache is too long.
fn with_stale_cache(name: &str) -> (Question, Value) {
    let mut question = with_only(name, &[]);
    question.world["duration_ms"] = 6_000.into();
    question.world["workload"] = json!({"rate_per_s": 300, "reads": 0.8, "keys": 50});
    let at_most = Some("it.stale_age_ms_max".to_string());
    let fresh = Requirement {
        name: "fresh".into(),
        label: "Fresh".into(),
        value: Some(1_500.0),
        at_most,
        ..Requirement::default()
    };
    question.requirements.push(fresh);
    let wires = json!([["people", "front"], ["front", "app"], {"from": "app", "to": "memory", "cache": "expire"}, ["app", "db"]]);
    let drawing = merged(&question.candidates.strong, &json!({"wires": wires}));
    (question, drawing)
}

#[test]
fn a_duration_is_asked_for_and_the_design_is_right_once_one_works() {
    let ((question, drawing), mut results) = (with_stale_cache("url-shortener"), Results::default());
    let open = review(&question, &drawing, &[], &mut results);
    assert_eq!((open.as_drawn.grade(), open.exam.grade()), (Grade::Wrong, Grade::Defensible));
    let [asked] = open.asked()[..] else { panic!("{:?}", open.asked()) };
    assert_eq!((asked.setting.as_str(), asked.drawn_ms), ("memory.ttl_ms", Some(60_000.0)));
    for (ms, grade) in [(asked.works_ms, Grade::Right), (1_000.0, Grade::Right), (4_000.0, Grade::Defensible)]
    {
        let named = review(&question, &drawing, &[("memory.ttl_ms", ms)], &mut results);
        assert_eq!((named.exam.grade(), named.has_open_numbers()), (grade, grade != Grade::Right), "{ms}");
        assert!(!named.tried[0].said.contains("meets it with"), "{:?}", named.tried);
    }
}

#[test]
fn a_duration_that_breaks_another_requirement_does_not_count() {
    let ((mut question, drawing), mut results) = (with_stale_cache("url-shortener"), Results::default());
    // A cache that keeps nothing passes every read on.
    let at_most = Some("it.parts.db.handled / it.parts.app.handled".to_string());
    question.requirements.push(Requirement {
        name: "spared".into(),
        label: "Spared".into(),
        value: Some(0.9),
        at_most,
        ..Requirement::default()
    });
    let named = review(&question, &drawing, &[("memory.ttl_ms", 1.0)], &mut results);
    let fresh = &named.exam.find("fresh").unwrap().point;
    assert!(fresh.grade == Grade::Defensible && fresh.said.contains("breaks “Spared”"), "{fresh:?}");
}

#[test]
fn a_former_edition_keeps_its_grade() {
    let (question, drawing) = with_stale_cache("former/url-shortener-3");
    let former = review(&question, &drawing, &[("memory.ttl_ms", 500.0)], &mut Results::default());
    assert_eq!((former.exam.grade(), former.asked().len()), (Grade::Wrong, 0));
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_dual_write_is_named_and_its_wire_comes_first() {
    let question = with_only("payment", &["effect"]);
    let mut wires = question.candidates.strong["wires"].clone();
    wires[3] = json!(["workers", "db"]);
    wires
        .as_array_mut()
        .unwrap()
        .push(json!({"from": "app", "to": "queue", "data": ["outbox"], "as": "notify"}));
    let drawing = merged(
        &question.candidates.strong,
        &json!({"wires": wires, "parts": {"front": {"load_balancer": {"health_check": null}}}}),
    );
    let (review, comparison) = with_fixes(&question, &drawing);
    assert_eq!((review.exam.grade(), review.pattern("effect")), (Grade::Wrong, Some(Pattern::DualWrite)));
    assert!(review.exam.all()[0].point.said.starts_with("A dual write: use an outbox."));
    let wires = Vec::from_iter(comparison.wires.iter().map(|row| row.what.as_str()));
    assert_eq!(wires, ["Service → Queue", "Database → Queue", "Workers → Database"]);
    assert_eq!(
        (comparison.parts, comparison.settings),
        (vec![], vec![]),
        "the health check matters to nothing here"
    );
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn classic_mistakes_have_the_names_of_the_books() {
    let asynchronous = json!({"db": {"database": {"replication": "asynchronous"}}});
    for (name, requirement, parts, pattern) in [
        ("url-shortener", "kept", asynchronous, Pattern::AsynchronousReplication),
        ("file-sync", "available", json!({"app": {"service": {"nodes": 1}}}), Pattern::SinglePointOfFailure),
        ("file-sync", "available", json!({"db": {"database": {"config_nodes": 0}}}), Pattern::NoFailover),
        (
            "notifications",
            "once",
            json!({"provider": {"third_party": {"idempotency_keys": false}}}),
            Pattern::NoIdempotencyKey,
        ),
    ] {
        let question = with_only(name, &[requirement]);
        let (review, comparison) =
            with_fixes(&question, &merged(&question.candidates.strong, &json!({"parts": parts})));
        assert_eq!(
            (review.exam.grade(), review.pattern(requirement)),
            (Grade::Wrong, Some(pattern)),
            "{:?}",
            review.exam.all()[0].point
        );
        assert!(
            !review.fixes(requirement).is_empty() && !comparison.settings.is_empty(),
            "{name}: {comparison:?}"
        );
    }
}

#[test]
fn parts_are_compared_by_their_jobs_and_not_by_their_names() {
    let question = with_only("news-feed", &[]);
    let swapped =
        question.candidates.strong.to_string().replace("\"memory\"", "\"z\"").replace("\"db\"", "\"memory\"");
    assert!(with_fixes(&question, &serde_json::from_str(&swapped).unwrap()).1.is_empty());
}

/// Removes every duration, and the counts of a health check. The board gives a load balancer such a check.
fn with_default_numbers(settings: &mut Value) {
    if let Value::Object(fields) = settings {
        fields.retain(|name, _| !name.ends_with("_ms") || name == "every_ms");
        fields.get_mut("health_check").into_iter().for_each(|check| *check = json!({}));
        fields.values_mut().for_each(with_default_numbers);
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_load_balancer_without_health_checks_lacks_a_number() {
    let question = with_only("notifications", &["available"]);
    let unchecked = json!({"parts": {"front": {"load_balancer": {"health_check": null}}}});
    let (drawing, mut results) = (merged(&question.candidates.strong, &unchecked), Results::default());
    assert_eq!(review(&question, &drawing, &[], &mut results).asked()[0].drawn_ms, None);
    let named = review(&question, &drawing, &[("front.health_check.interval_ms", 300.0)], &mut results);
    assert_eq!((named.as_drawn.grade(), named.exam.grade()), (Grade::Wrong, Grade::Right));
}

#[test]
#[ignore = "cargo xtask test --long interviews"]
fn all_content_model_architectures_with_default_numbers_are_not_wrong() {
    let mut wrong = Vec::new();
    for question in all() {
        let mut drawing = question.candidates.strong.clone();
        with_default_numbers(&mut drawing);
        let review = review(&question, &drawing, &[], &mut Results::default());
        println!(
            "{}: {:?}",
            question.name,
            Vec::from_iter(review.asked().iter().map(|number| &number.setting))
        );
        let is_unasked = |name: &String| !review.numbers.contains_key(name);
        let missed = review
            .exam
            .all()
            .iter()
            .filter(|one| one.point.grade != Grade::Right && is_unasked(&one.requirement.name));
        wrong.extend(
            missed
                .map(|one| format!("{}: {}", question.name, one.point.said))
                .inspect(|miss| println!("  {miss}")),
        );
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

/// Returns whether a design is wrong as it is drawn, and whether it stays so. With one requirement at a time, durations
/// have it easier than with all, and the first requirement that stays wrong settles the matter.
fn stays_wrong(question: &Question, drawing: &Value, results: &mut Results) -> (bool, bool) {
    let mut judged = Vec::from_iter(question.requirements.iter().filter(|one| one.is_judged()));
    judged.sort_by_key(|one| (one.name != "available", one.survives.is_none()));
    let mut was_wrong = false;
    for one in judged {
        let mut alone = question.clone();
        alone.requirements.retain(|other| !other.is_judged() || other.name == one.name);
        let exam = results.settle(|results| Exam::of(&Brief::new(&alone, None), drawing, results));
        if exam.all().iter().any(|one| one.point.grade == Grade::Wrong) {
            was_wrong = true;
            let short = Vec::from_iter(
                ["front.health_check.interval_ms", "memory.ttl_ms", "app.timeout_ms"]
                    .map(|setting| (setting, 100.0)),
            );
            if review(&alone, drawing, &short, results).exam.grade() == Grade::Wrong {
                return (true, true);
            }
        }
    }
    (was_wrong, false)
}

/// `FAULTLINE_QUESTIONS` can list the questions to try, separated by commas.
#[test]
#[ignore = "cargo xtask test --long interviews"]
fn all_content_classic_mistakes_stay_wrong_whatever_durations_are_named() {
    let chosen = std::env::var("FAULTLINE_QUESTIONS").map(|names| names.split(',').map(question).collect());
    let mut excused = Vec::new();
    for question in chosen.unwrap_or_else(|_| all()) {
        let strong = &question.candidates.strong;
        let design = Design::of(&Brief::new(&question, None).scenario(strong).unwrap().clusters[0]);
        let mut wrong = 0;
        for mistake in classic_mistakes(strong, &design) {
            let (was_wrong, stays) = stays_wrong(&question, &mistake.drawing, &mut Results::default());
            let name = format!("{}: {} at {}", question.name, mistake.name, mistake.part);
            println!("{name}: was wrong {was_wrong}, stays wrong {stays}");
            excused.extend((was_wrong && !stays).then_some(name));
            wrong += usize::from(was_wrong);
        }
        assert!(wrong > 0, "{}", question.name);
    }
    assert!(excused.is_empty(), "{excused:#?}");
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_miss_by_empty_caches_alone_is_defensible_and_says_so() {
    let question = with_only("former/notifications-3", &["accept_ms"]);
    let brief = Brief::new(&question, question.twists.iter().find(|twist| twist.name == "inbox"));
    let mut wires = question.candidates.strong["wires"].clone();
    wires.as_array_mut().unwrap().push(json!(["app", "memory"]));
    let parts = json!({"memory": {"cache": {}}, "app": {"service": {"nodes": 6}}, "db": {"database": {"replication": "raft", "config_nodes": 0}}});
    let drawing = merged(&question.candidates.strong, &json!({"parts": parts, "wires": wires}));
    let review =
        Results::default().settle(|results| Review::of(&brief, &drawing, &Durations::new(), results));
    let point = &review.exam.find("accept_ms").unwrap().point;
    assert!(point.grade == Grade::Defensible && point.said.contains("cache warming"), "{}", point.said);
}

#[test]
fn threads_change_no_result() {
    let mut question = question("url-shortener");
    question.world["duration_ms"] = 6_000.into();
    // One requirement needs the run at full load, and one a search.
    let mut kinds = std::collections::BTreeSet::new();
    question.requirements.retain(|one| !one.is_judged() || kinds.insert(one.survives.is_some()));
    let (brief, drawing) = (Brief::new(&question, None), &question.candidates.strong);
    let (mut alone, mut beside) = (Results::default(), Results::with_threads(3));
    beside.execute_all(&faultline_interview::exam::Progress::of(&brief, drawing, &beside).unwrap().pending);
    let exam = alone.settle(|results| Exam::of(&brief, drawing, results));
    assert_eq!(exam.all().len(), 2);
    let points =
        |exam: &Exam| Vec::from_iter(exam.all().iter().map(|one| (one.point.clone(), one.search.clone())));
    assert_eq!(points(&Exam::of(&brief, drawing, &beside).expect("no work is left")), points(&exam));
}

#[test]
fn a_requirement_that_nobody_could_check_is_undecided_and_gets_no_fixes() {
    let (question, drawing) = with_stale_cache("url-shortener");
    let (brief, mut results) = (Brief::new(&question, None), Results::default());
    let work = Exam::of(&brief, &drawing, &results).unwrap_err();
    results.want(&[work]);
    let (ticket, _) = results.take().unwrap();
    let unjudged = json!({"stale_age_ms_max": {"reason": "nobody looked"}});
    let report = json!({"clusters": [{"stale_age_ms_max": 0, "unjudged": unjudged}]});
    results.hear(ticket, Done::Ran(json!({"report": report}).to_string()));
    let review = Review::of(&brief, &drawing, &Durations::new(), &results).expect("nothing is tuned");
    let review = review.with_fixes(&brief, &drawing, &results).expect("nothing is repaired");
    let fresh = &review.exam.find("fresh").unwrap().point;
    assert_eq!(fresh.grade, Grade::Undecided, "{}", fresh.said);
    assert!(fresh.said.contains("nobody looked"), "{}", fresh.said);
}
