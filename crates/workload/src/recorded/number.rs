//! Parses numbers in local notations: `882`, `882.0`, `8.82e2`, `1,200.5`, `1.200,5`, `1 200`.
//!
//! `1.200` can mean 1.2 or 1200. The decimal mark is inferred from the file's other numbers, or else from its
//! column separator: commas go with 0.5, and semicolons with 0,5. A number that stays ambiguous is rejected.

/// The decimal separator: a point or a comma.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DecimalMark {
    Point,
    Comma,
}

/// The number notation of a file.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Notation {
    pub fraction: DecimalMark,
    /// Whether a number in the file, such as `0,5`, confirms the decimal mark. Otherwise it is a guess from
    /// the column separator.
    pub is_shown: bool,
}

impl Notation {
    /// The notation of machine-written files, with a decimal point.
    pub(super) const PLAIN: Notation = Notation { fraction: DecimalMark::Point, is_shown: true };
}

/// The reason why a text cannot be parsed as a number.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum NumberError {
    NoNumber,
    /// The number is ambiguous; holds its two possible readings.
    Ambiguous(String, String),
}

pub(super) fn number(text: &str, marks: Notation) -> Result<f64, NumberError> {
    let text = text.strip_prefix('+').unwrap_or(text);
    let (sign, text) = text.strip_prefix('-').map_or(("", text), |rest| ("-", rest));
    let (mantissa, exponent) = text.split_at(text.find(['e', 'E']).unwrap_or(text.len()));
    let (expected, other) = match marks.fraction {
        DecimalMark::Point => ('.', ','),
        DecimalMark::Comma => (',', '.'),
    };
    let digits = match (digits(mantissa, expected), digits(mantissa, other)) {
        (Some(one), Some(two)) if one != two && exponent.is_empty() => {
            if !mantissa.contains(expected) && !marks.is_shown {
                return Err(NumberError::Ambiguous(two, one));
            }
            one
        }
        // A number with an exponent has no thousands separators.
        (Some(_), Some(two)) if mantissa.contains(other) => two,
        (Some(one), _) => one,
        (None, Some(two)) => two,
        (None, None) => return Err(NumberError::NoNumber),
    };
    // Parse as JSON, so that tables and JSON Lines give bit-identical numbers.
    serde_json::from_str(&format!("{sign}{digits}{exponent}")).map_err(|_| NumberError::NoNumber)
}

/// Returns whether a spreadsheet has rounded a long number, as in `1.71024E+12`, which keeps six of thirteen
/// digits.
pub(super) fn is_shortened(text: &str) -> bool {
    /// The smallest exponent at which spreadsheets switch to scientific notation.
    const DIGITS: usize = 11;
    let Some((mantissa, exponent)) = text.split_once(['E', 'e']) else { return false };
    let digits = mantissa.bytes().filter(u8::is_ascii_digit).count();
    let is_number = mantissa.bytes().all(|byte| byte.is_ascii_digit() || matches!(byte, b'.' | b','));
    let exponent: Option<usize> = exponent.strip_prefix('+').unwrap_or(exponent).parse().ok();
    is_number && digits > 0 && exponent.is_some_and(|tens| tens >= DIGITS && digits <= tens)
}

/// Returns the decimal mark of a number, if only one of point and comma gives a valid reading.
pub(super) fn shows(text: &str) -> Option<DecimalMark> {
    let text = text.trim_start_matches(['+', '-']);
    if !text.contains(['.', ',']) {
        return None;
    }
    match (digits(text, '.'), digits(text, ',')) {
        (Some(_), None) => Some(DecimalMark::Point),
        (None, Some(_)) => Some(DecimalMark::Comma),
        _ => None,
    }
}

/// Rewrites a number in JSON notation, or returns `None` if it is invalid with `mark` as the decimal
/// separator.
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

/// Returns whether a character can be a thousands separator: a point, a comma, a space or the Swiss
/// apostrophe.
fn is_between_thousands(character: char, mark: char) -> bool {
    const BETWEEN: [char; 8] = ['.', ',', ' ', '\u{a0}', '\u{2009}', '\u{202f}', '\'', '\u{2019}'];
    character != mark && BETWEEN.contains(&character)
}
