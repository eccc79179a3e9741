//! Checks that every message reaches every member of its room, once and in order.
//!
//! The checker reads when senders sent their writes and had them acknowledged, which room each message is for, and what
//! each recipient has shown. A **delivery** is one message for one recipient.
//!
//! - A delivery is *lost* once its recipient has moved past the message's position without it, and so will never ask for it.
//!   Until then it is *waiting*.
//! - It is *out of order* if the recipient has already shown a message about the same key that was sent after this one had been
//!   acknowledged. Concurrent messages can come in either order.
//!
//! Memory grows with the messages that some recipient lacks. Whatever exceeds a limit is counted as unchecked.

use faultline_engine::{SimDuration, SimTime};
use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

/// Number of the most recent operations whose times are kept.
const SENDS_MAX: usize = 50_000;
/// Maximum distance between the id of a request and that of one of its steps.
const STEPS_MAX: u64 = 256;
/// Maximum size of the incomplete messages, in units of 64 recipients.
const WORDS_MAX: usize = 200_000;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DeliveryCounts {
    pub messages: u64,
    /// Number of deliveries that the messages call for.
    pub owed: u64,
    pub delivered: u64,
    pub lost: u64,
    /// Number of times that a recipient got a message again.
    pub twice: u64,
    pub out_of_order: u64,
    /// Number of messages whose deliveries are not followed, and of those whose order cannot be judged.
    pub unchecked: u64,
    pub unordered: u64,
}

impl DeliveryCounts {
    pub fn waiting(&self) -> u64 {
        self.owed - self.delivered - self.lost
    }
}

/// A message that a gateway has taken.
#[derive(Clone, Debug)]
pub struct Published {
    /// The message's id.
    pub write: u64,
    /// The operation that sent it, if the order of that operation applies to it.
    pub sender: Option<u64>,
    pub sent: SimTime,
    pub key: u32,
    /// Its place among the messages of its room.
    pub position: u64,
    pub members: Range<u32>,
}

/// A message that some recipient lacks.
#[derive(Clone)]
struct Incomplete {
    published: Published,
    /// For each 64 members, one bit for each that has got the message, and one for each that has moved past it.
    words: Vec<[u64; 2]>,
    lacking: u32,
    waiting: u32,
}

impl Incomplete {
    fn bit(&self, recipient: u32) -> Option<(usize, u64)> {
        let index = recipient
            .checked_sub(self.published.members.start)
            .filter(|_| self.published.members.contains(&recipient))?;
        Some((index as usize / 64, 1 << (index % 64)))
    }

    fn has_reached(&self, recipient: u32) -> bool {
        self.bit(recipient).is_some_and(|(word, bit)| self.words[word][0] & bit != 0)
    }
}

#[derive(Clone, Copy, Default)]
struct Recipient {
    position: u64,
    /// When the newest message that the recipient has shown was sent.
    latest_sent: SimTime,
}

#[derive(Clone, Default)]
struct Key {
    /// When the newest message that has reached all members was sent.
    latest_complete: SimTime,
    incomplete: Vec<u64>,
}

#[derive(Clone, Default)]
pub struct DeliveryChecker {
    pub counts: DeliveryCounts,
    /// When each recent operation was sent and acknowledged. `send_order` lists them, the oldest first.
    sends: BTreeMap<u64, (SimTime, Option<SimTime>)>,
    send_order: VecDeque<u64>,
    incomplete: BTreeMap<u64, Incomplete>,
    words: usize,
    /// A bitmap of the ids of the messages that have reached all members.
    complete: BTreeMap<u64, u64>,
    /// The positions and ids of the messages that somebody waits for, keyed by their room's first member.
    rooms: BTreeMap<u32, VecDeque<(u64, u64)>>,
    keys: BTreeMap<u32, Key>,
    recipients: Vec<Recipient>,
}

impl DeliveryChecker {
    pub fn new(recipients: u32) -> DeliveryChecker {
        DeliveryChecker {
            recipients: vec![Recipient::default(); recipients as usize],
            ..DeliveryChecker::default()
        }
    }

    pub fn sent(&mut self, operation: u64, at: SimTime) {
        self.sends.insert(operation, (at, None));
        self.send_order.push_back(operation);
        if self.send_order.len() > SENDS_MAX
            && let Some(oldest) = self.send_order.pop_front()
        {
            self.sends.remove(&oldest);
        }
    }

    pub fn acknowledged(&mut self, operation: u64, at: SimTime) {
        self.sent_at(operation);
        self.sends.entry(operation).and_modify(|(_, acknowledged)| *acknowledged = Some(at));
    }

    /// Returns when a recent operation was sent. A later step of a request was sent with its first, whose id is lower.
    pub fn sent_at(&mut self, operation: u64) -> Option<SimTime> {
        let (&first, &(sent, _)) =
            self.sends.range(operation.saturating_sub(STEPS_MAX)..=operation).next_back()?;
        if first != operation {
            self.sent(operation, sent);
        }
        Some(sent)
    }

