//! Shows an event log's partitions as bars on their leader's card, filled according to consumer lag.

use faultline_words::frame::PartitionFrame;

/// Number of fill levels of the bar that shows consumer lag. A tenth of a second's lag is barely visible, and
/// a minute's lag fills the bar.
const LAG_STEPS: u8 = 12;

/// A log partition's leader and lag, quantised so that it re-renders only when it looks different.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct PartitionView {
    leader: Option<u16>,
    lag_steps: u8,
}

impl PartitionView {
    /// Quantises a partition's lag on a log scale, with one level per doubling from 64 events.
    pub fn new(partition: &PartitionFrame) -> PartitionView {
        let doublings = 64 - (partition.lag / 64).leading_zeros();
        PartitionView { leader: partition.leader, lag_steps: (doublings as u8).min(LAG_STEPS) }
    }

    /// Returns the lag bar's fill, from 0 to 1, if one of `brokers` leads the partition.
    pub fn lag_at(&self, brokers: &[u16]) -> Option<f32> {
        let is_there = self.leader.is_some_and(|leader| brokers.contains(&leader));
        is_there.then(|| f32::from(self.lag_steps) / f32::from(LAG_STEPS))
    }
}
