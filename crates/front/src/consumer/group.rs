//! Its place in the consumer group: heartbeats, the partitions that it is assigned, and those that it gives up.

use super::holding::report_moved;
use super::{Consumer, Part, Stage};
use crate::message::FrontHost;
use crate::settings::Telling;
use faultline_engine::Context;
use faultline_event_log::group::Assignment;
use faultline_event_log::member::Belonging;

impl Consumer {
    pub(super) fn say_alive<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let working = self.parts.iter().filter(|(_, part)| part.stage == Stage::Writing);
        match self.fetcher.member.belonging(
            &self.source_log(),
            working.map(|(_, part)| part.fetched_at).min(),
            ctx,
        ) {
            Belonging::Belongs => {}
            Belonging::Evicted => return,
            Belonging::Returns => {
                self.parts.iter().for_each(|(_, part)| self.fetcher.release(part.partition));
                self.parts.clear();
                report_moved(ctx);
            }
        }
        self.fetcher.say_alive(&self.source_log(), false, ctx);
    }

    pub(super) fn on_assigned<P: FrontHost>(
        &mut self,
        epoch: u64,
        target: &[Assignment],
        ctx: &mut Context<P>,
    ) {
        self.fetcher.member.is_answered();
        let Some(change) = self.fetcher.on_assigned(&self.source_log(), epoch, target) else { return };
        for partition in change.obsolete {
            self.parts.remove(partition.into());
            report_moved(ctx);
        }
        for part in self.parts.values_mut() {
            part.is_leaving = target.iter().all(|assigned| assigned.partition != part.partition);
        }
        for assigned in change.gained {
            self.parts.entry(assigned.partition.into(), || Part::new(assigned));
        }
        for partition in self.numbers(|_| true) {
            self.let_go(partition, ctx);
            self.fetch(partition, ctx);
        }
    }

    /// Gives a partition up that is to go, as soon as the log knows how far it is.
    pub(super) fn let_go<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let is_first = self.settings.telling == Telling::First;
        let Some(part) = self.parts.get_mut(partition.into()).filter(|part| part.is_leaving) else { return };
        // What the log takes for done has to be done.
        if part.call.is_some() || part.is_processing || part.is_telling || is_first && !part.events.is_empty()
        {
            return;
        }
        if part.next.is_none_or(|next| next <= part.told) {
            self.forget_event(partition);
            self.fetcher.release(partition);
            self.parts.remove(partition.into());
            report_moved(ctx);
        } else {
            self.tell(partition, ctx);
        }
    }

    /// Nobody waits for the first event of a partition any more.
    pub(super) fn forget_event(&mut self, partition: u16) {
        let first = self.parts.get(partition.into()).and_then(|part| part.events.front());
        first.map(|event| event.id.0).map(|id| self.under_way.remove(id));
    }
}
