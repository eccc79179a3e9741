//! A candidate's path through a question, as a pure function of the question and the answers so far.
//!
//! The question's scenario is the simplest design, and each decision overrides some of its fields. The result
//! at any point is an ordinary scenario, which opens in the playground.

use super::answers::Answers;
use super::question::{
    Changes, Choice, Decision, Estimate, Expected, Experiment, Part, Prediction, Question,
};
use faultline_report::expression::{Expression, ExpressionError};
use faultline_scenario::design::Design as Parts;
use faultline_scenario::document::{Step, at, fits};
use faultline_scenario::error::UnknownName;
use faultline_scenario::limits::SENTENCE_CHARS_MAX;
use faultline_scenario::names::node_names;
use faultline_scenario::parse::from_tree;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_sweep::path::{PathError, cluster_name, clusters, parts, resolve, set, tree_of};
use serde_json::{Map, Number, Value};
use std::collections::BTreeSet;
use std::rc::Rc;
use thiserror::Error;

/// Maximum time recorded for one step, in seconds: a day.
const SECONDS_MAX: u32 = 86_400;

/// A position in an interview question: the index of a step and of an item within it, both from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    pub step: usize,
    pub part: usize,
}

impl Position {
    /// Returns the position of the first item of an interview step.
    pub fn begin(step: usize) -> Position {
        Position { step, part: 0 }
    }
}

/// A question together with the candidate's answers so far.
#[derive(Clone, Debug)]
pub struct Walk {
    question: Rc<Question>,
    answers: Answers,
    /// The question's initial scenario as JSON, with all defaults filled in.
    simplest: Rc<Value>,
}

