//! The code that a driver needs neither to open a scenario without a script, nor to play it and inject faults.
//!
//! The driver calls it through function pointers, so that the page can download it after the run has begun. Until
//! then, frames have no explanations, followed key or advice, and the worker holds back the messages that
//! [need it](Driver::needs_extensions).

use super::{Driver, lane_support};
use crate::inspector::inspect;
use crate::protocol::{FromWorker, ToWorker};
use faultline_scenario::{Scenario, ScenarioError};
use faultline_session::Session;
use faultline_session::bill::bill;
use faultline_session::command::LoggedCommand;
use faultline_session::following::{FollowedKey, Key};
use faultline_session::frames::Frame;
use faultline_session::link::ShareLink;
use faultline_words::advice;
use faultline_words::explanation::Explanation;
use faultline_words::frame::Figures;
use faultline_workload::recorded::Recording;
use std::rc::Rc;

type Open =
    fn(Scenario, Option<u64>, Vec<LoggedCommand>, Option<Rc<Recording>>) -> Result<Session, ScenarioError>;

#[derive(Clone, Copy)]
pub struct Extensions {
    open: Open,
    pub(super) rerun: fn(&mut Driver, ToWorker) -> Result<Vec<FromWorker>, String>,
    pub(super) add_details: fn(&Driver, &Session, &mut Frame),
    pub(super) explain: fn(&Session, usize, &Figures) -> Vec<Explanation>,
    pub(super) find_key: fn(&Session, &str) -> Key,
    pub(super) follow_key: fn(&Key, &Session) -> Vec<FollowedKey>,
}

impl Extensions {
    pub const ALL: Extensions = Extensions {
        open: Session::open,
        rerun: Driver::rerun,
        add_details,
        explain: faultline_session::frames::explanations_with,
        find_key: Key::named,
        follow_key: Key::follow,
    };
}

/// Adds the inspector and the bill if the page shows them, and the advice once the run is over.
fn add_details(driver: &Driver, session: &Session, frame: &mut Frame) {
    frame.inspector = driver.inspected.and_then(|(cluster, node)| inspect(session, cluster, node));
    frame.bill = driver.billed.and_then(|cluster| bill(session, cluster)).map(Box::new);
    for (run, cluster) in session.clusters().iter().zip(&mut frame.clusters) {
        if run.is_here() && session.is_over() {
            advice::add_to(&mut cluster.figures, run);
        }
    }
}

/// Whether a scenario file mentions a script. A false alarm only costs the wait for the download.
pub(super) fn may_have_script(json: &str) -> bool {
    json.contains("\"script\"")
}

impl Driver {
    pub fn has_extensions(&self) -> bool {
        self.extensions.is_some()
    }

    /// Completes a driver that was created [without extensions](Self::without_extensions), and schedules a frame.
    pub fn set_extensions(&mut self, extensions: Extensions) {
        (self.extensions, self.dirty) = (Some(extensions), true);
    }

    /// Whether a driver without extensions would refuse a message, or answer it incompletely.
    pub fn needs_extensions(message: &ToWorker) -> bool {
        match message {
            ToWorker::Open { scenario, .. } => may_have_script(scenario),
            ToWorker::OpenLink { link, .. } => {
                ShareLink::decode(link).is_ok_and(|run| run.scenario.script.is_some())
            }
            ToWorker::Follow(order) => lane_support::needs_extensions(order),
            ToWorker::Record { .. }
            | ToWorker::FollowKey(_)
            | ToWorker::MeasureUnder { .. }
            | ToWorker::Measure { .. }
            | ToWorker::Forecast { .. }
            | ToWorker::Redesign { .. }
            | ToWorker::Redraw { .. }
            | ToWorker::Undo
            | ToWorker::Redo
            | ToWorker::Inspect { .. }
            | ToWorker::Bill { cluster: Some(_) }
            | ToWorker::RunToEnd => true,
            _ => false,
        }
    }

    pub(super) fn open_session(
        &self,
        scenario: Scenario,
        seed: Option<u64>,
        commands: Vec<LoggedCommand>,
        recording: Option<Rc<Recording>>,
    ) -> Result<Session, ScenarioError> {
        let open = self.extensions.map_or(Session::open_unscripted as Open, |extensions| extensions.open);
        open(scenario, seed, commands, recording)
    }
}
