//! Tells the ledger which writes a broker holds (events that a consumer group has not committed), and which
//! writes log messages carry.

use crate::batch::Batch;
use crate::broker::Broker;
use crate::entries::{Entries, Offsets};
use crate::message::LogMessage;
use crate::record::LogDisk;
use faultline_workload::holding::{
    Bookmark, Carrier, Custody, Held, Holder, Inspection, Medium, Reader, StorageState, Value, Visit,
};
use faultline_workload::operation::{KeyId, Request};
use std::ops::Range;

/// Returns a log's events in a range of offsets.
pub(crate) fn events_at(entries: &Entries, offsets: Range<u64>) -> impl Iterator<Item = Request> + '_ {
    let (start, end) = (offsets.start, offsets.end);
    let batches = entries.range(entries.number_of(start), entries.end()).map(|entry| &entry.stored);
    let events = batches
        .take_while(move |stored| stored.base < end)
        .flat_map(|stored| stored.batch.events.iter().zip(stored.base..));
    events.filter(move |(_, offset)| offsets.contains(offset)).map(|(event, _)| event)
}

/// Returns a consumer group's latest committed offset according to `entries`.
pub(crate) fn committed_by(entries: &Entries, group: u8) -> u64 {
    let newest_first = (entries.first()..entries.end()).rev().filter_map(|number| entries.get(number));
    let mut batches = newest_first.map(|entry| &entry.stored.batch).filter(|batch| batch.group == group);
    batches.find_map(|batch| batch.done).unwrap_or(0).max(entries.dropped().done(group))
}

pub(crate) fn visit_batch(batch: &Batch, custody: Custody, partition: Option<u16>, visit: Visit) {
    batch.events.iter().for_each(|event| visit(Held { partition, ..Held::of_request(&event, custody) }));
}

impl Holder for Broker {
    type Disk = LogDisk;

    fn unread(&self, medium: Medium<LogDisk>, reader: &Reader, visit: Visit) {
        let group = self.settings().group_of(reader.member);
        for partition in (0..self.settings().partitions).filter(|partition| (reader.wants)(*partition)) {
            let (entries, committed) = match medium {
                Medium::Memory => {
                    let replica = self.replica(partition);
                    (
                        replica.map(|replica| replica.entries()),
                        replica.and_then(|replica| replica.consumed_by(group)),
                    )
                }
                Medium::Disk(disk) => (disk.partition(partition).map(|durable| &durable.log), None),
            };
            let Some(entries) = entries else { continue };
            let committed = committed.unwrap_or_else(|| committed_by(entries, group));
            // After the log is truncated, a consumer's position can be below its committed offset.
            let from = reader.position(partition).map_or(committed, |position| position.min(committed));
            let next = reader.position(partition).unwrap_or(from);
            // A consumer that has skipped a malformed event would skip it again.
            let passed = events_at(entries, from..next).filter(|event| !event.is_malformed());
            for event in passed.chain(events_at(entries, next..u64::MAX)) {
                visit(Held { partition: Some(partition), ..Held::of_request(&event, Custody::Buffered) });
            }
        }
    }

    fn show(&self, at: &mut Inspection) -> bool {
        let key = at.key;
        for partition in 0..self.settings().partitions {
            for (offset, event) in waiting_events(self, partition).filter(|(_, event)| event.key == key) {
                let state = StorageState::Logged { is_committed: offset < self.committed_offset(partition) };
                Value::of_request(&event, at.is_tally).into_iter().for_each(|value| at.push(value, state));
            }
        }
        false
    }

    fn is_unchanged(&self, keys: &[KeyId], bookmarks: &mut Vec<Bookmark>) -> bool {
        bookmarks.resize_with(usize::from(self.settings().partitions), Bookmark::default);
        let advanced = (0..).zip(bookmarks).map(|(partition, mark)| advance(self, partition, keys, mark));
        advanced.filter(|has_changed| *has_changed).count() == 0
    }
}

/// Moves a bookmark to the end of a partition, and returns whether an event of `keys` may have been appended,
/// committed, consumed or deleted since.
fn advance(broker: &Broker, partition: u16, keys: &[KeyId], mark: &mut Bookmark) -> bool {
    let Some(replica) = broker.replica(partition) else { return !std::mem::take(mark).found.is_empty() };
    let entries = replica.entries();
    // Two logs that have the same term at one index agree up to that index.
    let is_rewritten = entries.term(mark.end) != Some(mark.term);
    if is_rewritten {
        *mark = Bookmark::default();
    }
    let known = mark.found.len();
    for entry in entries.range(mark.end, entries.end()) {
        let events = (entry.stored.base..).zip(entry.stored.batch.events.iter());
        mark.found.extend(events.filter(|(_, event)| keys.contains(&event.key)).map(|(offset, _)| offset));
    }
    (mark.end, mark.term) = (entries.end(), entries.last_term());
    let has_new_events = is_rewritten || mark.found.len() > known;
    let committed = entries.first()..replica.committed();
    if mark.found.is_empty() || std::mem::replace(&mut mark.committed, committed.clone()) == committed {
        return has_new_events;
    }
    let readable = broker.done_offset(partition).max(entries.first_offset())..replica.committed_offset();
    let before = std::mem::replace(&mut mark.readable, readable.clone());
    let found_below = |offset: u64| mark.found.partition_point(|found| *found < offset);
    has_new_events || readable.start != before.start || found_below(readable.end) != found_below(before.end)
}

impl Carrier for LogMessage {
    fn carried(&self, visit: Visit) {
        match self {
            LogMessage::Produce { batch, .. } => visit_batch(batch, Custody::InTransit, None, visit),
            LogMessage::Fetched { outcome: Ok(fetched), .. } => {
                fetched
                    .batches
                    .iter()
                    .for_each(|stored| visit_batch(&stored.batch, Custody::InTransit, None, visit));
            }
            LogMessage::Replica { partition, message } => {
                for entry in message.entries() {
                    visit_batch(&entry.stored.batch, Custody::Replicating, Some(*partition), visit);
                }
            }
            _ => {}
        }
    }
}

/// Maximum number of entries of a partition that [`waiting_events`] searches.
const LOG_ENTRIES_MAX: usize = 2_048;

/// Returns a partition's unconsumed events, each with its offset: those after the last offset commit that
/// this broker knows of.
pub(crate) fn waiting_events(broker: &Broker, partition: u16) -> impl Iterator<Item = (u64, Request)> + '_ {
    let done = broker.done_offset(partition);
    let entries = broker.replica(partition).map(|replica| replica.entries());
    let entries =
        entries.into_iter().flat_map(move |entries| entries.range(entries.number_of(done), entries.end()));
    let events = entries
        .take(LOG_ENTRIES_MAX)
        .flat_map(|entry| (entry.stored.base..).zip(entry.stored.batch.events.iter()));
    events.filter(move |(offset, _)| *offset >= done)
}
