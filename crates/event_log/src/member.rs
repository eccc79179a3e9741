//! A consumer as a member of its [group](super::group): it says again and again that it is there, and what it has.

use super::group::Assignment;
use super::message::{LogEvent, LogHost, LogMessage};
use super::settings::Log;
use faultline_engine::{Context, NodeId, SimTime};
use std::rc::Rc;

/// Heartbeats without an answer, after which another broker is asked.
const UNANSWERED_MAX: u32 = 2;

/// What a member knows of its group.
#[derive(Clone, Default)]
pub struct Member {
    /// Who coordinates, as far as it knows: a place among the brokers.
    coordinator: usize,
    epoch: u64,
    unanswered: u32,
    is_evicted: bool,
}

/// Whether a member still belongs to its group.
pub enum Belonging {
    Belongs,
    /// It has left, and still works on what it had fetched: others may do the same events meanwhile.
    Evicted,
    /// That work is over. It has lost its partitions, and joins anew.
    Returns,
}

impl Member {
    /// Leaves the group if it has worked on one fetch for longer than `max.poll.interval.ms`.
    pub fn belonging<P: LogHost>(
        &mut self,
        log: &Log,
        works_since: Option<SimTime>,
        ctx: &mut Context<P>,
    ) -> Belonging {
        let Some(since) = works_since else {
            return if std::mem::take(&mut self.is_evicted) {
                Belonging::Returns
            } else {
                Belonging::Belongs
            };
        };
        if !self.is_evicted && log.poll_interval.is_some_and(|longest| ctx.monotonic().since(since) > longest)
        {
            self.is_evicted = true;
            ctx.send(self.coordinator(log), LogMessage::MemberLeaves);
            ctx.output(LogEvent::Evicted { node: ctx.id() });
        }
        if self.is_evicted { Belonging::Evicted } else { Belonging::Belongs }
    }

    /// An evicted member fetches nothing, and the log takes no offset of it.
    pub fn is_evicted(&self) -> bool {
        self.is_evicted
    }

    /// Who coordinates, as far as it knows.
    pub fn coordinator(&self, log: &Log) -> NodeId {
        log.brokers[self.coordinator]
    }

    /// It is there, has this, and wants to leave, or not.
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

    /// Another broker coordinates. Whether it is one that can be asked at once.
    pub fn is_sent_on(&mut self, log: &Log, hint: Option<NodeId>) -> bool {
        let hinted = log.brokers.iter().position(|broker| Some(*broker) == hint);
        let Some(place) = hinted.filter(|place| *place != self.coordinator) else { return false };
        self.coordinator = place;
        self.unanswered = 0;
        true
    }

    /// A broker has refused or reset the connection. If it was the coordinator, the next heartbeat goes to another one.
    pub fn on_disconnected(&mut self, log: &Log, broker: NodeId) {
        if self.coordinator(log) == broker {
            self.unanswered = UNANSWERED_MAX;
        }
    }

    /// The coordinator has answered.
    pub fn is_answered(&mut self) {
        self.unanswered = 0;
    }

    /// Whether an answer is not older than what it knows; then that is what it knows.
    pub fn learns(&mut self, epoch: u64) -> bool {
        let is_newer = epoch >= self.epoch && !self.is_evicted;
        self.epoch = self.epoch.max(epoch);
        is_newer
    }
}
