//! Names, numbers and lists as all exercises write them.

use faultline_texts::{localised, text};

pub const CLIENTS: [&str; 4] = ["Ada", "Bob", "Cy", "Dee"];
pub const SERVERS: [&str; 12] = ["A", "B", "C", "D", "E", "F", "G", "H", "I", "J", "K", "L"];
pub const TRANSACTIONS: [&str; 4] = ["T1", "T2", "T3", "T4"];
pub const KEYS: [&str; 4] = ["x", "y", "z", "u"];

/// Joins items with commas, or returns the word "none" for an empty list.
pub fn list(items: impl IntoIterator<Item: ToString>) -> String {
    let text = joined(items, ", ");
    if text.is_empty() { text!("exercise.none").into() } else { text }
}

pub fn joined(items: impl IntoIterator<Item: ToString>, separator: &str) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(separator)
}

/// The names of the servers with these indexes.
pub fn servers(indexes: &[usize]) -> Vec<&'static str> {
    indexes.iter().map(|index| SERVERS[*index]).collect()
}

pub fn vector(entries: &[i64]) -> String {
    format!("[{}]", joined(entries, ","))
}

/// Formats a number with the separators of the reader's language, with at most four decimals below 100, and
/// two otherwise.
pub fn number(value: impl Into<f64>) -> String {
    let value: f64 = value.into();
    decimal(value, if value.abs() < 100.0 { 4 } else { 2 })
}

/// Formats a number with at most `decimals` decimal places.
pub fn decimal(value: f64, decimals: usize) -> String {
    let digits = format!("{:.decimals$}", value.abs());
    let (whole, fraction) = digits.split_once('.').unwrap_or((&digits, ""));
    let mut text = String::from(if value < 0.0 { "-" } else { "" });
    for (index, digit) in whole.chars().enumerate() {
        if index > 0 && (whole.len() - index) % 3 == 0 {
            text.push(',');
        }
        text.push(digit);
    }
    let fraction = fraction.trim_end_matches('0');
    localised(if fraction.is_empty() { text } else { format!("{text}.{fraction}") })
}
