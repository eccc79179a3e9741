//! Buffering during a failover: writes wait for the new primary instead of failing.
//!
//! The limits are those of VTGate's buffer (Vitess 20), which serves planned changes only. Buffering starts
//! when a shard is found to have no primary. Both the wait of one query and the whole failover have a time
//! limit. The size is bounded over all shards, and a new query evicts the oldest. Buffering does not restart
//! too soon after a failover. Once the new primary is known, the buffer drains with bounded concurrency.

use crate::settings::Buffering;
use faultline_engine::{SimTime, Ticket};
use std::collections::VecDeque;

/// A query proxy's failover buffer for one shard.
#[derive(Clone, Debug, Default)]
pub struct ShardBuffer {
    /// The buffered queries with their arrival times, oldest first.
    waiting: VecDeque<(SimTime, Ticket)>,
    began: Option<SimTime>,
    ended: Option<SimTime>,
    /// Number of queries released from the buffer and not yet answered.
    draining: u32,
}

impl ShardBuffer {
    pub fn is_on(&self) -> bool {
        self.began.is_some()
    }

    pub fn len(&self) -> usize {
        self.waiting.len()
    }

    pub(super) fn queries(&self) -> impl Iterator<Item = Ticket> {
        self.waiting.iter().map(|(_, query)| *query)
    }

    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Returns whether a query may be buffered: buffering is active, or may start now.
    pub fn accepts(&self, now: SimTime, settings: &Buffering) -> bool {
        self.is_on() || self.ended.is_none_or(|ended| now.since(ended) >= settings.failovers_apart)
    }

    /// Buffers a query, and returns whether that starts buffering.
    pub fn keep(&mut self, now: SimTime, query: Ticket) -> bool {
        self.waiting.push_back((now, query));
        let begins = self.began.is_none();
        self.began.get_or_insert(now);
        begins
    }

    pub fn oldest(&self) -> Option<SimTime> {
        self.waiting.front().map(|(came, _)| *came)
    }

    pub fn give_up_oldest(&mut self) -> Option<Ticket> {
        self.waiting.pop_front().map(|(_, query)| query)
    }

    /// Removes and returns the oldest buffered query if it has exceeded the buffer window.
    pub fn expired(&mut self, now: SimTime, settings: &Buffering) -> Option<Ticket> {
        let came = self.oldest()?;
        if now.since(came) >= settings.window { self.give_up_oldest() } else { None }
    }

    pub fn is_overdue(&self, now: SimTime, settings: &Buffering) -> bool {
        self.began.is_some_and(|began| now.since(began) >= settings.failover_max)
    }

    /// Ends buffering, so that the waiting queries can drain.
    pub fn end(&mut self, now: SimTime) {
        self.began = None;
        self.ended = Some(now);
        self.draining = 0;
    }

    /// Releases the next buffered query, if buffering has ended and fewer than `drain` are in flight.
    pub fn release_next(&mut self, drain: u32) -> Option<Ticket> {
        if self.is_on() || self.draining >= drain {
            return None;
        }
        let (_, query) = self.waiting.pop_front()?;
        self.draining += 1;
        Some(query)
    }

    /// Records that a query released from the buffer has finished.
    pub fn finish_draining(&mut self) {
        self.draining = self.draining.saturating_sub(1);
    }
}
