//! A view of a video, as an event.

use faultline_engine::SimTime;
use faultline_engine::random::mix;
use faultline_workload::client::MALFORMED_ROWS;
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Request};

/// Kinds of devices that videos are watched on: the field by which views are sliced.
pub const DEVICES: usize = 4;

/// Somebody watched a video.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct View {
    /// Of the operation that reported it: unique.
    pub id: OperationId,
    pub video: KeyId,
    /// When, by the viewer's clock (which is right).
    pub at: SimTime,
    /// Below [`DEVICES`].
    pub device: u8,
    /// Which of the video's sub-counts it goes to.
    pub sub_count: u8,
    /// Nobody can make sense of it.
    pub is_malformed: bool,
}

impl View {
    /// As a viewer reports it: `after` of the request is the time.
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

    /// As a collector writes it to the log.
    pub fn event(&self) -> Request {
        let rows = if self.is_malformed { MALFORMED_ROWS } else { 1 };
        let event = Request::point(self.id, OperationKind::Write, self.video, VIEW_BYTES);
        Request { rows, after: self.at.0, value: self.sub_count.into(), ..event }
    }

    /// An event of any other publisher. A call that is repeated can have another name, and has the same identity.
    pub fn published(event: &Request, sub_count: u8) -> View {
        View { sub_count, ..View::of(&Request { id: OperationId(event.value), ..*event }) }
    }

    /// An event of a collector.
    pub fn logged(event: &Request) -> View {
        View { sub_count: event.value as u8, ..View::of(event) }
    }
}

/// Bytes of one view on the wire and on disk: a name, a time, a device, a session.
pub const VIEW_BYTES: u32 = 100;
