//! Publishing to a log or queue whose events are aggregated by workers.
//!
//! Such an event needs a timestamp, which decides its window. Users timestamp their own events. Any other
//! event is timestamped by the publishing process, which also reports the event and its outcome so that the
//! sums can be checked.

use crate::message::{FrontEvent, FrontHost};
use faultline_engine::{Context, NodeId, SimTime};
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::operation::{Outcome, Request};

/// A publisher's view of a log or queue that aggregating workers read.
#[derive(Clone, Copy, Debug)]
pub struct CountedChannel {
    /// The first node of the log or queue, which identifies it.
    pub node: NodeId,
    /// The kinds of data whose writes users themselves timestamp as events for aggregation.
    pub of_users: Carried,
    /// Number of partitions over which a hot key's events are spread. A key is hot if it has more than
    /// `hot_share` of all events.
    pub sub_counts: u32,
    pub hot_share: f64,
}

impl CountedChannel {
    /// Returns whether a user created the event, and so has already reported it to the checker of aggregated
    /// counts.
    pub(crate) fn is_of_user(&self, event: &Request, data: &Kinds) -> bool {
        event.after != 0 && self.of_users.has(data.of(event.key))
    }
}

/// Timestamps an event for aggregation, and reports it to the checker.
pub(crate) fn offer<P: FrontHost>(channel: NodeId, event: &mut Request, ctx: &mut Context<P>) {
    event.after = ctx.monotonic().0.max(1);
    if !event.is_malformed() {
        ctx.output(FrontEvent::Offered {
            channel,
            id: event.value,
            key: event.key,
            at: SimTime(event.after),
        });
    }
}

/// Reports the outcome of publishing an event that was timestamped for aggregation.
pub(crate) fn conclude<P: FrontHost>(
    channel: NodeId,
    event: &Request,
    outcome: Outcome,
    ctx: &mut Context<P>,
) {
    if !event.is_malformed() {
        ctx.output(FrontEvent::Published {
            channel,
            id: event.value,
            key: event.key,
            at: SimTime(event.after),
            outcome,
        });
    }
}
