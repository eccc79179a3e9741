//! Writing for an [aggregator](crate::aggregator): each sum gets a thread, and goes to the stores as an event would.

use super::{Consumer, PartitionPhase, PartitionState};
use crate::message::FrontHost;
use crate::settings::{Delivery, Source};
use faultline_engine::Context;
use faultline_event_log::group::Assignment;
use faultline_workload::operation::{OperationId, Outcome, Request};

impl Consumer {
    /// Starts writing an aggregated sum on a free thread. The aggregator limits how many are in flight.
    pub(crate) fn offer<P: FrontHost>(&mut self, sum: Request, ctx: &mut Context<P>) {
        let free = self
            .parts
            .iter()
            .find(|(_, part)| part.stage == PartitionPhase::Idle)
            .map(|(_, part)| part.partition);
        let partition = free.unwrap_or(self.parts.len() as u16);
        let thread = self
            .parts
            .entry(partition.into(), || PartitionState::new(Assignment { partition, generation: 0 }));
        thread.events.push_back(sum);
        self.begin(partition, ctx);
    }

    /// Removes and returns the outcomes of the writes of aggregated counts that have finished since the last
    /// call.
    pub(crate) fn take_ended(&mut self) -> Vec<(OperationId, Outcome)> {
        std::mem::take(&mut self.ended)
    }

    /// Hands a failed write of an aggregated count back to the aggregator, which knows whether a retry is
    /// safe. If one store already has the count, it is instead retried at the remaining stores. Returns
    /// whether it was handed back.
    pub(super) fn give_back<P: FrontHost>(
        &mut self,
        thread: u16,
        outcome: Outcome,
        ctx: &mut Context<P>,
    ) -> bool {
        let (Source::Sums, Some(part)) = (&self.settings.source, self.parts.get_mut(thread.into())) else {
            return false;
        };
        let is_question = |delivery: &Delivery| *delivery == Delivery::Consult;
        let (done, next) = self.settings.deliveries.split_at(part.store);
        let Some(sum) = part.events.pop_front_if(|_| done.iter().all(is_question)) else { return false };
        self.under_way.remove(sum.id.0);
        self.ended.push((sum.id, if is_question(&next[0]) { Outcome::REFUSED } else { outcome }));
        self.advance(thread, ctx);
        true
    }
}
