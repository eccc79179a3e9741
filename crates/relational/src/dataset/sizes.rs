//! Reads the sizes and the copies in comments: `1M rows`, `1000 values, skewed`, `copy of users.name`. Each is a whole clause of its comment, so prose such
//! as `1 row per user` is none.

use crate::error::{Result, fail, shortened};

/// Most rows of a table, and values of a column.
const SIZE_MAX: f64 = 1e12;

#[derive(Clone, Copy, Debug, Default)]
pub struct Sizes {
    pub rows: Option<u64>,
    pub values: Option<u64>,
    pub is_skewed: bool,
}

/// What `copy of channels.name by channel_id` or `copy of videos` names.
#[derive(Clone, Debug)]
pub struct Original {
    pub table: String,
    pub column: Option<String>,
    pub by: Option<String>,
}

pub fn read_copy(comment: &str) -> Option<Original> {
    comment.split([';', ',']).find_map(|clause| {
        let words = Vec::from_iter(clause.trim().trim_end_matches('.').split_whitespace());
        let (name, by) = match words[..] {
            [copy, "of", name] if copy.eq_ignore_ascii_case("copy") => (name, None),
            [copy, "of", name, "by", by] if copy.eq_ignore_ascii_case("copy") => (name, Some(by.to_string())),
            _ => return None,
        };
        let (table, column) =
            name.rsplit_once('.').map_or((name, None), |(table, column)| (table, Some(column.to_string())));
        Some(Original { table: table.to_string(), column, by })
    })
}

pub fn read(comment: &str) -> Result<Sizes> {
    let mut sizes = Sizes::default();
    let comment = comment.to_lowercase();
    for clause in comment
        .split([';', ':', '(', ')'])
        .flat_map(|part| part.split(", "))
        .flat_map(|part| part.split(". "))
    {
        let clause =
            clause.trim().trim_end_matches(['.', ',']).trim_start_matches("about ").trim_start_matches('~');
        let without = |ends: &[&str]| ends.iter().find_map(|end| clause.strip_suffix(end));
        if let Some(number) = without(&[" rows", " row"]) {
            sizes.rows = count(number, 0.0)?.or(sizes.rows);
        } else if let Some(number) = without(&[" distinct values", " values", " value"]) {
            sizes.values = count(number, 1.0)?.or(sizes.values);
        }
        sizes.is_skewed |= clause == "skewed";
    }
    Ok(sizes)
}

/// Reads `1000`, `1,000`, `2.5m` or `3 million`. Returns `None` for words.
fn count(typed: &str, least: f64) -> Result<Option<u64>> {
    let digits = typed.trim_end_matches(char::is_alphabetic);
    let factor = match &typed[digits.len()..] {
        "" => 1.0,
        "k" | "thousand" => 1e3,
        "m" | "million" => 1e6,
        "b" | "g" | "bn" | "billion" => 1e9,
        "t" | "trillion" => 1e12,
        _ if typed.contains(' ') => return Ok(None),
        _ => f64::NAN,
    };
    if !digits.contains(|own: char| own.is_ascii_digit())
        || digits.contains(char::is_alphabetic) && digits.parse::<f64>().is_err()
    {
        return Ok(None);
    }
    // A comma separates thousands only if three digits follow it.
    let has_groups = digits.trim().split([',', ' ']).skip(1).all(|group| group.len() == 3);
    let number = digits.replace([',', '_', ' '], "").parse::<f64>().ok().filter(|_| has_groups);
    match number.map(|number| number * factor) {
        Some(count) if (least..=SIZE_MAX).contains(&count) && (count - count.round()).abs() < 1e-3 => {
            Ok(Some(count.round() as u64))
        }
        _ => fail!(
            DEFINITION,
            "{} is no size; write a whole number from {least} to 1T, such as 5000 or 2.5M",
            shortened(typed)
        ),
    }
}

/// Reads a number of rows as it would stand in a comment, such as `2.5M`.
pub fn read_size(typed: &str) -> Option<u64> {
    read(&format!("{} rows", typed.trim())).ok()?.rows
}
