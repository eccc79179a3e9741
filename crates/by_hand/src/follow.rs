//! Replays the row of a stale read or a lost write in a large run, in the same kind of scenes as a script
//! has.

use crate::playback::{Playback, ScriptPosition};
use crate::scenes::played;
use faultline_check::violation::Broken;
use faultline_cluster::script::Focus;
use faultline_engine::{SimDuration, SimTime};
use faultline_session::Session;
use faultline_session::layout::layout;
use faultline_session::state::Mark;
use faultline_words::titles::Titles;

/// How long the replay continues after the violation, to show replication messages that arrive too late.
const AFTERWARDS: SimDuration = SimDuration::from_ms(200);

/// Replays the time around a consistency violation, and builds a message-by-message playback of the
/// operations involved. `None` if they send no message about the affected row.
pub fn follow(session: &Session, mark: &Mark) -> Option<Playback> {
    let mut witnesses = mark.violation.witnesses.clone();
    // The write that a stale read has returned may be long past, and its value is in the first scene.
    if matches!(mark.violation.broken, Broken::StaleRead { .. }) {
        witnesses.truncate(2);
    }
    witnesses.sort_by_key(|witness| witness.invoked);
    let from = SimTime(witnesses.first()?.invoked.0.saturating_sub(1));
    let to = witnesses.iter().map(|witness| witness.completed).fold(SimTime(mark.at_ns), SimTime::max)
        + AFTERWARDS;
    let (mut state, cluster) = (session.state_before(from), usize::from(mark.cluster));
    for (other, run) in state.clusters.iter_mut().enumerate() {
        run.elsewhere = (other != cluster).then_some(0);
    }
    state.run_until(from, session.script());
    let operations = Some(witnesses.iter().map(|witness| witness.operation).collect());
    state.clusters[cluster].watch(Focus { keys: vec![mark.violation.key], operations, ..Focus::default() });
    state.run_until(to.min(session.end()), session.script());
    let mut design = played(&state.clusters[cluster], Titles::of(&layout(session), Some(mark.cluster)))?;
    // No step is sent, so only the moments tell the scenes apart.
    for (since_step, scene) in (0..).zip(&mut design.scenes) {
        scene.place = ScriptPosition { steps_sent: 0, since_step };
    }
    let has_messages = design.scenes.iter().any(|scene| !scene.messages.is_empty());
    has_messages.then(|| Playback { designs: vec![design], ..Playback::default() })
}
