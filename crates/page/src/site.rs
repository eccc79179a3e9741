//! Fetches the site's own files by relative URL.
//!
//! The site's version is in the URL of `boot.js` and is appended to every request, so cached old files never
//! mix with new ones.
//!
//! The files are content under `static/`: scenarios, lessons, interviews, texts and prices. Teachers edit
//! them on their own host without rebuilding, which leaves the version unchanged. So every read revalidates
//! the browser's cached copy, and an unchanged file is not sent again. If the host is unreachable, the cached
//! copy is used.

use crate::boot;
use faultline_texts::text;
use js_sys::Promise;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{RequestCache, RequestInit, Response, Storage};

/// Prefix of the session storage keys of user-opened files. The file's site path follows.
const OVERRIDE_PREFIX: &str = "faultline-";

/// Returns the versioned URL of a site file.
pub fn address(name: &str) -> String {
    let version = web_sys::window()
        .and_then(|window| window.document())
        .and_then(|document| document.get_element_by_id("boot"))
        .and_then(|boot| boot.get_attribute("src"))
        .and_then(|source| source.split_once('?').map(|(_, version)| format!("?{version}")))
        .unwrap_or_default();
    format!("./{name}{version}")
}

/// Reads a site file, or the user-opened file that overrides it. The error is a message for the user.
pub async fn read(name: &str) -> Result<String, String> {
    begin_to_read(name).await
}

/// Starts fetching a site file immediately, and returns a future of its text.
pub fn begin_to_read(name: &str) -> impl Future<Output = Result<String, String>> + use<> {
    let overriding_text = overriding_text(name);
    let asked = match overriding_text {
        Some(_) => None,
        None => boot::take_fetch(name).or_else(|| ask(name, RequestCache::NoCache)),
    };
    text_of(name.to_string(), overriding_text, asked)
}

/// Starts fetching a file's bytes immediately. The future yields `None` if the host lacks the file, or an
/// error for the user.
pub fn bytes(name: &str) -> impl Future<Output = Result<Option<Vec<u8>>, String>> {
    let asked = ask(name, RequestCache::NoCache).map(JsFuture::from);
    async move {
        let failed = |_: JsValue| text!("page.file-failed", name);
        let response: Response =
            asked.ok_or(JsValue::NULL).map_err(failed)?.await.map_err(failed)?.unchecked_into();
        match response.status() {
            200 => {
                let content =
                    JsFuture::from(response.array_buffer().map_err(failed)?).await.map_err(failed)?;
                Ok(Some(js_sys::Uint8Array::new(&content).to_vec()))
            }
            // Object storage buckets answer 403 for a missing file.
            403 | 404 => Ok(None),
            status => Err(text!("page.file-refused", name, status)),
        }
    }
}

/// Whether a file that the user opened stands in for this file of the site.
pub fn is_brought(name: &str) -> bool {
    overriding_text(name).is_some()
}

/// Returns an image's URL, which is a `data:` URL for a user-opened image.
pub fn image(name: &str) -> String {
    overriding_text(name).unwrap_or_else(|| address(name))
}

fn overriding_text(name: &str) -> Option<String> {
    session_storage()?.get_item(&format!("{OVERRIDE_PREFIX}{name}")).ok()?
}

fn ask(name: &str, cache: RequestCache) -> Option<Promise> {
    let options = RequestInit::new();
    options.set_cache(cache);
    Some(web_sys::window()?.fetch_with_str_and_init(&address(name), &options))
}

async fn text_of(
    name: String,
    overriding_text: Option<String>,
    asked: Option<Promise>,
) -> Result<String, String> {
    if let Some(text) = overriding_text {
        return Ok(text);
    }
    let failed = |_: JsValue| text!("page.file-failed", name);
    let mut response = JsFuture::from(asked.ok_or(JsValue::NULL).map_err(failed)?).await;
    if response.is_err()
        && let Some(kept) = ask(&name, RequestCache::ForceCache)
    {
        response = JsFuture::from(kept).await;
    }
    let response: Response = response.map_err(failed)?.unchecked_into();
    if !response.ok() {
        return Err(text!("page.file-refused", name, status = response.status()));
    }
    let text = JsFuture::from(response.text().map_err(failed)?).await.map_err(failed)?;
    boot::record_read(&name, &text);
    // The browser decodes as UTF-8, so a UTF-16 file has NUL characters.
    let text = text
        .as_string()
        .filter(|text| !text.contains('\0'))
        .ok_or_else(|| text!("page.file-no-text", name))?;
    Ok(crate::language::in_language(&name, text))
}

/// Overrides a site file with `text` until the tab is closed. Returns `None` if storage refuses.
pub fn override_file(name: &str, text: &str) -> Option<()> {
    session_storage()?.set_item(&format!("{OVERRIDE_PREFIX}{name}"), text).ok()
}

/// Removes the override of a site file that [`override_file`] set.
pub fn remove_override(name: &str) {
    let _ = session_storage().map(|storage| storage.remove_item(&format!("{OVERRIDE_PREFIX}{name}")));
}

/// Returns session storage, or `None` if the browser blocks it.
pub fn session_storage() -> Option<Storage> {
    web_sys::window()?.session_storage().ok().flatten()
}
