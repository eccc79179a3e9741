//! Hand-ins: what was really run is graded, and what was not is named.

use crate::command_line::{Scratch, faultline, out};
use faultline::engine::{SimDuration, SimTime};
use faultline::learn::hand_in::{HandIn, HandInError, TaskRun, seed_of};
use faultline::learn::lesson::Lesson;
use faultline::learn::prediction::Predicted;
use faultline::learn::trial::Trial;
use faultline::report::run_report::hash_digits;
use faultline::scenario::fault::{FaultSpec, Selector};
use faultline::scenario::presets;
use faultline::session::behaviour::{BEHAVIOUR, FIRST_BEHAVIOUR};
use faultline::session::command::Command;
use std::collections::BTreeMap;

const LESSON: &str = r##"+++
title = "A crash"
about = "What does a crash cost?"
+++
```predict
question = "Does anything fail?"
choices = [{ text = "Yes", when = "[Sharded SQL].operations.failed > 0" }, { text = "No" }]
right = "Nothing is broken yet."
wrong = "Nothing is broken yet."
```
```figure
id = "run"
scenario = "video-views"
changes = { duration_ms = 1500, "workload.rate_per_s" = 100 }
faults = ["crash"]
assumes = "All is well."
```
```task
goal = "Let something fail."
reached = "[Sharded SQL].operations.ok < [Sharded SQL].operations.invoked - 10"
solution.faults = [{ at_ms = 200, do = { crash = { nodes = { nodes = ["mysql-1-1"] } } } }]
```
"##;

fn lesson() -> Lesson {
    Lesson::parse(LESSON).unwrap_or_else(|mistakes| panic!("{mistakes:#?}"))
}

/// What a page would export for somebody who crashes the primary after some ms.
fn hand_in(student: &str, crash_ms: u64) -> HandIn {
    let lesson = lesson();
    let mut hand_in = HandIn::new("a-crash", &lesson, student);
    hand_in.predictions.insert("prediction-1".to_string(), Predicted::Choice(2));
    let task = lesson.tasks().next().expect("there is one");
    let mut commands = task.solution.commands();
    commands[0].at = SimTime::ZERO + SimDuration::from_ms(crash_ms);
    let scenario = presets::find("video-views").expect("it is bundled").scenario().expect("valid");
    let figure = &lesson.figures().next().expect("there is one").figure;
    let changes = BTreeMap::new();
    let trial = Trial::new(figure, &scenario, Some(hand_in.seed), &changes, commands.clone());
    let at = SimTime::from_ms(900);
    let trace_hash = hash_digits(trial.expect("it can be run").outcome(Some(at)).trace_hash);
    hand_in.tasks.insert(task.id.clone(), TaskRun { changes, commands, at, trace_hash });
    hand_in
}

/// Hand-ins that exist have this seed: it must stay.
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
fn what_was_run_is_graded_and_what_was_forged_or_copied_is_named() {
    let scratch = Scratch::new("grade");
    let lesson = scratch.file("a-crash.md", LESSON);
    let file = |name: &str, hand_in: &HandIn| scratch.file(name, hand_in.to_text().expect("it is small"));
    let ada = hand_in("Ada", 300);
    let mut late = hand_in("Bob", 1_490);
    late.predictions.clear();
    let mut forged = hand_in("Cleo", 400);
    forged.tasks.get_mut("task-1").expect("it is there").commands[0].at = SimTime::from_ms(500);
    let mut renamed = ada.clone();
    renamed.student = "Dan".to_string();
    let copied = hand_in("Eve", 300);
    let mut impossible = hand_in("Finn", 200);
    impossible
        .tasks
        .get_mut("task-1")
        .expect("it is there")
        .changes
        .insert("duration_ms".to_string(), 5.into());
    let changed =
        scratch.file("changed.json", ada.to_text().expect("small").replace("\"choice\":2", "\"choice\":1"));
    let csv = scratch.path("grades.csv");
    let files = [
        file("ada.json", &ada),
        file("bob.json", &late),
        file("cleo.json", &forged),
        file("dan.json", &renamed),
        file("eve.json", &copied),
        file("finn.json", &impossible),
        changed,
    ];
    let mut arguments = vec!["grade", "--lesson", &lesson, "--csv", &csv];
    arguments.extend(files.iter().map(String::as_str));
    let output = faultline(&arguments);
    assert_eq!(output.status.code(), Some(1));
    let text = out(&output);
    let about = |file: &str| {
        let lines = text.lines().skip_while(|line| !line.ends_with(file));
        let notes = lines.clone().skip(1).take_while(|line| line.starts_with("    "));
        lines.take(1).chain(notes).collect::<Vec<&str>>().join("\n")
    };
    for (file, parts) in [
        ("ada.json", &["Ada", "2 of 2", "did the same at the same moment as Eve"][..]),
        ("bob.json", &["Bob", "0 of 2"]),
        ("cleo.json", &["Cleo", "–", "forged: task task-1 has the trace hash"]),
        ("dan.json", &["Dan", "–", "forged: its seed is not the one of this name", "has the seed of Ada"]),
        ("eve.json", &["Eve", "2 of 2", "did the same at the same moment as Ada"]),
        ("finn.json", &["Finn", "–", "the figure does not offer this switch"]),
        ("changed.json", &["Ada", "a-crash", "–", "it was changed after it was exported"]),
    ] {
        for part in parts {
            assert!(about(file).contains(part), "{file}: `{part}` is missing in:\n{text}");
        }
    }
    let table = std::fs::read_to_string(&csv).expect("it was written");
    assert!(
        table.starts_with("file,student,lesson,right,of,problem,prediction-1,task-1,student_id,"),
        "{table}"
    );
    assert_eq!(table.lines().count(), 8, "{table}");
    assert!(table.lines().nth(1).is_some_and(|line| line.contains("),1,1,,2,2,100,")), "{table}");
}

