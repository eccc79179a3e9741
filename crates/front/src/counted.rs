//! Publishing to a log or a queue whose events workers add up.
//!
//! Such an event needs a time, which decides its window. Users give their own events one. Any other gets it from the process that
//! publishes it, which also reports it and its fate, so that the sums can be checked.

use crate::message::{FrontEvent, FrontHost};
use faultline_engine::{Context, NodeId, SimTime};
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::operation::{Outcome, Request};

/// A log or a queue that such workers read, as one of its publishers knows it.
#[derive(Clone, Copy, Debug)]
pub struct CountedChannel {
    /// Its first node.
    pub node: NodeId,
    /// The kinds of data whose writes are events from the users on.
    pub of_users: Carried,
    /// The events of a key with more than `hot_share` of all are spread over this many partitions.
    pub sub_counts: u32,
    pub hot_share: f64,
}

impl CountedChannel {
    /// Whether a user has made the event, and has reported it.
    pub(crate) fn is_of_user(&self, event: &Request, data: &Kinds) -> bool {
        event.after != 0 && self.of_users.has(data.of(event.key))
    }
}

/// Gives an event its time, and reports it.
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

/// Reports what has become of an event that was offered.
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
