//! Determines which transactions a SQL shard lost in failovers, from acknowledgements and promotions.
//!
//! Each acknowledged write has a log position. A promotion starts a new epoch at a *base* position, and
//! transactions of older epochs beyond the base drop out of the shard's history. The acknowledged ones are
//! lost, as are any that the old primary still acknowledges. Keys that moved to another shard are no longer
//! tracked on the old one.

use faultline_engine::{NodeId, PagedLog, PagedVec};
use faultline_sql::binlog::Position;
use faultline_workload::operation::KeyId;

/// Maximum number of acknowledged log positions tracked per shard. Older ones are assumed to be replicated.
const POSITIONS_MAX: usize = 1 << 20;

#[derive(Clone)]
struct ShardHistory {
    acknowledged: PagedLog<(u64, KeyId)>,
    /// The shard's epochs in start order, each with the sequence number after which it began.
    epochs: Vec<(u32, u64)>,
}

impl ShardHistory {
    fn new() -> ShardHistory {
        ShardHistory { acknowledged: PagedLog::starting_at(0, POSITIONS_MAX), epochs: Vec::new() }
    }
}

/// An errant transaction: one that only a returning server had, and discarded when it resynchronized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Errant {
    pub node: NodeId,
    pub shard: u8,
    pub position: Position,
    pub key: KeyId,
    /// Whether the transaction was acknowledged to a client, which makes it a lost write too.
    pub acknowledged: bool,
}

/// Maximum number of errant transactions listed. Later ones are dropped from the list.
const ERRANT_MAX: usize = 10_000;

/// The errant transactions of all databases, in order of discovery.
#[derive(Clone, Default)]
pub struct ErrantList(PagedVec<(Option<u16>, ErrantEntry)>);

/// The node, shard, version and key of an errant transaction.
type ErrantEntry = (NodeId, u8, u64, KeyId);

impl ErrantList {
    /// `first_shard` is the index of the database's first shard in the [`PromotionHistory`], if it has one.
    pub fn push(&mut self, first_shard: Option<u16>, errant: ErrantEntry) {
        if self.0.len() < ERRANT_MAX {
            self.0.push((first_shard, errant));
        }
    }

    pub fn list<'a>(&'a self, history: Option<&'a PromotionHistory>) -> impl Iterator<Item = Errant> + 'a {
        self.0.iter().map(move |&(first_shard, (node, shard, version, key))| {
            let own =
                first_shard.and_then(|first| history?.shards.get(usize::from(first) + usize::from(shard)));
            let acknowledged =
                own.is_some_and(|own| own.acknowledged.iter().any(|(other, _)| *other == version));
            Errant { node, shard, position: Position::of_version(version), key, acknowledged }
        })
    }
}

/// Tracks each shard's acknowledged writes and epoch boundaries, to find writes lost in failovers.
#[derive(Clone, Default)]
pub struct PromotionHistory {
    shards: Vec<ShardHistory>,
}

impl PromotionHistory {
    pub fn new(shards: usize) -> PromotionHistory {
        PromotionHistory { shards: vec![ShardHistory::new(); shards] }
    }

    /// Records an acknowledged write. Returns `true` if it is already lost, because a newer epoch began at an
    /// earlier position.
    pub fn acknowledged(&mut self, shard: usize, version: u64, key: KeyId) -> bool {
        self.shards[shard].acknowledged.push((version, key));
        self.is_lost(shard, version)
    }

    /// Returns whether a failover removed a transaction from its shard's history: it lies beyond the start of
    /// the next epoch.
    pub fn is_lost(&self, shard: usize, version: u64) -> bool {
        let position = Position::of_version(version);
        let epochs = self.shards.get(shard).map_or(&[][..], |history| &history.epochs);
        let next = epochs.iter().find(|(epoch, _)| *epoch > position.epoch);
        next.is_some_and(|(_, base)| position.sequence > *base)
    }

    /// Forgets the acknowledged writes of keys that moved to another shard, since a failover of the source
    /// shard can no longer lose them.
    pub fn moved(&mut self, source: usize, moves: impl Fn(KeyId) -> bool) {
        let history = &mut self.shards[source];
        let mut kept = PagedLog::starting_at(0, POSITIONS_MAX);
        for entry in history.acknowledged.iter().filter(|(_, key)| !moves(*key)) {
            kept.push(*entry);
        }
        history.acknowledged = kept;
    }

    /// Records a promotion: `epoch` begins after the sequence number `base`.
    pub fn began_epoch(&mut self, shard: usize, epoch: u32, base: u64) {
        let epochs = &mut self.shards[shard].epochs;
        // Raft terms restart when every disk is lost.
        if base == 0 && epochs.last().is_some_and(|(last, _)| *last >= epoch) {
            epochs.clear();
        }
        epochs.push((epoch, base));
    }
}
