//! Handles the messages that run another design, or the same design under recorded traffic.

use super::{Driver, FastForward, leads_to};
use crate::protocol::{FromWorker, ToWorker};
use crate::redraw::{Redrawn, field_and_problem, redraw};
use faultline_scenario::{self as scenario, ScenarioError, document, parse};
use faultline_session::Session;
use faultline_session::measured::measure_replay;
use faultline_texts::text;
use faultline_workload::recorded::Recording;
use std::rc::Rc;

impl Driver {
    pub(super) fn rerun(&mut self, message: ToWorker) -> Result<Vec<FromWorker>, String> {
        match message {
            ToWorker::Record { file_name, text, time_scale, key } => {
                return self.record(&file_name, &text, time_scale, key);
            }
            ToWorker::MeasureUnder { text, key } => {
                self.recording = Some(Rc::new((self.read_traffic)(&text, 1.0, key)?));
                return Ok(Vec::new());
            }
            ToWorker::Measure { scenario, seed, cluster } => {
                let measured = parse(&scenario)
                    .and_then(|scenario| {
                        measure_replay(scenario, seed, cluster.into(), self.recording.clone())
                    })
                    .map_err(|error| error.to_string())?;
                return Ok(vec![FromWorker::Measured(measured)]);
            }
            ToWorker::Forecast { scenario, seed, cluster, mut so_far } => {
                so_far.advance(
                    &parse(&scenario).map_err(|error| error.to_string())?,
                    seed,
                    cluster.into(),
                )?;
                return Ok(vec![FromWorker::Forecast(so_far)]);
            }
            _ => {}
        }
        let session = self.session.as_ref().ok_or_else(|| text!("said.refused.no_run"))?;
        self.dirty = true;
        Ok(match message {
            _ if self.rests => {
                self.pause();
                Vec::new()
            }
            ToWorker::Redesign { scenario } => {
                let (seed, play) = (session.seed(), self.playing || session.is_over());
                match redesigned(&scenario, seed, self.recording.clone()) {
                    Ok(session) => self.open(session, play),
                    Err(error) => vec![redesign_refused(&error)],
                }
            }
            ToWorker::Redraw { scenario } => {
                let (play, moment) = (self.playing, leads_to(self.fast_forward, session));
                match redraw(&scenario, session, self.recording.clone()) {
                    Ok(Redrawn::Alike(scenario)) => self.redrawn(*scenario),
                    Ok(Redrawn::Anew(session)) => {
                        let answers = self.open(*session, play);
                        self.fast_forward = Some(FastForward::Seek(moment));
                        answers
                    }
                    Err(error) => vec![redesign_refused(&error)],
                }
            }
            _ => Vec::new(),
        })
    }
}

fn redesigned(scenario: &str, seed: u64, recording: Option<Rc<Recording>>) -> Result<Session, ScenarioError> {
    // Parse from a tree: the text is generated, so errors should not cite its lines.
    let tree = document::parse_tree(scenario).unwrap_or_default();
    let scenario = scenario::parse::from_tree(&tree, None)?;
    Session::open(scenario, Some(seed), Vec::new(), recording)
}

fn redesign_refused(error: &ScenarioError) -> FromWorker {
    let (field, problem) = field_and_problem(error);
    FromWorker::RedesignRefused { field, problem }
}
