//! The summary of a scenario file for the gallery.
//!
//! It is parsed with the browser's `JSON.parse`, since the page only displays it and the worker validates it.

use js_sys::{Array, JSON, Object, Reflect};
use wasm_bindgen::{JsCast, JsValue};

#[derive(Clone, PartialEq, Debug)]
pub struct Card {
    /// The scenario's file name, without the extension.
    pub name: String,
    /// The scenario's group heading from the index, or empty.
    pub group: String,
    /// The scenario's difficulty from the index, or empty.
    pub level: String,
    pub title: String,
    pub question: String,
    pub things_to_try: Vec<String>,
    /// Names of the scenario's scheduled faults, in order.
    pub faults: Vec<String>,
    pub duration_ms: f64,
    /// The kind of each cluster, in order.
    pub kinds: Vec<String>,
    /// Whether any cluster has a counting service in front of it.
    pub counts_views: bool,
    /// The first cluster's parts and wires, if it is a drawn design.
    pub drawn: Option<Drawn>,
}

/// The parts and wires of a drawn design, as needed for a thumbnail.
#[derive(Clone, PartialEq, Debug)]
pub struct Drawn {
    pub parts: Vec<DrawnPart>,
    /// The wires, as indexes of the calling part and the called part.
    pub wires: Vec<(usize, usize)>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct DrawnPart {
    pub kind: String,
    /// Whether the part has replicas or several identical nodes.
    pub has_copies: bool,
}

impl Drawn {
    fn parse(design: &JsValue) -> Option<Drawn> {
        let parts = get(design, "parts");
        let keys: Vec<String> =
            Object::keys(parts.dyn_ref::<Object>()?).iter().filter_map(|key| key.as_string()).collect();
        let part = |key: &String| {
            let part = get(&parts, key);
            let kind = only_key(&part)?;
            let section = get(&part, &kind);
            let is_many = |field: &str, more_than: f64| get(&section, field).as_f64() > Some(more_than);
            let has_copies = is_many("replicas", 0.0) || kind != "ring" && is_many("nodes", 1.0);
            Some(DrawnPart { kind, has_copies })
        };
        let wire = |wire: JsValue| {
            let ends = wire.dyn_ref::<Array>().map(|pair| (pair.get(0), pair.get(1)));
            let (from, to) = ends.unwrap_or_else(|| (get(&wire, "from"), get(&wire, "to")));
            let place = |end: JsValue| keys.iter().position(|key| Some(key) == end.as_string().as_ref());
            Some((place(from)?, place(to)?))
        };
        Some(Drawn {
            parts: keys.iter().map(part).collect::<Option<_>>()?,
            wires: list(design, "wires").iter().filter_map(wire).collect(),
        })
    }
}

impl Card {
    /// Returns whether any of the card's texts contains a lower-case word.
    pub fn has_word(&self, word: &str) -> bool {
        let texts =
            [&self.title, &self.question, &self.group, &self.level].into_iter().chain(&self.things_to_try);
        texts.chain(&self.faults).any(|text| text.to_ascii_lowercase().contains(word))
    }

    /// Parses a scenario's gallery card. Returns `None` if the text is not a JSON object.
    pub fn parse(listed: &Listed, text: &str) -> Option<Card> {
        let scenario = JSON::parse(text).ok().filter(JsValue::is_object)?;
        let title = string(&scenario, "title");
        Some(Card {
            title: if title.is_empty() { listed.name.clone() } else { title },
            name: listed.name.clone(),
            group: listed.group.clone(),
            level: listed.level.clone(),
            question: string(&scenario, "question"),
            things_to_try: list(&scenario, "try").iter().filter_map(|entry| entry.as_string()).collect(),
            faults: list(&scenario, "faults")
                .iter()
                .filter_map(|fault| only_key(&get(&fault, "do")))
                .collect(),
            duration_ms: get(&scenario, "duration_ms").as_f64().unwrap_or(0.0),
            counts_views: list(&scenario, "clusters").iter().any(|cluster| {
                let section = only_key(&cluster).map(|kind| get(&cluster, &kind));
                section.is_some_and(|section| get(&section, "service").is_object())
            }),
            drawn: Drawn::parse(&get(&list(&scenario, "clusters").get(0), "design")),
            kinds: list(&scenario, "clusters").iter().filter_map(|cluster| only_key(&cluster)).collect(),
        })
    }
}

/// A scenario's entry in `index.json`.
#[derive(Clone, Default, PartialEq, Debug)]
pub struct Listed {
    pub name: String,
    /// A copy of the scenario's title, for lists that do not fetch the files. Empty if the index has none.
    pub title: String,
    pub group: String,
    pub level: String,
}

/// Parses `index.json`, whose entries look like `{"file": "name.json", "name": "name", "group": "When
/// machines die", "level": "easy"}`. Group, level and `title` are optional.
pub fn parse_index(text: &str) -> Vec<Listed> {
    let list: Array = JSON::parse(text).ok().and_then(|value| value.dyn_into().ok()).unwrap_or_default();
    let listed = |entry: JsValue| {
        let name = string(&entry, "file").strip_suffix(".json")?.to_string();
        Some(Listed {
            name,
            title: string(&entry, "title"),
            group: string(&entry, "group"),
            level: string(&entry, "level"),
        })
    };
    list.iter().filter_map(listed).collect()
}

fn get(object: &JsValue, key: &str) -> JsValue {
    Reflect::get(object, &JsValue::from_str(key)).unwrap_or(JsValue::UNDEFINED)
}

fn string(object: &JsValue, key: &str) -> String {
    get(object, key).as_string().unwrap_or_default()
}

fn list(object: &JsValue, key: &str) -> Array {
    get(object, key).dyn_into().unwrap_or_default()
}

/// Returns an object's first key, which is its enum tag: `crash` for `{"crash": {…}}`.
fn only_key(object: &JsValue) -> Option<String> {
    Object::keys(object.dyn_ref::<Object>()?).get(0).as_string()
}
