//! A view of a video, as an event.

use faultline_engine::SimTime;
use faultline_engine::random::mix;
use faultline_workload::client::MALFORMED_ROWS;
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Request};

/// Number of kinds of device on which videos are watched. Views can be grouped by device.
pub const DEVICES: usize = 4;

/// The event that a viewer watched a video.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct View {
    /// The unique id of the operation that reported the video view.
    pub id: OperationId,
    pub video: KeyId,
    /// When the video was watched, by the viewer's clock, which is always correct.
    pub at: SimTime,
    /// The kind of device on which the video was watched, less than [`DEVICES`].
    pub device: u8,
    /// The index of the video's counter shard that this view is added to.
    pub sub_count: u8,
    /// Whether the event is malformed, so that no worker can process it.
    pub is_malformed: bool,
}

impl View {
    /// Decodes a video view from a viewer's request, whose `after` field holds the event time.
    pub fn of(request: &Request) -> View {
        View {
            id: request.id,
            video: request.key,
            at: SimTime(request.after),
            device: (mix(request.id.0) % DEVICES as u64) as u8,
            sub_count: 0,
            is_malformed: request.rows == MALFORMED_ROWS,
        }
    }

    /// Encodes the video view as the event that a collector writes to the log.
    pub fn event(&self) -> Request {
        let rows = if self.is_malformed { MALFORMED_ROWS } else { 1 };
        let event = Request::point(self.id, OperationKind::Write, self.video, VIEW_BYTES);
        Request { rows, after: self.at.0, value: self.sub_count.into(), ..event }
    }

    /// Decodes a video view from an event of a generic producer rather than a collector. The event's value
    /// serves as the id, because a retried call can have a new operation id.
    pub fn published(event: &Request, sub_count: u8) -> View {
        View { sub_count, ..View::of(&Request { id: OperationId(event.value), ..*event }) }
    }

    /// Decodes a video view from an event that a collector wrote to the log.
    pub fn logged(event: &Request) -> View {
        View { sub_count: event.value as u8, ..View::of(event) }
    }
}

/// Size in bytes of one video view event, on the wire and on disk: a name, a time, a device and a session.
pub const VIEW_BYTES: u32 = 100;
