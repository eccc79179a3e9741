//! Questions that only the former audits of lost writes asked. They stay for programs that use the library.

use super::{Acknowledged, AcknowledgedWrites, newest_of};
use crate::violation::Witness;
use faultline_workload::operation::{KeyId, Versioned};

impl AcknowledgedWrites {
    /// Whether the newest acknowledged write of a key was a delete: then nothing need be left of it.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn is_deleted(&self, key: KeyId) -> bool {
        let writes = self.keys.get(key as usize).and_then(|writes| writes.as_deref());
        let newest = writes.and_then(|writes| newest_of(writes.iter()));
        newest.is_some_and(|newest| newest.is_delete)
    }

    /// Acknowledged versions of a key that are newer, in the cluster's order, than this one.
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

    /// Acknowledged writes of a key that come after each of these copies of it. A log that has lost its end gives the same
    /// versions again, so real time goes before versions.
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

    /// Whether a value is that of an acknowledged write of a key that is remembered.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn has(&self, key: KeyId, value: u64) -> bool {
        let writes = self.keys.get(key as usize).and_then(|writes| writes.as_deref());
        writes.into_iter().flatten().any(|write| write.content.value == value)
    }

    /// An acknowledged write of a key that is remembered.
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
