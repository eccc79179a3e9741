//! Tracks one cluster's transactions: outcome counts, the history for the isolation checker, and duplicate
//! effects.
//!
//! The history is checked in windows, so that memory is bounded. A cycle that spans two windows is missed.

use faultline_check::dependencies::{self, Findings, Transaction, TransactionOutcome, check_versioned};
use faultline_engine::order::places_by;
use faultline_engine::{PagedVec, SimDuration};
use faultline_workload::client_event::Completed;
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::operation::{Cause, KeyId, Number, OperationId, OperationKind, Outcome, Versioned};
use faultline_workload::transaction::{Access, TransactionEvent};
use std::collections::BTreeSet;
use std::rc::Rc;

/// Number of transactions checked together for isolation anomalies, and of applied writes checked together
/// for duplicates.
const WINDOW: usize = 65_536;

/// Transaction counters since the start of the run. Each attempt counts separately.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TransactionCounts {
    pub committed: u64,
    pub aborted: u64,
    pub unknown: u64,
    /// Number of transactions aborted by a deadlock.
    pub deadlocks: u64,
    pub serialization_failures: u64,
    pub retries: u64,
    pub lock_waits: u64,
    pub lock_wait: SimDuration,
    pub lock_wait_max: SimDuration,
    /// Number of prepared participants that asked for the commit decision or waited over a second for it, and
    /// the longest such wait.
    pub in_doubt: u64,
    pub in_doubt_max: SimDuration,
    pub compensations: u64,
    pub compensations_failed: u64,
}

/// A write that has taken effect.
#[derive(Clone, Copy)]
pub struct Effect {
    /// The write's id, which is the same in all attempts.
    pub write: OperationId,
    /// The shard and version of a database write, which a failover can roll back.
    pub position: Option<(usize, u64)>,
}

#[derive(Clone)]
pub struct TransactionChecker {
    pub counts: TransactionCounts,
    /// The lowest value that any row has held, and that row's key.
    pub lowest: Option<(Number, KeyId)>,
    has_versions: bool,
    /// The kinds of data that are counters, whose accesses are left out of the history.
    counters: (Kinds, Carried),
    /// The accesses of the transaction whose end is reported next.
    reported: Vec<dependencies::Access>,
    /// The reads and writes so far of the non-transactional request that is about to complete.
    steps: Vec<dependencies::Access>,
    history: PagedVec<Rc<Transaction>>,
    /// The isolation anomalies found in earlier batches of transactions.
    earlier: Rc<Findings>,
    /// For each key, whether it was ever deleted. A deleted row reads like one that was never written.
    was_deleted: PagedVec<bool>,
    effects: PagedVec<Effect>,
    /// Number of duplicate applications among the writes that are no longer tracked; `None` until the first
    /// is evicted.
    earlier_repeats: Option<u64>,
}

impl TransactionChecker {
    /// Creates a ledger for `keys` keys. `has_versions` is `false` for counters, whose history cannot be
    /// checked.
    pub fn new(keys: usize, has_versions: bool) -> TransactionChecker {
        TransactionChecker {
            has_versions,
            counters: Default::default(),
            counts: TransactionCounts::default(),
            lowest: None,
            reported: Vec::new(),
            steps: Vec::new(),
            history: PagedVec::default(),
            earlier: Rc::default(),
            was_deleted: PagedVec::filled(false, keys),
            effects: PagedVec::default(),
            earlier_repeats: None,
        }
    }

    pub(crate) fn set_counters(&mut self, data: Kinds, kinds: Carried) {
        self.counters = (data, kinds);
    }

    /// Records a transaction event reported by a service or a script's client.
    pub fn hear(&mut self, event: TransactionEvent) {
        match event {
            TransactionEvent::Access(access) => {
                let access = self.checkable(access);
                self.reported.extend(access);
            }
            TransactionEvent::Ended { id, outcome, is_atomic } => {
                if is_atomic {
                    self.count(outcome);
                }
                let accesses = std::mem::take(&mut self.reported);
                self.keep(Transaction { id: id.0, fate: fate(outcome), accesses });
            }
            TransactionEvent::StatementFailed { outcome } => self.count(outcome),
            TransactionEvent::Retried => self.counts.retries += 1,
            TransactionEvent::Compensated { is_done: true } => self.counts.compensations += 1,
            TransactionEvent::Compensated { is_done: false } => self.counts.compensations_failed += 1,
        }
    }

    fn count(&mut self, outcome: Outcome) {
        let counts = &mut self.counts;
        *match outcome {
            Outcome::Ok => &mut counts.committed,
            Outcome::Failed(_) => &mut counts.aborted,
            Outcome::Unknown(_) => &mut counts.unknown,
        } += 1;
        counts.deadlocks += u64::from(outcome == Outcome::Failed(Cause::Deadlock));
        counts.serialization_failures += u64::from(outcome == Outcome::Failed(Cause::SerializationFailure));
    }

    pub fn waited_for_lock(&mut self, waited: SimDuration) {
        self.counts.lock_waits += 1;
        self.counts.lock_wait = self.counts.lock_wait + waited;
        self.counts.lock_wait_max = self.counts.lock_wait_max.max(waited);
    }

    /// Records a value that a row has held, to track the lowest one.
    pub fn saw_value(&mut self, key: KeyId, number: Option<Number>) {
        self.lowest = self.lowest.into_iter().chain(number.map(|number| (number, key))).min();
    }

