//! What a broker has on disk: for each partition its term, its vote and its entries.

use super::entries::Dropped;
use faultline_raft::{Durable, Record};

/// A record of a broker, about one partition.
#[derive(Clone)]
pub struct LogRecord {
    pub partition: u16,
    pub record: Record<Dropped>,
}

/// What of one partition survives a crash.
pub type PartitionDisk = Durable<Dropped>;

/// What a broker finds on its disk when it starts.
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

    /// None if nothing of the partition was ever written.
    pub fn partition(&self, partition: u16) -> Option<&PartitionDisk> {
        self.partitions.get(usize::from(partition)).filter(|kept| !kept.is_empty())
    }

    /// Bytes of entries.
    pub fn bytes(&self) -> u64 {
        self.partitions.iter().map(|kept| kept.log.bytes()).sum()
    }
}
