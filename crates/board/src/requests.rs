//! The text format of the board's request editor, with one line for each kind of request.
//!
//! ```text
//! 3 look: read seats
//! book: read seats, write if unchanged seats, append payments
//! ```
//!
//! A leading number is the request's relative weight. Kinds of data that a line names are added to the
//! workload automatically.

use super::data::{kind, sync_workload_kinds};
use super::drawing::{fields, inner};
use faultline_quantity::typed::{Field, Reading};
use faultline_scenario::requests::idle_label;
use faultline_scenario::requests::statement::Statement;
use faultline_scenario::tables::are_statements;
use serde_json::{Map, Value, json};

/// The default name of a request that the user typed into the request editor without one.
const UNNAMED: &str = "request";

/// Formats a scenario's requests for the editor; empty if every request is a single read or write.
pub fn requests_of(scenario: &Value) -> String {
    let kinds = scenario["workload"]["requests"].as_object();
    let share = |kind: &Value| match kind["share"].as_str() {
        // No number yet.
        Some(typed) => typed.to_string(),
        None => kind["share"].as_f64().unwrap_or(1.0).to_string(),
    };
    // Numbers stand on all lines or on none.
    let has_shares = kinds.is_some_and(|kinds| kinds.values().any(|kind| share(kind) != "1"));
    let line = |(name, kind): (&String, &Value)| {
        let share = if has_shares { format!("{} ", share(kind)) } else { String::new() };
        format!("{share}{name}: {}", steps_in_line(kind))
    };
    kinds.into_iter().flatten().map(line).collect::<Vec<String>>().join("\n")
}

fn steps_in_line(request: &Value) -> String {
    let steps = Vec::from_iter(
        request["steps"].as_array().into_iter().flatten().filter_map(Value::as_str).map(String::from),
    );
    if are_statements(&steps) {
        Vec::from_iter(steps.join("; ").split_whitespace()).join(" ")
    } else {
        steps.join(", ").replace('_', " ")
    }
}

/// Returns the warnings about the steps of a scenario's requests.
pub fn warnings(scenario: &Value) -> Vec<String> {
    let requests = scenario["workload"]["requests"].as_object().into_iter().flatten();
    let warning =
        |(_, request): (_, &Value)| idle_label(request["steps"].as_array()?.iter().filter_map(Value::as_str));
    requests.filter_map(warning).collect()
}

/// Splits a request's title into its first word (its share of the load, if it is a number) and the rest. A
/// space between thousands, as in `1 000 watch`, does not end the word.
fn share_and_name(title: &str) -> (&str, &str) {
    let is_thousands = |word: &&str| word.len() == 3 && word.bytes().all(|byte| byte.is_ascii_digit());
    let mut words = title.split(' ');
    let end = words.next().map_or(0, str::len) + " 000".len() * words.take_while(is_thousands).count();
    (&title[..end], title[end..].trim_start())
}

/// Replaces a scenario's requests with those in the editor's text. A step that cannot be parsed is kept, so
/// that validation can report it.
pub fn write_requests(scenario: &mut Value, written: &str) {
    let mut kinds = Map::new();
    for line in written.lines().filter(|line| !line.trim().is_empty()) {
        // A colon can also begin a parameter.
        let has_title = |(title, _): &(&str, &str)| {
            !(are_statements(&[title.to_string()]) && title.split_whitespace().count() > 3)
        };
        let (title, steps) = line.split_once(':').filter(has_title).unwrap_or(("", line));
        let (first, rest) = share_and_name(title.trim());
        let (share, title) = match Field::called("").read(first) {
            Reading::Number(share) => (json!(share), rest),
            // Whoever typed `1,000` has to say which number that is.
            Reading::Either(_) => (json!(first), rest),
            Reading::Nothing | Reading::Wrong(_) => (json!(1.0), title),
        };
        let mut name = kind(title);
        if name.is_empty() {
            name = UNNAMED.to_string();
        }
        while kinds.contains_key(&name) {
            name.push('2');
        }
        let (before, sql) = (&scenario["workload"]["requests"][&name], [steps.trim().to_string()]);
        let steps = match are_statements(&Vec::from_iter(steps.split(',').take(1).map(String::from))) {
            // The line shows statements without their line breaks.
            true if steps_in_line(before) == sql[0] => before["steps"].clone(),
            true => json!(sql),
            false => steps.split(',').map(step).filter(|step| !step.is_empty()).collect(),
        };
        let kind =
            if share == 1.0 { json!({"steps": steps}) } else { json!({"share": share, "steps": steps}) };
        kinds.insert(name, kind);
    }
    let workload = fields(inner(scenario, "workload"));
    if kinds.is_empty() {
        workload.remove("requests");
    } else {
        workload.insert("requests".to_string(), Value::Object(kinds));
    }
    crate::tables::forget_lost_requests(scenario);
    sync_workload_kinds(scenario);
}

/// Normalizes a typed step to file syntax: `Write if unchanged Seats` becomes `write_if_unchanged seats`.
fn step(written: &str) -> String {
    let words: Vec<&str> = written.split(|letter: char| letter.is_whitespace() || letter == '_').collect();
    let words = words.into_iter().filter(|word| !word.is_empty()).collect::<Vec<&str>>().join(" ");
    words.to_ascii_lowercase().replace("write if unchanged", "write_if_unchanged")
}

/// Returns the name of each kind of request, with those of its steps that can be parsed.
pub(super) fn statements(scenario: &Value) -> impl Iterator<Item = (&String, Vec<Statement>)> {
    scenario["workload"]["requests"].as_object().into_iter().flatten().map(|(name, kind)| {
        let steps = kind["steps"].as_array().into_iter().flatten().filter_map(Value::as_str);
        (name, steps.filter_map(|step| Statement::parse(step).ok()).collect())
    })
}

/// Returns the SQL equivalent of the steps of all requests.
pub fn sql_of(scenario: &Value) -> String {
    let of_request = |(name, steps): (&String, Vec<Statement>)| {
        steps.iter().fold(format!("-- {name}"), |sql, step| sql + "\n" + &step.sql())
    };
    statements(scenario)
        .filter(|(_, steps)| !steps.is_empty())
        .map(of_request)
        .collect::<Vec<String>>()
        .join("\n\n")
}

/// Returns the data categories, such as `seats`, that the scenario's requests access.
pub(super) fn data_of_requests(scenario: &Value) -> Vec<String> {
    let steps: Vec<Statement> = statements(scenario).flat_map(|(_, steps)| steps).collect();
    let rows = steps.iter().flat_map(Statement::rows).map(|row| row.data.clone());
    rows.filter(|data| !data.is_empty() && kind(data) == *data).collect()
}
