//! Recovery point and recovery time of shards that were restored from backups.

use faultline_engine::process::LOCAL_EPOCH_NS;
use faultline_engine::{SimDuration, SimTime};

/// The recovery point and recovery time of one restore from backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Restore {
    /// Recovery point: how much older the restored data is than the last acknowledged write.
    pub point: SimDuration,
    /// Recovery time: from the restore request until the shard serves again.
    pub time: SimDuration,
}

#[derive(Clone, Copy, Default)]
struct Shard {
    /// The time of the last acknowledged write overall, and of the last one before the current restore.
    acknowledged: SimTime,
    before: SimTime,
    reached: SimTime,
}

/// Statistics over all of a cluster's restores from backup.
#[derive(Clone, Default)]
pub struct Restores {
    shards: Vec<Shard>,
    /// Number of completed restores.
    pub count: u64,
    /// The worst recovery point and the worst recovery time of any restore.
    pub point_max: SimDuration,
    pub time_max: SimDuration,
}

impl Restores {
    pub fn new(shards: usize) -> Restores {
        Restores { shards: vec![Shard::default(); shards], ..Restores::default() }
    }

    /// Records the time of an acknowledged write for its shard, or for all shards if `shard` is `None`.
    pub fn acknowledged(&mut self, shard: Option<usize>, now: SimTime) {
        let is_meant = |index: usize| shard.is_none_or(|shard| shard == index);
        let shards = self.shards.iter_mut().enumerate().filter(|(index, _)| is_meant(*index));
        shards.for_each(|(_, shard)| shard.acknowledged = now);
    }

    pub fn begins(&mut self, shard: usize) {
        self.shards[shard].before = self.shards[shard].acknowledged;
    }

    /// Records the commit time that the restored data reaches, in wall-clock nanoseconds.
    pub fn reached(&mut self, shard: usize, reached: u64) {
        self.shards[shard].reached = SimTime(reached.saturating_sub(LOCAL_EPOCH_NS as u64));
    }

    /// Records that a shard is serving restored data, and returns the recovery point and time. `asked` is
    /// when the restore was requested.
    pub fn done(&mut self, shard: usize, asked: SimTime, now: SimTime) -> Restore {
        let Shard { before, reached, .. } = self.shards[shard];
        let restore = Restore { point: before.since(reached), time: now.since(asked) };
        self.count += 1;
        self.point_max = self.point_max.max(restore.point);
        self.time_max = self.time_max.max(restore.time);
        restore
    }
}
