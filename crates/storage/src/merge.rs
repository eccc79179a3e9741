//! The three-way merge of an entry. What only one side has changed is taken from that side. A [`Rule`] settles the rest.

use crate::keys::LATEST;
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// The rank of a value that can no longer be changed, such as a checked answer. Of two such values, the stored one stays.
pub(crate) const FINAL: u64 = u64::MAX;

/// How to merge a value that both sides have changed.
pub(crate) enum Rule {
    /// An object whose fields have rules of their own. Those that are not listed follow [`LATEST`].
    Fields(&'static [(&'static str, Rule)]),
    /// An object whose values all follow one rule.
    Rows(&'static Rule),
    /// A list without order or duplicates.
    Set,
    /// A count or a flag that only grows.
    Greater,
    /// The version of the higher rank is used. In a tie, a tab's version replaces the stored one, and a file's does not.
    One(fn(&Value) -> u64),
    /// Like [`Rule::One`], and the other version is kept too, unless its rank is 0.
    Both(fn(&Value) -> u64),
    /// A plan's progress, whose answers belong to its random seeds.
    Plan(&'static Rule),
}

impl Rule {
    /// Returns whether the value at `path` of an entry can no longer be changed.
    pub fn is_final(&self, path: &[String], value: &Value) -> bool {
        match (self, path) {
            (Rule::Fields(_) | Rule::Rows(_), [name, rest @ ..]) => {
                self.of_field(name).is_final(rest, &value[name])
            }
            (Rule::One(rank) | Rule::Both(rank), []) => rank(value) == FINAL,
            _ => false,
        }
    }

    fn of_field(&self, name: &str) -> &Rule {
        match self {
            Rule::Fields(fields) => {
                fields.iter().find(|(field, _)| *field == name).map_or(&LATEST, |(_, rule)| rule)
            }
            Rule::Rows(rule) => rule,
            _ => &LATEST,
        }
    }
}

/// Returns the number of values in an object or a list.
pub(crate) fn rows(value: &Value) -> u64 {
    value.as_object().map(Map::len).or(value.as_array().map(Vec::len)).unwrap_or(0) as u64
}

/// Returns the text of a program or of a written answer.
pub(crate) fn text_of(value: &Value) -> Option<&str> {
    value.as_str().or(value["text"].as_str())
}

#[derive(Default)]
pub(crate) struct Merge {
    is_from_tab: bool,
    path: Vec<String>,
    /// The versions that lost and have to be kept, each with its path in the entry.
    pub displaced: Vec<(Vec<String>, Value)>,
}

impl Merge {
    pub fn new(is_from_tab: bool) -> Merge {
        Merge { is_from_tab, ..Merge::default() }
    }

    /// Merges `incoming` into `stored`. `base` is the version from which `incoming` was made. `None` is an absent value.
    pub fn merge(
        &mut self,
        rule: &Rule,
        base: Option<&Value>,
        stored: Option<&Value>,
        incoming: Option<&Value>,
    ) -> Option<Value> {
        match (stored, incoming) {
            _ if incoming == base || incoming == stored => stored.cloned(),
            _ if stored == base => incoming.cloned(),
            (Some(stored), Some(incoming)) => Some(self.settle(rule, base, stored, incoming)),
            // One side has deleted what the other has changed.
            _ => stored.or(incoming).cloned(),
        }
    }

    fn settle(&mut self, rule: &Rule, base: Option<&Value>, stored: &Value, incoming: &Value) -> Value {
        match rule {
            Rule::Fields(_) | Rule::Rows(_) => self.fields(rule, base, stored, incoming),
            Rule::Set => union(base, stored, incoming),
            Rule::Greater => {
                let amount = |value: &Value| value.as_u64().or(value.as_bool().map(u64::from));
                if amount(incoming) > amount(stored) { incoming } else { stored }.clone()
            }
            Rule::One(rank) => self.choose(*rank, stored, incoming).0.clone(),
            Rule::Both(rank) => {
                let (used, other) = self.choose(*rank, stored, incoming);
                let extends = |long: &Value, short: &Value| {
                    text_of(long).zip(text_of(short)).is_some_and(|(long, short)| long.starts_with(short))
                };
                if rank(used) != FINAL && extends(other, used) {
                    return other.clone();
                }
                if rank(other) > 0 && !extends(used, other) {
                    self.displaced.push((self.path.clone(), other.clone()));
                }
                used.clone()
            }
            Rule::Plan(fields) if base.is_some() => self.fields(fields, base, stored, incoming),
            Rule::Plan(fields) => self.plans(fields, stored, incoming),
        }
    }

    fn fields(&mut self, rule: &Rule, base: Option<&Value>, stored: &Value, incoming: &Value) -> Value {
        let (Some(own), Some(other)) = (stored.as_object(), incoming.as_object()) else {
            return if stored.is_object() { stored } else { incoming }.clone();
        };
        let mut merged = Map::new();
        for name in BTreeSet::from_iter(own.keys().chain(other.keys())) {
            self.path.push(name.clone());
            let value = self.merge(
                rule.of_field(name),
                base.and_then(|base| base.get(name)),
                own.get(name),
                other.get(name),
            );
            merged.extend(value.map(|value| (name.clone(), value)));
            self.path.pop();
        }
        merged.into()
    }

    /// Returns the version to use, and then the other one.
    fn choose<'v>(
        &self,
        rank: fn(&Value) -> u64,
        stored: &'v Value,
        incoming: &'v Value,
    ) -> (&'v Value, &'v Value) {
        let (own, other) = (rank(stored), rank(incoming));
        if other > own || other == own && own != FINAL && self.is_from_tab {
            (incoming, stored)
        } else {
            (stored, incoming)
        }
    }

    /// Merges a plan that was begun in two browsers. Each drew its own exercises, and only one draw can be shown: that with
    /// more answers. If that hides answers, the plan's other version is kept.
    fn plans(&mut self, rule: &Rule, stored: &Value, incoming: &Value) -> Value {
        let mut merged = self.fields(rule, None, stored, incoming);
        for (seed, answers, fields) in [
            ("seed", "responses", &["seed"][..]),
            ("exam_seed", "exam", &["exam_seed", "exam", "has_finished_exam"]),
        ] {
            // The exercises of homework follow from the student's name.
            let is_unused = seed == "seed" && merged["student"].as_str().is_some_and(|name| !name.is_empty());
            if stored[seed] == incoming[seed] || is_unused {
                continue;
            }
            let (used, other) = if rows(&incoming[answers]) > rows(&stored[answers]) {
                (incoming, stored)
            } else {
                (stored, incoming)
            };
            if let Some(merged) = merged.as_object_mut() {
                merged.extend(
                    fields.iter().filter_map(|field| Some((field.to_string(), used.get(field)?.clone()))),
                );
            }
            if other[answers]
                .as_object()
                .is_some_and(|all| all.keys().any(|name| used[answers].get(name).is_none()))
            {
                self.displaced.push((Vec::new(), other.clone()));
            }
        }
        merged
    }
}

/// Returns the items of both lists, without those of `base` that either side has removed.
fn union(base: Option<&Value>, stored: &Value, incoming: &Value) -> Value {
    fn items(list: &Value) -> BTreeSet<&str> {
        list.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
    }
    let (base, stored, incoming) = (base.map(items).unwrap_or_default(), items(stored), items(incoming));
    let stays = |item: &&&str| !base.contains(**item) || stored.contains(**item) && incoming.contains(**item);
    stored.union(&incoming).filter(stays).copied().collect()
}
