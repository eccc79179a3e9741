//! What a log, and whoever writes to it, is set up with.

use faultline_engine::random::mix;
use faultline_engine::{Distribution, NodeId, SimDuration};
use faultline_setting::Settings;
use serde::{Deserialize, Serialize};

/// When a producer takes a batch for written.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Acks {
    /// At once: nobody answers (`acks=0`).
    #[setting(choice = "at once (acks=0)")]
    None,
    /// When the leader of the partition has it (`acks=1`).
    #[setting(choice = "leader has it (acks=1)")]
    Leader,
    /// When it is committed (`acks=all`): a majority of its replicas has it, or all that are in sync.
    #[setting(choice = "its copies have it (acks=all)")]
    All,
}

/// How a producer writes.
#[derive(Clone, Copy, Debug)]
pub struct Producing {
    pub acks: Acks,
    /// Whether brokers recognise a batch that is sent again.
    pub is_idempotent: bool,
    pub batch_events: usize,
    /// A batch that is not full waits so long.
    pub linger: SimDuration,
    /// An answer is waited for so long, then the batch is sent again.
    pub request_timeout: SimDuration,
    /// After this a batch is given up.
    pub delivery_timeout: SimDuration,
}

/// The event log.
pub struct Log {
    /// Its brokers.
    pub brokers: Vec<NodeId>,
    pub partitions: u16,
    /// Copies of each partition.
    pub replication: usize,
    /// Whether a batch is on disk before it counts as written; otherwise synced at an interval.
    pub sync: Sync,
    /// What is older is dropped.
    pub retention: SimDuration,
    /// And so is what is more than so many events of a partition.
    pub retention_events: u64,
    /// A follower that hears nothing from its leader stands for election after this to twice this.
    pub election_timeout: SimDuration,
    pub heartbeat: SimDuration,
    /// Core time for each batch produced, fetched or replicated, and for each event in it.
    pub batch_service: Distribution,
    pub event_service: SimDuration,
    /// A fetch that finds nothing waits so long.
    pub fetch_wait: SimDuration,
    /// Members of the group say so often that they are there, and are taken for dead after so long.
    pub member_heartbeat: SimDuration,
    pub session_timeout: SimDuration,
    /// Kafka's replication; without it, a majority decides.
    pub in_sync: Option<InSync>,
    /// Whether all members give up all partitions before any is assigned anew.
    pub stop_the_world: bool,
    /// A member that works longer on one fetch leaves the group.
    pub poll_interval: Option<SimDuration>,
    /// The members of the consumer groups after the first. Every other consumer belongs to the first.
    pub further_groups: Vec<Vec<NodeId>>,
}

impl Log {
    /// The partition that has all events of one key.
    pub fn partition_of(&self, key: u64) -> u16 {
        (mix(key) % u64::from(self.partitions)) as u16
    }

    /// The group of a consumer. A real one names it in its messages.
    pub fn group_of(&self, member: NodeId) -> u8 {
        self.further_groups
            .iter()
            .position(|group| group.contains(&member))
            .map_or(0, |place| place as u8 + 1)
    }

    pub fn groups(&self) -> impl Iterator<Item = u8> + use<> {
        0..=self.further_groups.len() as u8
    }
}

/// Replication to a set of in-sync replicas.
#[derive(Clone, Copy, Debug)]
pub struct InSync {
    /// `min.insync.replicas`.
    pub least: u32,
    /// Whether a replica outside the set may lead.
    pub unclean: bool,
    /// A follower that is behind for longer leaves the set.
    pub lag_max: SimDuration,
    /// A broker that the controller has not heard for longer is taken for dead.
    pub session: SimDuration,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Sync {
    EveryBatch,
    Interval(SimDuration),
}
