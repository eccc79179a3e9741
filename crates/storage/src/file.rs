//! The progress file, which takes a user's work to another computer, and keeps it where a browser evicts storage. Safari does
//! so after seven days without a visit. The file holds the entries as they are stored.

use crate::keys::kind_of;
use crate::store::{Backend, Store, merged, value_of};
use faultline_scenario::document::parse_tree;
use faultline_texts::text;
use serde_json::{Map, json};

/// Maximum size of a progress file, in bytes. It is twice a browser's quota for one site, since quoting lengthens the entries.
pub const BYTES_MAX: usize = 10 << 20;
const VERSION: u64 = 1;

impl<B: Backend> Store<B> {
    pub fn export(&self) -> String {
        let entry =
            |key: String| Some((key.clone(), self.get(&key).filter(|_| kind_of(&key).is_some())?.into()));
        let kept: Map<_, _> = self.keys("").into_iter().filter_map(entry).collect();
        json!({ "faultline_progress": VERSION, "kept": kept }).to_string()
    }

    /// Merges a progress file into the storage, and returns whether that added anything. `can_open` says whether the page can
    /// open an entry, given its key and text. The error is a message for the user.
    pub fn import(&mut self, text: &str, can_open: impl Fn(&str, &str) -> bool) -> Result<bool, String> {
        let wrong = || text!("progress.wrong-file").to_string();
        let file = Some(text)
            .filter(|text| text.len() <= BYTES_MAX)
            .and_then(|text| parse_tree(text).ok())
            .ok_or_else(wrong)?;
        if file["faultline_progress"].as_u64().ok_or_else(wrong)? > VERSION {
            return Err(text!("progress.newer-file").to_string());
        }
        let mut entries = Vec::new();
        for (key, text) in file["kept"].as_object().ok_or_else(wrong)? {
            entries.push((key, text.as_str().ok_or_else(wrong)?));
        }
        // Keys in reverse order bring the saved designs before the board, whose copy may be among them.
        entries.retain(|(key, _)| kind_of(key).is_some());
        entries.reverse();
        let (before, mut damaged) = (self.export(), None);
        for (key, text) in entries {
            let stored = self.get(key).filter(|stored| can_open(key, stored));
            let merged = merged(key, None, stored, text, false);
            if value_of(key, text).is_none() || !can_open(key, text) || !can_open(key, &merged.text) {
                damaged = Some(key);
            } else if !self.write(key, &merged) {
                return Err(text!("progress.not-kept").to_string());
            }
        }
        damaged.map_or_else(
            || Ok(self.export() != before),
            |key| Err(text!("progress.damaged-entry", entry = key)),
        )
    }
}
