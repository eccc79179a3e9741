//! Read access to a site's files, in any of its languages.

use crate::manual;
use crate::page::{ENGLISH, Page, Subject};
use faultline_learn::lesson::Lesson;
use faultline_learn::listing::Entry;
use faultline_learn::translation::{self, FOLDER, lesson_file, localise};
use faultline_scenario::document::parse_tree;
use faultline_texts::{Translation, text};
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::sync::Mutex;

/// The most entries of one index file that get a page.
const ENTRIES_MAX: usize = 2_000;

/// Parsed translations by the stamp of their tag and file. A translation is never freed, so each is parsed only once.
static TRANSLATIONS: Mutex<BTreeMap<u32, Translation>> = Mutex::new(BTreeMap::new());

/// A built site, for which plain pages are generated.
pub struct Site<'a> {
    read: &'a dyn Fn(&str) -> Option<Vec<u8>>,
    /// The public address, ending in a slash.
    address: Option<String>,
}

/// Whether `name` is safe as one segment of a path and of a URL.
pub(crate) fn is_file_name(name: &str) -> bool {
    let is_allowed = |sign: char| sign.is_ascii_alphanumeric() || "-_.".contains(sign);
    (1..=120).contains(&name.len()) && !name.starts_with('.') && name.chars().all(is_allowed)
}

impl<'a> Site<'a> {
    /// `read` returns a file of the site by its name in a URL.
    pub fn new(read: &'a dyn Fn(&str) -> Option<Vec<u8>>) -> Site<'a> {
        Site { read, address: None }
    }

    /// Sets the public address, which adds canonical links and a sitemap.
    ///
    /// # Errors
    /// If `address` is not the `http` or `https` URL of a folder.
    pub fn at(self, address: &str) -> Result<Site<'a>, String> {
        let rest = address.strip_prefix("https://").or(address.strip_prefix("http://")).unwrap_or_default();
        let is_foreign = |sign: char| sign.is_whitespace() || "?#\"<>".contains(sign);
        if rest.is_empty() || rest.starts_with('/') || rest.contains(is_foreign) || rest.len() > 500 {
            return Err(format!(
                "`{address}` is not the address of a site; write it like https://example.org/faultline/"
            ));
        }
        let folder = address.trim_end_matches("index.html").trim_end_matches('/');
        Ok(Site { address: Some(format!("{folder}/")), ..self })
    }

    pub(crate) fn address(&self) -> Option<&str> {
        self.address.as_deref()
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        (self.read)(name).is_some()
    }

    /// Returns a text file. Data files come in the current language.
    pub(crate) fn text(&self, name: &str) -> Result<String, String> {
        let bytes = (self.read)(name).ok_or_else(|| format!("{name} is missing"))?;
        match faultline_file_kind::decode(&bytes) {
            (text, None) => Ok(localise(name, text)),
            (_, Some(line)) => Err(format!("line {line} of {name} is not UTF-8; save the file as UTF-8")),
        }
    }

    /// Returns the entries of `static/FOLDER/index.json` that have a usable name.
    pub(crate) fn index(&self, folder: &str) -> Vec<Entry> {
        let text = self.text(&format!("static/{folder}/index.json")).unwrap_or_default();
        let Ok(Value::Array(entries)) = parse_tree(&text) else { return Vec::new() };
        let entry = |value: Value| {
            let mut fields = match value {
                Value::String(name) => Map::from_iter([("name".to_string(), name.into())]),
                Value::Object(fields) => fields,
                _ => return None,
            };
            // Some indexes have both `file` and `name`, and others only a name.
            if fields.contains_key("file") {
                fields.remove("name");
            }
            for text in ["title", "about"] {
                fields.entry(text).or_insert_with(|| "".into());
            }
            serde_json::from_value(fields.into()).ok().filter(|entry: &Entry| is_file_name(entry.name()))
        };
        entries.into_iter().filter_map(entry).take(ENTRIES_MAX).collect()
    }

