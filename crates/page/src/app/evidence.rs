//! Looking closer at a moment of the run.

use super::{App, Message, Popup};
use faultline_session::protocol::ToWorker;
use faultline_session::question::Sight;

/// Operations that are seen at first.
const OPERATIONS: f64 = 12.0;
/// The shortest and the longest time for them, in seconds.
const SECONDS: (f64, f64) = (0.002, 10.0);

impl App {
    pub(super) fn look(&mut self, sight: Sight) -> bool {
        self.told = None;
        self.open_popup(Popup::Evidence(sight), None)
    }

    /// At what has just happened; in the first cluster, whence a list leads to the others.
    pub(super) fn look_closer(&mut self) -> bool {
        let Some(run) = &self.player.run else { return false };
        let rate = run.clusters.first().map_or(0.0, |cluster| cluster.figures.throughput_per_second);
        let seconds = (OPERATIONS / rate.max(0.1)).clamp(SECONDS.0, SECONDS.1);
        let to_ns = run.moment.time_ns.max(1);
        let from_ns = to_ns.saturating_sub((seconds * 1e9) as u64);
        self.send.emit(Message::Send(ToWorker::Pause));
        self.look(Sight::Stretch { cluster: 0, from_ns, to_ns })
    }
}
