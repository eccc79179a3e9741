//! The glossary: the field's words, what they mean, and what products call them.
//!
//! `static/glossary.json` is a list of entries in alphabetical order. Lessons link to it: `[replicas](glossary)` finds
//! the entry `replica`, which lists the plural under `also`.

use faultline_scenario::document::{parse_tree, read};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// One word.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Entry {
    pub term: String,
    /// Other forms under which it is found.
    #[serde(default)]
    pub also: Vec<String>,
    /// In plain words: a sentence or two.
    pub means: String,
    /// Product → what it is called there.
    #[serde(default)]
    pub products: BTreeMap<String, String>,
}

/// All words.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Glossary {
    pub entries: Vec<Entry>,
}

impl Glossary {
    /// Reads the glossary's file. The error is for whoever wrote it.
    pub fn parse(json: &str) -> Result<Glossary, String> {
        let tree = parse_tree(json).map_err(|error| error.to_string())?;
        read(&tree).map(|entries| Glossary { entries }).map_err(|error| error.to_string())
    }

    /// The entry of a word, in whatever form and case.
    pub fn find(&self, term: &str) -> Option<&Entry> {
        self.entries.iter().find(|entry| {
            entry.term.eq_ignore_ascii_case(term)
                || entry.also.iter().any(|also| also.eq_ignore_ascii_case(term))
        })
    }

    /// A text in pieces; those that are words of the glossary with their entry. An entry in `known` is left alone: it was met before.
    pub fn pieces<'a, 'g>(&'g self, text: &'a str, known: &mut BTreeSet<&'g str>) -> Vec<Piece<'a, 'g>> {
        let mut pieces = Vec::new();
        let (mut plain, mut at) = (0, 0);
        while at < text.len() {
            let is_inside = |at: usize| text[..at].ends_with(is_of_word);
            let met = if is_inside(at) { None } else { self.longest_at(&text[at..]) };
            match met {
                Some((length, entry)) if known.insert(&entry.term) => {
                    pieces.extend((plain < at).then(|| Piece { text: &text[plain..at], entry: None }));
                    pieces.push(Piece { text: &text[at..at + length], entry: Some(entry) });
                    at += length;
                    plain = at;
                }
                Some((length, _)) => at += length,
                None => at += text[at..].chars().next().map_or(1, char::len_utf8),
            }
        }
        pieces.extend((plain < text.len()).then(|| Piece { text: &text[plain..], entry: None }));
        pieces
    }

    /// The longest word that a text begins with, and how many bytes of the text it takes. A single letter is no word there.
    fn longest_at(&self, text: &str) -> Option<(usize, &Entry)> {
        let forms = |entry: &'_ Entry| -> Option<usize> {
            let begins = |form: &&String| {
                let length = form.len();
                length > 1
                    && text.get(..length).is_some_and(|begin| begin.eq_ignore_ascii_case(form))
                    && !text[length..].starts_with(is_of_word)
            };
            std::iter::once(&entry.term).chain(&entry.also).filter(begins).map(String::len).max()
        };
        self.entries.iter().filter_map(|entry| Some((forms(entry)?, entry))).max_by_key(|(length, _)| *length)
    }
}

/// The scripts of East Asia have no spaces between words.
fn is_of_word(letter: char) -> bool {
    letter.is_alphanumeric() && letter < '\u{2E80}'
}

/// A part of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Piece<'a, 'g> {
    pub text: &'a str,
    /// What it means, if it is a word of the glossary.
    pub entry: Option<&'g Entry>,
}
