//! Finds a site's translatable texts, and applies translations to its data files. `docs/authoring/translating.md` has
//! the format.

use crate::lab;
use crate::lesson::Lesson;
use crate::notation::Notation;
use faultline_scenario::document::parse_tree;
use faultline_texts::{MARKS, TAG, content, stamp};
use serde_json::Value;
use std::collections::BTreeSet;

/// The folder that holds a site's translations.
pub const FOLDER: &str = "static/texts";
/// The name of the group of translations for the user interface: the texts in `en.json`, which have their own
/// keys.
pub const INTERFACE: &str = "interface";
pub const SETTINGS: &str = "settings";
pub const SCENARIOS: &str = "scenarios";
/// The area of [`faultline_texts::name`].
const NAMES: &str = "names";
const GLOSSARY: &str = "glossary";
const FIRST_MINUTE: &str = "first-minute";
const OF_SETTINGS: &str = "static/switches.json";
const TOPICS: &str = "topics";
const OF_TOPICS: &str = "static/topics.json";
const OF_GLOSSARY: &str = "static/glossary.json";
const OF_FIRST_MINUTE: &str = "static/scenarios/first-minute.json";

/// For each translatable data file: its path prefix, its translation area, and its human-readable fields.
/// Names of designs and parts are excluded, because expressions and submissions refer to them. They are translated
/// where they are shown.
const FILES: [(&str, &str, &[&str]); 11] = [
    (OF_SETTINGS, SETTINGS, &["label", "help", "part"]),
    (OF_GLOSSARY, GLOSSARY, &["term", "means"]),
    ("static/first-minute.json", FIRST_MINUTE, &["say", "press", "meanwhile", "note"]),
    ("static/scenarios/", SCENARIOS, &["title", "question", "try", "group", "level"]),
    ("static/outages.json", SCENARIOS, &["title", "story", "left_out", "task", "fix"]),
    ("static/lessons/index.json", "lessons", &["title", "about", "topic", "chapter"]),
    ("static/labs/index.json", lab::AREA, &["title", "about"]),
    (
        "static/campaign/",
        "campaign",
        &["title", "about", "chapter", "brief", "label", "missed", "hints", "idea", "trade_off"],
    ),
    ("static/plans/", "plans", &["title", "about", "heading"]),
    (OF_TOPICS, TOPICS, &["title", "about"]),
    ("static/anomalies.json", "anomalies", &["title", "about"]),
];

/// An English source text to translate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Source {
    pub area: &'static str,
    /// The text's key in a translation file, ending in a hash of the English text.
    pub key: String,
    pub english: String,
}

impl Source {
    fn new(area: &'static str, key: &str, english: &str) -> Source {
        Source { area, key: format!("{key}#{:08x}", stamp(english)), english: english.to_string() }
    }

    /// Creates the source entry for a whole lesson. Its translation is the path of a file under [`FOLDER`].
    pub fn of_lesson(name: &str, english: &str) -> Source {
        Source::new("lesson files", &lesson_key(name), english)
    }

    /// Returns the lesson's name if this entry stands for a whole lesson.
    pub fn lesson(&self) -> Option<&str> {
        self.key.split('#').next()?.strip_prefix("lesson-file.")
    }
}

/// Parses the translation file for the language `tag` into pairs of key and text, including the tag itself
/// and the number separators. Returns `None` if the file is not a JSON object.
pub fn texts_of(tag: &str, file: &str) -> Option<Vec<(String, String)>> {
    let (tree, notation) = (parse_tree(file).ok()?, Notation::of(tag).unwrap_or_default());
    let texts =
        tree.as_object()?.iter().filter_map(|(key, text)| Some((key.clone(), text.as_str()?.to_string())));
    let marks = String::from_iter([notation.decimal, notation.thousands]);
    Some(texts.chain([(TAG.to_string(), tag.to_string()), (MARKS.to_string(), marks)]).collect())
}

fn lesson_key(name: &str) -> String {
    format!("lesson-file.{name}")
}

/// Returns the path of a lesson's translation into the current language, if one exists for this exact English
/// text.
pub fn lesson_file(name: &str, english: &str) -> Option<String> {
    let file = content(&lesson_key(name), english);
    (file != english).then(|| format!("{FOLDER}/{file}"))
}

/// Returns whether a translated lesson says that a language model has made it, by a comment in its front matter.
pub fn is_by_model(lesson: &str) -> bool {
    crate::front_matter::split(lesson)
        .is_some_and(|(front, ..)| front.lines().any(|line| line.trim() == "# model-translated"))
}

