//! Verifies a lesson by running it. Every figure must run, every claim must be true, and every prediction
//! must have an answer. Every task must be solved by its solution, and not by doing nothing or by the naive
//! attempt.

use super::claim::{Claim, ClaimResult};
use super::figure::FigureError;
use super::lesson::{Layout, Lesson, LiveFigure};
use super::mistake::{Mistake, Problem};
use super::prediction::{Ask, Prediction};
use super::task::{Attempt, Task};
use super::text::Inline;
use super::trial::{Outcome, Trial, TrialError};
use super::walkthrough::{self, RunResults};
use faultline_jobs::pool::in_order;
use faultline_report::expression::{Expression, ExpressionError};
use faultline_scenario::Scenario;
use faultline_scenario::document::parse_tree;
use serde_json::Value;
use std::collections::BTreeMap;
use thiserror::Error;

/// A callback that looks up a scenario by name, or returns an error message.
pub type Scenarios<'a> = &'a (dyn Fn(&str) -> Result<Scenario, String> + Sync);

/// A problem found by verifying a lesson: a statement that its runs contradict, or something that cannot be
/// run.
#[derive(Clone, Debug, PartialEq, Error)]
#[error("line {line}: {what}")]
pub struct Finding {
    pub line: usize,
    pub what: FindingKind,
}

#[derive(Clone, Debug, PartialEq, Error)]
pub enum FindingKind {
    /// A figure cannot be run, or an expression cannot be evaluated.
    #[error("{0}")]
    Unusable(Problem),
    /// The lesson opens, but readers do not see what its author meant.
    #[error("{0}")]
    Flaw(String),
    #[error("`{}` is `{measured}` in the run of `{}`: {}", claim.text, claim.of, claim.expression)]
    Number { claim: Claim, measured: String },
    #[error("`{}` does not hold in the run of `{}`: {}", .0.text, .0.of, .0.expression)]
    Words(Claim),
    #[error("`{}`: the run of `{}` has none of it: {}", .0.text, .0.of, .0.expression)]
    Nothing(Claim),
    #[error("`{}` has no number, but this is one: {}", .0.text, .0.expression)]
    NoNumber(Claim),
    #[error(
        "the run of `{0}` has no right answer; give one choice no `when`, so that it is right if no other is"
    )]
    NoAnswer(String),
    #[error("the solution does not reach `{0}`")]
    NotReached(String),
    #[error("way {way} of `also` does not reach `{reached}`")]
    OtherWay { reached: String, way: usize },
    #[error("`{}` is not true where the task is reached by way {way} of `also`: {}", claim.text, claim.expression)]
    SaidOfOther { claim: Claim, way: usize },
    #[error("`{0}` is reached {1}; the task must require the idea of the lesson")]
    TooEasy(String, &'static str),
    #[error("the `results` of `{figure}` are not those of its run; `--mend` writes them: {}", measured.written())]
    Results { figure: String, measured: Box<RunResults> },
    #[error("{what} (with seed {seed})")]
    ForStudent { seed: u64, what: Box<FindingKind> },
}

impl FindingKind {
    /// Returns whether the problem makes the lesson unusable, rather than merely inaccurate.
    pub fn is_unusable(&self) -> bool {
        matches!(self, FindingKind::Unusable(_))
    }
}

