//! Reads and writes the URL fragment, the part after `#`.

use faultline_page_state::route::{Route, SIZING, TRAFFIC};

/// Returns the route of the current URL.
pub fn current() -> Route {
    Route::parse(&hash())
}

/// Puts a share link into the URL without navigating or adding a history entry.
pub fn replace_with_link(link: &str) {
    if let Some(history) = web_sys::window().and_then(|window| window.history().ok()) {
        let _ = history.replace_state_with_url(&wasm_bindgen::JsValue::NULL, "", Some(&format!("#{link}")));
    }
}

/// Shows the share link of a stored design in the address bar. The real route moves into the history state,
/// where [`hash`] still finds it, so a reload after sharing stays in the interview, challenge or editor.
pub fn show_link(link: &str) {
    if let Some(history) = web_sys::window().and_then(|window| window.history().ok()) {
        let _ = history.replace_state_with_url(&hash().into(), "", Some(&format!("#{link}")));
    }
}

/// Restores the editor's own URL if [`show_link`] has replaced it.
pub fn hide_link() {
    if let Some(own) = behind_link() {
        keep(own.trim_start_matches('#'));
    }
}

fn behind_link() -> Option<String> {
    web_sys::window()?.history().ok()?.state().ok()?.as_string()
}

/// Saves a page's state in the URL without adding a history entry.
pub fn keep(hash: &str) {
    if let Some(history) = web_sys::window().and_then(|window| window.history().ok()) {
        let _ = history.replace_state_with_url(&wasm_bindgen::JsValue::TRUE, "", Some(&format!("#{hash}")));
    }
}

/// Returns whether [`keep`] wrote the current URL, so that the user is returning to it and not opening a
/// link.
pub fn is_kept() -> bool {
    let state = web_sys::window().and_then(|window| window.history().ok()?.state().ok());
    state.is_some_and(|state| state.is_truthy())
}

/// Navigates to the right-sizing page, adding a history entry.
pub fn go_to_sizing() {
    go_to(SIZING);
}

/// Navigates to a fragment, adding a history entry. Returns `false`, and does nothing, if it is already
/// current.
pub fn go_to(address: &str) -> bool {
    let is_another = shown_hash().strip_prefix('#') != Some(address);
    if let Some(location) = location() {
        let _ = location.set_hash(address);
    }
    is_another
}

/// Returns the route for replaying recorded traffic in a share link's run.
pub fn traffic_over(link: &str) -> String {
    format!("{TRAFFIC}{link}")
}

/// Returns the effective URL fragment, including its `#`.
pub fn hash() -> String {
    behind_link().unwrap_or_else(shown_hash)
}

fn shown_hash() -> String {
    location().and_then(|location| location.hash().ok()).unwrap_or_default()
}

/// Returns the full URL, for copying.
pub fn address() -> String {
    location().and_then(|location| location.href().ok()).unwrap_or_default()
}

fn location() -> Option<web_sys::Location> {
    web_sys::window().map(|window| window.location())
}
