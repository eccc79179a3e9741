//! Helpers that decide which component handles a key event.

use wasm_bindgen::JsCast;
use web_sys::{Element, Event, KeyboardEvent};

/// Whether an event began within an element that a CSS selector matches.
pub fn is_within(event: &Event, selector: &str) -> bool {
    let target = event.target().and_then(|target| target.dyn_into::<Element>().ok());
    target.is_some_and(|element| matches!(element.closest(selector), Ok(Some(_))))
}

/// Returns whether a key event belongs to a text field or dialog, or was already handled.
pub fn is_taken(event: &KeyboardEvent) -> bool {
    event.default_prevented()
        || is_within(event, "input:not([type=range], [type=checkbox]), select, textarea, dialog")
}