/// The text of a hand-in as a simulator with another behaviour would have saved it.
fn made_with(behaviour: u16, hand_in: &HandIn) -> String {
    HandIn { behaviour, ..hand_in.clone() }.to_text().expect("it is small")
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
    assert_eq!(problem.to_string(), "it is no hand-in: its `behaviour` must be a whole number");
}

#[test]
fn a_hand_in_of_another_behaviour_is_graded_and_only_what_is_known_of_it_is_said() {
    let scratch = Scratch::new("grade-other");
    let lesson = scratch.file("a-crash.md", LESSON);
    let other = BEHAVIOUR + 1;
    let grade = |name: &str, text: &str| {
        let (file, csv) = (scratch.file(name, text), scratch.path("grades.csv"));
        let output = faultline(&["grade", "--lesson", &lesson, "--csv", &csv, &file]);
        (output.status.code(), out(&output), std::fs::read_to_string(&csv).expect("it was written"))
    };
    let ada = hand_in("Ada", 300);
    let remark = format!("made with behaviour {other} of the simulator");

    let (code, text, csv) = grade("same.json", &made_with(other, &ada));
    assert!(code == Some(0) && text.contains("2 of 2") && text.contains(&remark), "{text}");
    assert!(csv.contains(&remark) && !text.contains("only a program"), "{text}{csv}");

    let mut changed = ada.clone();
    changed.tasks.get_mut("task-1").expect("it is there").trace_hash = "0123456789abcdef".to_string();
    let (code, text, csv) = grade("other.json", &made_with(other, &changed));
    assert!(code == Some(3) && text.contains("2 of 2") && !text.contains("forged"), "{text}");
    let unproven =
        format!("only a program with behaviour {other} can tell whether task-1 was run as the file says");
    assert!(text.contains(&unproven) && csv.contains(&unproven), "{text}{csv}");
    let (code, text, _) = grade("forged.json", &made_with(BEHAVIOUR, &changed));
    assert!(code == Some(1) && text.contains("forged: task task-1 has the trace hash"), "{text}");

    let mut renamed = ada.clone();
    renamed.student = "Dan".to_string();
    let (code, text, _) = grade("renamed.json", &made_with(other, &renamed));
    assert!(code == Some(1) && text.contains("forged: its seed is not the one of this name"), "{text}");
    let (code, text, _) =
        grade("edited.json", &made_with(other, &ada).replace("\"choice\":2", "\"choice\":1"));
    assert!(code == Some(1) && text.contains("it was changed after it was exported"), "{text}");

    // A node that there is no more may have been there; a switch that the lesson never offered was not.
    let mut gone = ada.clone();
    let command = &mut gone.tasks.get_mut("task-1").expect("it is there").commands[0].command;
    let nodes = Selector::node("mysql-9-1");
    *command = Command::Begin { fault: FaultSpec::Crash { nodes, disk_lost: false }, for_ms: None };
    let (code, text, _) = grade("gone.json", &made_with(other, &gone));
    assert!(
        code == Some(1) && text.contains("task task-1 can no longer be run") && !text.contains("forged"),
        "{text}"
    );
    let mut impossible = ada;
    let changes = &mut impossible.tasks.get_mut("task-1").expect("it is there").changes;
    changes.insert("duration_ms".to_string(), 5.into());
    let (code, text, _) = grade("impossible.json", &made_with(other, &impossible));
    assert!(code == Some(1) && text.contains("forged: task task-1 cannot have been run like this"), "{text}");
}
