//! What becomes of a run whose designs are drawn otherwise.

use super::Session;
use super::command::still_right;
use super::protocol::Kept;
use faultline_scenario::alike::run_alike;
use faultline_scenario::design::draw;
use faultline_scenario::idle::without_idle;
use faultline_scenario::parse::from_tree;
use faultline_scenario::{Scenario, ScenarioError, document};
use faultline_workload::recorded::Recording;
use serde_json::Value;
use std::rc::Rc;

/// What comes of a scenario whose designs were drawn otherwise.
pub enum Redrawn {
    /// Its run is the one that there is: it runs alike, or has the drawing as its draft.
    Alike(Box<Scenario>),
    /// It has a run of its own, which is to begin.
    Anew(Box<Session>),
}

/// Puts a scenario (JSON) in the place of an open one, whose recorded traffic is replayed again.
/// Commands whose targets are gone are left out of the new run.
pub fn redraw(
    scenario: &str,
    old: &Session,
    recording: Option<Rc<Recording>>,
) -> Result<Redrawn, ScenarioError> {
    // As a tree: nobody wrote this text, so that no message should name its lines.
    let tree = document::parse_tree(scenario).unwrap_or_default();
    let scenario = match from_tree(&tree, None) {
        Ok(scenario) => scenario,
        Err(error) => {
            // What has no meaning idles, and the rest runs. If nothing can, the run before goes on.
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

/// A scenario with all of its clusters as parts and wires: so they are drawn, whatever a file says.
fn written_out(scenario: &Scenario) -> Value {
    let mut scenario = scenario.clone();
    draw(&mut scenario);
    document::parse_tree(&describe(&scenario)).expect("what was written can be read")
}

/// Every field of a scenario but its draft, as JSON.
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

/// Whether what runs is all that has a meaning in the draft.
fn rest_runs(scenario: &Scenario) -> bool {
    scenario.rest_of_draft().is_some_and(|rest| runs_alike(&rest, scenario))
}

/// The field that is to blame, or nothing, and how the sentence about it goes on.
pub(super) fn field_and_problem(error: &ScenarioError) -> (String, String) {
    let field = error.field().unwrap_or_default();
    let words = error.to_string();
    let problem = words.strip_prefix(field).and_then(|words| words.strip_prefix(": ")).unwrap_or(&words);
    (field.to_string(), problem.to_string())
}
