//! The deprecated way to narrate an event, kept for programs that use the library.
#![allow(deprecated)]

use super::Narrator;
use crate::evidence;
use crate::frame::Severity;
use crate::story::PendingLine;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::watcher::Notable;
use faultline_engine::SimTime;

impl Narrator {
    /// Returns the sentence for an event in a cluster. `None` if the event is not narrated.
    #[deprecated = "a `Notable` does not say which store it is about: read the session's narration"]
    pub fn tell(
        &mut self,
        cluster: u8,
        run: &ClusterRun,
        at: SimTime,
        notable: &Notable,
    ) -> Option<PendingLine> {
        let part = match notable {
            Notable::Ring(_) | Notable::Overlay { .. } => run.blueprint().ring_part,
            Notable::NoLeader { node } => Some(run.part_of(*node)),
            _ => run.blueprint().database,
        };
        self.store = None;
        let (topic, severity, text) = self.say(run, at, part, notable)?;
        let evidence = (severity != Severity::Plain).then(|| evidence::of(run, part, notable)).flatten();
        Some(PendingLine { at, cluster: Some(cluster), topic, severity, text, evidence })
    }
}
