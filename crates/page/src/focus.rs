//! Keeps the keyboard focus from falling back to `<body>`, where tabbing would start over.
//!
//! Browsers drop the focus when its element is removed, hidden or disabled. This module moves it to the
//! nearest remaining ancestor.

use gloo::events::EventListener;
use std::cell::RefCell;
use std::rc::Rc;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{Element, HtmlElement, MutationObserver, MutationObserverInit};

/// Watches for lost keyboard focus and restores it, until dropped.
pub struct FocusKeeper {
    observer: MutationObserver,
    _on_change: Closure<dyn FnMut()>,
    _on_focus: EventListener,
}

impl FocusKeeper {
    pub fn begin() -> Option<FocusKeeper> {
        let document = web_sys::window()?.document()?;
        // The last focused element, followed by its ancestors.
        let around = Rc::new(RefCell::new(Vec::<Element>::new()));
        let remembered = around.clone();
        let on_focus = EventListener::new(&document, "focusin", move |event| {
            let focused = event.target().and_then(|target| target.dyn_into::<Element>().ok());
            // A dialog returns the focus to its opener, so keep remembering the opener.
            if !crate::keys::is_within(event, "dialog") {
                remembered
                    .replace(std::iter::successors(focused, |element| element.parent_element()).collect());
            }
        });
        let page = document.clone();
        let on_change = Closure::<dyn FnMut()>::new(move || {
            let around = around.borrow().clone();
            let is_lost = page
                .active_element()
                .is_none_or(|focused| focused.tag_name() == "BODY" || !is_usable(&focused));
            if is_lost && around.first().is_some_and(|focused| !is_usable(focused)) {
                around.iter().filter(|element| is_usable(element)).find_map(take_focus);
            }
        });
        let observer = MutationObserver::new(on_change.as_ref().unchecked_ref()).ok()?;
        let options = MutationObserverInit::new();
        options.set_child_list(true);
        options.set_subtree(true);
        options.set_attribute_filter(&js_sys::Array::of2(&"disabled".into(), &"hidden".into()));
        observer.observe_with_options(&document, &options).ok()?;
        Some(FocusKeeper { observer, _on_change: on_change, _on_focus: on_focus })
    }
}

impl Drop for FocusKeeper {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}

fn is_usable(element: &Element) -> bool {
    element.is_connected() && matches!(element.closest(":disabled, [hidden]"), Ok(None))
}

/// Focuses an element without scrolling. Returns `None` if it cannot be focused because it is not shown.
fn take_focus(element: &Element) -> Option<()> {
    let element = element.dyn_ref::<HtmlElement>()?;
    if element.tab_index() < 0 {
        element.set_tab_index(-1);
    }
    let options = web_sys::FocusOptions::new();
    options.set_prevent_scroll(true);
    element.focus_with_options(&options).ok()?;
    element.matches(":focus").ok()?.then_some(())
}

/// Puts the focus on the first element that a CSS selector matches, if there is one.
pub fn go_to(selector: &str) -> Option<()> {
    let element = web_sys::window()?.document()?.query_selector(selector).ok()??;
    match element.dyn_ref::<web_sys::SvgElement>() {
        Some(shape) => shape.focus().ok(),
        None => take_focus(&element),
    }
}
