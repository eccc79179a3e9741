//! The state of the open lesson: its figures, their runs and the reader's work.

use super::hand_in::HandingIn;
use super::progress::{Answered, PredictionGrade, Progress, RecordedSolution, fits};
use super::state::Message;
use crate::figure::FigureOutcome;
use crate::gallery::Card;
use faultline_driver::protocol::RunStatus;
use faultline_engine::SimDuration;
use faultline_learn::figure::{Control, Figure};
use faultline_learn::lesson::Lesson;
use faultline_learn::prediction::{Predicted, Prediction};
use faultline_learn::task::Attempt;
use faultline_scenario::{self as scenario, document::parse_tree};
use faultline_search::{Finding, SearchRequest};
use serde_json::Value;
use std::collections::BTreeMap;
use std::rc::Rc;
use yew::Callback;

pub struct Open {
    /// The lesson's file name, without the extension.
    pub name: String,
    pub lesson: Rc<Lesson>,
    /// The lesson's figures, in order.
    pub figures: Vec<FigureState>,
    pub progress: Progress,
    /// The stored progress as this tab read it last.
    stored: Progress,
    /// Whether the progress could be saved in the browser.
    pub is_kept: bool,
    /// The input for predictions that are not submitted yet, by prediction id.
    pub drafts: BTreeMap<String, Predicted>,
    /// Gallery cards of the scenarios that the lesson's figures run.
    pub cards: Rc<Vec<Card>>,
    pub hand_in: HandingIn,
    /// The fault searches that tasks require, by task id.
    pub searches: BTreeMap<String, TaskSearch>,
    /// A seed that overrides the lesson's seed in every run.
    pub seed: Option<u64>,
}

/// A fault search against a design that meets a task's other conditions.
pub struct TaskSearch {
    pub request: Rc<SearchRequest>,
    /// The solution to record if the design survives the search.
    reached: RecordedSolution,
    /// The search result, or `None` while the search is running.
    pub found: Option<Result<Finding, String>>,
}

/// The runtime state of a lesson's figure.
pub struct FigureState {
    pub id: String,
    pub figure: Rc<Figure>,
    pub on_report: Callback<Rc<FigureOutcome>>,
    pub on_attempt: Callback<Attempt>,
    pub run: Option<RunSoFar>,
    /// Whether the unchanged run is being made in the background, for the predictions about it.
    is_replaying: bool,
}

/// The results of a figure's run so far.
pub struct RunSoFar {
    pub report: Value,
    pub time_ms: f64,
    /// Whether the run is exactly at the figure's end, where results are graded.
    pub is_at_end: bool,
    pub is_past_end: bool,
    /// Whether the reader has left the run unchanged.
    pub is_untouched: bool,
}

impl Open {
    pub fn new(name: &str, lesson: Lesson, send: &Callback<Message>) -> Open {
        let live = |(place, live): (usize, &faultline_learn::lesson::LiveFigure)| FigureState {
            id: live.id.clone(),
            figure: Rc::new(with_end(&live.figure)),
            on_report: send.reform(move |outcome| Message::FigureOutcome { figure: place, outcome }),
            on_attempt: send.reform(move |attempt| Message::Attempted { figure: place, attempt }),
            run: None,
            is_replaying: false,
        };
        let mut progress = Progress::in_lesson(name, &lesson);
        progress.show_solutions(&lesson);
        Open {
            name: name.to_string(),
            figures: lesson.figures().enumerate().map(live).collect(),
            progress,
            stored: Progress::of(name),
            is_kept: true,
            drafts: BTreeMap::new(),
            cards: Rc::default(),
            hand_in: HandingIn::default(),
            searches: BTreeMap::new(),
            seed: None,
            lesson: Rc::new(lesson),
        }
    }

    /// Returns the figure with this id. A valid lesson has every figure that it refers to.
    pub fn live(&self, id: &str) -> Option<&FigureState> {
        self.figures.iter().find(|live| live.id == id)
    }

    /// Returns whether a figure is blocked until the reader makes a prediction.
    pub fn waits(&self, figure: &str) -> bool {
        let mut asked = self.lesson.predictions().filter(|prediction| prediction.figure == figure);
        asked.any(|prediction| !self.progress.predictions.contains_key(&prediction.id))
    }

    /// Returns the reader's unsubmitted input for a prediction, if it is valid.
    pub fn draft(&self, prediction: &Prediction) -> Option<Predicted> {
        self.drafts.get(&prediction.id).copied().filter(|predicted| fits(prediction, *predicted))
    }

    /// Submits a prediction. Returns `false` if the id is unknown or there is no valid input.
    pub fn predict(&mut self, id: &str) -> bool {
        let lesson = self.lesson.clone();
        let Some(prediction) = lesson.predictions().find(|prediction| prediction.id == id) else {
            return false;
        };
        let Some(predicted) = self.draft(prediction) else { return false };
        self.progress.predictions.insert(id.to_string(), Answered { predicted, graded: None });
        self.keep();
        true
    }

    /// Saves the reader's latest attempt in a step-by-step figure.
    pub fn note_attempt(&mut self, figure: usize, attempt: Attempt) {
        let Some(live) = self.figures.get(figure) else { return };
        self.progress.attempts.note(&live.id, attempt);
        self.keep();
    }

