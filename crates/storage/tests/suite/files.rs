//! Loading a progress file into a browser that has work of its own.

use crate::browser::Browser;
use faultline_storage::{Backend, keys};
use serde_json::{Value, json};

fn loaded(key: &str, own: Value, in_file: Value) -> Browser {
    let browser = Browser::with(&[(key, own)]);
    browser.load(&Browser::with(&[(key, in_file)])).unwrap();
    browser
}

#[test]
fn exercises_of_both_browsers_are_counted_and_a_due_repetition_stays() {
    let own = json!({"a": {"tallies": {"1": {"tried": 2, "right": 2}}, "repeat": null}});
    let in_file = json!({
        "a": {"tallies": {"1": {"tried": 1, "right": 1}, "2": {"tried": 3, "right": 0}}, "repeat": {"due_s": 9}},
        "b": {"tried": 1},
    });
    let both = json!({
        "a": {"tallies": {"1": {"tried": 2, "right": 2}, "2": {"tried": 3, "right": 0}}, "repeat": {"due_s": 9}},
        "b": {"tried": 1},
    });
    assert_eq!(loaded("exercises", own, in_file).json("exercises"), both);
}

#[test]
fn the_further_interview_is_used_from_either_side_and_the_other_is_kept_if_it_has_anything() {
    let at = |phase: &str, asked: &[&str]| json!({"round": 0, "phase": phase, "exchanges": asked});
    let further = at("model", &[]);
    for (behind, kept) in [(at("ask", &[]), 0), (at("ask", &["how many users?"]), 1)] {
        for browser in [
            loaded("interview-a", behind.clone(), further.clone()),
            loaded("interview-a", further.clone(), behind.clone()),
        ] {
            assert_eq!(
                (browser.json("interview-a"), browser.tab().other_versions().len()),
                (further.clone(), kept)
            );
        }
    }
}

#[test]
fn the_board_of_a_file_becomes_a_saved_design_unless_this_board_is_empty() {
    let board = |parts: Value| json!({"clusters": [{"design": {"parts": parts}}]});
    let (own, in_file) = (board(json!({"db": {}})), board(json!({"ring": {}})));
    let browser = loaded("board", own.clone(), in_file.clone());
    let designs = browser.tab().keys(keys::DESIGN);
    assert_eq!(
        (browser.json("board"), Vec::from_iter(designs.iter().filter_map(|key| browser.get(key)))),
        (own, vec![in_file.to_string()])
    );

    let browser = loaded("board", board(json!({})), in_file.clone());
    assert_eq!((browser.json("board"), browser.tab().keys(keys::DESIGN)), (in_file, Vec::new()));
}

#[test]
fn a_plan_shows_the_exercises_that_have_more_answers() {
    let plan = |seed: u32, answered: Value| json!({"seed": seed, "student": "", "responses": answered});
    let browser = loaded("plan-a", plan(1, json!({})), plan(2, json!({"x/2": {}})));
    assert_eq!(
        (browser.json("plan-a"), browser.tab().other_versions().len()),
        (plan(2, json!({"x/2": {}})), 0)
    );

    let browser = loaded("plan-a", plan(1, json!({"x/1": {}})), plan(2, json!({"x/2": {}, "y/2": {}})));
    assert_eq!(browser.json("plan-a")["seed"], 2);
    let mut tab = browser.tab();
    assert!(tab.use_version(&tab.other_versions()[0].0));
    assert_eq!(browser.json("plan-a"), plan(1, json!({"x/1": {}})));
}

#[test]
fn an_earlier_state_of_a_text_is_no_other_version() {
    for (own, in_file) in [("let a", "let a = 1;"), ("let a = 1;", "let a")] {
        let browser = loaded("lab-figure:1", own.into(), in_file.into());
        assert_eq!(
            (browser.get("faultline-lab-figure:1").unwrap(), browser.tab().other_versions()),
            ("let a = 1;".into(), Vec::new())
        );
    }
}

#[test]
fn only_work_is_offered_for_saving() {
    let opened = [
        ("lesson-a", json!({"parts": 2, "tasks": {}})),
        ("plan-a", json!({"seed": 1, "ticked": []})),
        ("theme", "dark".into()),
    ];
    assert!(!Browser::with(&opened).tab().has_work());
    assert!(Browser::with(&[("interview-a", json!({"phase": "verdict"}))]).tab().has_work());
}

#[test]
fn marks_and_entries_of_other_pages_are_neither_saved_nor_loaded() {
    assert!(
        !Browser::with(&[("course-17", "an essay".into()), ("marks", "an essay".into())])
            .tab()
            .export()
            .contains("essay")
    );
    let other = json!({"key": "faultline-marks", "path": [], "value": "{}"}).to_string();
    let file = json!({"faultline_progress": 1, "kept": {"of-another-page": "x", "faultline-marks": "{}", "faultline-other-1": other}});
    let mut tab = Browser::default().tab();
    tab.import(&file.to_string(), |_, _| true).unwrap();
    assert!(!tab.use_version("faultline-other-1"));
    assert_eq!(tab.keys(""), ["faultline-other-1"]);
}

#[test]
fn a_damaged_entry_is_named_and_replaces_nothing() {
    for damaged in ["{", r#"{"tasks":{"b":5}}"#] {
        let browser = Browser::with(&[("lesson-a", json!({"tasks": {"a": {}}}))]);
        let file =
            Browser::with(&[("lesson-a", damaged.into()), ("challenge-c", "won".into())]).tab().export();
        let why = browser.tab().import(&file, |_, text| !text.contains('5')).unwrap_err();
        assert!(why.contains("faultline-lesson-a"), "{why}");
        assert_eq!(
            (browser.json("lesson-a"), browser.get("faultline-challenge-c")),
            (json!({"tasks": {"a": {}}}), Some("won".into()))
        );
    }
}

#[test]
fn other_files_are_refused_with_the_reason() {
    for (file, reason) in [
        ("[", "not saved progress"),
        ("[]", "not saved progress"),
        (r#"{"faultline_progress":1,"kept":{"faultline-board":1}}"#, "damaged"),
        (r#"{"faultline_progress":2}"#, "newer version"),
    ] {
        assert!(
            Browser::default().tab().import(file, |_, _| true).is_err_and(|why| why.contains(reason)),
            "{file}"
        );
    }
}
