//! On the command line: grading a class.

use crate::command_line::{Scratch, error, faultline, json_of, out, refused};
use crate::sample_class::{LESSON, edited, hand_in, sheet, shelf, text, with_task};
use faultline_learn::hand_in::HandIn;
use std::process::Command;

#[test]
fn a_hand_in_is_graded_by_the_version_that_asks_the_same_whatever_its_file_is_called() {
    let (corrected, harder) =
        (edited("teh", "the").replace("weight = 3", "weight = 5"), edited("> 60", "> 6000"));
    let ada = with_task(hand_in(LESSON, "Ada", ""));
    let graded = sheet(&ada, &shelf(&[("weights", &harder), ("monday", &corrected)]));
    assert_eq!(
        (graded.graded_by.as_str(), graded.is_proven, graded.remarks().count()),
        ("monday.md", true, 0)
    );
    assert_eq!(graded.scores().total.points, 5.5, "the teacher's weights count");
    let refused = sheet(&ada, &shelf(&[("weights", &harder)]));
    assert!(
        refused.lacks_lesson && refused.remarks().any(|said| said.contains("another version")),
        "{refused:?}"
    );
}

#[test]
fn an_older_hand_in_outlasts_a_correction_with_a_note_and_is_never_called_forged_by_another_text() {
    let old = HandIn { lesson_asks: None, ..with_task(hand_in(LESSON, "Ada", "")) };
    assert!(sheet(&old, &shelf(&[("weights", LESSON)])).is_proven);
    let graded = sheet(&old, &shelf(&[("weights", &edited("teh", "the"))]));
    assert_eq!((graded.scores().total.points, graded.is_proven, graded.notes.len()), (3.5, false, 1));
    let refused = sheet(&old, &shelf(&[("weights", &edited("keys\" = 50", "keys\" = 5"))]));
    assert!(refused.lacks_lesson, "{refused:?}");
}

#[test]
fn the_command_takes_folders_and_pipes_and_gives_every_answer() {
    let scratch = Scratch::new("course");
    for folder in ["in/Jörg_1", "lessons"] {
        std::fs::create_dir_all(scratch.path(folder)).expect("it can be made");
    }
    scratch.file("lessons/weights.md", LESSON);
    let mut own = with_task(hand_in(LESSON, "Jörg", "4711"));
    own.answers.insert("question-1".to_string(), "=All\nis up".to_string());
    let file = scratch.file("in/Jörg_1/a.json", text(&own));
    scratch.file("in/._a.json", "\0");
    let smuggled = scratch.file("in/Jörg_1/weights.md", edited("weight = 3", "weight = 999"));
    let (folder, lessons) = (scratch.path("in"), scratch.path("lessons"));
    let with = |more: &[&'static str]| [&["grade", &folder, "--lesson", &lessons], more].concat();

    let json = json_of(&with(&["--json"]));
    assert_eq!(json["left_out"], serde_json::json!([smuggled]));
    assert_eq!(json["students"][0]["scores"]["tasks"]["points"], 3.0);
    assert_eq!(json["files"][0]["parts"][3]["answer"]["text"], "=All\nis up");
    let output = faultline(&with(&["--csv", "-", "--csv-style", "semicolon", "--answers"]));
    let csv = out(&output);
    assert!(csv.contains(";Jörg;weights;2;3;;1;0;1;4711;3,5;4,5;77,8;1;2;0,5;1,5;1;1;3;3;"), "{csv}");
    assert!(csv.ends_with(";No;25,5;workload.rate_per_s = 500;'=All is up\n"), "{csv}");
    assert!(error(&output).contains("prediction-2 (wrong, it was 300 ms): 25.5 ms"), "{}", error(&output));

    let mut piped = Command::new(env!("CARGO_BIN_EXE_faultline"));
    let piped = piped.args(["grade", "-"]).stdin(std::fs::File::open(file).expect("it is there"));
    let said = out(&piped.output().expect("it starts"));
    assert!(said.contains("there is no lesson `weights` here; name its file: --lesson weights.md"), "{said}");
    refused(&with(&["--csv", "-", "--students-csv", "-"]), &["two tables"]);
    refused(&["grade", &lessons], &["there is no submission in this folder"]);
}
