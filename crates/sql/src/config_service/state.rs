//! The replicated state of the configuration service. Each Raft log entry is a whole state, and replaces the
//! previous one.

use crate::shard_map::{KeyRange, ShardMap};
use faultline_engine::NodeId;
use faultline_raft::{Entry, StateMachine};
use std::rc::Rc;

/// The state that the configuration service replicates: the shard map, epochs and operations in progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigState {
    /// The Raft term of the leader that wrote this state. `number` is the state's log index.
    pub term: u32,
    pub number: u64,
    pub map: Rc<ShardMap>,
    /// The highest epoch ever given out, per shard.
    pub epochs: Vec<u32>,
    /// Each shard's last promotion target, which may have become primary since.
    pub targets: Vec<Option<NodeId>>,
    /// The number of each shard's last completed restore, or zero if there was none.
    pub restored: Vec<u64>,
    /// The range move in progress, if any.
    pub moving: Option<Moving>,
}

/// A key range that is moving from one shard to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moving {
    /// An ID that is unique among all range moves.
    pub id: u64,
    pub source: u16,
    pub target: u16,
    pub range: KeyRange,
}

impl Moving {
    /// Returns whether `shard` is the source or the target of this move.
    pub fn takes_part(&self, shard: usize) -> bool {
        usize::from(self.source) == shard || usize::from(self.target) == shard
    }
}

impl ConfigState {
    /// Creates the initial configuration state from the operator's shard map.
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

/// The last applied configuration state, or `None` before the first.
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
