//! What an observer needs to follow writes: the nodes' [reports](crate::custody), and the messages that nobody has handled yet.

use super::World;
use crate::custody::Report;
use crate::event::Event;
use crate::machine::Job;
use crate::node::NodeId;
use crate::process::Process;
use crate::time::SimTime;

impl<P: Process> World<P> {
    /// Collects the nodes' reports from now on.
    pub fn collect_reports(&mut self) {
        (self.kernel.collects_reports, self.kernel.follows_writes) = (true, true);
    }

    /// The same for an observer that follows only sums. Roles leave out the reports that take work to make.
    #[doc(hidden)]
    pub fn collect_cheap_reports(&mut self) {
        self.kernel.collects_reports = true;
    }

    #[inline]
    pub fn has_reports(&self) -> bool {
        !self.kernel.reports.is_empty()
    }

    /// Moves the reports of the latest event, fault or control to the end of `reports`. The next event drops those that nobody took.
    #[inline]
    pub fn take_reports(&mut self, reports: &mut Vec<(NodeId, Report)>) {
        reports.append(&mut self.kernel.reports);
    }

    /// Processes the next event if it is not later than `until`, and returns whether there was one.
    #[inline]
    pub fn step_until(
        &mut self,
        until: SimTime,
        observer: &mut impl FnMut(SimTime, NodeId, P::Output),
    ) -> bool {
        let has_stepped = self.next_event(until);
        self.drain_outputs(observer);
        has_stepped
    }

    /// Visits every message that was sent and is not yet handled or lost, with its receiver: on a wire, stalled in a cut,
    /// waiting for a core, or on one. Returns how many events and jobs it has looked at.
    pub fn visit_messages(&self, visit: &mut dyn FnMut(NodeId, &P::Message)) -> usize {
        let deferred = self.nodes.iter().flat_map(|node| &node.body.deferred).map(|(_, event)| event);
        let mut looked_at = 0;
        for event in self.kernel.queue.iter().map(|(_, event)| event).chain(deferred) {
            looked_at += 1;
            match event {
                Event::Arrive { to, message, .. } => visit(*to, self.kernel.messages.get(*message)),
                Event::Served { node, incarnation, running }
                    if self.body(*node).incarnation == *incarnation =>
                {
                    if let Job::Message { message, .. } = running.0.job {
                        visit(*node, self.kernel.messages.get(message));
                    }
                }
                _ => {}
            }
        }
        let queued = self
            .node_ids()
            .flat_map(|to| self.body(to).machine.queued_messages().map(move |sent| (to, sent)));
        for (to, message) in queued.chain(self.stalled().map(|(_, to, message)| (to, message))) {
            looked_at += 1;
            visit(to, message);
        }
        looked_at
    }
}
