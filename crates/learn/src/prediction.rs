//! Predictions: questions that the reader answers before a figure runs, and that the run's result grades.

use super::notation::Notation;
use super::text::Inline;
use faultline_report::expression::{Expression, ExpressionError};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A question that the reader answers before a figure runs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Prediction {
    pub id: String,
    /// The ID of the figure whose run decides the answer.
    pub figure: String,
    pub question: Vec<Inline>,
    pub ask: Ask,
    /// The lesson's number format.
    pub notation: Notation,
    /// The feedback shown after the run, for a correct and for a wrong prediction.
    pub right: Vec<Inline>,
    pub wrong: Vec<Inline>,
    /// The points that a correct prediction earns.
    pub weight: f64,
    pub line: usize,
}

/// The type of answer that a prediction asks for.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Ask {
    /// A multiple-choice question.
    Choice(Vec<Choice>),
    /// A numeric estimate of the value of `expression`.
    Number { expression: String, unit: String, tolerance: Tolerance },
}

/// One option of a multiple-choice prediction.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Choice {
    pub text: Vec<Inline>,
    /// The condition under which this option is correct. The first matching option wins, and an option
    /// without a condition is the fallback.
    pub when: Option<String>,
}

/// The allowed error of a numeric prediction.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Tolerance {
    /// The answer may be too high or too low by at most this factor.
    Factor(f64),
    /// The answer may be too high or too low by at most this amount.
    Within(f64),
}

/// A reader's answer to a prediction.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Predicted {
    /// The chosen option, numbered from 1.
    Choice(u32),
    Number(f64),
}

/// The result of grading a prediction against a run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Graded {
    pub is_right: bool,
    /// The correct answer, or `None` if the run gives no answer.
    pub truth: Option<Predicted>,
}

impl Prediction {
    /// Returns the correct answer according to a run's report, or `None` if the run gives no answer.
    pub fn truth(&self, report: &Value) -> Result<Option<Predicted>, ExpressionError> {
        match &self.ask {
            Ask::Number { expression, .. } => {
                Ok(Expression::parse(expression)?.number(report)?.map(Predicted::Number))
            }
            Ask::Choice(choices) => {
                let mut right = choices.iter().position(|choice| choice.when.is_none());
                for (place, choice) in choices.iter().enumerate() {
                    let Some(when) = &choice.when else { continue };
                    if Expression::parse(when)?.holds(report)? {
                        right = Some(place);
                        break;
                    }
                }
                Ok(right.map(|place| Predicted::Choice(place as u32 + 1)))
            }
        }
    }

    /// Grades a reader's prediction against the report of the figure's run.
    pub fn grade(&self, predicted: Predicted, report: &Value) -> Result<Graded, ExpressionError> {
        let truth = self.truth(report)?;
        let is_right = match (&self.ask, predicted, truth) {
            (Ask::Choice(_), Predicted::Choice(place), Some(Predicted::Choice(right))) => place == right,
            (Ask::Number { tolerance, .. }, Predicted::Number(number), Some(Predicted::Number(right))) => {
                tolerance.allows(number, right)
            }
            _ => false,
        };
        Ok(Graded { is_right, truth })
    }
}

impl Tolerance {
    /// Returns whether `number` is within the tolerance of the correct value `right`.
    pub fn allows(self, number: f64, right: f64) -> bool {
        match self {
            Tolerance::Within(most) => (number - right).abs() <= most,
            // A ratio is meaningless when either number is zero.
            Tolerance::Factor(_) if right == 0.0 || number == 0.0 => number == right,
            Tolerance::Factor(most) => {
                let times = number / right;
                times <= most && times >= 1.0 / most
            }
        }
    }
}
