//! Sentence templates with embedded metrics: `The busiest machine is {it.forecast.first.node}, at
//! {it.forecast.first.share | share}.`
//!
//! Braces hold an [`Expression`] and, after a bar, the unit of its value. The values always come from the
//! run's report, and are never hard-coded.

use crate::expression::{Expression, ExpressionError};
use faultline_quantity::UNITS;
use faultline_scenario::error::UnknownName;
use serde_json::Value;
use thiserror::Error;

/// An error in a sentence template.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum SentenceError {
    #[error("`{{{0}` has no closing brace")]
    Open(String),
    #[error("{0}")]
    Unit(Box<UnknownName>),
    #[error("{0}")]
    Figure(#[from] ExpressionError),
}

/// Fills in a sentence template from a report. A null metric is shown as a dash.
pub fn say(text: &str, facts: &Value) -> Result<String, SentenceError> {
    let mut result = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('{') {
        let (inside, after) =
            after.split_once('}').ok_or_else(|| SentenceError::Open(after.chars().take(40).collect()))?;
        result.push_str(before);
        result.push_str(&figure(inside, facts)?);
        rest = after;
    }
    result.push_str(rest);
    Ok(result)
}

fn figure(inside: &str, facts: &Value) -> Result<String, SentenceError> {
    let (question, unit) = match inside.rsplit_once('|') {
        Some((question, unit)) => (question.trim(), Some(unit.trim())),
        None => (inside.trim(), None),
    };
    let question = Expression::parse(question)?;
    let Some(unit) = unit else {
        return Ok(question.words(facts)?.unwrap_or("–".to_string()));
    };
    let found = UNITS.iter().find(|(name, _)| *name == unit).ok_or_else(|| {
        let names = UNITS.iter().map(|(name, _)| name.to_string()).collect();
        SentenceError::Unit(Box::new(UnknownName::new("unit", unit, names)))
    })?;
    Ok(question.number(facts)?.map_or("–".to_string(), |number| found.1.written(number)))
}
