//! The versions that a merge could not use. The user can read them, use them instead, or delete them.

use crate::keys::{self, kind_of};
use crate::merge::text_of;
use crate::store::{Backend, Merged, Store, text_of_entry, value_of};
use faultline_engine::random::bytes_hash;
use faultline_scenario::document::parse_tree;
use faultline_texts::text;
use serde_json::{Value, json};

/// What another tab or a progress file had in a place where this browser now has something else.
#[derive(Clone, Debug, PartialEq)]
pub struct OtherVersion {
    /// The key of the entry, and the path of the place within it.
    pub key: String,
    pub(crate) path: Vec<String>,
    pub(crate) value: Value,
}

impl OtherVersion {
    /// Returns the text, if this is a version of an answer or a program.
    pub fn text(&self) -> Option<&str> {
        text_of(&self.value)
    }

    /// Says what this is a version of.
    pub fn title(&self) -> String {
        let after = |prefix: &str| self.key.strip_prefix(prefix);
        if let Some(name) = after(keys::LESSON) {
            text!("progress.other.answer", name)
        } else if after(keys::FIGURE_PROGRAM).is_some() {
            text!("progress.other.figure").to_string()
        } else if let Some(name) = after(keys::LAB) {
            text!("progress.other.program", name)
        } else if let Some(name) = after(keys::PLAN) {
            text!("progress.other.plan", name)
        } else if let Some(name) = after(keys::INTERVIEW) {
            text!("progress.other.interview", name)
        } else if let Some(name) = [keys::CHALLENGE_BOARD, keys::LEVEL_BOARD, keys::LEVEL_WIN, keys::OUTAGE]
            .into_iter()
            .find_map(after)
        {
            text!("progress.other.design", name)
        } else {
            let name =
                [&self.value["plan"]["title"], &self.value["title"]].into_iter().find_map(Value::as_str);
            text!("progress.other.draft", name = name.unwrap_or_default())
        }
    }

    /// Returns the key and text under which this is stored. A version of the board becomes one of *My designs*, the oldest.
    pub(crate) fn entry(&self) -> (String, String) {
        let (prefix, text) = if self.key == keys::BOARD {
            (keys::DESIGN, self.value.to_string())
        } else {
            (
                keys::OTHER_VERSION,
                json!({ "key": self.key, "path": self.path, "value": self.value }).to_string(),
            )
        };
        (format!("{prefix}0{:016x}", bytes_hash(text.as_bytes())), text)
    }

    fn parse(text: &str) -> Option<OtherVersion> {
        let tree = parse_tree(text).ok()?;
        let path = tree["path"]
            .as_array()?
            .iter()
            .map(|name| Some(name.as_str()?.to_string()))
            .collect::<Option<_>>()?;
        let key = tree["key"].as_str().filter(|key| kind_of(key).is_some())?.to_string();
        Some(OtherVersion { key, path, value: tree.get("value")?.clone() })
    }
}

impl<B: Backend> Store<B> {
    /// Returns the other versions, each with its own key.
    pub fn other_versions(&self) -> Vec<(String, OtherVersion)> {
        let read = |key: String| Some((key.clone(), OtherVersion::parse(&self.get(&key)?)?));
        self.keys(keys::OTHER_VERSION).into_iter().filter_map(read).collect()
    }

    /// Returns whether a version can be used instead of the current one. An answer that was submitted is final.
    pub fn can_use(&self, other: &OtherVersion) -> bool {
        self.exchanged(other).is_some()
    }

    /// Uses the other version that is stored under `key`, and keeps the current one in its place. Returns `false` if
    /// that is not possible, or the storage refuses.
    pub fn use_version(&mut self, key: &str) -> bool {
        let Some(other) = self.get(key).and_then(|text| OtherVersion::parse(&text)) else { return false };
        let is_written = self.exchanged(&other).is_some_and(|merged| self.write(&other.key, &merged));
        if is_written {
            self.remove(key);
        }
        is_written
    }

    fn exchanged(&self, other: &OtherVersion) -> Option<Merged> {
        let mut entry = self.get(&other.key).and_then(|text| value_of(&other.key, &text)).unwrap_or_default();
        if kind_of(&other.key)?.rule.is_final(&other.path, &entry) {
            return None;
        }
        let mut place = &mut entry;
        for name in &other.path {
            place = (place.is_object() || place.is_null()).then(|| &mut place[name])?;
        }
        let value = std::mem::replace(place, other.value.clone());
        let current =
            (!value.is_null() && value != other.value).then(|| OtherVersion { value, ..other.clone() });
        Some(Merged { text: text_of_entry(&entry), others: current.into_iter().collect() })
    }
}
