//! The grades as CSV: a row per file, a row per student, or only the totals.

use super::book::Book;
use super::notes::Note;
use super::sheet::{Marks, Scores, Sheet};
use crate::grading::{Given, Part};
use faultline_report::csv::Style;

/// The CSV column names for the cells that [`scores`] returns.
const SCORES: [&str; 11] = [
    "points",
    "points_max",
    "percent",
    "predictions_right",
    "predictions_of",
    "predictions_points",
    "predictions_points_max",
    "tasks_right",
    "tasks_of",
    "tasks_points",
    "tasks_points_max",
];

/// The CSV column names for the cells that [`marks`] returns. Present once any free-text answer is marked.
const MARKS: [&str; 6] =
    ["written_points", "written_points_max", "written_open", "all_points", "all_points_max", "all_percent"];

/// The CSV column names for the cells that [`exercises`] returns. Present if a plan with exercises was
/// graded.
const EXERCISES: [&str; 2] = ["exercises_right", "exercises_of"];

/// Returns a CSV table with one row per file. Scripts read columns by position, so new columns go at the end.
pub fn files(book: &Book, style: Style) -> String {
    let (judged, all) = (part_names(book, |part| part.is_right.is_some()), part_names(book, |_| true));
    let first = ["file", "student", "lesson", "right", "of", "problem"];
    let names = [&first[..], &judged, &["student_id"], &SCORES, &["graded_by"]].concat();
    let mut head: Vec<String> = names.into_iter().map(String::from).collect();
    head.extend(all.iter().map(|name| format!("{name}_answer")));
    head.extend(MARKS.into_iter().filter(|_| book.has_marks()).map(String::from));
    let has_exercises = book.has_exercises();
    head.extend(EXERCISES.into_iter().filter(|_| has_exercises).map(String::from));
    let row = |sheet: &Sheet| {
        let part = |name: &str| sheet.parts.iter().find(|part| part.id == name);
        let if_graded = |cell: String| if sheet.is_graded() { cell } else { String::new() };
        let total = sheet.scores().total;
        let mut cells = vec![sheet.file.clone(), or_unknown(&sheet.student), or_unknown(&sheet.lesson)];
        cells.extend([total.right, total.of].map(|count| if_graded(count.to_string())));
        cells.push(sheet.remarks().collect::<Vec<&str>>().join("; "));
        cells.extend(judged.iter().map(|name| {
            match part(name).and_then(|part| Some((part.is_right?, sheet.score_of(part).points))) {
                Some((true, _)) => "1".to_string(),
                Some((false, part_marks)) => style.number(part_marks),
                None => String::new(),
            }
        }));
        cells.push(sheet.student_id.clone());
        cells.extend(scores(sheet.scores(), style).into_iter().map(if_graded));
        cells.push(sheet.graded_by.clone());
        cells.extend(all.iter().map(|name| match part(name).and_then(|part| part.answer.as_ref()) {
            Some(Given::Number(number)) => style.number(*number),
            Some(Given::Text(text)) => text.clone(),
            None => String::new(),
        }));
        if book.has_marks() {
            cells.extend(marks(sheet.written(), sheet.scores(), style).map(if_graded));
        }
        if has_exercises {
            cells.extend(exercises(sheet.scores()).map(if_graded));
        }
        cells
    };
    style.table(&head, book.sheets.iter().map(row))
}

/// Returns a CSV table with one row per student, including the points for each lesson.
pub fn students(book: &Book, style: Style) -> String {
    let names = [&["student", "student_id", "lessons"][..], &SCORES, &["notes"]].concat();
    let mut head: Vec<String> = names.into_iter().map(String::from).chain(book.lessons.clone()).collect();
    head.extend(MARKS.into_iter().filter(|_| book.has_marks()).map(String::from));
    let has_exercises = book.has_exercises();
    head.extend(EXERCISES.into_iter().filter(|_| has_exercises).map(String::from));
    let sections = book.sections();
    head.extend(sections.iter().map(|(plan, heading)| format!("{}/{heading}", book.lessons[*plan])));
    let rows = book.students.iter().map(|student| {
        let lessons = student.counted.iter().flatten().count();
        let mut cells = vec![student.name.clone(), student.id.clone(), lessons.to_string()];
        cells.extend(scores(student.scores, style));
        cells.push(student.notes.join("; "));
        let points = |place: usize| style.number(book.sheets[place].scores().total.points);
        cells.extend(student.counted.iter().map(|place| place.map(points).unwrap_or_default()));
        if book.has_marks() {
            cells.extend(marks(book.marks_of(student), student.scores, style));
        }
        if has_exercises {
            cells.extend(exercises(student.scores));
        }
        let scores = sections.iter().map(|section| book.score_in(student, *section));
        cells.extend(scores.map(|score| score.map(|score| style.number(score.points)).unwrap_or_default()));
        cells
    });
    style.table(&head, rows)
}

/// Returns a CSV table for a grade book: each student with the total, which includes the marked free-text answers.
pub fn totals(book: &Book, style: Style) -> String {
    let rows = book.students.iter().zip(book.student_notes()).map(|(student, notes)| {
        let total =
            if book.has_marks() { book.marks_of(student).with(student.scores) } else { student.scores.total };
        // A file that could not be graded must not enter a grade book as a zero.
        let is_known = !notes.iter().any(|note| matches!(note, Note::NotGraded { .. }))
            || !student.counted.is_empty() && student.counted.iter().all(Option::is_some);
        let number = |number: f64| if is_known { style.number(number) } else { String::new() };
        vec![student.name.clone(), student.id.clone(), number(total.points), number(total.points_max)]
    });
    style.table(&["student", "student_id", "points", "points_max"].map(String::from), rows)
}

/// Returns `name`, or `?` if it is empty.
pub fn or_unknown(name: &str) -> String {
    if name.is_empty() { "?" } else { name }.to_string()
}

fn exercises(scores: Scores) -> [String; 2] {
    [scores.exercises.right, scores.exercises.of].map(|count| count.to_string())
}

fn scores(Scores { predictions, tasks, total, .. }: Scores, style: Style) -> Vec<String> {
    let mut numbers = vec![Some(total.points), Some(total.points_max), total.percent()];
    for score in [predictions, tasks] {
        numbers.extend([score.right.into(), score.of.into(), score.points, score.points_max].map(Some));
    }
    numbers.into_iter().map(|number| number.map_or(String::new(), |number| style.number(number))).collect()
}

fn marks(marks: Marks, scores: Scores, style: Style) -> [String; 6] {
    let (written, all) = (marks.score, marks.with(scores));
    let percent = all.percent().unwrap_or(0.0);
    [written.points, written.points_max, marks.open as f64, all.points, all.points_max, percent]
        .map(|number| style.number(number))
}

/// Returns the IDs of all predictions, tasks, questions and exercises that match `is_wanted`, without
/// duplicates.
fn part_names(book: &Book, is_wanted: fn(&Part) -> bool) -> Vec<&str> {
    let mut names = Vec::new();
    for part in book.sheets.iter().flat_map(|sheet| &sheet.parts) {
        if is_wanted(part) && !names.contains(&part.id.as_str()) {
            names.push(part.id.as_str());
        }
    }
    names
}
