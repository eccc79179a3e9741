//! Plans: their files and links, their exercises, and how a submission is graded.

use crate::checkout::root;
use crate::command_line::{Scratch, error, faultline, json_of, out, refused};
use crate::sample_class::{LESSON, hand_in, with_task};
use faultline_exercise::{Answers, Kind, Level};
use faultline_learn::grades::book::Book;
use faultline_learn::grades::catalog::{Catalog, Source};
use faultline_learn::grades::sheet::Sheet;
use faultline_learn::hand_in::seed_of;
use faultline_learn::lessons::LESSONS;
use faultline_learn::plan::draft::{Draft, Edit};
use faultline_learn::plan::submission::Submission;
use faultline_learn::plan::{PLANS, Plan, Work};
use faultline_learn::practice::Draw;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Homework with the lesson `weights`, which is worth 4.5 points, and three exercises.
const PLAN: &str = include_str!("../released/4/plan.json");

fn plan() -> Plan {
    Plan::parse(PLAN).expect("the released plan can be read")
}

fn bundled(name: &str) -> Plan {
    Plan::parse(PLANS.iter().find(|plan| plan.name == name).expect("it is bundled").text)
        .expect("it can be read")
}

fn solution(draw: Draw) -> Answers {
    draw.exercise().fields.iter().map(|field| (field.id.clone(), field.solution())).collect()
}

/// The lesson's 3.5 points, and the first two exercises.
fn submission(plan: &Plan, student: &str) -> Submission {
    let mut submission = Submission::new(plan, student, "", seed_of(student));
    submission.add_lesson(&with_task(hand_in(LESSON, student, ""))).expect("it fits");
    for assigned in plan.exercises(submission.seed).into_iter().take(2) {
        submission.exercises.insert(assigned.id, solution(assigned.draw));
    }
    submission
}

fn graded(submission: &Submission, given: &[Plan]) -> Sheet {
    let source = |file: &str, name: &str, text: String| Source {
        file: file.to_string(),
        name: name.to_string(),
        text,
        is_given: true,
        ..Source::default()
    };
    let plans = given.iter().map(|plan| source("plan.json", "", plan.to_text()));
    let catalog = Catalog::new(
        [source("weights.md", "weights", LESSON.to_string())].into_iter().chain(plans).collect(),
    );
    Sheet::of(&submission.file_name(), &submission.to_text().expect("it can be written"), &catalog)
}

fn points(sheet: &Sheet) -> (f64, f64) {
    (sheet.scores().total.points, sheet.scores().total.points_max)
}

#[test]
fn every_bundled_plan_names_what_exists_and_two_of_them_have_every_lesson_and_kind() {
    let index: Value =
        serde_json::from_str(include_str!("../../static/plans/index.json")).expect("it is JSON");
    assert_eq!(PLANS.len(), 8);
    let main_plans = ["exam-in-three-days", "interview-in-a-week", "course-of-twelve-weeks"];
    for (one, entry) in PLANS.iter().zip(index.as_array().expect("a list")) {
        let plan = bundled(one.name);
        let mut entry = entry.clone();
        if let Some(main) = entry.as_object_mut().and_then(|fields| fields.remove("form_of")) {
            assert!(main_plans.contains(&main.as_str().expect("a name")), "{}", one.name);
        } else {
            assert!(main_plans.contains(&one.name), "{}", one.name);
        }
        assert_eq!(
            entry,
            json!({"file": format!("{}.json", plan.name), "title": plan.title, "about": plan.about})
        );
        assert!(plan.exercises(0).iter().all(|one| one.draw.kind.successor().is_none()), "{}", one.name);
        let shown = faultline(&["plan", "show", one.name]);
        assert!(shown.status.success(), "{}", error(&shown));
    }
    let course = bundled("course-of-twelve-weeks");
    let further = bundled("further-topics");
    let order = [course.lessons(), further.lessons()].concat();
    assert_eq!(BTreeSet::from_iter(order.clone()), LESSONS.iter().map(|lesson| lesson.name).collect());
    assert_eq!(
        BTreeSet::from_iter(
            [&course, &further].into_iter().flat_map(|plan| plan.exercises(0)).map(|one| one.draw.kind.name)
        ),
        Kind::current().map(|kind| kind.name).collect()
    );
    for bundled in LESSONS {
        let place = |name: &str| order.iter().position(|other| *other == name);
        for earlier in bundled.lesson().expect("it can be read").builds_on {
            assert!(place(&earlier) < place(bundled.name), "{} comes before {earlier}", bundled.name);
        }
    }
}

