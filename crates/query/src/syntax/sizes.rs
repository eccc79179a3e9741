//! What comments say about a table or a column: `1M rows`, `1000 values, skewed`, `copy of channels.name`.
//! Any other words are an ordinary comment.

use super::tokens::Token;
use crate::QueryError;
use faultline_setting::shortened;
use faultline_texts_core::text;

/// Maximum number of rows of a table, and of values of a column.
pub const SIZE_MAX: f64 = 1e12;

#[derive(Clone, Debug, Default)]
pub struct Sizes {
    pub rows: Option<u64>,
    pub values: Option<u64>,
    pub is_skewed: bool,
    /// What follows `copy of`, and what follows `by` after that.
    pub copy_of: Option<(String, Option<String>)>,
}

pub fn read(comment: &Token) -> Result<Sizes, QueryError> {
    let words = comment.text.split_whitespace().map(|word| word.trim_matches([',', ';', '.', '(', ')', '~']));
    let words = Vec::from_iter(words);
    let is =
        |place: usize, wanted: &str| words.get(place).is_some_and(|word| word.eq_ignore_ascii_case(wanted));
    let is_prose =
        |place: usize| ["the", "a", "an", "its", "their", "this", "each"].iter().any(|word| is(place, word));
    let mut sizes = Sizes::default();
    for place in 0..words.len() {
        if is(place, "rows") || is(place, "row") {
            sizes.rows = count_before(&words[..place], comment.line)?.or(sizes.rows);
        } else if is(place, "values") || is(place, "value") {
            sizes.values = count_before(&words[..place], comment.line)?.or(sizes.values);
        } else if is(place, "skewed") {
            sizes.is_skewed = place == 0 || !is(place - 1, "not");
        } else if is(place, "copy")
            && is(place + 1, "of")
            && !(place > 0 && is(place - 1, "a"))
            && !is_prose(place + 2)
        {
            let by = words.get(place + 4).filter(|_| is(place + 3, "by")).map(ToString::to_string);
            sizes.copy_of = words.get(place + 2).map(|source| (source.to_string(), by));
        }
    }
    Ok(sizes)
}

/// Reads a number of rows or values, as it would stand in a comment.
pub fn read_size(typed: &str) -> Result<u64, String> {
    let count = count_before(&Vec::from_iter(typed.split_whitespace()), 1).map_err(|error| error.message)?;
    count.ok_or_else(|| text!("sql.size", typed = shortened(typed)))
}

/// Reads the number at the end of some words: `1000`, `1,000`, `2.5M` or `3 million`.
fn count_before(words: &[&str], line: usize) -> Result<Option<u64>, QueryError> {
    let words = words.strip_suffix(&["distinct"]).unwrap_or(words);
    let Some((last, before)) = words.split_last() else { return Ok(None) };
    let is_number =
        |word: &&str| word.trim_start_matches('-').starts_with(|letter: char| letter.is_ascii_digit());
    let typed = match before.last().copied().filter(is_number) {
        Some(digits) if factor(last).is_some() || is_number(last) => format!("{digits} {last}"),
        _ if is_number(last) => last.to_string(),
        _ => return Ok(None),
    };
    let digits = typed.trim_end_matches(char::is_alphabetic);
    // A comma separates thousands only if three digits follow it.
    let has_groups = digits.trim().split([',', ' ']).skip(1).all(|group| group.len() == 3);
    let number = digits.replace([',', '_', ' '], "").parse::<f64>().ok().filter(|_| has_groups);
    let count = number.zip(factor(&typed[digits.len()..])).map(|(number, factor)| number * factor);
    match count.filter(|count| (1.0..=SIZE_MAX).contains(count) && (count - count.round()).abs() < 1e-3) {
        Some(count) => Ok(Some(count.round() as u64)),
        None => Err(QueryError::invalid(line, text!("sql.size", typed = shortened(&typed)))),
    }
}

fn factor(suffix: &str) -> Option<f64> {
    Some(match suffix.to_ascii_lowercase().as_str() {
        "" => 1.0,
        "k" | "thousand" => 1e3,
        "m" | "million" => 1e6,
        "b" | "g" | "bn" | "billion" => 1e9,
        "t" | "trillion" => 1e12,
        _ => return None,
    })
}
