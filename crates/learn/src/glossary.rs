//! The glossary: the field's words, what they mean, and what products call them.
//!
//! `static/glossary.json` is a list of entries in alphabetical order. Lessons link to it: `[replicas](glossary)` finds
//! the entry `replica`, which lists the plural under `also`.

use faultline_scenario::document::read;
use faultline_scenario::typos::parse_json;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// One glossary term and its definition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Entry {
    pub term: String,
    /// Alternative forms of the term, such as its plural.
    #[serde(default)]
    pub also: Vec<String>,
    /// The definition in plain words, in a sentence or two.
    pub means: String,
    /// Each product's own name for the concept, keyed by product.
    #[serde(default)]
    pub products: BTreeMap<String, String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Glossary {
    pub entries: Vec<Entry>,
}

impl Entry {
    /// Returns the English term of an entry whose term was translated. A translation keeps it as the first synonym.
    pub fn english_term(&self) -> Option<&str> {
        let first = self.also.first()?;
        (*first != self.term && faultline_texts::content("glossary", first) == self.term)
            .then_some(first.as_str())
    }

    /// Returns each product with its name for the concept, which is never translated. A name loses a leading
    /// repetition of the product, because the two are shown side by side: `DynamoDB`, `Streams`.
    pub fn product_names(&self) -> impl Iterator<Item = (&str, &str)> {
        self.products.iter().map(|(product, name)| {
            let rest = name.strip_prefix(product.as_str()).and_then(|rest| rest.strip_prefix(' '));
            (product.as_str(), rest.unwrap_or(name.as_str()))
        })
    }
}

impl Glossary {
    /// Parses `glossary.json`. The error message is for the file's author.
    pub fn parse(json: &str) -> Result<Glossary, String> {
        let tree = parse_json(json)?;
        read(&tree).map(|entries| Glossary { entries }).map_err(|error| error.to_string())
    }

    /// Looks up an entry by its term or an alternative form, ignoring ASCII case.
    pub fn find(&self, term: &str) -> Option<&Entry> {
        self.entries.iter().find(|entry| {
            entry.term.eq_ignore_ascii_case(term)
                || entry.also.iter().any(|also| also.eq_ignore_ascii_case(term))
        })
    }

    /// Splits a text into plain pieces and glossary terms. Only a term's first occurrence is marked: `known`
    /// holds the terms already seen, and is updated.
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

    /// Returns the longest glossary term at the start of `text`, with its length in bytes. Single letters
    /// never match.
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

/// Returns whether a character continues a word. East Asian characters do not, because those scripts have no
/// spaces between words.
fn is_of_word(letter: char) -> bool {
    letter.is_alphanumeric() && letter < '\u{2E80}'
}

/// A span of text that is either plain or a glossary term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Piece<'a, 'g> {
    pub text: &'a str,
    /// The glossary entry, if this span is a glossary term.
    pub entry: Option<&'g Entry>,
}
