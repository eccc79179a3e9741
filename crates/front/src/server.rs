//! The interface of a node that answers calls and calls no other part, such as a queue, a search index or a provider.
//!
//! The host passes everything to such a node through [`Server`]. So a new one needs no change to the host's dispatch.

use crate::feed::FeedMessage;
use crate::journal::Journal;
use crate::message::{FrontHost, FrontMessage, FrontTimer};
use faultline_describe::Describe;
use faultline_engine::{Context, NodeId, SimDuration, Stream};
use faultline_workload::holding::Holder;
use faultline_workload::operation::Request;

/// A borrowed incoming message, used to choose how much CPU time it costs.
#[derive(Clone, Copy)]
pub enum Incoming<'m> {
    Request(&'m Request),
    Front(&'m FrontMessage),
    Other,
}

pub trait Server<P: FrontHost>: Describe {
    /// Starts the process from the journal on its disk.
    fn start(&mut self, _journal: &Journal, _ctx: &mut Context<P>) {}

    /// Returns the CPU time that a message takes before it is handled.
    fn core_time(&self, _message: Incoming, _stream: &mut Stream) -> SimDuration {
        SimDuration::ZERO
    }

    fn request(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>);

    fn front_message(&mut self, _from: NodeId, _message: FrontMessage, _ctx: &mut Context<P>) {}

    fn feed_message(&mut self, _from: NodeId, _message: FeedMessage, _ctx: &mut Context<P>) {}

    fn timer(&mut self, _timer: FrontTimer, _ctx: &mut Context<P>) {}

    /// Called when the oldest journal record that awaits a sync is on disk.
    fn journalled(&mut self, _ctx: &mut Context<P>) {}

    /// Called when the process at `peer` has died.
    fn reset(&mut self, _peer: NodeId, _ctx: &mut Context<P>) {}

    /// Returns the interface for listing the user writes that this node holds, or `None` if it keeps none.
    fn holder(&self) -> Option<&dyn Holder<Disk = Journal>> {
        None
    }
}
