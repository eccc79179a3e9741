//! A lesson's own submission among those of a plan counts within the plan, and changes nobody else's total.

use crate::sample_class::{LESSON, edited, hand_in, sheet, shelf, with_task};
use faultline_learn::grades::book::Book;
use faultline_learn::grades::catalog::Catalog;
use faultline_learn::grades::sheet::Sheet;
use faultline_learn::grades::tables;
use faultline_learn::hand_in::{HandIn, seed_of};
use faultline_learn::plan::Plan;
use faultline_learn::plan::submission::Submission;
use faultline_report::csv::Style;

/// Homework with the lesson `weights`, which is worth 4.5 points, and three exercises.
const PLAN: &str = include_str!("../../../../tests/released/4/plan.json");

/// Work on the lesson that earns 0.5 points.
fn poor(student: &str) -> HandIn {
    hand_in(LESSON, student, "")
}

/// Work on the lesson that earns 3.5 points.
fn good(student: &str) -> HandIn {
    with_task(poor(student))
}

/// Grades a submission of the plan that has this lesson, and one right exercise.
fn of_plan(plan: &str, lesson: &HandIn, catalog: &Catalog) -> Sheet {
    let plan = Plan::parse(plan).unwrap();
    let mut submission = Submission::new(&plan, &lesson.student, "", seed_of(&lesson.student));
    submission.add_lesson(lesson).unwrap();
    let first = plan.exercises(submission.seed).remove(0);
    let solution =
        first.draw.exercise().fields.iter().map(|field| (field.id.clone(), field.solution())).collect();
    submission.exercises.insert(first.id, solution);
    Sheet::of(&submission.file_name(), &submission.to_text().unwrap(), catalog)
}

/// Returns each student's points and maximum, which must not depend on the order of the files.
#[track_caller]
fn totals(sheets: &[&Sheet]) -> Vec<(f64, f64)> {
    let [forward, backward] = [false, true].map(|is_reversed| {
        let mut sheets: Vec<Sheet> = sheets.iter().copied().cloned().collect();
        if is_reversed {
            sheets.reverse();
        }
        let totals = Book::new(sheets).students.into_iter().map(|student| student.scores.total);
        Vec::from_iter(totals.map(|total| (total.points, total.points_max)))
    });
    assert_eq!(forward, backward, "the order of the files matters");
    forward
}

#[test]
fn the_better_of_two_copies_of_a_lesson_counts_once() {
    for catalog in [shelf(&[("weights", LESSON)]), shelf(&[("weights", LESSON), ("plan", PLAN)])] {
        let ada = of_plan(PLAN, &good("Ada"), &catalog);
        let [poor_plan, good_plan] = [poor("Bo"), good("Bo")].map(|lesson| of_plan(PLAN, &lesson, &catalog));
        let [poor_lesson, good_lesson] = [poor("Bo"), good("Bo")].map(|lesson| sheet(&lesson, &catalog));
        for (of_bo, points) in [
            (vec![&poor_plan, &poor_lesson], 1.5),
            (vec![&poor_plan, &good_lesson], 4.5),
            (vec![&good_plan, &poor_lesson], 4.5),
            (vec![&good_plan, &good_lesson], 4.5),
            (vec![&good_lesson], 3.5),
            (vec![&poor_lesson, &good_lesson], 3.5),
        ] {
            assert_eq!(totals(&[&[&ada], &of_bo[..]].concat()), [(4.5, 7.5), (points, 7.5)]);
        }
    }
}

#[test]
fn notes_and_tables_say_where_a_lesson_counts() {
    let catalog = shelf(&[("weights", LESSON)]);
    let book = Book::new(vec![
        of_plan(PLAN, &poor("Bo"), &catalog),
        sheet(&good("Bo"), &catalog),
        sheet(&good("Cy"), &catalog),
    ]);
    let notes: Vec<String> = book.sheets.iter().map(|sheet| sheet.notes.join("; ")).collect();
    assert_eq!(
        notes,
        [
            "the lesson weights is taken from weights-bo.json, which gives the better result",
            "this lesson is part of the plan first-homework, so it counts there and only once",
            "this file has only the lesson weights of the plan first-homework; the rest of the plan counts as not answered",
        ]
    );
    assert_eq!(
        book.sheets[1].note_values(),
        [faultline_learn::grades::notes::Note::WithinPlan { plan: "first-homework".into() }]
    );
    assert!(book.sheets[2].parts.iter().all(|part| part.id.starts_with("weights/") || part.answer.is_none()));
    let table = tables::students(&book, Style::Plain);
    let ends = [
        ",notes,first-homework,exercises_right,exercises_of,first-homework/Read,first-homework/Solve",
        "see the note on weights-bo.json,4.5,1,3,3.5,1",
        "see the note on weights-cy.json,3.5,0,3,3.5,0",
    ];
    assert!(table.lines().zip(ends).all(|(line, end)| line.ends_with(end)), "{table}");
}

#[test]
fn another_version_or_name_of_the_lesson_is_folded_and_another_lesson_is_not() {
    let former = edited("within = 5", "within = 500").replace("weight = 3", "weight = 2");
    let catalog = shelf(&[("weights", LESSON), ("last-year", &former)]);
    let ada = of_plan(PLAN, &good("Ada"), &catalog);
    let called = |name: &str, hand_in| sheet(&HandIn { lesson: name.to_string(), ..hand_in }, &catalog);
    assert_eq!(totals(&[&ada, &called("weights (1)", good("Bo"))]), [(4.5, 7.5), (3.5, 7.5)]);
    assert_eq!(totals(&[&ada, &called("weights", hand_in(&former, "Bo", ""))]), [(4.5, 7.5), (1.5, 6.5)]);
    assert_eq!(totals(&[&ada, &called("last-year", hand_in(&former, "Bo", ""))]), [(4.5, 11.0), (1.5, 11.0)]);
}

#[test]
fn a_lesson_of_two_plans_counts_in_one() {
    let catalog = shelf(&[("weights", LESSON)]);
    let second = PLAN.replace("first-homework", "second-homework");
    let [first_of_ada, second_of_ada] = [PLAN, &second].map(|plan| of_plan(plan, &good("Ada"), &catalog));
    let lesson = sheet(&good("Bo"), &catalog);
    assert_eq!(totals(&[&first_of_ada, &second_of_ada, &lesson]), [(9.0, 15.0), (3.5, 15.0)]);
    let second_of_bo = of_plan(&second, &good("Bo"), &catalog);
    assert_eq!(totals(&[&first_of_ada, &second_of_ada, &second_of_bo, &lesson]), [(9.0, 15.0), (4.5, 15.0)]);
}

#[test]
fn a_plan_may_have_the_name_of_its_lesson() {
    let catalog = shelf(&[("weights", LESSON)]);
    let plan = of_plan(&PLAN.replace("first-homework", "weights"), &good("Bo"), &catalog);
    assert_eq!(totals(&[&plan, &sheet(&good("Bo"), &catalog)]), [(4.5, 7.5)]);
}
