//! Deprecated queries on acknowledged writes, kept for library compatibility.

use super::{Acknowledged, AcknowledgedWrites, newest_of};
use crate::violation::Witness;
use faultline_workload::operation::{KeyId, Versioned};

impl AcknowledgedWrites {
    /// Returns whether the newest acknowledged write of a key is a delete, so that no copy of the row needs
    /// to survive.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn is_deleted(&self, key: KeyId) -> bool {
        let writes = self.keys.get(key as usize).and_then(|writes| writes.as_deref());
        let newest = writes.and_then(|writes| newest_of(writes.iter()));
        newest.is_some_and(|newest| newest.is_delete)
    }

    /// Returns the acknowledged versions of a key that are newer than `survivor` in the cluster's version
    /// order.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn newer_than(&self, key: KeyId, survivor: &Versioned) -> impl Iterator<Item = Versioned> + '_ {
        let survivor = *survivor;
        let writes = self.keys.get(key as usize).and_then(|writes| writes.as_deref());
        writes
            .into_iter()
            .flatten()
            .map(|write| write.content)
            .filter(move |content| content.is_newer_than(&survivor))
    }

    /// Returns the acknowledged writes of a key that are newer than all the given copies. Real time takes
    /// precedence over versions, because a truncated log reuses versions.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn missed_by<const N: usize>(
        &self,
        key: KeyId,
        copies: [Option<Versioned>; N],
    ) -> impl Iterator<Item = Witness> + '_ {
        let writes = self.keys.get(key as usize).and_then(|writes| writes.as_deref());
        let writes = writes.map_or(&[][..], Vec::as_slice);
        let write_of = |copy: Versioned| writes.iter().rev().find(|write| write.content.value == copy.value);
        let copies = copies.map(|copy| copy.map(|copy| (copy, write_of(copy))));
        let is_missed = move |write: &&Acknowledged| {
            copies.iter().flatten().all(|(copy, other)| write.is_after(copy, *other))
        };
        writes.iter().filter(is_missed).map(Acknowledged::witness)
    }

    /// Returns whether a value belongs to one of a key's tracked acknowledged writes.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn has(&self, key: KeyId, value: u64) -> bool {
        let writes = self.keys.get(key as usize).and_then(|writes| writes.as_deref());
        writes.into_iter().flatten().any(|write| write.content.value == value)
    }

    /// Returns the first tracked acknowledged write of a key that matches a predicate.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn find(&self, key: KeyId, is_it: impl Fn(&Versioned) -> bool) -> Option<Witness> {
        let writes = self.keys.get(key as usize)?.as_ref()?;
        writes.iter().find(|write| is_it(&write.content)).map(Acknowledged::witness)
    }

    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn key_count(&self) -> usize {
        self.keys.len()
    }
}
