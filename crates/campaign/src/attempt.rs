//! Judges a design in a level: by the level's own run, by the runs of earlier levels, and by a fault search.

use crate::level::BUDGET;
use crate::stage::{Run, Stage};
use faultline_judge::Verdict;
use faultline_judge::goal::{Goal, Judged};
use faultline_judge::rules::merged;
use faultline_judge::work::{Results, Work};
use faultline_scenario::{Scenario, ScenarioError};
use faultline_texts::text;
use serde::Serialize;
use serde_json::{Value, json};
use std::fmt;

/// How much of a verdict is wanted. Each scope includes the one before.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    /// The level's own goals, which take one run.
    Own,
    /// Also the goals of earlier levels.
    Win,
    /// Also the fault search, if the design wins.
    Stars,
}

/// Why a design is not judged.
#[derive(Clone, Debug, PartialEq)]
pub enum Refusal {
    /// The design cannot run in the level, or changes a fixed setting.
    Unusable(ScenarioError),
    /// The design changes the level's data or statements, or its runs have failed. Holds a sentence for the player.
    Said(String),
}

impl From<ScenarioError> for Refusal {
    fn from(error: ScenarioError) -> Refusal {
        Refusal::Unusable(error)
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        match self {
            Refusal::Unusable(error) => error.fmt(out),
            Refusal::Said(sentence) => out.write_str(sentence),
        }
    }
}

/// A design that a level admits, with the scenarios that judge it.
pub struct Attempt {
    scope: Scope,
    star_usd: f64,
    own: Vec<Goal>,
    /// Each goal with its level's index, and its place in `runs`.
    earlier: Vec<(usize, Goal, usize)>,
    /// The first is the level's own run.
    runs: Vec<Scenario>,
    search: Option<(Goal, Scenario)>,
}

/// The goal of an earlier level, or one of this level under its `other_faults`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct EarlierGoal {
    /// The level's number, from 1.
    pub level: usize,
    #[serde(flatten)]
    pub goal: Judged,
    /// The run's place in [`Attempt::runs`].
    #[serde(skip)]
    pub run: usize,
}

/// What the runs so far say about a design.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Standing {
    /// The worst verdict of all goals, or `None` until the earlier levels are judged too.
    pub verdict: Option<Verdict>,
    /// One for a win, one for a low cost, and one for surviving the search.
    pub stars: u8,
    pub is_cheap: bool,
    /// The level's own goals, or none until its run has ended.
    pub goals: Vec<Judged>,
    pub earlier: Vec<EarlierGoal>,
    pub search: Option<Judged>,
    #[serde(skip)]
    pub pending: Vec<Work>,
}

impl Attempt {
    pub fn new(stage: &Stage, design: &Value, scope: Scope) -> Result<Attempt, Refusal> {
        let design = stage.sized(&without_board(design));
        if let Some(sentence) = stage.forbidden_change(&design)? {
            return Err(Refusal::Said(sentence));
        }
        let (mut wanted, mut earlier) = (vec![Run::Of(stage.index())], Vec::new());
        let is_wanted = |(index, run, _): &(usize, Run, &Goal)| {
            scope > Scope::Own && (*index, *run) != (stage.index(), Run::Of(stage.index()))
        };
        for (index, run, goal) in stage.standing_goals().filter(is_wanted) {
            let place = wanted.iter().position(|own| *own == run).unwrap_or(wanted.len());
            wanted.extend((place == wanted.len()).then_some(run));
            earlier.push((index, goal.clone(), place));
        }
        let runs = wanted.into_iter().map(|run| stage.run(run, &design)).collect::<Result<_, _>>()?;
        let search = match search_goal(stage).filter(|_| scope == Scope::Stars) {
            Some(goal) => Some((goal, stage.run(Run::Quiet, &design)?)),
            None => None,
        };
        Ok(Attempt { scope, star_usd: stage.level().star_usd, own: stage.goals(), earlier, runs, search })
    }

    pub fn runs(&self) -> &[Scenario] {
        &self.runs
    }

    /// Judges what `results` can decide, and lists the work that the rest needs. Fails if a goal's figure is not in the report.
    pub fn standing(&self, results: &Results) -> Result<Standing, ScenarioError> {
        let mut standing = Standing::default();
        for goal in &self.own {
            let judged = standing.judge(goal, &self.runs[0], results)?;
            standing.goals.extend(judged);
        }
        for (index, goal, run) in &self.earlier {
            let judged = standing.judge(goal, &self.runs[*run], results)?;
            standing.earlier.extend(judged.map(|goal| EarlierGoal { level: index + 1, goal, run: *run }));
        }
        if self.scope > Scope::Own && standing.pending.is_empty() {
            standing.verdict = standing.all_goals().map(|goal| goal.verdict).max();
        }
        if standing.is_won() {
            standing.is_cheap = standing.usd_per_month().is_some_and(|usd| usd <= self.star_usd);
            if let Some((goal, quiet)) = &self.search {
                standing.search = standing.judge(goal, quiet, results)?;
            }
            let has_survived = standing.search.as_ref().is_some_and(|search| search.is_met);
            standing.stars = 1 + u8::from(standing.is_cheap) + u8::from(has_survived);
        }
        Ok(standing)
    }

    /// Executes all the work that the verdict needs.
    pub fn settle(&self, results: &mut Results) -> Result<Standing, ScenarioError> {
        loop {
            let standing = self.standing(results)?;
            if standing.pending.is_empty() {
                return Ok(standing);
            }
            results.execute_all(&standing.pending);
        }
    }
}

/// Removes the positions and labels from a design. They change no run, and so should not repeat one.
pub fn without_board(design: &Value) -> Value {
    merged(design, &json!({"board": null}))
}

/// Returns the goal of the third star, if this level or an earlier one has a search.
pub fn search_goal(stage: &Stage) -> Option<Goal> {
    let attack = stage.levels().iter().rev().find_map(|level| level.search.clone())?;
    let label = text!("campaign.star.search").to_string();
    Some(Goal { name: "search".to_string(), label, survives: Some(attack), ..Goal::default() })
}

impl Standing {
    pub fn is_won(&self) -> bool {
        self.verdict == Some(Verdict::Kept)
    }

    pub fn usd_per_month(&self) -> Option<f64> {
        self.goals.iter().find(|goal| goal.name == BUDGET)?.runs[0].number
    }

    pub fn all_goals(&self) -> impl Iterator<Item = &Judged> {
        self.goals.iter().chain(self.earlier.iter().map(|earlier| &earlier.goal))
    }

    fn judge(
        &mut self,
        goal: &Goal,
        scenario: &Scenario,
        results: &Results,
    ) -> Result<Option<Judged>, ScenarioError> {
        let judged = goal.judge(std::slice::from_ref(scenario), results)?;
        Ok(judged.map_err(|work| self.pending.extend(work)).ok())
    }
}
