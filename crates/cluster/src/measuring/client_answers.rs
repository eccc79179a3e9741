//! Counts each client's recently completed and failed requests, so that the page can show availability for
//! the users of each zone.
//!
//! The counts cover the same time buckets as the design's share of answered requests, so the two figures
//! agree.

use faultline_engine::NodeId;
use std::collections::VecDeque;

/// The numbers of completed requests and of failed requests, indexed by client node.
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

    /// Closes the current time bucket, and retains only the latest `kept` buckets.
    pub fn close_bucket(&mut self, kept: usize) {
        self.closed.push_front(std::mem::take(&mut self.open));
        self.closed.truncate(kept);
    }

    /// Returns a client's completed and failed requests in the retained time buckets, or in the current
    /// bucket if none has closed yet.
    pub fn recent(&self, client: NodeId) -> (u32, u32) {
        let tallies = self.closed.iter().chain(self.closed.is_empty().then_some(&self.open));
        let counts = tallies.filter_map(|tally| tally.get(client.index()));
        counts.fold((0, 0), |sum, (ended, failed)| (sum.0 + ended, sum.1 + failed))
    }
}
