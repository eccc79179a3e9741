//! Which transactions of a SQL cluster are no longer part of their shard's history, from acknowledgements and promotions.
//!
//! An acknowledged write has the position of its transaction. When a node is
//! promoted, its history ends at a base: transactions of older epochs beyond it
//! are not part of the shard's history any more. Acknowledged ones among them
//! are lost, and so are those that an old primary goes on acknowledging. What was
//! acknowledged of keys that moved to another shard is not looked for there.

use faultline_engine::{NodeId, PagedLog, PagedVec};
use faultline_sql::binlog::Position;
use faultline_workload::operation::KeyId;

/// Acknowledged positions remembered per shard, newest; older ones are taken to be replicated.
const POSITIONS_MAX: usize = 1 << 20;

#[derive(Clone)]
struct ShardLedger {
    acknowledged: PagedLog<(u64, KeyId)>,
    /// Epochs in the order in which they began, with the base of each.
    epochs: Vec<(u32, u64)>,
}

impl ShardLedger {
    fn new() -> ShardLedger {
        ShardLedger { acknowledged: PagedLog::starting_at(0, POSITIONS_MAX), epochs: Vec::new() }
    }
}

/// A transaction that a returning server alone had, and dropped for a copy of another history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Errant {
    pub node: NodeId,
    pub shard: u8,
    pub position: Position,
    pub key: KeyId,
    /// Whether a client had been told that it was done: then it is a lost write too.
    pub acknowledged: bool,
}

/// Errant transactions kept aside, the first ones.
const ERRANT_MAX: usize = 10_000;

/// What every shard has promised and where its epochs begin.
#[derive(Clone, Default)]
pub struct PromotionLedger {
    shards: Vec<ShardLedger>,
    /// Who dropped it, of which shard, its version, its key.
    errant: PagedVec<(NodeId, u8, u64, KeyId)>,
}

impl PromotionLedger {
    pub fn new(shards: usize) -> PromotionLedger {
        PromotionLedger { shards: vec![ShardLedger::new(); shards], errant: PagedVec::default() }
    }

    /// Keeps an errant transaction aside.
    pub fn errant(&mut self, node: NodeId, shard: u8, version: u64, key: KeyId) {
        if self.errant.len() < ERRANT_MAX {
            self.errant.push((node, shard, version, key));
        }
    }

    /// The errant transactions that were kept aside, as they were found.
    pub fn errant_transactions(&self) -> impl Iterator<Item = Errant> + '_ {
        self.errant.iter().map(|(node, shard, version, key)| {
            let mut told = self.shards[usize::from(*shard)].acknowledged.iter();
            Errant {
                node: *node,
                shard: *shard,
                position: Position::of_version(*version),
                key: *key,
                acknowledged: told.any(|(other, _)| other == version),
            }
        })
    }

    /// An acknowledged write; returns true if it is lost already: its epoch has
    /// ended, and it lies beyond where the next one began.
    pub fn acknowledged(&mut self, shard: usize, version: u64, key: KeyId) -> bool {
        self.shards[shard].acknowledged.push((version, key));
        self.is_lost(shard, version)
    }

    /// Whether a transaction is no part of its shard's history any more: it lies beyond where the next epoch began.
    pub fn is_lost(&self, shard: usize, version: u64) -> bool {
        let position = Position::of_version(version);
        let epochs = self.shards.get(shard).map_or(&[][..], |ledger| &ledger.epochs);
        let next = epochs.iter().find(|(epoch, _)| *epoch > position.epoch);
        next.is_some_and(|(_, base)| position.sequence > *base)
    }

    /// Some keys are another shard's from now on, with all that was acknowledged of them: a failover of the
    /// shard that had them loses nothing of theirs any more.
    pub fn moved(&mut self, source: usize, moves: impl Fn(KeyId) -> bool) {
        let ledger = &mut self.shards[source];
        let mut kept = PagedLog::starting_at(0, POSITIONS_MAX);
        for entry in ledger.acknowledged.iter().filter(|(_, key)| !moves(*key)) {
            kept.push(*entry);
        }
        ledger.acknowledged = kept;
    }

    pub(crate) fn began_epoch(&mut self, shard: usize, epoch: u32, base: u64) {
        let epochs = &mut self.shards[shard].epochs;
        // Raft's terms begin anew when every disk is lost.
        if base == 0 && epochs.last().is_some_and(|(last, _)| *last >= epoch) {
            epochs.clear();
        }
        epochs.push((epoch, base));
    }

    /// No server of a shard has any of its history now. Returns what [`Self::promoted`] does, and begins anew: Raft's terms do too.
    pub fn wiped(&mut self, shard: usize) -> (u64, Option<(u64, KeyId)>) {
        let (lost, last) = self.promoted(shard, u32::MAX, 0);
        self.shards[shard].epochs.pop();
        if lost > 0 {
            self.shards[shard] = ShardLedger::new();
        }
        (lost, last)
    }

    /// A promotion; returns how many acknowledged writes it loses, with the version and the key of the last.
    pub fn promoted(&mut self, shard: usize, epoch: u32, base: u64) -> (u64, Option<(u64, KeyId)>) {
        let ledger = &mut self.shards[shard];
        let is_lost = |(version, _): &&(u64, KeyId)| {
            let position = Position::of_version(*version);
            let next = ledger.epochs.iter().find(|(later, _)| *later > position.epoch);
            position.epoch < epoch
                && position.sequence > base
                // Those beyond an earlier epoch's base were counted then.
                && next.is_none_or(|(_, earlier_base)| position.sequence <= *earlier_base)
        };
        let lost = ledger.acknowledged.iter().filter(is_lost);
        let (count, last) = lost.fold((0, None), |(count, _), lost| (count + 1, Some(*lost)));
        ledger.epochs.push((epoch, base));
        (count, last)
    }
}
