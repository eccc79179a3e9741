//! A bounded table of pending requests that share one timeout.
//!
//! A ticket holds an entry's slot and generation, so a late response to a removed entry is not mistaken for
//! the response to a newer one. Because all entries have the same timeout, they expire in insertion order.
//! One deadline queue and one timer therefore serve the whole table; a timer per entry would fill the event
//! queue with timeouts that never matter.

use super::time::{SimDuration, SimTime};
use std::collections::VecDeque;

/// Minimum length of the deadline queue before the deadlines of answered entries are swept out.
pub const DEADLINES_UNSWEPT_MIN: usize = 64;

/// A handle to an entry of a [`PendingTable`]; responses carry it to identify their request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Ticket {
    slot: u32,
    generation: u32,
}

impl Ticket {
    /// The handle for a request whose response is ignored. It matches no pending request.
    pub const UNANSWERED: Ticket = Ticket { slot: u32::MAX - 1, generation: 0 };

    /// Creates a handle for a request that its sender tracks by `number`, outside any table of pending
    /// requests.
    pub const fn outside(number: u32) -> Ticket {
        Ticket { slot: u32::MAX, generation: number }
    }

    /// Returns whether this request handle was made by [`outside`](Self::outside), and so belongs to no table
    /// of pending requests.
    pub fn is_outside(self) -> bool {
        self.slot == u32::MAX
    }
}

#[derive(Clone)]
struct Slot<T> {
    generation: u32,
    entry: Option<T>,
}

impl<T> Slot<T> {
    fn holds(&self, ticket: Ticket) -> bool {
        self.generation == ticket.generation && self.entry.is_some()
    }
}

/// A table of requests that are waiting for a response or a timeout.
#[derive(Clone)]
pub struct PendingTable<T> {
    slots: Vec<Slot<T>>,
    free: Vec<u32>,
    deadlines: VecDeque<(SimTime, Ticket)>,
    timeout: SimDuration,
    limit: usize,
    timer_armed: bool,
    first_generation: u32,
}

impl<T> PendingTable<T> {
    /// Creates a table of at most `limit` entries, each of which expires after `timeout`.
    pub fn new(timeout: SimDuration, limit: usize) -> PendingTable<T> {
        PendingTable {
            slots: Vec::new(),
            free: Vec::new(),
            deadlines: VecDeque::new(),
            timeout,
            limit,
            timer_armed: false,
            first_generation: 0,
        }
    }

    /// Makes new request handles depend on the process's restart count, so that late responses to an earlier
    /// incarnation match no entry.
    pub fn restarted(&mut self, incarnation: u32) {
        // Spreads incarnations as far apart as possible (Knuth, volume 3, section 6.4, Fibonacci hashing).
        self.first_generation = incarnation.wrapping_mul(0x9E37_79B9);
    }

    pub fn len(&self) -> usize {
        self.slots.len() - self.free.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn is_full(&self) -> bool {
        self.len() >= self.limit
    }

    pub fn timeout(&self) -> SimDuration {
        self.timeout
    }

    /// Adds an entry, or hands it back if the table is full.
    pub fn insert(&mut self, now: SimTime, entry: T) -> Result<Ticket, T> {
        if self.is_full() {
            return Err(entry);
        }
        self.drop_answered();
        // Deadlines of answered entries pile up behind an entry that is still pending.
        if self.deadlines.len() >= DEADLINES_UNSWEPT_MIN.max(2 * self.len()) {
            let slots = &self.slots;
            self.deadlines.retain(|(_, ticket)| slots[ticket.slot as usize].holds(*ticket));
        }
        let slot = match self.free.pop() {
            Some(slot) => slot,
            None => {
                self.slots.push(Slot { generation: self.first_generation, entry: None });
                (self.slots.len() - 1) as u32
            }
        };
        let place = &mut self.slots[slot as usize];
        place.generation = place.generation.wrapping_add(1);
        place.entry = Some(entry);
        let ticket = Ticket { slot, generation: place.generation };
        self.deadlines.push_back((now + self.timeout, ticket));
        Ok(ticket)
    }

    pub fn get(&self, ticket: Ticket) -> Option<&T> {
        let slot = self.slots.get(ticket.slot as usize)?;
        if slot.generation != ticket.generation { None } else { slot.entry.as_ref() }
    }

    pub fn get_mut(&mut self, ticket: Ticket) -> Option<&mut T> {
        let slot = self.slots.get_mut(ticket.slot as usize)?;
        if slot.generation != ticket.generation { None } else { slot.entry.as_mut() }
    }

    /// Removes a pending entry. Returns `None` if it was already answered or has expired.
    pub fn remove(&mut self, ticket: Ticket) -> Option<T> {
        let slot = self.slots.get_mut(ticket.slot as usize)?;
        if slot.generation != ticket.generation {
            return None;
        }
        let entry = slot.entry.take()?;
        self.free.push(ticket.slot);
        Some(entry)
    }

    /// Removes and returns the next expired entry. Call repeatedly until it returns `None`.
    pub fn pop_expired(&mut self, now: SimTime) -> Option<T> {
        while let Some(&(deadline, ticket)) = self.deadlines.front() {
            let alive = self.get_mut(ticket).is_some();
            if alive && deadline > now {
                return None;
            }
            self.deadlines.pop_front();
            if alive {
                return self.remove(ticket);
            }
        }
        None
    }

    /// Removes and returns the pending entry with the lowest slot.
    pub fn pop_any(&mut self) -> Option<T> {
        let at = self.slots.iter().position(|slot| slot.entry.is_some())?;
        self.free.push(at as u32);
        self.slots[at].entry.take()
    }

    /// Removes and returns the entries that match `is_gone`, in slot order.
    pub fn remove_where(&mut self, is_gone: impl Fn(&T) -> bool) -> Vec<T> {
        let mut gone = Vec::new();
        for (at, slot) in self.slots.iter_mut().enumerate() {
            if let Some(entry) = slot.entry.take_if(|entry| is_gone(entry)) {
                self.free.push(at as u32);
                gone.push(entry);
            }
        }
        gone
    }

    /// Returns the deadline for which the caller must set the table's timer, or `None` if no new timer is
    /// needed.
    ///
    /// Call after [`insert`](Self::insert), and in the timer handler after calling
    /// [`timer_fired`](Self::timer_fired) and removing the expired entries.
    pub fn arm(&mut self) -> Option<SimTime> {
        if self.timer_armed {
            return None;
        }
        self.drop_answered();
        let &(deadline, _) = self.deadlines.front()?;
        self.timer_armed = true;
        Some(deadline)
    }

    /// Returns the length of the deadline queue, including answered entries. It is bounded by twice the peak
    /// number of entries or [`DEADLINES_UNSWEPT_MIN`], whichever is larger.
    pub fn deadline_count(&self) -> usize {
        self.deadlines.len()
    }

    /// Drops the deadlines of removed entries from the front of the queue.
    fn drop_answered(&mut self) {
        while let Some(&(_, ticket)) = self.deadlines.front() {
            if self.get_mut(ticket).is_some() {
                return;
            }
            self.deadlines.pop_front();
        }
    }

    /// Records that the timer requested by [`arm`](Self::arm) has fired.
    pub fn timer_fired(&mut self) {
        self.timer_armed = false;
    }

    /// Returns the pending entries in slot order.
    pub fn iter(&self) -> impl Iterator<Item = &T> {
        self.slots.iter().filter_map(|slot| slot.entry.as_ref())
    }
}
