//! Scripts that few need: each is loaded when it is first wanted, and told by an event when it is wanted again.

use super::site;
use wasm_bindgen::JsCast;
use web_sys::{Event, HtmlScriptElement};

/// A script of the site.
pub struct Script {
    /// Its file.
    pub name: &'static str,
    /// The event by which it hears that it is wanted again.
    pub event: &'static str,
    /// The attribute of the page's root where it finds what is asked of it.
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
