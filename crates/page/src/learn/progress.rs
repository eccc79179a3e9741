//! What is kept of somebody's way through the lessons: by the browser, on their computer, nowhere else.
//!
//! Each lesson has an entry of its own, so that it can be seen and deleted by itself. What cannot be read is not there.

use crate::{exercise, plan, storage};
use faultline_learn::attempts::Attempts;
use faultline_learn::lesson::Lesson;
use faultline_learn::prediction::{Ask, Predicted, Prediction};
use faultline_learn::score::Score;
use faultline_learn::task::{Attempt, Task};
use faultline_scenario::script::Step;
use faultline_session::command::LoggedCommand;
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// The name of an entry: this, and that of the lesson.
const LESSON: &str = "faultline-lesson-";
/// The name on hand-ins.
const STUDENT: &str = "faultline-student";
/// The student number or e-mail address on hand-ins.
const STUDENT_ID: &str = "faultline-student-id";
/// The name of the lesson that was opened last.
const LAST_LESSON: &str = "faultline-last-lesson";

/// What somebody has done of a lesson.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Progress {
    /// Predictions, tasks and questions that there are in the lesson.
    pub parts: usize,
    /// By the prediction's name.
    pub predictions: BTreeMap<String, Answered>,
    /// By the task's name: what was done to its figure when it was last reached.
    pub tasks: BTreeMap<String, Reached>,
    /// The same of tasks for practice, which count for nothing.
    pub practice: BTreeMap<String, Reached>,
    /// What was last done in each figure by hand, whether it reaches anything or not.
    pub attempts: Attempts,
    /// Free-text answers, by the question's name.
    pub answers: BTreeMap<String, Written>,
    /// How often the lesson was begun anew.
    pub restarts: u32,
    /// The name on the first hand-in that was saved of this work.
    pub first_saved_as: Option<String>,
}

/// An answer in the reader's own words.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Written {
    pub text: String,
    /// Whether it is final, so that the model answer is shown.
    pub is_given: bool,
}

/// How far a reader is in a lesson, and with how many points.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Achieved {
    /// Predictions, tasks and questions that are done, right or not.
    pub done: usize,
    pub parts: usize,
    /// The weighted score of predictions and tasks.
    pub score: Score,
}

/// A prediction that was made.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Answered {
    pub predicted: Predicted,
    /// None until the run is over.
    #[serde(default)]
    pub graded: Option<Judged>,
}

/// What the run said to it.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Judged {
    pub is_right: bool,
    /// What would have been right; none if the run had none of it.
    pub truth: Option<Predicted>,
}

/// How a task was reached.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Reached {
    pub changes: BTreeMap<String, Value>,
    pub commands: Vec<LoggedCommand>,
    pub steps: Option<Vec<Step>>,
    /// Numbers of that run, where what is said of it has the solution's: by their expression.
    pub told: BTreeMap<String, String>,
}

impl Reached {
    /// The same as an attempt in a figure by hand.
    fn by_hand(&self) -> Attempt {
        Attempt { changes: self.changes.clone(), faults: Vec::new(), steps: self.steps.clone() }
    }
}

impl Progress {
    /// Of a lesson, by its name.
    pub fn of(lesson: &str) -> Progress {
        storage::read(&format!("{LESSON}{lesson}")).unwrap_or_default()
    }

    /// The same, without answers to parts that the lesson no longer has.
    pub fn in_lesson(name: &str, lesson: &Lesson) -> Progress {
        let mut progress = Progress::of(name);
        progress.parts = lesson.predictions().count() + lesson.tasks().count() + lesson.questions().count();
        progress.predictions.retain(|id, answered| {
            lesson
                .predictions()
                .any(|prediction| prediction.id == *id && fits(prediction, answered.predicted))
        });
        progress.tasks.retain(|id, _| lesson.tasks().any(|task| task.id == *id));
        progress.answers.retain(|id, _| lesson.questions().any(|question| question.id == *id));
        progress
    }

    /// For the next visit. False where the browser does not let us, or it is too large.
    pub fn keep(&self, lesson: &str) -> bool {
        storage::write(&format!("{LESSON}{lesson}"), self)
    }

    /// Predictions that were held against a run, tasks that were reached, and questions that were answered.
    pub fn done(&self) -> usize {
        let graded = self.predictions.values().filter(|answered| answered.graded.is_some());
        graded.count() + self.tasks.len() + self.answers.values().filter(|written| written.is_given).count()
    }

