//! Infers transaction dependencies from the reads and writes of one register.
//!
//! A write destroys the value before it, so only a partial order of versions can be inferred:
//!
//! - Nil comes before every value.
//! - A write comes after the value that its transaction read.
//! - At session and real-time levels from snapshot isolation up, a write comes after the values read or
//!   written by earlier transactions of its process, or by transactions that had already ended.
//!
//! Every edge is sound, but some anomalies stay hidden: deciding serializability of registers is NP-complete
//! (Papadimitriou, 1979).

use super::Inference;
use super::keys::{Key, KeyAccess};
use crate::calls::Value;
use crate::dependencies::{AnomalyKind, Dependency, Level, Order, Pattern, TransactionOutcome};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of direct rw edges from one reading transaction. They are used where a shared helper node
/// would create a false cycle back to the reader.
const DIRECT_MAX: usize = 16;

/// A transaction's externally visible read and write of one register.
struct External<'a> {
    transaction: u32,
    /// The first value that the transaction read, unless it had already written the register.
    read: Option<&'a Value>,
    /// The last value that the transaction wrote, unless it aborted.
    written: Option<&'a Value>,
}

/// For each value, the transactions whose first access to the register read that value.
type Readers<'a> = BTreeMap<&'a Value, Vec<u32>>;

