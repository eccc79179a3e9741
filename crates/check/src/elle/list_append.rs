//! Infers transaction dependencies from the reads and appends of one list.
//!
//! A read of `[1 2 3]` shows the order of three appends. The longest read is therefore the version order, and
//! every other read has to be a prefix of it. Appends that it lacks came after it, in an unknown order.

use super::Inference;
use super::keys::{Key, KeyAccess, Write};
use crate::calls::Value;
use crate::dependencies::{AnomalyKind, Dependency, Pattern, TransactionOutcome};
use std::collections::BTreeMap;

/// The append that wrote each element of a list that was read. Reads that are prefixes of the longest read
/// reuse its result.
struct Trace<'a> {
    /// For each list index, the append that wrote the element.
    writes: Vec<Option<Write>>,
    /// For each element, the index of its first occurrence.
    places: BTreeMap<&'a Value, usize>,
    /// The indexes of the first duplicate element, the first element that nobody appended, and the first
    /// aborted append.
    duplicate: Option<usize>,
    garbage: Option<usize>,
    aborted: Option<usize>,
}

impl<'a> Trace<'a> {
    fn of(list: &'a [Value], key: &Key) -> Trace<'a> {
        let writes: Vec<_> = list.iter().map(|element| key.writes.get(element).copied()).collect();
        let (mut places, mut duplicate) = (BTreeMap::new(), None);
        for (index, element) in list.iter().enumerate() {
            if *places.entry(element).or_insert(index) != index {
                duplicate = duplicate.or(Some(index));
            }
        }
        let garbage = writes.iter().position(Option::is_none);
        let aborted = writes
            .iter()
            .position(|write| write.is_some_and(|write| write.fate == TransactionOutcome::Aborted));
        Trace { writes, places, duplicate, garbage, aborted }
    }
}

fn elements<'a>(read: &KeyAccess<'a>) -> &'a [Value] {
    match read.value {
        Value::Many(elements) => elements,
        _ => &[],
    }
}