    /// Progress and weighted score in the lesson that is open.
    pub fn achieved(&self, lesson: &Lesson) -> Achieved {
        let predictions = lesson.predictions().map(|asked| {
            let judged = self.predictions.get(&asked.id).and_then(|answered| answered.graded);
            Score::of_part(asked.weight, judged.is_some_and(|judged| judged.is_right))
        });
        let tasks = lesson.tasks().map(|task| Score::of_part(task.weight, self.tasks.contains_key(&task.id)));
        Achieved { done: self.done(), parts: self.parts, score: predictions.chain(tasks).sum() }
    }

    /// The points in a sentence; none where they only repeat how many parts are right.
    pub fn points(&self, lesson: &Lesson) -> Option<String> {
        let Score { right, of, points, points_max } = self.achieved(lesson).score;
        let is_weighted = (points, points_max) != (f64::from(right), f64::from(of));
        is_weighted.then(|| text!("learn.points", points, most = points_max))
    }

    /// How a task was reached, if it was.
    pub fn reached(&self, task: &Task) -> Option<&Reached> {
        if task.is_practice { &self.practice } else { &self.tasks }.get(&task.id)
    }

    pub fn reach(&mut self, task: &Task, reached: Reached) {
        if task.is_practice { &mut self.practice } else { &mut self.tasks }.insert(task.id.clone(), reached);
    }

    /// Lets the figure of a solved puzzle open with its solution, where no attempt is kept of it.
    pub fn show_solutions(&mut self, lesson: &Lesson) {
        for task in lesson.all_tasks().filter(|task| lesson.is_puzzle(task)) {
            if self.attempts.last(&task.figure).is_none()
                && let Some(solution) = self.reached(task).map(Reached::by_hand)
            {
                self.attempts.note(&task.figure, solution);
            }
        }
    }

    /// The last attempt at each graded puzzle that is not reached, by the puzzle's name. The solution of another puzzle in the same
    /// figure is no such attempt.
    pub fn tried(&self, lesson: &Lesson) -> BTreeMap<String, Reached> {
        let mut tried = BTreeMap::new();
        for task in lesson.tasks().filter(|task| lesson.is_puzzle(task) && self.reached(task).is_none()) {
            let Some(attempt) = self.attempts.last(&task.figure) else { continue };
            let of_figure = lesson.all_tasks().filter(|other| other.figure == task.figure);
            if of_figure.filter_map(|other| self.reached(other)).all(|solved| solved.by_hand() != *attempt) {
                let Attempt { changes, steps, .. } = attempt.clone();
                tried.insert(task.id.clone(), Reached { changes, steps, ..Reached::default() });
            }
        }
        tried
    }

    pub fn is_done(&self) -> bool {
        self.parts > 0 && self.done() >= self.parts
    }

    pub fn is_begun(&self) -> bool {
        !self.predictions.is_empty()
            || !self.practice.is_empty()
            || !self.tasks.is_empty()
            || !self.answers.is_empty()
            || !self.attempts.is_empty()
    }
}

/// Deletes what is kept of a lesson.
pub fn forget(lesson: &str) {
    storage::remove(&format!("{LESSON}{lesson}"));
}

/// Deletes the progress in all lessons, plans and exercises, and the name on hand-ins.
pub fn forget_all() {
    storage::remove_all(&[LESSON, LAST_LESSON, STUDENT, exercise::LOG, plan::PROGRESS, plan::FOLLOWING]);
}

pub fn last_lesson() -> Option<String> {
    storage::read_text(LAST_LESSON)
}

pub fn keep_last_lesson(name: &str) {
    storage::write_text(LAST_LESSON, name);
}

/// The name that stood on the last hand-in.
pub fn student() -> String {
    storage::read_text(STUDENT).unwrap_or_default()
}

/// The student number or e-mail address that stood on it.
pub fn student_id() -> String {
    storage::read_text(STUDENT_ID).unwrap_or_default()
}

pub fn keep_student(name: &str, id: &str) {
    storage::write_text(STUDENT, name);
    if id.is_empty() {
        storage::remove(STUDENT_ID);
    } else {
        storage::write_text(STUDENT_ID, id);
    }
}

/// Whether somebody can have predicted this.
pub fn fits(prediction: &Prediction, predicted: Predicted) -> bool {
    match (&prediction.ask, predicted) {
        (Ask::Choice(choices), Predicted::Choice(place)) => (1..=choices.len() as u32).contains(&place),
        (Ask::Number { .. }, Predicted::Number(_)) => true,
        _ => false,
    }
}
