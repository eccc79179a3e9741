//! Puzzles: how an attempt is stored, restored and graded.

use crate::sample_class::{lesson, sheet, shelf};
use faultline_engine::SimTime;
use faultline_learn::attempts::Attempts;
use faultline_learn::grading::Part;
use faultline_learn::hand_in::{HandIn, TaskRun};
use faultline_learn::lessons;
use faultline_learn::task::Attempt;
use faultline_learn::trial::{Trial, resumed};
use faultline_report::run_report::hash_digits;
use faultline_scenario::document::{parse_tree, read};
use serde_json::json;

const LESSON: &str = include_str!("../../../../tests/released/3/cache.md");
/// The figure and the task in which one of two additions is to be lost.
const FIGURE: &str = "ring";
const TASK: &str = "verloren";

fn attempt(steps: &str) -> Attempt {
    Attempt { steps: Some(serde_json::from_str(steps).expect("they are steps")), ..Attempt::default() }
}

/// Grades a submission with this attempt, and returns the result for the puzzle.
fn graded(attempt: &Attempt) -> Part {
    let lesson = lesson(LESSON);
    let figure = &lesson.figure(FIGURE).expect("it is there").figure;
    let base = figure.base(|name| Err(name.to_string())).expect("it has a design of its own");
    let trial = Trial::of(figure, &base, None, attempt).expect("it can be run");
    let at = SimTime::from_ms(500);
    let trace_hash = hash_digits(trial.outcome(Some(at)).trace_hash);
    let (changes, steps) = (attempt.changes.clone(), attempt.steps.clone());
    let mut hand_in = HandIn::new("cache", &lesson, "Ada");
    hand_in.tasks.insert(TASK.to_string(), TaskRun { changes, commands: Vec::new(), steps, at, trace_hash });
    let sheet = sheet(&hand_in, &shelf(&[("cache", LESSON)]));
    assert_eq!(sheet.problem, None);
    sheet.parts.into_iter().find(|part| part.id == TASK).expect("every task has a part")
}

#[test]
fn an_attempt_that_misses_its_puzzle_has_no_points_and_names_every_step() {
    let part = graded(&attempt(
        r#"[{"say": "Look."}, ["ada", "add", "konto", 10], {"wait_ms": 100},
            {"client": "bob", "asks": "db-ring-1"}, ["bob", "add", "konto", 10]]"#,
    ));
    assert_eq!(part.is_right, Some(false));
    assert_eq!(
        part.answer.expect("it was tried").with_unit(""),
        "ada: add konto 10, wait 100 ms, bob asks db-ring-1, bob: add konto 10"
    );
}

#[test]
fn an_attempt_that_was_taken_back_is_no_longer_shown_and_can_still_be_handed_in() {
    let (mut attempts, tried) = (Attempts::default(), attempt(r#"[["bob", "read", "konto"]]"#));
    attempts.note(FIGURE, Attempt::default());
    assert!(attempts.is_empty(), "an untouched figure counts as an attempt");
    attempts.note(FIGURE, tried.clone());
    assert_eq!((attempts.shown(FIGURE), attempts.shown("cache")), (Some(&tried), None));
    attempts.note(FIGURE, Attempt::default());
    assert_eq!((attempts.shown(FIGURE), attempts.last(FIGURE)), (None, Some(&tried)));

    let stored = serde_json::to_string(&attempts).expect("it is JSON");
    let again: Attempts = read(&parse_tree(&stored).expect("it is JSON")).expect("it can be read");
    assert_eq!(again, attempts);
}

#[test]
fn a_figure_takes_up_the_steps_and_switches_of_an_attempt_if_it_still_offers_them() {
    let lesson = lessons::find("quorums").expect("it is bundled").lesson().expect("it can be read");
    let figure = &lesson.figure("one-price").expect("it is there").figure;
    let base = figure.base(|name| Err(name.to_string())).expect("it has a design of its own");
    let own = figure.applied_to(&base).expect("it can be run");

    let mut tried = attempt(r#"[["bob", "read", "price"]]"#);
    let with_steps = resumed(figure, &own, &tried).expect("it is offered");
    assert_eq!(with_steps.script.as_ref().map(|script| &script.steps), tried.steps.as_ref());
    tried.changes.insert("clusters.design.parts.db.ring.r".to_string(), json!(2));
    let with_switch = resumed(figure, &own, &tried).expect("it is offered");
    assert!(with_switch.clusters != with_steps.clusters, "the switch is not set");

    assert!(resumed(figure, &own, &attempt(r#"[["eve", "read", "price"]]"#)).is_err());
}
