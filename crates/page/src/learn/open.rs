//! A lesson that is open: its figures with what came of their runs, and what its reader has done of it.

use super::hand_in::HandingIn;
use super::progress::{Answered, Judged, Progress, Reached, fits};
use super::state::Message;
use crate::figure::Came;
use crate::gallery::Card;
use faultline_engine::SimDuration;
use faultline_learn::figure::{Control, Figure};
use faultline_learn::lesson::Lesson;
use faultline_learn::prediction::{Predicted, Prediction};
use faultline_learn::task::Attempt;
use faultline_scenario::{self as scenario, document::parse_tree};
use faultline_search::{Finding, Quest};
use faultline_session::protocol::Standing;
use serde_json::Value;
use std::collections::BTreeMap;
use std::rc::Rc;
use yew::Callback;

pub struct Open {
    /// That of its file.
    pub name: String,
    pub lesson: Rc<Lesson>,
    /// In the order of the lesson.
    pub figures: Vec<Live>,
    pub progress: Progress,
    /// False where the browser keeps nothing.
    pub is_kept: bool,
    /// What is chosen or typed of predictions that are not made yet, by their names.
    pub drafts: BTreeMap<String, Predicted>,
    /// Of the scenarios that its figures run.
    pub cards: Rc<Vec<Card>>,
    pub hand_in: HandingIn,
    /// Searches that tasks ask for, by the tasks' names.
    pub searches: BTreeMap<String, TaskSearch>,
    /// The seed of every run in place of the lesson's.
    pub seed: Option<u64>,
}

/// A search against the design with which the rest of a task was reached.
pub struct TaskSearch {
    pub quest: Rc<Quest>,
    /// What is kept if the design holds.
    reached: Reached,
    /// None while it is under way.
    pub found: Option<Result<Finding, String>>,
}

/// A figure of the lesson, as it runs on the page.
pub struct Live {
    pub id: String,
    pub figure: Rc<Figure>,
    pub hears: Callback<Rc<Came>>,
    pub hears_attempt: Callback<Attempt>,
    pub run: Option<RunSoFar>,
}

/// What came of the run of a figure until now.
pub struct RunSoFar {
    pub report: Value,
    pub time_ms: f64,
    /// Whether it is where it counts: at the figure's end.
    pub is_at_end: bool,
    pub is_past_end: bool,
    /// Nothing was done to it.
    pub is_untouched: bool,
}

impl Open {
    pub fn new(name: &str, lesson: Lesson, send: &Callback<Message>) -> Open {
        let live = |(place, live): (usize, &faultline_learn::lesson::LiveFigure)| Live {
            id: live.id.clone(),
            figure: Rc::new(with_end(&live.figure)),
            hears: send.reform(move |came| Message::Came { figure: place, came }),
            hears_attempt: send.reform(move |attempt| Message::Attempted { figure: place, attempt }),
            run: None,
        };
        let mut progress = Progress::in_lesson(name, &lesson);
        progress.show_solutions(&lesson);
        Open {
            name: name.to_string(),
            figures: lesson.figures().enumerate().map(live).collect(),
            progress,
            is_kept: true,
            drafts: BTreeMap::new(),
            cards: Rc::default(),
            hand_in: HandingIn::default(),
            searches: BTreeMap::new(),
            seed: None,
            lesson: Rc::new(lesson),
        }
    }

    /// A figure by its name. A lesson that can be read has all that it names.
    pub fn live(&self, id: &str) -> Option<&Live> {
        self.figures.iter().find(|live| live.id == id)
    }

    /// Whether a figure waits for somebody to say what it will show.
    pub fn waits(&self, figure: &str) -> bool {
        let mut asked = self.lesson.predictions().filter(|prediction| prediction.figure == figure);
        asked.any(|prediction| !self.progress.predictions.contains_key(&prediction.id))
    }

    /// What is chosen or typed of a prediction, if it can be one.
    pub fn draft(&self, prediction: &Prediction) -> Option<Predicted> {
        self.drafts.get(&prediction.id).copied().filter(|predicted| fits(prediction, *predicted))
    }

