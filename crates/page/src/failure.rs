//! The error screen for crashes of the page itself.
//!
//! Its surrounding text is in `index.html`, so it can be shown even if the UI is broken.

use faultline_texts::text;
use std::panic::PanicHookInfo;
use wasm_bindgen::JsValue;

/// Installs a panic hook that shows the panic on the page and logs it to the console.
pub fn install_panic_hook() {
    yew::set_custom_panic_hook(Box::new(|panic: &PanicHookInfo<'_>| {
        let words = panic.to_string();
        web_sys::console::error_1(&JsValue::from_str(&words));
        show(text!("page.broke"), &words);
    }));
}

/// Shows the fatal error screen. `details` are for a developer.
pub fn show(what: &str, details: &str) {
    let Some(document) = web_sys::window().and_then(|window| window.document()) else { return };
    let fill = |id: &str, text: &str, language: &str| {
        if let Some(element) = document.get_element_by_id(id) {
            element.set_text_content(Some(text));
            let _ = element.set_attribute("lang", language);
        }
    };
    fill("failed-what", what, faultline_texts::language());
    fill("failed-details", details, "en");
    if let Some(panel) = document.get_element_by_id("failed") {
        let _ = panel.remove_attribute("hidden");
    }
}
