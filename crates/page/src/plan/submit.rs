//! The form that saves a student's work on a whole plan as one file.

use super::progress::PlanProgress;
use super::standing::{self, Graded};
use super::{OpenPlan, followed};
use crate::download::download;
use crate::lab::LabWork;
use crate::learn::progress::Achieved;
use crate::learn::progress::{self, Progress};
use crate::learn::replay::{Replayed, hand_in_of};
use crate::study::use_loaded;
use faultline_learn::hand_in::STUDENT_CHARS_MAX;
use faultline_learn::plan::Work;
use faultline_learn::plan::submission::Submission;
use faultline_learn::text::words;
use faultline_texts::text;
use std::rc::Rc;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub open: Rc<OpenPlan>,
}

/// An unsolved task is given by its lesson's name and its goal.
type Saving = crate::learn::hand_in::Saving<(String, String)>;

#[component]
pub fn Submit(Props { open }: &Props) -> Html {
    // Homework exercises are tied to the name that seeded them.
    let fixed =
        Some(PlanProgress::of(&open.plan).student).filter(|name| open.plan.is_homework && !name.is_empty());
    let typed = use_state(|| (progress::student(), progress::student_id()));
    let saving = use_state(|| Saving::Nothing);
    let graded = use_loaded({
        let open = open.clone();
        || async { Rc::new(Graded::load(open).await) }
    });
    let (student, id) = (fixed.clone().unwrap_or_else(|| typed.0.clone()), typed.1.clone());
    let value = |event: InputEvent| event.target_unchecked_into::<HtmlInputElement>().value();
    let lacks_id = open.plan.is_homework && id.trim().is_empty();
    // The form is left and drawn anew while a student works through the plan.
    let keep = Callback::from({
        let typed = typed.setter();
        move |(name, id): (String, String)| {
            progress::keep_student(name.trim(), id.trim());
            typed.set((name, id));
        }
    });
    let (typed_name, typed_id) = (*typed).clone();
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
            { match graded.as_deref() {
                Some(Ok(graded)) => standing(graded),
                Some(Err(why)) => html! { <p class="refusal">{ why.clone() }</p> },
                None => Html::default(),
            } }
            <form {onsubmit}>
                <label>
                    <span>{ text!("learn.name") }</span>
                    <input type="text" autocomplete="name" maxlength={STUDENT_CHARS_MAX.to_string()} value={student} readonly={fixed.is_some()}
                        oninput={keep.reform(move |event| (value(event), typed_id.clone()))} />
                </label>
                <label>
                    <span>{ if open.plan.is_homework { text!("plan.student-id") } else { text!("learn.student_id") } }</span>
                    <input type="text" autocapitalize="off" spellcheck="false" maxlength={STUDENT_CHARS_MAX.to_string()} value={id}
                        oninput={keep.reform(move |event| (typed_name.clone(), value(event)))} />
                </label>
                <button class="primary" type="submit" disabled={matches!(*saving, Saving::Running)}>{ text!("learn.save") }</button>
            </form>
            if lacks_id { <p class="refusal">{ text!("plan.no-student-id") }</p> }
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

/// Renders the points so far, and the graded items that are not finished.
fn standing(graded: &Graded) -> Html {
    let (open, rows) = (&graded.open, graded.rows());
    let (score, missing) =
        (standing::total(&rows).score, Vec::from_iter(rows.iter().filter(|(_, one)| one.done < one.parts)));
    let row = |(index, Achieved { done, parts, .. }): &(usize, Achieved)| {
        let item = open.plan.items().nth(*index)?;
        let left = parts - done;
        let what = match &item.work {
            Work::Lesson(_) => text!("plan.missing.lesson", left, parts),
            Work::Exercises { .. } => text!("plan.missing.exercises", left, parts),
            Work::Lab(_) => text!("plan.missing.lab", left, parts),
            Work::Level(_) => text!("plan.missing.level").to_string(),
            _ => return None,
        };
        Some(
            html! { <li><a href={open.address_of(*index, item)} onclick={open.follow()}>{ open.catalogue.title(&item.work) }</a>{ " · " }{ what }</li> },
        )
    };
    let written = graded.written_points();
    let list = html! { <ul class="plan-missing">{ for missing.iter().copied().filter_map(row) }</ul> };
    html! {
        <div class="plan-standing">
            <p><b>{ text!("plan.points-so-far", points = score.points, most = score.points_max) }</b>
                if written > 0.0 { { " " }{ text!("plan.points-about", points = written) } }
            </p>
            if missing.is_empty() {
                <p>{ text!("plan.nothing-missing") }</p>
            } else {
                <details open={open.plan.is_homework}><summary>{ text!("plan.missing", count = missing.len()) }</summary>{ list }</details>
            }
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub struct LinkProps {
    pub work: Work,
    /// The address that submits the work if it is not part of homework.
    pub otherwise: String,
}

/// A link to the one page on which some work is submitted.
#[component]
pub fn ToSubmission(LinkProps { work, otherwise }: &LinkProps) -> Html {
    match use_loaded(followed).map(|open| open.filter(|open| open.collects(work))) {
        Some(Some(homework)) => {
            html! { <a class="button" href={homework.address()}>{ text!("plan.to-submission") }</a> }
        }
        Some(None) => html! { <a class="button" href={otherwise.clone()}>{ text!("learn.hand_in") }</a> },
        None => Html::default(),
    }
}

#[derive(Properties, PartialEq)]
pub struct BackProps {
    pub work: Work,
}

/// A link to the plan that the student follows, if some work is part of it.
#[component]
pub fn BackToPlan(BackProps { work }: &BackProps) -> Html {
    let open = use_loaded(followed).flatten().filter(|open| open.plan.items().any(|item| item.work == *work));
    html! { if let Some(open) = open { <a class="button" href={open.address()}>{ text!("plan.back") }</a> } }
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
    let won =
        |name: &str| Some((name.to_string(), crate::campaign::progress::winning_design(name)?.to_string()));
    submission.levels.extend(plan.levels().into_iter().filter_map(won));
    if !submission.levels.is_empty() {
        let before = PlanProgress::of(plan);
        let first = before.first_saved_as.clone().unwrap_or_else(|| student.to_string());
        submission.first_saved_as = Some(first.clone()).filter(|first| first != student);
        PlanProgress { first_saved_as: Some(first), ..before.clone() }.keep(&before, plan);
    }
    let mut with_misses = Vec::new();
    for (name, lesson) in open.lessons().await? {
        let mut progress = Progress::in_lesson(&name, &lesson);
        if progress.is_begun() && progress.first_saved_as.is_none() {
            progress.first_saved_as = Some(student.to_string());
            progress.keep(&Progress::of(&name), &name);
        }
        let Replayed { hand_in, missed } = hand_in_of((&name, &lesson), &progress, (student, id)).await?;
        submission.add_lesson(&hand_in).map_err(|error| error.to_string())?;
        let tasks =
            lesson.tasks().filter(|task| missed.contains(&task.id) && progress.tasks.contains_key(&task.id));
        with_misses
            .extend(tasks.map(|task| (name.clone(), format!("{}: {}", lesson.heading(), words(&task.goal)))));
    }
    let content = submission.to_text().map_err(|error| error.to_string())?;
    download(&submission.file_name(), &content).ok_or_else(|| text!("learn.not_saved").to_string())?;
    Ok(with_misses)
}
