//! Connects a replica's Raft to the broker's clock, network and disk, and to waiting producers and consumers.

use super::ReplicaMessage;
use super::in_sync::InSyncSet;
use super::serving::Serving;
use crate::entries::{Dropped, Entry, nothing};
use crate::message::{LogEvent, LogHost, LogMessage, LogRefusal, LogToken};
use crate::record::LogRecord;
use faultline_engine::custody::Report;
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use faultline_raft::{Host, Quorum, Raft, Record, Synced};
use std::rc::Rc;

/// A partition replica's state outside Raft: its peers, waiting clients and in-sync set.
#[derive(Clone)]
pub(super) struct ReplicaState {
    pub partition: u16,
    pub nodes: Rc<[NodeId]>,
    pub serving: Serving,
    /// The in-sync replica set, or `None` if the partition commits by majority.
    pub set: Option<InSyncSet>,
    /// The time since which the partition's preferred leader has stayed caught up with the current leader.
    pub kept_up_since: Option<SimTime>,
}

impl ReplicaState {
    pub fn host<'a, 'c, P: LogHost>(&'a mut self, ctx: &'a mut Context<'c, P>) -> OnBroker<'a, 'c, P> {
        OnBroker { duties: self, ctx }
    }

    pub fn leader(&self, raft: &Raft<Dropped>, now: SimTime) -> Option<NodeId> {
        let known = raft.leader().filter(|_| raft.hears_leader(now) || self.set.is_some());
        raft.transferee().or(known).map(|place| self.nodes[place])
    }
}

pub(super) struct OnBroker<'a, 'c, P: LogHost> {
    duties: &'a mut ReplicaState,
    ctx: &'a mut Context<'c, P>,
}

impl<P: LogHost> Host<Dropped> for OnBroker<'_, '_, P> {
    fn now(&self) -> SimTime {
        self.ctx.clock()
    }

    fn draw(&mut self) -> f64 {
        self.ctx.random().unit()
    }

    fn send(&mut self, to: usize, message: ReplicaMessage) {
        self.ctx
            .send(self.duties.nodes[to], LogMessage::Replica { partition: self.duties.partition, message });
    }

    fn send_backlog(&mut self, to: usize) -> SimDuration {
        self.ctx.send_backlog(self.duties.nodes[to])
    }

    fn write(&mut self, record: Record<Dropped>) {
        self.ctx.disk_append(LogRecord { partition: self.duties.partition, record });
    }

    fn sync(&mut self, synced: Synced) {
        self.ctx.disk_sync(LogToken { partition: self.duties.partition, synced });
    }

    fn elected(&mut self, raft: &Raft<Dropped>) -> Entry {
        self.duties.kept_up_since = None;
        self.duties.serving = Serving::of(raft.entries());
        self.ctx.report(Report::Leads {
            shard: self.duties.partition,
            epoch: raft.term().into(),
            is_restore: false,
        });
        self.ctx.output(LogEvent::Leads {
            node: self.ctx.id(),
            partition: self.duties.partition,
            term: raft.term(),
        });
        self.duties.serving.next_entry(raft, nothing(), self.ctx.monotonic())
    }

    fn deposed(&mut self, raft: &Raft<Dropped>) {
        let refusal = LogRefusal::NotLeader { hint: self.duties.leader(raft, self.now()) };
        self.ctx.report(Report::Resigns { shard: self.duties.partition });
        std::mem::take(&mut self.duties.serving).refuse_all(refusal, self.ctx);
    }

    fn stored(&mut self, raft: &Raft<Dropped>) {
        self.duties.serving.answer_synced(raft, self.ctx);
    }

    fn committed(&mut self, raft: &Raft<Dropped>) {
        self.duties.serving.answer_committed(raft, self.ctx);
        self.duties.serving.report_consumed(self.duties.partition, raft, self.ctx);
    }

    fn quorum(&self) -> Quorum {
        self.duties.set.as_ref().map_or(Quorum::Majority, InSyncSet::quorum)
    }
}
