//! A browser's storage in memory.

use faultline_storage::{Backend, Store};
use serde_json::Value;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

#[derive(Clone, Default)]
pub struct Browser {
    entries: Rc<RefCell<BTreeMap<String, String>>>,
    pub is_full: Rc<Cell<bool>>,
}

impl Browser {
    /// Returns a browser that stores each entry under `faultline-KEY`.
    pub fn with(entries: &[(&str, Value)]) -> Browser {
        let mut browser = Browser::default();
        for (key, value) in entries {
            browser
                .set(&format!("faultline-{key}"), &value.as_str().map_or(value.to_string(), str::to_string));
        }
        browser
    }

    pub fn tab(&self) -> Store<Browser> {
        Store::new(self.clone())
    }

    pub fn json(&self, key: &str) -> Value {
        self.get(&format!("faultline-{key}")).map_or(Value::Null, |text| serde_json::from_str(&text).unwrap())
    }

    pub fn load(&self, other: &Browser) -> Result<bool, String> {
        self.tab().import(&other.tab().export(), |_, _| true)
    }
}

impl Backend for Browser {
    fn get(&self, key: &str) -> Option<String> {
        self.entries.borrow().get(key).cloned()
    }

    fn set(&mut self, key: &str, text: &str) -> bool {
        if !self.is_full.get() {
            self.entries.borrow_mut().insert(key.to_string(), text.to_string());
        }
        !self.is_full.get()
    }

    fn remove(&mut self, key: &str) {
        self.entries.borrow_mut().remove(key);
    }

    fn keys(&self) -> Vec<String> {
        self.entries.borrow().keys().cloned().collect()
    }
}
