//! What a driver does when it is asked to, and no run needs: the facts of a node, a bill, the scenario as text, designs that
//! are drawn otherwise, share links, recorded traffic.
//!
//! The page's worker loads the code of it when it is first asked for (`src/worker.rs`), so that the first page is a
//! smaller download. A driver therefore reaches it through this table only.

use super::Session;
use super::behaviour::remark_on;
use super::bill::bill;
use super::command::still_right;
use super::frame::{Bill, Inspector};
use super::inspector::inspect;
use super::link::ShareLink;
use super::measured::{Measured, measure_replay};
use super::protocol::{Kept, ToWorker};
use crate::scenario::alike::run_alike;
use crate::scenario::design::draw;
use crate::scenario::fault::FaultSpec;
use crate::scenario::parse::from_tree;
use crate::scenario::{Scenario, ScenarioError, document};
use crate::texts::text;
use crate::workload::recorded::{self, Recording};
use serde_json::Value;
use std::rc::Rc;

/// A run that was opened, and what whoever opens it has to know, if there is something.
pub type OpenedRun = (Session, Option<String>);

/// What comes of a scenario whose designs were drawn otherwise.
pub enum Redrawn {
    /// Its run is the one that there is: it runs alike, or has the drawing as its draft.
    Alike(Box<Scenario>),
    /// It has a run of its own, which is to begin.
    Anew(Box<Session>),
}

/// Puts a scenario (JSON) in the place of an open one, whose recorded traffic is replayed again.
type Redraw = fn(&str, &Session, Option<Rc<Recording>>) -> Result<Redrawn, ScenarioError>;

/// Runs one cluster of a scenario (JSON) with a seed, to its end.
type Measure = fn(&str, u64, u8, Option<Rc<Recording>>) -> Result<Measured, String>;

/// What a driver calls when it is asked to.
pub struct Extras {
    pub inspect: fn(&Session, cluster: u8, node: u16) -> Option<Inspector>,
    pub bill: fn(&Session, cluster: u8) -> Option<Bill>,
    /// Every field of it but its draft, as JSON.
    pub describe: fn(&Scenario) -> String,
    pub keep: fn(&Session) -> Kept,
    pub redraw: Redraw,
    pub measure: Measure,
    /// The text of a link to the run as it is. The error is for users.
    pub share: fn(&Session) -> Result<String, String>,
    /// The run of a link. The error is for users, too.
    pub open: fn(&str) -> Result<OpenedRun, String>,
    pub read_traffic: fn(&str, time_scale: f64, key: recorded::KeyParts) -> Result<Recording, String>,
    pub note_on_idle_faults: fn(&Scenario) -> Option<String>,
}

/// All that mentions this is as large as what it does.
pub static EXTRAS: Extras =
    Extras { inspect, bill, describe, keep, redraw, measure, share, open, read_traffic, note_on_idle_faults };

/// Whether a message can be carried out only with [`Extras`].
pub fn are_needed_for(message: &ToWorker) -> bool {
    matches!(
        message,
        ToWorker::Inspect { .. }
            | ToWorker::Bill { cluster: Some(_) }
            | ToWorker::Describe
            | ToWorker::Follow(_)
            | ToWorker::Redraw { .. }
            | ToWorker::Share
            | ToWorker::OpenLink { .. }
            | ToWorker::Measure { .. }
            | ToWorker::MeasureUnder { .. }
            | ToWorker::Record { .. }
    )
}

fn measure(
    scenario: &str,
    seed: u64,
    cluster: u8,
    recording: Option<Rc<Recording>>,
) -> Result<Measured, String> {
    let measured = crate::scenario::parse(scenario)
        .and_then(|scenario| measure_replay(scenario, seed, cluster.into(), recording));
    measured.map_err(|error| error.to_string())
}

/// What is no picture of its traffic is refused.
fn read_traffic(text: &str, time_scale: f64, key: recorded::KeyParts) -> Result<Recording, String> {
    let mut recording = recorded::parse_keyed(text.as_bytes(), time_scale, key)
        .and_then(Recording::representative)
        .map_err(|error| error.to_string())?;
    let minutes = recording.end_ns() / 60_000_000_000;
    if minutes > 1 {
        recording.account.notes.push(text!("traffic.lasts", minutes));
    }
    Ok(recording)
}

