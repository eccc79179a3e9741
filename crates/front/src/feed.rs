//! The messages that feed changes to a follower: queue deliveries, binlog tailing, and memory store
//! replication.

use crate::message::{CLASS_CHECK, CLASS_FEED, CLASS_FEED_ASKED};
use faultline_engine::{SimTime, Ticket, Transport};
use faultline_workload::holding::{Carrier, Custody, Held, Visit, visit_writes};
use faultline_workload::operation::{Cell, HEADER_BYTES, KeyId, Request};
use std::rc::Rc;

#[derive(Clone, Debug)]
pub enum FeedMessage {
    /// Worker to queue: requests the next message. The queue replies when one is available, or when the long
    /// poll ends.
    Receive {
        ticket: Ticket,
    },
    /// Queue to worker: a message with the number by which to delete it, or `None` if the poll found nothing.
    Received {
        ticket: Ticket,
        message: Option<(u64, Request)>,
    },
    /// Worker to queue: acknowledges and deletes a message.
    Delete {
        number: u64,
    },
    /// Worker to queue: acknowledges many messages at once, like RabbitMQ's acknowledgement with `multiple`.
    DeleteAll {
        numbers: Rc<[u64]>,
    },
    /// Worker to queue: returns a message for redelivery. It counts as a delivery only if processing had
    /// begun.
    Reject {
        number: u64,
        was_begun: bool,
    },
    /// Worker to queue: a heartbeat, with the messages that the worker holds if it tracks them.
    Alive {
        held: Option<Rc<[u64]>>,
    },
    /// Worker to queue: the worker has reconnected, so its deliveries up to time `at` are void.
    Reconnect {
        at: SimTime,
    },
    /// Queue to worker: the connection was closed, and the worker's messages will be redelivered.
    Closed,
    /// Connector to database server: requests the writes after version `after`.
    Tail {
        ticket: Ticket,
        after: u64,
    },
    /// Database server to connector: changed rows and the version to resume from, which is `None` if the
    /// server is not the primary.
    Changes {
        ticket: Ticket,
        rows: Rc<[(KeyId, Cell)]>,
        upto: Option<u64>,
    },
    /// Memory store primary to replica: a periodic heartbeat with the primary's epoch and replication offset.
    Beat {
        epoch: u64,
        sent: u64,
    },
    /// Memory store primary to replica: one written row.
    Row {
        epoch: u64,
        key: KeyId,
        cell: Cell,
    },
    /// Memory store replica to primary: requests a full snapshot.
    Resync,
    Snapshot {
        epoch: u64,
        sent: u64,
        rows: Rc<[(KeyId, Cell)]>,
    },
}

impl FeedMessage {
    pub fn transport(&self) -> Transport {
        match self {
            FeedMessage::Beat { .. } | FeedMessage::Row { .. } | FeedMessage::Snapshot { .. } => {
                Transport::Stream
            }
            _ => Transport::Pooled,
        }
    }

    pub fn class(&self) -> u8 {
        match self {
            FeedMessage::Receive { .. }
            | FeedMessage::Delete { .. }
            | FeedMessage::DeleteAll { .. }
            | FeedMessage::Reject { .. }
            | FeedMessage::Tail { .. }
            | FeedMessage::Resync => CLASS_FEED_ASKED,
            FeedMessage::Beat { .. }
            | FeedMessage::Alive { .. }
            | FeedMessage::Reconnect { .. }
            | FeedMessage::Closed => CLASS_CHECK,
            _ => CLASS_FEED,
        }
    }

    pub fn bytes(&self) -> u32 {
        let payload = match self {
            FeedMessage::Received { message: Some((_, event)), .. } => event.bytes,
            FeedMessage::Row { cell, .. } => cell.bytes,
            FeedMessage::DeleteAll { numbers } => 8 * numbers.len() as u32,
            FeedMessage::Changes { rows, .. } | FeedMessage::Snapshot { rows, .. } => {
                rows.iter().fold(0u32, |sum, (_, cell)| sum.saturating_add(20 + cell.bytes))
            }
            _ => 0,
        };
        (HEADER_BYTES + 20).saturating_add(payload)
    }

    /// Returns the number of events that this message delivers.
    pub fn events(&self) -> usize {
        match self {
            FeedMessage::Received { message, .. } => message.iter().len(),
            FeedMessage::Changes { rows, .. } => rows.len(),
            _ => 0,
        }
    }

    pub fn is_answer(&self) -> bool {
        matches!(self, FeedMessage::Received { .. } | FeedMessage::Changes { .. })
    }
}

impl Carrier for FeedMessage {
    fn carried(&self, visit: Visit) {
        let mut show = |rows: &[(KeyId, Cell)], custody: Custody| {
            rows.iter().for_each(|(key, cell)| visit(Held::new(*key, cell.content, custody)));
        };
        match self {
            FeedMessage::Changes { rows, .. } => show(rows, Custody::InTransit),
            FeedMessage::Row { key, cell, .. } => show(&[(*key, *cell)], Custody::Replicating),
            FeedMessage::Snapshot { rows, .. } => show(rows, Custody::Replicating),
            FeedMessage::Received { message, .. } => {
                visit_writes(message.iter().map(|(_, event)| event), Custody::InTransit, visit);
            }
            FeedMessage::Receive { .. }
            | FeedMessage::Delete { .. }
            | FeedMessage::DeleteAll { .. }
            | FeedMessage::Reject { .. }
            | FeedMessage::Alive { .. }
            | FeedMessage::Reconnect { .. }
            | FeedMessage::Closed
            | FeedMessage::Tail { .. }
            | FeedMessage::Beat { .. }
            | FeedMessage::Resync => {}
        }
    }
}
