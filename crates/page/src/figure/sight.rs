//! Whether a part of the page is seen: within the window, in a tab that is not hidden.

use gloo::events::EventListener;
use std::cell::Cell;
use std::rc::Rc;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{Document, Element, IntersectionObserver, IntersectionObserverEntry};
use yew::Callback;

/// Watches for as long as it is kept.
pub struct Sight {
    observer: IntersectionObserver,
    _hears: Closure<dyn FnMut(js_sys::Array)>,
    _listener: EventListener,
}

impl Sight {
    /// `on_change` hears whether the element is seen now, and then whenever that changes. None where a browser can't tell.
    pub fn watch(element: &Element, on_change: Callback<bool>) -> Option<Sight> {
        let document = web_sys::window()?.document()?;
        let is_within = Rc::new(Cell::new(false));
        let tell = {
            let (document, is_within) = (document.clone(), is_within.clone());
            move || on_change.emit(is_within.get() && !Document::hidden(&document))
        };
        let hears = {
            let tell = tell.clone();
            Closure::<dyn FnMut(js_sys::Array)>::new(move |entries: js_sys::Array| {
                // The last one is what holds now.
                let last = entries.get(entries.length().saturating_sub(1));
                let entry: IntersectionObserverEntry = last.unchecked_into();
                is_within.set(entry.is_intersecting());
                tell();
            })
        };
        let observer = IntersectionObserver::new(hears.as_ref().unchecked_ref()).ok()?;
        observer.observe(element);
        let listener = EventListener::new(&document, "visibilitychange", move |_| tell());
        Some(Sight { observer, _hears: hears, _listener: listener })
    }
}

impl Drop for Sight {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}
