//! The grades of a course: versions of lessons, weights, a row per student, and tables for spreadsheets.

use crate::sample_class::{LESSON, edited, hand_in, lesson, sheet, shelf, text, with_task};
use faultline_learn::grades::book::Book;
use faultline_learn::grades::catalog::Source;
use faultline_learn::grades::sheet::Sheet;
use faultline_learn::grades::tables;
use faultline_learn::hand_in::{HandIn, HandInError};
use faultline_learn::lesson::Lesson;
use faultline_learn::prediction::Predicted;
use faultline_learn::trial::Trial;
use faultline_report::csv::Style;
use faultline_report::run_report::hash_digits;
use std::collections::BTreeSet;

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
fn a_student_has_one_row_over_all_lessons_and_namesakes_have_two() {
    let other = edited("within = 5", "within = 500");
    let catalog = shelf(&[("weights", LESSON), ("other", &other)]);
    let called = |name: &str, hand_in| HandIn { lesson: name.to_string(), ..hand_in };
    let hand_ins = [
        with_task(hand_in(LESSON, "Émile Roy", "e@uni.example")),
        called("weights-1", hand_in(LESSON, "Roy, Émile", "E@uni.example")),
        called("other", hand_in(&other, "émile  roy", "")),
        hand_in(LESSON, "Li Wei", "1"),
        hand_in(LESSON, "Li Wei", "2"),
        hand_in(LESSON, "Bob", "2"),
    ];
    let book = Book::new(hand_ins.iter().map(|hand_in| sheet(hand_in, &catalog)).collect());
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
    let (whole, catalog) = (text(&hand_in(LESSON, "李雷 \"Lei\"\u{1b}", "4711")), shelf(&[]));
    for broken in
        [whole.replace("25.5", "300"), whole.replace("25.5", "25,5"), whole[..whole.len() - 60].to_string()]
    {
        let sheet = Sheet::of("a.json", &broken, &catalog);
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
    let catalog = shelf(&[("weights", LESSON)]);
    let writes = |student: &str, answer: &str| {
        let mut hand_in = hand_in(LESSON, student, "");
        hand_in
            .answers
            .insert(lesson(LESSON).questions().next().expect("one").id.clone(), answer.to_string());
        sheet(&hand_in, &catalog)
    };
    let long = "Every read then meets at least one node that has seen the latest write.";
    let renamed =
        Sheet::of("eve.json", &text(&hand_in(LESSON, "Cy", "")).replace("\"Cy\"", "\"Eve\""), &catalog);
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

#[test]
fn notes_are_english_in_the_sheet_and_translated_when_shown() {
    use faultline_learn::grades::notes::Note;
    let texts: std::collections::BTreeMap<String, String> =
        serde_json::from_str(include_str!("../../../../static/texts/de.json")).unwrap();
    faultline_texts::translate(texts.iter().map(|(key, text)| (key.as_str(), text.as_str())));
    let changed = text(&hand_in(LESSON, "Zoe", "")).replace("Zoe", "Ada");
    let unreadable = Sheet::refused("eve.json", r#"{"student": "Eve"}"#, "unreadable");
    let book = Book::new(vec![unreadable, Sheet::of("ada.json", &changed, &shelf(&[]))]);
    let problems = book.sheets.iter().map(|sheet| sheet.problem_value().unwrap().translated());
    let problems = Vec::from_iter(problems);
    let uncounted = Note::PlanVersion { uncounted: 2 }.translated().unwrap();
    faultline_texts::Translation::default().speak();

    assert_eq!(book.sheets[1].problem, Some(HandInError::Changed.to_string()));
    assert!(matches!(&problems[..], [None, Some(german)] if german.contains("Prüfsumme")), "{problems:?}");
    assert!(uncounted.contains("fehlen 2"), "{uncounted}");
    let not_graded = |file: &str| [Note::NotGraded { file: file.to_string() }];
    assert_eq!(book.student_notes(), [not_graded("ada.json"), not_graded("eve.json")]);
    assert_eq!(book.students[0].notes, ["ada.json was not graded"]);
}
