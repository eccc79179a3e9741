//! A collector: it takes views from viewers, and writes them to the event log.
//!
//! Models a service without data of its own. It contains a [producer](faultline_event_log::producer), which sends views to
//! the log in batches. A viewer gets an answer when the batch with the view is answered. The answer says where the view is:
//! its sub-count, and its position in the log (offset).
//!
//! The count of a video can be divided into parts, called sub-counts. The video and the sub-count decide the partition of a
//! view. If a video has more than a set share of this collector's views, its views go to its sub-counts in turn. The views
//! of all other videos go to their first sub-count.

use super::hot_videos::HotVideos;
use super::message::ServiceHost;
use super::settings::ServiceSettings;
use super::view::View;
use faultline_engine::{Context, NodeId, SimDuration, SimTime, Stream};
use faultline_event_log::message::{LogMessage, LogTimer};
use faultline_event_log::producer::{DeliveryOutcome, Producer};
use faultline_event_log::settings::Acks;
use faultline_workload::operation::{Cause, Request, Response, Versioned};
use std::rc::Rc;

/// A stateless front node that accepts video views and produces them to the event log.
#[derive(Clone)]
pub struct Collector {
    settings: Rc<ServiceSettings>,
    producer: Producer,
    hot: HotVideos,
    /// Number of views of hot videos so far, used to spread them round-robin over a video's counter shards.
    turns: u32,
}

impl Collector {
    /// Creates the collector at `index` in the settings' collector list.
    pub fn new(settings: Rc<ServiceSettings>, index: usize) -> Collector {
        let producer = Producer::new(Rc::clone(&settings.log), settings.ingest.producing, index);
        Collector { settings, producer, hot: HotVideos::default(), turns: 0 }
    }

    /// Returns the number of video views that the collector has accepted and whose delivery to the log has
    /// not yet ended.
    pub fn held_views(&self) -> usize {
        self.producer.held()
    }

    /// Returns the broker that each video view on its way to the log waits for, once for each view.
    pub fn awaited(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.producer.awaited()
    }

    pub(crate) fn producer(&self) -> &Producer {
        &self.producer
    }

    pub fn on_start<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        self.producer.on_start(ctx);
    }

    pub fn on_request<P: ServiceHost>(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        if self.producer.held() >= self.settings.ingest.buffer_views {
            ctx.send(from, Response::failed(request.id, Cause::Overloaded));
            return;
        }
        let mut view = View::of(&request);
        view.sub_count = self.sub_count(&view, ctx.monotonic());
        let event = view.event();
        if self.settings.ingest.producing.acks == Acks::None {
            ctx.send(from, written(&event, None));
        }
        let thing = u64::from(view.video) << 8 | u64::from(view.sub_count);
        self.producer.write(self.producer.partition_of(thing), event, from, ctx);
    }

    fn sub_count(&mut self, view: &View, now: SimTime) -> u8 {
        let sub_counts = self.settings.tables.sizes.sub_counts;
        if sub_counts <= 1 {
            return 0;
        }
        self.hot.note(view.video, self.settings.ingest.hot_share, now);
        if !self.hot.is_hot(view.video) {
            return 0;
        }
        self.turns = self.turns.wrapping_add(1);
        (self.turns % sub_counts) as u8
    }

    pub fn on_message<P: ServiceHost>(&mut self, message: LogMessage, ctx: &mut Context<P>) {
        if let LogMessage::Produced { ticket, outcome } = message {
            self.producer.on_produced(ticket, outcome, &mut answer, ctx);
        }
    }

    /// Handles a broker's refused or reset connection.
    pub fn on_disconnected<P: ServiceHost>(&mut self, broker: NodeId, ctx: &mut Context<P>) {
        self.producer.on_disconnected(broker, &mut answer, ctx);
    }

    pub fn on_timer<P: ServiceHost>(&mut self, timer: LogTimer, ctx: &mut Context<P>) {
        self.producer.on_timer(timer, &mut answer, ctx);
    }

    /// Returns the CPU time that a collector needs to ingest one video view.
    pub fn service_time(&self, stream: &mut Stream) -> SimDuration {
        self.settings.ingest.service.sample(stream)
    }
}

fn answer<P: ServiceHost>(event: &Request, viewer: NodeId, outcome: DeliveryOutcome, ctx: &mut Context<P>) {
    let response = match outcome {
        DeliveryOutcome::Written(offset) => written(event, Some(offset)),
        DeliveryOutcome::NeverSent(cause) => Response::failed(event.id, cause),
        DeliveryOutcome::Unknown(cause) => Response::unknown(event.id, cause),
    };
    ctx.send(viewer, response);
}

/// Builds the success response for a recorded video view, with its counter shard and log offset.
fn written(event: &Request, offset: Option<u64>) -> Response {
    let version = offset.map_or(0, |offset| offset + 1);
    Response::ok(event.id, Versioned::of(event.value, version), 0)
}
