//! Names the queries, as a scenario allows for its requests.

use faultline_scenario::limits::PART_CHARS_MAX;
use faultline_tables::outline::{Outline, Verb};
use faultline_tables::schema::Schema;
use std::collections::BTreeSet;

/// Returns names such as `insert-orders`, `add-orders` and `orders`, each shorter than the last.
fn usual_names(outlines: &[Outline], schema: &Schema) -> Option<Vec<String>> {
    let main = outlines.iter().min_by_key(|own| (own.verb != Verb::Insert, !own.is_write()))?;
    let table = &schema.tables[*main.tables.first()?].name;
    let verbs = match main.verb {
        Verb::Select => ["select", "get"],
        Verb::Insert => ["insert", "add"],
        Verb::Update => ["update", "set"],
        Verb::Delete => ["delete", "del"],
    };
    let bare = table.starts_with(|letter: char| letter.is_ascii_alphabetic()).then(|| table.clone());
    Some(verbs.iter().map(|verb| format!("{verb}-{table}")).chain(bare).collect())
}

/// Returns the first name that fits. Otherwise it cuts the first one after a word, unless only one would remain.
fn fitting(names: &[String], length: usize) -> &str {
    let cut = || {
        let first = &names[0];
        let words = first[..=length].rsplit_once('-').map(|(words, _)| words);
        words.filter(|own| names.len() == 1 || own.contains('-')).unwrap_or(&first[..length])
    };
    names.iter().map(String::as_str).find(|own| own.len() <= length).unwrap_or_else(cut).trim_end_matches('-')
}

/// Returns a name that is not taken yet, and takes it. `given` is the one that the log has.
pub fn free(
    given: Option<&str>,
    outlines: &[Outline],
    schema: &Schema,
    taken: &mut BTreeSet<String>,
) -> String {
    let given = given.filter(|name| name.starts_with(|letter: char| letter.is_ascii_alphabetic()));
    let names = given.map(|own| vec![own.to_string()]).or_else(|| usual_names(outlines, schema));
    let plain =
        |name: String| name.to_ascii_lowercase().replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
    let names = Vec::from_iter(names.unwrap_or(vec![String::new()]).into_iter().map(plain));
    let with_ending = |ending: String| fitting(&names, PART_CHARS_MAX - ending.len()).to_string() + &ending;
    let endings = [String::new()].into_iter().chain((2..).map(|number| format!("-{number}")));
    endings.map(with_ending).find(|name| taken.insert(name.clone())).unwrap_or_default()
}
