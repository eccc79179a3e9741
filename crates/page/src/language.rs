//! Chooses the UI language: the open lesson's, else the URL's (`?lang=de`), else the saved choice, else the
//! first browser language that the site has.
//!
//! English is compiled in. Every other language is a file on the site, loaded on first use.

use crate::site;
use faultline_learn::translation::{FOLDER, localise, texts_of};
use faultline_scenario::document::parse_tree;
use faultline_texts::{Translation, language, text};
use serde_json::Value;
use std::cell::RefCell;
use std::rc::Rc;
use wasm_bindgen::{JsCast, JsValue};
use yew::{Html, html};

/// The tag of the built-in language.
const ENGLISH: &str = "en";
/// Storage key of the user's chosen language.
const CHOSEN: &str = "faultline-language";
const PARAMETER: &str = "lang=";
/// Name of the window event that triggers a re-render after a language change.
pub const CHANGED: &str = "faultline-language";

/// A translation, as pairs of text key and text.
type Texts = Vec<(String, String)>;

/// A loaded language. The default is English.
#[derive(Clone, Default)]
struct LoadedLanguage {
    translation: Translation,
    texts: Option<Rc<Texts>>,
    /// The function that translates data files. It is a pointer so that its code is loaded only with a
    /// translation.
    localise: Option<fn(&str, String) -> String>,
}

thread_local! {
    static SPOKEN: RefCell<LoadedLanguage> = RefCell::default();
    static READ: RefCell<Vec<(String, LoadedLanguage)>> = const { RefCell::new(Vec::new()) };
    /// The language to restore when the lesson is left.
    static BEFORE_LESSON: RefCell<Option<LoadedLanguage>> = const { RefCell::new(None) };
}

/// Returns whether the preferred language is not English, so that [`load`] is needed.
pub fn wants_translation() -> bool {
    wanted().first().is_some_and(|first| primary(first) != ENGLISH)
}

/// Renders a note that the content is not translated. Empty if the page is in English anyway.
pub fn english_note() -> Html {
    html! {
        if language() != ENGLISH { <p class="in-english" lang={language()}>{ text!("language.in-english") }</p> }
    }
}

/// Renders an untranslated message, with a label that says so.
pub fn quoted_english(message: Html) -> Html {
    html! { <>{ text!("language.quoted") }{ " " }<span lang="en">{ message }</span></> }
}

/// Loads the preferred language before the first render. Falls back to English on failure.
pub async fn load() {
    if let Some(spoken) = first_of(&wanted()).await {
        speak(spoken);
    }
}

/// Switches to a lesson's language until the lesson is left, if the site has that language.
pub async fn follow_lesson(tag: String) {
    let address = crate::route::hash();
    let Some(spoken) = first_of(&[tag]).await.filter(|_| address == crate::route::hash()) else { return };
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

fn speak(spoken: LoadedLanguage) {
    spoken.translation.speak();
    SPOKEN.set(spoken);
    let root = web_sys::window().and_then(|window| window.document()?.document_element());
    let _ = root.map(|root| root.set_attribute("lang", language()));
    translate_update_notices();
}

/// Translates the notices in `index.html`, which scripts show when the host has newer files.
fn translate_update_notices() {
    let Some(document) = web_sys::window().and_then(|window| window.document()) else { return };
    for (selector, words) in [
        ("#update>p", text!("update.new-version")),
        ("#update-reload", text!("update.reload")),
        ("#update-later", text!("update.later")),
        ("#changed>p:first-of-type", text!("update.lesson-changed")),
        ("#changed>p:last-of-type", text!("update.scenario-changed")),
        ("#changed>button:first-of-type", text!("update.load")),
        ("#changed>button:last-of-type", text!("update.later")),
    ] {
        if let Ok(Some(element)) = document.query_selector(selector) {
            element.set_text_content(Some(words));
        }
    }
}

/// Loads the site's languages, as pairs of tag and native name.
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

/// Loads the first of the `wanted` languages that the site has. `de` matches `de-CH`.
async fn first_of(wanted: &[String]) -> Option<LoadedLanguage> {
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
        return Some(LoadedLanguage::default());
    }
    if let Some(read) = READ.with_borrow(|read| read.iter().find(|(other, _)| other == tag).cloned()) {
        return Some(read.1);
    }
    let texts = texts_of(tag, &site::read(&format!("{FOLDER}/{tag}.json")).await.ok()?)?;
    let translation = Translation::new(texts.iter().map(|(key, text)| (key.as_str(), text.as_str())));
    let spoken = LoadedLanguage { translation, texts: Some(Rc::new(texts)), localise: Some(localise) };
    READ.with_borrow_mut(|read| read.push((tag.to_string(), spoken.clone())));
    Some(spoken)
}

/// Translates the text of a site file into the current language.
pub fn in_language(path: &str, text: String) -> String {
    match SPOKEN.with_borrow(|spoken| spoken.localise) {
        Some(localise) => localise(path, text),
        None => text,
    }
}

/// Reloads the page in another language. Without storage, the choice goes into the URL.
pub fn choose(tag: &str) {
    let is_kept = crate::storage::local().is_some_and(|storage| storage.set_item(CHOSEN, tag).is_ok());
    let Some(location) = web_sys::window().map(|window| window.location()) else { return };
    let _ = match in_address() {
        Some(named) if named == tag => location.reload(),
        None if is_kept => location.reload(),
        _ => location.set_search(&format!("{PARAMETER}{tag}")),
    };
}

/// Returns the full URL of the route `hash` for other people, which opens in the current language.
pub fn link_to(hash: &str) -> String {
    let address = crate::route::address();
    let page = address.split('#').next().unwrap_or_default();
    if language() == ENGLISH {
        return format!("{page}{hash}");
    }
    let (path, search) = page.split_once('?').unwrap_or((page, ""));
    let own = format!("{PARAMETER}{}", language());
    let others = search.split('&').filter(|pair| !pair.is_empty() && !pair.starts_with(PARAMETER));
    format!("{path}?{}{hash}", Vec::from_iter(others.chain([own.as_str()])).join("&"))
}

/// Returns the query string that opens a page in the current language. It is empty for English.
pub fn search() -> String {
    if language() == ENGLISH { String::new() } else { format!("?{PARAMETER}{}", language()) }
}

/// Returns the decimal separator of the browser's locale: a point or a comma.
pub fn decimal_mark() -> char {
    let half = JsValue::from(0.5).unchecked_into::<js_sys::Object>().to_locale_string();
    if String::from(half).contains(',') { ',' } else { '.' }
}

/// Returns the current translation, to send to a worker. `None` for English.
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

/// Returns the user's language tags, most preferred first.
fn wanted() -> Vec<String> {
    let chosen = crate::storage::local().and_then(|storage| storage.get_item(CHOSEN).ok()?);
    let of_browser = web_sys::window().map(|window| window.navigator().languages()).unwrap_or_default();
    in_address()
        .into_iter()
        .chain(chosen)
        .chain(of_browser.iter().filter_map(|tag| tag.as_string()))
        .collect()
}
