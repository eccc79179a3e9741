//! What Faultline says to people, by key, so that it can be translated.
//!
//! The English texts are `static/texts/en.json`: one object, key → text. [`text!`] takes one from there while the program
//! is compiled, so that a key without a text is an error, and each text is downloaded with the code that says it. In a text,
//! `{name}` stands for what is filled in, and `{name:write|writes}` for one of two forms: the first if `name` is 1, or holds.
//! So a sentence with an end that it does not always have is one text too, and every language orders its words as it likes:
//! `read an old version{from_cache:, from the cache|}`. Numbers come written as they are to be read.
//!
//! A translation is another file beside it, with the same keys; `index.json` lists them. The page takes the first language
//! of the browser's that is there, and hands it to its workers ([`translate`]). What a translation lacks is said in English;
//! `tests/program/texts.rs` holds that none of ours lacks anything.
//!
//! Said in English everywhere: what is wrong with a file or a link that somebody wrote (the command line says the same), and
//! what only the command line says. Names of nodes, roles and checks, and what stands in data files (scenarios, price sheets,
//! effort), are said as they stand there.

use std::cell::Cell;
use std::fmt::{Display, Write};

include!(concat!(env!("OUT_DIR"), "/english.rs"));

/// Texts by [`number`] of their keys: the keys themselves are not downloaded with the program.
/// Whoever speaks another language looks through all of them: that takes less code than to keep them in order.
type Translation = Vec<(u32, String)>;

thread_local! {
    static TRANSLATION: Cell<Option<&'static [(u32, String)]>> = const { Cell::new(None) };
}

/// Says everything in another language from now on: pairs of key and text.
pub fn translate<'a>(texts: impl IntoIterator<Item = (&'a str, &'a str)>) {
    let texts: Translation = texts.into_iter().map(|(key, text)| (number(key), text.to_string())).collect();
    // Once for each page and worker, as long as it lives: what was said is never copied.
    TRANSLATION.set(Some(texts.leak()));
}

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
pub fn plain(number: u32, english: &'static str) -> &'static str {
    let translation = TRANSLATION.get().unwrap_or_default();
    translation.iter().find(|(other, _)| *other == number).map_or(english, |(_, text)| text)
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
        match (value, forms.split_once('|')) {
            (Some(value), Some((first, second))) => {
                let is_first = matches!(value.to_string().as_str(), "1" | "true");
                said.push_str(if is_first { first } else { second });
            }
            (Some(value), None) => {
                let _ = write!(said, "{value}");
            }
            // A place that nothing is known for fails a test; a reader sees its name.
            (None, _) => said.push_str(name),
        }
        rest = after;
    }
    said.push_str(rest);
    said
}
