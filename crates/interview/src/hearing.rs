//! Matches what a candidate types with what the interviewer can answer, by words alone.
//!
//! A topic has patterns such as `@many @request|click per_second`. Spaces part the places of a pattern, and each place must
//! be filled, in any order. `|` parts the words that fill a place, `_` joins the words of a phrase, and `@` names a group.
//! The pattern that covers most words wins. Endings do not count, and a long word may have one slip.
//!
//! `static/interviewer.json` has the groups and topics that every interviewer knows. Only English is understood.

use super::question::{Question, Topic};
use faultline_scenario::document::{parse_tree, read};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};

/// Characters of a typed question that are listened to.
pub const TYPED_CHARS_MAX: usize = 300;
/// Topics that get an answer at once. A question that fits more is unclear.
const AT_ONCE_MAX: usize = 3;
/// The shortest word in which a slip is forgiven.
const SLIP_LETTERS_MIN: usize = 6;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Known {
    synonyms: BTreeMap<String, String>,
    topics: Vec<Topic>,
}

/// Places, each with the phrases that fill it, each phrase as the stems of its words.
type Pattern = Vec<Vec<Vec<String>>>;

/// The interviewer of one question.
pub struct Hearing {
    /// The question's own topics come first.
    topics: Vec<(Topic, Vec<Pattern>)>,
    /// By topic: the number of its patterns, from the first on, that the question's file has.
    own: Vec<usize>,
    /// Every word of the patterns, with its stem.
    words: BTreeMap<String, String>,
    /// Groups that a pattern names and nobody has.
    pub unknown_groups: BTreeSet<String>,
}

impl Hearing {
    pub fn new(question: &Question) -> Hearing {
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
        let mut hearing = Hearing {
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

    /// The topics that were asked about; none if the question is unclear.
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

    /// Both halves of "how many users and what budget" are heard, unless one pattern covers words of both.
    fn in_clause(&self, clause: &str) -> Vec<&Topic> {
        let (covered, whole) = self.best(clause);
        let halves: Vec<_> =
            clause.split(',').flat_map(|piece| piece.split(" and ")).map(|half| self.best(half)).collect();
        let are_questions =
            halves.iter().all(|(own, _)| *own > 0) && halves.iter().any(|(own, _)| *own >= covered);
        if are_questions { halves.into_iter().flat_map(|(_, topics)| topics).collect() } else { whole }
    }

    /// The topics whose patterns cover the most words, and that number.
    fn best(&self, clause: &str) -> (usize, Vec<&Topic>) {
        let stems: Vec<String> = words_of(clause).iter().map(|word| self.meant(word)).collect();
        let score = |(place, (topic, patterns)): (usize, &(Topic, Vec<Pattern>))| {
            let own = self.own.get(place).copied();
            let fits = patterns
                .iter()
                .enumerate()
                .map(|(number, pattern)| (covered(pattern, &stems), Some(number) < own));
            let (covered, is_own) = fits.max().unwrap_or_default();
            // In doubt, the candidate asked something that matters, and about this very question.
            (covered, !topic.useless, is_own, own.is_some())
        };
        let scores: Vec<_> = self.topics.iter().enumerate().map(score).collect();
        let best = scores.iter().max().filter(|(covered, ..)| *covered > 0);
        let topics = self.topics.iter().zip(&scores).filter(|(_, score)| Some(*score) == best);
        (best.map_or(0, |(covered, ..)| *covered), topics.map(|((topic, _), _)| topic).collect())
    }

    /// The stem of a word, or of the known word that it is one slip away from.
    fn meant(&self, word: &str) -> String {
        let own = stem(word);
        if self.words.values().any(|known| *known == own) {
            return own;
        }
        let is_near = |known: &str| {
            known.len() >= SLIP_LETTERS_MIN
                && known.as_bytes()[0] == word.as_bytes()[0]
                && [word, word.trim_end_matches('s')]
                    .iter()
                    .any(|word| strsim::osa_distance(known, word) == 1)
        };
        self.words.iter().find(|(known, _)| is_near(known)).map_or(own, |(_, stem)| stem.clone())
    }
}

/// The single questions of a line: "how many are there, and how fast must it be?" has two.
fn clauses(typed: &str) -> Vec<String> {
    let starts = ["how", "what", "is", "are", "do", "does", "can", "may", "must", "should"];
    let parted = starts.iter().fold(typed.replace(", and ", "?"), |text, start| {
        text.replace(&format!(" and {start} "), &format!("?{start} "))
    });
    parted.split(['?', ';']).map(String::from).collect()
}

/// The number of words that fill the places of a pattern; 0 if a place stays empty. No word fills two places.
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

/// A word without its plural or verb ending: `writes`, `writing` and `write` are one.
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
