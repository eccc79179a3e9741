//! Exports and imports a learner's progress, for moving to another computer and for browsers that evict
//! storage. Safari does so after seven days without a visit.
//!
//! The file holds raw entries of the browser's local storage. Importing it never removes progress.

use faultline_scenario::document::parse_tree;
use faultline_texts::text;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Maximum size of a progress file, in bytes. It is about a browser's storage quota for one site.
pub const PROGRESS_FILE_BYTES_MAX: usize = 5 << 20;
const VERSION: u64 = 1;
const LESSON: &str = "faultline-lesson-";
const PLAN: &str = "faultline-plan-";
/// The prefixes of the storage keys that count as progress. No other entry is exported or imported.
const KEYS: [&str; 12] = [
    LESSON,
    PLAN,
    "faultline-following",
    "faultline-last-lesson",
    "faultline-draft-plan",
    "faultline-exercises",
    "faultline-walkthrough-",
    "faultline-lab-",
    "faultline-student",
    "faultline-challenge-",
    "faultline-interview-",
    "faultline-board",
];

/// The entries of a browser's storage, by their keys.
pub type Entries = BTreeMap<String, String>;

/// Returns whether a storage key belongs in the progress file.
fn is_progress(key: &str) -> bool {
    KEYS.iter().any(|beginning| key.starts_with(beginning))
}

/// Serialises the progress entries of a browser's storage.
pub fn write(mut here: Entries) -> String {
    here.retain(|key, _| is_progress(key));
    json!({ "faultline_progress": VERSION, "kept": here }).to_string()
}

/// Returns the entries to import from a progress file: those that the browser lacks, and lessons and plans in
/// which the file is further along. The error message is for users.
pub fn news(text: &str, here: &Entries) -> Result<Entries, String> {
    let wrong = || text!("progress.wrong-file").to_string();
    if text.len() > PROGRESS_FILE_BYTES_MAX {
        return Err(wrong());
    }
    let file = parse_tree(text).map_err(|_| wrong())?;
    if file["faultline_progress"].as_u64().ok_or_else(wrong)? > VERSION {
        return Err(text!("progress.newer-file").to_string());
    }
    let mut news = Entries::new();
    for (key, value) in file["kept"].as_object().ok_or_else(wrong)? {
        let value = value.as_str().ok_or_else(wrong)?;
        let is_further = |own: &String| {
            (key.starts_with(LESSON) || key.starts_with(PLAN)) && answers(value) > answers(own)
        };
        if is_progress(key) && here.get(key).is_none_or(is_further) {
            news.insert(key.clone(), value.to_string());
        }
    }
    Ok(news)
}

/// Measures the progress in a lesson's storage entry as (answers, attempts), so that answers outweigh
/// attempts. The entry has one table for each kind of answer.
fn answers(entry: &str) -> (usize, usize) {
    let Ok(Value::Object(fields)) = parse_tree(entry) else { return (0, 0) };
    let all: usize = fields.values().filter_map(Value::as_object).map(|table| table.len()).sum();
    let attempts = fields.get("attempts").and_then(Value::as_object).map_or(0, |table| table.len());
    (all - attempts, attempts)
}
