//! Saves files through the browser's download mechanism.

use gloo::timers::callback::Timeout;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Blob, BlobPropertyBag, HtmlAnchorElement, Url};

/// Downloads text as a file called `name`. Returns `None` if the browser refuses.
pub fn download(name: &str, text: &str) -> Option<()> {
    save(name, &JsValue::from_str(text), "text/plain;charset=utf-8")
}

/// Downloads bytes as a file called `name`. Returns `None` if the browser refuses.
pub fn download_bytes(name: &str, bytes: &[u8]) -> Option<()> {
    save(name, &js_sys::Uint8Array::from(bytes), "application/octet-stream")
}

fn save(name: &str, content: &JsValue, media_type: &str) -> Option<()> {
    let parts = js_sys::Array::of1(content);
    let kind = BlobPropertyBag::new();
    kind.set_type(media_type);
    let blob = Blob::new_with_str_sequence_and_options(&parts, &kind).ok()?;
    let address = Url::create_object_url_with_blob(&blob).ok()?;
    let link: HtmlAnchorElement = web_sys::window()?.document()?.create_element("a").ok()?.unchecked_into();
    link.set_href(&address);
    link.set_download(name);
    link.click();
    // The browser reads the blob asynchronously, so revoke its URL later.
    Timeout::new(60_000, move || drop(Url::revoke_object_url(&address))).forget();
    Some(())
}
