//! Lists the files in dropped or chosen folders.
//!
//! The browser's entries API is called through reflection, because bindings would enlarge the initial
//! download.

use faultline_learn::grades::{FILES_MAX, FOLDER_DEPTH_MAX, is_hidden};
use faultline_texts::text;
use js_sys::{Array, Function, Promise, Reflect};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::File;

/// Name of the JavaScript property in which a dropped file's directory entry is stashed.
const ENTRY: &str = "entry";

/// Returns a drop event's files, each with its directory entry attached. The entry is needed to read a
/// folder, and is available only during the event.
pub fn dropped(event: &JsValue) -> Vec<File> {
    let mut files = Vec::new();
    let items = js_property(&js_property(event, "dataTransfer"), "items");
    let item = |place: u32| Reflect::get(&items, &place.into()).ok().filter(JsValue::is_truthy);
    for item in (0..).map_while(item) {
        let file = js_method(&item, "getAsFile");
        if Reflect::set(&file, &ENTRY.into(), &js_method(&item, "webkitGetAsEntry")).is_ok() {
            files.push(file.unchecked_into());
        }
    }
    files
}

pub fn is_folder(file: &File) -> bool {
    js_property(&js_property(file, ENTRY), "isDirectory").is_truthy()
}

/// Lists all files by path, recursing into folders. An unreadable file is `None`.
pub async fn files_in(given: &[File]) -> Result<Vec<(String, Option<File>)>, String> {
    let (mut files, mut folders) = (Vec::new(), Vec::new());
    for file in given {
        let path = js_property(file, "webkitRelativePath").as_string().filter(|path| !path.is_empty());
        let path = path.unwrap_or_else(|| file.name());
        if is_folder(file) {
            folders.push((path, js_property(file, ENTRY)));
        } else if !path.split('/').skip(1).any(is_hidden) {
            files.push((path, Some(file.clone())));
        }
    }
    let mut seen = files.len();
    while let Some((folder, entry)) = folders.pop().filter(|_| seen <= FILES_MAX) {
        if folder.matches('/').count() > FOLDER_DEPTH_MAX {
            return Err(text!("teach.too-deep", folder, most = FOLDER_DEPTH_MAX));
        }
        let Some(entries) = entries(&entry).await else {
            files.push((folder, None));
            continue;
        };
        seen += entries.len();
        for entry in entries {
            let name = js_property(&entry, "name").as_string().unwrap_or_default();
            let path = format!("{folder}/{name}");
            match js_property(&entry, "isDirectory").is_truthy() {
                _ if is_hidden(&name) => {}
                true => folders.push((path, entry)),
                false => {
                    files.push((path, awaited_js_method(&entry, "file").await.map(JsCast::unchecked_into)))
                }
            }
        }
    }
    if seen > FILES_MAX { Err(text!("teach.too-many", most = FILES_MAX)) } else { Ok(files) }
}

/// Reads all entries of a folder. Chrome returns them 100 at a time.
async fn entries(folder: &JsValue) -> Option<Vec<JsValue>> {
    let (reader, mut all) = (js_method(folder, "createReader"), Vec::new());
    loop {
        let some: Array = awaited_js_method(&reader, "readEntries").await?.unchecked_into();
        if some.length() == 0 || all.len() > FILES_MAX {
            return Some(all);
        }
        all.extend(some.iter());
    }
}

fn js_property(object: &JsValue, name: &str) -> JsValue {
    Reflect::get(object, &name.into()).unwrap_or_default()
}

fn js_method(object: &JsValue, method: &str) -> JsValue {
    js_property(object, method).unchecked_into::<Function>().call0(object).unwrap_or_default()
}

/// Calls a JavaScript method that takes success and error callbacks, and awaits its result.
async fn awaited_js_method(object: &JsValue, method: &str) -> Option<JsValue> {
    let answer = Promise::new(&mut |resolve, reject| {
        if js_property(object, method).unchecked_into::<Function>().call2(object, &resolve, &reject).is_err()
        {
            let _ = reject.call0(&JsValue::NULL);
        }
    });
    JsFuture::from(answer).await.ok()
}
