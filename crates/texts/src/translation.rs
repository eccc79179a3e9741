//! The language that this thread speaks.

use crate::number;
use std::cell::Cell;

/// The key of a translation's language tag, such as `de`.
pub const TAG: &str = "@tag";
/// The key of its decimal mark, followed by its mark between thousands.
pub const MARKS: &str = "@marks";

struct Entry {
    /// By [`number`]: the keys themselves are not downloaded with the program.
    key: u32,
    /// The [`stamp`] of the English text that was translated. Without one, it stands for whatever the key says.
    stamp: Option<u32>,
    text: String,
}

/// Texts in another language. They are never freed, since what was said is not copied. The default is English.
#[derive(Clone, Copy, Default)]
pub struct Translation {
    entries: &'static [Entry],
    tag: Option<&'static str>,
    pub(crate) marks: Option<(char, char)>,
}

thread_local! {
    pub(crate) static SPOKEN: Cell<Translation> = const { Cell::new(Translation { entries: &[], tag: None, marks: None }) };
}

impl Translation {
    /// From pairs of `key#stamp`, with the stamp in hexadecimal digits, and text.
    pub fn new<'a>(texts: impl IntoIterator<Item = (&'a str, &'a str)>) -> Translation {
        let entry = |(key, text): (&str, &str)| {
            let (key, stamp) = key.split_once('#').map_or((key, None), |(key, stamp)| (key, Some(stamp)));
            let stamp = stamp.map(|stamp| u32::from_str_radix(stamp, 16).unwrap_or_default());
            Entry { key: number(key), stamp, text: text.to_string() }
        };
        let entries: &[Entry] =
            texts.into_iter().filter(|(_, text)| !text.is_empty()).map(entry).collect::<Vec<Entry>>().leak();
        let said = |key: &str| {
            entries.iter().find(|entry| entry.key == number(key)).map(|entry| entry.text.as_str())
        };
        let marks = said(MARKS).and_then(|marks| marks.chars().next().zip(marks.chars().nth(1)));
        Translation { entries, tag: said(TAG), marks }
    }

    /// Says everything in this language from now on.
    pub fn speak(self) {
        SPOKEN.set(self);
    }
}

/// The same in one step, once for each worker.
pub fn translate<'a>(texts: impl IntoIterator<Item = (&'a str, &'a str)>) {
    Translation::new(texts).speak();
}

/// The tag of the language that is spoken.
pub fn language() -> &'static str {
    SPOKEN.get().tag.unwrap_or("en")
}

/// Tells one wording of an English text from another. Line ends of Windows do not count.
pub fn stamp(english: &str) -> u32 {
    number(&english.replace('\r', ""))
}

/// For [`text!`](crate::text).
pub fn plain(key: u32, english: &str) -> &str {
    let mut of_key = SPOKEN.get().entries.iter().filter(|entry| entry.key == key).peekable();
    let wanted = of_key.peek().map(|_| stamp(english));
    of_key.find(|entry| entry.stamp.is_none() || entry.stamp == wanted).map_or(english, |entry| &entry.text)
}

/// A text of a data file, in the language that is spoken. All texts of one `area`, such as `glossary`, have that key.
pub fn content<'t>(area: &str, english: &'t str) -> &'t str {
    plain(number(area), english)
}
