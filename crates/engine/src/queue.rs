//! The event queue, which orders all pending events by time.
//!
//! Most events are due within milliseconds, and their keys go into a timing wheel in constant time. Keys that
//! do not fit there go into a heap. The events themselves stay in a slab and are never moved.
//!
//! A key is the time plus an insertion sequence number, so events of the same nanosecond pop first in, first
//! out. The slab slot is packed below the sequence number, which keeps the key at two words: 128-bit integer
//! keys were measured to cost three times more in WebAssembly.
//!
//! Only a machine crash or a script's interception removes events from the middle. Any other obsolete event,
//! such as a timer of a crashed process, carries its incarnation and is discarded when popped.

mod heap;
mod wheel;

use super::slab::{Slab, Slot};
use super::time::SimTime;
use heap::Heap;
use wheel::Wheel;

const SLOT_BITS: u32 = 22;

/// Maximum number of pending events, about four million.
pub const PENDING_EVENTS_MAX: usize = 1 << SLOT_BITS;
/// Number of pending events above which the network drops new messages. The remaining capacity is reserved
/// for timers and completions, which cannot be dropped.
pub const PENDING_BEFORE_MESSAGE_MAX: usize = PENDING_EVENTS_MAX / 4 * 3;

#[derive(Clone, Copy)]
struct Key {
    time: u64,
    /// The tie-breaker for simultaneous events: the insertion number in the upper 42 bits, and the event's
    /// slab slot in the lower 22.
    order: u64,
}

impl Key {
    #[inline(always)]
    fn slot(self) -> Slot {
        Slot((self.order % PENDING_EVENTS_MAX as u64) as u32)
    }

    #[inline(always)]
    fn before(self, other: Key) -> bool {
        // Branch-free: which of two events is earlier is unpredictable, so a branch would often be
        // mispredicted.
        (self.time < other.time) | ((self.time == other.time) & (self.order < other.order))
    }
}

/// A priority queue of events, ordered by time and then by insertion.
#[derive(Clone)]
pub struct EventQueue<E> {
    wheel: Wheel,
    heap: Heap,
    events: Slab<E>,
    sequence: u64,
}

impl<E> Default for EventQueue<E> {
    fn default() -> Self {
        EventQueue { wheel: Wheel::default(), heap: Heap::default(), events: Slab::default(), sequence: 0 }
    }
}

impl<E> EventQueue<E> {
    pub fn len(&self) -> usize {
        self.events.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns whether the event queue has room for another message. If not, the network drops the message.
    #[inline(always)]
    pub fn has_room(&self) -> bool {
        self.len() < PENDING_BEFORE_MESSAGE_MAX
    }

    /// Returns the time of the earliest pending event.
    pub fn next_time(&self) -> Option<SimTime> {
        self.first().map(|(key, _)| SimTime(key.time))
    }

    /// Returns the earliest pending event without removing it.
    pub fn next(&self) -> Option<&E> {
        self.first().map(|(key, _)| self.events.get(key.slot()))
    }

    /// Returns the insertion number of the earliest pending event, and the number that the next push will get.
    pub(crate) fn numbers(&self) -> (Option<u64>, u64) {
        (self.first().map(|(key, _)| key.order >> SLOT_BITS), self.sequence)
    }

    /// Returns the sort key of the earliest event, and whether it is in the timing wheel rather than the
    /// heap.
    #[inline(always)]
    fn first(&self) -> Option<(Key, bool)> {
        match (self.wheel.first(), self.heap.first()) {
            (Some(near), far) if far.is_none_or(|far| near.before(far)) => Some((near, true)),
            (_, far) => Some((far?, false)),
        }
    }

    /// Schedules an event at the given time.
    ///
    /// # Panics
    /// If [`PENDING_EVENTS_MAX`] events are already pending. Callers that user input can drive to this limit
    /// check [`has_room`](Self::has_room) first.
    #[inline(always)]
    pub fn push(&mut self, time: SimTime, event: E) {
        let slot = self.events.insert(event);
        self.schedule(time, slot);
    }

    fn schedule(&mut self, time: SimTime, Slot(slot): Slot) {
        assert!(
            (slot as usize) < PENDING_EVENTS_MAX,
            "event queue: more than {PENDING_EVENTS_MAX} events pending"
        );
        let key = Key { time: time.0, order: self.sequence << SLOT_BITS | u64::from(slot) };
        self.sequence += 1;
        assert!(self.sequence < 1 << (64 - SLOT_BITS), "event queue: sequence numbers used up");
        if !self.wheel.insert(key) {
            self.heap.push(key);
        }
    }

    /// Removes and returns the earliest event.
    #[inline(always)]
    pub fn pop(&mut self) -> Option<(SimTime, E)> {
        self.pop_until(SimTime::MAX)
    }

    /// Removes and returns the earliest event, unless it is later than `until`.
    #[inline(always)]
    pub fn pop_until(&mut self, until: SimTime) -> Option<(SimTime, E)> {
        let (key, is_near) = self.first().filter(|(key, _)| key.time <= until.0)?;
        if is_near {
            self.wheel.remove(key);
        } else {
            self.heap.remove_first();
        }
        self.wheel.advance(key.time);
        Some((SimTime(key.time), self.events.remove(key.slot())))
    }

    /// Returns all pending events with their times, in an arbitrary but deterministic order.
    pub fn iter(&self) -> impl Iterator<Item = (SimTime, &E)> {
        self.wheel.keys().chain(self.heap.keys()).map(|key| (SimTime(key.time), self.events.get(key.slot())))
    }

    /// Removes the events that match `is_gone`, and returns them with their times in due order. Rebuilds the
    /// whole heap.
    pub fn remove_where(&mut self, is_gone: impl Fn(SimTime, &E) -> bool) -> Vec<(SimTime, E)> {
        let is_gone = |key: &Key| is_gone(SimTime(key.time), self.events.get(key.slot()));
        let mut gone = Heap::default();
        for key in self.wheel.keys().filter(is_gone).collect::<Vec<Key>>() {
            self.wheel.remove(key);
            gone.push(key);
        }
        for key in std::mem::take(&mut self.heap).keys() {
            if is_gone(&key) { &mut gone } else { &mut self.heap }.push(key);
        }
        let mut taken = Vec::new();
        while let Some(key) = gone.first() {
            gone.remove_first();
            taken.push((SimTime(key.time), self.events.remove(key.slot())));
        }
        taken
    }
}
