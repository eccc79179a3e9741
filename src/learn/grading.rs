//! Grades hand-ins: runs again what was handed in, and believes nothing else.
//!
//! A hand-in that was made with another [`behaviour`](crate::session::behaviour) of the simulator is graded by its runs as
//! they are now. Its seed still follows from its name, its checksum from its content, and its commands reach a task or do
//! not. Only a trace hash proves nothing any more where it is another one now.

use super::examination::Scenarios;
use super::hand_in::{HandIn, TaskRun, seed_of};
use super::lesson::Lesson;
use super::trial::{Trial, TrialError};
use crate::report::run_report::hash_digits;
use crate::session::behaviour::BEHAVIOUR;
use std::collections::BTreeMap;
use std::fmt;
use thiserror::Error;

/// What a hand-in is worth. What was not handed in is not right.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Grade {
    /// By name, in the lesson's order.
    pub predictions: Vec<(String, bool)>,
    pub tasks: Vec<(String, bool)>,
    /// None where it was made with the behaviour that it is graded with.
    pub other_behaviour: Option<OtherBehaviour>,
}

/// What there is to know of a hand-in that was made with another behaviour of the simulator.
#[derive(Clone, Debug, PartialEq)]
pub struct OtherBehaviour {
    pub made_with: u16,
    /// Tasks whose runs have another trace hash now. Whether they were run as the hand-in says, nobody can tell here.
    pub unproven: Vec<String>,
}

impl fmt::Display for OtherBehaviour {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let OtherBehaviour { made_with, unproven } = self;
        write!(
            out,
            "made with behaviour {made_with} of the simulator, and graded by its runs as they are with behaviour {BEHAVIOUR}"
        )?;
        if unproven.is_empty() {
            return Ok(());
        }
        write!(
            out,
            "; trace hashes changed with it, so only a program with behaviour {made_with} can tell whether {} was run as the file says",
            unproven.join(", ")
        )
    }
}

/// Why a hand-in is not graded.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum Refusal {
    #[error("made with another version of the lesson ({0}); grade it with that one")]
    OtherLesson(String),
    #[error("forged: its seed is not the one of this name")]
    Seed,
    #[error("forged: the lesson has no {what} `{name}`")]
    Unknown { what: &'static str, name: String },
    #[error("forged: task {task} cannot have been run like this: {error}")]
    Impossible { task: String, error: TrialError },
    #[error(
        "task {task} can no longer be run: {error}; it was made with behaviour {made_with} of the simulator, grade it with such a program"
    )]
    Gone { task: String, error: TrialError, made_with: u16 },
    #[error("forged: task {task} has the trace hash {handed_in}, and its run has {found}")]
    Hash { task: String, handed_in: String, found: String },
    #[error("the lesson cannot be used: {0}")]
    Lesson(String),
}

impl Grade {
    pub fn right(&self) -> usize {
        self.all().filter(|(_, is_right)| *is_right).count()
    }

    pub fn of(&self) -> usize {
        self.all().count()
    }

    /// Whether every task was run as the hand-in says.
    pub fn is_proven(&self) -> bool {
        self.other_behaviour.as_ref().is_none_or(|behaviour| behaviour.unproven.is_empty())
    }

    fn all(&self) -> impl Iterator<Item = &(String, bool)> {
        self.predictions.iter().chain(&self.tasks)
    }
}