/// Verifies a lesson with up to `jobs` runs in parallel, and returns the findings in line order.
///
/// With a student's `seed`, tasks must still pass and fail as intended. Claims are then skipped, because the
/// numbers in the text come from the lesson's own seed.
pub fn examine(lesson: &Lesson, scenarios: Scenarios, jobs: usize, seed: Option<u64>) -> Vec<Finding> {
    let mut verifier = Verifier { seed, ..Verifier::default() };
    verifier.findings.extend(lesson.flaws.iter().cloned().map(Finding::from));
    let is_walkthrough = lesson.layout == Layout::Walkthrough;
    if is_walkthrough {
        verifier.findings.extend(walkthrough::flaws(lesson).into_iter().map(Finding::from));
    }
    let switches = parse_tree(include_str!("../../../static/switches.json")).expect("a list of switches");
    for figure in lesson.figures() {
        verifier.figure(figure, scenarios, &switches);
    }
    let mut claims = Vec::new();
    lesson.inlines(&mut |part| {
        if let (Inline::Claim(claim), None) = (part, seed) {
            claims.push(claim);
        }
    });
    let asked = claims.iter().map(|claim| claim.of.as_str());
    let asked = asked.chain(lesson.predictions().map(|prediction| prediction.figure.as_str()));
    let asked: Vec<&str> = asked.chain(lesson.all_tasks().map(|task| task.figure.as_str())).collect();
    let says_something = |live: &&LiveFigure| {
        is_walkthrough
            || asked.contains(&live.id.as_str())
            || live.figure.script.is_some()
            || !live.figure.measures.is_empty()
    };
    for figure in lesson.figures().filter(says_something) {
        verifier.plan(figure.id.clone(), figure, &Attempt::default(), figure.line);
    }
    for task in lesson.all_tasks() {
        let figure = lesson.figure(&task.figure).expect("a lesson that parses has the figures that it names");
        verifier.plan(task.id.clone(), figure, &task.solution, task.line);
        if let Some(naive) = &task.naive {
            verifier.plan(naive_of(task), figure, naive, task.line);
        }
        for (number, other) in (1..).zip(&task.also) {
            verifier.plan(other_way(task, number), figure, other, task.line);
        }
    }
    let outcomes = verifier.run(jobs);
    let mut findings = verifier.findings;
    for claim in claims {
        if let Some(outcome) = outcomes.get(&claim.of) {
            findings.extend(judge(claim, outcome));
        }
    }
    for live in lesson.figures() {
        let found = outcomes.get(&live.id).into_iter().flat_map(|outcome| of_figure(live, outcome));
        findings.extend(found.map(|what| Finding { line: live.line, what }));
        if let Some(outcome) = outcomes.get(&live.id).filter(|_| is_walkthrough && seed.is_none()) {
            findings.extend(
                outcome.warnings.iter().map(|warning| Problem::Flaw(warning.clone()).at(live.line).into()),
            );
            let measured = Box::new(RunResults::of(&live.figure, outcome));
            if live.results.as_ref() != Some(&measured) {
                findings.push(Finding {
                    line: live.line,
                    what: FindingKind::Results { figure: live.id.clone(), measured },
                });
            }
        }
    }
    for prediction in lesson.predictions() {
        let Some(outcome) = outcomes.get(&prediction.figure) else { continue };
        let what = match ask_every_choice(prediction, &outcome.report)
            .and_then(|()| prediction.truth(&outcome.report))
        {
            Ok(Some(_)) => continue,
            Ok(None) => FindingKind::NoAnswer(prediction.figure.clone()),
            Err(error) => unusable(error),
        };
        findings.push(Finding { line: prediction.line, what });
    }
    for task in lesson.all_tasks() {
        findings.extend(check_task(task, &outcomes));
        for number in 1..=task.also.len() {
            if let Some(outcome) = outcomes.get(&other_way(task, number)) {
                check_alternative(task, number, outcome, &mut findings);
            }
        }
    }
    findings.sort_by_key(|finding| finding.line);
    findings
}

/// Returns the problems in a lesson figure's run: custom metrics that cannot be evaluated, and script steps
/// whose expectations fail.
fn of_figure(live: &LiveFigure, outcome: &Outcome) -> Vec<FindingKind> {
    let measures = live.figure.measures.iter();
    let errors = measures.filter_map(|measure| {
        Expression::parse(&measure.value).and_then(|value| value.number(&outcome.report)).err()
    });
    errors
        .map(unusable)
        .chain(outcome.unmet.iter().map(|unmet| FindingKind::Flaw(unmet.to_string())))
        .collect()
}

/// Evaluates the condition of every option of a multiple-choice prediction, to find errors. Grading stops at
/// the first match, but a student's run may reach the later options.
fn ask_every_choice(prediction: &Prediction, report: &Value) -> Result<(), ExpressionError> {
    let Ask::Choice(choices) = &prediction.ask else { return Ok(()) };
    choices
        .iter()
        .filter_map(|choice| choice.when.as_ref())
        .try_for_each(|when| Expression::parse(when)?.holds(report).map(drop))
}

fn naive_of(task: &Task) -> String {
    // IDs contain no spaces, so this key cannot collide with one.
    format!("{} naive", task.id)
}

fn other_way(task: &Task, number: usize) -> String {
    format!("{} also {number}", task.id)
}

fn unusable(error: ExpressionError) -> FindingKind {
    FindingKind::Unusable(error.into())
}

fn judge(claim: &Claim, outcome: &Outcome) -> Option<Finding> {
    let claimed = claim.clone();
    let what = match claim.judge(&outcome.report) {
        Ok(ClaimResult::True) => return None,
        Ok(ClaimResult::Other(measured)) => FindingKind::Number { claim: claimed, measured },
        Ok(ClaimResult::DoesNotHold) => FindingKind::Words(claimed),
        Ok(ClaimResult::Nothing) => FindingKind::Nothing(claimed),
        Ok(ClaimResult::NoNumber) => FindingKind::NoNumber(claimed),
        Err(error) => unusable(error),
    };
    Some(Finding { line: claim.line, what })
}

fn is_won(task: &Task, outcome: &Outcome) -> Result<bool, Problem> {
    let survives =
        || task.is_survived(&outcome.scenario).map_err(|error| Problem::field("survives", error.to_string()));
    Ok(task.is_reached(&outcome.report)? && survives()?)
}

