//! Progress files: importing one restores lost progress, and never removes any.

use faultline_file_kind::{Kind, recognise};
use faultline_learn::progress_file::{Entries, news, write};

const ONE: &str = r#"{"tasks":{"a":{}}}"#;
const TWO: &str = r#"{"tasks":{"a":{}},"predictions":{"b":{}}}"#;

fn entries(list: &[(&str, &str)]) -> Entries {
    list.iter().map(|(key, value)| (format!("faultline-{key}"), value.to_string())).collect()
}

#[test]
fn a_file_adds_what_is_missing_and_replaces_only_lessons_in_which_it_is_further() {
    let file =
        write(entries(&[("lesson-a", TWO), ("lesson-b", ONE), ("challenge-c", "Won"), ("board", TWO)]));
    assert_eq!(recognise(file.clone().into_bytes()).kind, Kind::Progress);
    let here = entries(&[("lesson-a", ONE), ("lesson-b", TWO), ("board", ONE)]);
    assert_eq!(news(&file, &here), Ok(entries(&[("lesson-a", TWO), ("challenge-c", "Won")])));
}

#[test]
fn attempts_at_puzzles_are_brought_back_and_replace_no_answers() {
    let tried = r#"{"attempts":{"a":{},"b":{}}}"#;
    let file = write(entries(&[("lesson-a", tried), ("lesson-b", tried)]));
    let here = entries(&[("lesson-a", ONE), ("lesson-b", "{}")]);
    assert_eq!(news(&file, &here), Ok(entries(&[("lesson-b", tried)])));
}

#[test]
fn entries_of_others_are_neither_saved_nor_written() {
    assert!(!write(entries(&[("course-17", "an essay")])).contains("essay"));
    let file = r#"{"faultline_progress":1,"kept":{"of-another-page":"x"}}"#;
    assert_eq!(news(file, &Entries::new()), Ok(Entries::new()));
}

#[test]
fn other_files_are_refused_with_the_reason() {
    for (file, reason) in [
        ("[", "not saved progress"),
        ("[]", "not saved progress"),
        (r#"{"faultline_progress":1,"kept":{"faultline-board":1}}"#, "damaged"),
        (r#"{"faultline_progress":2}"#, "newer version"),
    ] {
        assert!(news(file, &Entries::new()).is_err_and(|why| why.contains(reason)), "{file}");
    }
}
