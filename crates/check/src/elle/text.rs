//! The verdict as text, with each cycle drawn.
//!
//! ```text
//! write skew (G2-item), in at least 2 transactions
//!   ┌─▶ T1 (line 1): read :x = [], append 1 to :y
//!   │    │ rw :x: T1 did not see the write of T2
//!   │    ▼
//!   │   T2 (line 2): read :y = [], append 1 to :x
//!   │    │ rw :y: T2 did not see the write of T1
//!   └────┘
//! ```

use super::{Finding, IsolationCheck, Participant, Step};
use crate::dependencies::{AnomalyKind, Dependency};
use crate::linearizability::HistoryVerdict;
use std::fmt::{self, Display, Formatter};

/// Maximum number of transactions per example in the text output. The JSON output lists all of them.
const DRAWN_MAX: usize = 20;

impl Display for IsolationCheck {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let level = self.isolation.name();
        match self.verdict {
            HistoryVerdict::Ok => write!(f, "{level} holds")?,
            HistoryVerdict::Violated => write!(f, "not {level}")?,
            HistoryVerdict::Unknown => write!(f, "unknown whether {level}")?,
        }
        let (transactions, keys) = (counted(self.operations, "transaction"), counted(self.keys, "key"));
        writeln!(f, ": {transactions} on {keys} ({}, {})", self.model, self.format)?;
        if let Some(reason) = self.nothing_observed {
            writeln!(f, "{reason}")?;
        }
        for finding in &self.findings {
            write!(f, "\n{finding}")?;
        }
        if !self.not.is_empty() {
            let names: Vec<_> = self.not.iter().map(|level| level.name()).collect();
            writeln!(f, "\nThe weakest levels that this history violates: {}.", names.join(", "))?;
        }
        // The same anomaly under a second name would read like a contradiction.
        let is_other =
            |allowed: &&Finding| self.findings.iter().all(|found| found.pattern != allowed.pattern);
        for finding in self.allowed.iter().filter(is_other) {
            writeln!(f, "Found, but allowed at {level}: {} ({}).", finding.pattern, finding.name)?;
        }
        self.notes.iter().try_for_each(|note| writeln!(f, "{note}"))
    }
}

impl Display for Finding {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        writeln!(f, "{} ({}), in at least {}", self.pattern, self.name, counted(self.count, "transaction"))?;
        let more = self.transactions.len().saturating_sub(DRAWN_MAX) as u64;
        let more =
            (more > 0).then(|| format!("… and {} more, which --json lists", counted(more, "transaction")));
        if let Some(key) = &self.key {
            writeln!(f, "  On key {key}, {}.", explanation(self.kind))?;
            self.transactions.iter().take(DRAWN_MAX).try_for_each(|one| writeln!(f, "  {one}"))?;
            return more.map_or(Ok(()), |more| writeln!(f, "  {more}"));
        }
        for (index, (transaction, step)) in
            self.transactions.iter().zip(&self.cycle).take(DRAWN_MAX).enumerate()
        {
            let before = if index == 0 { "┌─▶" } else { "│    ▼\n  │  " };
            writeln!(f, "  {before} {transaction}\n  │    │ {step}")?;
        }
        if let Some(more) = more {
            writeln!(f, "  │    {more}")?;
        }
        writeln!(f, "  └────┘")
    }
}

impl Display for Participant {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let outcome = match self.outcome {
            "fail" => ", aborted",
            "info" => ", outcome unknown",
            _ => "",
        };
        write!(f, "T{} (line {}{outcome}): {}", self.id, self.line, self.operation)
    }
}

impl Display for Step {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Step { from, to, name, .. } = self;
        let key = self.key.as_deref().unwrap_or_default();
        match self.dependency {
            Dependency::WriteWrite => write!(f, "{name} {key}: T{to} wrote after T{from}"),
            Dependency::WriteRead => write!(f, "{name} {key}: T{to} read the write of T{from}"),
            Dependency::ReadWrite => write!(f, "{name} {key}: T{from} did not see the write of T{to}"),
            Dependency::Process => write!(f, "{name}: one process ran T{from} and then T{to}"),
            Dependency::RealTime => write!(f, "{name}: T{from} ended before T{to} began"),
        }
    }
}

fn explanation(kind: AnomalyKind) -> &'static str {
    match kind {
        AnomalyKind::Cycle(..) => "transactions depend on each other",
        AnomalyKind::GarbageRead => "a transaction read a value that nobody wrote",
        AnomalyKind::DuplicateElements => "a transaction read an element twice that was appended once",
        AnomalyKind::CyclicVersions => {
            "each transaction overwrote the value of the next, and the last that of the first"
        }
        AnomalyKind::G1a => "the second transaction read a write of the first, which aborted",
        AnomalyKind::G1b => "the second transaction read a write that was not the last write of the first",
        AnomalyKind::DirtyUpdate => "the second transaction built on a write of the first, which aborted",
        AnomalyKind::IncompatibleOrder => "two reads disagree: neither is the beginning of the other",
        AnomalyKind::FutureRead => "a transaction read a value before it wrote that value itself",
        AnomalyKind::Internal => "a read contradicts what the same transaction read or wrote before",
        AnomalyKind::LostUpdate => "two transactions read the same value, and both wrote",
    }
}

fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
