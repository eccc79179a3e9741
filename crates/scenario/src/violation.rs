//! Checks the ranges of settings, and words a violation in the current language.

use super::error::ScenarioError;
use super::limits::EVEN_NODES;
use faultline_engine::DistributionError;
use faultline_engine::distribution::{SIGMA_MAX, TIME_MS_MAX, WEIGHT_MAX};
use faultline_setting::{Check, Ends, Entries, Numbers, Settings, Violation, above_zero, between};
use faultline_texts_core::text;

/// Checks every value in `settings`, whose fields are at `path`.
pub(crate) fn check_ranges(path: &str, settings: &impl Settings) -> Result<(), ScenarioError> {
    Check::first(path, settings)
        .map_or(Ok(()), |(field, found)| Err(ScenarioError::wrong(field, describe(&found))))
}

/// Words a violation to follow its field's path. What only a hand-written file can cause stays English.
pub(crate) fn describe(violation: &Violation) -> String {
    match violation {
        Violation::Number { value, is_whole, range } => number(*value, *is_whole, *range),
        Violation::Length { count, range: Entries { least, most, called } }
            if let Some(what) = counted(called) =>
        {
            text!("refusal.length", count, what, least, most)
        }
        Violation::Blank => text!("refusal.blank").to_string(),
        Violation::ControlCharacters { shown } => text!("refusal.one-line", value = shown),
        Violation::Distribution(error) if let Some((name, problem)) = parameter(error) => {
            text!(
                "refusal.parameter",
                name,
                problem,
                is_time = matches!(error, DistributionError::Time { .. })
            )
        }
        Violation::Length { count, range: Entries { least, most, called } } => {
            format!("has {count} {called}; it must have {least} to {most}")
        }
        Violation::Distribution(error) => error.to_string(),
    }
}

/// Says that `value` is outside `range`.
pub(crate) fn number(value: f64, whole: bool, Numbers { least, most, ends }: Numbers) -> String {
    let value = Violation::shown(value);
    match ends {
        Ends::Included | Ends::OrZero => {
            text!("refusal.range", value, or_zero = ends == Ends::OrZero, whole, least, most)
        }
        Ends::LeastExcluded => text!("refusal.range-above", value, whole, least, most),
        Ends::Only(because) => {
            let because = if because == EVEN_NODES { text!("refusal.even-nodes") } else { because };
            text!("refusal.range-only", value, least, most, because)
        }
    }
}

/// Returns the name of a distribution's invalid parameter, and what is wrong with it.
fn parameter(error: &DistributionError) -> Option<(&'static str, String)> {
    Some(match *error {
        DistributionError::Time { field, value } => (field, number(value, false, between(0.0, TIME_MS_MAX))),
        DistributionError::NotPositive { field, value } => (field, text!("refusal.positive", value)),
        DistributionError::Weight(value) => ("weight", number(value, false, above_zero(WEIGHT_MAX))),
        DistributionError::Sigma(value) => ("sigma", number(value, false, between(0.0, SIGMA_MAX))),
        _ => return None,
    })
}

/// Translates the noun for the entries of a list.
fn counted(called: &str) -> Option<&'static str> {
    Some(match called {
        "characters" => text!("refusal.counted.characters"),
        "clusters" => text!("refusal.counted.clusters"),
        "entries" => text!("refusal.counted.entries"),
        "faults" => text!("refusal.counted.faults"),
        "groups" => text!("refusal.counted.groups"),
        "names" => text!("refusal.counted.names"),
        "notes" => text!("refusal.counted.notes"),
        "parts" => text!("refusal.counted.parts"),
        "prices" => text!("refusal.counted.prices"),
        "ranges" => text!("refusal.counted.ranges"),
        "regions" => text!("refusal.counted.regions"),
        "steps" => text!("refusal.counted.steps"),
        "wires" => text!("refusal.counted.wires"),
        _ => return None,
    })
}