    /// Records a figure's run, and grades its predictions and tasks if the run is at its end.
    pub fn record_run(&mut self, figure: usize, outcome: &FigureOutcome) {
        let FigureOutcome { standing: status, changes, .. } = outcome;
        let Some(live) = self.figures.get(figure) else { return };
        let Ok(report) = parse_tree(&status.report) else { return };
        // A script is judged at its own end, as in grading.
        let end_ns = live
            .figure
            .until_ms
            .filter(|_| live.figure.script.is_none())
            .map(|ms| SimDuration::from_ms_f64(ms).0);
        let run = RunSoFar {
            report,
            time_ms: status.time_ns as f64 / 1e6,
            is_at_end: is_at_end(status, end_ns),
            is_past_end: end_ns.is_some_and(|end_ns| status.time_ns > end_ns),
            is_untouched: changes.is_empty() && status.commands.is_empty() && outcome.steps.is_none(),
        };
        if run.is_at_end {
            let id = live.id.clone();
            self.judge(&id, &run, outcome);
        }
        self.figures[figure].run = Some(run);
    }

    /// Grades the open predictions about a figure by the report of its unchanged run.
    pub fn grade_predictions(&mut self, figure: &str, report: &Value) {
        for prediction in self.lesson.predictions().filter(|prediction| prediction.figure == figure) {
            let Some(answered) = self.progress.predictions.get_mut(&prediction.id) else { continue };
            if answered.graded.is_none()
                && let Ok(graded) = prediction.grade(answered.predicted, report)
            {
                answered.graded = Some(PredictionGrade { is_right: graded.is_right, truth: graded.truth });
            }
        }
    }

    /// Makes a figure's unchanged run in the background, if the reader has changed it while a prediction is still open.
    pub fn replay_for_predictions(&mut self, figure: usize, send: &Callback<Message>) {
        let Some(live) = self.figures.get_mut(figure) else { return };
        let mut asked = self.lesson.predictions().filter(|prediction| prediction.figure == live.id);
        let is_open = asked
            .any(|asked| self.progress.predictions.get(&asked.id).is_some_and(|one| one.graded.is_none()));
        if is_open && !live.is_replaying && live.run.as_ref().is_some_and(|run| !run.is_untouched) {
            live.is_replaying = true;
            let (lesson, id, figure, send) =
                (self.name.clone(), live.id.clone(), live.figure.clone(), send.clone());
            yew::platform::spawn_local(async move {
                // Without it, the prediction stays open, and the lesson's end says so.
                if let Ok(report) = super::replay::unchanged_report(&figure).await {
                    send.emit(Message::UnchangedRun { lesson, figure: id, report });
                }
            });
        }
    }

    fn judge(&mut self, figure: &str, run: &RunSoFar, outcome: &FigureOutcome) {
        let lesson = self.lesson.clone();
        if run.is_untouched {
            self.grade_predictions(figure, &run.report);
        }
        for task in lesson.all_tasks().filter(|task| task.figure == figure) {
            let earlier = self.searches.remove(&task.id);
            if task.is_reached(&run.report) != Ok(true) {
                continue;
            }
            let (changes, commands) = (outcome.changes.clone(), outcome.standing.commands.clone());
            let reached = RecordedSolution {
                changes,
                commands,
                steps: outcome.steps.clone(),
                told: task.numbers_of(&run.report),
            };
            if task.survives.is_none() {
                self.progress.reach(task, reached);
            } else if let Some(request) =
                scenario::parse(&outcome.scenario).ok().and_then(|scenario| task.quest(&scenario))
            {
                let found =
                    earlier.filter(|earlier| *earlier.request == request).and_then(|earlier| earlier.found);
                let found = found.filter(Result::is_ok);
                self.searches
                    .insert(task.id.clone(), TaskSearch { request: Rc::new(request), reached, found });
            }
        }
        self.keep();
    }

    /// Records the result of a task's fault search, and marks the task solved if the design survived.
    pub fn searched(&mut self, task: String, found: Result<Finding, String>) {
        let Some(search) = self.searches.get_mut(&task) else { return };
        if search.found.insert(found).as_ref().is_ok_and(Finding::has_held) {
            self.lesson
                .all_tasks()
                .filter(|asked| asked.id == task)
                .for_each(|asked| self.progress.reach(asked, search.reached.clone()));
            self.keep();
        }
    }

    /// Saves the progress, and takes over what other tabs have saved.
    pub fn keep(&mut self) {
        self.is_kept = self.progress.keep(&self.stored, &self.name);
        (self.stored, self.progress) =
            (Progress::of(&self.name), Progress::in_lesson(&self.name, &self.lesson));
    }

    /// Sets the seed of every figure, and discards their runs.
    pub fn take_seed(&mut self, seed: u64) {
        self.seed = Some(seed);
        for live in &mut self.figures {
            live.figure = Rc::new(Figure { seed: Some(seed), ..(*live.figure).clone() });
            live.run = None;
        }
    }
}

/// Adds the skip-to-end control to a figure, since predictions and tasks are graded at the end.
fn with_end(figure: &Figure) -> Figure {
    let mut figure = figure.clone();
    if !figure.controls.contains(&Control::End) {
        figure.controls.push(Control::End);
    }
    figure
}

/// Returns whether a run is exactly at its figure's end, which may be earlier than the scenario's end.
fn is_at_end(status: &RunStatus, end_ns: Option<u64>) -> bool {
    match end_ns {
        Some(end_ns) if status.time_ns >= end_ns => status.time_ns == end_ns,
        _ => status.is_over,
    }
}
