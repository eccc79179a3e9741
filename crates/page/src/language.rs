//! In which language the page speaks: that of the open lesson, else the one in the address (`?lang=de`), the one that was chosen, or the
//! first of the browser's that the site has.
//!
//! English is in the program; every other language is a file of the site, which is read when it is first spoken.

use super::{site, theme};
use faultline_learn::notation::Notation;
use faultline_learn::translation::{FOLDER, localise};
use faultline_scenario::document::parse_tree;
use faultline_texts::{MARKS, TAG, Translation, language, text};
use serde_json::Value;
use std::cell::RefCell;
use std::rc::Rc;
use wasm_bindgen::{JsCast, JsValue};

/// Always there.
const ENGLISH: &str = "en";
/// The entry of the browser's storage with the language that was chosen.
const CHOSEN: &str = "faultline-language";
const PARAMETER: &str = "lang=";
/// The event of the window after which the page is drawn anew.
pub const CHANGED: &str = "faultline-language";

/// Pairs of key and text.
type Texts = Vec<(String, String)>;

/// A language that was read. The default is English.
#[derive(Clone, Default)]
struct Spoken {
    translation: Translation,
    texts: Option<Rc<Texts>>,
    /// Only a page that has read a language has the code of this.
    localise: Option<fn(&str, String) -> String>,
}

thread_local! {
    static SPOKEN: RefCell<Spoken> = RefCell::default();
    static READ: RefCell<Vec<(String, Spoken)>> = const { RefCell::new(Vec::new()) };
    /// What is spoken again when the lesson is left.
    static BEFORE_LESSON: RefCell<Option<Spoken>> = const { RefCell::new(None) };
}

/// Whether there may be something to [`load`].
pub fn wants_translation() -> bool {
    wanted().first().is_some_and(|first| primary(first) != ENGLISH)
}

/// Reads the wanted language before anything is said. Where that fails, English is spoken.
pub async fn load() {
    if let Some(spoken) = first_of(&wanted()).await {
        speak(spoken);
    }
}

/// Speaks the language of a lesson until it is left, if the site has that language.
pub async fn follow_lesson(tag: String) {
    let address = super::route::hash();
    let Some(spoken) = first_of(&[tag]).await.filter(|_| address == super::route::hash()) else { return };
    let (before, was_spoken) = (SPOKEN.with_borrow(Clone::clone), language());
    speak(spoken);
    if language() != was_spoken {
        BEFORE_LESSON.set(BEFORE_LESSON.take().or(Some(before)));
        let _ = web_sys::window()
            .zip(web_sys::Event::new(CHANGED).ok())
            .map(|(window, event)| window.dispatch_event(&event));
    }
}

pub fn leave_lesson() {
    BEFORE_LESSON.take().into_iter().for_each(speak);
}

fn speak(spoken: Spoken) {
    spoken.translation.speak();
    SPOKEN.set(spoken);
    let root = web_sys::window().and_then(|window| window.document()?.document_element());
    let _ = root.map(|root| root.set_attribute("lang", language()));
}

/// The site's languages: the tag of each, and what it calls itself.
pub async fn listed() -> Vec<(String, String)> {
    let index = site::read(&format!("{FOLDER}/index.json")).await.unwrap_or_default();
    let entry = |entry: &Value| {
        let tag = entry["name"].as_str().or(entry.as_str())?;
        let title =
            entry["title"].as_str().unwrap_or(if tag == ENGLISH { text!("language.english") } else { tag });
        Some((tag.to_string(), title.to_string()))
    };
    parse_tree(&index).unwrap_or_default().as_array().into_iter().flatten().filter_map(entry).collect()
}

/// The first of some languages that the site has. `de` stands in for `de-CH`.
async fn first_of(wanted: &[String]) -> Option<Spoken> {
    let listed = listed().await;
    let find = |tag: &str| {
        listed
            .iter()
            .map(|(name, _)| name.as_str())
            .chain([ENGLISH])
            .find(|name| name.eq_ignore_ascii_case(tag))
    };
    let tag = wanted.iter().find_map(|tag| find(tag).or_else(|| find(primary(tag))))?;
    if tag == ENGLISH {
        return Some(Spoken::default());
    }
    if let Some(read) = READ.with_borrow(|read| read.iter().find(|(other, _)| other == tag).cloned()) {
        return Some(read.1);
    }
    let Ok(Value::Object(texts)) = parse_tree(&site::read(&format!("{FOLDER}/{tag}.json")).await.ok()?)
    else {
        return None;
    };
    let mut texts: Texts =
        texts.iter().filter_map(|(key, text)| Some((key.clone(), text.as_str()?.to_string()))).collect();
    let notation = Notation::of(tag).unwrap_or_default();
    texts.extend([
        (TAG.to_string(), tag.to_string()),
        (MARKS.to_string(), String::from_iter([notation.decimal, notation.thousands])),
    ]);
    let translation = Translation::new(texts.iter().map(|(key, text)| (key.as_str(), text.as_str())));
    let spoken = Spoken { translation, texts: Some(Rc::new(texts)), localise: Some(localise) };
    READ.with_borrow_mut(|read| read.push((tag.to_string(), spoken.clone())));
    Some(spoken)
}

/// A file of the site in the language that is spoken.
pub fn in_language(path: &str, text: String) -> String {
    match SPOKEN.with_borrow(|spoken| spoken.localise) {
        Some(localise) => localise(path, text),
        None => text,
    }
}

/// Loads the page again, in another language. Where the browser keeps nothing, the address says which.
pub fn choose(tag: &str) {
    let is_kept = theme::storage().is_some_and(|storage| storage.set_item(CHOSEN, tag).is_ok());
    let Some(location) = web_sys::window().map(|window| window.location()) else { return };
    let _ = match in_address() {
        Some(named) if named == tag => location.reload(),
        None if is_kept => location.reload(),
        _ => location.set_search(&format!("{PARAMETER}{tag}")),
    };
}

/// The mark that begins decimals in the browser's language: a point or a comma.
pub fn decimal_mark() -> char {
    let half = JsValue::from(0.5).unchecked_into::<js_sys::Object>().to_locale_string();
    if String::from(half).contains(',') { ',' } else { '.' }
}

/// What a worker has to be told to speak the same language.
pub fn translation() -> Option<Texts> {
    SPOKEN.with_borrow(|spoken| spoken.texts.as_deref().cloned())
}

fn primary(tag: &str) -> &str {
    tag.split('-').next().unwrap_or(tag)
}

fn in_address() -> Option<String> {
    let search = web_sys::window()?.location().search().ok()?;
    search.split(['?', '&']).find_map(|pair| pair.strip_prefix(PARAMETER)).map(str::to_string)
}

/// The most wanted first.
fn wanted() -> Vec<String> {
    let chosen = theme::storage().and_then(|storage| storage.get_item(CHOSEN).ok()?);
    let of_browser = web_sys::window().map(|window| window.navigator().languages()).unwrap_or_default();
    in_address()
        .into_iter()
        .chain(chosen)
        .chain(of_browser.iter().filter_map(|tag| tag.as_string()))
        .collect()
}
