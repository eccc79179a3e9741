//! A lesson with weights, and hand-ins for it.

use faultline_learn::grades::catalog::{Catalog, Source};
use faultline_learn::grades::sheet::Sheet;
use faultline_learn::hand_in::{HandIn, TaskRun};
use faultline_learn::lesson::Lesson;
use faultline_learn::prediction::Predicted;
use faultline_learn::trial::Trial;
use faultline_report::run_report::hash_digits;

pub const LESSON: &str = include_str!("../../../../tests/browser/weights.md");

pub fn lesson(text: &str) -> Lesson {
    Lesson::parse(text).unwrap_or_else(|mistakes| panic!("{mistakes:#?}"))
}

pub fn edited(from: &str, to: &str) -> String {
    assert!(LESSON.contains(from), "the lesson has no `{from}`");
    LESSON.replace(from, to)
}

/// A hand-in worth half a point: the choice is right, and the number is wrong.
pub fn hand_in(text: &str, student: &str, id: &str) -> HandIn {
    let mut hand_in = HandIn { student_id: id.to_string(), ..HandIn::new("weights", &lesson(text), student) };
    hand_in.predictions.insert("prediction-1".to_string(), Predicted::Choice(2));
    hand_in.predictions.insert("prediction-2".to_string(), Predicted::Number(25.5));
    hand_in
}

/// Adds the solved task, worth three more points, to a submission.
pub fn with_task(mut hand_in: HandIn) -> HandIn {
    let lesson = lesson(LESSON);
    let (task, figure) = (lesson.tasks().next().expect("one"), &lesson.figure("run").expect("one").figure);
    let scenario = Source::default().scenario(&figure.scenario).expect("it is bundled");
    let trial = Trial::of(figure, &scenario, Some(hand_in.seed), &task.solution).expect("it can be run");
    let (changes, trace_hash) = (task.solution.changes.clone(), hash_digits(trial.outcome(None).trace_hash));
    hand_in.tasks.insert(
        task.id.clone(),
        TaskRun { changes, commands: Vec::new(), steps: None, at: trial.end(), trace_hash },
    );
    hand_in
}

pub fn shelf(lessons: &[(&str, &str)]) -> Catalog {
    let source = |(name, text): &(&str, &str)| Source {
        file: format!("{name}.md"),
        name: name.to_string(),
        text: text.to_string(),
        is_given: true,
        ..Source::default()
    };
    Catalog::new(lessons.iter().map(source).collect())
}

pub fn text(hand_in: &HandIn) -> String {
    hand_in.to_text().expect("it is small")
}

pub fn sheet(hand_in: &HandIn, catalog: &Catalog) -> Sheet {
    Sheet::of(&hand_in.file_name(), &text(hand_in), catalog)
}
