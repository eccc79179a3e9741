//! The form that saves a student's work on a whole plan as one file.

use super::OpenPlan;
use super::progress::PlanProgress;
use crate::download::download;
use crate::lab::LabWork;
use crate::learn::progress::{self, Progress};
use crate::learn::replay::{Replayed, hand_in_of};
use faultline_learn::hand_in::STUDENT_CHARS_MAX;
use faultline_learn::plan::submission::Submission;
use faultline_texts::text;
use std::rc::Rc;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub open: Rc<OpenPlan>,
}

enum Saving {
    Nothing,
    Running,
    /// The file was saved. Holds the name and title of each lesson with a solved task that fails under the
    /// student's own seed.
    Saved(Vec<(String, String)>),
    Failed(String),
}

#[component]
pub fn Submit(Props { open }: &Props) -> Html {
    // Homework exercises are tied to the name that seeded them.
    let fixed =
        Some(PlanProgress::of(&open.plan).student).filter(|name| open.plan.is_homework && !name.is_empty());
    let typed = use_state(|| (progress::student(), progress::student_id()));
    let saving = use_state(|| Saving::Nothing);
    let (student, id) = (fixed.clone().unwrap_or_else(|| typed.0.clone()), typed.1.clone());
    let value = |event: InputEvent| event.target_unchecked_into::<HtmlInputElement>().value();
    let (of_name, of_id) = (typed.clone(), typed.clone());
    let onsubmit = {
        let (open, saving, who) =
            (open.clone(), saving.setter(), (student.trim().to_string(), id.trim().to_string()));
        move |event: SubmitEvent| {
            event.prevent_default();
            if who.0.is_empty() {
                return saving.set(Saving::Failed(text!("learn.no_name").to_string()));
            }
            saving.set(Saving::Running);
            let (open, saving, (student, id)) = (open.clone(), saving.clone(), who.clone());
            yew::platform::spawn_local(async move {
                saving.set(save(&open, &student, &id).await.map_or_else(Saving::Failed, Saving::Saved));
            });
        }
    };
    let lesson = |(name, title): &(String, String)| html! { <li><a href={format!("#/learn/{name}")}>{ title.clone() }</a></li> };
    html! {
        <section class="hand-in" aria-labelledby="hand-in-title">
            <h2 id="hand-in-title">{ text!("learn.hand_in") }</h2>
            <p>{ text!("plan.submit-about") }</p>
            { for PlanProgress::of(&open.plan).other_names(&open.plan).into_iter().map(|name| html! { <p class="refusal">{ text!("plan.other-name", name) }</p> }) }
            <form {onsubmit}>
                <label>
                    <span>{ text!("learn.name") }</span>
                    <input type="text" autocomplete="name" maxlength={STUDENT_CHARS_MAX.to_string()} value={student} readonly={fixed.is_some()}
                        oninput={move |event| of_name.set((value(event), of_name.1.clone()))} />
                </label>
                <label>
                    <span>{ text!("learn.student_id") }</span>
                    <input type="text" autocapitalize="off" spellcheck="false" maxlength={STUDENT_CHARS_MAX.to_string()} value={id}
                        oninput={move |event| of_id.set((of_id.0.clone(), value(event)))} />
                </label>
                <button class="primary" type="submit" disabled={matches!(*saving, Saving::Running)}>{ text!("learn.save") }</button>
            </form>
            <div role="status">{ match &*saving {
                Saving::Nothing => Html::default(),
                Saving::Running => html! { <p>{ text!("learn.saving") }</p> },
                Saving::Saved(missed) if missed.is_empty() => html! { <p>{ text!("learn.saved") }</p> },
                Saving::Saved(missed) => html! { <><p>{ text!("plan.saved-missed") }</p><ul>{ for missed.iter().map(lesson) }</ul></> },
                Saving::Failed(why) => html! { <p>{ text!("learn.save_failed", why) }</p> },
            } }</div>
        </section>
    }
}

/// Builds and downloads a plan's submission. Returns the lessons for [`Saving::Saved`], or a message for the
/// user.
async fn save(open: &OpenPlan, student: &str, id: &str) -> Result<Vec<(String, String)>, String> {
    progress::keep_student(student, id);
    let (plan, mut own) = (&open.plan, PlanProgress::of(&open.plan));
    if own.lacks_name(plan) {
        own.student = student.to_string();
    }
    let mut submission = Submission::new(plan, student, id, own.seed(plan));
    submission.other_names = own.other_names(plan);
    for assigned in plan.exercises(submission.seed) {
        submission
            .exercises
            .extend(own.responses.remove(&assigned.draw.path()).map(|given| (assigned.id, given.answers)));
    }
    submission
        .labs
        .extend(plan.labs().into_iter().map(|name| (name.to_string(), LabWork::of(name).programs)));
    let mut with_misses = Vec::new();
    for (name, lesson) in open.lessons().await? {
        let mut progress = Progress::in_lesson(&name, &lesson);
        if progress.is_begun() && progress.first_saved_as.is_none() {
            progress.first_saved_as = Some(student.to_string());
            progress.keep(&name);
        }
        let Replayed { hand_in, missed } = hand_in_of((&name, &lesson), &progress, (student, id)).await?;
        submission.add_lesson(&hand_in).map_err(|error| error.to_string())?;
        if missed.iter().any(|task| progress.tasks.contains_key(task)) {
            with_misses.push((name, lesson.heading().to_string()));
        }
    }
    let content = submission.to_text().map_err(|error| error.to_string())?;
    download(&submission.file_name(), &content).ok_or_else(|| text!("learn.not_saved").to_string())?;
    Ok(with_misses)
}
