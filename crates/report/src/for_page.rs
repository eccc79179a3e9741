//! Handles the page's worker messages that need a report.
//!
//! The report crate depends on the session crate, so the session's [`Driver`] cannot answer these messages.
//! The worker calls [`answer`] first.

use super::files;
use super::run_report::{RecordingReport, RunReport};
use faultline_driver::driver::Driver;
use faultline_driver::protocol::{FromWorker, RunStatus, ToWorker};
use faultline_session::Session;
use faultline_texts::text;

/// Answers a UI message that requests a report or a report file. Returns `None` for any other message.
pub fn answer(driver: &Driver, message: &ToWorker) -> Option<FromWorker> {
    if !matches!(message, ToWorker::Standing | ToWorker::File { .. }) {
        return None;
    }
    let Some(session) = driver.session() else {
        return Some(FromWorker::Refused(text!("said.refused.no_run").to_string()));
    };
    let report = report(driver, session);
    Some(match message {
        ToWorker::File { name } => match files::text(session, &report, name) {
            Some(text) => FromWorker::File { name: name.clone(), text },
            None if name == files::RUN => FromWorker::Refused(text!("said.refused.recorded").to_string()),
            None => {
                let names = files::names(session).join(", ");
                FromWorker::Refused(text!("said.refused.no_such_file", name, names))
            }
        },
        _ => FromWorker::Standing(Box::new(RunStatus {
            report: report.to_json(),
            seed: session.seed(),
            commands: session.commands().to_vec(),
            time_ns: session.now().0,
            trace_hash: session.trace_hash(),
            is_over: session.is_over(),
        })),
    })
}

fn report(driver: &Driver, session: &Session) -> RunReport {
    let recording = driver.recording().map(|(recording, file_name, time_scale)| {
        RecordingReport::of(recording, file_name, time_scale, session.end().0)
    });
    RunReport::of(session, None, recording)
}
