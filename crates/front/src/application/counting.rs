//! What a service does for the workers that add its events up: it gives events their time, spreads those of hot keys, and totals sums.

use super::{Application, Step, Task};
use crate::counted::offer;
use crate::message::FrontHost;
use faultline_engine::Context;
use faultline_service::hot_videos::HotVideos;
use faultline_workload::operation::{KeyId, OperationId, Response, Selected};

/// Which keys are hot, and whose turn it is among their sub-counts.
#[derive(Clone, Default)]
pub(super) struct Spreading {
    hot: HotVideos,
    turns: u32,
}

impl Application {
    /// Prepares a write for its step, if that takes it to a counted log or queue for the first time.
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

    /// The answer to a read that was sent as a query of sums. `None` if the rows answer another request.
    pub(crate) fn total(&self, selected: &Selected) -> Option<Response> {
        let Task { step: Step::Call(place), call: Some((_, endpoint)), request, .. } =
            self.tasks.get(selected.response.id.0)?
        else {
            return None;
        };
        self.called[usize::from(*place)].route.total(*endpoint, request, selected)
    }

    /// Whether the writes of a row are events. They change nothing that a cache has until workers store a sum.
    pub(super) fn is_counted(&self, key: KeyId) -> bool {
        self.settings.counted.iter().any(|channel| channel.of_users.has(self.settings.data.of(key)))
    }
}
