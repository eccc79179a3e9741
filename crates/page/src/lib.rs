//! The page. Compiled for wasm32 only.
//!
//! It sees layouts, frames, scenarios and commands, never a node: what is
//! simulated lives in a worker, behind [`worker_link`].
//!
//! Two layers draw a cluster. The slow one is SVG, kept by Yew: nodes, links,
//! labels, everything that has a name and can be focused. The fast one is a
//! canvas above it, drawn in animation frames outside the virtual DOM
//! ([`motion`]): messages in flight.
//!
//! Read in this order: [`app`] (what the page knows, and the one enum of what
//! can happen to it), [`run`] (what is kept of frames); [`picture`] (where
//! things stand, and how they are drawn), [`motion`]; [`playground`],
//! [`faults`], [`evidence`], [`sizing`] and [`gallery`] are the page's parts; [`opening`] brings files to them; [`figure`] is a run within a text, and the whole of `embed.html`;
//! [`first`] is what newcomers see; [`board`] changes a design where it is drawn, [`design`] its settings; [`by_hand`] sends single requests; [`learn`] are the lessons, [`exercise`] and [`plan`] what goes with them, [`walkthrough`] the worked answers, [`interview`] the questions to walk; the rest is small.
//!
//! **To use something new of browsers.** If the oldest browsers lack it: their versions in `index.html` (`#browsers`) and
//! `docs/hosting.md`, its check in `static/boot.js`. Test: `tests/browser/browsers.test.mjs`.

#![cfg(target_arch = "wasm32")]

mod app;
mod board;
mod breaking;
mod by_hand;
mod challenge;
mod clipboard;
mod design;
mod design_tabs;
mod dialog;
mod download;
mod errand;
mod evidence;
mod exercise;
mod failure;
mod faults;
mod figure;
mod finder;
mod first;
mod first_words;
mod focus;
mod gallery;
mod icon;
mod instance;
mod interview;
mod keys;
mod language;
mod later;
mod learn;
mod menu;
mod motion;
mod name_field;
mod number;
mod number_field;
mod on_call;
mod opening;
mod paper;
mod picture;
mod plan;
mod player;
mod playground;
mod practise;
mod presenter;
mod progress_file;
mod route;
mod run;
mod running;
mod script;
mod share_bar;
mod shared;
mod site;
mod size_watch;
mod sizing;
mod storage;
mod study;
mod teach;
mod theme;
mod view;
mod walkthrough;
pub mod worker;
mod worker_link;
mod worker_pool;

use faultline_texts::text;
use std::pin::Pin;
use wasm_split_helpers::SplitLoaderError;

/// Starts the page.
pub fn start() {
    failure::tell_panics();
    if !language::wants_translation() {
        return draw();
    }
    yew::platform::spawn_local(async {
        // English is spoken where it cannot be loaded.
        if let Ok(load) = load_language().await {
            load().await;
        }
        draw();
    });
}

type Loading = Pin<Box<dyn Future<Output = ()>>>;

in_later_part! {
    language,
    /// Most people's first page has no use for it.
    fn load_language() -> Result<fn() -> Loading, SplitLoaderError> {
        Ok(|| Box::pin(language::load()))
    }
}

fn draw() {
    let root = root_element().expect("index.html has an element #app");
    presenter::listen();
    // The build makes embed.html of index.html, and marks it.
    if root.get_attribute("data-page").as_deref() == Some("embed") {
        return yew::platform::spawn_local(start_embedded(root));
    }
    first_words::keep();
    yew::Renderer::<app::App>::with_root(root).render();
}

/// Starts the one figure of `embed.html`, whose code the first page has no use for.
async fn start_embedded(root: web_sys::Element) {
    in_later_part! {
        learn,
            fn load_embedded() -> Result<fn(web_sys::Element), SplitLoaderError> {
                Ok(figure::start_embedded)
            }
    }
    let styles = later::begin_to_load_styles("learn");
    let loaded = load_embedded().await;
    if let Some(styles) = styles {
        let _ = styles.await;
    }
    match loaded {
        Ok(start) => start(root),
        Err(_) => {
            let _ = root.set_attribute("role", "alert");
            root.set_text_content(Some(text!("embed.not-loaded")));
        }
    }
}

fn root_element() -> Option<web_sys::Element> {
    web_sys::window()?.document()?.get_element_by_id("app")
}
