//! A goal of a task, and its verdict in a run or a fault search.

use crate::Verdict;
use crate::work::{Results, Work};
use faultline_quantity::Unit;
use faultline_report::bound::Bound;
use faultline_report::coverage::why_undecided;
use faultline_report::expression::{Expression, ExpressionError};
use faultline_report::waiting::count_waiting_requests;
use faultline_scenario::design::Design;
use faultline_scenario::file_checker::{Checked, FileChecker};
use faultline_scenario::promise::Promise;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_search::{Attack, Search};
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// Maximum length of a text that a player reads, in characters.
pub const TEXT_CHARS_MAX: usize = 600;

/// A bound on a figure of a run, a promise that the run has to keep, or one that a fault search must not break.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Goal {
    /// The goal's identifier, unique in its file.
    pub name: String,
    /// The display name of the measured quantity, or the promise in words.
    pub label: String,
    /// The expression that computes the measured value. `it` is the report of the player's design.
    #[serde(default)]
    pub figure: String,
    #[serde(default)]
    pub promise: Option<Promise>,
    #[serde(default)]
    pub survives: Option<Attack>,
    #[serde(default)]
    pub unit: Unit,
    #[serde(default)]
    pub at_most: Option<f64>,
    #[serde(default)]
    pub at_least: Option<f64>,
    /// What happens to the system's users if the goal is missed.
    pub missed: String,
}

/// A goal's result in one run or search.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Measured {
    pub seed: u64,
    pub verdict: Verdict,
    /// Whether the verdict is [`Verdict::Kept`].
    pub is_met: bool,
    /// The measured value, or `None` if there is none, such as read latency in a run without reads.
    pub number: Option<f64>,
    /// The measured value or the finding, in words.
    pub said: String,
    /// The URL of the run in which a fault search broke the goal.
    #[serde(skip)]
    pub address: Option<String>,
}

/// A goal's result in all of its runs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Judged {
    pub name: String,
    pub label: String,
    /// The goal's target in words, such as `at least 99 %`. Empty for a promise.
    pub asked: String,
    pub verdict: Verdict,
    /// Whether the verdict is [`Verdict::Kept`].
    pub is_met: bool,
    pub runs: Vec<Measured>,
    /// What happens to the system's users. `None` unless the goal is broken.
    pub missed: Option<String>,
    /// The URL of the run in which a fault search broke the goal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
}

/// Decides a condition on `facts`, a JSON report. Also returns the reason if it is undecided, because it holds only for the
/// operations that were checked.
pub fn decide(facts: &Value, holds: impl Fn(&Value) -> bool) -> (Verdict, Option<String>) {
    if !holds(facts) {
        return (Verdict::Broken, None);
    }
    let reason = why_undecided(facts, holds);
    (Verdict::of(false, reason.is_none()), reason)
}

impl Goal {
    /// Checks the `goals` of a file.
    pub fn check_all(goals: &[Goal], checker: &FileChecker) -> Checked {
        for (at, goal) in goals.iter().enumerate() {
            let field = |name: &str| format!("goals[{at}]{name}");
            checker.name(&field(".name"), &goal.name)?;
            checker.prose(&field(".label"), &goal.label, TEXT_CHARS_MAX)?;
            checker.prose(&field(".missed"), &goal.missed, TEXT_CHARS_MAX)?;
            if goals[..at].iter().any(|earlier| earlier.name == goal.name) {
                let problem = format!("is `{}` a second time; each goal needs a name of its own", goal.name);
                return checker.wrong(&field(".name"), problem);
            }
            let has_figure = goal.bound().is_some() || !goal.figure.is_empty();
            let problem = match (&goal.survives, goal.promise) {
                (Some(_), None) if has_figure => {
                    "has `survives`; it must then have no `figure`, `at_most` or `at_least`"
                }
                (None, Some(_)) if has_figure => {
                    "has a `promise`; it must then have no `figure`, `at_most` or `at_least`"
                }
                (Some(_), Some(_)) => "has `survives` and a `promise`; leave one out",
                (Some(_), _) | (_, Some(_)) => continue,
                _ if goal.figure.is_empty() => "must have either a `figure`, a `promise` or `survives`",
                _ if goal.at_most.is_some() == goal.at_least.is_some() => {
                    "must have either `at_most` or `at_least`"
                }
                _ => match Expression::parse(&goal.figure) {
                    Ok(_) => continue,
                    Err(error) => return checker.wrong(&field(".figure"), error.to_string()),
                },
            };
            return checker.wrong(&field(""), problem);
        }
        Ok(())
    }

