//! Exports a drawing as an image, and a scenario as a file.

use crate::download::download;
use crate::script::Script;
use js_sys::JSON;
use wasm_bindgen::JsValue;

const DRAWING: Script = Script { name: "drawing.js", event: "faultline-drawing", attribute: "data-drawing" };

/// Saves the drawing of a cluster as `svg` or `png`.
pub fn save_drawing(format: &str, cluster: u8) {
    DRAWING.ask(&format!("{format} {cluster}"));
}

/// Downloads a scenario as indented JSON, preserving field order. Returns `None` if the browser refuses.
pub fn save_scenario(name: &str, scenario: &str) -> Option<()> {
    let scenario = JSON::parse(scenario).ok()?;
    let text = JSON::stringify_with_replacer_and_space(&scenario, &JsValue::NULL, &JsValue::from(2)).ok()?;
    download(&format!("{name}.json"), &String::from(text))
}
