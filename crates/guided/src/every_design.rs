//! Whether a question holds whatever somebody chooses: every step has something to do, every run can be made, and what is asked
//! of a run has an answer there.

use super::answers::Answers;
use super::check::{Checker, RunOne, decisions, field_of, last_run};
use super::evidence::Evidence;
use super::question::{Experiment, Part};
use super::states::{choices, each_part, features};
use super::walk::{Place, Walk};
use faultline_report::expression::Expression;
use faultline_scenario::Scenario;
use std::collections::BTreeSet;

/// What a report has follows from which parts a design has and how they work, and not from numbers: so each of these stands in one
/// run at least, of a moment.
const MOMENT_MS: f64 = 1.0;

/// The run of an experiment on a design that has something which no other such run has.
pub(super) struct Beginning {
    field: String,
    walk: Walk,
    experiment: Experiment,
    scenario: Scenario,
}

impl Checker<'_> {
    /// Whether every step has something to do, and every run can be made, whatever was decided before.
    pub(super) fn designs(&mut self) -> Vec<Beginning> {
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
        let visit = |place: Place, part: &Part, walks: &[Walk]| {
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
                            // One way there is enough to mend it.
                            break;
                        }
                    };
                    let features = features(&scenario);
                    if !features.is_subset(&known) {
                        known.extend(features);
                        let (field, experiment) = (field.clone(), experiment.clone());
                        beginnings.push(Beginning { field, walk: walk.clone(), experiment, scenario });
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

    /// Whether every run begins and can answer all that it is asked.
    pub(super) fn beginnings(&mut self, beginnings: &[Beginning], run: RunOne) {
        let question = self.question.clone();
        for Beginning { field, walk, experiment, scenario } in beginnings {
            let scenario = Scenario { duration_ms: MOMENT_MS, faults: Vec::new(), ..scenario.clone() };
            match run(scenario).and_then(|json| Evidence::read(&json, &question.asked())) {
                Ok(evidence) => self.can_be_asked(field, walk, experiment, &evidence),
                Err(error) => self.wrong(field, format!("does not run when {}: {error}", choices(walk))),
            }
        }
    }

    /// Whether a run has every figure that is asked of it, anywhere in the question.
    fn can_be_asked(&mut self, field: &str, walk: &Walk, experiment: &Experiment, evidence: &Evidence) {
        let question = self.question.clone();
        self.held_against(field, walk, experiment, evidence, false);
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
