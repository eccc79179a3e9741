//! One tab's access to the browser's storage.

use crate::OtherVersion;
use crate::keys::{self, LATEST, kind_of};
use crate::merge::Merge;
use faultline_scenario::document::parse_tree;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum size of an entry, in bytes.
const ENTRY_BYTES_MAX: usize = 512 << 10;

/// The key-value storage that all tabs share.
pub trait Backend {
    fn get(&self, key: &str) -> Option<String>;
    /// Returns `false` if the storage is blocked or full.
    fn set(&mut self, key: &str, text: &str) -> bool;
    fn remove(&mut self, key: &str);
    fn keys(&self) -> Vec<String>;
}

#[derive(Default)]
pub struct Store<B> {
    pub(crate) backend: B,
    /// The entries that the backend has refused. They last as long as the tab.
    refused: BTreeMap<String, Refused>,
}

struct Refused {
    /// The stored text that `text` was meant to replace.
    base: Option<String>,
    text: String,
}

/// The result of merging two versions of an entry.
pub(crate) struct Merged {
    pub text: String,
    pub others: Vec<OtherVersion>,
}

impl<B: Backend> Store<B> {
    pub fn new(backend: B) -> Store<B> {
        Store { backend, refused: BTreeMap::new() }
    }

    pub fn get(&self, key: &str) -> Option<String> {
        match self.refused.get(key) {
            Some(own) => Some(merged(key, own.base.as_deref(), self.stored(key), &own.text, true).text),
            None => self.stored(key),
        }
    }

    /// Returns whether an entry has changes that are only in this tab's memory.
    pub fn is_refused(&self, key: &str) -> bool {
        self.refused.contains_key(key)
    }

    /// Returns the keys that start with `prefix`, in order.
    pub fn keys(&self, prefix: &str) -> Vec<String> {
        let all = self.backend.keys().into_iter().chain(self.refused.keys().cloned());
        BTreeSet::from_iter(all.filter(|key| key.starts_with(prefix))).into_iter().collect()
    }

    /// Saves a tab's change of an entry from `base` to `text`, and keeps what other tabs have changed since the tab read
    /// `base`. Returns `false` if the change is only in this tab's memory.
    pub fn save(&mut self, key: &str, base: Option<&str>, text: &str) -> bool {
        let change = merged(key, base, self.get(key), text, true);
        let unwritten = self
            .refused
            .remove(key)
            .map(|own| merged(key, own.base.as_deref(), self.stored(key), &own.text, true));
        let others =
            unwritten.into_iter().flat_map(|unwritten| unwritten.others).chain(change.others).collect();
        let all = Merged { text: change.text, others };
        let is_written = self.write(key, &all);
        if !is_written {
            self.refused.insert(key.to_string(), Refused { base: self.stored(key), text: all.text });
            for (key, text) in all.others.iter().map(OtherVersion::entry) {
                self.refused.insert(key, Refused { base: None, text });
            }
        }
        is_written
    }

    /// Replaces an entry. That is right for a tab that has just read it, and where only the latest value matters.
    pub fn set(&mut self, key: &str, text: &str) -> bool {
        self.save(key, self.get(key).as_deref(), text)
    }

    /// Like [`Store::set`], but changes nothing if the backend refuses.
    pub fn try_set(&mut self, key: &str, text: &str) -> bool {
        let is_written = text.len() <= ENTRY_BYTES_MAX && self.backend.set(key, text);
        if is_written {
            self.refused.remove(key);
        }
        is_written
    }

    pub fn remove(&mut self, key: &str) {
        self.refused.remove(key);
        self.backend.remove(key);
    }

    /// Returns whether there is any work that a progress file would save.
    pub fn has_work(&self) -> bool {
        let has_work = |key: &String| Some((kind_of(key)?.has_work)(&value_of(key, &self.get(key)?)?));
        self.keys("").iter().any(|key| has_work(key) == Some(true))
    }

    /// Writes the other versions first, so that nothing is lost if the storage fills up in between.
    pub(crate) fn write(&mut self, key: &str, merged: &Merged) -> bool {
        merged.others.iter().all(|other| self.keep(other)) && self.try_set(key, &merged.text)
    }

    fn keep(&mut self, other: &OtherVersion) -> bool {
        let (key, text) = other.entry();
        let is_copy = |key: &String| {
            self.get(key).and_then(|text| parse_tree(&text).ok()).as_ref() == Some(&other.value)
        };
        other.key == keys::BOARD && self.keys(keys::DESIGN).iter().any(is_copy) || self.try_set(&key, &text)
    }

    fn stored(&self, key: &str) -> Option<String> {
        self.backend.get(key).filter(|text| text.len() <= ENTRY_BYTES_MAX)
    }
}

/// Parses an entry's text. Returns `None` if it is damaged.
pub(crate) fn value_of(key: &str, text: &str) -> Option<Value> {
    if kind_of(key).is_some_and(|kind| kind.is_json) { parse_tree(text).ok() } else { Some(text.into()) }
}

/// The inverse of [`value_of`].
pub(crate) fn text_of_entry(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_string)
}

/// Merges the text of an entry, from a tab or a file, into the stored one. A damaged version counts as missing.
pub(crate) fn merged(
    key: &str,
    base: Option<&str>,
    stored: Option<String>,
    incoming: &str,
    is_from_tab: bool,
) -> Merged {
    let only = |text: String| Merged { text, others: Vec::new() };
    let Some(stored) = stored.filter(|stored| base != Some(stored)) else {
        return only(incoming.to_string());
    };
    let Some(own) = value_of(key, &stored) else { return only(incoming.to_string()) };
    let Some(other) = value_of(key, incoming) else { return only(stored) };
    let (mut merge, rule) = (Merge::new(is_from_tab), kind_of(key).map_or(&LATEST, |kind| &kind.rule));
    let value = merge
        .merge(rule, base.and_then(|base| value_of(key, base)).as_ref(), Some(&own), Some(&other))
        .unwrap_or_default();
    // An unchanged version keeps its bytes, because an interview's clock is tied to their hash.
    let text = match value {
        _ if value == own => stored,
        _ if value == other => incoming.to_string(),
        _ => text_of_entry(&value),
    };
    let others =
        merge.displaced.into_iter().map(|(path, value)| OtherVersion { key: key.to_string(), path, value });
    Merged { text, others: others.collect() }
}
