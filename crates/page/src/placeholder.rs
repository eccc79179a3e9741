//! The static placeholder text in `index.html`, which stays on screen until the real page has loaded.

use std::cell::RefCell;
use web_sys::Node;
use yew::Html;

thread_local! {
    static GALLERY: RefCell<Option<Node>> = const { RefCell::new(None) };
}

/// Saves the gallery's placeholder element from `index.html` before Yew replaces it.
pub fn keep() {
    let text = web_sys::window().and_then(|window| window.document()?.get_element_by_id("/"));
    if let Some(text) = text {
        let _ = text.set_attribute("class", "gallery");
        GALLERY.set(Some(text.into()));
    }
}

/// Returns the placeholder for a lazily loaded module, if it has one in the current language.
pub fn of(part: &str) -> Option<Html> {
    if part == "gallery" && faultline_texts::language() == "en" {
        GALLERY.with_borrow(Clone::clone).map(Html::VRef)
    } else {
        None
    }
}