    /// Notes a message. Returns `false` if its id is known, in which case it calls for no further deliveries.
    pub fn published(&mut self, published: Published) -> bool {
        let Published { write, key, position, .. } = published;
        if self.incomplete.contains_key(&write) || self.is_complete(write) {
            return false;
        }
        let members = published.members.len() as u32;
        let words = members.div_ceil(64) as usize;
        self.counts.messages += 1;
        if self.words + words > WORDS_MAX {
            self.counts.unchecked += 1;
            return true;
        }
        self.words += words;
        self.counts.owed += u64::from(members);
        self.counts.unordered += u64::from(published.sender.is_none());
        self.rooms.entry(published.members.start).or_default().push_back((position, write));
        self.keys.entry(key).or_default().incomplete.push(write);
        self.incomplete.insert(
            write,
            Incomplete { published, words: vec![[0, 0]; words], lacking: members, waiting: members },
        );
        true
    }

    /// Notes that a recipient has shown a message. Returns the delay since it was sent, unless the recipient had it.
    pub fn received(&mut self, recipient: u32, write: u64, now: SimTime) -> Option<SimDuration> {
        let Some(message) = self.incomplete.get_mut(&write) else {
            self.counts.twice += u64::from(self.is_complete(write));
            return None;
        };
        let (word, bit) = message.bit(recipient)?;
        let [got, passed] = message.words[word];
        if got & bit != 0 {
            self.counts.twice += 1;
            return None;
        }
        message.words[word][0] |= bit;
        message.lacking -= 1;
        if passed & bit != 0 {
            self.counts.lost -= 1;
        } else {
            message.waiting -= 1;
        }
        self.counts.delivered += 1;
        let (published, is_complete) = (message.published.clone(), message.lacking == 0);
        self.check_order(recipient, &published);
        if is_complete {
            self.retire(&published);
        }
        Some(now.since(published.sent))
    }

    /// Advances a recipient to `position`. It will not ask for the messages of its room that it has skipped.
    pub fn advanced(&mut self, recipient: u32, members: Range<u32>, position: u64) {
        let before = std::mem::replace(&mut self.recipients[recipient as usize].position, position);
        let Some(room) = self.rooms.get_mut(&members.start) else { return };
        let passed = room.range(room.partition_point(|(own, _)| *own <= before)..);
        for (_, write) in passed.take_while(|(own, _)| *own <= position) {
            if let Some(message) = self.incomplete.get_mut(write)
                && let Some((word, bit)) = message.bit(recipient)
                && message.words[word].iter().all(|flags| flags & bit == 0)
            {
                message.words[word][1] |= bit;
                message.waiting -= 1;
                self.counts.lost += 1;
            }
        }
        while room
            .front()
            .is_some_and(|(_, write)| self.incomplete.get(write).is_none_or(|own| own.waiting == 0))
        {
            room.pop_front();
        }
        if room.is_empty() {
            self.rooms.remove(&members.start);
        }
    }

    /// Counts the waiting deliveries of the messages up to a position.
    pub fn waiting_up_to(&self, position: u64) -> u64 {
        let old = self.rooms.values().flat_map(|room| room.iter().take_while(|(own, _)| *own <= position));
        old.filter_map(|(_, write)| self.incomplete.get(write))
            .map(|message| u64::from(message.waiting))
            .sum()
    }

    fn check_order(&mut self, recipient: u32, message: &Published) {
        let Some(sender) = message.sender else { return };
        let latest_sent = &mut self.recipients[recipient as usize].latest_sent;
        if *latest_sent <= message.sent {
            *latest_sent = message.sent;
            return;
        }
        match self.sends.get(&sender) {
            Some((_, Some(acknowledged))) => {
                let key = &self.keys[&message.key];
                let mut others = key.incomplete.iter().map(|write| &self.incomplete[write]);
                let is_overtaken = key.latest_complete > *acknowledged
                    || others.any(|other| {
                        other.published.sender.is_some()
                            && other.published.sent > *acknowledged
                            && other.has_reached(recipient)
                    });
                self.counts.out_of_order += u64::from(is_overtaken);
            }
            Some((_, None)) => {}
            None => self.counts.unordered += 1,
        }
    }

    fn retire(&mut self, message: &Published) {
        self.words -= self.incomplete.remove(&message.write).map_or(0, |own| own.words.len());
        *self.complete.entry(message.write / 64).or_default() |= 1 << (message.write % 64);
        let key = self.keys.entry(message.key).or_default();
        key.incomplete.retain(|write| *write != message.write);
        if message.sender.is_some() {
            key.latest_complete = key.latest_complete.max(message.sent);
        }
    }

    fn is_complete(&self, write: u64) -> bool {
        self.complete.get(&(write / 64)).is_some_and(|word| word >> (write % 64) & 1 != 0)
    }
}
