//! The partitions of an event log: a bar for each in the card of its leader, as full as its workers lag.

use faultline_session::frame::PartitionFrame;

/// The steps in which a bar fills: a tenth of a second's lag hardly shows, and a minute's fills it.
const LAG_STEPS: u8 = 12;

/// A partition as it is drawn: anew only when it looks different.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct PartitionView {
    leader: Option<u16>,
    lag_steps: u8,
}

impl PartitionView {
    /// The scale is logarithmic, with one step for each doubling from 64 events on.
    pub fn new(partition: &PartitionFrame) -> PartitionView {
        let doublings = 64 - (partition.lag / 64).leading_zeros();
        PartitionView { leader: partition.leader, lag_steps: (doublings as u8).min(LAG_STEPS) }
    }

    /// How full its bar is, from 0 to 1, if one of these brokers leads it.
    pub(super) fn lag_at(&self, brokers: &[u16]) -> Option<f32> {
        let is_there = self.leader.is_some_and(|leader| brokers.contains(&leader));
        is_there.then(|| f32::from(self.lag_steps) / f32::from(LAG_STEPS))
    }
}
