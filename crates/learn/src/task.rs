//! A task: something to reach with what a figure offers.

use super::claim::{Claim, Verdict};
use super::text::{Inline, parts};
use faultline_engine::{SimDuration, SimTime};
use faultline_report::coverage::why_undecided;
use faultline_report::expression::{Expression, ExpressionError};
use faultline_scenario::Scenario;
use faultline_scenario::fault::ScheduledFault;
use faultline_scenario::script::Step;
use faultline_search::{Attack, Quest, QuestError, find};
use faultline_session::command::{Command, LoggedCommand};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// A condition, and how it is reached.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Task {
    pub id: String,
    /// The figure whose controls, switches and faults it is reached with, by name.
    pub figure: String,
    /// What is to be reached, in words.
    pub goal: Vec<Inline>,
    /// When it is: an expression over the report of the figure's run, at its end.
    /// Empty if only the search counts.
    pub reached: String,
    /// The author's sentence for each condition of `reached`. An empty one joins its condition to the row before it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub checklist: Vec<String>,
    /// A search that the figure's first design must hold against, with the switches as they were set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub survives: Option<Box<Attack>>,
    /// What is said when it is reached.
    pub done: Vec<Inline>,
    pub solution: Attempt,
    /// Other honest ways to reach it. What is said in the end must be true of them as well.
    pub also: Vec<Attempt>,
    /// What most try first, and which does not reach it.
    pub naive: Option<Attempt>,
    /// Points that it is worth.
    pub weight: f64,
    /// Whether it is left out of hand-ins and grades.
    pub is_practice: bool,
    pub line: usize,
}

/// What is done to a figure.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Attempt {
    /// Its switches as they were set, by path.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub changes: BTreeMap<String, Value>,
    /// Faults that were begun.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<ScheduledFault>,
    /// Of a figure by hand: all steps, in place of its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub steps: Option<Vec<Step>>,
}

/// A row of a task's checklist, as a run stands.
#[derive(Clone, Debug, PartialEq)]
pub struct ChecklistRow<'a> {
    pub sentence: &'a str,
    /// The run's value for the row's first condition, with its unit.
    pub measured: Option<(f64, &'static str)>,
    pub holds: bool,
}

impl Attempt {
    /// The faults, as somebody begins them while the figure runs.
    pub fn commands(&self) -> Vec<LoggedCommand> {
        let mut faults: Vec<&ScheduledFault> = self.faults.iter().collect();
        faults.sort_by(|one, other| one.at_ms.total_cmp(&other.at_ms));
        let command = |scheduled: &ScheduledFault| LoggedCommand {
            at: SimTime::ZERO + SimDuration::from_ms_f64(scheduled.at_ms),
            command: Command::Begin { fault: scheduled.fault.clone(), for_ms: scheduled.for_ms },
        };
        faults.into_iter().map(command).collect()
    }
}

impl Task {
    /// Its checklist for a run. There is none if the author wrote none.
    pub fn checklist_of(&self, report: &Value) -> Vec<ChecklistRow<'_>> {
        let conditions = Expression::parse(&self.reached).and_then(|reached| reached.conditions(report));
        let mut rows: Vec<ChecklistRow> = Vec::new();
        for (sentence, condition) in self.checklist.iter().zip(conditions.unwrap_or_default()) {
            match rows.last_mut().filter(|_| sentence.is_empty()) {
                Some(row) => row.holds &= condition.holds,
                None => rows.push(ChecklistRow {
                    sentence,
                    measured: condition.measured.map(|number| (number, condition.unit)),
                    holds: condition.holds,
                }),
            }
        }
        rows
    }

    /// The numbers of a run that reached it, for those of the solution in what is then said: by their expression.
    pub fn numbers_of(&self, report: &Value) -> BTreeMap<String, String> {
        let measured = |claim: &Claim| match claim.judge(report) {
            Ok(Verdict::Other(measured)) => Some((claim.expression.clone(), measured)),
            Ok(Verdict::Nothing) => Some((claim.expression.clone(), "–".to_string())),
            _ => None,
        };
        self.claims_when_done().into_iter().filter_map(measured).collect()
    }

    /// What is said of its run to somebody who reached it.
    pub fn claims_when_done(&self) -> Vec<&Claim> {
        let mut claims = Vec::new();
        parts(&self.done, &mut |part| match part {
            Inline::Claim(claim) if claim.of == self.id => claims.push(claim),
            _ => {}
        });
        claims
    }

    /// Whether a run of its figure keeps `reached`, whatever became of operations that were not judged. Ask when the run has come to the figure's end.
    pub fn is_reached(&self, report: &Value) -> Result<bool, ExpressionError> {
        if self.reached.is_empty() {
            return Ok(true);
        }
        let reached = Expression::parse(&self.reached)?;
        Ok(reached.holds(report)?
            && why_undecided(report, |worst| reached.holds(worst) == Ok(true)).is_none())
    }

    /// The search that it asks for. Its seed is the same for every student, so that page and teacher grade alike.
    pub fn quest(&self, scenario: &Scenario) -> Option<Quest> {
        Some(self.survives.as_ref()?.on(Scenario { seed: 1, ..scenario.clone() }, 0))
    }

    /// Whether the design of a run holds against that search, if there is one.
    pub fn is_survived(&self, scenario: &Scenario) -> Result<bool, QuestError> {
        let Some(quest) = self.quest(scenario) else { return Ok(true) };
        Ok(find(Quest { shrinks: false, ..quest })?.has_held())
    }

    /// All that it asks for, as its author wrote it.
    pub fn asked(&self) -> String {
        match (&self.survives, self.reached.as_str()) {
            (None, reached) => reached.to_string(),
            (Some(attack), "") => format!("survives {}", attack.promise),
            (Some(attack), reached) => format!("{reached}, and survives {}", attack.promise),
        }
    }
}