    /// Returns the promises that a scenario has to check for these goals.
    pub fn promises<'g>(goals: impl IntoIterator<Item = &'g Goal>) -> Vec<String> {
        let mut all = Vec::new();
        for promise in goals.into_iter().filter_map(|goal| Some(goal.promise?.to_string())) {
            all.extend((!all.contains(&promise)).then_some(promise));
        }
        all
    }

    /// Returns the index of the first of a scenario's named requests that the goal's figure reads.
    pub fn request_in(&self, scenario: &Scenario) -> Option<u8> {
        let figure = Expression::parse(&self.figure).ok()?;
        let name =
            figure.paths().into_iter().find_map(|path| path.get(2).filter(|_| path[1] == "requests"))?;
        scenario.workload.requests.keys().position(|own| own == name).map(|index| index as u8)
    }

    fn bound(&self) -> Option<Bound> {
        self.at_most.map(Bound::AtMost).or(self.at_least.map(Bound::AtLeast))
    }

    /// Describes the target, such as `at least 99 %`. A promise has only its label.
    pub fn asked(&self) -> String {
        match &self.survives {
            Some(attack) if attack.single_faults => {
                text!("challenge.survives-singles", count = attack.schedules)
            }
            Some(attack) => text!("challenge.survives", count = attack.schedules),
            None => self.bound().map(|bound| bound.written(self.unit)).unwrap_or_default(),
        }
    }

    /// Judges the only design of some scenarios, which check the goal's [promise](Goal::promises). A search uses the first of them.
    /// The inner error is the work that `results` lacks.
    pub fn judge(
        &self,
        scenarios: &[Scenario],
        results: &Results,
    ) -> Result<Result<Judged, Vec<Work>>, ScenarioError> {
        let (mut runs, mut missing) = (Vec::new(), Vec::new());
        for scenario in scenarios.iter().take(if self.survives.is_some() { 1 } else { usize::MAX }) {
            let measured = match (&self.survives, self.promise, results.measurements(scenario)) {
                (Some(attack), ..) => searched(attack, scenario, results),
                (_, _, Err(work)) => Err(work),
                (_, Some(promise), Ok(report)) => Ok(promised(promise, scenario, report)),
                (_, None, Ok(report)) => Ok(self
                    .measured(scenario, report)
                    .map_err(|error| ScenarioError::wrong("goals", error.to_string()))?),
            };
            measured.map_or_else(|work| missing.push(work), |measured| runs.push(measured));
        }
        if !missing.is_empty() {
            return Ok(Err(missing));
        }
        let verdict = runs.iter().map(|run| run.verdict).max().unwrap_or(Verdict::Undecided);
        Ok(Ok(Judged {
            name: self.name.clone(),
            label: self.label.clone(),
            asked: self.asked(),
            verdict,
            is_met: verdict == Verdict::Kept,
            missed: (verdict == Verdict::Broken).then(|| self.missed.clone()),
            address: runs.iter().find_map(|run| run.address.clone()),
            runs,
        }))
    }

    fn measured(&self, scenario: &Scenario, report: &Value) -> Result<Measured, ExpressionError> {
        let mut facts = json!({"it": report["clusters"][0]});
        count_waiting_requests(&mut facts["it"]);
        // Players choose the keys of their parts, so a kind also names its first part.
        if let Some(parts) = facts["it"]["parts"].as_object_mut() {
            for part in &Design::of(&scenario.clusters[0]).parts {
                let figures = parts.get(&part.key).cloned().unwrap_or_default();
                parts.entry(part.content.kind().name()).or_insert(figures);
            }
        }
        let figure = Expression::parse(&self.figure)?;
        let number = figure.number(&facts)?;
        // A figure without a value misses its bound.
        let is_met = |facts: &Value| {
            let found = figure.number(facts).ok().flatten();
            self.bound().zip(found).is_some_and(|(bound, found)| bound.is_met_by(found))
        };
        let (verdict, reason) = decide(&facts, is_met);
        let said = match (reason, number) {
            (Some(reason), _) => text!("challenge.undecided", reason),
            (None, Some(number)) => self.written(number, verdict),
            (None, None) => text!("challenge.nothing-measured").to_string(),
        };
        Ok(Measured::new(scenario.seed, verdict, number, &said))
    }

    /// Formats a measured value. A miss that rounds to the target is worded as "a little more" or "a little less", so that it
    /// does not look like a pass.
    fn written(&self, number: f64, verdict: Verdict) -> String {
        let number = self.unit.written(number);
        match self
            .bound()
            .filter(|own| verdict == Verdict::Broken && self.unit.written(own.limit()) == number)
        {
            Some(Bound::AtMost(_)) => text!("challenge.a-little-more", number),
            Some(Bound::AtLeast(_)) => text!("challenge.a-little-less", number),
            None => number,
        }
    }
}

