//! The ledger of a cut: every write that one of its sides had accepted, and what became of it when the cut was healed.
//!
//! While a network is cut, both sides can go on taking writes. Afterwards there is one store again, in one order: the
//! cluster's own (`version`). Of the writes that were accepted meanwhile each one is
//!
//! ```text
//! kept         it was the latest of its row when the sides met, or counts in a counter
//! overwritten  a later write of its own side took its place, which could have seen it
//! displaced    a write of the other side stands after it, which cannot have seen it
//! conflicted   it stands beside one of the other side, until somebody merges them
//! lost         it is no part of the store's history any more: another primary had been promoted
//! ```

use crate::history::Operation;
use faultline_workload::operation::KeyId;

/// What became of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fate {
    Kept,
    Overwritten,
    Displaced,
    Conflicted,
    Lost,
}

impl Fate {
    pub const ALL: [Fate; 5] = [Fate::Kept, Fate::Overwritten, Fate::Displaced, Fate::Conflicted, Fate::Lost];
}

/// An accepted write.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Accepted {
    pub operation: Operation,
    /// Of the cut, by its number; none if the node that took it stood on neither.
    pub side: Option<u8>,
    pub fate: Fate,
}

/// What the store can say of a write after the cut.
pub struct Store<'a> {
    /// Whether it is no part of its shard's history any more.
    pub is_lost: &'a dyn Fn(&Operation) -> bool,
    /// All versions that stand side by side of a row, if the store keeps them so.
    pub siblings: &'a dyn Fn(KeyId) -> Option<Vec<u64>>,
    /// Whether rows are counters, in which every change counts.
    pub counts: bool,
}

/// Judges writes that were accepted during a cut, each with its side.
pub fn judge(writes: Vec<(Operation, Option<u8>)>, store: &Store) -> Vec<Accepted> {
    let is_lost: Vec<bool> = writes.iter().map(|(operation, _)| (store.is_lost)(operation)).collect();
    // Those that are part of the store, in its own order.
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
    let fate = |at: usize| {
        let (operation, side) = &writes[at];
        let siblings = (store.siblings)(operation.key);
        match (siblings, next[at]) {
            _ if is_lost[at] => Fate::Lost,
            _ if store.counts => Fate::Kept,
            (Some(siblings), _) if !siblings.contains(&operation.id.0) => Fate::Overwritten,
            (Some(siblings), _) if siblings.len() > 1 => Fate::Conflicted,
            (Some(_), _) | (None, None) => Fate::Kept,
            (None, Some(next)) if writes[next].1 == *side => Fate::Overwritten,
            (None, Some(_)) => Fate::Displaced,
        }
    };
    let fates: Vec<Fate> = (0..writes.len()).map(fate).collect();
    let accepted = writes.into_iter().zip(fates);
    accepted.map(|((operation, side), fate)| Accepted { operation, side, fate }).collect()
}
