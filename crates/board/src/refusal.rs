//! Explains in the board's terms why a drawing cannot run, and suggests edits that fix it.
//!
//! Validation errors use the terms of the file format. [`in_words`] replaces those with the labels of
//! settings and the names of parts. [`fixes`] tries one-click edits, and keeps those that help.

use super::drawing::Drawing;
use super::kind::{Kind, is_basic};
use super::wire::may_call;
use faultline_scenario::meaning::{Meaning, meanings};
use faultline_scenario::parse::from_tree;
use faultline_texts::{language, text};
use serde_json::Value;

/// Maximum number of fixes offered for one error.
const FIXES_MAX: usize = 2;
/// The component types that a suggested fix may add next to an invalid component, most common first.
const TRIED: [Kind; 6] =
    [Kind::Database, Kind::Service, Kind::Workers, Kind::EventLog, Kind::Cache, Kind::LoadBalancer];
/// Words such as articles, after which `cache` in an error message is an ordinary noun rather than a
/// component's key.
const ARTICLES: [&str; 12] =
    ["a", "an", "the", "one", "no", "each", "event", "its", "second", "shared", "other", "add"];
/// Chinese punctuation, which ends a word without a space.
const WIDE_MARKS: [char; 6] = ['，', '；', '：', '、', '（', '）'];

/// Rewrites a validation message in the UI's terms instead of the scenario file's. `label` returns the UI
/// label for a setting's path, if there is one.
pub fn in_words(problem: &str, drawing: &Drawing, mut label: impl FnMut(&str) -> Option<String>) -> String {
    // An example in JSON is for whoever writes a file.
    let problem = problem.split(": {").next().unwrap_or(problem);
    // So is an aside that names fields for which the page has no setting.
    let aside = problem
        .split(" (")
        .skip(1)
        .filter_map(|rest| rest.split(')').next())
        .find(|aside| aside.contains('`'));
    let aside = aside.filter(|aside| aside.split('`').skip(1).step_by(2).all(|path| label(path).is_none()));
    let problem =
        aside.map_or_else(|| problem.to_string(), |aside| problem.replace(&format!(" ({aside})"), ""));
    let piece = |(number, piece): (usize, &str)| {
        if number % 2 == 0 {
            return piece
                .split_inclusive(WIDE_MARKS)
                .map(|clause| with_names(clause, drawing))
                .collect::<String>();
        }
        let unknown = || piece.rsplit('.').next().unwrap_or(piece).replace('_', " ");
        let on_board = || board_label(piece).map(str::to_string);
        format!("“{}”", label(piece).or_else(on_board).unwrap_or_else(unknown))
    };
    problem.split('`').enumerate().map(piece).collect()
}

/// Returns the board's label for a wire's meaning, or for a field that is not a setting. `None` in English.
fn board_label(name: &str) -> Option<&'static str> {
    match name {
        _ if language() == "en" => None,
        "data" | "workload.data" => Some(text!("board.data")),
        "requests" | "workload.requests" => Some(text!("board.steps")),
        _ => Some(serde_json::from_value::<Meaning>(name.into()).ok()?.words().0),
    }
}

/// Replaces the names that choices have in files, such as `last_write_wins`, with the labels that `label`
/// returns for them. English messages are unchanged, because there the names read as words.
pub fn with_choices(problem: &str, mut label: impl FnMut(&str) -> Option<String>) -> String {
    if language() == "en" {
        return problem.to_string();
    }
    let is_of_name = |letter: char| letter.is_ascii_alphanumeric() || "_`-".contains(letter);
    let mut rewritten = String::new();
    for piece in problem.split_inclusive(|letter| !is_of_name(letter)) {
        let word = piece.trim_end_matches(|letter| !is_of_name(letter));
        let name = word.strip_prefix('`').and_then(|word| word.strip_suffix('`')).unwrap_or(word);
        let of_wire = || board_label(name).filter(|_| name.contains('_')).map(str::to_string);
        match label(name).or_else(of_wire) {
            Some(label) => rewritten.extend([&text!("refusal.choice", label), &piece[word.len()..]]),
            None => rewritten.push_str(piece),
        }
    }
    rewritten
}

