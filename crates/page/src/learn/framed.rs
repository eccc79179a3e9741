//! A lesson or plan in an iframe: on another site (`embed.html#/learn/quorums`), or in a course as a SCORM
//! package.
//!
//! Attributes of the root element carry the state. This module writes `data-progress`, which `embed.js` and
//! `scorm.js` forward. `scorm.js` writes `data-course`, the status of the connection to the course.

use super::open::Open;
use super::progress::Achieved;
use super::state::Learn;
use crate::by_hand::ByHandPage;
use crate::later::later;
use crate::{plan, study};
use faultline_page_state::route::Route;
use faultline_texts::text;
use gloo::events::EventListener;
use serde_json::json;
use web_sys::Element;
use yew::prelude::*;

/// Renders the lesson, study plan, exercise or request script that the SCORM package or URL names. Returns
/// `false` if neither names any.
pub fn start(app: &Element) -> bool {
    let home = match (attribute("data-lesson"), attribute("data-plan"), crate::route::current()) {
        (Some(name), ..) => Route::Learn(name),
        (_, Some(name), _) => Route::Study(format!("plan/{name}")),
        (.., Route::Learn(name)) if name.is_empty() => return false,
        (.., route @ (Route::Learn(_) | Route::Study(_) | Route::ByHand(_))) => route,
        _ => return false,
    };
    if let Route::Study(path) = &home
        && let Some(id) = path.strip_prefix("plan/").and_then(|rest| rest.split('/').next())
    {
        let _ = root().map(|root| root.set_attribute("data-plan", id));
        plan::report_to_frame(id.to_string());
    }
    // These pages have their own heading and `<main>`, so replace those that embed.html has for a figure.
    if let Some(main) = app.parent_element() {
        let _ = main.replace_with_with_node_1(app);
    }
    yew::Renderer::<Framed>::with_root_and_props(app.clone(), Props { home }).render();
    true
}

/// Returns whether the iframe holds a study plan. Its lessons and exercises then open within the iframe.
pub fn has_plan() -> bool {
    attribute("data-plan").is_some()
}

/// Reports the reader's progress in the lesson, or in its plan, to the embedding page.
pub fn report_lesson(open: &Open) {
    if has_plan() {
        plan::report_progress()
    } else {
        report("lesson", &open.name, open.progress.achieved(&open.lesson))
    }
}

/// Publishes the reader's progress in the `data-progress` attribute, if it has changed. `kind` is `lesson` or
/// `plan`.
pub fn report(kind: &str, name: &str, Achieved { done, parts, score }: Achieved) {
    let Some(root) = root().filter(|root| root.has_attribute("data-page")) else { return };
    let told = json!({
        kind: name,
        "done": done,
        "parts": parts,
        "is_complete": done >= parts,
        "points": score.points,
        "points_max": score.points_max,
        "percent": score.percent(),
    })
    .to_string();
    if root.get_attribute("data-progress").as_ref() != Some(&told) {
        let _ = root.set_attribute("data-progress", &told);
    }
}

#[derive(Properties, PartialEq)]
struct Props {
    /// The route that the iframe shows initially.
    home: Route,
}

struct Framed {
    _listeners: Vec<EventListener>,
}

impl Component for Framed {
    type Message = ();
    type Properties = Props;

    fn create(context: &Context<Self>) -> Framed {
        let listen = |event: &'static str| {
            let link = context.link().clone();
            Some(EventListener::new(&web_sys::window()?.into(), event, move |_| link.send_message(())))
        };
        Framed { _listeners: ["faultline-course", "hashchange"].into_iter().filter_map(listen).collect() }
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let course = attribute("data-course").map(|state| match state.as_str() {
            "connected" => ("status", text!("course.connected")),
            "review" => ("alert", text!("course.review")),
            "full" => ("alert", text!("course.full")),
            "overfull" => ("alert", text!("course.overfull")),
            "unsaved" => ("alert", text!("course.unsaved")),
            "refused" => ("alert", text!("course.refused")),
            _ => ("alert", text!("course.missing")),
        });
        let route = match crate::route::current() {
            route @ (Route::Learn(_) | Route::Study(_)) if has_plan() => route,
            _ => context.props().home.clone(),
        };
        html! {
            <>
                if let Some((role, words)) = course { <p class="course" {role}>{ words }</p> }
                if let Some(plan) = attribute("data-plan").filter(|_| matches!(route, Route::Learn(_))) {
                    <p class="course"><a href={format!("#/plan/{plan}")}>{ text!("plan.back") }</a></p>
                }
                { match route {
                    Route::Study(path) => study::page(path.into(), 0),
                    Route::ByHand(link) => later!(by_hand, ByHandPage { link: link.into(), visit: 0 }),
                    Route::Learn(path) => html! { <Learn {path} /> },
                    _ => Html::default(),
                } }
            </>
        }
    }
}

fn attribute(name: &str) -> Option<String> {
    root()?.get_attribute(name)
}

fn root() -> Option<Element> {
    web_sys::window()?.document()?.document_element()
}
