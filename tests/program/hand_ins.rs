//! On the command line: grading hand-ins.

use crate::command_line::{Scratch, faultline, out};
use crate::sample_hand_ins::{LESSON, hand_in, made_with};
use faultline_engine::SimTime;
use faultline_learn::hand_in::HandIn;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_session::behaviour::BEHAVIOUR;
use faultline_session::command::Command;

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
    let remark = format!("made with simulator version {other}");

    let (code, text, csv) = grade("same.json", &made_with(other, &ada));
    assert!(code == Some(0) && text.contains("2 of 2") && text.contains(&remark), "{text}");
    assert!(csv.contains(&remark) && !text.contains("only simulator version"), "{text}{csv}");

    let mut changed = ada.clone();
    changed.tasks.get_mut("task-1").expect("it is there").trace_hash = "0123456789abcdef".to_string();
    let (code, text, csv) = grade("other.json", &made_with(other, &changed));
    assert!(code == Some(3) && text.contains("2 of 2") && !text.contains("forged"), "{text}");
    let unproven = format!("only simulator version {other} can tell whether task-1 was run as the file says");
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
