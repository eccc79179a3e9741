//! The files in folders that were dropped or chosen.
//!
//! The browser's entries are called by name. Bindings for them would be downloaded with the first page.

use faultline_learn::grades::{FILES_MAX, FOLDER_DEPTH_MAX, is_hidden};
use faultline_texts::text;
use js_sys::{Array, Function, Promise, Reflect};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::File;

/// The property of a dropped file that holds its entry.
const ENTRY: &str = "entry";

/// The files of a drop, each with its entry: only that leads into a folder, and browsers give it only during the event.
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

/// Every file by its path, those within folders included. A file is none where it cannot be reached.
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

/// What stands in a folder. Chrome gives a hundred entries at a time.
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

/// Calls a method that answers by one of two callbacks.
async fn awaited_js_method(object: &JsValue, method: &str) -> Option<JsValue> {
    let answer = Promise::new(&mut |resolve, reject| {
        if js_property(object, method).unchecked_into::<Function>().call2(object, &resolve, &reject).is_err()
        {
            let _ = reject.call0(&JsValue::NULL);
        }
    });
    JsFuture::from(answer).await.ok()
}
