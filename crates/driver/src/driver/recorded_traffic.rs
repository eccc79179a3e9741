//! Replaces the generated workload of the driver's run with recorded traffic.

use super::{Driver, lane_support};
use crate::protocol::{FromWorker, ToWorker};
use crate::replay::note_on_idle_faults;
use faultline_session::Session;
use faultline_texts::text;
use faultline_workload::recorded::{KeyParts, Recording};
use std::rc::Rc;

/// A parser of recorded traffic, with the signature of [`read_traffic`](crate::replay::read_traffic).
pub type TrafficReader = fn(&str, f64, KeyParts) -> Result<Recording, String>;

/// A file of recorded traffic, with the options used to read it.
#[derive(Default)]
pub(super) struct RecordedIn {
    pub file_name: String,
    pub text: String,
    pub time_scale: f64,
    pub key: KeyParts,
}

impl Driver {
    pub fn set_traffic_reader(&mut self, read_traffic: TrafficReader) {
        self.read_traffic = read_traffic;
    }

    /// Whether a message contains recorded traffic.
    pub fn needs_traffic_reader(message: &ToWorker) -> bool {
        match message {
            ToWorker::Record { .. } | ToWorker::MeasureUnder { .. } => true,
            ToWorker::Follow(order) => lane_support::has_recorded_traffic(order),
            _ => false,
        }
    }

    /// Returns the recorded traffic that the run replays, its file name and its time scale. `None` if traffic
    /// is generated.
    pub fn recording(&self) -> Option<(&Recording, &str, f64)> {
        let RecordedIn { file_name, time_scale, .. } = &self.recorded_in;
        self.recording.as_deref().map(|recording| (recording, file_name.as_str(), *time_scale))
    }

    /// Parses a file of recorded traffic, and restarts the run with it.
    pub(super) fn record(
        &mut self,
        file_name: &str,
        text: &str,
        time_scale: f64,
        key: KeyParts,
    ) -> Result<Vec<FromWorker>, String> {
        let session = self.session.as_ref().ok_or_else(|| text!("said.refused.no_run"))?;
        let recording =
            (self.read_traffic)(text, time_scale, key).map_err(|error| format!("{file_name}: {error}"))?;
        let idle = note_on_idle_faults(session.scenario());
        let answer = FromWorker::Recorded {
            taken: recording.taken,
            skipped: recording.skipped,
            first_skipped: recording.account.reasons.iter().map(ToString::to_string).collect(),
            notes: recording.account.notes.iter().cloned().chain(idle).collect(),
        };
        let scenario = session.scenario().clone();
        let seed = session.seed();
        let recording = Some(Rc::new(recording));
        let session = Session::open(scenario, Some(seed), Vec::new(), recording.clone())
            .map_err(|error| error.to_string())?;
        self.recording = recording;
        self.recorded_in =
            RecordedIn { file_name: file_name.to_string(), text: text.to_string(), time_scale, key };
        let mut answers = self.open(session, true);
        answers.push(answer);
        Ok(answers)
    }
}
