//! Faultline's user-facing texts, looked up by key so that they can be translated.
//!
//! The English texts are in `static/texts/en.json`, one object that maps keys to texts, and in
//! `en.simulator.json` beside it for the crates that simulate. [`text!`] inlines a text at compile time, so a
//! missing key is a compile error, and each text is downloaded with the code that uses it.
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

pub use faultline_texts_core::{
    MARKS, TAG, Translation, choice, content, filled, in_english, language, localised, name, number, plain,
    quote_english, said, separator, split_english, stamp, title_separator, translate, with_readable_error,
};
pub use faultline_texts_core::{lookup, value};

include!(concat!(env!("OUT_DIR"), "/english.rs"));

/// Looks up a translated text by key. `text!("files.title")` is a `&'static str`. With placeholder values, as
/// in `text!("figure.run", title, seed, seconds = end_ns / 1_000_000_000)`, the result is a `String`.
#[macro_export]
macro_rules! text {
    ($key:tt $($values:tt)*) => {
        $crate::lookup!($crate::english!($key), $key $($values)*)
    };
}