    /// Records one operation of a non-transactional request. After the last operation, the request is checked
    /// as a single transaction.
    pub fn step(&mut self, done: &Completed, is_last: bool) {
        let (key, is_ok) = (done.key, done.outcome.is_ok());
        let access = match done.outcome {
            Outcome::Failed(_) => None,
            _ if done.kind.is_write() => {
                let unknown = Versioned { number: Some(0), ..Versioned::of(done.id.0, 0) };
                Some(Access::Write {
                    key,
                    written: if is_ok { done.result } else { unknown },
                    overwrote: None,
                })
            }
            _ => {
                (is_ok && done.kind == OperationKind::Read).then_some(Access::Read { key, seen: done.result })
            }
        };
        let access = access.and_then(|access| self.checkable(access));
        self.steps.extend(access);
        if is_last {
            let accesses = std::mem::take(&mut self.steps);
            // One read of a committed version lies on no cycle.
            if !matches!(
                accesses[..],
                [] | [dependencies::Access::Read { version: 1.., .. }
                    | dependencies::Access::Read { write: 0, .. }]
            ) {
                self.keep(Transaction { id: done.id.0, fate: TransactionOutcome::Committed, accesses });
            }
        }
    }

    /// Discards the buffered operations, because they belong to a multi-step request or transaction that
    /// reports its own reads and writes.
    pub fn forget_steps(&mut self) {
        self.steps.clear();
    }

    fn checkable(&mut self, access: Access) -> Option<dependencies::Access> {
        match access {
            _ if !self.has_versions => None,
            Access::Read { key, .. } | Access::Write { key, .. }
                if self.counters.1.has(self.counters.0.of(key)) =>
            {
                None
            }
            Access::Read { key, seen } => {
                let is_ambiguous = seen.value == 0
                    && seen.number.is_none()
                    && self.was_deleted.get(key as usize) == Some(&true);
                (!is_ambiguous).then_some(dependencies::Access::Read {
                    key,
                    write: seen.value,
                    version: seen.version,
                })
            }
            Access::Write { key, written, overwrote } => {
                if written.number.is_none()
                    && let Some(was_deleted) = self.was_deleted.get_mut(key as usize)
                {
                    *was_deleted = true;
                }
                Some(dependencies::Access::Write {
                    key,
                    write: written.value,
                    version: written.version,
                    overwrote,
                })
            }
        }
    }

    fn keep(&mut self, transaction: Transaction) {
        if self.history.len() == WINDOW {
            self.earlier = Rc::new(self.findings());
            self.history = PagedVec::default();
        }
        self.history.push(Rc::new(transaction));
    }

    /// Returns the number of transactions recorded so far.
    pub fn recorded(&self) -> usize {
        self.earlier.transactions + self.history.len()
    }

    /// Returns the number of transactions in the current batch, which [`findings`](Self::findings) has to
    /// check.
    pub fn in_window(&self) -> usize {
        self.history.len()
    }

    /// Checks the current batch of transactions, and returns all isolation anomalies found so far.
    pub fn findings(&self) -> Findings {
        let window: Vec<Transaction> =
            self.history.iter().map(|transaction| Transaction::clone(transaction)).collect();
        let mut findings = Findings::clone(&self.earlier);
        findings.merge(check_versioned(&window));
        findings
    }

    pub fn took_effect(&mut self, effect: Effect, is_lost: &dyn Fn(usize, u64) -> bool) {
        if self.effects.len() == 2 * WINDOW {
            // The newer half stays, so that each effect is compared with a whole window before it.
            let repeats = self.repeated_effects(is_lost);
            let all = std::mem::take(&mut self.effects);
            all.iter().skip(WINDOW).for_each(|effect| self.effects.push(*effect));
            self.earlier_repeats = None;
            self.earlier_repeats = Some(repeats - self.repeated_effects(is_lost));
        }
        self.effects.push(effect);
    }

    /// Returns whether old applied writes were forgotten, in which case a late duplicate could be missed.
    pub fn has_dropped_effects(&self) -> bool {
        self.earlier_repeats.is_some()
    }

    /// Returns how many times a write took effect again after the first time. Effects lost in a failover do
    /// not count.
    pub fn repeated_effects(&self, is_lost: &dyn Fn(usize, u64) -> bool) -> u64 {
        let kept = self
            .effects
            .iter()
            .filter(|effect| effect.position.is_none_or(|(shard, version)| !is_lost(shard, version)));
        // A new Raft leader reports what it has inherited, which its predecessor may have reported too.
        let mut places = BTreeSet::new();
        let kept = kept
            .filter(|effect| effect.position.is_none_or(|position| places.insert((effect.write, position))));
        let writes: Vec<u64> = kept.map(|effect| effect.write.0).collect();
        let order = places_by(writes.len(), |place| writes[place]);
        let repeats = order.windows(2).filter(|pair| writes[pair[0] as usize] == writes[pair[1] as usize]);
        self.earlier_repeats.unwrap_or(0) + repeats.count() as u64
    }
}

fn fate(outcome: Outcome) -> TransactionOutcome {
    match outcome {
        Outcome::Ok => TransactionOutcome::Committed,
        Outcome::Failed(_) => TransactionOutcome::Aborted,
        Outcome::Unknown(_) => TransactionOutcome::Unknown,
    }
}