/// Calls `visit` with each translatable text of a data file, and the group of translations that it belongs
/// to.
fn each_text(path: &str, file: &mut Value, visit: &mut dyn FnMut(&'static str, &mut String)) {
    fn below(value: &mut Value, fields: &[&str], is_read: bool, visit: &mut dyn FnMut(&mut String)) {
        match value {
            Value::String(text) if is_read && !text.trim().is_empty() => visit(text),
            Value::Array(items) => items.iter_mut().for_each(|item| below(item, fields, is_read, visit)),
            // These hold settings and steps, whatever their fields are called.
            Value::Object(all) => all
                .iter_mut()
                .filter(|(field, _)| {
                    !["clusters", "script", "draft", "value", "set", "mistakes"].contains(&field.as_str())
                })
                .for_each(|(field, value)| {
                    below(value, fields, is_read || fields.contains(&field.as_str()), visit)
                }),
            _ => {}
        }
    }
    for (_, area, fields) in FILES.iter().filter(|(begin, ..)| path.starts_with(begin)) {
        below(file, fields, false, &mut |text| visit(area, text));
    }
    if path == OF_FIRST_MINUTE
        && let Some(designs) = file.get_mut("clusters")
    {
        below(designs, &["name"], false, &mut |text| visit(FIRST_MINUTE, text));
    }
}

/// Translates a site file into the current language. Files that are not translatable or not valid JSON are
/// returned unchanged.
pub fn localise(path: &str, text: String) -> String {
    let is_data = FILES.iter().any(|(begin, ..)| path.starts_with(begin));
    let Some(english) = is_data.then(|| parse_tree(&text).ok()).flatten() else { return text };
    let mut file = english.clone();
    each_text(path, &mut file, &mut |area, text| *text = content(area, text).to_string());
    if file == english {
        return text;
    }
    if let (Value::Array(entries), Value::Array(before), true) = (&mut file, &english, path == OF_GLOSSARY) {
        // Lessons and the page ask for an entry by its English term.
        for (entry, before) in
            entries.iter_mut().zip(before).filter(|(entry, before)| entry["term"] != before["term"])
        {
            let also = before["also"].as_array().into_iter().flatten();
            entry["also"] = [&before["term"]].into_iter().chain(also).cloned().collect();
        }
        entries.sort_by_key(|entry| entry["term"].as_str().map(str::to_ascii_lowercase));
    }
    if let (Value::Array(topics), Value::Array(before), true) = (&mut file, &english, path == OF_TOPICS) {
        for (topic, before) in topics.iter_mut().zip(before).filter(|(topic, _)| topic.is_object()) {
            // The English terms stay, because lectures in any language use them.
            let terms = search_terms(before);
            let translated = content(TOPICS, &terms).split([',', '，', '、']).map(str::trim);
            let all: BTreeSet<&str> = terms.split(", ").chain(translated).collect();
            topic["also"] = all.into_iter().filter(|term| !term.is_empty()).collect();
        }
    }
    file.to_string()
}

/// Returns a topic's title and synonyms as one text, so that each language can have its own number of synonyms.
fn search_terms(topic: &Value) -> String {
    let terms = [&topic["title"]].into_iter().chain(topic["also"].as_array().into_iter().flatten());
    terms.filter_map(Value::as_str).collect::<Vec<&str>>().join(", ")
}

/// Collects the names of designs, parts, nodes and regions in `value`, which is the value of `field`.
fn collect_names(field: &str, value: &Value, all: &mut Vec<Source>) {
    match value {
        Value::String(name) if field == "name" && !name.trim().is_empty() => {
            all.push(Source::new(NAMES, NAMES, name));
        }
        Value::Array(items) => items.iter().for_each(|item| collect_names("", item, all)),
        Value::Object(fields) => {
            for (inner, value) in fields {
                collect_names(if field == "names" { "name" } else { inner.as_str() }, value, all);
            }
        }
        _ => {}
    }
}

/// Collects the names that a lesson's figures introduce.
fn collect_names_of_figures(lesson: &Lesson, all: &mut Vec<Source>) {
    for live in lesson.figures() {
        if let Some(design) = &live.figure.design {
            collect_names("design", design, all);
        }
        for (_, value) in live.figure.changes.iter().filter(|(path, _)| path.ends_with(".name")) {
            collect_names("name", value, all);
        }
    }
}

/// Returns every translatable text of a site, without duplicates. `read` returns a site file's content by
/// path.
pub fn sources(read: &dyn Fn(&str) -> Option<String>) -> Vec<Source> {
    let tree = |path: &str| read(path).and_then(|text| parse_tree(&text).ok()).unwrap_or_default();
    let listed = |folder: &str| -> Vec<String> {
        let index = tree(&format!("static/{folder}/index.json"));
        index
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|entry| Some(entry["file"].as_str()?.to_string()))
            .collect()
    };
    let files = ["en.json", "en.simulator.json"].map(|file| tree(&format!("{FOLDER}/{file}")));
    let interface = files.iter().filter_map(|file| file.as_object()).flatten();
    let mut all: Vec<Source> =
        interface.filter_map(|(key, text)| Some(Source::new(INTERFACE, key, text.as_str()?))).collect();
    let in_folders = ["scenarios", "plans", "campaign"].into_iter().flat_map(|folder| {
        let files = ["index.json".to_string()].into_iter().chain(listed(folder));
        files.map(move |file| format!("static/{folder}/{file}"))
    });
    for path in
        FILES.iter().map(|(path, ..)| path.to_string()).filter(|path| !path.ends_with('/')).chain(in_folders)
    {
        each_text(&path, &mut tree(&path), &mut |area, text| all.push(Source::new(area, area, text)));
    }
    for topic in tree(OF_TOPICS).as_array().into_iter().flatten() {
        all.push(Source::new(TOPICS, TOPICS, &search_terms(topic)));
    }
    // A unit stays English in its file, since typed numbers are read by it. It is translated where it is shown.
    let switches = tree(OF_SETTINGS);
    let units = switches.as_array().into_iter().flatten().filter_map(|switch| switch["unit"].as_str());
    all.extend(units.map(|unit| Source::new(SETTINGS, SETTINGS, unit)));
    for file in listed("scenarios") {
        collect_names("clusters", &tree(&format!("static/scenarios/{file}"))["clusters"], &mut all);
    }
    for level in listed("campaign").iter().map(|file| tree(&format!("static/campaign/{file}"))) {
        ["design", "begins", "solutions"]
            .into_iter()
            .for_each(|field| collect_names(field, &level[field], &mut all));
    }
    for file in listed("lessons") {
        let Some(text) = read(&format!("static/lessons/{file}")) else { continue };
        let lesson = Lesson::parse(&text).ok();
        let language = lesson.as_ref().and_then(|lesson| lesson.language.as_deref());
        if language.is_none_or(|tag| tag.starts_with("en")) {
            all.push(Source::of_lesson(file.trim_end_matches(".md"), &text));
            if let Some(lesson) = &lesson {
                collect_names_of_figures(lesson, &mut all);
            }
        }
    }
    let labs = listed("labs").into_iter().filter_map(|file| read(&format!("{}/{file}", lab::FOLDER)));
    let texts = labs.flat_map(|file| lab::texts_of(&file)).chain(read(lab::REFERENCE));
    all.extend(texts.map(|text| Source::new(lab::AREA, lab::AREA, text.trim())));
    let mut seen = BTreeSet::new();
    all.retain(|source| seen.insert(source.key.clone()));
    all
}

