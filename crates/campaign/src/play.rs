//! A level while it is played. Its own goals are judged after each edit, and all goals on request.

use crate::attempt::{Attempt, Refusal, Scope, Standing, without_board};
use crate::comparison::{Alternative, alternative};
use crate::stage::Stage;
use faultline_judge::work::{Results, Work};
use faultline_scenario::Scenario;
use serde_json::{Value, json};

pub struct Play {
    stage: Stage,
    /// The design with which the level began.
    start: Value,
    /// The first design of the run that is shown.
    pub design: Value,
    /// Whether that run is the level's own, apart from further designs.
    pub is_own_run: bool,
    pub has_further_designs: bool,
    scope: Scope,
    /// `None` until the level's run is shown.
    pub attempt: Option<Result<Attempt, Refusal>>,
    pub standing: Standing,
    /// The attempt that a test would judge.
    test: Option<Attempt>,
    /// The runs that it still needs. They begin as soon as the level's own goals are met.
    ahead: Vec<Work>,
    /// Another answer, once the design has won.
    pub alternative: Option<Alternative>,
}

impl Play {
    pub fn new(stage: Stage, start: Value) -> Play {
        Play {
            stage,
            start,
            design: Value::Null,
            is_own_run: true,
            has_further_designs: false,
            scope: Scope::Own,
            attempt: None,
            standing: Standing::default(),
            test: None,
            ahead: Vec::new(),
            alternative: None,
        }
    }

    /// Takes the design of the run that is shown, and begins to judge it if it has changed.
    pub fn follow(&mut self, shown: &Scenario, results: &mut Results) {
        // The run before this level's is described until that has opened.
        if shown.name != self.stage.level().name {
            return;
        }
        let design = json!(shown.clusters[0])["design"].take();
        (self.is_own_run, self.has_further_designs) =
            (self.stage.is_own_run(shown), shown.clusters.len() > 1);
        let comparable = |design| self.stage.scenario(&without_board(design)).ok();
        let is_new = self.attempt.is_none() || comparable(&design) != comparable(&self.design);
        self.design = design;
        if is_new {
            results.clear();
            // A test that is pressed right after an edit begins before the worker has described that edit.
            self.begin(if self.is_testing() { self.scope } else { Scope::Own }, results);
        }
    }

    /// Returns whether the runs that decide a win are under way.
    pub fn is_testing(&self) -> bool {
        self.scope > Scope::Own && self.standing.verdict.is_none() && !self.standing.pending.is_empty()
    }

    pub fn meets_own_goals(&self) -> bool {
        !self.standing.goals.is_empty() && self.standing.goals.iter().all(|goal| goal.is_met)
    }

    /// Returns the runs and searches to execute.
    pub fn pending(&self) -> Vec<Work> {
        [&self.standing.pending[..], &self.ahead].concat()
    }

    pub fn begin(&mut self, scope: Scope, results: &Results) {
        (self.scope, self.standing, self.alternative, self.test) = (scope, Standing::default(), None, None);
        self.attempt = Some(Attempt::new(&self.stage, &self.design, scope));
        self.judge(results);
    }

    /// Judges what the finished runs can decide.
    pub fn judge(&mut self, results: &Results) {
        self.ahead.clear();
        let Some(Ok(attempt)) = &self.attempt else { return };
        match attempt.standing(results) {
            Ok(standing) => self.standing = standing,
            Err(error) => self.fail(error.into()),
        }
        if self.scope == Scope::Own && self.meets_own_goals() {
            self.test = self.test.take().or_else(|| Attempt::new(&self.stage, &self.design, Scope::Win).ok());
            let standing = self.test.as_ref().and_then(|test| test.standing(results).ok());
            self.ahead = standing.map(|own| own.pending).unwrap_or_default();
        }
        if self.standing.is_won() && self.alternative.is_none() {
            self.alternative = Some(alternative(&self.stage, &self.start, &self.design));
        }
    }

    pub fn fail(&mut self, why: Refusal) {
        (self.attempt, self.standing, self.ahead) = (Some(Err(why)), Standing::default(), Vec::new());
    }
}
