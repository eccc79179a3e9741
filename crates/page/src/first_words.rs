//! What index.html says of a page to who waits for it: the page shows that until it is there itself.

use std::cell::RefCell;
use web_sys::Node;
use yew::Html;

thread_local! {
    static GALLERY: RefCell<Option<Node>> = const { RefCell::new(None) };
}

/// Takes them out of index.html.
pub fn keep() {
    let text = web_sys::window().and_then(|window| window.document()?.get_element_by_id("/"));
    if let Some(text) = text {
        let _ = text.set_attribute("class", "gallery");
        GALLERY.set(Some(text.into()));
    }
}

/// Those of a later part of the site, if it has any.
pub fn of(part: &str) -> Option<Html> {
    if part == "gallery" { GALLERY.with_borrow(Clone::clone).map(Html::VRef) } else { None }
}