/// Checks a translation's placeholders against the English text, and returns the problem, if any. A
/// translation may omit a placeholder that selects a word form, but not one that inserts a value.
pub fn problem(english: &str, translated: &str) -> Option<String> {
    fn places(text: &str) -> impl Iterator<Item = (&str, bool)> + Clone {
        let places = text.split('{').skip(1).filter_map(|rest| Some(rest.split_once('}')?.0));
        places.map(|place| place.split_once(':').map_or((place, false), |(name, _)| (name, true)))
    }
    if let Some((name, _)) =
        places(translated).find(|(name, _)| places(english).all(|(known, _)| known != *name))
    {
        return Some(format!("it has {{{name}}}, and the English text has no such place"));
    }
    let lacks = |place: &(&str, bool)| !place.1 && places(translated).all(|other| other != *place);
    places(english).find(lacks).map(|(name, _)| format!("it lacks {{{name}}}"))
}

/// Checks a translated lesson, and returns the problem, if any. The graded content must match, because all
/// submissions are graded against the English lesson.
pub fn problem_of_lesson(english: &str, translated: &str, language: &str) -> Option<String> {
    let translated = match Lesson::parse(translated) {
        Ok(lesson) => lesson,
        Err(mistakes) => return mistakes.first().map(ToString::to_string),
    };
    if translated.language.as_deref() != Some(language) {
        return Some(format!("its front matter needs the line language = \"{language}\""));
    }
    let is_other = Lesson::parse(english).is_ok_and(|english| english.asks != translated.asks);
    is_other.then(|| {
        "it has other runs, tasks or predictions than the English lesson; translate only the words"
            .to_string()
    })
}
