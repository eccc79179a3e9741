//! A `ResizeObserver` wrapper that reports size changes until it is dropped.

use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{Element, ResizeObserver};
use yew::Callback;

pub struct SizeWatch {
    observer: ResizeObserver,
    _closure: Closure<dyn FnMut()>,
}

impl SizeWatch {
    /// Creates a resize observer with no elements.
    pub fn new(on_resize: Callback<()>) -> Option<SizeWatch> {
        let closure = Closure::<dyn FnMut()>::new(move || on_resize.emit(()));
        let observer = ResizeObserver::new(closure.as_ref().unchecked_ref()).ok()?;
        Some(SizeWatch { observer, _closure: closure })
    }

    /// Creates a resize observer for one element.
    pub fn of(element: &Element, on_resize: Callback<()>) -> Option<SizeWatch> {
        SizeWatch::new(on_resize).inspect(|watch| watch.add(element))
    }

    /// Observes an element. The callback also fires for its initial size.
    pub fn add(&self, element: &Element) {
        self.observer.observe(element);
    }
}

impl Drop for SizeWatch {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}
