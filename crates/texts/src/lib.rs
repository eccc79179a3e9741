//! Faultline's user-facing texts, looked up by key so that they can be translated.
//!
//! The English texts are in `static/texts/en.json`, one object that maps keys to texts. [`text!`] inlines a
//! text at compile time, so a missing key is a compile error, and each text is downloaded with the code that
//! uses it.
//!
//! In a text, `{name}` is a placeholder, and `{name:write|writes}` selects a form: the first if `name` is 1
//! or true. So a sentence with an optional ending is still one text, and each language can choose its own
//! word order: `read an old version{from_cache:, from the cache|}`. Callers pass numbers already formatted.
//!
//! A [`Translation`] replaces some of these texts, and texts of data files ([`content`]).
//! `docs/authoring/translating.md` explains how to make one. A text that is missing, or was translated from an older
//! English wording, falls back to English.
//!
//! Refusals that a user can cause on the page are translated. Never translated: errors that only a hand-written file
//! or a link can cause, output of the command line alone, the keywords of typed steps, and identifiers: field paths,
//! row keys, nodes, roles and checks. Names of designs and parts are translated only for display ([`name`]). Displayed
//! lists are joined with [`separator`]. [`with_readable_error`] marks an error that stays English.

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

/// Looks up a translated text by key. `text!("files.title")` is a `&'static str`. With placeholder values, as
/// in `text!("figure.run", title, seed, seconds = end_ns / 1_000_000_000)`, the result is a `String`.
#[macro_export]
macro_rules! text {
    ($key:tt) => {
        $crate::plain(const { $crate::number($key) }, $crate::english!($key))
    };
    ($key:tt, $($name:ident $(= $value:expr)?),+ $(,)?) => {
        $crate::said(
            const { $crate::number($key) },
            $crate::english!($key),
            concat!($(stringify!($name), ","),+),
            &[$(&$crate::value!($name $(= $value)?)),+],
        )
    };
}

/// Expands an argument of [`text!`] to its value: `name`, or the expression in `name = value`.
#[doc(hidden)]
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
