//! Throttles the audits that look for lost writes, and for writes that a copy lacks.
//!
//! Such an audit goes through all rows, or through a whole backlog. In a large design that takes far longer than the events of a
//! bucket. So a large audit of a ring or of copies is put off until as many events have passed as it had rows. It is never put off
//! when a node has come or gone, which is when a ring loses writes, nor after it has found more, nor at the end of the run.
//! A ring's loss at another moment is told late, and is not counted if its row is written again before the next audit.
//!
//! Rows that are [written behind](super::behind) are audited in every bucket: they are lost at any time, and the next write hides it.
//! A long run has long buckets, so they are also audited ten times in the second after a fault has begun, a node has come or gone,
//! or one has told of a change such as a promotion.

use crate::run::ClusterRun;
use faultline_engine::random::mix;
use faultline_engine::{NodeId, SimDuration, SimTime};

/// An audit of so many rows is made in every bucket.
const ROWS_FREE: usize = 10_000;
/// There is an audit in one of so many buckets, however large it is.
const BUCKETS_APART_MAX: usize = 10;
/// Within a bucket, rows that are written behind are audited so often, and for so long after a change.
const BEHIND_EVERY: SimDuration = SimDuration::from_ms(100);
const BEHIND_FOR: SimDuration = SimDuration::from_ms(1_000);

/// What the next audit waits for.
#[derive(Clone, Copy)]
pub(crate) struct Pace {
    end: SimTime,
    /// It is due at this count of events or at this bucket, whichever comes first.
    events: u64,
    bucket: usize,
    /// A fingerprint of how the nodes stood at the last one.
    standings: u64,
    audits: u32,
    /// When rows that are written behind were last audited or passed over, and how the nodes stood then.
    behind_at: SimTime,
    behind_standings: u64,
}

impl Pace {
    pub fn until(end: SimTime) -> Pace {
        Pace {
            end,
            events: 0,
            bucket: 0,
            standings: 0,
            audits: 0,
            behind_at: SimTime::ZERO,
            behind_standings: 0,
        }
    }
}

impl ClusterRun {
    /// Says that the run ends before its scenario does.
    pub fn end_at(&mut self, end: SimTime) {
        self.pace.end = self.pace.end.min(end);
    }

    /// In how many buckets rings or copies were audited.
    pub fn audits(&self) -> u32 {
        self.pace.audits
    }

    /// Where the run stops next: at the end of its bucket, or before that for rows that are written behind.
    pub(crate) fn next_stop(&self, bucket_ends: SimTime) -> SimTime {
        if self.recorder().has_behind() {
            bucket_ends.min(self.pace.behind_at + BEHIND_EVERY)
        } else {
            bucket_ends
        }
    }

    /// Whether rows may have lost writes by now.
    fn has_rows_to_audit(&self) -> bool {
        (self.simulation.losses.is_due || self.simulation.watcher.has_skipped)
            && self.simulation.watcher.blueprint.service.is_none()
    }

    /// Audits rows that are written behind, at the end of a bucket or soon after a change.
    pub(crate) fn audit_behind_at(&mut self, stop: SimTime, is_end_of_bucket: bool) {
        self.pace.behind_at = stop;
        if !self.recorder().has_behind() || !self.has_rows_to_audit() {
            return;
        }
        let standings = self.standings();
        if std::mem::replace(&mut self.pace.behind_standings, standings) != standings {
            self.simulation.watcher.changed_at = stop;
        }
        if is_end_of_bucket || stop.since(self.simulation.watcher.changed_at) <= BEHIND_FOR {
            self.audit_behind();
        }
    }

    /// Audits stores and copies at the end of a bucket, unless that can be put off.
    pub(crate) fn audit_writes(&mut self) {
        self.audit_behind_at(self.simulation.world.now(), true);
        let has_rows = self.has_rows_to_audit();
        if !has_rows && self.recorder().copies.is_none() {
            return;
        }
        let (pace, standings) = (self.pace, self.standings());
        let (events, bucket) = (self.simulation.world.events(), self.buckets().len());
        let is_last = self.simulation.world.now() + self.bucket > pace.end;
        if events < pace.events && bucket < pace.bucket && standings == pace.standings && !is_last {
            return;
        }
        let (before, mut rows) = (self.writes_gone(), 0);
        if has_rows {
            self.audit_ring();
            rows += self.recorder().acknowledged().key_count();
        }
        rows += self.audit_copies();
        let wait = if self.writes_gone() == before { rows.saturating_sub(ROWS_FREE) as u64 } else { 0 };
        let audits = pace.audits + u32::from(rows > 0);
        self.pace =
            Pace { events: events + wait, bucket: bucket + BUCKETS_APART_MAX, standings, audits, ..pace };
    }

    fn writes_gone(&self) -> u64 {
        let copies = self.recorder().copies.iter().flat_map(|ledger| &ledger.copies);
        self.simulation.losses.found() + copies.map(|copy| copy.missing).sum::<u64>()
    }

    fn standings(&self) -> u64 {
        let standing = |node: NodeId| {
            self.simulation.world.body(node).restarted_at().unwrap_or_default().0 << 1
                | u64::from(self.view().could_answer(node))
        };
        self.simulation.world.node_ids().fold(0, |all, node| mix(all ^ standing(node)))
    }
}
