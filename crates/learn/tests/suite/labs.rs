//! The files of labs, and their part in a plan's submission.

use faultline_lab_model::{FaultKind, Figure, Report, Verdict};
use faultline_learn::grades::catalog::{Catalog, Source};
use faultline_learn::grades::sheet::Sheet;
use faultline_learn::lab::solutions::expectations;
use faultline_learn::lab::{LABS, LabFile, is_lab, program_in};
use faultline_learn::lessons;
use serde_json::{Value, json};

const LAB: &str = include_str!("../../../../tests/released/5/tickets.md");
const SOLUTIONS: &str = include_str!("../../../../tests/released/5/tickets.toml");
const SUBMISSION: &str = include_str!("../../../../tests/released/5/submission-with-lab.json");
const LINK: &str = include_str!("../../../../tests/released/5/program-link.txt");

#[test]
fn a_released_lab_has_its_steps_with_either_kind_of_line_ending() {
    let lab = LabFile::parse(LAB).unwrap();
    assert_eq!(LabFile::parse(&LAB.replace('\n', "\r\n")).as_ref(), Ok(&lab));
    let [calm, crashes] = &lab.steps[..] else { panic!("{:?}", lab.steps) };
    assert_eq!(
        (calm.check.goals.as_slice(), calm.hints.len()),
        (&[(Figure::MessagesPerOperation, 1.0)][..], 1)
    );
    assert_eq!((crashes.check.faults.as_slice(), crashes.check.has_outage), (&[FaultKind::Crash][..], true));
    assert_eq!((crashes.program.as_str(), crashes.check.nodes, crashes.weight), ("calm", 2, 2.0));
    assert!(is_lab(LAB) && lessons::LESSONS.iter().all(|lesson| !is_lab(lesson.text)));
}

#[test]
fn a_mistake_is_named_with_its_line() {
    for (old, new, said) in [
        ("unique-ids", "uniqe-ids", "line 6: "),
        ("nodes = 2", "nodes = 26", "line 7: a cluster has 1 to 25 nodes"),
        ("```start", "```js", "line 18: id: the first step needs a ```start block"),
        ("messages_per_operation", "median_ms", "line 22: below: only the workload broadcast"),
        ("Use `node.id`.", "<b>Use</b> it.", "line 28: HTML cannot be shown"),
        ("id = \"crashes\"", "id = \"calm\"", "line 32: id: "),
        ("[\"crash\"]", "[\"fire\"]", "line 34: "),
        ("schedules = 40", "schedules = 0", "line 36: schedules: must be from 1"),
        ("schedules = 40", "schedules = 31", "line 35: outage: needs at least 32 schedules"),
        ("Nodes crash now.", "```start\n```", "line 41: a starting program stands before"),
    ] {
        let mistake = LabFile::parse(&LAB.replace(old, new)).unwrap_err().to_string();
        assert!(mistake.starts_with(said), "{new}: {mistake}");
    }
}

#[test]
fn every_step_needs_a_right_program_and_every_replacement_one_place() {
    let lab = LabFile::parse(LAB).unwrap();
    let all = expectations(&lab, SOLUTIONS).unwrap();
    assert_eq!(Vec::from_iter(all.iter().map(|one| one.holds)), [false, true, false, true, false]);
    assert_eq!(all[4].check.source, all[3].check.source.replace("await disk.sync();", ""));
    for (old, new, said) in [
        ("program =", "steps = [\"calm\"]\nprogram =", "must occur once"),
        ("[[\"await disk.sync();\"", "[[\"disk\"", "not 4 times"),
        ("[\"crashes\"]", "[\"crash\"]", "`crashes`"),
    ] {
        let mistake = expectations(&lab, &SOLUTIONS.replace(old, new)).unwrap_err().to_string();
        assert!(mistake.contains(said), "{mistake}");
    }
}

#[test]
fn the_index_says_what_the_labs_say_and_their_lessons_exist() {
    let index: Vec<Value> = serde_json::from_str(include_str!("../../../../static/labs/index.json")).unwrap();
    for (bundled, entry) in LABS.iter().zip(index) {
        let LabFile { title, about, minutes, lessons, .. } = LabFile::parse(bundled.text).unwrap();
        let file = format!("{}.md", bundled.name);
        assert_eq!(
            entry,
            json!({ "file": file, "title": title, "about": about, "minutes": minutes, "after": lessons[0] })
        );
        assert!(lessons.iter().all(|name| lessons::find(name).is_some()), "{lessons:?}");
    }
}

#[test]
fn a_released_link_has_its_program() {
    let program = program_in(LINK.trim().rsplit('/').next().unwrap()).unwrap();
    assert!(program.contains("[node.id, ++count]"), "{program}");
}

#[test]
fn a_submission_is_graded_only_once_its_programs_have_run_and_undecided_proves_nothing() {
    let given = Source { name: "tickets".into(), text: LAB.into(), is_given: true, ..Source::default() };
    let mut sheet = Sheet::of("ada.json", SUBMISSION, &Catalog::new(vec![given]));
    for verdict in [Verdict::Held, Verdict::Undecided] {
        assert!(!sheet.is_graded() && sheet.next_lab_check().unwrap().source.contains("[node.id, ++count]"));
        sheet.enter_lab_result(&Report { verdict, ..Report::undecided(String::new()) });
    }
    let total = sheet.scores().total;
    assert_eq!((sheet.is_graded(), sheet.is_proven, total.points, total.points_max), (true, false, 1.0, 3.0));
    assert!(Sheet::of("ada.json", SUBMISSION, &Catalog::new(Vec::new())).lacks_lesson);
}

#[test]
fn of_two_versions_the_one_with_the_programs_steps_grades_and_another_gets_a_note() {
    let given = |text: &str| Source {
        name: "tickets".into(),
        text: text.into(),
        is_given: true,
        ..Source::default()
    };
    let renamed = given(&LAB.replace("\"calm\"", "\"quiet\""));
    let both = Sheet::of("ada.json", SUBMISSION, &Catalog::new(vec![renamed.clone(), given(LAB)]));
    assert!(both.next_lab_check().is_some() && both.notes.is_empty());
    let other = Sheet::of("ada.json", SUBMISSION, &Catalog::new(vec![renamed]));
    assert!(!other.is_proven && other.notes[0].contains("no step `calm`"), "{:?}", other.notes);
}
