//! The study plan UI. The format is [`faultline_learn::plan`].
//!
//! An [`OpenPlan`] combines a plan with the site's [`catalogue`], which has the titles and durations of its
//! items. [`progress`] stores a student's answers, and [`overview`] shows them. [`work`] has a plan's
//! exercises and mock exam, [`standing`] says what is missing, and [`submit`] saves all work as one file. Teachers use the [`editor`] and
//! [`share`] the result.

mod catalogue;
mod editor;
mod open;
mod overview;
pub mod own;
mod progress;
mod share;
mod standing;
mod submit;
mod work;

pub use editor::Editor;
pub use open::OpenPlan;
pub use overview::PlansPage;
pub use progress::{PlanProgress, report_progress, report_to_frame};
pub use submit::{BackToPlan, ToSubmission};

use crate::storage;
use crate::storage::keys::FOLLOWING;
use crate::study::{failed, use_loaded, waiting};
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

/// Loads the plan that the student is following, if there is one and it is still readable.
pub async fn followed() -> Option<Rc<OpenPlan>> {
    OpenPlan::load(storage::read_text(FOLLOWING)?).await.ok()
}

/// Returns the id of the plan whose mock exam is offered on the exercise list.
pub fn plan_for_exam() -> String {
    storage::read_text(FOLLOWING).unwrap_or_else(|| "exam-in-three-days".to_string())
}

fn to_plans() -> (AttrValue, AttrValue) {
    (text!("plan.all").into(), "#/plan".into())
}

#[derive(Properties, PartialEq)]
pub struct Props {
    /// The name of a bundled plan, or a link that encodes a plan.
    pub id: String,
    /// The sub-page: empty for the overview, `edit`, `exam`, or an item's number. All but `edit` can be
    /// followed by `worksheet` or `answers`.
    pub path: String,
}

#[component]
pub fn PlanPage(props: &Props) -> Html {
    let id = props.id.clone();
    match use_loaded(|| OpenPlan::load(id)) {
        None => waiting(),
        Some(Err(why)) => failed(why, to_plans()),
        Some(Ok(open)) => match props.path.as_str() {
            "" => html! { <overview::Overview {open} /> },
            "edit" => html! { <Editor from={open} /> },
            path => work::page(open, path),
        },
    }
}
