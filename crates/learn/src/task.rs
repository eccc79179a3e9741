//! Tasks: goals that the reader achieves with a figure's controls.

use super::claim::{Claim, ClaimResult};
use super::text::{Inline, parts};
use faultline_engine::{SimDuration, SimTime};
use faultline_report::coverage::why_undecided;
use faultline_report::expression::{Expression, ExpressionError};
use faultline_scenario::Scenario;
use faultline_scenario::fault::ScheduledFault;
use faultline_scenario::script::Step;
use faultline_search::{Attack, SearchError, SearchRequest, find};
use faultline_session::command::{Command, LoggedCommand};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// A lesson's task: a success condition on a figure's run, with a reference solution.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Task {
    pub id: String,
    /// The ID of the figure whose controls, settings and faults the reader uses to solve the task.
    pub figure: String,
    /// The goal, as shown to the reader.
    pub goal: Vec<Inline>,
    /// The success condition: an expression over the final report of the figure's run. Empty if only the
    /// fault search counts.
    pub reached: String,
    /// The checklist text for each condition in `reached`. An empty text merges its condition into the
    /// previous row.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub checklist: Vec<String>,
    /// A fault search that the figure's first design must survive, with the reader's settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub survives: Option<Box<Attack>>,
    /// The success message.
    pub done: Vec<Inline>,
    pub solution: Attempt,
    /// Alternative valid solutions. The success message must be true of their runs too.
    pub also: Vec<Attempt>,
    /// The typical first attempt, which must not solve the task.
    pub naive: Option<Attempt>,
    /// The points that solving the task earns.
    pub weight: f64,
    /// Whether the task is for practice only, and excluded from submissions and grades.
    pub is_practice: bool,
    pub line: usize,
}

/// A reader's inputs to a figure: settings, faults, statements and script steps.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Attempt {
    /// The changed settings, keyed by path.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub changes: BTreeMap<String, Value>,
    /// The injected faults, with their times.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<ScheduledFault>,
    /// The statements that are typed into the figure's console, with their times.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub statements: Vec<TypedStatements>,
    /// For a scripted figure, the complete list of steps, which replaces the figure's own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub steps: Option<Vec<Step>>,
}

/// The text that a client of the console sends at some time: `{ at_ms = 100, client = "bob", sql = "COMMIT" }`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TypedStatements {
    pub at_ms: f64,
    #[serde(default)]
    pub client: ConsoleClient,
    pub sql: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ConsoleClient {
    #[default]
    Ada,
    Bob,
}

/// One row of a task's checklist, evaluated against a run.
#[derive(Clone, Debug, PartialEq)]
pub struct ChecklistRow<'a> {
    pub sentence: &'a str,
    /// The measured value, with its unit, for the first condition of this checklist row.
    pub measured: Option<(f64, &'static str)>,
    pub holds: bool,
}

impl Attempt {
    /// Converts the attempt's statements and faults to session commands, in time order.
    pub fn commands(&self) -> Vec<LoggedCommand> {
        let statements = self.statements.iter().map(|TypedStatements { at_ms, client, sql }| {
            (*at_ms, Command::Sql { client: *client as u8, text: sql.clone() })
        });
        let faults = self.faults.iter().map(|ScheduledFault { at_ms, for_ms, fault }| {
            (*at_ms, Command::Begin { fault: fault.clone(), for_ms: *for_ms })
        });
        let mut all = Vec::from_iter(statements.chain(faults));
        all.sort_by(|(one, _), (other, _)| one.total_cmp(other));
        let logged =
            |(at_ms, command)| LoggedCommand { at: SimTime::ZERO + SimDuration::from_ms_f64(at_ms), command };
        all.into_iter().map(logged).collect()
    }
}

impl Task {
    /// Evaluates the task's checklist against a run's report. Returns no rows if the author wrote no
    /// checklist.
    pub fn checklist_of(&self, report: &Value) -> Vec<ChecklistRow<'_>> {
        let Ok(reached) = Expression::parse(&self.reached) else { return Vec::new() };
        let conditions =
            reached.conditions(report).unwrap_or_default().into_iter().zip(reached.percentages(report));
        let mut rows: Vec<ChecklistRow> = Vec::new();
        for (sentence, (condition, percent)) in self.checklist.iter().zip(conditions) {
            match rows.last_mut().filter(|_| sentence.is_empty()) {
                // The measured value is right, and would seem to be the reason.
                Some(row) if row.holds && !condition.holds => (row.holds, row.measured) = (false, None),
                Some(_) => {}
                None => rows.push(ChecklistRow {
                    sentence,
                    measured: percent
                        .map(|percent| (percent, "%"))
                        .or(condition.measured.map(|number| (number, condition.unit))),
                    holds: condition.holds,
                }),
            }
        }
        // The conditions on a console are stand-ins for their sentences, so their values only say what is missing.
        let is_typed = !self.solution.statements.is_empty();
        rows.iter_mut().filter(|row| is_typed && row.holds).for_each(|row| row.measured = None);
        rows
    }

    /// Returns the values from the reader's run that replace the solution's numbers in the success message,
    /// keyed by expression.
    pub fn numbers_of(&self, report: &Value) -> BTreeMap<String, String> {
        let measured = |claim: &Claim| match claim.judge(report) {
            Ok(ClaimResult::Other(measured)) => Some((claim.expression.clone(), measured)),
            Ok(ClaimResult::Nothing) => Some((claim.expression.clone(), "–".to_string())),
            _ => None,
        };
        self.claims_when_done().into_iter().filter_map(measured).collect()
    }

    /// Returns the numbers and statements in a task's success message that are verified against the task's
    /// run.
    pub fn claims_when_done(&self) -> Vec<&Claim> {
        let mut claims = Vec::new();
        parts(&self.done, &mut |part| match part {
            Inline::Claim(claim) if claim.of == self.id => claims.push(claim),
            _ => {}
        });
        claims
    }

    /// Returns whether a finished run satisfies `reached`, even if all unchecked operations are assumed to be
    /// violations.
    pub fn is_reached(&self, report: &Value) -> Result<bool, ExpressionError> {
        if self.reached.is_empty() {
            return Ok(true);
        }
        let reached = Expression::parse(&self.reached)?;
        Ok(reached.holds(report)?
            && why_undecided(report, |worst| reached.holds(worst) == Ok(true)).is_none())
    }

    /// Returns the fault search that the task requires, if any. Its seed is fixed, so that the page and the
    /// teacher grade alike.
    pub fn quest(&self, scenario: &Scenario) -> Option<SearchRequest> {
        Some(self.survives.as_ref()?.on(Scenario { seed: 1, ..scenario.clone() }, 0))
    }

    /// Runs the task's fault search, and returns whether the design survives it. Returns `true` if the task
    /// has no search.
    pub fn is_survived(&self, scenario: &Scenario) -> Result<bool, SearchError> {
        let Some(request) = self.quest(scenario) else { return Ok(true) };
        Ok(find(SearchRequest { shrinks: false, ..request })?.has_held())
    }

    /// Returns the task's success condition and its required guarantee under faults as text, for messages to
    /// the author.
    pub fn asked(&self) -> String {
        match (&self.survives, self.reached.as_str()) {
            (None, reached) => reached.to_string(),
            (Some(attack), "") => format!("survives {}", attack.promise),
            (Some(attack), reached) => format!("{reached}, and survives {}", attack.promise),
        }
    }
}
