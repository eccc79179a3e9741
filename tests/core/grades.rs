//! The grades of a course: versions of lessons, weights, a row per student, and tables for spreadsheets.

use crate::command_line::{Scratch, error, faultline, json_of, out, refused};
use faultline::learn::grades::book::Book;
use faultline::learn::grades::sheet::Sheet;
use faultline::learn::grades::shelf::{Shelf, Source};
use faultline::learn::grades::tables;
use faultline::learn::hand_in::{HandIn, HandInError, TaskRun};
use faultline::learn::lesson::Lesson;
use faultline::learn::prediction::Predicted;
use faultline::learn::trial::Trial;
use faultline::report::csv::Style;
use faultline::report::run_report::hash_digits;
use std::collections::BTreeSet;
use std::process::Command;

const LESSON: &str = include_str!("../browser/weights.md");

fn lesson(text: &str) -> Lesson {
    Lesson::parse(text).unwrap_or_else(|mistakes| panic!("{mistakes:#?}"))
}

fn edited(from: &str, to: &str) -> String {
    assert!(LESSON.contains(from), "the lesson has no `{from}`");
    LESSON.replace(from, to)
}

/// A hand-in worth half a point: the choice is right, and the number is wrong.
fn hand_in(text: &str, student: &str, id: &str) -> HandIn {
    let mut hand_in = HandIn { student_id: id.to_string(), ..HandIn::new("weights", &lesson(text), student) };
    hand_in.predictions.insert("prediction-1".to_string(), Predicted::Choice(2));
    hand_in.predictions.insert("prediction-2".to_string(), Predicted::Number(25.5));
    hand_in
}

/// The same with the task, which is worth three more.
fn with_task(mut hand_in: HandIn) -> HandIn {
    let lesson = lesson(LESSON);
    let (task, figure) = (lesson.tasks().next().expect("one"), &lesson.figure("run").expect("one").figure);
    let scenario = Source::default().scenario(&figure.scenario).expect("it is bundled");
    let trial = Trial::of(figure, &scenario, Some(hand_in.seed), &task.solution).expect("it can be run");
    let (changes, trace_hash) = (task.solution.changes.clone(), hash_digits(trial.outcome(None).trace_hash));
    hand_in
        .tasks
        .insert(task.id.clone(), TaskRun { changes, commands: Vec::new(), at: trial.end(), trace_hash });
    hand_in
}

fn shelf(lessons: &[(&str, &str)]) -> Shelf {
    let source = |(name, text): &(&str, &str)| Source {
        file: format!("{name}.md"),
        name: name.to_string(),
        text: text.to_string(),
        is_given: true,
        ..Source::default()
    };
    Shelf::new(lessons.iter().map(source).collect())
}

fn text(hand_in: &HandIn) -> String {
    hand_in.to_text().expect("it is small")
}

fn sheet(hand_in: &HandIn, shelf: &Shelf) -> Sheet {
    Sheet::of(&hand_in.file_name(), &text(hand_in), shelf)
}

#[test]
fn only_what_is_graded_makes_another_version() {
    let asks = lesson(LESSON).asks;
    for (from, to) in [
        ("teh", "the"),
        ("Does anything", "Will anything"),
        ("\"Yes\"", "\"Yes!\""),
        ("Every node", "Each node"),
        ("weight = 3", "weight = 4"),
        ("ok > 60", "ok>60"),
        ("= 500", "= 600"),
        ("assumes", "speed = 2\ncaption = 'Look.'\nassumes"),
        ("switches", "formerly_offered"),
    ] {
        assert_eq!(lesson(&edited(from, to)).asks, asks, "`{to}` changes no grade");
    }
    for (from, to) in [
        ("failed > 0", "failed > 1"),
        ("{ text = \"No\" }", "{ text = \"Maybe\", when = \"events > 0\" }, { text = \"No\" }"),
        ("within = 5", "factor = 5"),
        ("assumes", "seed = 7\nassumes"),
        ("ok > 60", "ok > 70"),
        ("duration_ms = 300", "duration_ms = 400"),
        ("assumes", "until_ms = 100\nassumes"),
        ("assumes", "faults = ['crash']\nassumes"),
        ("quorum-partition", "video-views"),
    ] {
        assert_ne!(lesson(&edited(from, to)).asks, asks, "`{to}` can change a grade");
    }
    assert_eq!(hash_digits(asks), "714ce91d1dadc356", "hand-ins that exist carry this hash");
}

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
fn a_student_has_one_row_over_all_lessons_and_namesakes_have_two() {
    let other = edited("within = 5", "within = 500");
    let shelf = shelf(&[("weights", LESSON), ("other", &other)]);
    let called = |name: &str, hand_in| HandIn { lesson: name.to_string(), ..hand_in };
    let hand_ins = [
        with_task(hand_in(LESSON, "Émile Roy", "e@uni.example")),
        called("weights-1", hand_in(LESSON, "Roy, Émile", "E@uni.example")),
        called("other", hand_in(&other, "émile  roy", "")),
        hand_in(LESSON, "Li Wei", "1"),
        hand_in(LESSON, "Li Wei", "2"),
        hand_in(LESSON, "Bob", "2"),
    ];
    let book = Book::new(hand_ins.iter().map(|hand_in| sheet(hand_in, &shelf)).collect());
    assert_eq!(book.lessons, ["other", "weights"]);
    let rows: Vec<_> =
        book.students.iter().map(|row| (&*row.name, &*row.id, row.scores.total.points)).collect();
    assert_eq!(
        rows,
        [("Bob", "2", 0.5), ("Li Wei", "1", 0.5), ("Li Wei", "2", 0.5), ("Émile Roy", "e@uni.example", 5.0)]
    );
    let table = tables::students(&book, Style::Plain);
    for part in [
        "\nLi Wei,1,1,0.5,9,5.6,1,4,0.5,3,0,2,0,6,,,0.5\n",
        "2 files for weights",
        "this number with the name Bob",
    ] {
        assert!(table.contains(part), "`{part}` is missing in:\n{table}");
    }
}