#[test]
fn a_plan_is_the_same_as_a_file_and_as_a_link() {
    let link = plan().to_link().expect("it fits");
    assert_eq!(Plan::from_link(&link), Ok(plan()));
    assert_eq!(Plan::from_link(include_str!("../released/4/plan-link.txt")), Ok(plan()));
    let from_windows = format!("\u{feff}{}", plan().to_text().replace('\n', "\r\n"));
    assert_eq!(Plan::parse(&faultline_file_kind::recognise(from_windows.into_bytes()).text), Ok(plan()));
    let course = bundled("course-of-twelve-weeks");
    let address = format!("https://example.org/faultline/#/plan/{}/edit", course.to_link().expect("it fits"));
    assert_eq!(json_of(&["plan", "show", &address, "--json"]), json!(course));
}

#[test]
fn a_wrong_plan_is_refused_with_its_place_and_what_would_be_right() {
    let scratch = Scratch::new("wrong-plan");
    for (item, said) in [
        (json!({"exercise": "raft-elction"}), &["sections[0].items[0]", "raft-election"][..]),
        (json!({"exercise": "deadlock", "level": 4}), &["levels are 1, 2 and 3"]),
        (json!({"exercise": "deadlock", "count": 0}), &["from 1 to 10"]),
        (json!({"lesson": "quorums", "challenge": "two-of-three"}), &["exactly one of"]),
        (json!({"lesson": "../secret"}), &["is not a valid name"]),
        (json!({"lesson": "quorum"}), &["quorums"]),
        (json!({"leson": "quorums"}), &["lesson"]),
    ] {
        let plan = json!({"faultline_plan": 1, "name": "a", "title": "A", "sections": [{"items": [item]}]});
        refused(&["plan", "show", &scratch.file("plan.json", plan.to_string())], said);
    }
    refused(&["plan", "show", &scratch.file("plan.json", r#"{"faultline_plan": 2}"#)], &["version 2"]);
}

#[test]
fn students_have_their_own_numbers_and_keep_them_when_the_plan_grows() {
    let cases = |plan: &Plan, student: &str| {
        Vec::from_iter(plan.exercises(seed_of(student)).into_iter().map(|one| (one.id, one.draw)))
    };
    let before = cases(&plan(), "Ada");
    assert!(before.iter().zip(cases(&plan(), "Bob")).all(|(own, other)| own.1 != other.1));
    let mut grown = plan();
    grown.sections[0]
        .items
        .insert(0, Work::Exercises { kind: "deadlock".into(), level: Level::Easy, count: 2 }.into());
    assert_eq!(cases(&grown, "ada ")[2..], before);
}

#[test]
fn a_mock_exam_mixes_the_kinds_of_its_plan() {
    let course = bundled("course-of-twelve-weeks");
    let kinds = |plan: &Plan, count, seed| {
        BTreeSet::from_iter(plan.mock_exam(count, seed).iter().map(|draw| draw.kind.name))
    };
    assert_eq!(kinds(&course, 12, 1).len(), 12);
    assert_ne!(kinds(&course, 12, 1), kinds(&course, 12, 2));
    assert_eq!(kinds(&plan(), 8, 1), BTreeSet::from(["littles-law-v2", "raft-election-v2"]));
}

#[test]
fn a_submission_is_graded_by_running_and_drawing_it_again() {
    let sheet = graded(&submission(&plan(), "Ada"), &[]);
    assert_eq!((points(&sheet), sheet.remarks().count()), ((5.5, 7.5), 0), "{sheet:?}");
    assert_eq!((sheet.scores().exercises.right, sheet.scores().exercises.of), (2, 3));

    let nothing = Submission::new(&plan(), "Cy", "", seed_of("Cy"));
    assert_eq!(points(&graded(&nothing, &[])), (0.0, 7.5), "what is missing counts as not right");
}

#[test]
fn the_work_of_another_student_earns_nothing() {
    let ada = submission(&plan(), "Ada");
    let mut copied = Submission::new(&plan(), "Bob", "", seed_of("Bob"));
    copied.exercises = ada.exercises.clone();
    assert_eq!(points(&graded(&copied, &[])).0, 0.0);
    for seed in [ada.seed, seed_of("Bob")] {
        let mut renamed = ada.clone();
        (renamed.student, renamed.seed) = ("Bob".to_string(), seed);
        assert!(graded(&renamed, &[]).problem.is_some_and(|problem| problem.contains("forged")));
    }
    let edited = ada.to_text().expect("it can be written").replacen("\"count\":2", "\"count\":1", 1);
    assert!(
        Sheet::of("a.json", &edited, &Catalog::new(Vec::new()))
            .problem
            .is_some_and(|problem| problem.contains("changed"))
    );
}

#[test]
fn a_shortened_plan_is_noticed_and_the_teachers_plan_decides() {
    let mut short = plan();
    short.sections[1].items.pop();
    let all = [submission(&plan(), "Ada"), submission(&plan(), "Bob"), submission(&short, "Cy")];
    let book = |given: &[Plan]| Book::new(all.iter().map(|one| graded(one, given)).collect());
    let noted = |book: &Book| Vec::from_iter(book.sheets.iter().map(|sheet| sheet.notes.len()));
    assert_eq!(noted(&book(&[])), [0, 0, 1]);
    let book = book(&[plan()]);
    assert_eq!((noted(&book), points(&book.sheets[2])), (vec![0, 0, 1], (5.5, 7.5)));
}

#[test]
fn a_file_is_graded_by_the_version_that_it_was_made_with_or_gets_a_note() {
    let mut harder = plan();
    harder.sections[1].items[0].work =
        Work::Exercises { kind: "littles-law".into(), level: Level::Hard, count: 2 };
    let mut ada = submission(&plan(), "Ada");
    for both in [[plan(), harder.clone()], [harder.clone(), plan()]] {
        assert_eq!(points(&graded(&ada, &both)), (5.5, 7.5));
    }
    ada.other_names = vec!["Ada.".to_string()];
    let sheet = graded(&ada, &[harder]);
    assert!(
        sheet.notes[0].contains("2 of its answered exercises") && sheet.notes[1].contains("name Ada."),
        "{sheet:?}"
    );
}

#[test]
fn the_released_submission_keeps_its_grade() {
    let path = |file: &str| format!("{}/tests/{file}", env!("CARGO_MANIFEST_DIR"));
    let (file, lesson, plan) =
        (path("released/4/plan-submission.json"), path("browser/weights.md"), path("released/4/plan.json"));
    let arguments = ["grade", &file, "--lesson", &lesson, "--plan", &plan, "--students-csv", "-"];
    let table = out(&faultline(&arguments));
    assert!(
        table.contains("exercises_right,exercises_of") && table.trim_end().ends_with(",5.5,2,3,3.5,2"),
        "{table}"
    );
    assert!(out(&faultline(&["grade", &file])).contains("lesson weights: there is no lesson"));
    let totals = out(&faultline(&["grade", &file, "--totals-csv", "-"]));
    assert!(totals.trim_end().ends_with(",,"), "a file without a grade has points: {totals}");
}

#[test]
fn items_move_across_sections_and_a_name_stays_once_the_plan_is_shared() {
    let lesson = |name: &str| Work::Lesson(name.to_string());
    let mut draft = Draft::default();
    for edit in [
        Edit::Title("Week 1: Basics".into()),
        Edit::Tick(lesson("a")),
        Edit::Tick(lesson("b")),
        Edit::AddSection,
        Edit::Tick(lesson("c")),
        Edit::Move { place: (0, 1), is_up: false },
        Edit::Move { place: (1, 1), is_up: true },
        Edit::Move { place: (0, 0), is_up: true },
        Edit::Move { place: (7, 7), is_up: true },
        Edit::Tick(lesson("a")),
    ] {
        draft.edit(edit);
    }
    assert_eq!((draft.plan.name.as_str(), draft.plan.lessons()), ("week-1-basics", vec!["c", "b"]));
    assert!(draft.plan.sections[0].items.is_empty());

    let mut name_after = |edit| {
        draft.edit(edit);
        draft.plan.name.clone()
    };
    assert_eq!(name_after(Edit::Shared), name_after(Edit::Title("Week 2".into())));
    assert_eq!(name_after(Edit::Detach), "week-2");
    assert_ne!(name_after(Edit::Detach), "week-2");
    let named = |title: &str| Draft::of(Plan::new("a", title), true).plan;
    assert_ne!(named("第一周").name, named("第二周").name);
    assert_eq!(named(&"long ".repeat(24)).check(), Ok(()));
}

#[test]
fn a_released_submission_keeps_its_part_marks() {
    let file = root().join("tests/released/5/submission-with-part-marks.json");
    let graded = json_of(&["grade", file.to_str().unwrap(), "--json"]);
    let parts = graded["files"][0]["parts"].as_array().unwrap();
    assert_eq!(Vec::from_iter(parts.iter().map(|part| &part["points"])), [0.0, 0.67, 1.0, 0.0, 0.67]);
}

#[test]
fn part_marks_reach_every_table_and_only_successors_give_them() {
    let scratch = Scratch::new("part-marks");
    let section =
        |kind: &str| json!({"heading": kind, "items": [{"exercise": kind, "level": 1, "count": 1}]});
    let plan = json!({"faultline_plan": 1, "name": "a", "title": "A", "homework": true, "sections": [section("quorum-sizes"), section("quorum-sizes-v2")]});
    let plan = Plan::parse(&plan.to_string()).expect("it can be read");
    let mut submission = Submission::new(&plan, "Ada", "007", seed_of("Ada"));
    for assigned in plan.exercises(submission.seed) {
        let mut answers = solution(assigned.draw);
        answers.remove("stale");
        submission.exercises.insert(assigned.id, answers);
    }
    let file = scratch.file("ada.json", submission.to_text().expect("it can be written"));
    let table = |flag: &str| out(&faultline(&["grade", &file, flag, "-"]));
    assert_eq!(
        Vec::from_iter(table("--totals-csv").lines()),
        ["student,student_id,points,points_max", "Ada,007,0.67,2"]
    );
    assert!(table("--students-csv").trim_end().ends_with(",0.67,0,2,0,0.67"), "{}", table("--students-csv"));
    assert!(table("--csv").contains(",0,0.67,007,0.67,2,33.5,"), "{}", table("--csv"));
    let parts = &json_of(&["grade", &file, "--json"])["files"][0]["parts"];
    assert_eq!(
        [&parts[0]["points"], &parts[1]["points"], &parts[1]["is_right"]],
        [&json!(0.0), &json!(0.67), &json!(false)]
    );
    refused(&["grade", &file, "--csv", "-", "--totals-csv", "-"], &["--csv and --totals-csv"]);
}

#[test]
fn a_plan_that_changes_to_a_successor_keeps_its_cases() {
    let successor =
        Plan::parse(&PLAN.replace("\"littles-law\"", "\"littles-law-v2\"")).expect("it can be read");
    let cases = |plan: &Plan| Vec::from_iter(plan.exercises(7).iter().map(|one| one.draw.exercise().case));
    assert!(successor != plan() && cases(&successor) == cases(&plan()));
}

#[test]
fn the_teacher_gets_a_students_solutions_from_the_plans_file() {
    let scratch = Scratch::new("plan-answers");
    let listed =
        json_of(&["plan", "answers", &scratch.file("plan.json", PLAN), "--student", "Ada", "--json"]);
    let expected =
        plan().exercises(seed_of("Ada")).into_iter().map(|one| json!([one.id, one.draw.exercise().case]));
    let listed = listed.as_array().expect("a list").iter().map(|one| json!([one["id"], one["case"]]));
    assert_eq!(Vec::from_iter(listed), Vec::from_iter(expected));
}
