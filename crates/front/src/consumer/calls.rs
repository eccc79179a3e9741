//! Builds the requests that a worker sends to each of its stores for an event.

use crate::message::FrontMessage;
use crate::settings::{ConsumerSettings, Delivery, Source};
use faultline_engine::NodeId;
use faultline_engine::random::mix;
use faultline_workload::operation::{DERIVED, OperationKind, Request};

/// Maximum length of a chain of follow-up events, where workers send events round a loop of logs or queues.
const ROUNDS_MAX: u16 = 10;

/// Returns how many times workers have sent a follow-up event round a loop of logs or queues to produce this
/// event.
fn rounds(event: &Request) -> u16 {
    event.rows.saturating_sub(1)
}

impl ConsumerSettings {
    /// Returns whether the store with this index receives `event`.
    pub(super) fn is_for(&self, store: usize, event: &Request) -> bool {
        // A connector passes on only the writes of users. Copies of its database need the sums too.
        let is_captured_sum = matches!(self.source, Source::Binlog(_))
            && !matches!(self.deliveries[store], Delivery::Replicate | Delivery::Invalidate)
            && self.data.subject_of(event.key).is_some();
        !is_captured_sum
            && self.stores[store].written.has(self.data.of(event.key))
            && self.stores[store].sample.contains(event.value)
            && (rounds(event) < ROUNDS_MAX || !matches!(self.deliveries[store], Delivery::Requeue { .. }))
    }

    /// Returns a store's first node if the store is a log or queue with aggregated events, and the consumer
    /// must report `event` for it.
    pub(super) fn counted_at(&self, store: usize, event: &Request) -> Option<NodeId> {
        let channel =
            self.counted.iter().find(|channel| self.stores[store].way.endpoints.contains(&channel.node))?;
        (!channel.is_of_user(event, &self.data)).then_some(channel.node)
    }

    /// Builds the request that a store receives for an event after `calls_done` earlier calls. If the event
    /// is an aggregated count, reads and invalidations address the counted key instead.
    pub(super) fn request_for(&self, store: usize, event: Request, calls_done: u16) -> Request {
        let subject = self.data.subject_of(event.key);
        let key = match &self.deliveries[store] {
            Delivery::Invalidate => return Request { key: subject.unwrap_or(event.key), ..event },
            Delivery::Derive { .. } if subject.is_some() => return event,
            // A row always leads to the same others, as an author has the same followers.
            Delivery::Derive { among, .. } => {
                among[(mix(u64::from(event.key) << 16 | u64::from(calls_done)) % among.len() as u64) as usize]
            }
            Delivery::Replicate => event.key,
            Delivery::Consult => {
                return Request {
                    value: event.value,
                    ..Request::point(event.id, OperationKind::Read, subject.unwrap_or(event.key), 0)
                };
            }
            Delivery::Requeue { among } => {
                // A row of the same kind takes the same wires.
                let value = self.stores[store].sample.successor(event.value);
                let (before, after) = among.split_at((value % among.len() as u64) as usize);
                let is_alike = |key: &&u32| self.data.of(**key) == self.data.of(event.key);
                let key = *after.iter().chain(before).find(is_alike).unwrap_or(&after[0]);
                let follow_up = Request::point(event.id, OperationKind::Write, key, event.bytes);
                return Request { value, rows: event.rows + 1, ..follow_up };
            }
            _ => return event,
        };
        Request { key, end: key, value: event.value | DERIVED, ..event }
    }

    /// Builds the cache message to send instead of a request, or returns `None` if the store is not a cache.
    pub(super) fn message_for(&self, store: usize, event: &Request) -> Option<FrontMessage> {
        let (id, identity) = (event.id, if rounds(event) > 0 { mix(event.key.into()) } else { event.value });
        match self.deliveries[store] {
            Delivery::Invalidate => {
                Some(FrontMessage::Remove { id, key: self.request_for(store, *event, 0).key })
            }
            Delivery::DropIfSeen { salt } => Some(FrontMessage::HasSeen { id, event: identity ^ mix(salt) }),
            Delivery::Remember { salt } => Some(FrontMessage::Remember { id, event: identity ^ mix(salt) }),
            _ => None,
        }
    }
}
