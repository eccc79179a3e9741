//! Classifies the writes accepted during a network partition by their outcome after it heals.
//!
//! Both sides of a partition may keep accepting writes. Afterwards there is one store again, with one version
//! order. Each write accepted meanwhile is:
//!
//! ```text
//! kept         the latest write of its row when the partition healed, or part of a counter
//! overwritten  replaced by a later write on its own side, which could have seen it
//! displaced    replaced by a write on the other side, which cannot have seen it
//! conflicted   kept as a sibling of a write on the other side, until they are merged
//! lost         dropped from the store's history, for example because another primary was promoted
//! ```

use crate::history::Operation;
use faultline_workload::operation::KeyId;
use strum::VariantArray as _;

/// The final outcome of a write accepted during a network partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum_macros::VariantArray)]
pub enum WriteOutcome {
    Kept,
    Overwritten,
    Displaced,
    Conflicted,
    Lost,
}

impl WriteOutcome {
    pub const ALL: [WriteOutcome; WriteOutcome::VARIANTS.len()] =
        *WriteOutcome::VARIANTS.first_chunk().unwrap();
}

/// A write accepted during a network partition, with its final outcome.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Accepted {
    pub operation: Operation,
    /// The side of the partition that accepted the write, or `None` if the node was on neither side.
    pub side: Option<u8>,
    pub fate: WriteOutcome,
}

/// Queries about the store's state after a partition has healed.
pub struct Store<'a> {
    /// Returns whether a write is no longer part of its shard's history.
    pub is_lost: &'a dyn Fn(&Operation) -> bool,
    /// Returns a row's sibling versions, or `None` if the store keeps no siblings.
    pub siblings: &'a dyn Fn(KeyId) -> Option<Vec<u64>>,
    /// Whether the rows are counters, which keep every change.
    pub counts: bool,
}

/// Classifies the writes accepted during a partition. Each write is paired with the side that accepted it.
pub fn judge(writes: Vec<(Operation, Option<u8>)>, store: &Store) -> Vec<Accepted> {
    let is_lost: Vec<bool> = writes.iter().map(|(operation, _)| (store.is_lost)(operation)).collect();
    // The surviving writes, in the store's version order.
    let place = |at: &usize| {
        let operation = &writes[*at].0;
        (operation.key, operation.result.version, operation.result.value)
    };
    let mut order: Vec<usize> = (0..writes.len()).filter(|at| !is_lost[*at]).collect();
    order.sort_by_key(place);
    let mut next: Vec<Option<usize>> = vec![None; writes.len()];
    for pair in order.windows(2).filter(|pair| place(&pair[0]).0 == place(&pair[1]).0) {
        next[pair[0]] = Some(pair[1]);
    }
    let outcome = |at: usize| {
        let (operation, side) = &writes[at];
        let siblings = (store.siblings)(operation.key);
        match (siblings, next[at]) {
            _ if is_lost[at] => WriteOutcome::Lost,
            _ if store.counts => WriteOutcome::Kept,
            (Some(siblings), _) if !siblings.contains(&operation.id.0) => WriteOutcome::Overwritten,
            (Some(siblings), _) if siblings.len() > 1 => WriteOutcome::Conflicted,
            (Some(_), _) | (None, None) => WriteOutcome::Kept,
            (None, Some(next)) if writes[next].1 == *side => WriteOutcome::Overwritten,
            (None, Some(_)) => WriteOutcome::Displaced,
        }
    };
    let outcomes: Vec<WriteOutcome> = (0..writes.len()).map(outcome).collect();
    let accepted = writes.into_iter().zip(outcomes);
    accepted.map(|((operation, side), outcome)| Accepted { operation, side, fate: outcome }).collect()
}