    /// Makes a prediction. False if there is none to be made.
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

    /// Keeps what the reader has just done in a figure by hand.
    pub fn note_attempt(&mut self, figure: usize, attempt: Attempt) {
        let Some(live) = self.figures.get(figure) else { return };
        self.progress.attempts.note(&live.id, attempt);
        self.keep();
    }

    /// Hears what came of the run of a figure: predictions of it are held against it, and tasks may be reached.
    pub fn hear(&mut self, figure: usize, came: &Came) {
        let Came { standing, changes, .. } = came;
        let Some(live) = self.figures.get(figure) else { return };
        let Ok(report) = parse_tree(&standing.report) else { return };
        // A script counts at its own end, as it does in grading.
        let end_ns = live
            .figure
            .until_ms
            .filter(|_| live.figure.script.is_none())
            .map(|ms| SimDuration::from_ms_f64(ms).0);
        let run = RunSoFar {
            report,
            time_ms: standing.time_ns as f64 / 1e6,
            is_at_end: is_at_end(standing, end_ns),
            is_past_end: end_ns.is_some_and(|end_ns| standing.time_ns > end_ns),
            is_untouched: changes.is_empty() && standing.commands.is_empty() && came.steps.is_none(),
        };
        if run.is_at_end {
            let id = live.id.clone();
            self.judge(&id, &run, came);
        }
        self.figures[figure].run = Some(run);
    }

    fn judge(&mut self, figure: &str, run: &RunSoFar, came: &Came) {
        let lesson = self.lesson.clone();
        let of_figure = lesson.predictions().filter(|prediction| prediction.figure == figure);
        // A prediction is about the run that nobody touches, and graded once.
        for prediction in of_figure.filter(|_| run.is_untouched) {
            let Some(answered) = self.progress.predictions.get_mut(&prediction.id) else { continue };
            if answered.graded.is_none()
                && let Ok(graded) = prediction.grade(answered.predicted, &run.report)
            {
                answered.graded = Some(Judged { is_right: graded.is_right, truth: graded.truth });
            }
        }
        for task in lesson.all_tasks().filter(|task| task.figure == figure) {
            let earlier = self.searches.remove(&task.id);
            if task.is_reached(&run.report) != Ok(true) {
                continue;
            }
            let (changes, commands) = (came.changes.clone(), came.standing.commands.clone());
            let reached =
                Reached { changes, commands, steps: came.steps.clone(), told: task.numbers_of(&run.report) };
            if task.survives.is_none() {
                self.progress.reach(task, reached);
            } else if let Some(quest) =
                scenario::parse(&came.scenario).ok().and_then(|scenario| task.quest(&scenario))
            {
                let found =
                    earlier.filter(|earlier| *earlier.quest == quest).and_then(|earlier| earlier.found);
                let found = found.filter(Result::is_ok);
                self.searches.insert(task.id.clone(), TaskSearch { quest: Rc::new(quest), reached, found });
            }
        }
        self.keep();
    }

    /// The search of a task is over.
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

    pub fn keep(&mut self) {
        self.is_kept = self.progress.keep(&self.name);
    }

    /// Every run has this seed from now on.
    pub fn take_seed(&mut self, seed: u64) {
        self.seed = Some(seed);
        for live in &mut self.figures {
            live.figure = Rc::new(Figure { seed: Some(seed), ..(*live.figure).clone() });
            live.run = None;
        }
    }
}

/// What is predicted and reached counts at the end: nobody has to wait for it.
fn with_end(figure: &Figure) -> Figure {
    let mut figure = figure.clone();
    if !figure.controls.contains(&Control::End) {
        figure.controls.push(Control::End);
    }
    figure
}

/// Whether a run stands at the end of its figure, which may come before its own.
fn is_at_end(standing: &Standing, end_ns: Option<u64>) -> bool {
    match end_ns {
        Some(end_ns) if standing.time_ns >= end_ns => standing.time_ns == end_ns,
        _ => standing.is_over,
    }
}
