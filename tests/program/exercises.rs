//! Exercises: the command, the runs that show them, and when a missed kind comes back.

use crate::command_line::{faultline, json_of, out, refused};
use faultline_exercise::{KINDS, Level};
use faultline_learn::lessons;
use faultline_learn::practice::{Draw, PracticeLog};
use faultline_report::run_report::RunReport;
use faultline_report::script::unmet;
use faultline_test_runs::{run, scenario};
use serde_json::json;
use std::ops::Range;

#[test]
fn the_command_lists_every_kind_and_shows_its_question_answer_and_explanation() {
    let listed = json_of(&["exercise", "list", "--json"]);
    for (kind, entry) in KINDS.iter().zip(listed.as_array().expect("a list")) {
        assert!(lessons::find(kind.lesson).is_some() && entry["chapter"].is_string(), "{entry}");
        let shown = json_of(&["exercise", "show", kind.name, "--seed", "7", "--json"]);
        let exercise = kind.draw(Level::Exam, 7);
        assert!(
            shown["question"].as_str().is_some_and(|text| text.starts_with(&exercise.question)),
            "{shown}"
        );
        assert_eq!(shown["answer"][&exercise.fields[0].id], exercise.fields[0].solution_json());
        assert_eq!(shown["explanation"], exercise.explanation.join("\n"));
    }
    let without = out(&faultline(&["exercise", "show", "raft-election", "--level", "3", "--no-answer"]));
    assert!(without.contains("log of E") && !without.contains("Explanation"), "{without}");
    refused(&["exercise", "show", "deadlok"], &["deadlock"]);
    refused(&["exercise", "show", "deadlock", "--level", "4"], &["1..=3"]);
}

/// Plays the runs of these seeds, and counts them. Their steps expect what the exercise says.
fn play_runs(seeds: Range<u64>) -> usize {
    let draws = KINDS.iter().flat_map(|kind| Level::ALL.map(|level| (kind, level)));
    let draws = draws.flat_map(|(kind, level)| seeds.clone().map(move |seed| Draw { kind, level, seed }));
    let play = |draw: Draw| {
        let exercise = draw.exercise();
        let (tree, session) = exercise.run.as_ref().map(|tree| (tree, run(scenario(tree))))?;
        let unmet: Vec<String> = unmet(&session).iter().map(ToString::to_string).collect();
        assert!(unmet.is_empty(), "{}: {unmet:?}", draw.path());
        match exercise.fields.iter().find(|field| field.id == "deadlock") {
            // Which transaction the server rolls back is no part of the answer.
            Some(field) => {
                let deadlocks =
                    &json!(RunReport::of(&session, None, None).clusters[0])["transactions"]["deadlocks"];
                assert_eq!(*deadlocks != 0, field.solution() == "yes", "{}", draw.path());
            }
            None => assert!(tree["script"].to_string().contains("expect"), "{} expects nothing", draw.path()),
        }
        Some(())
    };
    draws.filter_map(play).count()
}

#[test]
fn the_simulator_does_what_an_exercise_says() {
    assert!(play_runs(0..2) > 40);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn the_simulator_does_what_exercises_of_many_seeds_say() {
    assert!(play_runs(2..100) > 2_000);
}

#[test]
fn a_missed_kind_comes_back_twice_and_an_early_or_easier_answer_does_not_count() {
    let (mut log, hours) = (PracticeLog::default(), 3_600);
    let draw = |level| Draw { kind: &KINDS[0], level, seed: 1 };
    let mut due_after = |level, is_right, now_s| {
        log.note("a browser", draw(level), is_right, now_s);
        log.repeats().first().map(|(_, repeat)| repeat.due_s)
    };
    assert_eq!(due_after(Level::Exam, true, 0), None);
    assert_eq!(due_after(Level::Exam, false, 0), Some(600));
    assert_eq!(due_after(Level::Exam, true, 599), Some(600));
    assert_eq!(due_after(Level::Easy, true, hours), Some(600));
    assert_eq!(due_after(Level::Exam, true, hours), Some(13 * hours));
    assert_eq!(due_after(Level::Hard, true, 13 * hours), None);
}
