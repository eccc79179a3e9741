//! Renames a channel by rewriting every row that contains its name.

use super::{Reader, ReaderControl, Subrequest};
use crate::message::{ServiceEvent, ServiceHost, ServiceTimer};
use faultline_engine::{Context, SimDuration};
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Request};
use std::collections::VecDeque;
use std::rc::Rc;

/// The pause between two row writes of a channel rename, which is a throttled background job.
const PAUSE: SimDuration = SimDuration::from_ms(20);
/// The delay before a failed rename write is retried.
const AGAIN: SimDuration = SimDuration::from_ms(100);
/// The interval between two readers' upgrades in a rolling deployment.
const DEPLOYS_APART: SimDuration = SimDuration::from_ms(1_000);
/// Size of a video's or channel's row, in bytes.
const ROW_BYTES: u32 = 300;

/// The progress of a channel rename: the rows that are still to be written.
#[derive(Clone, Default)]
pub(super) struct Renaming {
    waiting: VecDeque<(KeyId, u64)>,
    open: Option<(KeyId, u64)>,
    rows: u32,
    channel: u32,
    /// Number of channel renames so far. The number also serves as the newest channel name.
    names: u64,
}

impl Renaming {
    pub fn left(&self) -> usize {
        self.waiting.len() + usize::from(self.open.is_some())
    }
}

impl Reader {
    pub fn on_control<P: ServiceHost>(&mut self, control: ReaderControl, ctx: &mut Context<P>) {
        let channel = match control {
            ReaderControl::Rename { channel } => channel,
            ReaderControl::Deploy { leaves_out_device } => {
                self.leaves_out_device = leaves_out_device;
                return;
            }
            ReaderControl::AddField { after } => {
                let turn = SimDuration(DEPLOYS_APART.0 * self.index as u64);
                ctx.set_timer(after + turn, ServiceTimer::Deploy);
                return;
            }
        };
        // Only the first reader performs a rename.
        if self.index > 0 {
            return;
        }
        let settings = Rc::clone(&self.settings);
        let tables = &settings.metadata_tables;
        let channels = tables.sizes.channels();
        let channel = channel % channels.max(1);
        self.renaming.names += 1;
        let name = self.renaming.names;
        self.renaming.channel = channel;
        self.renaming.waiting.push_back((tables.channel(channel), name));
        if !settings.reading.joins {
            let videos = (channel..tables.sizes.videos).step_by(channels.max(1) as usize);
            self.renaming.waiting.extend(videos.map(|video| (tables.video(video), name)));
        }
        self.renaming.rows = self.renaming.left() as u32;
        self.go_on_renaming(ctx);
    }

    pub(super) fn go_on_renaming<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        if self.renaming.open.is_none() {
            let Some((key, name)) = self.renaming.waiting.pop_front() else { return };
            self.renaming.open = Some((key, name));
            let write = Request::point(OperationId::default(), OperationKind::Write, key, ROW_BYTES);
            self.ask(Subrequest::Rename(key), Request { value: name, ..write }, ctx);
        }
    }

    pub(super) fn renamed<P: ServiceHost>(&mut self, key: KeyId, is_done: bool, ctx: &mut Context<P>) {
        let Some(row) = self.renaming.open.take_if(|(open, _)| *open == key) else { return };
        if !is_done {
            self.renaming.waiting.push_back(row);
            ctx.set_timer(AGAIN, ServiceTimer::Retry);
            return;
        }
        if self.renaming.left() == 0 {
            let (channel, rows) = (self.renaming.channel, self.renaming.rows);
            ctx.output(ServiceEvent::Renamed { node: ctx.id(), channel, rows });
        }
        ctx.set_timer(PAUSE, ServiceTimer::Retry);
    }
}
