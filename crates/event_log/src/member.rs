//! A consumer's membership of its [group](super::group), maintained by heartbeats that list the partitions it
//! owns.

use super::group::Assignment;
use super::message::{LogEvent, LogHost, LogMessage};
use super::settings::Log;
use faultline_engine::{Context, NodeId, SimTime};
use std::rc::Rc;

/// Number of unanswered heartbeats after which a group member tries the next broker.
const UNANSWERED_MAX: u32 = 2;

/// A consumer's state as a member of its consumer group.
#[derive(Clone, Default)]
pub struct Member {
    /// Index of the broker that is believed to be the group's coordinator.
    coordinator: usize,
    epoch: u64,
    unanswered: u32,
    is_evicted: bool,
}

/// Whether a member still belongs to its group.
pub enum MemberStatus {
    Belongs,
    /// The member was evicted but is still processing its last fetch, so others may process the same events.
    Evicted,
    /// The evicted consumer has finished processing its last fetch. It has lost its partitions, and rejoins
    /// the group.
    Returns,
}

impl Member {
    /// Returns the member's status, first leaving the group if one fetch has been processed for longer than
    /// `max.poll.interval.ms`.
    pub fn belonging<P: LogHost>(
        &mut self,
        log: &Log,
        works_since: Option<SimTime>,
        ctx: &mut Context<P>,
    ) -> MemberStatus {
        let Some(since) = works_since else {
            return if std::mem::take(&mut self.is_evicted) {
                MemberStatus::Returns
            } else {
                MemberStatus::Belongs
            };
        };
        if !self.is_evicted && log.poll_interval.is_some_and(|longest| ctx.monotonic().since(since) > longest)
        {
            self.is_evicted = true;
            ctx.send(self.coordinator(log), LogMessage::MemberLeaves);
            ctx.output(LogEvent::Evicted { node: ctx.id() });
        }
        if self.is_evicted { MemberStatus::Evicted } else { MemberStatus::Belongs }
    }

    /// Returns whether the member was evicted from its group. An evicted member neither fetches nor commits
    /// offsets.
    pub fn is_evicted(&self) -> bool {
        self.is_evicted
    }

    /// Returns the broker that is believed to be the group's coordinator.
    pub fn coordinator(&self, log: &Log) -> NodeId {
        log.brokers[self.coordinator]
    }

    /// Sends the coordinator a heartbeat with the member's partitions, and whether it wants to leave.
    pub fn say_alive<P: LogHost>(
        &mut self,
        log: &Log,
        owned: Rc<[Assignment]>,
        leaves: bool,
        ctx: &mut Context<P>,
    ) {
        if self.unanswered >= UNANSWERED_MAX {
            self.unanswered = 0;
            self.coordinator = (self.coordinator + 1) % log.brokers.len();
        }
        self.unanswered += 1;
        ctx.send(self.coordinator(log), LogMessage::MemberAlive { epoch: self.epoch, owned, leaves });
    }

    /// Follows a redirect to another coordinator. Returns true if the hint names a new broker to ask at once.
    pub fn is_sent_on(&mut self, log: &Log, hint: Option<NodeId>) -> bool {
        let hinted = log.brokers.iter().position(|broker| Some(*broker) == hint);
        let Some(place) = hinted.filter(|place| *place != self.coordinator) else { return false };
        self.coordinator = place;
        self.unanswered = 0;
        true
    }

    /// Handles a broker's refused or reset connection. If that was the coordinator, the next heartbeat goes
    /// to another broker.
    pub fn on_disconnected(&mut self, log: &Log, broker: NodeId) {
        if self.coordinator(log) == broker {
            self.unanswered = UNANSWERED_MAX;
        }
    }

    /// Records that the coordinator has answered a heartbeat.
    pub fn is_answered(&mut self) {
        self.unanswered = 0;
    }

    /// Records the epoch of an assignment. Returns false if the assignment is stale or the member is evicted.
    pub fn learns(&mut self, epoch: u64) -> bool {
        let is_newer = epoch >= self.epoch && !self.is_evicted;
        self.epoch = self.epoch.max(epoch);
        is_newer
    }
}
