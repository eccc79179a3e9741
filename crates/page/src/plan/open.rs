//! A loaded study plan and the navigation through it.

use super::FOLLOWING;
use super::catalogue::Catalogue;
use super::progress::PlanProgress;
use crate::learn::progress::Progress;
use crate::learn::{duration, read_lesson};
use crate::{gallery, site, storage};
use faultline_learn::lesson::Lesson;
use faultline_learn::plan::{Item, Plan, Work};
use faultline_texts::{text, with_readable_error};
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct OpenPlan {
    /// The name of a bundled plan, or the link that encodes the plan.
    pub id: String,
    pub plan: Plan,
    pub catalogue: Rc<Catalogue>,
}

impl OpenPlan {
    /// Loads a plan by name or from a link. The error is a message for the user.
    pub async fn load(id: String) -> Result<Rc<OpenPlan>, String> {
        let plan = if gallery::is_name(&id) {
            let text = site::read(&format!("static/plans/{id}.json")).await;
            let text = text.map_err(|why| text!("plan.not-found", name = id, why))?;
            with_readable_error(|| Plan::parse(&text))
        } else {
            with_readable_error(|| Plan::from_link(&id))
        };
        let plan = plan.map_err(|why| text!("plan.unreadable", why))?;
        // A teacher's new link to the same plan replaces the old one.
        let followed = storage::read_text(FOLLOWING).and_then(|followed| Plan::from_link(&followed).ok());
        if followed.is_some_and(|followed| followed.name == plan.name) && !gallery::is_name(&id) {
            storage::write_text(FOLLOWING, &id);
        }
        Ok(Rc::new(OpenPlan { id, plan, catalogue: Rc::new(Catalogue::load().await) }))
    }

    /// Loads the plan's lessons, with their names. The error is a message for the user.
    pub async fn lessons(&self) -> Result<Vec<(String, Lesson)>, String> {
        let mut lessons = Vec::new();
        for name in self.plan.lessons() {
            let lesson = Lesson::parse(&read_lesson(name).await?);
            lessons
                .push((name.to_string(), lesson.map_err(|mistakes| format!("{name}.md: {}", mistakes[0]))?));
        }
        Ok(lessons)
    }

    pub fn address(&self) -> String {
        format!("#/plan/{}", self.id)
    }

    pub fn address_of(&self, index: usize, item: &Item) -> String {
        match &item.work {
            Work::Lesson(name) => format!("#/learn/{name}"),
            Work::Walkthrough(name) => format!("#/walkthrough/{name}"),
            Work::Lab(name) => format!("#/lab/{name}"),
            Work::Level(name) => format!("#/campaign/{name}"),
            Work::Challenge(name) => format!("#/challenge/{name}"),
            Work::Interview(name) => format!("#/interview/{name}"),
            Work::Exercises { .. } | Work::MockExam(_) => format!("{}/{}", self.address(), index + 1),
        }
    }

    /// Returns a click handler that makes this the plan that the student follows.
    pub fn follow(&self) -> Callback<MouseEvent> {
        let id = self.id.clone();
        Callback::from(move |_| _ = storage::write_text(FOLLOWING, &id))
    }

    /// Returns whether some work is submitted only as a part of this plan.
    pub fn collects(&self, work: &Work) -> bool {
        self.plan.is_homework && self.plan.items().any(|item| item.work == *work)
    }

    pub fn is_followed(&self) -> bool {
        storage::read_text(FOLLOWING).as_ref() == Some(&self.id)
    }

    /// Homework is followed as soon as it is opened, so that alone does not count as a beginning.
    fn is_begun(&self) -> bool {
        let progress = PlanProgress::of(&self.plan);
        let has_answers = progress.responses.values().any(|one| one.is_right.is_some());
        let has_lesson = self.plan.lessons().into_iter().any(|name| Progress::of(name).is_begun());
        has_answers
            || if self.plan.is_homework {
                has_lesson || !progress.student.is_empty()
            } else {
                self.is_followed()
            }
    }

    /// Returns the unfinished items with their indexes.
    fn left(&self) -> Vec<(usize, &Item)> {
        let states = PlanProgress::of(&self.plan).states(&self.plan);
        self.plan.items().enumerate().filter(|(index, _)| !states[*index].is_done()).collect()
    }

    /// Renders the student's progress in the plan, with a button to the next item.
    pub fn progress_view(&self) -> Html {
        let (left, all) = (self.left(), self.plan.items().count());
        let minutes = left.iter().map(|(_, item)| self.catalogue.minutes(item)).sum();
        let done = all - left.len();
        html! {
            <>
                <p class="so-many"><b>{ done }</b>{ text!("plan.done-of", all) }</p>
                <progress max={all.to_string()} value={done.to_string()} aria-label={text!("learn.progress")}></progress>
                if let Some((index, item)) = left.first() {
                    <p>{ text!("learn.left", time = duration(minutes)) }</p>
                    <a class="button primary" href={self.address_of(*index, item)} onclick={self.follow()}>
                        { if done > 0 || self.is_begun() { text!("learn.go_on", lesson = self.catalogue.title(&item.work)) } else { text!("plan.start").to_string() } }
                    </a>
                } else { <p>{ text!("plan.all-done") }</p> }
            </>
        }
    }

    /// Renders a link to the next unfinished item after index `after`, or to the overview if there is none.
    pub fn nav_links(&self, after: usize) -> Html {
        match self.left().into_iter().find(|(index, _)| *index > after) {
            Some((index, item)) => html! {
                <a class="after" href={self.address_of(index, item)} onclick={self.follow()}>
                    <small>{ text!("plan.next") }</small><b>{ self.catalogue.title(&item.work) }</b><span>{ item.work.label() }</span>
                </a>
            },
            None => html! {
                <a class="after" href={self.address()}><small>{ text!("plan.back") }</small><b>{ self.plan.title.clone() }</b></a>
            },
        }
    }
}
