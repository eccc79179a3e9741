//! The metadata that the [controller](super::controller) publishes, and the heartbeats that brokers send to
//! it.

use super::settings::Log;

/// Maximum number of brokers that replicate the metadata log.
pub const VOTERS_MAX: usize = 5;

/// A partition's leader and in-sync set. Replicas are indexes into the partition's replica list, and sets are
/// bit masks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Leadership {
    pub leader: Option<u8>,
    pub in_sync: u8,
    /// The leader epoch, which rises with each change of leader and is the term of its entries.
    pub epoch: u32,
    /// Rises with each change of leader or in-sync set, so that stale change requests are recognised.
    pub version: u32,
}

impl Leadership {
    pub fn lead_by(&mut self, leader: Option<u8>) {
        *self = Leadership { leader, epoch: self.epoch + 1, version: self.version + 1, ..*self };
    }

    /// Removes the replicas in a bit mask from the in-sync set, and from the leader role. If the mask covers
    /// all in-sync replicas, the one with the lowest index stays in the set, because only in-sync replicas
    /// are sure to have every acknowledged event.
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

/// The cluster metadata that the controller decides: every partition's leader and in-sync set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Metadata {
    /// The metadata version. Later metadata has a higher number.
    pub number: u64,
    pub partitions: Vec<Leadership>,
    /// The latest incarnation (restart count) of each broker that the controller knows of.
    pub starts: Vec<u32>,
}

impl Metadata {
    /// Returns the metadata of a newly created topic.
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

/// A broker's heartbeat to the controller.
#[derive(Clone, Debug)]
pub struct Heartbeat {
    /// The broker's restart count. `knows` is the metadata version that the broker uses.
    pub start: u32,
    pub knows: u64,
    pub replicas: Vec<ReplicaStatus>,
}

/// The state of one replica, as reported in a broker's heartbeat.
#[derive(Clone, Copy, Debug)]
pub struct ReplicaStatus {
    pub partition: u16,
    pub epoch: u32,
    pub version: u32,
    /// The new in-sync set that a leader requests, if any (Kafka's `AlterPartition`).
    pub wish: Option<u8>,
}
