//! `embed.html`: one figure, for an iframe on another site. The URL fragment selects the content:
//!
//! - a share link: that exact run;
//! - `/s/primary-crash`: a bundled scenario;
//! - `/learn/…`, `/plan/…`, `/exercise/…`, `/by-hand/…`: that page, rendered by [`framed`];
//! - `{"scenario": "primary-crash", "show": ["picture"]}`: a percent-encoded figure definition, as in
//!   lessons.

use super::{LiveFigure, Props};
use crate::learn::framed;
use crate::route;
use crate::theme::Theme;
use faultline_learn::figure::{Control, Figure};
use faultline_page_state::route::Route;
use faultline_scenario::document;
use faultline_texts::text;
use gloo::events::EventListener;
use std::rc::Rc;
use web_sys::Element;

/// Renders the figure that the URL names.
pub fn start(root: Element) {
    follow_system_theme();
    if let Some(window) = web_sys::window() {
        // A new URL in the same frame means a new figure, except in a plan, which has several pages.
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

/// Parses a URL fragment into a figure and the share link that it plays, if any.
fn asked_for(hash: &str) -> Result<(Figure, Option<String>), String> {
    let decoded = js_sys::decode_uri_component(hash.strip_prefix('#').unwrap_or(hash));
    let decoded = decoded.map(String::from).unwrap_or_default();
    if decoded.starts_with('{') {
        let tree = document::parse_tree(&decoded).map_err(|error| error.to_string())?;
        return Ok((document::read(&tree).map_err(|error| error.to_string())?, None));
    }
    match Route::parse(hash) {
        Route::Scenario(name) | Route::Outage(name) => Ok((figure_of(&name), None)),
        Route::Link(link) => Ok((figure_of(""), Some(link))),
        _ => Err(String::new()),
    }
}

/// Returns the default figure for a scenario, with play, timeline and speed controls.
fn figure_of(scenario: &str) -> Figure {
    let mut figure = Figure::of(scenario);
    figure.controls = vec![Control::Play, Control::Time, Control::Speed];
    figure
}

/// Follows the system theme, unless the user has saved a theme on the main site, which `boot.js` applies.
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
