//! Shows a student's submission to a teacher: the predictions, and a link to each task's run.
//!
//! Nothing is graded here. The teacher's page and `faultline grade` rerun everything and detect forgeries.

use super::prediction::in_words;
use crate::app::Message;
use crate::dialog::Dialog;
use crate::gallery;
use crate::icon::icon;
use crate::site;
use faultline_learn::hand_in::{HandIn, TaskRun, field_in};
use faultline_learn::lesson::Lesson;
use faultline_learn::prediction::{Predicted, Prediction};
use faultline_learn::question::Question;
use faultline_learn::task::Task;
use faultline_learn::text::words;
use faultline_learn::trial::Trial;
use faultline_report::run_report::hash_digits;
use faultline_session::link::ShareLink;
use faultline_texts::{text, with_readable_error};
use yew::prelude::*;

/// Builds the dialog that shows a submission file. The error is a message for the user.
pub async fn panel(text: &str, send: &Callback<Message>) -> Result<Html, String> {
    let hand_in =
        with_readable_error(|| HandIn::parse(text)).map_err(|why| match field_in(text, "student") {
            Some(student) => text!("hand-in.altered", why, student),
            None => why,
        })?;
    let name = &hand_in.lesson;
    let no_lesson = || text!("hand-in.no-lesson", lesson = name);
    if !gallery::is_name(name) {
        return Err(no_lesson());
    }
    let lesson = site::read(&format!("static/lessons/{name}.md")).await.map_err(|_| no_lesson())?;
    let lesson = Lesson::parse(&lesson).map_err(|mistakes| {
        mistakes.first().map_or_else(no_lesson, |mistake| format!("{name}.md: {mistake}"))
    })?;
    let mut tasks = Vec::new();
    for task in lesson.tasks() {
        let run = match hand_in.tasks.get(&task.id) {
            Some(run) => Some(address(&hand_in, &lesson, task, run).await),
            None => None,
        };
        tasks.push(show_task(task, run, lesson.is_puzzle(task)));
    }
    let predictions =
        lesson.predictions().map(|asked| show_prediction(asked, hand_in.predictions.get(&asked.id)));
    let questions = lesson.questions().map(|asked| show_question(asked, hand_in.answers.get(&asked.id)));
    let is_other = hand_in.lesson_asks.as_ref().is_some_and(|asks| *asks != hash_digits(lesson.asks));
    let student = hand_in.student.trim();
    Ok(html! {
        <Dialog title={text!("hand-in.title", student)} class="hand-in-panel" on_close={send.reform(|()| Message::ClosePanel)}>
            <p><a href={format!("#/learn/{name}")}>{ lesson.title.clone() }</a></p>
            if !hand_in.student_id.is_empty() { <p>{ hand_in.student_id.clone() }</p> }
            if is_other { <p role="alert">{ text!("hand-in.other-version") }</p> }
            <ul class="handed-in">{ for predictions }{ for tasks }{ for questions }</ul>
            <p><a class="button" href="#/learn/for-teachers">{ text!("hand-in.grade") }</a></p>
        </Dialog>
    })
}

/// Returns the share link of the run submitted for a task.
async fn address(hand_in: &HandIn, lesson: &Lesson, task: &Task, run: &TaskRun) -> Result<String, String> {
    let figure = &lesson.figure(&task.figure).ok_or_else(String::new)?.figure;
    let scenario = crate::figure::read_base(figure).await?;
    let (changes, commands) = (&run.changes, run.commands.clone());
    let trial = Trial::new(figure, &scenario, Some(hand_in.seed), changes, commands)
        .and_then(|trial| trial.with_steps(figure, run.steps.as_deref()));
    let run_again = trial.map_err(|error| error.to_string())?.run().clone();
    let link = ShareLink { at: Some(run.at), ..run_again };
    link.encode_as_made(hand_in.behaviour).map_err(|error| error.to_string())
}

fn show_task(task: &Task, run: Option<Result<String, String>>, is_puzzle: bool) -> Html {
    let hint = html! { if is_puzzle && run.is_some() { <p class="hint">{ text!("hand-in.attempt") }</p> } };
    let answer = match run {
        None => html! { <p>{ text!("hand-in.not-reached") }</p> },
        Some(Ok(hash)) => {
            html! { <p><a class="button" href={format!("#{hash}")}>{ icon("play") }{ text!("hand-in.open-run") }</a></p> }
        }
        Some(Err(why)) => html! { <p class="refusal">{ text!("hand-in.impossible", why) }</p> },
    };
    html! { <li key={task.id.clone()}><b>{ words(&task.goal) }</b>{ hint }{ answer }</li> }
}

fn show_prediction(asked: &Prediction, predicted: Option<&Predicted>) -> Html {
    let answer = predicted.map(|predicted| text!("hand-in.said", answer = in_words(asked, *predicted)));
    let answer = answer.unwrap_or_else(|| text!("hand-in.not-predicted").to_string());
    html! { <li key={asked.id.clone()}><b>{ words(&asked.question) }</b><p>{ answer }</p></li> }
}

fn show_question(asked: &Question, answer: Option<&String>) -> Html {
    let answer =
        answer.map_or(text!("hand-in.not-predicted").to_string(), |answer| text!("hand-in.said", answer));
    html! {
        <li key={asked.id.clone()}>
            <b>{ words(&asked.question) }</b>
            <p>{ answer }</p>
            <p class="hint">{ text!("teach.model", answer = words(&asked.answer)) }</p>
        </li>
    }
}