#[test]
fn names_are_read_from_files_that_were_altered_or_cut_short() {
    let (whole, shelf) = (text(&hand_in(LESSON, "李雷 \"Lei\"\u{1b}", "4711")), shelf(&[]));
    for broken in
        [whole.replace("25.5", "300"), whole.replace("25.5", "25,5"), whole[..whole.len() - 60].to_string()]
    {
        let sheet = Sheet::of("a.json", &broken, &shelf);
        assert_eq!((&*sheet.student, &*sheet.student_id, sheet.is_graded()), ("李雷 \"Lei\"", "4711", false));
    }
}

#[test]
fn file_names_differ_for_different_people_even_where_only_ascii_survives() {
    let long = "李".repeat(99);
    let names = [
        "李雷",
        "韩梅",
        "Иван",
        "محمد",
        "Müller",
        "Möller",
        "Anna Lena",
        "Anna-Lena",
        "?",
        "../",
        &long,
        &(long.clone() + "雷"),
    ];
    let mut seen = BTreeSet::new();
    for (name, id) in names.iter().flat_map(|name| [(name, ""), (name, "1")]) {
        let file = hand_in(LESSON, name, id).file_name();
        assert!(file.len() < 255 && !file.contains(['/', '?']), "{file}");
        assert!(seen.insert(file.replace(|letter: char| !letter.is_ascii(), "")), "{file} is taken");
    }
}

#[test]
fn a_table_with_semicolons_has_decimal_commas_and_no_formula() {
    let cells = [&Style::Semicolon.number(-2.5), "=1+1", "a;b", "a,=1", "-1,5+A1", "say \"x\"\nnow"]
        .map(String::from);
    let table = Style::Semicolon.table(&cells, std::iter::empty());
    assert_eq!(table, "\u{feff}-2,5;'=1+1;\"a;b\";a,'=1;'-1,5+A1;\"say \"\"x\"\" now\"\n");
}

#[test]
fn weights_questions_and_answers_have_limits() {
    let said = |from, to| Lesson::parse(&edited(from, to)).expect_err("it is wrong")[0].to_string();
    assert_eq!(
        said("weight = 0.5", "weight = -1"),
        "line 13: weight: is -1; it must be from 0 to 1000 points"
    );
    assert!(said("answer = \"Every node is up.\"", "").contains("answer"));
    assert_eq!(hand_in(LESSON, "Ada", &"1".repeat(101)).to_text(), Err(HandInError::StudentId));
    let mut long = hand_in(LESSON, "Ada", "");
    long.answers.insert("question-1".to_string(), "ä".repeat(4_001));
    assert!(matches!(long.to_text(), Err(HandInError::LongAnswer(_))));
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
    refused(&["grade", &lessons], &["there is no hand-in in this folder"]);
}

#[test]
fn a_prediction_that_the_page_calls_right_is_right_under_every_name() {
    let exact = edited("within = 5", "within = 0.000001").replace("simulated_ms", "events");
    let lesson = lesson(&exact);
    let (asked, figure) =
        (lesson.predictions().nth(1).expect("two"), &lesson.figure("run").expect("one").figure);
    let scenario = Source::default().scenario(&figure.scenario).expect("it is bundled");
    let shown = |seed| {
        let trial = Trial::new(figure, &scenario, seed, &Default::default(), Vec::new()).expect("it runs");
        asked
            .grade(Predicted::Number(0.0), &trial.outcome(None).report)
            .expect("it is there")
            .truth
            .expect("a number")
    };
    let mut ada = hand_in(&exact, "Ada", "");
    assert_ne!(shown(None), shown(Some(ada.seed)));
    for seed in [None, Some(ada.seed)] {
        ada.predictions.insert(asked.id.clone(), shown(seed));
        assert_eq!(sheet(&ada, &shelf(&[("weights", &exact)])).parts[1].is_right, Some(true), "{seed:?}");
    }
}

#[test]
fn a_long_answer_that_two_have_written_and_a_renamed_file_say_whose_they_are() {
    let shelf = shelf(&[("weights", LESSON)]);
    let writes = |student: &str, answer: &str| {
        let mut hand_in = hand_in(LESSON, student, "");
        hand_in
            .answers
            .insert(lesson(LESSON).questions().next().expect("one").id.clone(), answer.to_string());
        sheet(&hand_in, &shelf)
    };
    let long = "Every read then meets at least one node that has seen the latest write.";
    let renamed =
        Sheet::of("eve.json", &text(&hand_in(LESSON, "Cy", "")).replace("\"Cy\"", "\"Eve\""), &shelf);
    let book = Book::new(vec![
        writes("Ada", long),
        writes("Bo", long),
        writes("Cy", "Overlap."),
        writes("Di", "Overlap."),
        renamed,
    ]);
    assert_eq!(book.sheets[1].notes, ["has the same written answer as Ada (weights-ada.json)"]);
    assert!(book.sheets[3].notes.is_empty());
    assert_eq!(book.sheets[4].notes, ["has the seed of Cy (weights-cy.json)"]);
}
