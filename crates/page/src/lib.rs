//! The web UI. Compiled for wasm32 only.
//!
//! The UI sees layouts, frames, scenarios and commands, never a simulated node: the simulation runs in a web
//! worker, behind [`worker_link`].
//!
//! A cluster is drawn in two layers. The slow layer is SVG managed by Yew: nodes, links, labels and
//! everything focusable. The fast layer ([`motion`]) is a canvas above it, which animates messages in flight
//! outside the virtual DOM.
//!
//! Read in this order:
//!
//! 1. [`app`] has the root state and its message enum, over the state in `faultline_page_state`.
//! 2. [`picture`] and [`motion`] draw clusters.
//! 3. [`playground`], [`faults`], [`evidence`], [`sizing`] and [`gallery`] are the main views, and
//!    [`opening`] routes files to them.
//! 4. [`board`] edits a design, [`design`] edits its settings, and [`by_hand`] sends single requests.
//! 5. [`figure`] embeds a run in a text or in `embed.html`, and [`first`] is the introduction for newcomers.
//! 6. [`learn`] has the lessons, with [`exercise`] and [`plan`]. [`interview`] has the interview questions,
//!    and [`walkthrough`] their worked answers. In a [`lab`], students write a node's program.
//!
//! **To use a new browser feature.** If the oldest supported browsers lack it, update their versions in
//! `index.html` (`#browsers`) and `docs/hosting.md`, and add a check to `static/boot.js`. Test:
//! `tests/browser/browsers.test.mjs`.

#![cfg(target_arch = "wasm32")]

mod app;
mod board;
mod boot;
mod breaking;
mod by_hand;
mod campaign;
mod challenge;
mod clipboard;
mod design;
mod design_tabs;
mod dialog;
mod download;
mod dropdown;
mod evidence;
mod exercise;
mod failure;
mod faults;
mod figure;
mod finder;
mod first;
mod focus;
mod gallery;
mod icon;
mod instance;
mod interview;
mod job_workers;
mod judging;
mod keys;
mod lab;
mod language;
mod later;
mod learn;
mod markup;
mod menu;
mod motion;
mod name_field;
mod number;
mod number_field;
mod on_call;
mod opening;
mod outage;
mod paper;
mod picture;
mod placeholder;
mod plan;
mod player;
mod playground;
mod practise;
mod presenter;
mod progress_file;
mod route;
mod rows;
mod script;
mod sharding;
mod share_bar;
mod sharing;
mod site;
mod size_watch;
mod sizing;
mod storage;
mod study;
mod tables;
mod teach;
mod theme;
mod typed_text;
mod view;
mod walkthrough;
pub mod worker;
mod worker_link;
mod worker_pool;
mod worker_task;

use faultline_texts::text;
use std::pin::Pin;
use wasm_split_helpers::SplitLoaderError;

/// Starts the page.
pub fn start() {
    failure::install_panic_hook();
    if !language::wants_translation() {
        return draw();
    }
    yew::platform::spawn_local(async {
        // Fall back to English if the module cannot be loaded.
        if let Ok(load) = load_language().await {
            load().await;
        }
        draw();
    });
}

type Loading = Pin<Box<dyn Future<Output = ()>>>;

in_later_part! {
    language,
    /// Lazily loads the translation code, which most visits do not need.
    fn load_language() -> Result<fn() -> Loading, SplitLoaderError> {
        Ok(|| Box::pin(language::load()))
    }
}

fn draw() {
    let root = root_element().expect("index.html has an element #app");
    presenter::listen();
    // The build derives embed.html from index.html, and marks it with this attribute.
    if root.get_attribute("data-page").as_deref() == Some("embed") {
        return yew::platform::spawn_local(start_embedded(root));
    }
    placeholder::keep();
    yew::Renderer::<app::App>::with_root(root).render();
}

/// Lazily loads and starts the single figure of `embed.html`.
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
