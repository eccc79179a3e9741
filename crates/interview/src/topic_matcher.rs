//! Matches a candidate's typed question to the interviewer's topics, by keywords alone.
//!
//! A topic has patterns such as `@many @request|click per_second`. Spaces separate the slots of a pattern,
//! and every slot must match, in any order. `|` separates a slot's alternatives, `_` joins the words of a
//! phrase, and `@` names a synonym group. The pattern that covers the most words wins. Words are stemmed, and
//! a long word may have one typo.
//!
//! `static/interviewer.json` has the built-in groups and topics. Only English is understood.

use super::question::{Question, Topic};
use faultline_scenario::document::{parse_tree, read};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of characters of a typed question that are considered.
pub const TYPED_CHARS_MAX: usize = 300;
/// Maximum number of topics that the interviewer answers at once. A typed question that matches more is
/// treated as unclear.
const AT_ONCE_MAX: usize = 3;
/// Minimum length of a word in which one typo is tolerated.
const TYPO_LETTERS_MIN: usize = 6;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Known {
    synonyms: BTreeMap<String, String>,
    topics: Vec<Topic>,
}

/// A pattern for matching a typed question: a list of slots that must all match. A slot lists alternative
/// phrases, and a phrase is a list of word stems.
type Pattern = Vec<Vec<Vec<String>>>;

/// A keyword matcher for the topics of one interview question.
pub struct TopicMatcher {
    /// All topics with their compiled patterns. The question's own topics precede the built-in ones.
    topics: Vec<(Topic, Vec<Pattern>)>,
    /// For each topic that the question's file defines, the number of patterns from that file. They precede
    /// the built-in patterns.
    own: Vec<usize>,
    /// The stem of every word that occurs in a pattern.
    words: BTreeMap<String, String>,
    /// Synonym groups that a pattern refers to but that are not defined.
    pub unknown_groups: BTreeSet<String>,
}

impl TopicMatcher {
    pub fn new(question: &Question) -> TopicMatcher {
        let known = parse_tree(include_str!("../../../static/interviewer.json")).expect("it is JSON");
        let Known { mut synonyms, topics: usual } = read(&known).expect("a test reads it");
        for (name, words) in &question.synonyms {
            synonyms.entry(name.clone()).or_default().push_str(&format!("|{words}"));
        }
        let mut topics = question.topics.clone();
        for topic in usual {
            match topics.iter_mut().find(|own| own.name == topic.name) {
                Some(own) => own.patterns.extend(topic.patterns),
                None => topics.push(topic),
            }
        }
        let mut hearing = TopicMatcher {
            topics: Vec::new(),
            own: question.topics.iter().map(|topic| topic.patterns.len()).collect(),
            words: BTreeMap::new(),
            unknown_groups: BTreeSet::new(),
        };
        for topic in topics {
            let pattern = |written: &String| {
                written.split_whitespace().map(|place| hearing.phrases(place, &synonyms)).collect()
            };
            let patterns = topic.patterns.iter().map(pattern).collect();
            hearing.topics.push((topic, patterns));
        }
        hearing
    }

    fn phrases(&mut self, place: &str, synonyms: &BTreeMap<String, String>) -> Vec<Vec<String>> {
        let mut phrases = Vec::new();
        for choice in place.split('|') {
            let Some(list) = choice
                .strip_prefix('@')
                .map_or(Some(choice), |group| synonyms.get(group).map(String::as_str))
            else {
                self.unknown_groups.insert(choice.to_string());
                continue;
            };
            for phrase in list.split('|').map(words_of).filter(|phrase| !phrase.is_empty()) {
                phrases.push(
                    phrase
                        .into_iter()
                        .map(|word| self.words.entry(word).or_insert_with_key(|word| stem(word)).clone())
                        .collect(),
                );
            }
        }
        phrases
    }

    pub fn topic(&self, name: &str) -> Option<&Topic> {
        self.topics.iter().map(|(topic, _)| topic).find(|topic| topic.name == name)
    }

    /// Returns the topics that a typed question asks about. Returns none if the question is unclear.
    pub fn hear(&self, typed: &str) -> Vec<&Topic> {
        let typed: String = typed.chars().take(TYPED_CHARS_MAX).collect();
        let mut heard: Vec<&Topic> = Vec::new();
        for topic in clauses(&typed.to_ascii_lowercase()).iter().flat_map(|clause| self.in_clause(clause)) {
            if heard.iter().all(|other| other.name != topic.name) {
                heard.push(topic);
            }
        }
        if heard.iter().any(|topic| !topic.useless) {
            heard.retain(|topic| !topic.useless);
        }
        if heard.len() > AT_ONCE_MAX { Vec::new() } else { heard }
    }

