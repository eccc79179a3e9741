//! A service's support for aggregating workers: it timestamps events, spreads hot keys over partitions, and
//! totals sums.

use super::{Application, Step, Task};
use crate::counted::offer;
use crate::message::FrontHost;
use faultline_engine::Context;
use faultline_service::hot_videos::HotVideos;
use faultline_workload::operation::{KeyId, OperationId, Response, Selected};

/// The hot-key detector and round-robin counter that spread a hot key's events over several partial counts.
#[derive(Clone, Default)]
pub(super) struct Spreading {
    hot: HotVideos,
    turns: u32,
}

impl Application {
    /// Timestamps a write and picks the partial count that it adds to, on its first attempt to reach a log or
    /// queue whose events are aggregated.
    pub(super) fn prepare_event<P: FrontHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        let settings = &self.settings;
        let Some(task) = self.tasks.get_mut(id.0).filter(|task| task.attempt == 0 && task.request.is_write())
        else {
            return;
        };
        let node = match task.step {
            Step::Publish(log) => settings.logs().nth(log.into()).map(|to| to.log.brokers[0]),
            Step::Call(place) => settings.callees[usize::from(place)].way.endpoints.first().copied(),
            _ => None,
        };
        let Some(channel) = settings.counted.iter().find(|channel| Some(channel.node) == node) else {
            return;
        };
        let is_of_user = task.fork.is_none() && channel.is_of_user(&task.request, &settings.data);
        if !is_of_user {
            task.offered_to = Some(channel.node);
            offer(channel.node, &mut task.request, ctx);
        }
        // The writes of an ordinary row have to stay in one partition, which orders them.
        if channel.sub_counts > 1 && (is_of_user || task.fork.is_some()) {
            let Spreading { hot, turns } = &mut self.spreading;
            hot.note(task.request.key, channel.hot_share, ctx.monotonic());
            if hot.is_hot(task.request.key) {
                *turns = turns.wrapping_add(1);
                task.sub_count = (*turns % channel.sub_counts) as u8;
            }
        }
    }

    /// Adds up the returned rows of a read that was rewritten as a query of aggregated counts. Returns `None`
    /// for any other request.
    pub(crate) fn total(&self, selected: &Selected) -> Option<Response> {
        let Task { step: Step::Call(place), call: Some((_, endpoint)), request, .. } =
            self.tasks.get(selected.response.id.0)?
        else {
            return None;
        };
        self.called[usize::from(*place)].route.total(*endpoint, request, selected)
    }

    /// Returns whether writes to `key` are events for aggregation. They leave caches untouched until workers
    /// store a sum.
    pub(super) fn is_counted(&self, key: KeyId) -> bool {
        self.settings.counted.iter().any(|channel| channel.of_users.has(self.settings.data.of(key)))
    }
}
