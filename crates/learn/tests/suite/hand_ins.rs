//! Lesson submissions: genuine runs are graded, and forged ones are reported.

use crate::sample_hand_ins::{hand_in, lesson, made_with};
use faultline_learn::hand_in::{HandIn, HandInError, seed_of};
use faultline_session::behaviour::FIRST_BEHAVIOUR;

/// The seed of the name "Ada Lovelace". Existing submissions depend on it, so it must not change.
const ADA: u64 = 2_285_806_426;

#[test]
fn a_seed_follows_from_a_name_however_it_is_typed() {
    assert_eq!(seed_of("Ada Lovelace"), seed_of("  ada   lovelace "));
    assert_ne!(seed_of("Ada Lovelace"), seed_of("Ada Lovelac"));
    assert_eq!(seed_of("Ada Lovelace"), ADA);
}

#[test]
fn a_file_gives_back_what_was_handed_in_and_tells_when_it_was_changed() {
    let hand_in = hand_in("Ada Lovelace", 300);
    let text = hand_in.to_text().expect("it is small");
    assert_eq!(HandIn::parse(&text), Ok(hand_in.clone()));
    let laid_out = format!("{:#}", serde_json::from_str::<serde_json::Value>(&text).expect("JSON"));
    assert_eq!(HandIn::parse(&laid_out), Ok(hand_in.clone()));
    let with_points =
        text.replace("\"version\":1", "\"version\":1.0").replace("\"choice\":2", "\"choice\":2.0");
    assert_eq!(HandIn::parse(&with_points), Ok(hand_in), "a program wrote it anew");
    assert_eq!(HandIn::parse(&text.replace("\"choice\":2", "\"choice\":1")), Err(HandInError::Changed));
    assert_eq!(HandIn::parse(&text.replace("Ada", "Eve")), Err(HandInError::Changed));
    assert!(matches!(HandIn::parse("{}"), Err(HandInError::Unreadable(_))));
    assert!(matches!(
        HandIn::parse(&text.replace("\"version\":1", "\"version\":2")),
        Err(HandInError::Version(_))
    ));
    assert_eq!(HandIn::new("a", &lesson(), "  ").to_text(), Err(HandInError::Student));
}

#[test]
fn a_checksum_holds_although_the_structs_have_changed_since() {
    let sealed = |field: &str, stored: &str| {
        let checksum = faultline_engine::random::bytes_hash(stored.as_bytes());
        format!(r#"{{"{field}":{stored},"checksum":"{checksum:016x}"}}"#)
    };
    // This program writes these fields in another order, and also writes `predictions` and `tasks`.
    let stored = r#"{"student":"Ada","seed":7,"version":1,"lesson":"a","lesson_hash":"0"}"#;
    let lesson = sealed("hand_in", stored);
    assert_eq!(HandIn::parse(&lesson).map(|hand_in| hand_in.seed), Ok(7));
    assert_eq!(HandIn::parse(&lesson.replace(',', ",\r\n  ")).map(|hand_in| hand_in.seed), Ok(7));
    assert_eq!(HandIn::parse(&lesson.replace(":7", ":8")), Err(HandInError::Changed));

    let plan = serde_json::json!({
        "version": 1, "student": "Ada", "seed": 7, "exercises": {},
        "plan": {"faultline_plan": 1, "name": "p", "title": "P", "sections": [{"heading": "", "items": [{"lesson": "a"}]}]},
        "lessons": {"a": serde_json::from_str::<serde_json::Value>(&lesson).expect("JSON")},
    });
    let plan = sealed("plan_hand_in", &plan.to_string());
    let parse = faultline_learn::plan::submission::Submission::parse;
    let inner = parse(&plan).expect("it is unchanged").lesson("a");
    assert_eq!(inner.map(|inner| inner.map(|hand_in| hand_in.seed)), Some(Ok(7)));
    assert_eq!(parse(&plan.replace("\"lesson_hash\":\"0", "\"lesson_hash\":\"1")), Err(HandInError::Changed));
}

#[test]
fn a_hand_in_without_a_behaviour_is_of_the_first_and_its_checksum_is_as_it_was() {
    let hand_in = hand_in("Ada", 300);
    let text = made_with(FIRST_BEHAVIOUR, &hand_in);
    let of_release_1 = text.replace("\"behaviour\":1,", "");
    assert_ne!(text, of_release_1);
    assert_eq!(HandIn::parse(&of_release_1), HandIn::parse(&text));
    let problem =
        HandIn::parse(&text.replace("\"behaviour\":1,", "\"behaviour\":\"new\",")).expect_err("no number");
    assert_eq!(problem.to_string(), "it is not a submission: its `behaviour` must be a whole number");
}
