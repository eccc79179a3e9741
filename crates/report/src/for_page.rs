//! What a page asks about its run that only a report can say.
//!
//! Reports stand above sessions, so that the session's [`Driver`] can't answer it: whoever runs a driver for a page
//! asks here first.

use super::files;
use super::run_report::{RecordingReport, RunReport};
use faultline_session::Session;
use faultline_session::driver::Driver;
use faultline_session::protocol::{FromWorker, Standing, ToWorker};
use faultline_texts::text;

/// The answer to a message that asks for a report, or for a part of one; none to any other.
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
        _ => FromWorker::Standing(Box::new(Standing {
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
