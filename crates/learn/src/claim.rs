//! Claims: numbers and statements in a lesson's text that are checked against a run.
//!
//! ```text
//! [347](#cut "[Gossip ring].stale_reads")                   a number: the run of the figure `cut` has as many
//! [12.5 %](#cut "100 * [A].stale_reads / [A].latency_ms.read.count")
//! [~40,000](#cut "events")                                   rounded: only digits before the zeros count
//! [no read is old](#cut "[Quorum].stale_reads == 0")         words: this holds
//! ```
//!
//! A claim is an ordinary Markdown link with a tooltip. The text carries the number, so a page can show it without
//! running anything. `faultline lesson check` and the project's tests verify it.

use super::notation::Notation;
use faultline_report::expression::{Answer, Expression, ExpressionError};
use serde::Serialize;
use serde_json::Value;

/// A number or statement in a lesson's text, with the expression that verifies it against a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Claim {
    /// The claim's visible text.
    pub text: String,
    /// The ID of the figure or task whose run verifies this claim. A figure runs unmodified, and a task with
    /// its solution.
    pub of: String,
    /// The expression to evaluate on the run's report.
    pub expression: String,
    /// The claim's line number in the lesson's file.
    pub line: usize,
    /// The lesson's number format.
    pub notation: Notation,
}

/// The result of checking a claim against a run.
#[derive(Clone, Debug, PartialEq)]
pub enum ClaimResult {
    True,
    /// The lesson's number differs from the run's. Holds the text with the measured number, at the same
    /// precision.
    Other(String),
    /// The lesson's statement is false for this run.
    DoesNotHold,
    /// The expression has no value in this run.
    Nothing,
    /// The expression yields a number, but the claim's text contains none.
    NoNumber,
}

impl Claim {
    /// Returns the number of decimal places of the number in the claim's text.
    pub(super) fn decimals(&self) -> Option<usize> {
        Some(Printed::of(&self.text, self.notation)?.decimals)
    }

    /// Returns the number in the claim's text as written, including its sign.
    pub(super) fn number(&self) -> Option<&str> {
        let printed = Printed::of(&self.text, self.notation)?;
        Some(&self.text[self.text[..printed.begin].trim_end_matches(['-', '−']).len()..printed.end])
    }

    /// Checks the claim against a run's report.
    pub fn judge(&self, report: &Value) -> Result<ClaimResult, ExpressionError> {
        let measured = match Expression::parse(&self.expression)?.ask(report)? {
            Answer::Truth(true) => return Ok(ClaimResult::True),
            Answer::Truth(false) => return Ok(ClaimResult::DoesNotHold),
            Answer::Nothing => return Ok(ClaimResult::Nothing),
            Answer::Number(measured) => measured,
        };
        let Some(printed) = Printed::of(&self.text, self.notation) else { return Ok(ClaimResult::NoNumber) };
        Ok(if printed.fits(measured) {
            ClaimResult::True
        } else {
            ClaimResult::Other(printed.with(measured))
        })
    }
}

/// The first number in a text, with its position and precision.
struct Printed<'a> {
    text: &'a str,
    begin: usize,
    end: usize,
    value: f64,
    /// The number of decimal places.
    decimals: usize,
    /// The place value of the last significant digit: 1 for `347` or `0`, 0.1 for `12.5`, and 10,000 for
    /// `~40,000`.
    unit: f64,
    notation: Notation,
}

/// Prefixes that mark a number as rounded.
const ABOUT: [&str; 3] = ["~", "≈", "about"];

/// Maximum number of decimal places when formatting a measured number.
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
                // 25,5 is unambiguous in every language.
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

    /// Returns whether `measured` rounds to the printed number.
    fn fits(&self, measured: f64) -> bool {
        (measured - self.value).abs() <= self.unit * 0.500_001
    }

    /// Returns the text with its number replaced by `measured`, at the same precision.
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
