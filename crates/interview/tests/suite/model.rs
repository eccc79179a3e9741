//! The API and the data model, editions of questions, and the first designs that candidates draw.

use faultline_board::{Drawing, Kind};
use faultline_interview::attempt::Attempt;
use faultline_interview::brief::{Brief, with_option};
use faultline_interview::candidates::Candidate;
use faultline_interview::check::disproved;
use faultline_interview::exam::{Exam, admitted};
use faultline_interview::grade::{Grade, Point};
use faultline_interview::phase::Phase;
use faultline_interview::question::{Question, former_file};
use faultline_interview::verdict::Assessment;
use faultline_judge::rules::merged;
use faultline_judge::work::Results;
use faultline_test_worlds::slices::slice;
use serde_json::{Value, json};

use super::interview::{question, text};

pub fn all() -> Vec<Question> {
    let index: Vec<Value> = serde_json::from_str(&text("index")).unwrap();
    index.iter().map(|entry| question(entry["name"].as_str().unwrap())).collect()
}

fn former(latest: &Question) -> impl Iterator<Item = (u32, String)> {
    (1..latest.edition).map(|edition| (edition, former_file(&latest.name, edition).replace(".json", "")))
}

#[test]
fn every_question_asks_for_api_tables_and_key_and_keeps_its_earlier_editions_and_twists() {
    for latest in all() {
        let early = latest.decisions.iter().filter(|decision| decision.before_drawing);
        assert_eq!(
            early.map(|decision| &decision.name).collect::<Vec<_>>(),
            ["api", "tables"],
            "{}",
            latest.name
        );
        assert!(latest.choices.iter().any(|choice| choice.name == "key"), "{}", latest.name);
        for (edition, file) in former(&latest) {
            let former = question(&file);
            assert_eq!((&former.name, former.edition), (&latest.name, edition));
            for twist in &former.twists {
                assert!(
                    latest.twists.iter().any(|other| other.name == twist.name),
                    "{file}: --twist {}",
                    twist.name
                );
            }
        }
    }
}

#[test]
#[ignore = "cargo xtask test --long calibration"]
fn calibration_earlier_editions_still_tell_three_candidates_apart() {
    for (_, file) in slice(all().iter().flat_map(former)) {
        assert_eq!(disproved(&question(&file), &text(&file), &mut Results::default()), [], "{file}");
    }
}

