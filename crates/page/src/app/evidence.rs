//! Opens the space-time diagram of a moment in the run.

use super::{App, Message, Popup};
use faultline_driver::protocol::ToWorker;
use faultline_driver::question::Sight;

/// Approximate number of operations that a space-time diagram shows initially.
const OPERATIONS: f64 = 12.0;
/// Minimum and maximum time span of the initial diagram, in seconds.
const SECONDS: (f64, f64) = (0.002, 10.0);

impl App {
    pub(super) fn look(&mut self, sight: Sight) -> bool {
        self.overlays.worker_answer = None;
        self.open_popup(Popup::Evidence(sight), None)
    }

    /// Pauses and opens the diagram of the first cluster's latest operations. The dialog links to the other
    /// clusters.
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
