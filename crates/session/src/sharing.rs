//! Converts a run to its share link, and back.

use crate::Session;
use crate::behaviour::remark_on;
use crate::link::ShareLink;
use faultline_scenario::ScenarioError;
use faultline_texts::{text, with_readable_error};

/// An opened run, with an optional notice for the user, such as a different simulator version.
pub type OpenedRun = (Session, Option<String>);

/// Opens the run in a share link with `open`. The error is a message for the user.
pub fn open_with(
    link: &str,
    open: impl FnOnce(ShareLink) -> Result<Session, ScenarioError>,
) -> Result<OpenedRun, String> {
    let (shared, behaviour) = with_readable_error(|| ShareLink::decode_as_made(link))?;
    Ok((open(shared).map_err(|error| error.to_string())?, remark_on(behaviour)))
}

/// Returns a share link to the run at its current time. The error is a message for the user.
pub fn share(session: &Session) -> Result<String, String> {
    run_of(session)?.encode().map_err(|error| error.to_string())
}

/// Returns the data that reproduces the run at its current time. Fails for recorded traffic, with a message
/// for the user.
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
