//! Counts lost writes from the history alone, as a recorder without a write ledger does. No run uses this. It stays for programs
//! that feed a [`Recorder`] themselves.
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
    /// For rings whose writes build upon each other.
    updates: Option<UpdateLedger>,
    /// Where requests read rows before they write them.
    unseen: Option<Unseen>,
}

impl Former {
    pub fn ended(&mut self, id: OperationId) {
        self.unseen.iter_mut().for_each(|unseen| unseen.ended(id));
    }
}

impl Recorder {
    /// For a cluster over so many keys, some of which may be written later than their writes are taken. It counts lost writes from
    /// the history, which finds only some of them.
    #[deprecated = "the recorder of a run takes its losses from the write ledger"]
    pub fn new(keys: usize, rows: Rows, behind: Option<WritesBehind>) -> Recorder {
        let updates = matches!(rows, Rows::Counters | Rows::BuiltUpon | Rows::Siblings)
            .then(|| UpdateLedger::new(keys));
        Recorder {
            former: Former { is_counting: true, updates, unseen: None },
            ..Recorder::of_rows(keys, rows, behind)
        }
    }

    /// Counts what an acknowledged write loses, and returns whether it is lost itself.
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

    /// Looks from now on for writes that were overwritten by whoever had not seen them.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn look_for_unseen(&mut self) {
        self.former.unseen = Some(Unseen::new(self.acknowledged.key_count()));
    }

    /// A request is about to write a row in which it has seen this.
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

    /// Whether there are such rows.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn has_behind(&self) -> bool {
        self.behind.is_some()
    }

    /// What is known of the writes to such rows.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn behind(&self) -> Option<&WritesBehind> {
        self.behind.as_ref()
    }

    /// An update is about to be sent that builds upon a value, the first or a further one.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn basis(&mut self, key: KeyId, update: u64, value: u64, is_first: bool) {
        if let Some(updates) = &mut self.former.updates {
            updates.basis(key, update, value, is_first);
        }
    }

    /// What updates build upon, where they do.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn updates(&mut self) -> Option<&mut UpdateLedger> {
        self.former.updates.as_mut()
    }

    /// A node of a SQL cluster became primary; returns how many acknowledged writes that lost, and the evidence of one.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn promoted(&mut self, shard: usize, epoch: u32, base: u64) -> (u64, Option<Violation>) {
        let Some(promotions) = &mut self.promotions else { return (0, None) };
        let (lost, last) = promotions.promoted(shard, epoch, base);
        self.count_lost(lost, last, Broken::Failover { writes: lost })
    }

    /// The same, of a shard whose servers have all lost their disks.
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

    /// The evidence of lost updates: one of them, and another that built upon the same.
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
