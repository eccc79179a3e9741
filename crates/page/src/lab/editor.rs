//! Typed bindings for the element `<lab-editor>` of `static/lab-editor.js`.

use wasm_bindgen::prelude::*;
use web_sys::{Element, Event};

#[wasm_bindgen]
extern "C" {
    /// The editor, or the text area that stands in for it. Both have a `value`.
    type Editor;

    #[wasm_bindgen(method, getter)]
    fn value(this: &Editor) -> Option<String>;

    /// Throws until the element's script has loaded.
    #[wasm_bindgen(method, catch, js_name = undo)]
    fn try_undo(this: &Editor) -> Result<(), JsValue>;
}

/// Returns the program in the editor from which `event` came.
pub fn source_of(event: &Event) -> String {
    event.target().and_then(|target| target.unchecked_into::<Editor>().value()).unwrap_or_default()
}

/// Takes back the last edit in `editor`, if its script has loaded.
pub fn undo(editor: Element) {
    _ = editor.unchecked_into::<Editor>().try_undo();
}
