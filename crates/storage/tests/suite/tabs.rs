//! Two tabs of one browser that have read the same version of an entry.

use crate::browser::Browser;
use serde_json::{Value, json};

/// Returns the browser after two tabs have changed an entry from `base`, one after the other.
fn after(key: &str, base: Value, first: Value, second: Value) -> Browser {
    let browser = Browser::with(&[(key, base.clone())]);
    for new in [first, second] {
        assert!(browser.tab().save(&format!("faultline-{key}"), Some(&base.to_string()), &new.to_string()));
    }
    browser
}

fn written(text: &str, is_given: bool) -> Value {
    json!({"answers": {"why": {"text": text, "is_given": is_given}}})
}

#[test]
fn answers_from_both_tabs_stay() {
    let answered = |name: &str| json!({"seed": 7, "responses": {name: {"is_right": true}}});
    let browser = after("plan-a", json!({"seed": 7, "responses": {}}), answered("one"), answered("two"));
    assert_eq!(
        browser.json("plan-a"),
        json!({"seed": 7, "responses": {"one": {"is_right": true}, "two": {"is_right": true}}})
    );
    assert_eq!(browser.tab().other_versions(), []);
}

#[test]
fn a_tab_does_not_bring_back_what_the_other_has_removed() {
    let ticked = |names: &[&str]| json!({"ticked": names});
    assert_eq!(
        after("plan-a", ticked(&["a", "b"]), ticked(&["b"]), ticked(&["a", "b", "c"])).json("plan-a"),
        ticked(&["b", "c"])
    );

    let solved = |names: Value, restarts: u32| json!({"tasks": names, "restarts": restarts});
    let restarted = after(
        "lesson-a",
        solved(json!({"a": {}}), 0),
        solved(json!({}), 1),
        solved(json!({"a": {}, "b": {}}), 0),
    );
    assert_eq!(restarted.json("lesson-a"), solved(json!({"b": {}}), 1));
}

#[test]
fn a_second_tab_gives_no_second_try() {
    let checked = |is_right: bool| json!({"responses": {"one": {"is_right": is_right}}});
    assert_eq!(after("plan-a", json!({}), checked(false), checked(true)).json("plan-a"), checked(false));
    let predicted = |choice: u32| json!({"predictions": {"one": {"predicted": choice}}});
    assert_eq!(after("lesson-a", json!({}), predicted(1), predicted(2)).json("lesson-a"), predicted(1));

    let browser = after("lesson-a", json!({}), written("a guess", true), written("the model answer", true));
    let [(key, other)] = &browser.tab().other_versions()[..] else { panic!("the text is kept") };
    assert_eq!(other.text(), Some("the model answer"));
    assert!(!browser.tab().use_version(key));
    assert_eq!(browser.json("lesson-a"), written("a guess", true));
}

#[test]
fn of_two_texts_the_later_one_is_used_and_the_earlier_one_can_be_brought_back() {
    let browser = after("lesson-a", json!({}), written("first", false), written("second", false));
    for (used, other) in [("second", "first"), ("first", "second"), ("second", "first")] {
        assert_eq!(browser.json("lesson-a"), written(used, false));
        let [(key, version)] = &browser.tab().other_versions()[..] else { panic!("one other version") };
        assert_eq!((version.text(), version.title().as_str()), (Some(other), "An answer in the lesson a"));
        assert!(browser.tab().use_version(key));
    }
}

#[test]
fn work_that_the_storage_refuses_stays_in_the_tab_and_is_merged_later() {
    let (browser, key) = (Browser::default(), "faultline-lesson-a");
    let mut tab = browser.tab();
    browser.is_full.set(true);
    assert!(!tab.save(key, None, r#"{"tasks":{"a":{}}}"#));
    assert_eq!(
        (tab.get(key).as_deref(), browser.json("lesson-a")),
        (Some(r#"{"tasks":{"a":{}}}"#), Value::Null)
    );
    assert!(tab.export().contains("tasks"));

    browser.is_full.set(false);
    assert!(browser.tab().save(key, None, r#"{"tasks":{"b":{}}}"#));
    assert!(tab.save(key, Some(r#"{"tasks":{"a":{}}}"#), r#"{"tasks":{"a":{},"c":{}}}"#));
    assert_eq!(browser.json("lesson-a"), json!({"tasks": {"a": {}, "b": {}, "c": {}}}));
}
