//! Grades the submission of a whole plan. Its lessons, labs, levels and exercises become the parts of one sheet.

use super::catalog::Catalog;
use super::folding::{Outline, in_plan};
use super::notes::Note;
use super::sheet::{Fingerprints, Remarks, Sheet};
use super::{labs, levels};
use crate::grading::{Given, Part, PartKind, Refusal};
use crate::hand_in::{HandIn, STUDENT_CHARS_MAX, printable, seed_of};
use crate::lab::Programs;
use crate::plan::Work;
use crate::plan::submission::Submission;
use crate::plan::{Assigned, Plan, lab_id, level_id};
use faultline_exercise::{Answers, Field};

/// Maximum number of characters of an exercise answer that a grade sheet quotes.
const QUOTED_CHARS_MAX: usize = 300;
/// A student may have answered exercises under other names. The notes for the teacher list at most this many.
const NAMES_MAX: usize = 5;

/// Grades a plan submission against the teacher's copy of the plan. Only if the teacher gave no plan at all, the copy
/// inside the submission counts.
pub(super) fn grade(file: &str, submission: &Submission, catalog: &Catalog) -> Sheet {
    let given = catalog.plan(&submission.plan);
    let plan = given.map_or(&submission.plan, |(_, plan)| plan);
    let seed_of_name = seed_of(&submission.student);
    let mut fingerprints = Fingerprints {
        checksum: submission.checksum(),
        seed: if plan.is_homework { submission.seed } else { seed_of_name },
        seed_of_name,
        plan_asks: given.is_none().then(|| plan.asks()),
        lacks_homework_file: given.is_none() && plan.is_homework,
        ..Fingerprints::default()
    };
    let mut sheet = Sheet {
        file: printable(file),
        student: printable(&submission.student),
        student_id: printable(&submission.student_id),
        lesson: plan.name.clone(),

        is_proven: true,
        ..Sheet::default()
    };
    let own_plan = Note::OwnPlan { plan: plan.name.clone() };
    sheet.graded_by = given.map_or_else(|| own_plan.to_string(), |(file, _)| file.to_string());
    sheet.remarks.graded_by = given.is_none().then_some(own_plan);
    let expected = Vec::from_iter(catalog.plan_names().into_iter().map(String::from));
    if given.is_none() && !expected.is_empty() {
        (sheet.graded_by, sheet.remarks.graded_by) = (String::new(), None);
        sheet.set_problem(Some(Note::UnknownPlan { plan: plan.name.clone(), expected }));
    } else if fingerprints.seed != seed_of_name {
        sheet.set_problem(Some(Note::ForgedSeed));
    }
    for name in plan.lessons() {
        if sheet.is_graded() {
            add_lesson(&mut sheet, &mut fingerprints, name, lesson_sheet(name, submission, catalog));
        }
    }
    for name in plan.labs() {
        if sheet.is_graded() {
            labs::add(
                &mut sheet,
                &mut fingerprints,
                name,
                submission.labs.get(name).unwrap_or(&Programs::new()),
                catalog,
            );
        }
    }
    for name in plan.levels() {
        if sheet.is_graded() {
            levels::add(&mut sheet, name, submission.levels.get(name), catalog);
        }
    }
    if sheet.is_graded() {
        let assigned = plan.exercises(submission.seed);
        for one in &assigned {
            let (part, points) = exercise_part(one, submission.exercises.get(&one.id));
            fingerprints
                .part_marks
                .extend((part.is_right == Some(false) && points > 0.0).then(|| (part.id.clone(), points)));
            sheet.parts.push(part);
        }
        fingerprints.outline = Some(outline(plan, &assigned));
        sheet.add_notes(notes(submission, plan));
    } else {
        sheet.parts.clear();
        fingerprints.lab_checks.clear();
    }
    sheet.fingerprints = Some(Box::new(fingerprints));
    sheet.total_sections();
    sheet.waiting_for_labs()
}

/// Returns notes for the teacher: a differing plan version, and other names that the student used.
fn notes(submission: &Submission, plan: &Plan) -> impl Iterator<Item = Note> {
    let graded = plan.graded_names();
    let uncounted = submission.exercises.keys().filter(|id| !graded.contains(*id)).count();
    let version = (submission.plan.asks() != plan.asks()).then_some(Note::PlanVersion { uncounted });
    let names = submission.other_names.iter().take(NAMES_MAX);
    let names = names
        .map(|name| Note::AlsoAnsweredAs { student: format!("{:.STUDENT_CHARS_MAX$}", printable(name)) });
    let first = submission
        .first_saved_as
        .as_ref()
        .map(|name| Note::FirstSavedAs { student: format!("{:.STUDENT_CHARS_MAX$}", printable(name)) });
    version.into_iter().chain(names).chain(first)
}

