//! When it is looked for writes that are lost, or missing in a copy.
//!
//! Such an audit goes through all rows, or through a whole backlog. In a large design that takes far longer than the events of a
//! bucket. So a large audit that has found nothing new is put off until as many events have passed as it had rows. It is never put
//! off when a node has come, gone or become a primary, which is when writes get lost, nor at the end of the run.

use super::run::ClusterRun;
use faultline_engine::random::mix;
use faultline_engine::{NodeId, SimTime};

/// An audit of so many rows is made in every bucket.
const ROWS_FREE: usize = 10_000;
/// There is an audit in one of so many buckets, however large it is.
const BUCKETS_MAX: usize = 10;

/// What the next audit waits for.
#[derive(Clone, Copy)]
pub(super) struct Pace {
    end: SimTime,
    events: u64,
    bucket: usize,
    /// A fingerprint of how the nodes stood at the last one.
    standings: u64,
    audits: u32,
}

impl Pace {
    pub fn until(end: SimTime) -> Pace {
        Pace { end, events: 0, bucket: 0, standings: 0, audits: 0 }
    }
}

impl ClusterRun {
    /// Says that the run ends before its scenario does.
    pub fn end_at(&mut self, end: SimTime) {
        self.pace.end = self.pace.end.min(end);
    }

    /// In how many buckets it was looked for lost or missing writes.
    pub fn audits(&self) -> u32 {
        self.pace.audits
    }

    /// Audits stores and copies at the end of a bucket, unless that can be put off.
    pub(super) fn audit_writes(&mut self) {
        self.losses.is_due |= self.watcher.has_skipped;
        let has_rows = self.losses.is_due && self.watcher.blueprint.service.is_none();
        if !has_rows && self.recorder().copies.is_none() {
            return;
        }
        let (pace, standings) = (self.pace, self.standings());
        let (events, bucket) = (self.world.events(), self.buckets().len());
        let is_last = self.world.now() + self.bucket > pace.end;
        if events < pace.events && bucket < pace.bucket && standings == pace.standings && !is_last {
            return self.audit_missing();
        }
        let (before, mut rows) = (self.writes_gone(), 0);
        if has_rows {
            if self.recorder().has_behind() {
                self.audit_behind();
            }
            self.audit_ring();
            rows += self.recorder().acknowledged().key_count();
        }
        rows += self.audit_copies();
        let wait = if self.writes_gone() == before { rows.saturating_sub(ROWS_FREE) as u64 } else { 0 };
        let audits = pace.audits + u32::from(rows > 0);
        self.pace = Pace { events: events + wait, bucket: bucket + BUCKETS_MAX, standings, audits, ..pace };
    }

    fn writes_gone(&self) -> u64 {
        let copies = self.recorder().copies.iter().flat_map(|ledger| &ledger.copies);
        self.losses.found() + copies.map(|copy| copy.missing).sum::<u64>()
    }

    fn standings(&self) -> u64 {
        let standing = |node: NodeId| {
            let (body, process) = (self.world.body(node), self.world.process(node));
            let leads = match process.as_mysql() {
                Some(server) => server.is_primary() && !server.is_recovering() && !server.is_restoring(),
                None => process.as_memory_store().is_some_and(|store| store.primary_since().is_some()),
            };
            body.restarted_at().unwrap_or_default().0 << 2
                | u64::from(self.could_answer(node)) << 1
                | u64::from(leads)
        };
        self.world.node_ids().fold(0, |all, node| mix(all ^ standing(node)))
    }
}
