//! Compares a challenge's goals with the measurements of its runs, and words the result for the player.

use super::file::{Challenge, Goal};
use faultline_report::bound::Bound;
use faultline_report::coverage::why_undecided;
use faultline_report::expression::{Expression, ExpressionError};
use faultline_search::{Finding, SearchError};
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// The result of a player's attempt at a challenge.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AttemptResult {
    pub challenge: String,
    pub is_won: bool,
    pub goals: Vec<Judged>,
    /// The challenge's takeaway. `None` unless the player won.
    pub idea: Option<String>,
}

/// The result for one goal, with each run's measurement.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Judged {
    pub name: String,
    pub label: String,
    /// The goal's target in words, such as `at least 99 %`.
    pub asked: String,
    pub is_met: bool,
    pub runs: Vec<Measured>,
    /// The effect of missing the goal on the system's users. `None` if the goal is met.
    pub missed: Option<String>,
    /// The URL of the run in which a fault search broke the goal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
}

/// One run's measurement for one goal.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Measured {
    pub seed: u64,
    pub is_met: bool,
    /// The measured value, or `None` if there is none, such as read latency in a run without reads.
    pub number: Option<f64>,
    /// The measured value, formatted for display.
    pub said: String,
}

impl AttemptResult {
    /// Judges an attempt from each run's [`RunReport`](faultline_report::run_report::RunReport) as JSON, in
    /// run order. `searched` holds the goals that fault searches decided.
    pub fn of(
        challenge: &Challenge,
        reports: &[Value],
        searched: &[Judged],
    ) -> Result<AttemptResult, ExpressionError> {
        let facts: Vec<Value> = reports.iter().map(|report| json!({"it": report["clusters"][0]})).collect();
        let judged = |goal: &Goal| match searched.iter().find(|judged| judged.name == goal.name) {
            Some(judged) => Ok(judged.clone()),
            None => Judged::of(challenge, goal, &facts),
        };
        let goals = challenge.goals.iter().map(judged).collect::<Result<Vec<Judged>, _>>()?;
        let is_won = goals.iter().all(|goal| goal.is_met);
        let idea = is_won.then(|| challenge.idea.clone());
        Ok(AttemptResult { challenge: challenge.name.clone(), is_won, goals, idea })
    }

    /// Names of the goals that were missed.
    pub fn missed(&self) -> impl Iterator<Item = &str> {
        self.goals.iter().filter(|goal| !goal.is_met).map(|goal| goal.name.as_str())
    }
}

impl Judged {
    fn of(challenge: &Challenge, goal: &Goal, facts: &[Value]) -> Result<Judged, ExpressionError> {
        let figure = Expression::parse(&goal.figure)?;
        let mut runs = Vec::new();
        for (run, facts) in challenge.runs.iter().zip(facts) {
            let number = figure.number(facts)?;
            let is_met = goal.is_kept(number);
            let is_kept = |facts: &Value| figure.number(facts).is_ok_and(|number| goal.is_kept(number));
            runs.push(match why_undecided(facts, is_kept).filter(|_| is_met) {
                Some(reason) => Measured {
                    seed: run.seed,
                    is_met: false,
                    number,
                    said: text!("challenge.undecided", reason),
                },
                None => Measured { seed: run.seed, is_met, number, said: summarise(goal, number, is_met) },
            });
        }
        Ok(Judged::by(goal, runs, None))
    }

    /// Judges a goal by the result of its fault search. The goal is missed if its guarantee does not apply to
    /// the design.
    pub(super) fn searched(goal: &Goal, seed: u64, found: Result<Finding, SearchError>) -> Judged {
        let summary = found.as_ref().map_or_else(ToString::to_string, Finding::sentence);
        let is_met = found.as_ref().is_ok_and(Finding::has_held);
        let broken = found.ok().and_then(|finding| finding.broken);
        let number = broken.as_ref().map(|broken| broken.amount);
        let measured = Measured { seed, is_met, number, said: summary.trim_end_matches('.').to_string() };
        Judged::by(goal, vec![measured], broken.and_then(|broken| broken.address))
    }

    fn by(goal: &Goal, runs: Vec<Measured>, address: Option<String>) -> Judged {
        let is_met = !runs.is_empty() && runs.iter().all(|run| run.is_met);
        let missed = (!is_met).then(|| goal.missed.clone());
        Judged {
            name: goal.name.clone(),
            label: goal.label.clone(),
            asked: asked(goal),
            is_met,
            runs,
            missed,
            address,
        }
    }
}

/// Describes a goal's target, such as `at least 99 %`.
pub fn asked(goal: &Goal) -> String {
    if let Some(attack) = &goal.survives {
        let count = attack.schedules;
        return if attack.single_faults {
            text!("challenge.survives-singles", count)
        } else {
            text!("challenge.survives", count)
        };
    }
    goal.bounds().next().unwrap_or(Bound::AtLeast(0.0)).written(goal.unit)
}

/// Formats a measured value. A miss that rounds to the target is worded as "a little more" or "a little
/// less", so that it does not look like a pass.
fn summarise(goal: &Goal, number: Option<f64>, is_met: bool) -> String {
    let Some(number) = number else { return text!("challenge.nothing-measured").to_string() };
    let written = goal.unit.written(number);
    let is_the_same = |asked: Option<f64>| asked.is_some_and(|asked| goal.unit.written(asked) == written);
    if !is_met && is_the_same(goal.at_most) {
        text!("challenge.a-little-more", number = written)
    } else if !is_met && is_the_same(goal.at_least) {
        text!("challenge.a-little-less", number = written)
    } else {
        written
    }
}
