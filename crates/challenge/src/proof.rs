//! Verifies a challenge with its sample designs: some must win, and others must lose by missing the goals
//! that they name.

use super::attempt::AttemptResult;
use super::file::Challenge;
use serde_json::Value;
use std::fmt;

/// A sample design that did not win or lose as its challenge claims.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Disproved {
    /// The sample design's name in the challenge file.
    pub design: String,
    pub problem: String,
}

impl fmt::Display for Disproved {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\"{}\" {}", self.design, self.problem)
    }
}

impl Challenge {
    /// Runs every sample design, and returns those with an unexpected result. The starting design must lose
    /// too.
    pub fn disproved(&self) -> Vec<Disproved> {
        let mut found = Vec::new();
        let mut note = |design: &str, problem: Option<String>| {
            found.extend(problem.map(|problem| Disproved { design: design.to_string(), problem }));
        };
        note("start", self.does_not_lose(&self.start, &[]));
        for win in &self.wins {
            note(&win.name, self.does_not_win(&self.design(&win.design)));
        }
        for loss in &self.loses {
            note(&loss.name, self.does_not_lose(&self.design(&loss.design), &loss.misses));
        }
        found
    }

    fn does_not_win(&self, design: &Value) -> Option<String> {
        match self.judge(design) {
            Err(error) => Some(format!("must win and cannot be run: {error}")),
            Ok(verdict) if verdict.is_won => None,
            Ok(verdict) => Some(format!("must win and misses {}", figures(&verdict, |is_met| !is_met))),
        }
    }

    fn does_not_lose(&self, design: &Value, misses: &[String]) -> Option<String> {
        match self.judge(design) {
            Err(error) => Some(format!("must lose by its runs and cannot be run: {error}")),
            Ok(verdict) if verdict.is_won => {
                Some(format!("must lose and wins: {}", figures(&verdict, |_| true)))
            }
            Ok(verdict) => {
                let missed: Vec<&str> = verdict.missed().collect();
                let kept: Vec<&str> =
                    misses.iter().map(String::as_str).filter(|name| !missed.contains(name)).collect();
                let all = figures(&verdict, |_| true);
                (!kept.is_empty()).then(|| format!("must miss {}, and keeps it: {all}", kept.join(", ")))
            }
        }
    }
}

/// Formats the selected goals with each run's measured value, for error messages.
fn figures(verdict: &AttemptResult, is_told: fn(bool) -> bool) -> String {
    let told = verdict.goals.iter().filter(|goal| is_told(goal.is_met));
    let told = told.map(|goal| format!("{} ({}; asked: {})", goal.name, goal.found(", "), goal.asked));
    told.collect::<Vec<String>>().join(", ")
}
