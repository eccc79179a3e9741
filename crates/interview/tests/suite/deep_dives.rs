//! Deep dives, what earns a rating, and choices that cannot be guessed.

use super::interview::text;
use super::model::all;
use faultline_interview::attempt::{Attempt, DiveMove};
use faultline_interview::deep_dive::DiveProgress;
use faultline_interview::defence::own_assessment;
use faultline_interview::exam::Exam;
use faultline_interview::export::markdown;
use faultline_interview::follow_up::follow_ups_on;
use faultline_interview::grade::Grade;
use faultline_interview::phase::Phase;
use faultline_interview::question::{ChoiceOption, Question};
use faultline_interview::verdict::Assessment;
use faultline_judge::rules::merged;
use faultline_judge::work::Results;
use serde_json::json;

fn file(name: &str) -> Question {
    Question::parse(&text(name)).unwrap()
}

/// A small question. Its first deep dive pauses the provider, and its second has no case.
fn sample() -> Question {
    Question::parse(include_str!("../../../../tests/released/5/question-with-deep-dives.json")).unwrap()
}

/// Returns an attempt that has come to its defence. If `is_direct`, the service calls the provider itself.
fn defending(file: &Question, is_direct: bool) -> Attempt {
    let mut attempt = Attempt::begin(file, true, 0);
    let fails = file.deep_dives[0].case.as_ref().unwrap().fails.clone().filter(|_| is_direct);
    attempt.drawn = Some(merged(&file.candidates.strong, &fails.unwrap_or(json!({}))));
    attempt.phase = Phase::Defend;
    attempt
}

fn answer(attempt: &mut Attempt, dive: &str) {
    attempt.dive(dive, DiveMove::Answer("banana".to_string()));
}

#[test]
fn the_next_question_depends_on_what_the_candidates_own_design_did() {
    let (file, mut results) = (sample(), Results::default());
    let (dive, case) = (&file.deep_dives[0], file.deep_dives[0].case.as_ref().unwrap());
    let mut progress =
        |attempt: &Attempt| results.settle(|results| DiveProgress::of(&file, dive, attempt, results));
    let grade = |progress: &DiveProgress| progress.point(dive).map(|point| point.grade);

    let mut queued = defending(&file, false);
    assert_eq!(progress(&queued), DiveProgress::default(), "nothing is shown before the answer");
    answer(&mut queued, &dive.name);
    assert_eq!(
        (progress(&queued).next.as_ref(), grade(&progress(&queued))),
        (Some(&case.held), Some(Grade::Right))
    );

    let mut direct = defending(&file, true);
    answer(&mut direct, &dive.name);
    assert_eq!((progress(&direct).next, progress(&direct).runs[0].grade()), (None, Grade::Wrong));
    let mut changing = direct.clone();
    direct.dive(&dive.name, DiveMove::Accept);
    assert_eq!(
        (progress(&direct).next.as_ref(), grade(&progress(&direct))),
        (Some(&case.broke), Some(Grade::Defensible))
    );
    assert!(!progress(&direct).is_done);
    answer(&mut direct, &dive.name);
    assert!(progress(&direct).is_done);

    changing.dive(&dive.name, DiveMove::Change);
    assert!(changing.is_at_board() && changing.on_board(&file).unwrap().faults.len() == 1);
    changing.keep_board(json!(queued.on_board(&file).unwrap()));
    changing.go_on();
    assert_eq!((changing.phase, changing.is_at_board()), (Phase::Defend, false));
    assert_eq!((progress(&changing).runs.len(), grade(&progress(&changing))), (2, Some(Grade::Right)));
    assert!(
        changing.drawing_for(&file, &file.deep_dives[1])["parts"]["queue"].is_object(),
        "the change stays"
    );
    assert!(changing.first_drawing()["parts"]["queue"].is_null(), "the first design is graded as it was");
}

#[test]
fn words_earn_no_rating_and_marks_are_the_candidates_own() {
    let (file, mut results) = (sample(), Results::default());
    let mut attempt = defending(&file, false);
    attempt.reasons = file.decisions.iter().map(|one| (one.name.clone(), "banana".to_string())).collect();
    answer(&mut attempt, "bounces");
    let mut verdict = |attempt: &Attempt| results.settle(|results| Assessment::of(&file, attempt, results));
    let before = verdict(&attempt);
    assert_eq!(before.defending.grade, None);
    [0, 2].into_iter().for_each(|point| attempt.dive("bounces", DiveMove::Mark(point)));
    attempt.tick(&file.decisions[0].name, 0);
    assert_eq!(verdict(&attempt), before);
    let own = own_assessment(&file, &attempt);
    assert!(
        own.grade.is_none() && own.said.contains("1 of 1 mid-level, 0 of 1 senior and 1 of 1 staff"),
        "{own:?}"
    );
    assert!(markdown(&file, &attempt, &before, None, "").contains("**A staff answer adds**\n\n- [x]"));
}

