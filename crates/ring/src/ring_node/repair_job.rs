//! Repair as a scheduled job: a node goes round the ring once, slowly enough to leave room for requests.
//!
//! The ring is cut into equal segments. For one segment after the other, the node compares trees with every other replica
//! (Cassandra's full repair of sub-ranges). After each comparison it waits, so that it keeps to its rate of keys. The
//! next job begins one interval after this one began, or at once if this one took longer.
//!
//! Each segment must be repaired again within the grace period. Otherwise a tombstone can be dropped before a replica has
//! got it, and the repair itself spreads the deleted row.
//!
//! Simplified: replicas are compared in pairs. A replica that does not answer is left out, and the job goes on. A node
//! that crashes forgets its job, and counts the grace period from its new start.

use super::RingNode;
use super::anti_entropy::SEGMENTS;
use crate::event::RingEvent;
use crate::message::RingHost;
use crate::timer::RingTimer;
use faultline_engine::{Context, SimDuration, SimTime};

/// How often a repair job polls an unfinished Merkle tree comparison.
const LOOK_EVERY: SimDuration = SimDuration::from_ms(10);
/// The time after which an unanswered Merkle tree comparison is abandoned.
const ANSWER_WITHIN: SimDuration = SimDuration::from_ms(5_000);

/// The progress of one node's repair job.
#[derive(Clone, Default)]
pub(super) struct RepairJob {
    /// When the current repair job began, or `None` between jobs.
    begun: Option<SimTime>,
    segment: u8,
    /// The next node to compare the segment with.
    peer: u16,
    /// Bit mask of the segments in which the current repair job skipped a replica.
    incomplete: u16,
    /// The time at which each segment was last compared with all its replicas.
    repaired: [SimTime; SEGMENTS as usize],
}

impl RepairJob {
    /// Creates the repair state of a starting node, with every segment counted as repaired at `now`.
    pub(super) fn new(now: SimTime) -> RepairJob {
        RepairJob { repaired: [now; SEGMENTS as usize], ..RepairJob::default() }
    }
}

impl RingNode {
    /// Starts the repair job's next comparison once the last one is over, or ends the job.
    pub(super) fn repair_next<P: RingHost>(
        &mut self,
        interval: SimDuration,
        per_key: SimDuration,
        ctx: &mut Context<P>,
    ) {
        let now = ctx.monotonic();
        if let Some(session) = &self.session {
            if now.since(session.begun) < ANSWER_WITHIN && self.gossip.believes_alive(self.compared_last) {
                return ctx.set_timer(LOOK_EVERY, RingTimer::AntiEntropy);
            }
            self.session = None;
            self.job.incomplete |= 1 << self.job.segment;
        }
        let begun = *self.job.begun.get_or_insert(now);
        while self.job.segment < SEGMENTS {
            if let Some(keys) = self.compare_with_next_replica(ctx) {
                return ctx.set_timer(SimDuration(per_key.0 * keys), RingTimer::AntiEntropy);
            }
            if self.job.incomplete >> self.job.segment & 1 == 0 {
                self.job.repaired[usize::from(self.job.segment)] = now;
            }
            (self.job.segment, self.job.peer) = (self.job.segment + 1, 0);
        }
        if self.view.is_member(self.index) {
            ctx.output(RingEvent::RepairEnded { node: ctx.id(), is_complete: self.job.incomplete == 0 });
        }
        (self.job.begun, self.job.segment, self.job.incomplete) = (None, 0, 0);
        ctx.set_timer_at((begun + interval).max(now), RingTimer::AntiEntropy);
    }

    /// Starts comparing the current segment with its next replica. Returns the number of keys compared, or
    /// `None` if no replica is left.
    fn compare_with_next_replica<P: RingHost>(&mut self, ctx: &mut Context<P>) -> Option<u64> {
        let segment = self.job.segment;
        for peer in self.job.peer..self.settings.nodes.len() as u16 {
            let keys = if peer == self.index { 0 } else { self.keys_shared(peer, Some(segment)) };
            if keys == 0 {
                continue;
            }
            if ctx.monotonic().since(self.job.repaired[usize::from(segment)]) > self.settings.gc_grace {
                ctx.output(RingEvent::RepairOverdue { node: ctx.id() });
            }
            if self.gossip.believes_alive(peer) {
                self.job.peer = peer + 1;
                self.begin_session(peer, Some(segment), ctx);
                return Some(keys);
            }
            self.job.incomplete |= 1 << segment;
        }
        None
    }
}
