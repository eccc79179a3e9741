//! Typed access to what `static/boot.js` has prepared while the program was loading. A worker has none of it.

use js_sys::{Array, Promise};
use wasm_bindgen::prelude::*;
use web_sys::Worker;

#[wasm_bindgen]
extern "C" {
    type Globals;
    #[wasm_bindgen(method, getter, js_name = faultline_asked)]
    fn fetches(this: &Globals) -> Option<Fetches>;
    #[wasm_bindgen(method, getter, js_name = faultline_read)]
    fn texts(this: &Globals) -> Option<Texts>;
    #[wasm_bindgen(method, getter, js_name = faultline_workers)]
    fn workers(this: &Globals) -> Option<Array>;

    /// Pending fetches by file name.
    type Fetches;
    #[wasm_bindgen(method, indexing_getter)]
    fn get(this: &Fetches, name: &str) -> Option<Promise>;
    #[wasm_bindgen(method, indexing_deleter)]
    fn delete(this: &Fetches, name: &str);

    /// The contents of files by name.
    type Texts;
    #[wasm_bindgen(method, indexing_getter)]
    fn get(this: &Texts, name: &str) -> JsValue;
    #[wasm_bindgen(method, indexing_setter)]
    fn set(this: &Texts, name: &str, text: &JsValue);
}

fn globals() -> Globals {
    js_sys::global().unchecked_into()
}

/// Takes the fetch that was started for this file, if any. Only the first caller gets it.
pub fn take_fetch(name: &str) -> Option<Promise> {
    let fetches = globals().fetches()?;
    let fetch = fetches.get(name)?;
    fetches.delete(name);
    Some(fetch)
}

/// Takes the next of the workers that were started, if one is left.
pub fn take_worker() -> Option<Worker> {
    globals().workers()?.shift().dyn_into().ok()
}

/// Records a file's content at its first read, so that `changes.js` can detect later changes on the host.
pub fn record_read(name: &str, text: &JsValue) {
    if let Some(texts) = globals().texts().filter(|texts| texts.get(name).is_undefined()) {
        texts.set(name, text);
    }
}