/// Names the faults of a scenario that do nothing under recorded traffic: its designs would seem to stand them.
pub fn note_on_idle_faults(scenario: &Scenario) -> Option<String> {
    let is_idle =
        |fault: &&FaultSpec| matches!(fault, FaultSpec::LoadSpike { .. } | FaultSpec::HotKey { .. });
    let faults = scenario.faults.iter().map(|scheduled| &scheduled.fault);
    let idle: Vec<String> = faults.filter(is_idle).map(FaultSpec::describe).collect();
    (!idle.is_empty()).then(|| text!("traffic.idle-faults", faults = idle.join(", ")))
}

fn describe(scenario: &Scenario) -> String {
    serde_json::to_string(&scenario.without_draft()).expect("a scenario is JSON")
}

fn keep(session: &Session) -> Kept {
    let from_start = run_of(session).ok().map(|run| ShareLink { trace_hash: None, at: None, ..run });
    Kept {
        scenario: serde_json::to_string(session.scenario()).expect("a scenario is JSON"),
        link: from_start.and_then(|run| run.encode().ok()),
        refusal: session.scenario().draft_error().as_ref().map(field_and_problem),
    }
}

/// The field that is to blame, or nothing, and how the sentence about it goes on.
pub(super) fn field_and_problem(error: &ScenarioError) -> (String, String) {
    let field = error.field().unwrap_or_default();
    let words = error.to_string();
    let problem = words.strip_prefix(field).and_then(|words| words.strip_prefix(": ")).unwrap_or(&words);
    (field.to_string(), problem.to_string())
}

/// A scenario with all of its clusters as parts and wires: so they are drawn, whatever a file says.
fn written_out(scenario: &Scenario) -> Value {
    let mut scenario = scenario.clone();
    draw(&mut scenario);
    document::parse_tree(&describe(&scenario)).expect("what was written can be read")
}

/// Commands whose targets are gone are left out of the new run.
fn redraw(scenario: &str, old: &Session, recording: Option<Rc<Recording>>) -> Result<Redrawn, ScenarioError> {
    // As a tree: nobody wrote this text, so that no message should name its lines.
    let tree = document::parse_tree(scenario).unwrap_or_default();
    let scenario = match from_tree(&tree, None) {
        Ok(scenario) => scenario,
        Err(error) => {
            let unfinished = old.scenario().with_draft(&tree).map_err(|_| error)?;
            return Ok(Redrawn::Alike(Box::new(unfinished)));
        }
    };
    if run_alike(&written_out(&scenario), &written_out(old.scenario())) {
        return Ok(Redrawn::Alike(Box::new(scenario)));
    }
    let commands = still_right(&scenario, old.scenario().faults.len(), old.commands());
    Session::open(scenario, Some(old.seed()), commands, recording)
        .map(|session| Redrawn::Anew(Box::new(session)))
}

fn open(link: &str) -> Result<OpenedRun, String> {
    let (shared, behaviour) = ShareLink::decode_as_made(link).map_err(|error| error.to_string())?;
    let session = Session::open(shared.scenario, Some(shared.seed), shared.commands, None)
        .map_err(|error| error.to_string())?;
    Ok((session, remark_on(behaviour)))
}

fn share(session: &Session) -> Result<String, String> {
    run_of(session)?.encode().map_err(|error| error.to_string())
}

/// All that it takes to have the run again as it stands; recorded traffic can't be taken along. The error is for users.
pub fn run_of(session: &Session) -> Result<ShareLink, String> {
    if session.is_recorded() {
        return Err(text!("said.refused.recorded").to_string());
    }
    Ok(ShareLink {
        scenario: session.scenario().clone(),
        seed: session.seed(),
        commands: session.commands().to_vec(),
        trace_hash: Some(session.trace_hash()),
        at: Some(session.now()),
    })
}