/// Checks that the solution solves the task, and that neither the untouched figure nor the naive attempt
/// does.
fn check_task(task: &Task, outcomes: &BTreeMap<String, Outcome>) -> Option<Finding> {
    let reached = |run: &str| outcomes.get(run).map(|outcome| is_won(task, outcome));
    let what = match reached(&task.id)? {
        Err(problem) => FindingKind::Unusable(problem),
        Ok(false) => FindingKind::NotReached(task.asked()),
        Ok(true) if reached(&task.figure) == Some(Ok(true)) => {
            FindingKind::TooEasy(task.asked(), "without doing anything")
        }
        Ok(true) if reached(&naive_of(task)) == Some(Ok(true)) => {
            FindingKind::TooEasy(task.asked(), "by the naive attempt too")
        }
        Ok(true) => return None,
    };
    Some(Finding { line: task.line, what })
}

/// Checks that an alternative solution solves the task, and that the success message is true of its run.
/// Numbers may differ, because the page substitutes the student's own.
fn check_alternative(task: &Task, way: usize, outcome: &Outcome, findings: &mut Vec<Finding>) {
    match is_won(task, outcome) {
        Err(problem) => {
            return findings.push(Finding { line: task.line, what: FindingKind::Unusable(problem) });
        }
        Ok(false) => {
            let what = FindingKind::OtherWay { reached: task.asked(), way };
            findings.push(Finding { line: task.line, what });
        }
        Ok(true) => {}
    }
    for claim in task.claims_when_done() {
        if matches!(claim.judge(&outcome.report), Ok(ClaimResult::DoesNotHold | ClaimResult::Nothing)) {
            findings.push(Finding {
                line: claim.line,
                what: FindingKind::SaidOfOther { claim: claim.clone(), way },
            });
        }
    }
}

/// Collects the runs that verifying a lesson needs, and the findings so far.
#[derive(Default)]
struct Verifier {
    seed: Option<u64>,
    findings: Vec<Finding>,
    /// The base scenario of each usable figure, before overrides, keyed by figure ID.
    scenarios: BTreeMap<String, Scenario>,
    trials: Vec<(String, Trial)>,
}

impl Verifier {
    fn wrong(&mut self, line: usize, problem: Problem) {
        self.findings.push(Finding { line, what: FindingKind::Unusable(problem) });
    }

    /// Checks that a figure can run, and that everything it shows or offers exists.
    fn figure(&mut self, live: &LiveFigure, scenarios: Scenarios, switches: &Value) {
        let figure = &live.figure;
        let scenario = match figure.base(scenarios) {
            Ok(scenario) => scenario,
            Err(problem) if figure.scenario.is_empty() && figure.design.is_some() => {
                return self.wrong(live.line, Problem::Fields(problem));
            }
            Err(problem) => return self.wrong(live.line, Problem::field("scenario", problem)),
        };
        let applied = match figure.applied_to(&scenario) {
            Ok(applied) => applied,
            Err(error) => return self.wrong(live.line, Problem::Fields(error.to_string())),
        };
        for error in figure.errors(&applied, switches) {
            match error {
                FigureError::NotHere { .. } | FigureError::Undone { .. } => {
                    self.findings.push(Problem::Flaw(error.to_string()).at(live.line).into())
                }
                // A run that ends before it begins cannot be tried.
                FigureError::Range { field: "until_ms", .. } => {
                    return self.wrong(live.line, Problem::Fields(error.to_string()));
                }
                _ => self.wrong(live.line, Problem::Fields(error.to_string())),
            }
        }
        self.scenarios.insert(live.id.clone(), scenario);
    }

    fn plan(&mut self, name: String, live: &LiveFigure, attempt: &Attempt, line: usize) {
        let Some(scenario) = self.scenarios.get(&live.id) else { return };
        match Trial::of(&live.figure, scenario, self.seed, attempt) {
            Ok(trial) => self.trials.push((name, trial)),
            Err(error) => self.wrong(line, trial_problem(error)),
        }
    }

    fn run(&self, jobs: usize) -> BTreeMap<String, Outcome> {
        let mut outcomes = BTreeMap::new();
        let trials = &self.trials;
        in_order(
            jobs,
            jobs,
            0..trials.len() as u64,
            |number| trials[number as usize].1.outcome(None),
            |number, outcome| {
                outcomes.insert(trials[number as usize].0.clone(), outcome);
                true
            },
        );
        outcomes
    }
}

fn trial_problem(error: TrialError) -> Problem {
    Problem::Fields(error.to_string())
}

impl From<Mistake> for Finding {
    fn from(mistake: Mistake) -> Finding {
        let what = match mistake.problem {
            Problem::Flaw(flaw) => FindingKind::Flaw(flaw),
            problem => FindingKind::Unusable(problem),
        };
        Finding { line: mistake.line, what }
    }
}