impl Inference<'_> {
    pub(super) fn list(&mut self, key: &Key) {
        let Some(fullest) = key.reads().max_by_key(|read| elements(read).len()) else { return };
        let longest = elements(fullest);
        let trace = Trace::of(longest, key);
        // List indexes in version order, without duplicate elements.
        let order: Vec<usize> =
            (0..longest.len()).filter(|index| trace.places[&longest[*index]] == *index).collect();
        let unread = self.write_edges(key, &trace, &order);
        let mut saw_all = Vec::new();
        for touches in key.by_transaction() {
            self.internal_of_list(key, touches);
            let reader = touches[0].transaction;
            // The length of the longest prefix that this transaction has read so far.
            let mut seen = 0;
            for touch in touches {
                if touch.is_write {
                    if trace.places.get(touch.value).is_some_and(|index| *index < seen) {
                        self.tally.direct(
                            AnomalyKind::FutureRead,
                            Pattern::FutureRead,
                            key.number,
                            &[reader],
                        );
                    }
                    continue;
                }
                let list = elements(touch);
                let last = if longest.starts_with(list) {
                    seen = seen.max(list.len());
                    self.judge_elements(key, touch, &trace)
                } else {
                    self.incompatible(key, touch, fullest.transaction)
                };
                if let Some(last) = last.filter(|last| last.fate != TransactionOutcome::Aborted) {
                    if last.transaction == reader {
                        continue;
                    }
                    self.links.add(last.transaction, reader, Dependency::WriteRead, key.number);
                }
                let next = match list.last().map(|element| trace.places.get(element)) {
                    None => 0,
                    Some(Some(last)) => order.partition_point(|index| index <= last),
                    Some(None) => continue,
                };
                match order.get(next).map(|index| trace.writes[*index]) {
                    None => saw_all.push(reader),
                    Some(Some(write)) if write.fate != TransactionOutcome::Aborted => {
                        self.links.add(reader, write.transaction, Dependency::ReadWrite, key.number);
                    }
                    Some(_) => {}
                }
            }
        }
        self.all_before(&saw_all, &unread, key.number);
    }

    /// Adds the ww edges and finds dirty updates. Returns the transactions with appends that the longest read lacks.
    fn write_edges(&mut self, key: &Key, trace: &Trace, order: &[usize]) -> Vec<u32> {
        let mut unread: Vec<u32> = (key.writes.iter())
            .filter(|(element, write)| {
                write.fate != TransactionOutcome::Aborted && !trace.places.contains_key(**element)
            })
            .map(|(_, write)| write.transaction)
            .collect();
        unread.sort_unstable();
        unread.dedup();
        let (mut previous, mut aborted) = (None, None);
        for Write { transaction, fate: outcome, .. } in order.iter().filter_map(|index| trace.writes[*index])
        {
            if outcome == TransactionOutcome::Aborted {
                aborted = aborted.or(Some(transaction));
                continue;
            }
            if let Some(aborted) = aborted.take_if(|_| outcome == TransactionOutcome::Committed) {
                self.tally.direct(
                    AnomalyKind::DirtyUpdate,
                    Pattern::DirtyWrite,
                    key.number,
                    &[aborted, transaction],
                );
            }
            if let Some(previous) = previous.replace(transaction) {
                self.links.add(previous, transaction, Dependency::WriteWrite, key.number);
            }
        }
        if let Some(previous) = previous {
            for writer in &unread {
                self.links.add(previous, *writer, Dependency::WriteWrite, key.number);
            }
        }
        unread
    }

    /// Reports a read that is not a prefix of the longest read. Returns the append of its last element.
    fn incompatible(&mut self, key: &Key, read: &KeyAccess, fullest: u32) -> Option<Write> {
        let readers = [fullest, read.transaction];
        self.tally.direct(AnomalyKind::IncompatibleOrder, Pattern::ContradictoryOrder, key.number, &readers);
        let trace = Trace::of(elements(read), key);
        if trace
            .writes
            .iter()
            .flatten()
            .any(|write| write.transaction == read.transaction && write.step > read.step)
        {
            self.tally.direct(AnomalyKind::FutureRead, Pattern::FutureRead, key.number, &[read.transaction]);
        }
        self.judge_elements(key, read, &trace)
    }

    /// Reports duplicate, garbage, aborted and intermediate elements in a read. Returns the append of its
    /// last element.
    fn judge_elements(&mut self, key: &Key, read: &KeyAccess, trace: &Trace) -> Option<Write> {
        let (length, reader) = (elements(read).len(), read.transaction);
        let within = |index: Option<usize>| index.filter(|index| *index < length);
        if within(trace.duplicate).is_some() {
            self.tally.direct(AnomalyKind::DuplicateElements, Pattern::DuplicateWrite, key.number, &[reader]);
        }
        if within(trace.garbage).is_some() {
            self.tally.direct(AnomalyKind::GarbageRead, Pattern::GarbageRead, key.number, &[reader]);
        }
        if let Some(write) = within(trace.aborted).and_then(|index| trace.writes[index]) {
            self.tally.direct(AnomalyKind::G1a, Pattern::DirtyRead, key.number, &[write.transaction, reader]);
        }
        let last = trace.writes[length.checked_sub(1)?]?;
        if !last.is_final && last.transaction != reader {
            self.tally.direct(
                AnomalyKind::G1b,
                Pattern::IntermediateRead,
                key.number,
                &[last.transaction, reader],
            );
        }
        Some(last)
    }

    /// Checks internal consistency: each read must equal the transaction's previous read, if any, followed by
    /// its appends since.
    fn internal_of_list(&mut self, key: &Key, touches: &[KeyAccess]) {
        let (mut previous, mut appended) = (None, Vec::new());
        for touch in touches {
            if touch.is_write {
                appended.push(touch.value);
                continue;
            }
            let list = elements(touch);
            let (before, end) = list.split_at(list.len().saturating_sub(appended.len()));
            let involved = [touch.transaction];
            if !end.iter().eq(appended.drain(..)) {
                self.tally.direct(AnomalyKind::Internal, Pattern::OwnWriteMissed, key.number, &involved);
            } else if previous.is_some_and(|previous| previous != before) {
                self.tally.direct(AnomalyKind::Internal, Pattern::NonRepeatableRead, key.number, &involved);
            }
            previous = Some(list);
        }
    }
}
