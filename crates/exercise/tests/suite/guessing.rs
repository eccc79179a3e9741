//! Guessing does not pay, and neighbours rarely get the same case.

use crate::samples;
use faultline_exercise::Level;
use faultline_exercise::answer::Input;
use std::collections::{BTreeMap, BTreeSet};

#[test]
fn no_constant_answer_scores_much_better_than_chance() {
    let mut failures = Vec::new();
    for (kind, level) in samples::families().flat_map(|kind| Level::ALL.map(|level| (kind.name, level))) {
        // By field: the sum of the scores that a constant answer may reach, and each right answer.
        let mut fields: BTreeMap<&str, (f64, Vec<String>)> = BTreeMap::new();
        for field in samples::at(kind, level).iter().flat_map(|sample| &sample.exercise.fields) {
            let (limits, answers) = fields.entry(&field.id).or_default();
            *limits += match &field.input {
                Input::One { options, .. } => 1.0 / options.len() as f64 + 0.1,
                _ => 0.5,
            };
            answers.push(field.solution());
        }
        for (id, (limits, answers)) in fields {
            let limit = limits / answers.len() as f64;
            let mut counts: BTreeMap<&String, u32> = BTreeMap::new();
            answers.iter().for_each(|answer| *counts.entry(answer).or_default() += 1);
            let share =
                f64::from(counts.into_values().max().unwrap()) / samples::at(kind, level).len() as f64;
            if share > limit {
                failures.push(format!(
                    "{kind} {level:?}: one answer to {id} scores {share:.2}, above {limit:.2}"
                ));
            }
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn most_students_of_a_class_get_different_cases() {
    let mut failures = Vec::new();
    for (kind, level) in samples::families().flat_map(|kind| Level::ALL.map(|level| (kind.name, level))) {
        let cases: BTreeSet<String> =
            samples::at(kind, level)[..200].iter().map(|sample| sample.exercise.case.to_string()).collect();
        // These kinds have only a few hundred cases that fit on paper.
        let least = if ["two-phase-commit", "quorum-sizes"].contains(&kind) { 90 } else { 140 };
        if cases.len() < least {
            failures.push(format!("{kind} {level:?}: {} cases for 200 students", cases.len()));
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}
