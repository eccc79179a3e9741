//! Number formats by language: 1,234.5 or 1.234,5 or 1 234,5. Digits are always 0 to 9, in groups of three.

use serde::Serialize;

/// Languages with a decimal comma, grouped by thousands separator. All other languages use the English
/// format.
const WITH_POINTS: &str = "az bs ca da de el es eu gl hr id is it lb mk nl pt ro sl sr tr vi";
const WITH_SPACES: &str = "af be bg cs eo et fi fr hu hy ka kk ky lt lv nb nn no pl ru sk sq sv uk uz";
/// Countries in which Spanish has a decimal point.
const SPANISH_AS_ENGLISH: &str = "419 do gt hn mx ni pa pe pr sv us";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Notation {
    pub decimal: char,
    pub thousands: char,
}

impl Default for Notation {
    fn default() -> Notation {
        Notation::ENGLISH
    }
}

impl Notation {
    pub const ENGLISH: Notation = Notation { decimal: '.', thousands: ',' };

    /// Returns the number format for a language tag such as `de` or `pt-BR`, or `None` if the tag is
    /// malformed.
    pub fn of(tag: &str) -> Option<Notation> {
        let tag = tag.to_ascii_lowercase();
        let (language, region) = (tag.split('-').next()?, tag.split('-').skip(1).last().unwrap_or_default());
        let is_part = |part: &str| {
            (2..=8).contains(&part.len()) && part.bytes().all(|byte| byte.is_ascii_alphanumeric())
        };
        let has = |list: &str, name: &str| list.split(' ').any(|listed| listed == name);
        let (decimal, thousands) = match (language, region) {
            _ if language.len() > 3 || !tag.split('-').all(is_part) => return None,
            ("de" | "it", "ch" | "li") => ('.', '’'),
            ("es", _) if has(SPANISH_AS_ENGLISH, region) => ('.', ','),
            _ if has(WITH_SPACES, language) || tag == "pt-pt" => (',', '\u{a0}'),
            _ if has(WITH_POINTS, language) => (',', '.'),
            _ => ('.', ','),
        };
        Some(Notation { decimal, thousands })
    }

    /// Formats the absolute value of a number with `decimals` decimal places.
    pub fn write(self, number: f64, decimals: usize) -> String {
        let digits = format!("{:.decimals$}", number.abs());
        let whole = digits.find('.').unwrap_or(digits.len());
        let mut written = String::new();
        for (place, digit) in digits.char_indices() {
            if place > 0 && place < whole && (whole - place) % 3 == 0 {
                written.push(self.thousands);
            }
            written.push(if digit == '.' { self.decimal } else { digit });
        }
        written
    }

    /// Returns whether `mark`, found after a digit, is a thousands separator. `rest` is the text after the
    /// mark.
    pub(super) fn groups(self, mark: char, rest: &str) -> bool {
        let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
        let is_mark = mark == self.thousands
            || "\u{a0}\u{202f}\u{2009}'’".contains(mark)
            || (mark == ' ' && self != Notation::ENGLISH);
        // In India, the groups before the last one have two digits.
        is_mark
            && (digits == 3
                || (digits == 2
                    && rest[2..]
                        .strip_prefix(mark)
                        .is_some_and(|rest| rest.starts_with(|sign: char| sign.is_ascii_digit()))))
    }
}
