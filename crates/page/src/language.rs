//! In which language the page speaks: the first of the browser's that the site has texts for, or English.
//!
//! English is in the program; every other language is a file of the site (see [`faultline_texts`]).

use super::site;
use faultline_scenario::document::parse_tree;
use faultline_texts::translate;
use serde_json::Value;
use std::cell::RefCell;
use wasm_bindgen::{JsCast, JsValue};

const FOLDER: &str = "static/texts";
/// Always there.
const ENGLISH: &str = "en";

/// Pairs of key and text.
type Texts = Vec<(String, String)>;

thread_local! {
    static TRANSLATION: RefCell<Option<Texts>> = const { RefCell::new(None) };
}

/// Whether there may be something to [`load`].
pub fn wants_translation() -> bool {
    let language = web_sys::window().and_then(|window| window.navigator().language());
    language.is_some_and(|language| !language.starts_with(ENGLISH))
}

/// Reads the texts of the browser's language before anything is said. Where that fails, English is spoken.
pub async fn load() {
    let Ok(index) = site::read(&format!("{FOLDER}/index.json")).await else { return };
    let Ok(Value::Array(languages)) = parse_tree(&index) else { return };
    let is_there = |wanted: &String| wanted == ENGLISH || languages.iter().any(|language| language == wanted);
    let Some(language) = wanted().into_iter().find(is_there).filter(|language| language != ENGLISH) else {
        return;
    };
    let Ok(texts) = site::read(&format!("{FOLDER}/{language}.json")).await else { return };
    let Ok(Value::Object(texts)) = parse_tree(&texts) else { return };
    let texts = texts.iter().filter_map(|(key, text)| Some((key.clone(), text.as_str()?.to_string())));
    let texts: Texts = texts.collect();
    translate(texts.iter().map(|(key, text)| (key.as_str(), text.as_str())));
    TRANSLATION.set(Some(texts));
    let root = web_sys::window().and_then(|window| window.document()?.document_element());
    let _ = root.map(|root| root.set_attribute("lang", &language));
}

/// The mark that begins decimals in the browser's language: a point or a comma.
pub fn decimal_mark() -> char {
    let half = JsValue::from(0.5).unchecked_into::<js_sys::Object>().to_locale_string();
    if String::from(half).contains(',') { ',' } else { '.' }
}

/// What a worker has to be told to speak the same language.
pub fn translation() -> Option<Texts> {
    TRANSLATION.with_borrow(Clone::clone)
}

/// Of the browser, most wanted first, without regions: `de-CH` is `de`.
fn wanted() -> Vec<String> {
    let navigator = web_sys::window().map(|window| window.navigator());
    let languages = navigator.map(|navigator| navigator.languages()).unwrap_or_default();
    let names = languages.iter().filter_map(|language| language.as_string());
    names.filter_map(|name| Some(name.split('-').next()?.to_string())).collect()
}
