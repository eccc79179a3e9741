//! The entries of a content folder's `index.json`, and their chapters.

use faultline_texts::text;
use serde::Deserialize;

/// An entry in a content folder's `index.json`.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Entry {
    #[serde(alias = "name")]
    file: String,
    pub title: String,
    #[serde(default)]
    pub about: String,
    #[serde(default)]
    pub minutes: u32,
    #[serde(default)]
    pub topic: String,
    #[serde(default)]
    pub chapter: String,
    /// The lesson that a lab follows in the chapters.
    #[serde(default)]
    pub after: String,
    /// The plan of which this one is a shorter or longer form.
    #[serde(default)]
    pub form_of: String,
    /// The addresses of a level's side levels, such as `challenge/old-prices`.
    #[serde(default)]
    pub side: Vec<String>,
}

impl Entry {
    pub fn name(&self) -> &str {
        self.file.trim_end_matches(".md").trim_end_matches(".json")
    }

    /// Returns how many minutes the entry takes, if the index says so.
    pub fn stated_minutes(&self) -> Option<u32> {
        Some(self.minutes).filter(|minutes| *minutes > 0)
    }

    /// Returns the entry's heading: its topic, or else its title, or else its name.
    pub fn heading(&self) -> &str {
        [&self.topic, &self.title]
            .into_iter()
            .find(|text| !text.is_empty())
            .map_or(self.name(), String::as_str)
    }
}

/// Groups lessons by chapter, in order of first appearance. Lessons without a chapter go into a default
/// chapter.
pub fn chapters(entries: &[Entry]) -> Vec<(&str, Vec<&Entry>)> {
    let mut chapters: Vec<(&str, Vec<&Entry>)> = Vec::new();
    for entry in entries {
        let title = if entry.chapter.is_empty() { text!("learn.more-lessons") } else { &entry.chapter };
        match chapters.iter_mut().find(|(known, _)| *known == title) {
            Some((_, lessons)) => lessons.push(entry),
            None => chapters.push((title, vec![entry])),
        }
    }
    chapters
}