impl Measured {
    fn new(seed: u64, verdict: Verdict, number: Option<f64>, said: &str) -> Measured {
        let said = said.trim_end_matches(['.', '。']).replace("**", "");
        Measured { seed, verdict, is_met: verdict == Verdict::Kept, number, said, address: None }
    }
}

fn promised(promise: Promise, scenario: &Scenario, report: &Value) -> Measured {
    let promises = Vec::from_iter(scenario.checks.promised());
    let place = promises.iter().position(|own| *own == promise).expect("the scenario checks it");
    // The checks of promises come after those of limits.
    let place = report["checks"].as_array().map_or(0, Vec::len).saturating_sub(promises.len()) + place;
    let check = &report["checks"][place];
    let verdict = Verdict::deserialize(&check["verdict"]).unwrap_or(Verdict::Undecided);
    let said = match report["found"][place].as_str().unwrap_or_default() {
        reason if verdict == Verdict::Undecided => text!("challenge.undecided", reason),
        found => found.to_string(),
    };
    Measured::new(scenario.seed, verdict, check["found"].as_f64(), &said)
}

/// A design to which the promise does not apply misses the goal.
fn searched(attack: &Attack, scenario: &Scenario, results: &Results) -> Result<Measured, Work> {
    let request = attack.on(scenario.clone(), 0);
    let finding = match results.finding(&request) {
        Ok(finding) => finding,
        Err(work) => {
            let error = Search::new(request).err().ok_or(work)?;
            return Ok(Measured::new(scenario.seed, Verdict::Broken, None, &error.to_string()));
        }
    };
    let broken = finding.broken.as_ref();
    let verdict = Verdict::of(broken.is_some(), finding.has_held());
    let measured = Measured::new(scenario.seed, verdict, broken.map(|own| own.amount), &finding.sentence());
    Ok(Measured { address: broken.and_then(|own| own.address.clone()), ..measured })
}

/// Returns the label of a verdict, such as `Kept:`, in the user's language.
pub fn word(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Kept => text!("challenge.met"),
        Verdict::Undecided => text!("judge.undecided"),
        Verdict::Broken => text!("challenge.missed"),
    }
}

impl Judged {
    /// Joins what each run has measured.
    pub fn found(&self, separator: &str) -> String {
        Vec::from_iter(self.runs.iter().map(|run| run.said.as_str())).join(separator)
    }
}
