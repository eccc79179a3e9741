//! What the nodes of the configuration service agree on. Each entry of their log is a whole state, and replaces the one before.

use crate::shard_map::{KeyRange, ShardMap};
use faultline_engine::NodeId;
use faultline_raft::{Entry, StateMachine};
use std::rc::Rc;

/// What is agreed upon.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigState {
    /// The term of the leader that wrote it, and its index in the log.
    pub term: u32,
    pub number: u64,
    pub map: Rc<ShardMap>,
    /// The highest epoch ever given out, per shard.
    pub epochs: Vec<u32>,
    /// The node that was last chosen to become primary, per shard: it may be by now.
    pub targets: Vec<Option<NodeId>>,
    /// The number of the last restore that was done, per shard; zero if there was none.
    pub restored: Vec<u64>,
    /// The range that is being moved, if one is.
    pub moving: Option<Moving>,
}

/// A range on its way from one shard to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moving {
    /// Of all moves there ever were.
    pub id: u64,
    pub source: u16,
    pub target: u16,
    pub range: KeyRange,
}

impl Moving {
    /// Whether a shard gives or gets it.
    pub fn takes_part(&self, shard: usize) -> bool {
        usize::from(self.source) == shard || usize::from(self.target) == shard
    }
}

impl ConfigState {
    /// As an operator has set it up.
    pub fn first(map: Rc<ShardMap>) -> ConfigState {
        let epochs = map.shards.iter().map(|shard| shard.epoch).collect();
        let (targets, restored) = (vec![None; map.shards.len()], vec![0; map.shards.len()]);
        ConfigState { term: 0, number: 0, map, epochs, targets, restored, moving: None }
    }
}

impl Entry for ConfigState {
    fn term(&self) -> u32 {
        self.term
    }

    fn size(&self) -> u32 {
        36 * self.map.shards.len() as u32
    }
}

/// The last state that was applied; none before the first.
#[derive(Clone, Debug, Default)]
pub struct Applied(pub Option<Rc<ConfigState>>);

impl StateMachine for Applied {
    type Entry = Rc<ConfigState>;
    const IS_SMALL: bool = false;

    fn apply(&mut self, _: u64, state: &Rc<ConfigState>) {
        self.0 = Some(Rc::clone(state));
    }

    fn size(&self) -> u32 {
        self.0.as_ref().map_or(0, Entry::size)
    }
}
