//! What became of every acknowledged write, and by which rule.
//!
//! ```text
//! kept         it is what the store has of its row
//! overwritten  a later write took its place, as it should
//! conflicted   it stands beside others that did not know of it (siblings)
//! lost         nobody replaced it, and yet it is gone:
//!                failover         a primary was promoted that did not have it
//!                last write wins  a write that was there before has a later time stamp
//!                tombstone        so has a delete that was there before
//!                replicas         no node that had it has it still
//! ```
//!
//! Each write is one of these. A cache loses nothing, it hides: reads that missed a write because of one are
//! counted as stale reads from the cache.

/// Acknowledged writes by what became of them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Ledger {
    pub acknowledged: u64,
    pub kept: u64,
    pub overwritten: u64,
    pub conflicted: u64,
    pub lost: Lost,
}

/// Lost writes by the rule that lost them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lost {
    pub failover: u64,
    pub last_write_wins: u64,
    pub tombstone: u64,
    pub replicas: u64,
}

impl Lost {
    pub fn all(&self) -> u64 {
        self.failover + self.last_write_wins + self.tombstone + self.replicas
    }
}

impl Ledger {
    /// What is neither kept, in conflict nor lost has been replaced.
    pub fn new(acknowledged: u64, kept: u64, conflicted: u64, lost: Lost) -> Ledger {
        let replaced = acknowledged.saturating_sub(kept + conflicted + lost.all());
        Ledger { acknowledged, kept, overwritten: replaced, conflicted, lost }
    }
}
