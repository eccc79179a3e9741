//! A lesson in a frame: of somebody's page (`embed.html#/learn/quorums`), or of a course that has it as a SCORM package.
//!
//! The page's root carries what is told. `data-progress` is written here, and `embed.js` and `scorm.js` pass it on. `data-course`
//! is written by `scorm.js`, and says whether the course hears it.

use super::open::Open;
use super::progress::Achieved;
use super::state::Learn;
use crate::route::Route;
use faultline_texts::text;
use gloo::events::EventListener;
use serde_json::json;
use web_sys::Element;
use yew::prelude::*;

/// Draws the lesson that the package or the address names. False if neither names one.
pub fn start(app: &Element) -> bool {
    let name = match (attribute("data-lesson"), Route::current()) {
        (Some(name), _) | (None, Route::Learn(name)) if !name.is_empty() => name,
        _ => return false,
    };
    // A lesson brings the heading and the main part that embed.html has for a figure.
    if let Some(main) = app.parent_element() {
        let _ = main.replace_with_with_node_1(app);
    }
    yew::Renderer::<Framed>::with_root_and_props(app.clone(), Props { name: name.into() }).render();
    true
}

/// Tells how far the reader has come, if that has changed.
pub fn tell(open: &Open) {
    let Some(root) = root().filter(|root| root.has_attribute("data-page")) else { return };
    let Achieved { done, parts, score } = open.progress.achieved(&open.lesson);
    let told = json!({
        "lesson": open.name,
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
    name: AttrValue,
}

struct Framed {
    _hears_course: Option<EventListener>,
}

impl Component for Framed {
    type Message = ();
    type Properties = Props;

    fn create(context: &Context<Self>) -> Framed {
        let link = context.link().clone();
        let hear = move |_: &Event| link.send_message(());
        Framed {
            _hears_course: web_sys::window()
                .map(|window| EventListener::new(&window, "faultline-course", hear)),
        }
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let course = attribute("data-course").map(|state| match state.as_str() {
            "connected" => ("status", text!("course.connected")),
            "review" => ("alert", text!("course.review")),
            "full" => ("alert", text!("course.full")),
            "refused" => ("alert", text!("course.refused")),
            _ => ("alert", text!("course.missing")),
        });
        html! {
            <>
                if let Some((role, words)) = course { <p class="course" {role}>{ words }</p> }
                <Learn path={context.props().name.clone()} />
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
