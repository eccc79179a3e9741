//! Finds Unicode spaces where YAML needs an ASCII space.
//!
//! Text copied from a web page often has no-break spaces. YAML reads them as letters, so the file gets another structure, or an error
//! that points elsewhere.

use crate::ImportError;
use std::ops::Range;

/// A line and a column, both from 1.
pub type Position = (usize, usize);

/// Maximum number of Unicode spaces that are examined in a line.
const PER_LINE_MAX: usize = 8;

/// Returns an error for the first non-ASCII space that is used as YAML syntax, up to `last_line`. Comments,
/// values and the sorted source ranges `literals` may contain any character.
pub fn check(text: &str, last_line: usize, literals: &[Range<Position>]) -> Result<(), ImportError> {
    for (line, content) in (1..=last_line).zip(text.lines()) {
        let spaces = (1..).zip(content.char_indices()).filter(|(_, (_, letter))| is_unicode_space(*letter));
        for (column, (at, character)) in spaces.take(PER_LINE_MAX) {
            let literal = literals.get(literals.partition_point(|literal| literal.end <= (line, column)));
            if !literal.is_some_and(|literal| literal.contains(&(line, column)))
                && is_syntax(&content[..at], &content[at + character.len_utf8()..])
            {
                return Err(ImportError::UnicodeSpace { line, column, character });
            }
        }
    }
    Ok(())
}

/// Returns the name that an error message uses for a space or invisible character.
pub fn name(character: char) -> &'static str {
    match character {
        '\u{a0}' | '\u{2007}' | '\u{202f}' => "a no-break space",
        _ if character.is_whitespace() => "a Unicode space",
        _ => "an invisible character",
    }
}

fn is_unicode_space(letter: char) -> bool {
    !letter.is_ascii() && letter.is_whitespace() || matches!(letter, '\u{200b}' | '\u{2060}' | '\u{feff}')
}

/// Returns whether the position between two halves of a line is YAML syntax: in the indentation, after a
/// list's dash, or beside a key's colon.
fn is_syntax(before: &str, after: &str) -> bool {
    if before.starts_with('#') || before.contains(" #") {
        return false;
    }
    let is_in_braces = before.contains(" {") || before.starts_with('{');
    let entry = if is_in_braces { before.rsplit(['{', ',']).next().unwrap_or(before) } else { before };
    let entry = entry.trim_start_matches([' ', '\t', '-']).trim_end();
    let is_key = |key: &str| key.chars().all(|letter| letter.is_alphanumeric() || "._-<\"'".contains(letter));
    match entry.strip_suffix(':') {
        Some(key) => is_key(key),
        None => entry.is_empty() || is_key(entry) && after.trim_start().starts_with(':'),
    }
}
