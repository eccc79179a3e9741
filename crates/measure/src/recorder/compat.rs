//! Deprecated detection of lost writes from the history alone, without a write ledger. Kept for programs that
//! feed a [`Recorder`] themselves.
#![allow(deprecated)]

use super::{Recorder, Rows};
use crate::updates::UpdateLedger;
use faultline_check::staleness::Shadowed;
use faultline_check::unseen::Unseen;
use faultline_check::violation::{Broken, Violation};
use faultline_check::writes_behind::WritesBehind;
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{KeyId, OperationId, Versioned};

#[derive(Clone, Default)]
pub(super) struct Former {
    pub is_counting: bool,
    /// The lost-update checker for leaderless stores with read-modify-write updates.
    updates: Option<UpdateLedger>,
    /// The lost-update checker for requests that read a row before writing it.
    unseen: Option<Unseen>,
}

impl Former {
    pub fn ended(&mut self, id: OperationId) {
        self.unseen.iter_mut().for_each(|unseen| unseen.ended(id));
    }
}

impl Recorder {
    /// Creates a recorder for `keys` keys that detects lost writes from the history alone, and so misses
    /// some. `behind` tracks rows that are written behind.
    #[deprecated = "the recorder of a run takes its losses from the write ledger"]
    pub fn new(keys: usize, rows: Rows, behind: Option<WritesBehind>) -> Recorder {
        let updates = matches!(rows, Rows::Counters | Rows::BuiltUpon | Rows::Siblings)
            .then(|| UpdateLedger::new(keys));
        Recorder {
            former: Former { is_counting: true, updates, unseen: None },
            ..Recorder::of_rows(keys, rows, behind)
        }
    }

    /// Counts the losses that an acknowledged write causes, and returns whether the write itself is lost.
    pub(super) fn count_by_history(
        &mut self,
        write: &Completed,
        shadowed: Option<Shadowed>,
        is_late: bool,
    ) -> bool {
        let is_of_shards = self.is_of_shards(write);
        let lost = if is_of_shards { is_late } else { shadowed.is_some() && self.former.updates.is_none() };
        self.former.updates.iter_mut().for_each(|updates| updates.acknowledged(write));
        if let Some(unseen) = &mut self.former.unseen {
            let is_gone = |shard: u16, version| {
                self.promotions.as_ref().is_some_and(|epochs| epochs.is_lost(shard.into(), version))
            };
            let overwritten = unseen.acknowledged(write, lost, is_gone);
            self.lost_at_birth.last_write_wins += overwritten;
            self.counts.lost_writes += overwritten;
        }
        if lost {
            let rule = match shadowed {
                _ if is_of_shards => &mut self.lost_at_birth.failover,
                Some(shadowed) if shadowed.by_delete => &mut self.lost_at_birth.tombstone,
                _ => &mut self.lost_at_birth.last_write_wins,
            };
            *rule += 1;
            self.counts.lost_writes += 1;
            self.counts.split_brain_writes += u64::from(is_of_shards);
        }
        lost
    }

    /// Enables detection of writes overwritten by a request that had not read them.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn look_for_unseen(&mut self) {
        self.former.unseen = Some(Unseen::new(self.acknowledged.key_count()));
    }

    /// Records the row version that a request read before it writes the row.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn builds_upon(&mut self, id: OperationId, key: KeyId, seen: Versioned) {
        let seen = self.in_order(key, seen);
        if let Some(unseen) = &mut self.former.unseen {
            unseen.builds_upon(id, seen);
        }
    }

    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn unseen(&self) -> Option<&Unseen> {
        self.former.unseen.as_ref()
    }

    /// Returns whether any rows are written through a write-behind cache or an event log.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn has_behind(&self) -> bool {
        self.behind.is_some()
    }

    /// Returns the tracker of writes accepted by a write-behind cache or an event log.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn behind(&self) -> Option<&WritesBehind> {
        self.behind.as_ref()
    }

    /// Records a value that an update read, before the update is sent. `is_first` starts a new list of such
    /// values, replacing that of an earlier attempt.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn basis(&mut self, key: KeyId, update: u64, value: u64, is_first: bool) {
        if let Some(updates) = &mut self.former.updates {
            updates.basis(key, update, value, is_first);
        }
    }

    /// Returns the ledger of read-modify-write updates. Only the deprecated constructor creates one, so this is
    /// `None` in a simulation.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn updates(&mut self) -> Option<&mut UpdateLedger> {
        self.former.updates.as_mut()
    }

    /// Records the promotion of a SQL node. Returns the number of acknowledged writes lost, and evidence for
    /// one of them.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn promoted(&mut self, shard: usize, epoch: u32, base: u64) -> (u64, Option<Violation>) {
        let Some(promotions) = &mut self.promotions else { return (0, None) };
        let (lost, last) = promotions.promoted(shard, epoch, base);
        self.count_lost(lost, last, Broken::Failover { writes: lost })
    }

    /// Records that all servers of a shard lost their disks. Returns the number of acknowledged writes lost,
    /// and evidence for one of them.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn wiped(&mut self, shard: usize) -> (u64, Option<Violation>) {
        let Some(promotions) = &mut self.promotions else { return (0, None) };
        let (lost, last) = promotions.wiped(shard);
        self.count_lost(lost, last, Broken::Gone { writes: lost })
    }

    fn count_lost(
        &mut self,
        lost: u64,
        last: Option<(u64, KeyId)>,
        broken: Broken,
    ) -> (u64, Option<Violation>) {
        self.counts.lost_writes += lost;
        self.lost_at_birth.failover += lost;
        let violation = last.and_then(|(version, key)| {
            let witness = self.acknowledged.find(key, |content| content.version == version)?;
            Some(Violation { broken, key, witnesses: vec![witness] })
        });
        (lost, violation)
    }

    /// Returns evidence of a lost update: the update, and a competing one that read the same value.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn lost_update(
        &self,
        updates: u64,
        (key, lost, rival): (KeyId, u64, Option<u64>),
    ) -> Option<Violation> {
        let find = |value: u64| self.acknowledged.find(key, |content| content.value == value);
        let witnesses = std::iter::once(find(lost)?).chain(rival.and_then(find)).collect();
        Some(Violation { broken: Broken::LostUpdate { updates }, key, witnesses })
    }
}
