//! The site's own files, by relative address.
//!
//! The site's version stands in the address of `boot.js` and is handed on to
//! everything that is loaded from here, so that kept old files and new ones
//! never meet.
//!
//! What is read here is content: scenarios, lessons, interviews, texts, prices, all that stands under `static/`. Teachers change it
//! on a host of their own without building anything, and the version stays the same. So the host is asked each time whether what the
//! browser has kept is still right; a file that did not change is not sent again. Where no host answers, what was kept is shown.

use faultline_texts::text;
use js_sys::{Promise, Reflect};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{RequestCache, RequestInit, Response, Storage};

/// Files that somebody opened, by the names that they would have on the site: this, and the name.
const BROUGHT: &str = "faultline-";

/// The address of one of the site's files.
pub fn address(name: &str) -> String {
    let version = web_sys::window()
        .and_then(|window| window.document())
        .and_then(|document| document.get_element_by_id("boot"))
        .and_then(|boot| boot.get_attribute("src"))
        .and_then(|source| source.split_once('?').map(|(_, version)| format!("?{version}")))
        .unwrap_or_default();
    format!("./{name}{version}")
}

/// Reads one of the site's files, or the one that somebody brought in its place. The error is for users.
pub async fn read(name: &str) -> Result<String, String> {
    begin_to_read(name).await
}

/// Asks for one of the site's files at once, whenever it is then waited for.
pub fn begin_to_read(name: &str) -> impl Future<Output = Result<String, String>> + use<> {
    let brought = brought(name);
    let asked = match brought {
        Some(_) => None,
        None => asked_by_boot(name).or_else(|| ask(name, RequestCache::NoCache)),
    };
    text_of(name.to_string(), brought, asked)
}

/// Asks the host for a file at once. The answer is none if the host has no such file. The error is for users.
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
            // Buckets answer 403 for a missing file.
            403 | 404 => Ok(None),
            status => Err(text!("page.file-refused", name, status)),
        }
    }
}

/// The address of an image. One that somebody brought is kept as a `data:` address.
pub fn image(name: &str) -> String {
    brought(name).unwrap_or_else(|| address(name))
}

fn brought(name: &str) -> Option<String> {
    of_this_tab()?.get_item(&format!("{BROUGHT}{name}")).ok()?
}

fn ask(name: &str, cache: RequestCache) -> Option<Promise> {
    let options = RequestInit::new();
    options.set_cache(cache);
    Some(web_sys::window()?.fetch_with_str_and_init(&address(name), &options))
}

/// What boot.js has asked for while the page was on its way; the first who needs it has it.
fn asked_by_boot(name: &str) -> Option<Promise> {
    let asked = Reflect::get(&js_sys::global(), &"faultline_asked".into()).ok()?;
    let answer = Reflect::get(&asked, &name.into()).ok()?.dyn_into().ok()?;
    Reflect::delete_property(&asked.into(), &name.into()).ok()?;
    Some(answer)
}

async fn text_of(name: String, brought: Option<String>, asked: Option<Promise>) -> Result<String, String> {
    if let Some(text) = brought {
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
    note(&name, &text);
    // A browser reads all as UTF-8: in UTF-16 every other byte is then a zero.
    let text = text
        .as_string()
        .filter(|text| !text.contains('\0'))
        .ok_or_else(|| text!("page.file-no-text", name))?;
    Ok(super::language::in_language(&name, text))
}

/// Notes what a file said when it was first read at this address. `changes.js` asks the host whether it still says so.
fn note(name: &str, text: &JsValue) -> Option<bool> {
    let (read, name) = (Reflect::get(&js_sys::global(), &"faultline_read".into()).ok()?, name.into());
    Reflect::get(&read, &name).ok().filter(JsValue::is_undefined)?;
    Reflect::set(&read, &name, text).ok()
}

/// Puts a text where the site would have a file of this name, until the tab is closed. None where the browser refuses.
pub fn bring(name: &str, text: &str) -> Option<()> {
    of_this_tab()?.set_item(&format!("{BROUGHT}{name}"), text).ok()
}

/// Undoes [`bring`].
pub fn take_back(name: &str) {
    let _ = of_this_tab().map(|storage| storage.remove_item(&format!("{BROUGHT}{name}")));
}

/// Some browsers lock it away.
pub fn of_this_tab() -> Option<Storage> {
    web_sys::window()?.session_storage().ok().flatten()
}