    /// Reads a lesson or a walkthrough, in the current language if it is translated.
    pub(crate) fn lesson(&self, folder: &str, name: &str) -> Result<Lesson, String> {
        let file = format!("static/{folder}/{name}.md");
        let original = self.text(&file)?;
        let translated = lesson_file(name, &original).filter(|_| folder == "lessons");
        let text = translated.as_ref().map_or(Ok(original), |file| self.text(file))?;
        Lesson::parse(&text).map_err(|mistakes| {
            let first = mistakes.first().map(ToString::to_string).unwrap_or_default();
            format!("{}: {first}", translated.unwrap_or(file))
        })
    }

    pub(crate) fn is_translated_by_model(&self, lesson: &str) -> bool {
        let file = self
            .text(&format!("static/lessons/{lesson}.md"))
            .ok()
            .and_then(|text| lesson_file(lesson, &text));
        file.and_then(|file| self.text(&file).ok()).is_some_and(|text| translation::is_by_model(&text))
    }

    /// Returns the language of a page's labels. An original lesson can name its own, as it does for the live page.
    pub(crate) fn language_of(&self, page: &Page) -> String {
        let own = match &page.subject {
            Subject::Lesson(name) if page.is_original() => {
                self.lesson("lessons", name).ok().and_then(|lesson| lesson.language)
            }
            _ => None,
        };
        let listed = |tag: String| {
            let names: Vec<String> =
                self.index("texts").into_iter().map(|entry| entry.name().to_string()).collect();
            [tag.as_str(), tag.split('-').next()?]
                .into_iter()
                .find(|tag| names.iter().any(|name| name == tag))
                .map(str::to_string)
        };
        own.and_then(listed).unwrap_or_else(|| page.language.clone())
    }

    /// Calls `act` with all texts in the language `tag`.
    pub(crate) fn in_language<T>(&self, tag: &str, act: impl FnOnce() -> T) -> T {
        let file = self.text(&format!("{FOLDER}/{tag}.json")).ok().filter(|_| tag != ENGLISH);
        if let Some(file) = file {
            let mut known = TRANSLATIONS.lock().expect("parsing a translation does not panic");
            let parse = || {
                let texts = translation::texts_of(tag, &file).unwrap_or_default();
                Translation::new(texts.iter().map(|(key, text)| (key.as_str(), text.as_str())))
            };
            known.entry(faultline_texts::stamp(&format!("{tag} {file}"))).or_insert_with(parse).speak();
        }
        let result = act();
        Translation::default().speak();
        result
    }

    /// Lists all pages, the originals first. A site of a release without plain pages has none.
    pub(crate) fn pages(&self) -> Vec<Page> {
        if !self.text("index.html").is_ok_and(|html| crate::layout::is_template(&html)) {
            return Vec::new();
        }
        let names = |folder: &str| self.index(folder).into_iter().map(|entry| entry.name().to_string());
        let others = names("texts").filter(|tag| tag != ENGLISH);
        let mut pages = Vec::new();
        for language in [ENGLISH.to_string()].into_iter().chain(others) {
            let is_english = language == ENGLISH;
            let is_translated = |name: &String| {
                self.text(&format!("static/lessons/{name}.md"))
                    .is_ok_and(|text| lesson_file(name, &text).is_some())
            };
            let lessons = names("lessons").filter(|name| !["index", "glossary"].contains(&name.as_str()));
            let lessons: Vec<String> = self.in_language(&language, || {
                lessons.filter(|name| is_english || is_translated(name)).collect()
            });
            let mut subjects = vec![Subject::Front, Subject::Lessons, Subject::Glossary];
            subjects.extend(lessons.into_iter().map(Subject::Lesson));
            subjects.extend(names("plans").map(Subject::Plan));
            if is_english {
                subjects.extend(names("walkthroughs").map(Subject::Walkthrough));
                subjects.extend(manual::names().map(Subject::Manual));
            }
            let has_own_preview =
                self.in_language(&language, || crate::raster::can_draw(text!("learn.title")));
            let page = |subject: Subject| Page { language: language.clone(), subject, has_own_preview };
            pages.extend(subjects.into_iter().map(page));
        }
        pages
    }
}
