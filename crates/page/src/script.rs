//! Rarely needed JavaScript files. Each is loaded on first use, and triggered by an event on later uses.

use crate::site;
use wasm_bindgen::JsCast;
use web_sys::{Event, HtmlScriptElement};

/// A JavaScript file that is loaded on demand.
pub struct Script {
    /// The script's file name.
    pub name: &'static str,
    /// Name of the window event that triggers the script once it is loaded.
    pub event: &'static str,
    /// The attribute of the root element that carries the script's argument.
    pub attribute: &'static str,
}

impl Script {
    pub fn ask(&self, what: &str) {
        let Some(document) = web_sys::window().and_then(|window| window.document()) else { return };
        if let Some(root) = document.document_element() {
            let _ = root.set_attribute(self.attribute, what);
        }
        if document.get_element_by_id(self.name).is_some() {
            if let (Some(window), Ok(event)) = (web_sys::window(), Event::new(self.event)) {
                let _ = window.dispatch_event(&event);
            }
        } else if let (Ok(script), Some(body)) = (document.create_element("script"), document.body()) {
            let script: HtmlScriptElement = script.unchecked_into();
            script.set_id(self.name);
            script.set_type("module");
            script.set_src(&site::address(self.name));
            let _ = body.append_child(&script);
        }
    }
}