/// Lists the graded items of each section. A lesson that the plan repeats belongs to its first section.
fn outline(plan: &Plan, assigned: &[Assigned]) -> Outline {
    let (mut first, mut outline) = (0, Outline::default());
    for (number, section) in (1..).zip(&plan.sections) {
        let items = first..first + section.items.len();
        first = items.end;
        let exercises = assigned.iter().filter(|one| items.contains(&one.item));
        let mut names: Vec<String> = exercises.map(|one| one.id.clone()).collect();
        for item in &section.items {
            let is_new = |id: &String| outline.sections.iter().all(|(_, names)| !names.contains(id));
            match &item.work {
                Work::Lab(name) => names.extend(Some(lab_id(name)).filter(is_new)),
                Work::Level(name) => names.extend(Some(level_id(name)).filter(is_new)),
                Work::Lesson(name) if !outline.lessons.iter().any(|known| known == name) => {
                    outline.lessons.push(name.to_string());
                    names.push(name.to_string());
                }
                _ => {}
            }
        }
        let heading = printable(&section.heading);
        let is_unique = !heading.is_empty()
            && plan.sections.iter().filter(|other| other.heading == section.heading).count() == 1;
        let heading = if is_unique { heading } else { format!("{number}. {heading}").trim().to_string() };
        outline.sections.push((heading, names));
    }
    outline
}

/// Grades one lesson of a plan submission. A lesson that is missing from the submission is graded as
/// unanswered.
fn lesson_sheet(name: &str, submission: &Submission, catalog: &Catalog) -> Sheet {
    let hand_in = match (submission.lesson(name), catalog.latest(name)) {
        (Some(Ok(hand_in)), _) => hand_in,
        (Some(Err(error)), _) => return Sheet::with_problem(error.into()),
        (None, Some(lesson)) => HandIn::new(name, lesson, &submission.student),
        (None, None) => {
            return Sheet {
                lacks_lesson: true,
                ..Sheet::with_problem(Refusal::NoLesson(name.to_string()).into())
            };
        }
    };
    if seed_of(&hand_in.student) != seed_of(&submission.student) {
        return Sheet::with_problem(Note::english(format_args!(
            "forged: this is the work of {}",
            hand_in.student
        )));
    }
    // Otherwise a short lesson could stand in for a long one.
    let has_other_tasks = !catalog.asks_as(name, &hand_in);
    match Sheet::of_hand_in("", &hand_in, catalog) {
        sheet if sheet.is_graded() && has_other_tasks => Sheet {
            lacks_lesson: true,
            ..Sheet::with_problem(Refusal::OtherLesson(hand_in.lesson_hash).into())
        },
        sheet => sheet,
    }
}

fn add_lesson(sheet: &mut Sheet, fingerprints: &mut Fingerprints, name: &str, lesson: Sheet) {
    let Remarks { problem, notes, .. } = *lesson.remarks;
    sheet.set_problem(problem.map(|note| Note::LessonRefused { lesson: printable(name), note: note.into() }));
    sheet.lacks_lesson = lesson.lacks_lesson;
    sheet.is_proven &= lesson.is_proven;
    sheet.add_notes(
        notes.into_iter().map(|note| Note::OfLesson { lesson: printable(name), note: note.into() }),
    );
    sheet.parts.extend(in_plan(name, &lesson.parts));
    if let Some(of_lesson) = lesson.fingerprints {
        fingerprints.moves.extend(of_lesson.moves);
        fingerprints.written.extend(of_lesson.written);
    }
}

/// Grades one exercise, and returns it with its points. It is right if all its fields are.
fn exercise_part(assigned: &Assigned, answers: Option<&Answers>) -> (Part, f64) {
    let exercise = assigned.draw.exercise();
    let quoted = |answer: &dyn Fn(&Field) -> String| {
        let field = |field: &Field| match (field.label.as_str(), field.describe(&answer(field))) {
            ("", answer) => answer,
            (label, answer) => format!("{}: {answer}", label.trim_end_matches(':')),
        };
        let all = exercise.fields.iter().map(field).collect::<Vec<String>>().join("; ");
        Given::Text(printable(&all).chars().take(QUOTED_CHARS_MAX).collect())
    };
    let part = Part {
        id: assigned.id.clone(),
        kind: PartKind::Exercise,
        asked: exercise.question.clone(),
        weight: 1.0,
        is_right: Some(answers.is_some_and(|answers| exercise.is_solved_by(answers))),
        answer: answers.map(|answers| quoted(&|field| answers.get(&field.id).cloned().unwrap_or_default())),
        expected: Some(quoted(&Field::solution)),
        unit: String::new(),
        link: Some(format!("#/exercise/{}", assigned.draw.path())),
    };
    (part, answers.map_or(0.0, |answers| assigned.draw.kind.points(&exercise, answers)))
}
