//! What Faultline says to people, by key, so that it can be translated.
//!
//! The English texts are `static/texts/en.json`: one object, key → text. [`text!`] takes one from there while the program
//! is compiled, so that a key without a text is an error, and each text is downloaded with the code that says it. In a text,
//! `{name}` stands for what is filled in, and `{name:write|writes}` for one of two forms: the first if `name` is 1, or holds.
//! So a sentence with an end that it does not always have is one text too, and every language orders its words as it likes:
//! `read an old version{from_cache:, from the cache|}`. Numbers come written as they are to be read.
//!
//! A [`Translation`] has other words for some of these texts, and for texts of data files ([`content`]). `docs/translating.md` says how
//! one is made. What it lacks, or has only for an older English text, is said in English.
//!
//! Said in English everywhere: what is wrong with a file or a link that somebody wrote (the command line says the same), what
//! only the command line says, and names of nodes, roles and checks.

mod numbers;
mod translation;

pub use numbers::localised;
use std::fmt::Display;
pub use translation::{MARKS, TAG, Translation, content, language, plain, stamp, translate};

include!(concat!(env!("OUT_DIR"), "/english.rs"));

/// Of a key: FNV-1a, 32 bits. `tests/program/texts.rs` holds that no two keys have the same.
pub const fn number(key: &str) -> u32 {
    let (key, mut number, mut at) = (key.as_bytes(), 0x811c_9dc5, 0);
    while at < key.len() {
        number = (number ^ key[at] as u32).wrapping_mul(0x0100_0193);
        at += 1;
    }
    number
}

/// The text of a key: `text!("files.title")` as a `&'static str`; with something to fill in,
/// `text!("figure.run", title, seed, seconds = end_ns / 1_000_000_000)`, as a `String`.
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

/// For [`text!`].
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

/// For [`text!`].
pub fn said(number: u32, english: &'static str, names: &str, values: &[&dyn Display]) -> String {
    filled(plain(number, english), names, values)
}

/// A text with something filled in, for one of several texts that say the same things. Names have commas between them, and
/// each has its value at the same place.
pub fn filled(text: &str, names: &str, values: &[&dyn Display]) -> String {
    let mut said = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('{') {
        let Some((place, after)) = after.split_once('}') else { break };
        said.push_str(before);
        let (name, forms) = place.split_once(':').unwrap_or((place, ""));
        let value = names.split(',').position(|known| known == name).and_then(|at| values.get(at));
        match value.map(ToString::to_string) {
            Some(value) if forms.contains('|') => said.push_str(numbers::form(forms, &value)),
            Some(value) => said.push_str(&numbers::with_decimal_mark(value)),
            // A place that nothing is known for fails a test; a reader sees its name.
            None => said.push_str(name),
        }
        rest = after;
    }
    said.push_str(rest);
    said
}