#[test]
fn users_balancer_service_and_a_store_run_in_every_question() {
    for question in all().iter().filter(|question| question.candidates.strong["counting"].is_null()) {
        let brief = Brief::new(question, None);
        let options = question
            .choices
            .iter()
            .flat_map(|choice| choice.options.iter().map(move |option| (choice, option)));
        for (choice, option) in options {
            let chosen = |drawing: &Value| with_option(drawing, &choice.name, &option.name);
            let board = json!(brief.board(&chosen(&json!({"parts": {}}))).unwrap());
            for store in [Kind::Database, Kind::Ring] {
                let (mut drawing, mut last) = (Drawing::default(), None);
                for kind in [Kind::Users, Kind::LoadBalancer, Kind::Service, store] {
                    let key = drawing.add(kind, last.as_deref(), None).unwrap().key;
                    drawing.fit(&key, &board);
                    last = Some(key);
                }
                // No setting lets a ring sort or check a token; the refusal names what does.
                let is_beyond_rings = |why: &String| store == Kind::Ring && why.contains("database");
                let refused =
                    admitted(&brief, &chosen(drawing.design())).err().filter(|why| !is_beyond_rings(why));
                assert_eq!(refused, None, "{} with {} on a {store}", question.name, option.name);
            }
        }
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_choice_is_judged_by_what_it_costs_the_candidates_own_design() {
    let (question, mut results) = (question("url-shortener"), Results::default());
    let choice = question.choices.iter().find(|choice| choice.name == "key").unwrap();
    let is_one_value = |world: &Value| world["workload"]["shard_key"]["values"] == 1;
    let by_date =
        choice.options.iter().find(|option| option.world.as_ref().is_some_and(is_one_value)).unwrap();
    let mut attempt = Candidate::Strong.attempt(&question, 0, &mut results);
    let mut judged = |attempt: &Attempt| {
        let verdict = results.settle(|results| Assessment::of(&question, attempt, results));
        verdict.designing.points.into_iter().find(|point| point.title == choice.ask).unwrap()
    };
    assert_eq!(judged(&attempt).grade, Grade::Right);
    // One shard has all rows, whatever the key is.
    attempt.drawn = Some(with_option(&attempt.first_drawing(), "key", &by_date.name));
    assert_eq!(judged(&attempt).grade, Grade::Defensible);
    attempt.redrawn = Some(with_option(&attempt.last_drawing(), "key", &by_date.name));
    let point = judged(&attempt);
    assert!(point.grade == Grade::Wrong && point.said.contains("the same design keeps"), "{point:?}");
    assert!(point.address.is_some());
}

#[test]
fn the_model_shares_the_time_of_the_board_and_its_choices_outlast_every_drawing() {
    let question = question("url-shortener");
    let (choice, mut attempt) = (&question.choices[0], Attempt::begin(&question, false, 0));
    while attempt.phase < Phase::Model {
        attempt.go_on();
    }
    attempt.spend(30);
    attempt.choose(&choice.name, &choice.options[1].name);
    attempt.go_on();
    attempt.choose(&choice.name, &choice.options[0].name);
    attempt.go_on();
    attempt.spend(5);
    assert_eq!((attempt.phase, attempt.seconds), (Phase::Draw, [0, 0, 35, 0, 0, 0]));
    attempt.keep_board(json!(Brief::new(&question, None).board(&question.candidates.strong).unwrap()));
    assert_eq!(attempt.option(choice), Some(choice.options[1].name.as_str()));
}

#[test]
fn stored_interviews_name_their_edition() {
    let stored = [
        include_str!("../../../../tests/released/3/interview-with-draft.json"),
        include_str!("../../../../tests/released/3/interview-with-choices.json"),
    ];
    let [first, second] = stored.map(|json| Attempt::from_json(json).unwrap());
    assert_eq!((first.edition(), first.phases().len()), (1, 6));
    assert_eq!((second.edition(), second.phases().len(), second.phase), (2, 7, Phase::Model));
    let (latest, former) = (question("url-shortener"), "former/url-shortener-2");
    let question = if latest.edition == 2 { latest } else { question(former) };
    assert!(second.on_board(&question).unwrap().workload.shard_key.is_some());
}

#[test]
fn an_option_that_does_not_exist_is_refused_with_those_that_do() {
    let question = question("url-shortener");
    for (choices, said) in
        [(json!({"key": "colour"}), "choices.key"), (json!({"kye": "x"}), "key"), (json!(7), "an object")]
    {
        let drawing = merged(&question.candidates.strong, &json!({"choices": choices}));
        let error = Brief::new(&question, None).scenario(&drawing).unwrap_err().to_string();
        assert!(error.contains(said), "{error}");
    }
}

/// Grades one requirement of a question against a modified strong design.
fn examined(name: &str, requirement: &str, change: impl Fn(&Value) -> Value) -> Point {
    let mut question = question(name);
    question.requirements.retain(|one| !one.is_judged() || one.name == requirement);
    let drawing = merged(&question.candidates.strong, &change(&question.candidates.strong));
    let exam = Results::default().settle(|results| Exam::of(&Brief::new(&question, None), &drawing, results));
    exam.find(requirement).unwrap().point.clone()
}

#[test]
fn a_design_that_stops_answering_is_told_which_part_to_change() {
    let slow =
        json!({"parts": {"front": {"load_balancer": {"health_check": {"interval_ms": 4000, "fall": 3}}}}});
    let point = examined("file-sync", "available", |_| slow.clone());
    assert!(point.grade == Grade::Wrong && point.said.contains("health checks"), "{point:?}");
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn only_a_provider_without_keys_acts_twice_and_derived_rows_do_not() {
    let with_own_rows = |strong: &Value| {
        let mut wires = strong["wires"].clone();
        wires.as_array_mut().unwrap().push(json!(["workers", "db"]));
        json!({"wires": wires})
    };
    assert_eq!(examined("job-scheduler", "once", with_own_rows).grade, Grade::Right);
    let no_keys = json!({"parts": {"target": {"third_party": {"idempotency_keys": false}}}});
    let point = examined("job-scheduler", "once", |_| no_keys.clone());
    assert!(point.grade == Grade::Wrong && point.said.contains("no idempotency key"), "{point:?}");
}

#[test]
fn the_bill_of_the_board_has_no_fees_of_providers() {
    let question = question("notifications");
    let mut board = Brief::new(&question, None).board(&question.candidates.strong).unwrap();
    board.duration_ms = 2_000.0;
    let month = |scenario: &_| {
        Results::default().settle(|results| {
            Ok(results.report(scenario)?["clusters"][0]["cost"]["usd_per_month"].as_f64().unwrap())
        })
    };
    let without = month(&board);
    board.price_overrides.clear();
    assert!(without < 2_400.0 && month(&board) > 10.0 * without, "{without}");
}
