//! Writing for an [aggregator](crate::aggregator): each sum gets a thread, and goes to the stores as an event would.

use super::{Consumer, Part, Stage};
use crate::message::FrontHost;
use crate::settings::{Delivery, Source};
use faultline_engine::Context;
use faultline_event_log::group::Assignment;
use faultline_workload::operation::{OperationId, Outcome, Request};

impl Consumer {
    /// Begins to write a sum. The aggregator limits how many are under way.
    pub(crate) fn offer<P: FrontHost>(&mut self, sum: Request, ctx: &mut Context<P>) {
        let free =
            self.parts.iter().find(|(_, part)| part.stage == Stage::Idle).map(|(_, part)| part.partition);
        let partition = free.unwrap_or(self.parts.len() as u16);
        let thread =
            self.parts.entry(partition.into(), || Part::new(Assignment { partition, generation: 0 }));
        thread.events.push_back(sum);
        self.begin(partition, ctx);
    }

    /// The sums that it is done with since the last call.
    pub(crate) fn take_ended(&mut self) -> Vec<(OperationId, Outcome)> {
        std::mem::take(&mut self.ended)
    }

    /// Gives a sum back after a failure, unless a store has it already: the aggregator knows whether it may be written again. The
    /// further parts are tried until they take it. Returns whether it was given back.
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
        self.go_on(thread, ctx);
        true
    }
}
