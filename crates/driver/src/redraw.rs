//! Applies an edited scenario to an open run: the run either continues or is replaced.

use crate::protocol::Kept;
use faultline_scenario::design::draw;
use faultline_scenario::equivalence::run_alike;
use faultline_scenario::idle::without_idle;
use faultline_scenario::parse::from_tree;
use faultline_scenario::{Scenario, ScenarioError, document};
use faultline_session::Session;
use faultline_session::command::still_right;
use faultline_workload::recorded::Recording;
use serde_json::Value;
use std::rc::Rc;

/// The result of applying an edited scenario to an open run.
pub enum Redrawn {
    /// The open run continues: the edit does not affect the simulation, or cannot run and is kept as a draft.
    Alike(Box<Scenario>),
    /// The edited scenario needs a new run, which has not started yet.
    Anew(Box<Session>),
}

/// Applies an edited scenario (JSON) to the open run `old`. A new run replays the recorded traffic, and the
/// commands whose targets still exist.
pub fn redraw(
    scenario: &str,
    old: &Session,
    recording: Option<Rc<Recording>>,
) -> Result<Redrawn, ScenarioError> {
    // Parse from a tree: the text is generated, so errors should not cite its lines.
    let tree = document::parse_tree(scenario).unwrap_or_default();
    let scenario = match from_tree(&tree, None) {
        Ok(scenario) => scenario,
        Err(error) => {
            // Invalid parts and wires idle, and the rest runs. If nothing can run, the old run continues.
            let rest = without_idle(&tree).map(|(rest, _)| rest);
            rest.as_ref().unwrap_or(old.scenario()).with_draft(&tree).map_err(|_| error)?
        }
    };
    if runs_alike(&scenario, old.scenario()) {
        return Ok(Redrawn::Alike(Box::new(scenario)));
    }
    let commands = still_right(&scenario, old.scenario().faults.len(), old.commands());
    Session::open(scenario, Some(old.seed()), commands, recording)
        .map(|session| Redrawn::Anew(Box::new(session)))
}

/// Whether two scenarios differ only in how they are drawn.
pub(super) fn runs_alike(one: &Scenario, other: &Scenario) -> bool {
    run_alike(&written_out(one), &written_out(other))
}

/// Returns a scenario as a JSON tree with every cluster expanded to parts and wires, whatever form its file
/// used.
fn written_out(scenario: &Scenario) -> Value {
    let mut scenario = scenario.clone();
    draw(&mut scenario);
    document::parse_tree(&describe(&scenario)).expect("what was written can be read")
}

/// Serializes every field of a scenario except its draft, as JSON.
pub(super) fn describe(scenario: &Scenario) -> String {
    serde_json::to_string(&scenario.without_draft()).expect("a scenario is JSON")
}

pub(super) fn keep(session: &Session) -> Kept {
    Kept {
        scenario: serde_json::to_string(session.scenario()).expect("a scenario is JSON"),
        refusal: session.scenario().draft_error().as_ref().map(field_and_problem),
        rest_runs: rest_runs(session.scenario()),
        is_restored: false,
    }
}

/// Whether the running scenario is the user's drawing minus its invalid parts and wires.
fn rest_runs(scenario: &Scenario) -> bool {
    scenario.rest_of_draft().is_some_and(|rest| runs_alike(&rest, scenario))
}

/// Splits a scenario error into the path of the invalid field, which may be empty, and the rest of the
/// message.
pub(super) fn field_and_problem(error: &ScenarioError) -> (String, String) {
    let field = error.field().unwrap_or_default();
    let words = error.to_string();
    let problem = words.strip_prefix(field).and_then(|words| words.strip_prefix(": ")).unwrap_or(&words);
    (field.to_string(), problem.to_string())
}
