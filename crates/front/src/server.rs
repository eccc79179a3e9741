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

/// The kinds of message whose core time can differ.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub enum Incoming<'m> {
    Request(&'m Request),
    Front(&'m FrontMessage),
    Other,
}

pub trait Server<P: FrontHost>: Describe {
    /// The process starts, with what its disk has kept.
    fn start(&mut self, _journal: &Journal, _ctx: &mut Context<P>) {}

    /// The core time that a message takes before it is handled.
    fn core_time(&self, _message: Incoming, _stream: &mut Stream) -> SimDuration {
        SimDuration::ZERO
    }

    fn request(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>);

    fn front_message(&mut self, _from: NodeId, _message: FrontMessage, _ctx: &mut Context<P>) {}

    fn feed_message(&mut self, _from: NodeId, _message: FeedMessage, _ctx: &mut Context<P>) {}

    fn timer(&mut self, _timer: FrontTimer, _ctx: &mut Context<P>) {}

    /// The oldest record that it has appended to its journal is on disk.
    fn journalled(&mut self, _ctx: &mut Context<P>) {}

    /// The process at `peer` is gone.
    fn reset(&mut self, _peer: NodeId, _ctx: &mut Context<P>) {}

    /// What it holds of users' writes, if it keeps any.
    fn holder(&self) -> Option<&dyn Holder<Disk = Journal>> {
        None
    }
}
