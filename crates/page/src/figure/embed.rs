//! `embed.html`: one figure, for an iframe of somebody else's page. What it shows stands behind the `#`:
//!
//! - a share link: that very run;
//! - `/s/primary-crash`: a scenario of the site;
//! - `/learn/…`, `/plan/…`, `/exercise/…`, `/by-hand/…`: that page, which [`framed`] draws;
//! - `{"scenario": "primary-crash", "show": ["picture"]}`: a figure as data, as lessons have them, percent-encoded.

use super::{LiveFigure, Props};
use crate::learn::framed;
use crate::route::{self, Route};
use crate::theme::Theme;
use faultline_learn::figure::{Control, Figure};
use faultline_scenario::document;
use faultline_texts::text;
use gloo::events::EventListener;
use std::rc::Rc;
use web_sys::Element;

/// Draws the figure that the address names.
pub fn start(root: Element) {
    follow_system_theme();
    if let Some(window) = web_sys::window() {
        // Another address in the same frame is another figure. A plan has several addresses.
        let location = window.location();
        EventListener::new(&window, "hashchange", move |_| {
            drop((!framed::has_plan()).then(|| location.reload()))
        })
        .forget();
    }
    if framed::start(&root) {
        return;
    }
    match asked_for(&route::hash()) {
        Ok((figure, link)) => {
            let props = Props {
                figure: Rc::new(figure),
                link: link.map(Into::into),
                waits_for: None,
                children: yew::Html::default(),
                on_report: yew::Callback::noop(),
                reports_on_the_way: false,
                on_still: None,
                is_in_task: false,
                attempt: None,
                on_attempt: yew::Callback::noop(),
            };
            yew::Renderer::<LiveFigure>::with_root_and_props(root, props).render();
        }
        Err(why) => {
            let _ = root.set_attribute("role", "alert");
            root.set_text_content(Some(&text!("embed.unreadable", why)));
        }
    }
}

/// The figure, and the share link that it plays.
fn asked_for(hash: &str) -> Result<(Figure, Option<String>), String> {
    let decoded = js_sys::decode_uri_component(hash.strip_prefix('#').unwrap_or(hash));
    let decoded = decoded.map(String::from).unwrap_or_default();
    if decoded.starts_with('{') {
        let tree = document::parse_tree(&decoded).map_err(|error| error.to_string())?;
        return Ok((document::read(&tree).map_err(|error| error.to_string())?, None));
    }
    match Route::parse(hash) {
        Route::Scenario(name) => Ok((figure_of(&name), None)),
        Route::Link(link) => Ok((figure_of(""), Some(link))),
        _ => Err(String::new()),
    }
}

/// Everything to look at, and time.
fn figure_of(scenario: &str) -> Figure {
    let mut figure = Figure::of(scenario);
    figure.controls = vec![Control::Play, Control::Time, Control::Speed];
    figure
}

/// Nobody chooses a theme here; where one was chosen for Faultline itself, boot.js has taken it.
fn follow_system_theme() {
    let query =
        web_sys::window().and_then(|window| window.match_media("(prefers-color-scheme: light)").ok()?);
    if let Some(query) = query {
        EventListener::new(&query, "change", |_| {
            if !Theme::is_remembered() {
                Theme::of_system().apply();
            }
        })
        .forget();
    }
}