/// An error while building a design. It indicates a mistake in a question file that was not checked.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum DesignError {
    #[error("{path}: {error}")]
    Path { path: String, error: PathError },
    #[error("{0}")]
    Formula(#[from] ExpressionError),
    #[error("a formula comes to nothing: `{0}`")]
    Nothing(String),
    #[error("{0}")]
    Scenario(#[from] ScenarioError),
    #[error("{0}")]
    Cluster(Box<UnknownName>),
}

/// A candidate's design: the scenario's JSON with every cluster on offer, and the name of the cluster chosen.
struct Design {
    tree: Value,
    cluster: String,
}

impl Walk {
    /// Resumes an interview from saved answers, dropping those that do not match the question.
    pub fn new(question: Rc<Question>, answers: Answers) -> Result<Walk, DesignError> {
        let facts = facts_of(&question);
        let simplest = tree_of(&from_tree(&calculated(&question.scenario, &facts)?, None)?);
        let mut walk = Walk { question, answers: Answers::default(), simplest: Rc::new(simplest) };
        walk.answers = walk.known(answers);
        Ok(walk)
    }

    pub fn question(&self) -> &Rc<Question> {
        &self.question
    }

    pub fn answers(&self) -> &Answers {
        &self.answers
    }

    /// Drops the answers that do not match the question, whose file may have changed. A link may also have
    /// been edited by hand.
    fn known(&self, answers: Answers) -> Answers {
        let question = &*self.question;
        let is_choice = |key: &str, value: &str| {
            match key.split_once('/') {
            None => question.parts().any(|part| {
                matches!(part, Part::Decide(decision) if decision.name == key && decision.option(value).is_some())
            }),
            Some((experiment, name)) => self.prediction(experiment, name).is_some_and(|found| {
                let clusters = self.cluster_names(found.0);
                match &found.1.answer {
                    Expected::Options(options) => {
                        (0..options.len()).any(|option| option.to_string() == value)
                    }
                    Expected::Most(_) | Expected::Least(_) => clusters.iter().any(|name| name == value),
                    Expected::Number(_) => false,
                }
            }),
        }
        };
        let is_estimate = |key: &str| match key.split_once('/') {
            None => question.estimates().any(|estimate| estimate.name == key),
            Some((experiment, name)) => self
                .prediction(experiment, name)
                .is_some_and(|(_, found)| matches!(found.answer, Expected::Number(_))),
        };
        let mut known =
            Answers { question: question.name.clone(), timed: answers.timed, ..Answers::default() };
        for name in answers.asked {
            if !known.asked.contains(&name) && question.inquiries().any(|inquiry| inquiry.name == name) {
                known.asked.push(name);
            }
        }
        for name in answers.ran {
            if !known.ran.contains(&name) && self.experiment(&name).is_some() {
                known.ran.push(name);
            }
        }
        known.chosen = answers.chosen.into_iter().filter(|(key, value)| is_choice(key, value)).collect();
        known.estimated = answers
            .estimated
            .into_iter()
            .filter(|(key, value)| value.is_finite() && is_estimate(key))
            .collect();
        known.seconds = answers
            .seconds
            .into_iter()
            .filter(|(step, seconds)| *seconds <= SECONDS_MAX && question.step(step).is_some())
            .collect();
        known
    }

    /// Looks up an experiment by name, and returns it with its position.
    pub fn experiment(&self, name: &str) -> Option<(Position, &Experiment)> {
        self.places().find_map(|(place, part)| {
            Some((place, part.experiments().iter().find(|experiment| experiment.name == name)?))
        })
    }

    fn prediction(&self, experiment: &str, name: &str) -> Option<(&Experiment, &Prediction)> {
        let (_, experiment) = self.experiment(experiment)?;
        Some((experiment, experiment.predict.iter().find(|prediction| prediction.name == name)?))
    }

    /// Returns every item (such as a decision or experiment) of every interview step with its position, in
    /// order.
    pub fn places(&self) -> impl Iterator<Item = (Position, &Part)> {
        self.question.places()
    }

    // ---- What the candidate does ----

    /// Records that the candidate asked a clarifying question.
    pub fn ask(&mut self, inquiry: &str) {
        if !self.answers.asked.iter().any(|asked| asked == inquiry) {
            self.answers.asked.push(inquiry.to_string());
        }
    }

    /// Sets an estimate, or a numeric prediction named `experiment/prediction`. `None` clears it.
    pub fn estimate(&mut self, name: &str, value: Option<f64>) {
        match value.filter(|value| value.is_finite()) {
            Some(value) => self.answers.estimated.insert(name.to_string(), value),
            None => self.answers.estimated.remove(name),
        };
    }

    /// Records a prediction of an outcome or a cluster.
    pub fn predict(&mut self, key: &str, value: &str) {
        self.answers.chosen.insert(key.to_string(), value.to_string());
    }

    /// Selects an option. If that changes the design, all later experiments must be run again.
    pub fn choose(&mut self, decision: &str, option: &str) {
        let before = self.answers.chosen.insert(decision.to_string(), option.to_string());
        if before.as_deref() == Some(option) {
            return;
        }
        let decided = self.places().find(|(_, part)| matches!(part, Part::Decide(it) if it.name == decision));
        let Some((decided, _)) = decided else { return };
        let later = |name: &String| self.experiment(name).is_some_and(|(place, _)| place > decided);
        let ran = self.answers.ran.iter().filter(|name| !later(name)).cloned().collect();
        self.answers.ran = ran;
    }

    /// Marks an experiment as run, which makes its predictions final.
    pub fn has_run(&mut self, experiment: &str) {
        if !self.answers.ran.iter().any(|ran| ran == experiment) {
            self.answers.ran.push(experiment.to_string());
        }
    }

    /// Turns timed mode on or off.
    pub fn set_timed(&mut self, timed: bool) {
        self.answers.timed = timed;
        if timed {
            self.answers.seconds.clear();
        }
    }

    /// Adds elapsed seconds to a step, if the interview is timed.
    pub fn spend(&mut self, step: usize, seconds: u32) {
        if self.answers.timed
            && let Some(step) = self.question.steps.get(step)
        {
            let spent = self.answers.seconds.entry(step.name.clone()).or_default();
            *spent = (*spent + seconds).min(SECONDS_MAX);
        }
    }

    // ---- Derived state ----

    /// Returns the evaluation context for estimates and scenario formulas.
    pub fn facts(&self) -> Value {
        facts_of(&self.question)
    }

    /// Returns whether the candidate asked a question that reveals this requirement.
    pub fn is_fixed(&self, requirement: &str) -> bool {
        let fixes =
            |inquiry: &&super::question::Inquiry| inquiry.fixes.iter().any(|name| name == requirement);
        self.question.inquiries().filter(fixes).any(|inquiry| self.answers.asked.contains(&inquiry.name))
    }

    /// Computes the correct value of an estimate.
    pub fn right_estimate(&self, estimate: &Estimate) -> Result<Option<f64>, ExpressionError> {
        Expression::parse(&estimate.formula)?.number(&self.facts())
    }

    /// Returns the option that the candidate chose for a decision, if any.
    pub fn choice<'a>(&self, decision: &'a Decision) -> Option<&'a Choice> {
        decision.option(self.answers.chosen.get(&decision.name)?)
    }

    /// Returns the name of the cluster that the candidate's design is based on at a given point of the
    /// interview.
    pub fn stands_on(&self, before: Position) -> String {
        let mut cluster = clusters(&self.simplest).first().map_or("", cluster_name).to_string();
        self.decisions(before, &mut cluster, |_| Ok(())).unwrap_or_default();
        cluster
    }

    /// Returns whether an item of an interview step applies to the design chosen up to that point.
    pub fn has_part(&self, place: Position, part: &Part) -> bool {
        part.only_with().is_none_or(|only| only == self.stands_on(place))
    }

    /// Returns whether any item of an interview step applies to the current design.
    pub fn has_step(&self, step: usize) -> bool {
        let mut parts = self.places().filter(|(place, _)| place.step == step);
        parts.any(|(place, part)| self.has_part(place, part))
    }

    /// Returns the scenario that results from all decisions before a given point of the interview.
    pub fn scenario(&self, before: Position) -> Result<Scenario, DesignError> {
        let Design { mut tree, cluster } = self.design(before)?;
        keep(&mut tree, &[cluster])?;
        Ok(from_tree(&tree, None)?)
    }

    /// Returns an experiment's scenario, based on the design at the experiment's position.
    pub fn scenario_of(&self, place: Position, experiment: &Experiment) -> Result<Scenario, DesignError> {
        let Design { mut tree, cluster } = self.design(place)?;
        self.change(&mut tree, &experiment.changes)?;
        if !experiment.variants.is_empty() {
            self.vary(&mut tree, &cluster, experiment)?;
        } else if experiment.clusters.is_empty() {
            keep(&mut tree, &[cluster])?;
        } else {
            keep(&mut tree, &experiment.clusters)?;
        }
        tree["name"] = format!("{}-{}", self.question.name, experiment.name).into();
        tree["title"] = experiment.title.clone().into();
        tree["question"] = experiment.text.chars().take(SENTENCE_CHARS_MAX).collect::<String>().into();
        only_nodes_that_are_there(&mut tree)?;
        Ok(from_tree(&tree, None)?)
    }

    /// Returns the names of the clusters or variants that an experiment lists. Empty if it just runs the
    /// current design.
    pub fn cluster_names(&self, experiment: &Experiment) -> Vec<String> {
        if experiment.variants.is_empty() {
            experiment.clusters.clone()
        } else {
            experiment.variants.iter().map(|variant| variant.name.clone()).collect()
        }
    }

    fn design(&self, before: Position) -> Result<Design, DesignError> {
        let mut tree = (*self.simplest).clone();
        let mut cluster = clusters(&tree).first().map_or("", cluster_name).to_string();
        self.decisions(before, &mut cluster, |choice| {
            self.change(&mut tree, &choice.changes)?;
            for also in &choice.also {
                if has(&tree, &also.has)? {
                    self.change(&mut tree, &also.changes)?;
                }
            }
            Ok(())
        })?;
        Ok(Design { tree, cluster })
    }

    /// Calls `take` for each option chosen before a given point of the interview, and updates `cluster` to
    /// the design's base cluster.
    fn decisions(
        &self,
        before: Position,
        cluster: &mut String,
        mut take: impl FnMut(&Choice) -> Result<(), DesignError>,
    ) -> Result<(), DesignError> {
        for (_, part) in self.places().take_while(|(place, _)| *place < before) {
            let Part::Decide(decision) = part else { continue };
            let has_sense = decision.only_with.as_ref().is_none_or(|only| only == cluster);
            let Some(choice) = self.choice(decision).filter(|_| has_sense) else { continue };
            take(choice)?;
            if let Some(design) = &choice.design {
                cluster.clone_from(design);
            }
        }
        Ok(())
    }

    fn change(&self, tree: &mut Value, changes: &Changes) -> Result<(), DesignError> {
        let facts = self.facts();
        for (path, value) in changes {
            let value = calculated(value, &facts)?;
            match path.strip_prefix("clusters.*.") {
                None => put(tree, path, value)?,
                Some(rest) => {
                    for number in 0..clusters(tree).len() {
                        put(tree, &format!("clusters[{number}].{rest}"), value.clone())?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Replaces the scenario's clusters with the experiment's variants of the design's cluster.
    fn vary(&self, tree: &mut Value, cluster: &str, experiment: &Experiment) -> Result<(), DesignError> {
        let original = find(tree, cluster)?;
        tree["clusters"] = vec![original; experiment.variants.len()].into();
        let facts = self.facts();
        for (number, variant) in experiment.variants.iter().enumerate() {
            put(tree, &format!("clusters[{number}].name"), variant.name.clone().into())?;
            for (path, value) in &variant.changes {
                put(tree, &format!("clusters[{number}].{path}"), calculated(value, &facts)?)?;
            }
        }
        Ok(())
    }
}

impl Decision {
    pub fn option(&self, name: &str) -> Option<&Choice> {
        self.options.iter().find(|option| option.name == name)
    }
}

fn facts_of(question: &Question) -> Value {
    Value::Object(Map::from_iter([("asked".to_string(), question.asked())]))
}

/// Returns whether a design has all the given values at their paths.
fn has(tree: &Value, values: &Changes) -> Result<bool, DesignError> {
    for (path, value) in values {
        let steps = resolve(tree, path).map_err(|error| DesignError::Path { path: path.clone(), error })?;
        if !at(tree, &steps).is_some_and(|found| fits(value, found)) {
            return Ok(false);
        }
    }
    Ok(true)
}

fn put(tree: &mut Value, path: &str, value: Value) -> Result<(), DesignError> {
    let wrong = |error| DesignError::Path { path: path.to_string(), error };
    let steps: Vec<Step> = resolve(tree, path).map_err(wrong)?;
    if set(tree, &steps, value) {
        return Ok(());
    }
    Err(wrong(PathError::Malformed { problem: format!("`{path}` leads into a value that has no fields") }))
}

/// Keeps only the named clusters of a scenario, in the given order.
fn keep(tree: &mut Value, names: &[String]) -> Result<(), DesignError> {
    let kept = names.iter().map(|name| find(tree, name)).collect::<Result<Vec<Value>, DesignError>>()?;
    tree["clusters"] = kept.into();
    Ok(())
}

fn find(tree: &Value, name: &str) -> Result<Value, DesignError> {
    let found = clusters(tree).iter().find(|cluster| cluster_name(cluster) == name);
    found.filter(|cluster| parts(cluster).is_some()).cloned().ok_or_else(|| {
        let names = clusters(tree).iter().map(|cluster| cluster_name(cluster).to_string()).collect();
        DesignError::Cluster(Box::new(UnknownName::new("cluster", name, names)))
    })
}

/// Removes nodes that this design lacks from the scenario's faults, which may name nodes of any design
/// (`mysql-1-1`, `ring-1`).
fn only_nodes_that_are_there(tree: &mut Value) -> Result<(), DesignError> {
    // Most faults name no nodes.
    if !tree["faults"].to_string().contains("\"nodes\":[\"") {
        return Ok(());
    }
    let faults = tree["faults"].take();
    tree["faults"] = Value::Array(Vec::new());
    let scenario = from_tree(tree, None)?;
    let names: BTreeSet<String> = scenario
        .clusters
        .iter()
        .flat_map(|cluster| node_names(&Parts::of(cluster), &scenario.workload))
        .map(|(name, _)| name)
        .collect();
    let there = |fault: &Value| {
        let mut fault = fault.clone();
        leave_out(&mut fault, &names).then_some(fault)
    };
    tree["faults"] = faults.as_array().into_iter().flatten().filter_map(there).collect();
    Ok(())
}

/// Removes unknown nodes from a fault's targets. Returns `false` if a node list becomes empty.
fn leave_out(value: &mut Value, names: &BTreeSet<String>) -> bool {
    match value {
        Value::Object(fields) => fields.iter_mut().all(|(name, field)| match field {
            Value::Array(nodes) if name == "nodes" => {
                nodes.retain(|node| node.as_str().is_some_and(|node| names.contains(node)));
                !nodes.is_empty()
            }
            field => leave_out(field, names),
        }),
        Value::Array(list) => list.iter_mut().all(|entry| leave_out(entry, names)),
        _ => true,
    }
}

/// Replaces each string that begins with `=` by the value of its formula.
fn calculated(value: &Value, facts: &Value) -> Result<Value, DesignError> {
    Ok(match value {
        Value::String(text) => match text.strip_prefix('=') {
            None => value.clone(),
            Some(formula) => {
                let number = Expression::parse(formula)?.number(facts)?;
                whole_or_float(number.ok_or_else(|| DesignError::Nothing(formula.trim().to_string()))?)
            }
        },
        Value::Array(list) => {
            let list = list.iter().map(|entry| calculated(entry, facts));
            list.collect::<Result<Vec<Value>, DesignError>>()?.into()
        }
        Value::Object(fields) => {
            let fields = fields.iter().map(|(name, field)| Ok((name.clone(), calculated(field, facts)?)));
            Value::Object(fields.collect::<Result<Map<String, Value>, DesignError>>()?)
        }
        other => other.clone(),
    })
}

/// Converts a number to JSON, as an integer if it is whole, because integer fields reject `3.0`.
fn whole_or_float(number: f64) -> Value {
    const EXACT_MAX: f64 = 9e15;
    if number.fract() == 0.0 && number.abs() < EXACT_MAX {
        return Value::from(number as i64);
    }
    Number::from_f64(number).map_or(Value::Null, Value::Number)
}
