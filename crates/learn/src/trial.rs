//! Runs a figure to its end without a page, with a reader's settings, faults and steps.

use super::figure::{Figure, FigureError, steps_to};
use super::task::Attempt;
use faultline_engine::{SimDuration, SimTime};
use faultline_report::run_report::RunReport;
use faultline_report::script::{Unmet, unmet};
use faultline_scenario::Scenario;
use faultline_scenario::document::Step;
use faultline_scenario::error::UnknownName;
use faultline_scenario::script;
use faultline_scenario::validate::validate;
use faultline_session::Session;
use faultline_session::command::{Command, LoggedCommand};
use faultline_session::frames::figures;
use faultline_session::link::{LinkError, ShareLink};
use faultline_session::warnings::warnings;
use faultline_sweep::path::tree_of;
use faultline_words::frame::Figures;
use serde_json::Value;
use std::collections::BTreeMap;
use thiserror::Error;

/// The reason why a reader's inputs cannot be applied to a figure.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum TrialError {
    #[error("{0}")]
    Figure(#[from] FigureError),
    #[error("{0}")]
    Run(#[from] LinkError),
    #[error("the figure does not offer this switch: {0}")]
    Switch(Box<UnknownName>),
    #[error("the figure does not offer this fault: {0}")]
    Fault(Box<UnknownName>),
    #[error("the figure does not offer this step: {0}")]
    Step(Box<UnknownName>),
    #[error("the figure has no `script`, so there are no steps to take")]
    NoScript,
    #[error("the figure has no console, so it takes no statements; add `rows` to its `show`")]
    NoConsole,
}

/// A validated run of a figure with a reader's inputs, ready to execute.
#[derive(Clone, Debug, PartialEq)]
pub struct Trial {
    run: ShareLink,
    end: SimTime,
}

/// The results of running a figure to its end.
#[derive(Clone, Debug, PartialEq)]
pub struct Outcome {
    /// The final [`RunReport`], as JSON.
    pub report: Value,
    /// The trace hash at the requested simulated time.
    pub trace_hash: u64,
    /// The final metrics that the page shows above each design.
    pub figures: Vec<Figures>,
    /// The warnings that `faultline run` would print, such as for a fault that matches no node.
    pub warnings: Vec<String>,
    /// The scenario that was run.
    pub scenario: Scenario,
    /// The script steps whose expectations failed.
    pub unmet: Vec<Unmet>,
}

impl Trial {
    /// Prepares a figure's run with an optional seed, changed settings and commands. Fails if the figure does
    /// not offer one of the settings or faults.
    pub fn new(
        figure: &Figure,
        scenario: &Scenario,
        seed: Option<u64>,
        changes: &BTreeMap<String, Value>,
        commands: Vec<LoggedCommand>,
    ) -> Result<Trial, TrialError> {
        let scenario = figure.applied_to(scenario)?;
        offers(figure, &scenario, changes, &commands)?;
        let changed = Figure { changes: changes.clone(), ..figure.clone() };
        let scenario = changed.applied_to(&scenario)?;
        let end_ms = figure.until_ms.unwrap_or(scenario.duration_ms).min(scenario.duration_ms);
        let end = if scenario.script.is_some() {
            SimTime::MAX
        } else {
            SimTime::ZERO + SimDuration::from_ms_f64(end_ms)
        };
        // Steps count messages in the order in which they arrive, and another seed has another order.
        let seed = seed.filter(|_| scenario.script.is_none()).or(figure.seed).unwrap_or(scenario.seed);
        let run = ShareLink { scenario, seed, commands, trace_hash: None, at: None };
        run.validate()?;
        Ok(Trial { run, end })
    }

    /// Prepares a figure's run with the inputs of an [`Attempt`].
    pub fn of(
        figure: &Figure,
        scenario: &Scenario,
        seed: Option<u64>,
        attempt: &Attempt,
    ) -> Result<Trial, TrialError> {
        Trial::new(figure, scenario, seed, &attempt.changes, attempt.commands())?
            .with_steps(figure, attempt.steps.as_deref())
    }

    /// Replaces the script's steps with `steps`, if given. Fails if the figure does not offer one of the
    /// steps.
    pub fn with_steps(
        mut self,
        figure: &Figure,
        steps: Option<&[script::Step]>,
    ) -> Result<Trial, TrialError> {
        let Some(steps) = steps else { return Ok(self) };
        let own = self.run.scenario.script.as_mut().ok_or(TrialError::NoScript)?;
        if let Some(unknown) = figure.not_offered(own, steps) {
            return Err(TrialError::Step(Box::new(unknown)));
        }
        *own = own.with_steps(steps.to_vec());
        validate(&self.run.scenario).map_err(FigureError::from)?;
        Ok(self)
    }

    /// Returns the scenario, seed and commands, for running the trial elsewhere.
    pub fn run(&self) -> &ShareLink {
        &self.run
    }

    /// Returns the simulated time at which the run is evaluated. A scripted run is evaluated earlier, when
    /// its script ends.
    pub fn end(&self) -> SimTime {
        self.end
    }

    /// Runs to the figure's end. The trace hash is taken at `hash_at`, or at the end if that is `None`.
    pub fn outcome(&self, hash_at: Option<SimTime>) -> Outcome {
        let ShareLink { scenario, seed, commands, .. } = self.run.clone();
        let session = Session::open(scenario, Some(seed), commands, None);
        let mut session = session.expect("it was checked when the trial was made");
        session.without_checkpoints();
        session.run_until(hash_at.unwrap_or(self.end).min(self.end));
        let trace_hash = session.trace_hash();
        session.run_until(self.end);
        let report = RunReport::of(&session, None, None);
        Outcome {
            report: serde_json::to_value(report).expect("a report is JSON"),
            trace_hash,
            figures: session.clusters().iter().map(|run| figures(&session, run)).collect(),
            scenario: self.run.scenario.clone(),
            unmet: unmet(&session),
            warnings: warnings(&session),
        }
    }
}

/// Restores the scenario of a scripted figure as the reader left it. `own` is the result of
/// [`Figure::applied_to`].
///
/// # Errors
/// Fails if the figure no longer offers everything in the attempt, for example after the lesson was edited.
pub fn resumed(figure: &Figure, own: &Scenario, attempt: &Attempt) -> Result<Scenario, TrialError> {
    let applied = Figure { changes: BTreeMap::new(), ..figure.clone() };
    Ok(Trial::of(&applied, own, None, attempt)?.run.scenario)
}

/// Checks that the figure offers all the changed settings and injected faults.
fn offers(
    figure: &Figure,
    scenario: &Scenario,
    changes: &BTreeMap<String, Value>,
    commands: &[LoggedCommand],
) -> Result<(), TrialError> {
    let tree = tree_of(scenario);
    let mut offered: Vec<Vec<Step>> = Vec::new();
    for switch in figure.switches.iter().chain(&figure.formerly_offered) {
        offered.push(steps_to(&tree, switch)?);
    }
    for change in changes.keys() {
        let changed = steps_to(&tree, change)?;
        // A switch may stand for several fields.
        if !offered.iter().any(|switch| changed.starts_with(switch)) {
            let unknown = UnknownName::new("switch", change, figure.switches.clone());
            return Err(TrialError::Switch(Box::new(unknown)));
        }
    }
    for logged in commands {
        if let Command::Begin { fault, .. } = &logged.command
            && !figure.offers_fault(fault)
        {
            let unknown = UnknownName::new("fault", fault.name(), figure.faults.clone());
            return Err(TrialError::Fault(Box::new(unknown)));
        } else if matches!(logged.command, Command::Sql { .. })
            && !figure.show.contains(&super::figure::Part::Rows)
        {
            return Err(TrialError::NoConsole);
        }
    }
    Ok(())
}
