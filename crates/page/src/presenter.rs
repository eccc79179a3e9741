//! Presentation mode for figures: P enlarges a figure, and a presenter's keys step through it.
//!
//! This works directly on the DOM, so it needs no state and serves both the page and `embed.html`. A figure
//! has the class [`PRESENTABLE`], and its next and back buttons have the attribute `data-key`.

use crate::icon::icon;
use crate::keys::{is_taken, is_within};
use crate::route;
use faultline_texts::text;
use gloo::events::{EventListener, EventListenerOptions};
use wasm_bindgen::JsCast;
use web_sys::{Document, Element, HtmlElement, HtmlTextAreaElement, KeyboardEvent};
use yew::prelude::*;

pub const PRESENTABLE: &str = "presentable";
/// The attribute that marks the enlarged figure.
const LARGE: &str = "data-large";
/// The size in CSS pixels that an enlarged figure is laid out for. A larger screen scales it up.
const SLIDE: (f64, f64) = (1_060.0, 600.0);

/// Installs the presentation mode's event listeners for the lifetime of the page.
pub fn listen() {
    let Some((window, document)) = web_sys::window().zip(document()) else { return };
    let options = EventListenerOptions::enable_prevent_default();
    EventListener::new_with_options(&document, "keydown", options, |event| {
        if event.dyn_ref().and_then(handle_key).is_some() {
            event.prevent_default();
        }
    })
    .forget();
    // Escape exits full screen without sending the page a key event.
    EventListener::new(&document.clone(), "fullscreenchange", move |_| {
        if document.fullscreen_element().is_none() {
            leave();
        }
    })
    .forget();
    EventListener::new(&window, "resize", |_| large().iter().for_each(magnify)).forget();
    EventListener::new(&window, "hashchange", |_| _ = leave()).forget();
}

/// Handles a key press for presenting a lesson figure at full size. Returns `None` if the key is not for a
/// figure.
fn handle_key(event: &KeyboardEvent) -> Option<()> {
    if is_taken(event) || event.ctrl_key() || event.meta_key() || event.alt_key() {
        return None;
    }
    let direction = match event.key().as_str() {
        "p" | "P" => return leave().or_else(enter),
        "Escape" => return leave(),
        "ArrowLeft" | "ArrowRight" if is_within(event, "[role=slider], [type=range], .node") => return None,
        " " if is_within(event, "button, a, summary, input, [role=button]") => return None,
        "PageDown" | "ArrowRight" | " " => "next",
        "PageUp" | "ArrowLeft" => "back",
        _ => return None,
    };
    // Within a lesson, these keys scroll the text.
    let figure = large().or_else(|| find("[data-alone]"))?;
    let button = figure.query_selector(&format!("[data-key={direction}]")).ok()??;
    button.dyn_ref::<HtmlElement>().map(HtmlElement::click)
}

/// Enlarges the figure nearest to the middle of the window.
fn enter() -> Option<()> {
    let (document, middle) = (document()?, window_size()?.1 / 2.0);
    let all = document.query_selector_all(&format!(".{PRESENTABLE}")).ok()?;
    let distance = |figure: &Element| {
        let bounds = figure.get_bounding_client_rect();
        (bounds.top() - middle).max(middle - bounds.bottom()).max(0.0)
    };
    let figures = (0..all.length()).filter_map(|index| all.item(index)?.dyn_into::<Element>().ok());
    let figure = figures.min_by(|one, other| distance(one).total_cmp(&distance(other)))?;
    figure.set_attribute(LARGE, "").ok()?;
    magnify(&figure);
    // If the browser denies full screen, the figure fills the window.
    let _ = document.document_element()?.request_fullscreen();
    let _ = figure.set_attribute("tabindex", "-1");
    figure.dyn_ref::<HtmlElement>()?.focus().ok()
}

fn leave() -> Option<()> {
    let (document, figure) = (document()?, large()?);
    figure.remove_attribute(LARGE).ok()?;
    let _ = figure.dyn_ref::<HtmlElement>()?.style().remove_property("zoom");
    if document.fullscreen_element().is_some() {
        document.exit_fullscreen();
    }
    figure.scroll_into_view();
    Some(())
}

fn magnify(figure: &Element) {
    if let Some((figure, (width, height))) = figure.dyn_ref::<HtmlElement>().zip(window_size()) {
        let zoom = (width / SLIDE.0).min(height / SLIDE.1).max(1.0);
        let _ = figure.style().set_property("zoom", &format!("{zoom:.2}"));
    }
}

fn large() -> Option<Element> {
    find(&format!("[{LARGE}]"))
}

fn find(selector: &str) -> Option<Element> {
    document()?.query_selector(selector).ok()?
}

fn document() -> Option<Document> {
    web_sys::window()?.document()
}

fn window_size() -> Option<(f64, f64)> {
    let window = web_sys::window()?;
    Some((window.inner_width().ok()?.as_f64()?, window.inner_height().ok()?.as_f64()?))
}

/// Renders the button that enlarges a figure, for users without a keyboard.
pub fn button() -> Html {
    html! { <button class="to-present" onclick={|_| _ = enter()}>{ icon("present") }{ text!("present.large") }</button> }
}

/// Renders the button that leaves presentation mode, visible only on an enlarged figure.
pub fn exit_button() -> Html {
    html! {
        <button class="leave-large" aria-label={text!("present.leave")} title={text!("present.leave")} onclick={|_| _ = leave()}>
            { icon("close") }
        </button>
    }
}

/// Returns the `<iframe>` HTML that embeds the content at the current URL.
pub fn iframe(title: &str, height: u32) -> String {
    let address = route::address();
    let (page, hash) = address.split_once('#').unwrap_or((&address, ""));
    let folder = page.rfind('/').map_or(page, |end| &page[..=end]);
    let search = crate::language::search();
    let title = faultline_markup::escape(title);
    format!(
        "<iframe src=\"{folder}embed.html{search}#{hash}\" title=\"{title}\" width=\"100%\" height=\"{height}\" loading=\"lazy\" allow=\"fullscreen\" style=\"border: 0\"></iframe>"
    )
}

/// Renders the embed code in a collapsible section, for copying.
pub fn embed_code(title: &str) -> Html {
    let select = |event: FocusEvent| event.target_unchecked_into::<HtmlTextAreaElement>().select();
    html! {
        <details class="embed-code" lang={faultline_texts::language()}>
            <summary>{ text!("present.embed") }</summary>
            <textarea readonly=true rows="3" spellcheck="false" aria-label={text!("copy.embed-code")} value={iframe(title, 800)} onfocus={select} />
        </details>
    }
}