/// Grades a hand-in for this lesson.
pub fn grade(hand_in: &HandIn, lesson: &Lesson, scenarios: Scenarios) -> Result<Grade, Refusal> {
    let asks_the_same =
        |hash: &String| *hash == hash_digits(lesson.hash) || lesson.earlier.contains(&hash.as_str());
    if !asks_the_same(&hand_in.lesson_hash) {
        let former =
            lesson.former.as_ref().ok_or_else(|| Refusal::OtherLesson(hand_in.lesson_hash.clone()))?;
        return grade(hand_in, former, scenarios);
    }
    if hand_in.seed != seed_of(&hand_in.student) {
        return Err(Refusal::Seed);
    }
    all_there(hand_in, lesson)?;
    let mut grade = Grade::default();
    let mut unproven = Vec::new();
    let mut reports = BTreeMap::new();
    for prediction in lesson.predictions() {
        let Some(predicted) = hand_in.predictions.get(&prediction.id) else {
            grade.predictions.push((prediction.id.clone(), false));
            continue;
        };
        if !reports.contains_key(&prediction.figure) {
            let trial = trial(hand_in, lesson, scenarios, &prediction.figure, None)?;
            reports.insert(prediction.figure.clone(), trial.outcome(None).report);
        }
        let graded = prediction.grade(*predicted, &reports[&prediction.figure]);
        let is_right = graded.map_err(|error| Refusal::Lesson(error.to_string()))?.is_right;
        grade.predictions.push((prediction.id.clone(), is_right));
    }
    for task in lesson.tasks() {
        let Some(run) = hand_in.tasks.get(&task.id) else {
            grade.tasks.push((task.id.clone(), false));
            continue;
        };
        let outcome =
            trial(hand_in, lesson, scenarios, &task.figure, Some((&task.id, run)))?.outcome(Some(run.at));
        let found = hash_digits(outcome.trace_hash);
        if found != run.trace_hash {
            if hand_in.behaviour == BEHAVIOUR {
                return Err(Refusal::Hash {
                    task: task.id.clone(),
                    handed_in: run.trace_hash.clone(),
                    found,
                });
            }
            unproven.push(task.id.clone());
        }
        let is_reached =
            task.is_reached(&outcome.report).map_err(|error| Refusal::Lesson(error.to_string()))?;
        // A design that cannot make the promise has not kept it.
        grade.tasks.push((task.id.clone(), is_reached && task.is_survived(&outcome.scenario) == Ok(true)));
    }
    let made_with = hand_in.behaviour;
    grade.other_behaviour = (made_with != BEHAVIOUR).then_some(OtherBehaviour { made_with, unproven });
    Ok(grade)
}

/// Whether all that was handed in belongs to the lesson.
fn all_there(hand_in: &HandIn, lesson: &Lesson) -> Result<(), Refusal> {
    let unknown = |what, name: &String| Refusal::Unknown { what, name: name.clone() };
    if let Some(name) =
        hand_in.predictions.keys().find(|name| lesson.predictions().all(|prediction| prediction.id != **name))
    {
        return Err(unknown("prediction", name));
    }
    match hand_in.tasks.keys().find(|name| lesson.tasks().all(|task| task.id != **name)) {
        Some(name) => Err(unknown("task", name)),
        None => Ok(()),
    }
}

/// The student's run of a figure: untouched, or as a task was handed in.
fn trial(
    hand_in: &HandIn,
    lesson: &Lesson,
    scenarios: Scenarios,
    figure: &str,
    run: Option<(&str, &TaskRun)>,
) -> Result<Trial, Refusal> {
    let figure = &lesson.figure(figure).expect("a lesson that parses has the figures that it names").figure;
    let scenario = scenarios(&figure.scenario).map_err(Refusal::Lesson)?;
    let (changes, commands) =
        run.map(|(_, run)| (run.changes.clone(), run.commands.clone())).unwrap_or_default();
    Trial::new(figure, &scenario, Some(hand_in.seed), &changes, commands).map_err(|error| {
        let Some((task, _)) = run else { return Refusal::Lesson(error.to_string()) };
        let task = task.to_string();
        // What a figure offers, its lesson says, which is the same. Its scenario may have changed with the simulator.
        let is_of_lesson = matches!(error, TrialError::Switch(_) | TrialError::Fault(_));
        if is_of_lesson || hand_in.behaviour == BEHAVIOUR {
            Refusal::Impossible { task, error }
        } else {
            Refusal::Gone { task, error, made_with: hand_in.behaviour }
        }
    })
}