fn with_names(text: &str, drawing: &Drawing) -> String {
    let mut before = "";
    let words = text.split(' ').map(|word| {
        let bare = word.trim_end_matches(WIDE_MARKS).trim_end_matches([',', ';', ':', '.']);
        let is_key =
            drawing.kind(bare).is_some() && !ARTICLES.contains(&std::mem::replace(&mut before, word));
        before = word;
        if is_key {
            drawing.shown_name(bare) + &word[bare.len()..]
        } else if is_in_tables(bare, drawing) {
            word.to_string()
        } else {
            word.replace('_', " ")
        }
    });
    words.collect::<Vec<String>>().join(" ")
}

/// Whether a word is a name in the SQL of one of the drawing's stores.
fn is_in_tables(word: &str, drawing: &Drawing) -> bool {
    let parts = drawing.design()["parts"].as_object().into_iter().flat_map(|parts| parts.values());
    let texts = parts.filter_map(|part| part.get("database").or(part.get("ring"))?["tables"].as_str());
    texts
        .flat_map(|text| text.split(|letter: char| !letter.is_alphanumeric() && letter != '_'))
        .any(|name| name == word)
}

/// Extracts the cluster index and part key from a field path such as
/// `clusters[0].design.parts.db.database.replicas`.
pub fn part_of(field: &str) -> Option<(u8, &str)> {
    let (number, rest) = field.strip_prefix("clusters[")?.split_once(']')?;
    let key = rest.strip_prefix(".design.parts.").and_then(|rest| rest.split('.').next());
    Some((number.parse().ok()?, key.unwrap_or_default()))
}

/// Returns the ends of the wire that a field path such as `clusters[0].design.wires[2]` refers to.
pub fn wire_of<'d>(field: &str, drawing: &'d Drawing) -> Option<(&'d str, &'d str)> {
    let (place, _) = field.split_once(".design.wires[")?.1.split_once(']')?;
    drawing.wires().get(place.parse::<usize>().ok()?).copied()
}

/// A one-click edit that may fix an invalid drawing.
#[derive(Clone, Debug, PartialEq)]
pub enum Fix {
    Wire {
        from: String,
        to: String,
    },
    /// Adds a new part, wired to an existing one.
    Add {
        kind: Kind,
        beside: String,
    },
    /// Gives a query proxy to a database that has none.
    QueryProxy(String),
    Remove(String),
    Unwire {
        from: String,
        to: String,
    },
    /// Changes how a caller uses a wire's target.
    Mean {
        from: String,
        to: String,
        meaning: Meaning,
    },
}

impl Fix {
    /// Applies the fix to a drawing. On error, the drawing may be partly changed.
    pub fn make(&self, drawing: &mut Drawing) -> Result<(), String> {
        match self {
            Fix::Wire { from, to } => drawing.wire(from, to),
            Fix::Add { kind, beside } => drawing.add(*kind, Some(beside), None)?.unwired.map_or(Ok(()), Err),
            Fix::QueryProxy(key) => {
                drawing.set(key, "query_proxies", 1.into());
                Ok(())
            }
            Fix::Unwire { from, to } => {
                drawing.unwire(from, to);
                Ok(())
            }
            Fix::Mean { from, to, meaning } => {
                drawing.set_meaning((from, to), Some(*meaning));
                Ok(())
            }
            Fix::Remove(key) => {
                drawing.remove(key);
                Ok(())
            }
        }
    }
}

