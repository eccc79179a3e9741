//! Queries about the fate of a run's writes, answered by its write ledger.

use super::{Bypass, ClusterRun};
use crate::building::ledger_plan::bypasses;
use crate::measuring::copies::{CopyNow, copies};
use crate::measuring::log_backlog;
use crate::measuring::writes::by_rule;
use faultline_check::ledger::Ledger;
use faultline_engine::NodeId;
use faultline_ledger::loss::{Loss, LossCause};
use faultline_ledger::{Balance, WriteLedger};
use faultline_node::describe::pending_redeliveries;
use faultline_scenario::design::Content;
use faultline_scenario::schema::WorkloadSection;
use faultline_workload::operation::{DERIVED, KeyId, Number, OperationId};

impl ClusterRun {
    pub(super) fn write_ledger(&self) -> Option<&WriteLedger> {
        self.simulation.ledger().map(|(ledger, _)| ledger)
    }

    /// Returns the number of acknowledged writes that are lost. The number never decreases.
    pub fn lost_acknowledged_writes(&self) -> u64 {
        self.recorder().counts.lost_writes
    }

    /// Returns the time, node and cause of each loss of acknowledged writes.
    pub fn losses(&self) -> &[Loss] {
        self.write_ledger().map_or(&[], WriteLedger::losses)
    }

    /// Returns why a write is lost, if it is, and was acknowledged after a capture of writes began.
    pub fn loss_of(&self, key: KeyId, write: OperationId) -> Option<LossCause> {
        self.write_ledger()?.loss_of(key, write.0)
    }

    /// Returns the number of acknowledged writes that are in transit to their store, or only in a backup.
    /// `None` if there are none, and the design has no log or queue that accepts writes.
    pub fn writes_waiting(&self) -> Option<u64> {
        let (waiting, records) = (self.write_ledger()?.waiting(), &self.blueprint().records);
        match log_backlog::writes_waiting(self.view()) {
            // No store ever gets these, so they wait until workers are done with them.
            Some(backlog) if !records.is_any_judged() => Some(backlog),
            backlog => (waiting > 0 || backlog.is_some()).then_some(waiting),
        }
    }

    /// Whether a write is on its way to its store.
    pub fn is_write_waiting(&self, key: KeyId, write: OperationId) -> bool {
        self.write_ledger().is_some_and(|ledger| ledger.is_waiting(key, write.0))
    }

    /// Whether the run is so long that the record of applied writes was pruned, so that a write applied twice
    /// may go undetected.
    pub fn has_dropped_effects(&self) -> bool {
        self.recorder().transactions.as_ref().is_some_and(|ledger| ledger.has_dropped_effects())
            || self.write_ledger().is_some_and(WriteLedger::has_dropped_effects)
    }

    /// Returns the number of messages that a queue will redeliver, although they already took effect at a
    /// provider without idempotency keys.
    pub fn pending_redeliveries(&self) -> usize {
        let (design, world) = (&self.blueprint().design, self.world());
        let Some(ledger) = self.write_ledger() else { return 0 };
        let lacks_keys = |part: &usize| match &design.parts[*part].content {
            Content::ThirdParty(provider) => !provider.idempotency_keys,
            _ => false,
        };
        let would_repeat = |queue: NodeId, write: u64| {
            let mut providers = design.downstream_of(self.part_of(queue)).into_iter().filter(lacks_keys);
            providers.any(|provider| ledger.has_applied(provider, write & !DERIVED))
        };
        let of_queue = |node: NodeId| {
            pending_redeliveries(world, node).into_iter().filter(|write| would_repeat(node, *write)).count()
        };
        world.node_ids().map(of_queue).sum()
    }

    /// Returns the number of reads whose value workers derived from another write. No write in the history
    /// explains these reads.
    pub fn derived_reads(&self) -> u64 {
        self.simulation.watcher.derived_reads
    }

    /// Counts the acknowledged writes by their fate, such as kept, overwritten or lost. Scans all rows.
    /// `None` with a view-counting service, which has its own checker.
    pub fn balance(&self) -> Option<Balance> {
        self.write_ledger().map(|ledger| ledger.balance(self.world().now()))
    }

    /// Returns the [`balance`](Self::balance) of writes, with lost writes grouped by cause.
    pub fn ledger(&self) -> Option<Ledger> {
        let Balance { acknowledged, kept, overwritten, conflicted, waiting, expired, .. } = self.balance()?;
        let lost = by_rule(self.write_ledger()?, self.blueprint());
        Some(Ledger { acknowledged, kept, overwritten, conflicted, waiting, expired, lost })
    }

    /// Returns the number of writes that the ledger currently tracks individually.
    pub fn writes_remembered(&self) -> usize {
        self.write_ledger().map_or(0, WriteLedger::remembered)
    }

    /// Returns the current state of every derived copy.
    pub fn copies(&self) -> Vec<CopyNow> {
        self.simulation
            .watcher
            .writes
            .as_ref()
            .map_or_else(Vec::new, |writes| copies(writes, self.world().now()))
    }

    /// Returns the derived copies that some writes of this workload never reach, because no wire leads there.
    pub fn bypasses(&self, workload: &WorkloadSection) -> Vec<Bypass> {
        self.write_ledger()
            .map_or_else(Vec::new, |ledger| bypasses(&self.blueprint().design, workload, ledger.plan()))
    }

    /// Returns the number of write conflicts, in which two primaries wrote the same row without seeing each
    /// other's write.
    pub fn conflicts(&self) -> u64 {
        self.write_ledger().map_or(0, WriteLedger::conflicts)
    }

    /// Returns the number of rows on which another store or a search index differs from the source of truth,
    /// excluding rows with a write in progress. `None` if no other part stores the same rows.
    pub fn diverged_rows(&self) -> Option<u64> {
        self.simulation.ledger().and_then(|(ledger, seen)| ledger.diverged_rows(seen))
    }

    /// Returns a function that reads a row's value in its source of truth, or the value of a pending write
    /// that will replace it.
    pub(super) fn row_values(&self) -> impl Fn(KeyId) -> Option<Number> + '_ {
        let value = self.simulation.ledger().map(|(ledger, seen)| ledger.values(seen));
        move |key| value.as_ref()?(key)
    }
}
