//! Diagnoses common typing mistakes in JSON and TOML. A parser reports what it expected, but the file's
//! author needs to know what they typed wrong.

use crate::document::parse_tree;
use serde_json::Value;

/// The typographic quotation marks that word processors and phones insert.
pub const CURLY_QUOTES: [char; 8] = ['“', '”', '„', '‘', '’', '‚', '«', '»'];

/// Parses a JSON file that a person may have written or pasted. The error names a typing mistake if one is
/// recognized, and always the line and column.
pub fn parse_json(text: &str) -> Result<Value, String> {
    parse_tree(text).map_err(|error| match in_json(text, &error) {
        Some(advice) => format!("{advice} (line {}, column {})", error.line(), error.column()),
        None => error.to_string(),
    })
}

/// Returns advice on the mistake that has caused a JSON parser's error, if one is recognized.
pub(crate) fn in_json(text: &str, error: &serde_json::Error) -> Option<&'static str> {
    // A string that is not closed is noticed behind the end of its line.
    let line = text.split('\n').nth(error.line().saturating_sub(1 + usize::from(error.column() == 0)));
    other_language(text).or_else(|| in_line(line?, true))
}

/// Detects Markdown, YAML or TOML in text that should be JSON, and returns advice on how to fix it.
pub fn other_language(text: &str) -> Option<&'static str> {
    let lines = || text.lines().map(str::trim).filter(|line| !line.is_empty());
    if lines().any(|line| line.starts_with("```")) {
        return Some("this is Markdown; keep only what stands between the two lines that begin with ```");
    }
    let first = lines().find(|line| !line.starts_with('#'))?;
    let is_name =
        |name: &str| name.trim_end().chars().all(|letter| letter.is_alphanumeric() || "_-$".contains(letter));
    let is_before =
        |mark: char| first.split_once(mark).is_some_and(|(name, _)| !name.is_empty() && is_name(name));
    if first == "---" || is_before(':') && !first.contains("://") {
        Some("this is YAML; convert it to JSON, for example by `yq -o json`")
    } else if is_before('=') {
        Some("this is TOML; convert it to JSON")
    } else {
        None
    }
}

/// Returns advice on the first typing mistake in the line at which a parser failed, if one is recognized.
pub fn in_line(line: &str, is_json: bool) -> Option<&'static str> {
    let (mut quote, mut has_curly, mut lists, mut before) = (None, false, 0, ' ');
    let mut letters = line.chars().peekable();
    while let Some(letter) = letters.next() {
        let next = letters.peek().copied().unwrap_or(' ');
        match letter {
            '\\' if quote == Some('"') => drop(letters.next()),
            _ if quote == Some(letter) => quote = None,
            _ if quote.is_some() => has_curly |= CURLY_QUOTES.contains(&letter),
            _ if CURLY_QUOTES.contains(&letter) => return Some(CURLY),
            '\'' if is_json => return Some("a single quote; write \" in its place"),
            '"' | '\'' => quote = Some(letter),
            '#' | '/' => return is_json.then_some("a comment, which JSON does not have; leave it out"),
            '[' => lists += 1,
            ':' | '=' => lists = 0,
            ',' if lists == 0 && before.is_ascii_digit() && next.is_ascii_digit() => {
                return Some(
                    "a comma within a number; write a point for a decimal comma (0.9), and nothing between thousands",
                );
            }
            '\u{a0}' | '\u{202f}' | '\u{200b}' => {
                return Some("a special space character; replace it with a plain space");
            }
            '–' | '−' => return Some("a dash; write - in its place"),
            _ => {}
        }
        before = letter;
    }
    (has_curly && quote.is_some()).then_some(CURLY)
}

const CURLY: &str = "a curly quote; write a straight one (\") in its place";
