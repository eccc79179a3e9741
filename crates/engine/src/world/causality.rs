//! Lets an observer find which handler caused each event. Recording does not affect the run.
//!
//! Events are numbered in the order in which they are scheduled. An observer that notes the next free number
//! before each handler can therefore tell, of any later event, which handler scheduled it.

use super::World;
use crate::event::Event;
use crate::kernel::Kernel;
use crate::machine::Job;
use crate::node::NodeId;
use crate::process::Process;
use crate::slab::Slot;
use crate::time::{SimDuration, SimTime};

/// The type of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trigger {
    Arrival,
    /// A job ends on a core. Its handler is recorded as a [`FinishedJob`].
    Job,
    Timer,
    Disk,
    /// A node learns that a connection has broken.
    Disconnection,
    Other,
}

/// A message or submitted work whose handler has been called.
#[derive(Clone, Copy, Debug)]
pub struct FinishedJob {
    pub node: NodeId,
    /// The message's sender, or `None` for work that the process submitted.
    pub from: Option<NodeId>,
    /// When the job joined the queue for a core, when it got one, and when its handler ran.
    pub queued: SimTime,
    pub began: SimTime,
    pub ended: SimTime,
    /// The number of the first event that the handler could schedule.
    pub first_event: u64,
}

impl<P: Process> Kernel<P> {
    #[cold]
    pub(super) fn record_job(
        &mut self,
        node: NodeId,
        job: &Job<Slot, P::Token>,
        waited: SimDuration,
        began: SimTime,
    ) {
        let from = if let Job::Message { from, .. } = job { Some(*from) } else { None };
        let (queued, first_event) = (SimTime(began.0 - waited.0), self.queue.numbers().1);
        self.jobs.get_or_insert_default().push(FinishedJob {
            node,
            from,
            queued,
            began,
            ended: self.now,
            first_event,
        });
    }
}

impl<P: Process> World<P> {
    /// Turns the recording of finished jobs on or off.
    pub fn record_jobs(&mut self, is_on: bool) {
        self.kernel.jobs = is_on.then(Vec::new);
    }

    /// Removes and returns the jobs that have finished since the last call.
    pub fn take_jobs(&mut self) -> Vec<FinishedJob> {
        self.kernel.jobs.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Returns the number that the next scheduled event will get.
    pub fn scheduled_events(&self) -> u64 {
        self.kernel.queue.numbers().1
    }

    /// Returns the number and the type of the event that is due next.
    pub fn next_trigger(&self) -> Option<(u64, Trigger)> {
        let trigger = match self.kernel.queue.next()? {
            Event::Arrive { .. } => Trigger::Arrival,
            Event::Served { .. } => Trigger::Job,
            Event::Timer { .. } => Trigger::Timer,
            Event::DiskDone { .. } => Trigger::Disk,
            Event::Broken { .. } | Event::StallCheck { .. } => Trigger::Disconnection,
            _ => Trigger::Other,
        };
        Some((self.kernel.queue.numbers().0?, trigger))
    }

    /// Returns the node whose process the next event can call, if any.
    pub fn next_process(&self) -> Option<NodeId> {
        match self.kernel.queue.next()? {
            Event::StallCheck { link } => Some(self.kernel.network.links[*link as usize].from),
            _ => self.next_node(),
        }
    }
}
