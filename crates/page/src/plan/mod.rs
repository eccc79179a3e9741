//! Plans on the page. The format is [`faultline_learn::plan`].
//!
//! An [`OpenPlan`] is a plan with the site's [`catalogue`], which has the titles and times of its items. [`progress`] keeps a
//! student's answers, and [`overview`] shows them. [`work`] has a plan's exercises and its mock exam, and [`submit`] saves all of it
//! as one file. Teachers use the [`editor`], and [`share`] what they made.

mod catalogue;
mod editor;
mod open;
mod overview;
mod progress;
mod share;
mod submit;
mod work;

pub use editor::Editor;
pub use open::OpenPlan;
pub use overview::PlansPage;
pub use progress::{PROGRESS, report_progress, report_to_frame};

use crate::storage;
use crate::study::{failed, use_loaded, waiting};
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

/// The browser's entry with the id of the plan that *Go on* follows.
pub const FOLLOWING: &str = "faultline-following";

/// The plan that the student follows, if it can still be read.
pub async fn followed() -> Option<Rc<OpenPlan>> {
    OpenPlan::load(storage::read_text(FOLLOWING)?).await.ok()
}

/// The id of the plan whose mock exam the list of exercises offers.
pub fn plan_for_exam() -> String {
    storage::read_text(FOLLOWING).unwrap_or_else(|| "exam-in-three-days".to_string())
}

fn to_plans() -> (AttrValue, AttrValue) {
    (text!("plan.all").into(), "#/plan".into())
}

#[derive(Properties, PartialEq)]
pub struct Props {
    /// The name of one of the site's plans, or a link.
    pub id: String,
    /// Empty for the overview, `edit`, `exam`, or the number of an item. The last two and the empty one can go on with
    /// `worksheet` or `answers`.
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
