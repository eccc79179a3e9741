//! Grades predictions against their runs, and estimates against their formulas.

use super::evidence::Evidence;
use super::question::{Expected, Experiment, Finding, Prediction};
use super::walk::Walk;
use faultline_report::expression::{Expression, ExpressionError};
use faultline_report::sentence::{SentenceError, say};
use thiserror::Error;

/// The factor within which an estimate counts as correct.
pub const FACTOR: f64 = 2.0;

/// A graded prediction or estimate.
#[derive(Clone, Debug, PartialEq)]
pub struct Judged {
    pub ask: String,
    /// The candidate's answer, or `None` if there was none.
    pub given: Option<String>,
    /// The correct answer.
    pub right: String,
    pub is_right: bool,
}

/// The reason why a run cannot grade a prediction. It indicates an error in the question's file.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum JudgeError {
    #[error("{0}")]
    Expression(#[from] ExpressionError),
    #[error("{0}")]
    Sentence(#[from] SentenceError),
    #[error("{right} of the {options} outcomes hold; it must be exactly one")]
    Outcomes { right: usize, options: usize },
    #[error("no single cluster has the extreme of `{0}`")]
    NoExtreme(String),
}

/// Returns whether `given` is within a factor of two of `right`.
pub fn is_near(given: f64, right: f64) -> bool {
    if right == 0.0 { given == 0.0 } else { (1.0 / FACTOR..=FACTOR).contains(&(given / right)) }
}

/// Grades one prediction. Fails unless the run determines exactly one correct answer.
pub fn judge(
    walk: &Walk,
    experiment: &Experiment,
    prediction: &Prediction,
    evidence: &Evidence,
) -> Result<Judged, JudgeError> {
    let key = format!("{}/{}", experiment.name, prediction.name);
    let chosen = walk.answers().chosen.get(&key);
    let ask = prediction.ask.clone();
    Ok(match &prediction.answer {
        Expected::Options(options) => {
            let mut holding = Vec::new();
            for (number, option) in options.iter().enumerate() {
                if Expression::parse(&option.condition)?.holds(evidence.facts(0))? {
                    holding.push(number);
                }
            }
            let [right] = holding[..] else {
                return Err(JudgeError::Outcomes { right: holding.len(), options: options.len() });
            };
            let given = chosen.and_then(|chosen| {
                options.iter().enumerate().find(|(number, _)| number.to_string() == *chosen)
            });
            Judged {
                ask,
                given: given.map(|(_, option)| option.say.clone()),
                right: options[right].say.clone(),
                is_right: given.is_some_and(|(number, _)| number == right),
            }
        }
        Expected::Most(figure) => extreme(ask, chosen, figure, evidence, 1.0)?,
        Expected::Least(figure) => extreme(ask, chosen, figure, evidence, -1.0)?,
        Expected::Number(expected) => {
            let right = Expression::parse(&expected.figure)?.number(evidence.facts(0))?;
            let given = walk.answers().estimated.get(&key).copied();
            Judged {
                ask,
                given: given.map(|given| expected.unit.written(given)),
                right: right.map_or("–".to_string(), |right| expected.unit.written(right)),
                is_right: given.zip(right).is_some_and(|(given, right)| is_near(given, right)),
            }
        }
    })
}

/// Grades a prediction of the cluster with the largest value of a metric, or the smallest if `sign` is -1.
fn extreme(
    ask: String,
    chosen: Option<&String>,
    figure: &str,
    evidence: &Evidence,
    sign: f64,
) -> Result<Judged, JudgeError> {
    let expression = Expression::parse(figure)?;
    let mut found: Vec<(f64, &String)> = Vec::new();
    for (number, name) in evidence.clusters.iter().enumerate() {
        let value = expression.number(evidence.facts(number))?;
        found.push((value.map_or(f64::NEG_INFINITY, |value| sign * value), name));
    }
    found.sort_by(|left, right| right.0.total_cmp(&left.0));
    let right = match found[..] {
        [(first, name), (second, _), ..] if first > second => name.clone(),
        _ => return Err(JudgeError::NoExtreme(figure.to_string())),
    };
    Ok(Judged { ask, given: chosen.cloned(), is_right: chosen == Some(&right), right })
}

/// Returns the text of each conditional remark about a run whose condition holds for the run's first cluster.
pub fn findings(findings: &[Finding], evidence: &Evidence) -> Result<Vec<String>, JudgeError> {
    let facts = evidence.facts(0);
    let mut remarks = Vec::new();
    for finding in findings {
        let holds = match &finding.condition {
            Some(condition) => Expression::parse(condition)?.holds(facts)?,
            None => true,
        };
        if holds {
            remarks.push(say(&finding.say, facts)?);
        }
    }
    Ok(remarks)
}
