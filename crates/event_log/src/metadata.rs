//! What the [controller](super::controller) decides, and what brokers tell it.

use super::settings::Log;

/// Brokers that keep the log of the metadata, at most.
pub const VOTERS_MAX: usize = 5;

/// Who leads one partition, and who is in sync. Replicas are named by their places, sets have a bit for each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Leadership {
    pub leader: Option<u8>,
    pub in_sync: u8,
    /// Raised with each leader: the term of its entries.
    pub epoch: u32,
    /// Raised with each change, so that a wish that comes late is recognised.
    pub version: u32,
}

impl Leadership {
    pub fn lead_by(&mut self, leader: Option<u8>) {
        *self = Leadership { leader, epoch: self.epoch + 1, version: self.version + 1, ..*self };
    }

    /// These replicas lead no more, and leave the set. One always stays: it alone has all that was acknowledged.
    pub fn take_out(&mut self, places: u8) {
        let left = match self.in_sync & !places {
            0 => 1 << self.in_sync.trailing_zeros(),
            others => others,
        };
        self.version += u32::from(left != self.in_sync);
        self.in_sync = left;
        if self.leader.is_some_and(|leader| places & 1 << leader != 0) {
            self.lead_by(None);
        }
    }
}

/// All that the controller has decided.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Metadata {
    /// Later metadata has a greater one.
    pub number: u64,
    pub partitions: Vec<Leadership>,
    /// By broker, the last of its starts that the controller knows of.
    pub starts: Vec<u32>,
}

impl Metadata {
    /// Of a topic that was just made.
    pub fn first(log: &Log) -> Metadata {
        let state = Leadership { leader: Some(0), in_sync: (1 << log.replication) - 1, epoch: 1, version: 1 };
        Metadata {
            number: 1,
            partitions: vec![state; usize::from(log.partitions) + 1],
            starts: vec![0; log.brokers.len()],
        }
    }

    pub fn bytes(&self) -> u32 {
        (8 + 12 * self.partitions.len() + 4 * self.starts.len()) as u32
    }
}

/// A broker's word to the controller.
#[derive(Clone, Debug)]
pub struct Heartbeat {
    /// The number of its restarts, and that of the metadata which it acts by.
    pub start: u32,
    pub knows: u64,
    pub replicas: Vec<OfReplica>,
}

/// What a heartbeat says of one replica.
#[derive(Clone, Copy, Debug)]
pub struct OfReplica {
    pub partition: u16,
    pub epoch: u32,
    pub version: u32,
    /// The set that a leader asks for (Kafka's `AlterPartition`).
    pub wish: Option<u8>,
}
