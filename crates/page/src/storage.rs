//! JSON values in local storage. An unreadable entry counts as missing.

use crate::theme::storage;
use faultline_scenario::document::{self, parse_tree};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Maximum size of a storage entry, in bytes.
const BYTES_MAX: usize = 256 << 10;

pub fn read_text(key: &str) -> Option<String> {
    storage()?.get_item(key).ok().flatten().filter(|text| text.len() <= BYTES_MAX)
}

/// Stores text. Returns `false` if storage refuses or the text is too large.
pub fn write_text(key: &str, text: &str) -> bool {
    text.len() <= BYTES_MAX && storage().is_some_and(|storage| storage.set_item(key, text).is_ok())
}

pub fn read<T: DeserializeOwned>(key: &str) -> Option<T> {
    document::read(&parse_tree(&read_text(key)?).ok()?).ok()
}

/// Stores a value as JSON. Returns `false` if storage refuses or the value is too large.
pub fn write(key: &str, value: &impl Serialize) -> bool {
    serde_json::to_string(value).is_ok_and(|text| write_text(key, &text))
}

pub fn remove(key: &str) {
    let _ = storage().map(|storage| storage.remove_item(key));
}

/// Removes every entry whose key starts with one of these prefixes.
pub fn remove_all(beginnings: &[&str]) {
    let Some(storage) = storage() else { return };
    let keys: Vec<String> =
        (0..storage.length().unwrap_or(0)).filter_map(|index| storage.key(index).ok()?).collect();
    keys.iter()
        .filter(|key| beginnings.iter().any(|begin| key.starts_with(begin)))
        .for_each(|key| remove(key));
}
