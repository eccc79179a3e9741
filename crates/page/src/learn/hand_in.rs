//! The form that saves a lesson's work as a submission file.

use super::open::Open;
use super::progress;
use super::replay::{Replayed, hand_in_of};
use super::state::Message;
use crate::download::download;
use crate::plan::OpenPlan;
use crate::typed_text::{self, KeepTyped};
use faultline_learn::hand_in::STUDENT_CHARS_MAX;
use faultline_learn::task::Task;
use faultline_texts::text;
use web_sys::{HtmlInputElement, InputEvent, SubmitEvent};
use yew::prelude::*;

/// The state of the submission form.
pub struct HandingIn {
    /// The student's name, as typed.
    pub student: String,
    /// The student's number or e-mail address, as typed.
    pub student_id: String,
    saving: Saving,
}

pub enum Saving<Task = String> {
    Nothing,
    Running,
    /// The submission was saved. Holds the tasks that the submitted runs fail to solve.
    Saved(Vec<Task>),
    Failed(String),
}

impl Default for HandingIn {
    fn default() -> Self {
        HandingIn {
            student: progress::student(),
            student_id: progress::student_id(),
            saving: Saving::Nothing,
        }
    }
}

impl Open {
    /// Starts generating the submission file.
    pub fn save(&mut self, send: &Callback<Message>) {
        let (student, id) =
            (self.hand_in.student.trim().to_string(), self.hand_in.student_id.trim().to_string());
        if student.is_empty() {
            self.hand_in.saving = Saving::Failed(text!("learn.no_name").to_string());
            return;
        }
        progress::keep_student(&student, &id);
        ["student", "student-id"].into_iter().for_each(typed_text::forget);
        self.progress.first_saved_as.get_or_insert_with(|| student.clone());
        self.keep();
        self.hand_in.saving = Saving::Running;
        let (name, lesson, progress, send) =
            (self.name.clone(), self.lesson.clone(), self.progress.clone(), send.clone());
        yew::platform::spawn_local(async move {
            let replayed = hand_in_of((&name, &lesson), &progress, (&student, &id)).await;
            send.emit(Message::Replayed(name, Box::new(replayed)));
        });
    }

    pub fn replayed(&mut self, replayed: Result<Replayed, String>) {
        let saved = replayed.and_then(|Replayed { hand_in, missed }| {
            let content = hand_in.to_text().map_err(|error| error.to_string())?;
            download(&hand_in.file_name(), &content).ok_or_else(|| text!("learn.not_saved").to_string())?;
            Ok(missed)
        });
        self.hand_in.saving = saved.map_or_else(Saving::Failed, Saving::Saved);
    }
}

/// Renders a link to the submission of the homework that a lesson belongs to, in place of the lesson's own form.
pub fn to_homework(open: &Open, homework: &OpenPlan, send: &Callback<Message>) -> Html {
    let has_runs = open.lesson.tasks().any(|task| !open.lesson.is_puzzle(task));
    html! {
        <section class="hand-in" aria-labelledby="hand-in-title">
            <h2 id="hand-in-title">{ text!("learn.hand_in") }</h2>
            <p>{ text!("learn.in-homework", title = homework.plan.title) }</p>
            <p class="form-foot">
                <a class="button primary" href={homework.address()}>{ text!("plan.to-submission") }</a>
                if has_runs && open.seed.is_none() && !open.hand_in.student.is_empty() {
                    <button type="button" onclick={send.reform(|_| Message::TakeSeed)}>{ text!("learn.take_seed") }</button>
                }
            </p>
        </section>
    }
}

/// Renders the submission form and the result of saving.
pub fn hand_in(open: &Open, send: &Callback<Message>) -> Html {
    let oninput = send.reform(|event: InputEvent| {
        Message::Student(event.target_unchecked_into::<HtmlInputElement>().value())
    });
    let onsubmit = send.reform(|event: SubmitEvent| {
        event.prevent_default();
        Message::Save
    });
    let on_id = send.reform(|event: InputEvent| {
        Message::StudentId(event.target_unchecked_into::<HtmlInputElement>().value())
    });
    let HandingIn { student, student_id, saving } = &open.hand_in;
    let is_running = matches!(saving, Saving::Running);
    let has_puzzles = open.lesson.tasks().any(|task| open.lesson.is_puzzle(task));
    let has_runs = open.lesson.tasks().any(|task| !open.lesson.is_puzzle(task));
    html! {
        <section class="hand-in" aria-labelledby="hand-in-title">
            <h2 id="hand-in-title">{ text!("learn.hand_in") }</h2>
            <p>{ text!("learn.hand_in_about", has_runs, has_puzzles) }</p>
            <form {onsubmit}>
                <label>
                    <span>{ text!("learn.name") }</span>
                    <KeepTyped name="student">
                        <input type="text" autocomplete="name" maxlength={STUDENT_CHARS_MAX.to_string()} value={student.clone()} readonly={is_running} {oninput} />
                    </KeepTyped>
                </label>
                <label>
                    <span>{ text!("learn.student_id") }</span>
                    <KeepTyped name="student-id">
                        <input type="text" autocapitalize="off" spellcheck="false" maxlength={STUDENT_CHARS_MAX.to_string()} value={student_id.clone()} oninput={on_id} />
                    </KeepTyped>
                </label>
                <button class="primary" type="submit" disabled={is_running}>{ text!("learn.save") }</button>
            </form>
            { outcome(open, saving, send) }
        </section>
    }
}

fn outcome(open: &Open, saving: &Saving, send: &Callback<Message>) -> Html {
    let is_missed = |task: &Task| matches!(saving, Saving::Saved(missed) if missed.contains(&task.id));
    let goals = |of_puzzles: bool| -> Vec<Html> {
        let tasks =
            open.lesson.tasks().filter(|task| is_missed(task) && open.lesson.is_puzzle(task) == of_puzzles);
        tasks.map(|task| html! { <li>{ faultline_learn::text::words(&task.goal) }</li> }).collect()
    };
    let (missed, tried) = (goals(false), goals(true));
    let words = match saving {
        Saving::Nothing => String::new(),
        Saving::Running => text!("learn.saving").to_string(),
        Saving::Saved(_) if missed.is_empty() => text!("learn.saved").to_string(),
        Saving::Saved(_) => text!("learn.saved_missed").to_string(),
        Saving::Failed(why) => text!("learn.save_failed", why),
    };
    html! {
        <div role="status">
            if !words.is_empty() { <p>{ words }</p> }
            if !missed.is_empty() {
                <ul>{ for missed }</ul>
                <button type="button" onclick={send.reform(|_| Message::TakeSeed)}>{ text!("learn.take_seed") }</button>
            }
            if !tried.is_empty() {
                <p>{ text!("learn.saved_tried") }</p>
                <ul>{ for tried }</ul>
            }
        </div>
    }
}