    /// Matches one clause. Both halves of "how many users and what budget" match separately, unless one
    /// pattern spans both.
    fn in_clause(&self, clause: &str) -> Vec<&Topic> {
        let (covered, whole) = self.best(clause);
        let halves: Vec<_> =
            clause.split(',').flat_map(|piece| piece.split(" and ")).map(|half| self.best(half)).collect();
        let are_questions =
            halves.iter().all(|(own, _)| *own > 0) && halves.iter().any(|(own, _)| *own >= covered);
        if are_questions { halves.into_iter().flat_map(|(_, topics)| topics).collect() } else { whole }
    }

    /// Returns the topics whose patterns match the most words of a clause, and that number of words.
    fn best(&self, clause: &str) -> (usize, Vec<&Topic>) {
        let stems: Vec<String> = words_of(clause).iter().map(|word| self.corrected_stem(word)).collect();
        let score = |(place, (topic, patterns)): (usize, &(Topic, Vec<Pattern>))| {
            let own = self.own.get(place).copied();
            let fits = patterns
                .iter()
                .enumerate()
                .map(|(number, pattern)| (covered(pattern, &stems), Some(number) < own));
            let (covered, is_own) = fits.max().unwrap_or_default();
            // Ties go to useful topics, and then to this question's own patterns.
            (covered, !topic.useless, is_own, own.is_some())
        };
        let scores: Vec<_> = self.topics.iter().enumerate().map(score).collect();
        let best = scores.iter().max().filter(|(covered, ..)| *covered > 0);
        let topics = self.topics.iter().zip(&scores).filter(|(_, score)| Some(*score) == best);
        (best.map_or(0, |(covered, ..)| *covered), topics.map(|((topic, _), _)| topic).collect())
    }

    /// Returns a word's stem, after correcting a single typo against the known words.
    fn corrected_stem(&self, word: &str) -> String {
        let own = stem(word);
        if self.words.values().any(|known| *known == own) {
            return own;
        }
        let is_near = |known: &str| {
            known.len() >= TYPO_LETTERS_MIN
                && known.as_bytes()[0] == word.as_bytes()[0]
                && [word, word.trim_end_matches('s')]
                    .iter()
                    .any(|word| strsim::osa_distance(known, word) == 1)
        };
        self.words.iter().find(|(known, _)| is_near(known)).map_or(own, |(_, stem)| stem.clone())
    }
}

/// Splits a line into separate questions: "how many are there, and how fast must it be?" has two.
fn clauses(typed: &str) -> Vec<String> {
    let starts = ["how", "what", "is", "are", "do", "does", "can", "may", "must", "should"];
    let parted = starts.iter().fold(typed.replace(", and ", "?"), |text, start| {
        text.replace(&format!(" and {start} "), &format!("?{start} "))
    });
    parted.split(['?', ';']).map(String::from).collect()
}

/// Returns the number of typed words that a pattern matches, or 0 unless all its slots match. No word fills
/// two slots.
fn covered(pattern: &Pattern, stems: &[String]) -> usize {
    let mut is_used = vec![false; stems.len()];
    for phrases in pattern {
        let found = |phrase: &Vec<String>| {
            let is_here = |at: &usize| {
                stems[*at..].starts_with(phrase) && !is_used[*at..*at + phrase.len()].contains(&true)
            };
            (0..stems.len()).find(is_here).map(|at| at..at + phrase.len())
        };
        let Some(longest) = phrases.iter().filter_map(found).max_by_key(ExactSizeIterator::len) else {
            return 0;
        };
        is_used[longest].fill(true);
    }
    is_used.iter().filter(|is_used| **is_used).count()
}

fn words_of(text: &str) -> Vec<String> {
    let words = text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    words.map(str::to_ascii_lowercase).collect()
}

/// Strips a plural or verb ending, so that `writes`, `writing` and `write` have the same stem.
fn stem(word: &str) -> String {
    let without = |word: &str, endings: &[&str]| {
        endings
            .iter()
            .find_map(|ending| word.strip_suffix(ending).filter(|rest| rest.len() >= 3))
            .unwrap_or(word)
            .to_string()
    };
    let singular = if word.ends_with("ss") { word.to_string() } else { without(word, &["s"]) };
    without(&singular, &["ing", "ied", "ed", "ie", "e", "y"])
}
