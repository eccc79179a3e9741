//! This tab's [`Store`], on the browser's local storage. An unreadable entry counts as missing.

use faultline_scenario::document::{self, parse_tree};
pub use faultline_storage::keys;
use faultline_storage::{Backend, Store};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::cell::RefCell;

thread_local! {
    static STORE: RefCell<Store<Local>> = RefCell::default();
}

#[derive(Default)]
pub struct Local;

impl Backend for Local {
    fn get(&self, key: &str) -> Option<String> {
        local()?.get_item(key).ok()?
    }

    fn set(&mut self, key: &str, text: &str) -> bool {
        local().is_some_and(|storage| storage.set_item(key, text).is_ok())
    }

    fn remove(&mut self, key: &str) {
        let _ = local().map(|storage| storage.remove_item(key));
    }

    fn keys(&self) -> Vec<String> {
        let Some(storage) = local() else { return Vec::new() };
        (0..storage.length().unwrap_or(0)).filter_map(|index| storage.key(index).ok()?).collect()
    }
}

/// Returns local storage, or `None` if the browser blocks it. Settings such as the theme use it directly. Work does not.
pub fn local() -> Option<web_sys::Storage> {
    web_sys::window()?.local_storage().ok().flatten()
}

pub fn with<R>(act: impl FnOnce(&mut Store<Local>) -> R) -> R {
    STORE.with_borrow_mut(act)
}

pub fn read_text(key: &str) -> Option<String> {
    with(|store| store.get(key))
}

/// Replaces an entry. Returns `false` if it is only in this tab's memory.
pub fn write_text(key: &str, text: &str) -> bool {
    with(|store| store.set(key, text))
}

pub fn parse<T: DeserializeOwned>(text: &str) -> Option<T> {
    document::read(&parse_tree(text).ok()?).ok()
}

pub fn read<T: DeserializeOwned>(key: &str) -> Option<T> {
    parse(&read_text(key)?)
}

/// Changes a value as it is stored now. Returns `false` if the change is only in this tab's memory.
pub fn update<T: Default + Serialize + DeserializeOwned>(key: &str, change: impl FnOnce(&mut T)) -> bool {
    let mut value = read(key).unwrap_or_default();
    change(&mut value);
    write_text(key, &json(&value))
}

/// Saves the change from `base`, which this tab read earlier, to `new`, and keeps what other tabs have saved since. Returns
/// `false` if the change is only in this tab's memory.
pub fn save<T: Serialize + DeserializeOwned>(key: &str, base: &T, new: &T) -> bool {
    let base = json(base);
    // An entry of an earlier release lacks newer fields, which must not look like another tab's change.
    match read::<T>(key).map(|stored| json(&stored)).filter(|stored| *stored != base) {
        Some(_) => with(|store| store.save(key, Some(&base), &json(new))),
        None => write_text(key, &json(new)),
    }
}

pub fn remove(key: &str) {
    with(|store| store.remove(key));
}

/// Removes every entry whose key starts with one of these prefixes.
pub fn remove_all(prefixes: &[&str]) {
    with(|store| {
        prefixes.iter().for_each(|prefix| store.keys(prefix).iter().for_each(|key| store.remove(key)))
    });
}

fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("stored values have text keys only")
}
