//! Builds a lesson's submission by rerunning each solved task with a seed derived from the student's name.
//!
//! The lesson itself can therefore use its own seed, which matches the numbers in its text, and the student
//! gives a name only at the end. `faultline grade` repeats exactly these runs. Puzzles keep the lesson's
//! seed, and an unsolved puzzle is submitted with its last attempt.

use super::progress::Progress;
use crate::figure::read_base;
use crate::worker_link::WorkerLink;
use faultline_driver::protocol::{FromWorker, RunStatus, ToWorker};
use faultline_engine::SimTime;
use faultline_learn::figure::Figure;
use faultline_learn::hand_in::{HandIn, TaskRun, seed_of};
use faultline_learn::lesson::Lesson;
use faultline_learn::trial::Trial;
use faultline_report::run_report::hash_digits;
use faultline_scenario::document::parse_tree;
use serde_json::Value;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use yew::Callback;
use yew::platform::pinned::oneshot;

/// A submission, and the ids of the tasks that its runs do not solve.
pub struct Replayed {
    pub hand_in: HandIn,
    pub missed: Vec<String>,
}

/// Builds a student's submission by rerunning their tasks. The error is a message for the user.
pub async fn hand_in_of(
    (name, lesson): (&str, &Lesson),
    progress: &Progress,
    (student, student_id): (&str, &str),
) -> Result<Replayed, String> {
    let mut hand_in = HandIn::new(name, lesson, student);
    hand_in.student_id = student_id.trim().to_string();
    hand_in.first_saved_as = progress.first_saved_as.clone().filter(|first| seed_of(first) != hand_in.seed);
    hand_in.restarts = Some(progress.restarts).filter(|count| *count > 0);
    hand_in.predictions =
        progress.predictions.iter().map(|(id, answered)| (id.clone(), answered.predicted)).collect();
    // A typed answer counts even if its button was never pressed.
    let typed = progress.answers.iter().map(|(id, written)| (id.clone(), written.text.trim().to_string()));
    hand_in.answers = typed.filter(|(_, text)| !text.is_empty()).collect();

    let (tried, mut missed) = (progress.tried(lesson), Vec::new());
    for (id, how) in progress.tasks.clone().into_iter().chain(tried.clone()) {
        let Some(task) = lesson.tasks().find(|task| task.id == id) else { continue };
        let Some(live) = lesson.figure(&task.figure) else { continue };
        let scenario = read_base(&live.figure).await?;
        let trial =
            Trial::new(&live.figure, &scenario, Some(hand_in.seed), &how.changes, how.commands.clone())
                .and_then(|trial| trial.with_steps(&live.figure, how.steps.as_deref()));
        let status = match trial {
            Ok(trial) => run_to_end(&trial).await?,
            // An attempt that is no longer valid for the lesson must not block saving the rest.
            Err(_) if tried.contains_key(&id) => continue,
            Err(error) => return Err(error.to_string()),
        };
        if task.is_reached(&parse_tree(&status.report).unwrap_or_default()) != Ok(true) {
            missed.push(id.clone());
        }
        let (at, trace_hash) = (SimTime(status.time_ns), hash_digits(status.trace_hash));
        hand_in.tasks.insert(
            id,
            TaskRun { changes: how.changes, commands: how.commands, steps: how.steps, at, trace_hash },
        );
    }
    Ok(Replayed { hand_in, missed })
}

/// Returns the report of a figure's run without any input from the reader.
pub async fn unchanged_report(figure: &Figure) -> Result<Value, String> {
    let trial = Trial::new(figure, &read_base(figure).await?, None, &Default::default(), Vec::new());
    let status = run_to_end(&trial.map_err(|error| error.to_string())?).await?;
    parse_tree(&status.report).map_err(|error| error.to_string())
}

/// Runs a trial to its end in a dedicated worker.
async fn run_to_end(trial: &Trial) -> Result<RunStatus, String> {
    let (sender, outcome) = oneshot::channel();
    let sender = Cell::new(Some(sender));
    let finish = Callback::from(move |result| drop(sender.take().map(|sender| sender.send(result))));
    let link: Rc<RefCell<Option<WorkerLink>>> = Rc::default();
    let receive = {
        let (finish, link, end_ns, has_asked) =
            (finish.clone(), link.clone(), trial.end().0, Cell::new(false));
        move |reply| match (reply, &*link.borrow()) {
            (FromWorker::Frame(frame), Some(worker)) => {
                if (frame.finished || frame.time_ns >= end_ns) && !has_asked.replace(true) {
                    worker.send(ToWorker::Standing);
                }
                worker.send(ToWorker::Drawn);
            }
            (FromWorker::Standing(status), _) => finish.emit(Ok(*status)),
            (FromWorker::Refused(why), _) => finish.emit(Err(why)),
            _ => {}
        }
    };
    let (worker, run) = (WorkerLink::start(receive.into(), finish.reform(Err))?, trial.run());
    worker.send(ToWorker::Open {
        scenario: serde_json::to_string(&run.scenario).unwrap_or_default(),
        seed: Some(run.seed),
        commands: run.commands.clone(),
        play: false,
    });
    worker.send(ToWorker::Seek { time_ns: trial.end().0 });
    link.replace(Some(worker));
    let outcome = outcome.await;
    link.take().iter().for_each(WorkerLink::stop);
    outcome.map_err(|error| error.to_string())?
}
