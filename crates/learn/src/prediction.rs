//! A prediction: a question that is answered before a figure runs, and graded by what then happened.

use super::notation::Notation;
use super::text::Inline;
use faultline_report::expression::{Expression, ExpressionError};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A question before a run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Prediction {
    pub id: String,
    /// The figure that is run then, by name.
    pub figure: String,
    pub question: Vec<Inline>,
    pub ask: Ask,
    /// How its lesson writes numbers.
    pub notation: Notation,
    /// What is said to whoever was right, and to whoever was not; after the run.
    pub right: Vec<Inline>,
    pub wrong: Vec<Inline>,
    /// Points that it is worth.
    pub weight: f64,
    pub line: usize,
}

/// What is asked for.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Ask {
    /// One of several.
    Choice(Vec<Choice>),
    /// A number: what the expression comes to.
    Number { expression: String, unit: String, tolerance: Tolerance },
}

/// A possible answer.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Choice {
    pub text: Vec<Inline>,
    /// The first whose condition holds is right; one without a condition, if no other is.
    pub when: Option<String>,
}

/// How far a number may be off.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Tolerance {
    /// So many times too much or too little.
    Factor(f64),
    /// So much too much or too little.
    Within(f64),
}

/// What somebody predicted.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Predicted {
    /// By its place, from 1.
    Choice(u32),
    Number(f64),
}

/// What a run says to a prediction.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Graded {
    pub is_right: bool,
    /// What would have been right; none if the run has none of it.
    pub truth: Option<Predicted>,
}

impl Prediction {
    /// What the run of its figure answers; none if there was none of it.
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

    /// Grades what somebody predicted by the report of the run that followed.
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
    /// Whether a number is near enough to the right one.
    pub fn allows(self, number: f64, right: f64) -> bool {
        match self {
            Tolerance::Within(most) => (number - right).abs() <= most,
            // Of nothing, no factor makes anything.
            Tolerance::Factor(_) if right == 0.0 || number == 0.0 => number == right,
            Tolerance::Factor(most) => {
                let times = number / right;
                times <= most && times >= 1.0 / most
            }
        }
    }
}