/// Returns suggested fixes for the component that makes a scenario invalid: edits that make it valid, or else
/// edits that move the error to another component. Removing the component is offered last.
pub fn fixes(scenario: &Value, cluster: usize, key: &str) -> Vec<Fix> {
    let drawing = Drawing::new(scenario["clusters"][cluster]["design"].clone());
    let mut others: Vec<&str> =
        drawing.parts().into_iter().map(|part| part.key).filter(|other| *other != key).collect();
    // What no part of its kind calls yet was most likely drawn for it, as an index is for a search service.
    let wired = drawing.wires();
    others.sort_by_key(|other| {
        let is_alike = |part: &str| drawing.kind(part) == drawing.kind(key);
        is_alike(other) || wired.iter().any(|(from, to)| to == other && is_alike(from))
    });
    let wire = |from: &str, to: &str| Fix::Wire { from: from.to_string(), to: to.to_string() };
    // Workers without a source get a wire from it, as the books draw that.
    let would_read = |(from, to): &(&str, &str)| {
        drawing.kind(from) == Some(Kind::Workers)
            && drawing.kind(to).is_some_and(Kind::is_channel)
            && drawing.sources_of(from).is_empty()
    };
    let pairs = others.into_iter().flat_map(|other| [(key, other), (other, key)]);
    let wires = pairs.filter(|pair| !would_read(pair)).map(|(from, to)| wire(from, to));
    // A log or a queue that cannot take the writes can still be told of them.
    let is_published = |(from, to): &&(&str, &str)| {
        drawing.kind(from) == Some(Kind::Service) && drawing.kind(to).is_some_and(Kind::is_channel)
    };
    let notifying = wired.iter().filter(is_published).map(|(from, to)| Fix::Mean {
        from: from.to_string(),
        to: to.to_string(),
        meaning: Meaning::Notifies,
    });
    let added = TRIED.map(|kind| Fix::Add { kind, beside: key.to_string() });
    let blamed = format!("clusters[{cluster}].design.parts.{key}");
    let proxy = (drawing.kind(key) == Some(Kind::Database)).then(|| Fix::QueryProxy(key.to_string()));
    let mut helping: Vec<(u8, Fix)> = proxy
        .into_iter()
        .chain(notifying)
        .chain(wires)
        .chain(added)
        .filter_map(|fix| ranked(scenario, cluster, &blamed, fix))
        .collect();
    let best = helping.iter().map(|(rank, _)| *rank).min();
    helping.retain(|(rank, _)| Some(*rank) == best);
    let removal = drawing.kind(key).map(|_| Fix::Remove(key.to_string()));
    let helping = helping.into_iter().map(|(_, fix)| fix);
    service_before(&drawing, key).into_iter().chain(helping).chain(removal).take(FIXES_MAX).collect()
}

/// For users who can call none of the drawn parts, suggests a service in front of one of them.
fn service_before(drawing: &Drawing, users: &str) -> Option<Fix> {
    let parts = drawing.parts();
    if drawing.kind(users) != Some(Kind::Users) || parts.iter().any(|part| may_call(Kind::Users, part.kind)) {
        return None;
    }
    let inner = parts.iter().find(|part| is_basic(Kind::Service, part.kind))?;
    Some(Fix::Add { kind: Kind::Service, beside: inner.key.to_string() })
}

/// Returns suggested fixes for a wire that makes a scenario invalid: other valid ways to use the wire's
/// target, and then removing the wire.
pub fn wire_fixes(scenario: &Value, cluster: usize, (from, to): (&str, &str)) -> Vec<Fix> {
    let drawing = Drawing::new(scenario["clusters"][cluster]["design"].clone());
    let possible = drawing.kind(from).zip(drawing.kind(to)).map_or(&[][..], |(from, to)| meanings(from, to));
    let other =
        |meaning: &Meaning| Fix::Mean { from: from.to_string(), to: to.to_string(), meaning: *meaning };
    let helping = possible.iter().filter_map(|meaning| ranked(scenario, cluster, "", other(meaning)));
    let running = helping.filter(|(rank, _)| *rank == 0).map(|(_, fix)| fix).take(FIXES_MAX - 1);
    running.chain([Fix::Unwire { from: from.to_string(), to: to.to_string() }]).collect()
}

/// Tries a fix and ranks it: 0 if the scenario becomes valid, 1 if the error moves away from the `blamed`
/// field, and `None` if the fix does not help.
fn ranked(scenario: &Value, cluster: usize, blamed: &str, fix: Fix) -> Option<(u8, Fix)> {
    let mut scenario = scenario.clone();
    let design = scenario.pointer_mut(&format!("/clusters/{cluster}/design"))?;
    let mut changed = Drawing::new(design.clone());
    fix.make(&mut changed).ok()?;
    *design = changed.design().clone();
    let Err(error) = from_tree(&scenario, None) else { return Some((0, fix)) };
    let rest = error.field().and_then(|field| field.strip_prefix(blamed));
    // A meaning is changed only if that is all it takes.
    let helps = !matches!(fix, Fix::Mean { .. })
        && rest.is_none_or(|rest| !rest.is_empty() && !rest.starts_with('.'));
    helps.then_some((1, fix))
}
