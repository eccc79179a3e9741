//! A broker's durable state: each partition's term, vote and entries.

use super::entries::Dropped;
use faultline_raft::{Durable, Record};

/// A broker's disk record for one partition.
#[derive(Clone)]
pub struct LogRecord {
    pub partition: u16,
    pub record: Record<Dropped>,
}

/// The durable Raft state of one partition, which survives a crash.
pub type PartitionDisk = Durable<Dropped>;

/// A broker's durable state, from which it recovers at a start.
#[derive(Clone, Default)]
pub struct LogDisk {
    partitions: Vec<PartitionDisk>,
}

impl LogDisk {
    pub fn apply(&mut self, LogRecord { partition, record }: LogRecord) {
        let place = usize::from(partition);
        if self.partitions.len() <= place {
            self.partitions.resize_with(place + 1, PartitionDisk::default);
        }
        self.partitions[place].apply(record);
    }

    /// Returns a partition's durable state, or `None` if nothing was ever written for it.
    pub fn partition(&self, partition: u16) -> Option<&PartitionDisk> {
        self.partitions.get(usize::from(partition)).filter(|kept| !kept.is_empty())
    }

    /// Returns the size in bytes of all entries on the disk.
    pub fn bytes(&self) -> u64 {
        self.partitions.iter().map(|kept| kept.log.bytes()).sum()
    }
}
