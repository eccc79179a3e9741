//! Splits a history by key, and provides the inferences shared by lists and registers.

use super::Inference;
use crate::calls::Value;
use crate::dependencies::{AnomalyKind, Dependency, Pattern, TransactionOutcome};
use crate::import::transactions::Recorded;
use crate::import::{ImportError, excerpt};
use std::collections::BTreeMap;

/// One access to a key: any write, or a read by a committed transaction.
#[derive(Clone, Copy)]
pub struct KeyAccess<'a> {
    pub transaction: u32,
    /// The index of the access within its transaction.
    pub step: usize,
    pub is_write: bool,
    pub value: &'a Value,
}

#[derive(Clone, Copy)]
pub struct Write {
    pub transaction: u32,
    pub step: usize,
    pub fate: TransactionOutcome,
    /// Whether this is the transaction's last write to the key.
    pub is_final: bool,
}

pub struct Key<'a> {
    pub number: u32,
    pub name: &'a Value,
    /// The key's accesses, ordered by transaction and then by program order.
    touches: Vec<KeyAccess<'a>>,
    pub writes: BTreeMap<&'a Value, Write>,
}

impl<'a> Key<'a> {
    /// Returns the key's accesses, grouped by transaction.
    pub fn by_transaction(&self) -> impl Iterator<Item = &[KeyAccess<'a>]> {
        self.touches.chunk_by(|one, other| one.transaction == other.transaction)
    }

    pub fn reads(&self) -> impl Iterator<Item = &KeyAccess<'a>> {
        self.touches.iter().filter(|touch| !touch.is_write)
    }
}

/// Splits a history by key. Fails if a value is written to a key twice, unless at most one of its writers can
/// have committed.
pub fn split(history: &[Recorded]) -> Result<Vec<Key<'_>>, ImportError> {
    let (mut keys, mut numbers) = (Vec::<Key>::new(), BTreeMap::new());
    for (transaction, recorded) in (0..).zip(history) {
        for (step, operation) in recorded.operations.iter().enumerate() {
            let (name, is_write) = (&operation.key, operation.is_write);
            let number = *numbers.entry(name).or_insert(keys.len());
            if number == keys.len() {
                keys.push(Key { number: number as u32, name, touches: Vec::new(), writes: BTreeMap::new() });
            }
            if is_write || recorded.fate == TransactionOutcome::Committed {
                keys[number].touches.push(KeyAccess { transaction, step, is_write, value: &operation.value });
            }
        }
    }
    for key in &mut keys {
        let mut writes = key.touches.iter().filter(|touch| touch.is_write).peekable();
        while let Some(&KeyAccess { transaction, step, value, .. }) = writes.next() {
            let Recorded { fate: outcome, line, .. } = history[transaction as usize];
            let is_final = writes.peek().is_none_or(|next| next.transaction != transaction);
            match key.writes.get(value).filter(|earlier| earlier.fate != TransactionOutcome::Aborted) {
                None => drop(key.writes.insert(value, Write { transaction, step, fate: outcome, is_final })),
                Some(_) if outcome == TransactionOutcome::Aborted => {}
                Some(earlier) => {
                    let [value, name] = [value, key.name].map(|value| excerpt(&value.to_string()));
                    let before = history[earlier.transaction as usize].line;
                    let found = format!("{value} is written to key {name} again, as in line {before}");
                    return Err(ImportError::unexpected(
                        line,
                        found,
                        "each value once, so that a read names its writer",
                    ));
                }
            }
        }
    }
    Ok(keys)
}

impl Inference<'_> {
    /// Finds transactions that read the same version of a key and then wrote the key.
    pub(super) fn lost_updates(&mut self, key: &Key) {
        let mut updaters = BTreeMap::new();
        for touches in key.by_transaction() {
            let KeyAccess { transaction, is_write, value, .. } = touches[0];
            if !is_write && touches.iter().any(|touch| touch.is_write) {
                let first = *updaters.entry(value).or_insert(transaction);
                if first != transaction {
                    for pair in [[first, transaction], [transaction, first]] {
                        self.tally.direct(AnomalyKind::LostUpdate, Pattern::LostUpdate, key.number, &pair);
                    }
                }
            }
        }
    }

    /// Adds rw edges from each reader to every other transaction among the writers, which are sorted and distinct.
    pub(super) fn all_before(&mut self, readers: &[u32], writers: &[u32], key: u32) {
        if readers.len().min(writers.len()) <= 4 {
            for reader in readers {
                for writer in writers {
                    self.links.add(*reader, *writer, Dependency::ReadWrite, key);
                }
            }
            return;
        }
        let reversed: Vec<u32> = writers.iter().rev().copied().collect();
        let (upward, downward) = (self.links.relays(writers), self.links.relays(&reversed));
        let count = writers.len() as u32;
        for reader in readers {
            let own = writers.binary_search(reader).ok().map(|own| own as u32);
            let above = own.map_or(0, |own| own + 1);
            if above < count {
                self.links.add(*reader, upward + above, Dependency::ReadWrite, key);
            }
            if let Some(own @ 1..) = own {
                self.links.add(*reader, downward + count - own, Dependency::ReadWrite, key);
            }
        }
    }
}
