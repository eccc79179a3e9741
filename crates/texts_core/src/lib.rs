//! Looks up, fills in and translates texts, as `faultline_texts` describes. That crate re-exports this one.
//!
//! This crate's [`text!`] has only the texts of `static/texts/en.simulator.json`. The crates that simulate use
//! it, so that a change to any other sentence does not rebuild them.

mod numbers;
mod translation;
mod untranslated;

pub use numbers::localised;
use std::fmt::Display;
pub use translation::{
    MARKS, TAG, Translation, choice, content, in_english, language, name, plain, separator, stamp,
    title_separator, translate,
};
pub use untranslated::{quote_english, split_english, with_readable_error};

include!(concat!(env!("OUT_DIR"), "/english.rs"));

/// Hashes a text key with 32-bit FNV-1a. `tests/program/texts.rs` checks that no two keys collide.
pub const fn number(key: &str) -> u32 {
    let (key, mut number, mut at) = (key.as_bytes(), 0x811c_9dc5, 0);
    while at < key.len() {
        number = (number ^ key[at] as u32).wrapping_mul(0x0100_0193);
        at += 1;
    }
    number
}

/// Looks up one of the simulator's texts by key, and fills in its placeholders.
#[macro_export]
macro_rules! text {
    ($key:tt $($values:tt)*) => {
        $crate::lookup!($crate::english!($key), $key $($values)*)
    };
}

/// Expands [`text!`], given the English text of its key.
#[macro_export]
macro_rules! lookup {
    ($english:expr, $key:tt) => {
        $crate::plain(const { $crate::number($key) }, $english)
    };
    ($english:expr, $key:tt, $($name:ident $(= $value:expr)?),+ $(,)?) => {
        $crate::said(
            const { $crate::number($key) },
            $english,
            concat!($(stringify!($name), ","),+),
            &[$(&$crate::value!($name $(= $value)?)),+],
        )
    };
}

/// Expands an argument of [`text!`] to its value: `name`, or the expression in `name = value`.
#[macro_export]
macro_rules! value {
    ($name:ident) => {
        $name
    };
    ($name:ident = $value:expr) => {
        $value
    };
}

/// Translates a text and fills in its placeholders. Called by [`text!`].
pub fn said(number: u32, english: &'static str, names: &str, values: &[&dyn Display]) -> String {
    filled(plain(number, english), names, values)
}

/// Fills in the placeholders of a text that is chosen at run time. `names` is a comma-separated list, and
/// `values` has their values in the same order.
pub fn filled(text: &str, names: &str, values: &[&dyn Display]) -> String {
    let mut result = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('{') {
        let Some((place, after)) = after.split_once('}') else { break };
        result.push_str(before);
        let (name, forms) = place.split_once(':').unwrap_or((place, ""));
        let value = names.split(',').position(|known| known == name).and_then(|at| values.get(at));
        match value.map(ToString::to_string) {
            Some(value) if forms.contains('|') => result.push_str(numbers::form(forms, &value)),
            Some(value) => result.push_str(&numbers::with_decimal_mark(value)),
            // An unknown placeholder fails a test; users see its name.
            None => result.push_str(name),
        }
        rest = after;
    }
    result.push_str(rest);
    result
}

/// Puts commas between the thousands of an integer.
pub fn grouped(digits: &str) -> String {
    let mut out = String::new();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) && !out.ends_with('-') {
            out.push(',');
        }
        out.push(digit);
    }
    out
}
