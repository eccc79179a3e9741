//! Checks a question for all combinations of choices: every step has content, every run is valid, and every
//! expression can be evaluated on its run.

use super::answers::Answers;
use super::check::{Checker, RunOne, decisions, field_of, last_run};
use super::combinations::{choices, each_part, features};
use super::evidence::Evidence;
use super::question::{Experiment, Part};
use super::walk::{Position, Walk};
use faultline_report::expression::Expression;
use faultline_scenario::Scenario;
use std::collections::BTreeSet;

/// The duration of a smoke run, in simulated ms. A report's fields depend on the design's parts and modes
/// rather than on its numbers, so one brief run of each is enough.
const MOMENT_MS: f64 = 1.0;

/// A smoke run of an experiment, on a design with a feature that no other smoke run covers.
pub(super) struct SmokeRun {
    field: String,
    walk: Walk,
    experiment: Experiment,
    scenario: Scenario,
}

impl Checker<'_> {
    /// Checks that every interview step has content and a valid scenario, whatever the candidate chose before
    /// it. Returns the smoke runs to make.
    pub(super) fn designs(&mut self) -> Vec<SmokeRun> {
        let question = self.question.clone();
        let walk = match Walk::new(question.clone(), Answers::default()) {
            Ok(walk) => walk,
            Err(error) => {
                self.wrong("scenario", error);
                return Vec::new();
            }
        };
        let mut beginnings = Vec::new();
        let mut problems: Vec<(String, String)> = Vec::new();
        let mut dead_ends: Vec<(String, String)> = Vec::new();
        for step in (0..question.steps.len()).filter(|step| question.steps[*step].parts.is_empty()) {
            problems.push((format!("steps[{step}]"), "has no parts; give it one".to_string()));
        }
        let visit = |place: Position, part: &Part, walks: &[Walk]| {
            if let Some(walk) = walks.iter().find(|walk| place.part == 0 && !walk.has_step(place.step)) {
                let problem =
                    format!("has nothing to show when {}; give it a part for that design", choices(walk));
                problems.push((format!("steps[{}]", place.step), problem));
            }
            for experiment in part.experiments() {
                let field = format!("{} (run `{}`)", field_of(place), experiment.name);
                let mut known = BTreeSet::new();
                for walk in walks.iter().filter(|walk| walk.has_part(place, part)) {
                    let scenario = match walk.scenario_of(place, experiment) {
                        Ok(scenario) => scenario,
                        Err(error) => {
                            let problem = format!("cannot be run when {}: {error}", choices(walk));
                            problems.push((field.clone(), problem));
                            // One failing path is enough for the author to fix it.
                            break;
                        }
                    };
                    let features = features(&scenario);
                    if !features.is_subset(&known) {
                        known.extend(features);
                        let (field, experiment) = (field.clone(), experiment.clone());
                        beginnings.push(SmokeRun { field, walk: walk.clone(), experiment, scenario });
                    }
                }
            }
        };
        each_part(walk, visit, |place, option, walk, error| {
            let field = format!("{}.decide.options[{option}]", field_of(place));
            if !dead_ends.iter().any(|(other, _)| *other == field) {
                dead_ends.push((field, format!("leads to no design when {}: {error}", choices(walk))));
            }
        });
        for (field, problem) in problems.into_iter().chain(dead_ends) {
            self.wrong(&field, problem);
        }
        beginnings
    }

    /// Executes the smoke runs, and checks that all their expressions can be evaluated.
    pub(super) fn beginnings(&mut self, beginnings: &[SmokeRun], run: RunOne) {
        let question = self.question.clone();
        for SmokeRun { field, walk, experiment, scenario } in beginnings {
            let scenario = Scenario { duration_ms: MOMENT_MS, faults: Vec::new(), ..scenario.clone() };
            match run(scenario).and_then(|json| Evidence::read(&json, &question.asked())) {
                Ok(evidence) => self.can_be_asked(field, walk, experiment, &evidence),
                Err(error) => self.wrong(field, format!("does not run when {}: {error}", choices(walk))),
            }
        }
    }

    /// Checks that a run's report has every metric that the question reads from it.
    fn can_be_asked(&mut self, field: &str, walk: &Walk, experiment: &Experiment, evidence: &Evidence) {
        let question = self.question.clone();
        self.check_expressions(field, walk, experiment, evidence, false);
        for one in question.requirements.iter().filter(|one| question.run_of(one) == Some(&experiment.name)) {
            for figure in one.at_most.iter().chain(&one.at_least) {
                if let Err(error) =
                    Expression::parse(figure).and_then(|asked| asked.number(evidence.facts(0)))
                {
                    self.wrong(field, format!("requirement `{}`: {error}", one.name));
                }
            }
        }
        let last = last_run(&question).map(|last| &last.name);
        for decision in decisions(&question) {
            if decision.seen_in.as_ref().or(last) == Some(&experiment.name) {
                self.sentences(field, &decision.because, evidence);
            }
        }
    }
}
