//! Detects whether an element is visible: inside the viewport, in a tab that is not hidden.

use gloo::events::EventListener;
use std::cell::Cell;
use std::rc::Rc;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{Document, Element, IntersectionObserver, IntersectionObserverEntry};
use yew::Callback;

/// Observes an element's visibility until dropped.
pub struct VisibilityWatch {
    observer: IntersectionObserver,
    _callback: Closure<dyn FnMut(js_sys::Array)>,
    _listener: EventListener,
}

impl VisibilityWatch {
    /// Calls `on_change` with the element's visibility, initially and on every change. Returns `None` if the
    /// browser lacks support.
    pub fn watch(element: &Element, on_change: Callback<bool>) -> Option<VisibilityWatch> {
        let document = web_sys::window()?.document()?;
        let is_within = Rc::new(Cell::new(false));
        let notify = {
            let (document, is_within) = (document.clone(), is_within.clone());
            move || on_change.emit(is_within.get() && !Document::hidden(&document))
        };
        let callback = {
            let notify = notify.clone();
            Closure::<dyn FnMut(js_sys::Array)>::new(move |entries: js_sys::Array| {
                // The last entry is the current state.
                let last = entries.get(entries.length().saturating_sub(1));
                let entry: IntersectionObserverEntry = last.unchecked_into();
                is_within.set(entry.is_intersecting());
                notify();
            })
        };
        let observer = IntersectionObserver::new(callback.as_ref().unchecked_ref()).ok()?;
        observer.observe(element);
        let listener = EventListener::new(&document, "visibilitychange", move |_| notify());
        Some(VisibilityWatch { observer, _callback: callback, _listener: listener })
    }
}

impl Drop for VisibilityWatch {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}