#[test]
fn nobody_is_asked_for_the_share_of_failures() {
    let (file, mut results) = (sample(), Results::default());
    let attempt = defending(&file, false);
    let (brief, drawing) = attempt.submitted(&file, false);
    let asked =
        results.settle(|results| follow_ups_on(&file, &Exam::of(&brief, &drawing, results)?, results));
    let options = Vec::from_iter(asked.iter().flat_map(|one| &one.probes).map(|probe| probe.options.len()));
    assert_eq!(options, [2]);
}

#[test]
fn a_stored_attempt_has_its_deep_dives_and_opens_as_a_state_too() {
    let (file, json) =
        (sample(), include_str!("../../../../tests/released/5/interview-with-deep-dives.json"));
    let attempt = Attempt::from_json(json).unwrap();
    assert_eq!(
        attempt.answers_to(&file.deep_dives[0]).unwrap().follow_up.as_deref(),
        Some("They try again.")
    );
    assert_eq!(
        attempt.drawing_for(&file, &file.deep_dives[0])["parts"]["app"]["service"]["timeout_ms"],
        300.0
    );
    assert_eq!(Attempt::decode(attempt.address().unwrap().rsplit('/').next().unwrap()).unwrap(), attempt);
}

#[test]
fn every_question_has_three_deep_dives_and_runs_at_least_one() {
    for question in all() {
        let file = file(&question.name);
        assert_eq!(file.deep_dives.len(), 3, "{}", file.name);
        assert!(file.deep_dives.iter().any(|dive| dive.case.is_some()), "{}", file.name);
        assert_eq!(
            Attempt::begin(&file, true, 0).planned(&file).iter().map(|(_, minutes)| minutes).sum::<u32>(),
            45
        );
    }
}

#[test]
fn a_mock_interview_hints_at_a_part_only_once_it_is_drawn() {
    let file = file("payment");
    let empty = json!({"parts": {}});
    assert!(!file.model.contains("queue") && file.hints_for(&empty, true).is_empty());
    assert!(
        !file.hints_for(&empty, false).is_empty()
            && !file.hints_for(&file.candidates.strong, true).is_empty()
    );
}

#[test]
fn no_choice_is_won_by_its_length_or_its_place() {
    type Guess = for<'o> fn(&[&'o ChoiceOption]) -> &'o ChoiceOption;
    let guesses: [(&str, Guess); 4] = [
        ("longest", |options| options.iter().max_by_key(|option| option.label.len()).unwrap()),
        ("shortest", |options| options.iter().min_by_key(|option| option.label.len()).unwrap()),
        ("first", |options| options[0]),
        ("last", |options| options[options.len() - 1]),
    ];
    for (name, guess) in guesses {
        let (mut won, mut by_chance) = (0.0, 0.0);
        for question in all() {
            let attempt = Attempt::begin(&question, true, 0);
            for choice in &question.choices {
                let options = attempt.options_of(choice);
                won += f64::from(guess(&options).sound);
                by_chance +=
                    options.iter().filter(|option| option.sound).count() as f64 / options.len() as f64;
                let lengths = || options.iter().map(|option| option.label.len());
                assert!(
                    lengths().max().unwrap() * 4 <= lengths().min().unwrap() * 5,
                    "{}: {}",
                    question.name,
                    choice.name
                );
            }
        }
        // That is about one standard deviation.
        assert!(won <= by_chance + 2.5, "the {name} option wins {won} times, and chance {by_chance} times");
    }
}

#[test]
fn the_options_come_after_the_candidates_own_words() {
    let file = file("payment");
    let mut attempt = Attempt::begin(&file, true, 0);
    attempt.phase = Phase::Model;
    assert!(attempt.withholds_options(&file) && attempt.may_explain());
    attempt.show_options();
    assert!(!attempt.withholds_options(&file) && !attempt.may_explain());
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_retry_that_comes_after_the_end_of_the_run_is_not_in_time() {
    let (file, mut results) = (file("notifications"), Results::default());
    let case =
        file.deep_dives.iter().find(|dive| dive.name == "failing-provider").unwrap().case.as_ref().unwrap();
    for (visibility_ms, grade) in [(1_500, Grade::Right), (12_000, Grade::Wrong), (60_000, Grade::Wrong)] {
        let queue = json!({"queue": {"visibility_ms": visibility_ms, "deliveries_max": 20}});
        let drawing = merged(&file.candidates.strong, &json!({"parts": {"queue": queue}}));
        let exam = results.settle(|results| case.run(&file, &drawing, results)).unwrap();
        assert_eq!(exam.grade(), grade, "{visibility_ms}");
    }
}
