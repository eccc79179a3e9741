//! Counts of acknowledged writes by final outcome, for reports.
//!
//! This module only holds the counts: the crate `faultline_ledger` decides which writes are lost. The command
//! `faultline ledger` lists the writes of one healed partition, and classifies them with [`crate::split`].
//!
//! ```text
//! kept         it is the current value of its row
//! overwritten  a later write replaced it, as it should
//! conflicted   it is kept beside concurrent writes (siblings)
//! lost         it is gone although no write replaced it:
//!                failover         a primary was promoted that did not have it
//!                last write wins  an earlier write has a higher timestamp
//!                tombstone        an earlier delete has a higher timestamp
//!                replicas         every replica that held it has lost it
//! ```
//!
//! Each write is in exactly one class. A cache hides writes and does not lose them: a read that misses a
//! write because of a cache counts as a stale read.

/// Counts of acknowledged writes by final outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Ledger {
    pub acknowledged: u64,
    pub kept: u64,
    pub overwritten: u64,
    pub conflicted: u64,
    pub lost: Lost,
}

/// Counts of lost writes by cause.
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
    /// Creates the counts of acknowledged writes by outcome. Every write that is not kept, conflicted or lost
    /// counts as overwritten.
    pub fn new(acknowledged: u64, kept: u64, conflicted: u64, lost: Lost) -> Ledger {
        let replaced = acknowledged.saturating_sub(kept + conflicted + lost.all());
        Ledger { acknowledged, kept, overwritten: replaced, conflicted, lost }
    }
}
