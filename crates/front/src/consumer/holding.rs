//! The writes that a worker or connector holds: its unprocessed events, and its read positions.

use super::Consumer;
use crate::journal::Journal;
use crate::message::FrontHost;
use faultline_engine::Context;
use faultline_engine::custody::{Release, Report};
use faultline_workload::holding::{Custody, Holder, Medium, Visit, visit_writes};
use faultline_workload::operation::Request;

pub(super) fn report_taken<P: FrontHost>(event: &Request, ctx: &mut Context<P>) {
    ctx.report(Report::Buffered { shard: 0, write: event.as_write(), merges: false });
}

/// Reports to the lost-write checker that `events` are processed or dropped.
pub(super) fn report_released<P: FrontHost>(events: impl IntoIterator<Item = Request>, ctx: &mut Context<P>) {
    for event in events {
        ctx.report(Report::Released {
            key: event.key,
            id: event.value,
            reading: None,
            why: Release::Consumed,
        });
    }
}

/// Reports to the lost-write checker that the consumer gave up a partition, or that its read position jumped.
pub(super) fn report_moved<P: FrontHost>(ctx: &mut Context<P>) {
    ctx.report(Report::Discarded { key: None, why: Release::Consumed });
}

impl Holder for Consumer {
    type Disk = Journal;

    fn pending(&self, _medium: Medium<Journal>, visit: Visit) {
        visit_writes(self.events(), Custody::Buffered, visit);
        self.publishers.pending(visit);
    }

    fn positions(&self, medium: Medium<Journal>) -> Vec<(u16, u64)> {
        match medium {
            Medium::Memory => {
                let tails = (0..).zip(self.tails.iter().map(|tail| tail.read));
                self.partitions().map(|(partition, next, _)| (partition, next)).chain(tails).collect()
            }
            Medium::Disk(journal) => journal.positions.iter().map(|(shard, read)| (*shard, *read)).collect(),
        }
    }
}
