//! How many requests of each client have ended and failed lately, so that the users of a zone can say what they get.
//!
//! The counts cover the same buckets as the design's share of answered requests, so the two figures agree.

use faultline_engine::NodeId;
use std::collections::VecDeque;

/// The requests that ended and those of them that failed, by node.
type Tally = Vec<(u32, u32)>;

#[derive(Clone, Default)]
pub(crate) struct ClientAnswers {
    open: Tally,
    closed: VecDeque<Tally>,
}

impl ClientAnswers {
    #[inline]
    pub fn record(&mut self, client: NodeId, has_failed: bool) {
        if self.open.len() <= client.index() {
            self.open.resize(client.index() + 1, (0, 0));
        }
        let (ended, failed) = &mut self.open[client.index()];
        *ended += 1;
        *failed += u32::from(has_failed);
    }

    /// Closes the open bucket, and keeps the latest `kept` ones.
    pub fn close_bucket(&mut self, kept: usize) {
        self.closed.push_front(std::mem::take(&mut self.open));
        self.closed.truncate(kept);
    }

    /// The counts of the closed buckets that are kept, or of the open one while none is closed.
    pub fn recent(&self, client: NodeId) -> (u32, u32) {
        let tallies = self.closed.iter().chain(self.closed.is_empty().then_some(&self.open));
        let counts = tallies.filter_map(|tally| tally.get(client.index()));
        counts.fold((0, 0), |sum, (ended, failed)| (sum.0 + ended, sum.1 + failed))
    }
}
