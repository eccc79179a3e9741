//! Support for observers that track writes: the nodes' [reports](crate::custody), and the messages not yet
//! handled.

use super::World;
use crate::custody::Report;
use crate::event::Event;
use crate::machine::Job;
use crate::node::NodeId;
use crate::process::Process;
use crate::time::SimTime;

impl<P: Process> World<P> {
    /// Starts collecting all nodes' reports for tracking writes, such as that a node stored one or became
    /// leader.
    pub fn collect_reports(&mut self) {
        (self.kernel.collects_reports, self.kernel.follows_writes) = (true, true);
    }

    /// Starts collecting reports on which nodes hold writes, omitting those that are expensive to build. This
    /// suffices for an observer that tracks only aggregated counts.
    pub fn collect_cheap_reports(&mut self) {
        self.kernel.collects_reports = true;
    }

    #[inline]
    pub fn has_reports(&self) -> bool {
        !self.kernel.reports.is_empty()
    }

    /// Appends the latest event's, fault's or command's reports on which nodes hold writes to `reports`. The
    /// next event discards uncollected reports.
    #[inline]
    pub fn take_reports(&mut self, reports: &mut Vec<(NodeId, Report)>) {
        reports.append(&mut self.kernel.reports);
    }

    /// Takes the [notes](crate::Context::note) of an event whose reports include [`Report::Noted`].
    pub fn take_notes(&mut self) -> Vec<(NodeId, std::rc::Rc<dyn std::any::Any>)> {
        std::mem::take(&mut self.kernel.notes)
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

    /// Visits every sent message that is not yet handled or lost, with its receiver: in flight, stalled,
    /// queued or being served. Returns the number of events and jobs examined.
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