impl Inference<'_> {
    pub(super) fn register(&mut self, key: &Key, level: Level) {
        let (mut externals, mut readers) = (Vec::new(), Readers::new());
        for touches in key.by_transaction() {
            let transaction = touches[0].transaction;
            if self.history[transaction as usize].fate == TransactionOutcome::Aborted {
                continue;
            }
            self.judge_reads(key, touches);
            let read = (!touches[0].is_write).then_some(touches[0].value);
            let written = touches.iter().rfind(|touch| touch.is_write).map(|touch| touch.value);
            if let Some(value) = read {
                readers.entry(value).or_default().push(transaction);
            }
            externals.push(External { transaction, read, written });
        }
        // By value: the transactions that are known to have written a later one.
        let mut successors = self.writes_after_reads(key, &externals);
        let writers: Vec<u32> =
            externals.iter().filter(|one| one.written.is_some()).map(|one| one.transaction).collect();
        if level.implies(Level::StrongSessionSnapshotIsolation) {
            self.writes_in_session(&externals, &mut successors);
            if level.order() == Order::RealTime {
                self.writes_in_real_time(key, &externals, &readers, &writers);
            }
        }
        successors.insert(&Value::Nil, writers);
        for (value, mut writers) in successors {
            writers.sort_unstable();
            writers.dedup();
            self.all_before(readers.get(value).map_or(&[], Vec::as_slice), &writers, key.number);
        }
    }

    /// Reports the invalid reads of one transaction, and adds its wr edges.
    fn judge_reads(&mut self, key: &Key, touches: &[KeyAccess]) {
        for (index, read) in touches.iter().enumerate().filter(|(_, touch)| !touch.is_write) {
            let reader = read.transaction;
            let mut report =
                |kind, pattern, involved: &[u32]| self.tally.direct(kind, pattern, key.number, involved);
            if let Some(previous) = touches[..index].last().filter(|previous| previous.value != read.value) {
                let pattern =
                    if previous.is_write { Pattern::OwnWriteMissed } else { Pattern::NonRepeatableRead };
                report(AnomalyKind::Internal, pattern, &[reader]);
            }
            match key.writes.get(read.value) {
                None if *read.value == Value::Nil => {}
                None => report(AnomalyKind::GarbageRead, Pattern::GarbageRead, &[reader]),
                Some(write) if write.transaction == reader => {
                    if write.step > read.step {
                        report(AnomalyKind::FutureRead, Pattern::FutureRead, &[reader]);
                    }
                }
                Some(write) if write.fate == TransactionOutcome::Aborted => {
                    report(AnomalyKind::G1a, Pattern::DirtyRead, &[write.transaction, reader]);
                }
                Some(write) if !write.is_final => {
                    report(AnomalyKind::G1b, Pattern::IntermediateRead, &[write.transaction, reader]);
                }
                Some(write) => self.links.add(write.transaction, reader, Dependency::WriteRead, key.number),
            }
        }
    }

    /// Orders each write after the value that its transaction read, with ww edges. If that order has a cycle,
    /// the cycle is reported and the order is not used.
    fn writes_after_reads<'a>(&mut self, key: &Key, externals: &[External<'a>]) -> Readers<'a> {
        let (mut successors, mut predecessor) = (Readers::new(), BTreeMap::new());
        for &External { transaction, read, written } in externals {
            let (Some(read), Some(_)) = (read, written) else { continue };
            successors.entry(read).or_default().push(transaction);
            let installed = key
                .writes
                .get(read)
                .filter(|write| write.is_final && write.fate != TransactionOutcome::Aborted);
            if let Some(write) = installed.filter(|write| write.transaction != transaction) {
                predecessor.insert(transaction, write.transaction);
            }
        }
        let mut visited = BTreeSet::new();
        for first in predecessor.keys() {
            let (mut path, mut next) = (Vec::new(), Some(*first));
            while let Some(transaction) = next.filter(|transaction| visited.insert(*transaction)) {
                path.push(transaction);
                next = predecessor.get(&transaction).copied();
            }
            if let Some(begin) = path.iter().position(|transaction| Some(*transaction) == next) {
                self.tally.direct(
                    AnomalyKind::CyclicVersions,
                    Pattern::ContradictoryOrder,
                    key.number,
                    &path[begin..],
                );
                return Readers::new();
            }
        }
        for (later, earlier) in predecessor {
            self.links.add(earlier, later, Dependency::WriteWrite, key.number);
        }
        successors
    }

    /// Orders each write after the values that its process has seen since its previous write.
    fn writes_in_session<'a>(&self, externals: &[External<'a>], successors: &mut Readers<'a>) {
        let mut seen = BTreeMap::<&Value, Vec<&Value>>::new();
        for &External { transaction, read, written } in externals {
            let recorded = &self.history[transaction as usize];
            if recorded.process == Value::Nil {
                continue;
            }
            let seen = seen.entry(&recorded.process).or_default();
            if written.is_some() {
                for value in seen.iter().filter(|value| Some(**value) != written) {
                    successors.entry(value).or_default().push(transaction);
                }
                seen.clear();
            }
            if recorded.fate == TransactionOutcome::Committed {
                seen.extend(written.or(read));
            }
        }
    }

    /// Adds rw edges from the readers of a value to the writers that began after the value was first known to exist.
    fn writes_in_real_time(&mut self, key: &Key, externals: &[External], readers: &Readers, writers: &[u32]) {
        let history = self.history;
        let mut known = BTreeMap::new();
        for external in externals {
            let recorded = &history[external.transaction as usize];
            for value in [external.read, external.written].into_iter().flatten() {
                if recorded.fate == TransactionOutcome::Committed {
                    let since = known.entry(value).or_insert(recorded.completed);
                    *since = recorded.completed.min(*since);
                }
            }
        }
        let invoked = |writer: &u32| history[*writer as usize].invoked;
        let writers: Vec<u32> = writers.iter().copied().filter(|writer| invoked(writer).is_some()).collect();
        let relays = self.links.relays(&writers);
        for (value, readers) in readers.iter().filter(|(value, _)| ***value != Value::Nil) {
            let first = writers.partition_point(|writer| invoked(writer) < Some(known[value]));
            for reader in readers {
                let mut from = first;
                if let Ok(own) = writers[first..].binary_search(reader) {
                    for writer in &writers[first..first + own.min(DIRECT_MAX)] {
                        self.links.add(*reader, *writer, Dependency::ReadWrite, key.number);
                    }
                    from += own + 1;
                }
                if from < writers.len() {
                    self.links.add(*reader, relays + from as u32, Dependency::ReadWrite, key.number);
                }
            }
        }
    }
}
