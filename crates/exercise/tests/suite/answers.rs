//! Reading and judging answers.

use crate::samples;
use faultline_exercise::answer::{Choice, Input};
use faultline_exercise::{Answers, Exercise, Field, KINDS, Level};

fn judge(input: &Input, answer: &str) -> Option<bool> {
    let field = Field { id: "field".into(), label: String::new(), input: input.clone() };
    field.describe(answer);
    field.judge(&Answers::from([("field".into(), answer.into())])).ok()
}

pub fn solution(exercise: &Exercise) -> Answers {
    exercise.fields.iter().map(|field| (field.id.clone(), field.solution())).collect()
}

#[test]
fn every_solution_is_judged_right() {
    for sample in samples::families().rev().flat_map(|kind| samples::of(kind.name)) {
        assert!(sample.exercise.is_solved_by(&solution(&sample.exercise)), "{}", sample.name());
    }
}

#[test]
fn the_extreme_seeds_give_the_same_exercise_twice() {
    for kind in KINDS {
        for (level, seed) in Level::ALL.into_iter().flat_map(|level| [(level, 0), (level, u64::MAX)]) {
            assert_eq!(kind.draw(level, seed), kind.draw(level, seed), "{} is not deterministic", kind.name);
        }
    }
}

#[test]
fn numbers_are_read_with_either_decimal_mark_and_with_units() {
    let time = Input::Number { right: 25.5, tolerance: 0.5, unit: "ms".into() };
    for answer in ["25.5", "25,5", " 26 ms ", "0.0255 s"] {
        assert_eq!(judge(&time, answer), Some(true), "{answer}");
    }
    assert_eq!(judge(&time, "27"), Some(false));
    assert_eq!(judge(&time, "25.500"), None, "an ambiguous number is not guessed");
    assert_eq!(judge(&Input::Number { right: 12e3, tolerance: 0.0, unit: String::new() }, "12k"), Some(true));
    assert_eq!(
        judge(&Input::Number { right: 99.975, tolerance: 0.0, unit: "%".into() }, "99.975"),
        Some(true)
    );
}

#[test]
fn vectors_are_read_in_every_usual_notation() {
    let vector = Input::Vector { right: vec![1, 0, 2] };
    for answer in ["[1,0,2]", "(1, 0, 2)", "1 0 2"] {
        assert_eq!(judge(&vector, answer), Some(true), "{answer}");
    }
    assert_eq!(judge(&vector, "2 0 1"), Some(false));
    assert_eq!(judge(&vector, "1 0"), None);
}

#[test]
fn unreadable_answers_are_errors() {
    let options: Vec<Choice> = ["A", "B"].map(|id| Choice { id: id.into(), label: id.into() }).into();
    let many = Input::Many { options: options.clone(), right: vec!["A".into(), "B".into()] };
    assert_eq!(
        [judge(&many, "B, A"), judge(&many, "A"), judge(&many, "")],
        [Some(true), Some(false), Some(false)]
    );
    let number = Input::Number { right: 1.0, tolerance: 0.0, unit: "TB".into() };
    for input in
        [many, number, Input::One { options, right: "A".into() }, Input::Vector { right: vec![1, 2] }]
    {
        for answer in ["NaN", "[", "é€", "1 99999999999999999999 x", &"9".repeat(5000)] {
            assert_eq!(judge(&input, answer), None, "{input:?} reads {answer}");
        }
    }
}

#[test]
fn full_width_characters_and_translated_units_are_read() {
    for answer in ["【2，1】", "（２、１）", "［2；1］"] {
        assert_eq!(judge(&Input::Vector { right: vec![2, 1] }, answer), Some(true), "{answer}");
    }
    let time = Input::Number { right: 500.0, tolerance: 0.0, unit: "ms".into() };
    for answer in ["500毫秒", "５００ｍｓ", "0.5 秒", "0,5 Sekunden"] {
        assert_eq!(judge(&time, answer), Some(true), "{answer}");
    }
    assert_eq!(judge(&time, "500秒"), Some(false), "the unit was ignored");
    assert_eq!(judge(&time, "500字节"), None, "a size was read as a time");
}

#[test]
fn an_ambiguous_number_is_stored_in_the_reading_of_the_page_language() {
    let input = Input::Number { right: 1760.0, tolerance: 0.0, unit: String::new() };
    let field = Field { id: "field".into(), label: String::new(), input };
    assert_eq!(field.normalised("1,760"), "1760");
    faultline_texts::translate([(faultline_texts::TAG, "de"), (faultline_texts::MARKS, ",.")]);
    let stored = ["1.760", "133,333", "25.5", "1.760,5", "x"].map(|typed| field.normalised(typed));
    faultline_texts::translate([]);
    assert_eq!(stored, ["1760", "133,3330", "25.5", "1.760,5", "x"]);
}
