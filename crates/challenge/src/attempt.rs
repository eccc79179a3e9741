//! Runs a player's design in the world of a challenge, and judges it.

use super::file::{Challenge, Run};
use faultline_judge::Verdict;
use faultline_judge::goal::{Goal, Judged};
use faultline_judge::rules::Rules;
use faultline_judge::work::{Results, Work};
use faultline_scenario::{Scenario, ScenarioError};
use serde::Serialize;
use serde_json::{Value, json};

/// The result of a player's attempt at a challenge.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct AttemptResult {
    pub challenge: String,
    /// The worst verdict of all goals.
    pub verdict: Verdict,
    pub is_won: bool,
    pub goals: Vec<Judged>,
    /// The challenge's takeaway. `None` unless the player won.
    pub idea: Option<String>,
}

impl AttemptResult {
    /// Names of the goals that were missed.
    pub fn missed(&self) -> impl Iterator<Item = &str> {
        self.goals.iter().filter(|goal| goal.verdict == Verdict::Broken).map(|goal| goal.name.as_str())
    }
}

impl Challenge {
    /// Judges a player's design by executing all of the challenge's runs and fault searches.
    pub fn judge(&self, design: &Value) -> Result<AttemptResult, ScenarioError> {
        let (scenarios, mut results) = (self.scenarios(design)?, Results::default());
        loop {
            match self.verdict(&scenarios, &results)? {
                Ok(verdict) => return Ok(verdict),
                Err(work) => results.execute_all(&work),
            }
        }
    }

    /// Judges a design by its [`scenarios`](Challenge::scenarios). The inner error is the work that `results` lacks.
    pub fn verdict(
        &self,
        scenarios: &[Scenario],
        results: &Results,
    ) -> Result<Result<AttemptResult, Vec<Work>>, ScenarioError> {
        let (mut goals, mut missing) = (Vec::new(), Vec::new());
        for goal in &self.goals {
            goal.judge(scenarios, results)?
                .map_or_else(|work| missing.extend(work), |judged| goals.push(judged));
        }
        if !missing.is_empty() {
            return Ok(Err(missing));
        }
        let verdict = goals.iter().map(|goal| goal.verdict).max().unwrap_or(Verdict::Undecided);
        let is_won = verdict == Verdict::Kept;
        let idea = is_won.then(|| self.idea.clone());
        Ok(Ok(AttemptResult { challenge: self.name.clone(), verdict, is_won, goals, idea }))
    }

    /// Returns the starting design in the first run's scenario, for the player to open.
    pub fn opening(&self) -> Result<Scenario, ScenarioError> {
        let mut scenario = self.scenarios(&self.start)?.swap_remove(0);
        scenario.question = self.about.clone();
        Ok(scenario)
    }

    /// Returns the scenarios in which a design is judged, in the order of `runs`.
    pub fn scenarios(&self, design: &Value) -> Result<Vec<Scenario>, ScenarioError> {
        let Challenge { name, title, facts, passes, .. } = self;
        let mut world = self.world.clone();
        world.insert("checks".to_string(), json!({"promises": Goal::promises(&self.goals)}));
        let rules = Rules { name, title, world: &world, facts, passes: passes.as_deref() };
        rules.admit(design)?;
        let run = |(number, run): (usize, &Run)| rules.scenario(design, run.seed, &run.faults, number);
        self.runs.iter().enumerate().map(run).collect()
    }
}
