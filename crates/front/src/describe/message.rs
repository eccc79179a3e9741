//! Labels and payload descriptions for the messages of caches, queues and connectors.

use crate::feed::FeedMessage;
use crate::message::FrontMessage;
use crate::queue::Queue;
use faultline_describe::DescribeMessage;
use faultline_describe::message::{Ends, Label};
use faultline_describe::payload::{Purpose, Reading, RowPayload};
use faultline_describe::trace::Tracer;
use faultline_workload::holding::Value;
use faultline_workload::operation::{Cell, KeyId, OperationId, Request};

impl DescribeMessage for FrontMessage {
    type Node = ();

    fn label(&self) -> Option<Label> {
        match self {
            FrontMessage::Check { .. } | FrontMessage::Connect { .. } => Some(Label::Ping),
            FrontMessage::Healthy { .. } => Some(Label::Alive),
            FrontMessage::AddressClaimed { .. } => Some(Label::Alive),
            _ => None,
        }
    }

    fn operations(&self, _ends: Ends<()>, _tracer: &mut Tracer) -> Vec<OperationId> {
        self.operation().into_iter().collect()
    }

    fn payload(&self, _ends: Ends<()>, reading: Reading) -> Option<RowPayload> {
        let id = self.operation()?;
        let asked = || reading.questions.request(id).map(|(key, _)| key);
        let (purpose, key, cell) = match *self {
            FrontMessage::Get { key, .. } => (Purpose::CacheGet, key, None),
            FrontMessage::Found { cell, .. } => (Purpose::CacheReply, asked()?, cell),
            FrontMessage::Put { key, cell, .. } => (Purpose::CachePut, key, Some(cell)),
            FrontMessage::Remove { key, .. } => (Purpose::CacheRemove, key, None),
            // No request waits for the cache to be filled after a read.
            FrontMessage::Done { .. } if reading.questions.request(id)?.1.is_write() => {
                (Purpose::CacheDone, asked()?, None)
            }
            _ => return None,
        };
        let values = cell.map(|cell| Value::of(&cell.content, false).unwrap_or_default());
        Some(RowPayload {
            purpose,
            key,
            operation: Some(id),
            values: values.into_iter().collect(),
            ballot: None,
        })
    }
}

impl DescribeMessage for FeedMessage {
    type Node = Queue;

    fn operations(&self, _ends: Ends<Queue>, _tracer: &mut Tracer) -> Vec<OperationId> {
        match self {
            FeedMessage::Received { message: Some((_, event)), .. } => vec![event.id.trunk()],
            _ => Vec::new(),
        }
    }

    fn payload(&self, ends: Ends<Queue>, reading: Reading) -> Option<RowPayload> {
        let row = |(key, cell): &(KeyId, Cell)| Some((*key, Value::of(&cell.content, false)?));
        let event = |event: &Request| Some((event.key, Value::of_request(event, false)?));
        match self {
            FeedMessage::Received { message: Some((_, message)), .. } => {
                reading.carried(Purpose::Fetched, event(message).into_iter())
            }
            FeedMessage::Delete { number } => {
                let (_, message) = ends.receiver?.messages().find(|(own, _)| own == number)?;
                reading
                    .carried(Purpose::CommitOffset, event(message).into_iter())
                    .map(RowPayload::without_values)
            }
            FeedMessage::Changes { rows, .. } => reading.carried(
                Purpose::Fetched,
                rows.iter().filter(|(_, cell)| cell.content.value != 0).filter_map(row),
            ),
            FeedMessage::Row { key, cell, .. } => {
                reading.carried(Purpose::Replicate, row(&(*key, *cell)).into_iter())
            }
            _ => None,
        }
    }
}
