//! Consumer group membership: heartbeats, partition assignment and revocation.

use super::holding::report_moved;
use super::{Consumer, PartitionPhase, PartitionState};
use crate::message::FrontHost;
use crate::settings::CommitPolicy;
use faultline_engine::Context;
use faultline_event_log::group::Assignment;
use faultline_event_log::member::MemberStatus;

impl Consumer {
    pub(super) fn send_group_heartbeat<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let working = self.parts.iter().filter(|(_, part)| part.stage == PartitionPhase::Writing);
        match self.fetcher.member.belonging(
            &self.source_log(),
            working.map(|(_, part)| part.fetched_at).min(),
            ctx,
        ) {
            MemberStatus::Belongs => {}
            MemberStatus::Evicted => return,
            MemberStatus::Returns => {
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
            self.parts.entry(assigned.partition.into(), || PartitionState::new(assigned));
        }
        for partition in self.partitions_where(|_| true) {
            self.release_partition(partition, ctx);
            self.fetch(partition, ctx);
        }
    }

    /// Releases a revoked partition as soon as its offset is committed.
    pub(super) fn release_partition<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let is_first = self.settings.telling == CommitPolicy::First;
        let Some(part) = self.parts.get_mut(partition.into()).filter(|part| part.is_leaving) else { return };
        // Events that the committed offset covers must be processed first.
        if part.call.is_some()
            || part.is_processing
            || part.is_committing
            || is_first && !part.events.is_empty()
        {
            return;
        }
        if part.next.is_none_or(|next| next <= part.committed_offset) {
            self.forget_event(partition);
            self.fetcher.release(partition);
            self.parts.remove(partition.into());
            report_moved(ctx);
        } else {
            self.commit_offset(partition, ctx);
        }
    }

    /// Stops tracking the first event of a partition, so that late replies for it are ignored.
    pub(super) fn forget_event(&mut self, partition: u16) {
        let first = self.parts.get(partition.into()).and_then(|part| part.events.front());
        first.map(|event| event.id.0).map(|id| self.under_way.remove(id));
    }
}
