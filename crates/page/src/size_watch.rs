//! Tells when elements have another size, for as long as it lives.

use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{Element, ResizeObserver};
use yew::Callback;

pub struct SizeWatch {
    observer: ResizeObserver,
    _closure: Closure<dyn FnMut()>,
}

impl SizeWatch {
    /// Watches nothing yet.
    pub fn new(on_resize: Callback<()>) -> Option<SizeWatch> {
        let closure = Closure::<dyn FnMut()>::new(move || on_resize.emit(()));
        let observer = ResizeObserver::new(closure.as_ref().unchecked_ref()).ok()?;
        Some(SizeWatch { observer, _closure: closure })
    }

    /// Watches one element.
    pub fn of(element: &Element, on_resize: Callback<()>) -> Option<SizeWatch> {
        SizeWatch::new(on_resize).inspect(|watch| watch.add(element))
    }

    /// The first size of the element is told too.
    pub fn add(&self, element: &Element) {
        self.observer.observe(element);
    }
}

impl Drop for SizeWatch {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}
