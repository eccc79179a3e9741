//! Successors give part marks, and the released kinds keep their grades.

use super::answers::solution;
use crate::samples;
use faultline_exercise::answer::Input;
use faultline_exercise::{Answers, KINDS, Kind, Level};

#[test]
fn a_successor_has_the_case_and_the_answers_of_its_predecessor() {
    for (kind, successor) in KINDS.iter().filter_map(|kind| Some((kind, kind.successor()?))) {
        for sample in &samples::of(kind.name)[..30] {
            let (old, new) = (&sample.exercise, successor.draw(sample.level, sample.seed));
            assert_eq!(old.case, new.case, "{}", sample.name());
            let mut asked = new.fields.iter().filter(|field| !matches!(field.input, Input::Witness(_)));
            assert!(asked.all(|field| old.fields.contains(field)), "{}", sample.name());
            assert!(sample.level == Level::Hard || old.fields == new.fields, "{}", sample.name());
        }
    }
}

#[test]
fn no_current_kind_asks_for_a_bare_yes_or_no_at_level_3() {
    for kind in Kind::current() {
        let fields = kind.draw(Level::Hard, 1).fields;
        for (place, _) in
            fields.iter().enumerate().filter(|(_, field)| ["yes", "no"].contains(&&*field.solution()))
        {
            let next = fields.get(place + 1).map(|field| &field.input);
            assert!(matches!(next, Some(Input::Witness(_))), "{} needs a witness", kind.name);
        }
    }
}

#[test]
fn each_field_earns_its_share_but_only_in_current_kinds() {
    let points = |name: &str, level, left_out: &[&str]| {
        let kind = Kind::find(name).unwrap();
        let exercise = kind.draw(level, 3);
        let mut answers = solution(&exercise);
        left_out.iter().for_each(|id| _ = answers.insert(id.to_string(), "nonsense".into()));
        kind.points(&exercise, &answers)
    };
    assert_eq!(
        [&[][..], &["stale"], &["stale", "reads"]].map(|wrong| points("quorum-sizes-v2", Level::Easy, wrong)),
        [1.0, 0.67, 0.33]
    );
    assert_eq!([&[][..], &["stale"]].map(|wrong| points("quorum-sizes", Level::Easy, wrong)), [1.0, 0.0]);
    assert_eq!(
        ["edges", "deadlock", "witness"].map(|wrong| points("deadlock-v2", Level::Hard, &[wrong])),
        [0.5; 3]
    );
    assert_eq!(points("linearizability-v2", Level::Hard, &["witness"]), 0.0);
}

#[test]
fn every_kind_that_gives_all_or_nothing_has_a_successor_with_part_marks() {
    // Whether one wrong answer costs all points. `None` if the kind never has two answers that count separately.
    let is_strict = |kind: &Kind| {
        let mut exercises =
            [Level::Easy, Level::Exam, Level::Hard].map(|level| kind.draw(level, 3)).into_iter();
        let exercise = exercises.find(|exercise| {
            exercise.fields.iter().filter(|field| !matches!(field.input, Input::Witness(_))).count() > 1
        })?;
        let mut answers = solution(&exercise);
        answers.insert(exercise.fields[0].id.clone(), "nonsense".into());
        Some(kind.points(&exercise, &answers) == 0.0)
    };
    let strict = KINDS.iter().filter(|kind| is_strict(kind) == Some(true));
    // Stored homework depends on these kinds giving all or nothing, and on no other kind doing so.
    let released = "littles-law storage-bandwidth availability quorum-sizes lamport-timestamps vector-timestamps \
        merge-counters merge-siblings isolation-read precedence-graph deadlock two-phase-commit raft-election \
        raft-commit paxos-value";
    assert_eq!(Vec::from_iter(strict.map(|kind| kind.name)).join(" "), released);
    assert!(Kind::current().all(|kind| is_strict(kind) != Some(true)));
}

#[test]
fn an_exercise_that_was_not_answered_earns_nothing() {
    for kind in Kind::current().filter(|kind| kind.draw(Level::Exam, 1).fields.len() > 1) {
        for sample in &samples::of(kind.family())[..60] {
            // An empty choice is right where no option applies, but a blank exercise is no attempt.
            assert_eq!(kind.points(&sample.exercise, &Answers::new()), 0.0, "{}", sample.name());
        }
    }
}
