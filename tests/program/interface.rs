//! What scripts could rely on is still there. `tests/released/N/interface.txt` has a line for each command, flag, setting,
//! name, JSON field and tool for assistants. Files in its commands are relative to the checkout, where cargo runs the tests.

use crate::assistants::Assistant;
use crate::command_line::{error, faultline, out};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const RELEASE_2: &str = include_str!("../released/2/interface.txt");
const RELEASE_6: &str = include_str!("../released/6/interface.txt");
const RELEASE_5: &str = include_str!("../released/5/interface.txt");

/// Fails with those lines of a kind that are not offered. `split` divides a line into a question and one of its answers.
fn assert_offered(
    recorded: &'static str,
    kind: &str,
    split: impl Fn(&'static str) -> (&'static str, &'static str),
    mut answers_to: impl FnMut(&str) -> BTreeSet<String>,
) {
    let promised: Vec<&str> =
        recorded.lines().filter_map(|line| line.strip_prefix(kind)?.strip_prefix(' ')).collect();
    assert!(promised.len() > 30, "only {} lines of the kind `{kind}`", promised.len());
    let mut offered = BTreeMap::new();
    let is_missing = |line: &&'static str| {
        let (question, answer) = split(line);
        !offered.entry(question).or_insert_with(|| answers_to(question)).contains(answer)
    };
    let missing: Vec<&str> = promised.into_iter().filter(is_missing).collect();
    assert!(missing.is_empty(), "of the kind `{kind}`, these are missing: {missing:#?}");
}

fn at_last_space(line: &str) -> (&str, &str) {
    line.rsplit_once(' ').unwrap_or(("", line))
}

fn at_colon(line: &str) -> (&str, &str) {
    line.split_once(": ").expect("a command, a colon and a name")
}

fn printed(command: &str, option: &str) -> String {
    let output = faultline(&command.split_whitespace().chain([option]).collect::<Vec<_>>());
    assert_ne!(output.status.code(), Some(2), "{command} {option}: {}", error(&output));
    out(&output)
}

fn answer(command: &str) -> Value {
    serde_json::from_str(&printed(command, "--json")).expect("it is JSON")
}

fn column(rows: &Value, name: &str) -> BTreeSet<String> {
    rows.as_array().expect("a list").iter().filter_map(|row| Some(row[name].as_str()?.to_string())).collect()
}

/// The path of every field below `path`.
fn fields(value: &Value, path: &str) -> BTreeSet<String> {
    match value {
        Value::Array(entries) => {
            entries.iter().flat_map(|entry| fields(entry, &format!("{path}[]"))).collect()
        }
        Value::Object(object) => {
            let paths = object.iter().map(|(name, value)| (format!("{path}.{name}"), value));
            paths.flat_map(|(path, value)| fields(value, &path).into_iter().chain([path])).collect()
        }
        _ => BTreeSet::new(),
    }
}

#[test]
fn every_command_and_flag_of_release_2_is_in_the_help() {
    // The word that a line of the help explains; a short flag may stand before it.
    let explained = |command: &str| {
        let help = printed(command, "--help");
        let words = help.lines().filter_map(|line| line.split_whitespace().find(|word| !word.ends_with(',')));
        words.map(|word| word.split(['[', '=', '.']).next().unwrap_or(word).to_string()).collect()
    };
    assert_offered(RELEASE_6, "command", at_last_space, explained);
    assert_offered(RELEASE_6, "flag", at_last_space, explained);
}

#[test]
fn every_setting_and_bundled_name_of_release_2_is_listed() {
    assert_offered(
        RELEASE_6,
        "setting",
        |line| ("schema --settings", line),
        |command| column(&answer(command), "path"),
    );
    assert_offered(RELEASE_2, "name", at_colon, |command| column(&answer(command), "name"));
}

#[test]
fn every_json_field_of_release_2_is_printed() {
    assert_offered(RELEASE_2, "field", at_colon, |command| {
        let mut printed = fields(&answer(command), "");
        // One crash breaks this design now. The fields of a cut are printed where a cut is what breaks it.
        if command.starts_with("break first-minute") {
            printed.extend(fields(&answer(&format!("{command} --faults any-cut")), ""));
        }
        printed
    });
}

#[test]
fn every_json_field_of_the_commands_of_release_5_is_printed() {
    assert_offered(RELEASE_5, "field", at_colon, |command| fields(&answer(command), ""));
}

#[test]
fn every_tool_of_release_2_takes_the_arguments_that_it_took() {
    let tools = Assistant::new(&[]).ask("tools/list", json!({}))["result"]["tools"].take();
    assert_offered(RELEASE_6, "tool", at_last_space, |name| {
        match tools.as_array().expect("a list").iter().find(|tool| tool["name"] == name) {
            Some(tool) => {
                tool["inputSchema"]["properties"].as_object().expect("arguments").keys().cloned().collect()
            }
            None => column(&tools, "name"),
        }
    });
}
