//! From a run to its share link, and back.

use super::Session;
use super::behaviour::remark_on;
use super::link::ShareLink;
use faultline_texts::text;

/// A run that was opened, and what whoever opens it has to know, if there is something.
pub type OpenedRun = (Session, Option<String>);

/// The run of a link. The error is for users.
pub fn open(link: &str) -> Result<OpenedRun, String> {
    let (shared, behaviour) = ShareLink::decode_as_made(link).map_err(|error| error.to_string())?;
    let session = Session::open(shared.scenario, Some(shared.seed), shared.commands, None)
        .map_err(|error| error.to_string())?;
    Ok((session, remark_on(behaviour)))
}

/// The text of a link to the run as it is. The error is for users.
pub fn share(session: &Session) -> Result<String, String> {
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
