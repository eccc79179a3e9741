//! Something in a text that is true of a run: a number as it was measured there, or words that hold.
//!
//! ```text
//! [347](#cut "[Gossip ring].stale_reads")                   a number: the run of the figure `cut` has as many
//! [12.5 %](#cut "100 * [A].stale_reads / [A].latency_ms.read.count")
//! [~40,000](#cut "events")                                   rounded: only digits before the zeros count
//! [no read is old](#cut "[Quorum].stale_reads == 0")         words: this holds
//! ```
//!
//! In any editor it is a link with a tooltip. The text carries the number, so that a page shows it without running
//! anything; that it is true, `faultline lesson check` and the project's tests see to.

use super::notation::Notation;
use faultline_report::expression::{Answer, Expression, ExpressionError};
use serde::Serialize;
use serde_json::Value;

/// Words or a number, with what must be true of a run for them to stand there.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Claim {
    /// As it stands in the text.
    pub text: String,
    /// A figure, and its run is the one that nobody touched; or a task, and its run is that of its solution.
    pub of: String,
    /// Over the report of that run.
    pub expression: String,
    /// Where it stands in its file.
    pub line: usize,
    /// How its lesson writes numbers.
    pub notation: Notation,
}

/// What came of holding a claim against a run.
#[derive(Clone, Debug, PartialEq)]
pub enum Verdict {
    True,
    /// The number that was measured, written as finely as the text has it.
    Other(String),
    /// The words do not hold.
    DoesNotHold,
    /// There was none of it in this run.
    Nothing,
    /// The expression is a number, and the text has none.
    NoNumber,
}

impl Claim {
    /// How many decimals the number in its text has.
    pub(super) fn decimals(&self) -> Option<usize> {
        Some(Printed::of(&self.text, self.notation)?.decimals)
    }

    /// The number in its text as it is written there, with its sign.
    pub(super) fn number(&self) -> Option<&str> {
        let printed = Printed::of(&self.text, self.notation)?;
        Some(&self.text[self.text[..printed.begin].trim_end_matches(['-', '−']).len()..printed.end])
    }

    /// Holds it against the report of its run.
    pub fn judge(&self, report: &Value) -> Result<Verdict, ExpressionError> {
        let measured = match Expression::parse(&self.expression)?.ask(report)? {
            Answer::Truth(true) => return Ok(Verdict::True),
            Answer::Truth(false) => return Ok(Verdict::DoesNotHold),
            Answer::Nothing => return Ok(Verdict::Nothing),
            Answer::Number(measured) => measured,
        };
        let Some(printed) = Printed::of(&self.text, self.notation) else { return Ok(Verdict::NoNumber) };
        Ok(if printed.fits(measured) { Verdict::True } else { Verdict::Other(printed.with(measured)) })
    }
}

/// The first number of a text, and how finely it is given.
struct Printed<'a> {
    text: &'a str,
    begin: usize,
    end: usize,
    value: f64,
    /// Digits behind the point.
    decimals: usize,
    /// The place of the last digit that counts: 1, or 1,000 for `~40,000` (0 is 1 too).
    unit: f64,
    notation: Notation,
}

/// Signs that say that a number is rounded.
const ABOUT: [&str; 3] = ["~", "≈", "about"];

/// The most decimals that a measured number is written with.
const DECIMALS_MAX: usize = 17;

impl Printed<'_> {
    fn of(text: &str, mut notation: Notation) -> Option<Printed<'_>> {
        // The digits of a name such as p99 count only if there are no others.
        let mut digits = text.match_indices(|sign: char| sign.is_ascii_digit()).map(|(at, _)| at);
        let is_name = |at: usize| {
            text[..at].trim_end_matches(|sign: char| sign.is_ascii_digit() || sign == '.').ends_with('p')
        };
        let begin = digits.clone().find(|at| !is_name(*at)).or_else(|| digits.next())?;
        let is_negative = text[..begin].ends_with(['-', '−']);
        let (mut value, mut decimals, mut zeros, mut end) = (0.0, 0, 0, begin);
        let mut point = false;
        let mut scale = 1.0;
        for sign in text[begin..].chars() {
            let rest = &text[end + sign.len_utf8()..];
            match sign.to_digit(10) {
                Some(digit) => {
                    value = value * 10.0 + f64::from(digit);
                    zeros = if digit == 0 { zeros + 1 } else { 0 };
                    if point {
                        decimals += 1;
                        scale *= 10.0;
                    }
                }
                None if point || !rest.starts_with(|next: char| next.is_ascii_digit()) => break,
                None if sign == notation.decimal => point = true,
                None if value > 0.0 && notation.groups(sign, rest) => notation.thousands = sign,
                // 25,5 has one reading in every language.
                None if matches!(sign, '.' | ',') => {
                    (point, notation) = (true, Notation { decimal: sign, thousands: '\u{a0}' })
                }
                None => break,
            }
            end += sign.len_utf8();
        }
        let is_rounded =
            ABOUT.iter().any(|about| text[..begin].trim_end_matches([' ', '\u{a0}', '$']).ends_with(about));
        let unit = if is_rounded && !point && value > 0.0 {
            (0..zeros).fold(1.0, |unit, _| unit * 10.0)
        } else {
            1.0
        };
        let value = if is_negative { -value / scale } else { value / scale };
        Some(Printed { text, begin, end, value, decimals, unit: unit / scale, notation })
    }

    /// Whether a value would be printed like this.
    fn fits(&self, measured: f64) -> bool {
        (measured - self.value).abs() <= self.unit * 0.500_001
    }

    /// The text with another number, as finely.
    fn with(&self, measured: f64) -> String {
        let rounded = if self.unit > 1.0 && measured.abs() >= self.unit {
            (measured / self.unit).round() * self.unit
        } else {
            measured
        };
        let grouped = self.notation.write(rounded, self.decimals.min(DECIMALS_MAX));
        let before = self.text[..self.begin].trim_end_matches(['-', '−']);
        let sign = if measured < 0.0 { "-" } else { "" };
        format!("{before}{sign}{grouped}{}", &self.text[self.end..])
    }
}
