//! Numbers as people, programs and spreadsheets write them: `882`, `882.0`, `8.82e2`, `1,200.5`, `1.200,5`, `1 200`.
//!
//! `1.200` can be 1.2 or 1200. What a file's other numbers show, or else the separator of its columns, says which mark
//! stands before a fraction: commas separate the columns of those who write 0.5, semicolons those of 0,5. Where
//! neither tells, the number is not guessed at.

/// What stands before a fraction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mark {
    Point,
    Comma,
}

/// How the numbers of a file are written.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Marks {
    pub fraction: Mark,
    /// Whether a number of the file shows it, such as `0,5`; else it is only usual beside such a separator.
    pub is_shown: bool,
}

impl Marks {
    /// Of programs.
    pub(super) const PLAIN: Marks = Marks { fraction: Mark::Point, is_shown: true };
}

/// Why a text has no value.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum NoValue {
    NoNumber,
    /// What it could be.
    TwoWays(String, String),
}

pub(super) fn number(text: &str, marks: Marks) -> Result<f64, NoValue> {
    let text = text.strip_prefix('+').unwrap_or(text);
    let (sign, text) = text.strip_prefix('-').map_or(("", text), |rest| ("-", rest));
    let (mantissa, exponent) = text.split_at(text.find(['e', 'E']).unwrap_or(text.len()));
    let (expected, other) = match marks.fraction {
        Mark::Point => ('.', ','),
        Mark::Comma => (',', '.'),
    };
    let digits = match (digits(mantissa, expected), digits(mantissa, other)) {
        (Some(one), Some(two)) if one != two && exponent.is_empty() => {
            if !mantissa.contains(expected) && !marks.is_shown {
                return Err(NoValue::TwoWays(two, one));
            }
            one
        }
        // No thousands are counted before an exponent.
        (Some(_), Some(two)) if mantissa.contains(other) => two,
        (Some(one), _) => one,
        (None, Some(two)) => two,
        (None, None) => return Err(NoValue::NoNumber),
    };
    // As JSON, so that a number is the same to its last bit in a table and in JSON lines.
    serde_json::from_str(&format!("{sign}{digits}{exponent}")).map_err(|_| NoValue::NoNumber)
}

/// Whether a spreadsheet has rounded a long number, as in `1.71024E+12`: of thirteen digits six are left.
pub(super) fn is_shortened(text: &str) -> bool {
    /// Spreadsheets write out shorter ones.
    const DIGITS: usize = 11;
    let Some((mantissa, exponent)) = text.split_once(['E', 'e']) else { return false };
    let digits = mantissa.bytes().filter(u8::is_ascii_digit).count();
    let is_number = mantissa.bytes().all(|byte| byte.is_ascii_digit() || matches!(byte, b'.' | b','));
    let exponent: Option<usize> = exponent.strip_prefix('+').unwrap_or(exponent).parse().ok();
    is_number && digits > 0 && exponent.is_some_and(|tens| tens >= DIGITS && digits <= tens)
}

/// The mark before a fraction, where a text can be read with only one of them.
pub(super) fn shows(text: &str) -> Option<Mark> {
    let text = text.trim_start_matches(['+', '-']);
    if !text.contains(['.', ',']) {
        return None;
    }
    match (digits(text, '.'), digits(text, ',')) {
        (Some(_), None) => Some(Mark::Point),
        (None, Some(_)) => Some(Mark::Comma),
        _ => None,
    }
}

/// The digits of a number in JSON's way, if it can be read with this mark before its fraction.
fn digits(text: &str, mark: char) -> Option<String> {
    let all_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let (whole, fraction) = text.split_once(mark).unwrap_or((text, ""));
    if !all_digits(fraction) || whole.is_empty() && fraction.is_empty() {
        return None;
    }
    let mut joined = String::with_capacity(text.len() + 1);
    let between = whole.chars().find(|character| !character.is_ascii_digit());
    match between {
        None => joined.push_str(whole),
        Some(between) if is_between_thousands(between, mark) => {
            for (place, group) in whole.split(between).enumerate() {
                let fits = if place == 0 { (1..=3).contains(&group.len()) } else { group.len() == 3 };
                if !fits || !all_digits(group) || place == 0 && group.starts_with('0') {
                    return None;
                }
                joined.push_str(group);
            }
        }
        Some(_) => return None,
    }
    let significant = joined.trim_start_matches('0');
    let whole = if significant.is_empty() { "0" } else { significant };
    let point = if fraction.is_empty() { "" } else { "." };
    Some(format!("{whole}{point}{fraction}"))
}

/// Points and commas, blanks that do not break a line, and the Swiss apostrophe.
fn is_between_thousands(character: char, mark: char) -> bool {
    const BETWEEN: [char; 8] = ['.', ',', ' ', '\u{a0}', '\u{2009}', '\u{202f}', '\'', '\u{2019}'];
    character != mark && BETWEEN.contains(&character)
}
