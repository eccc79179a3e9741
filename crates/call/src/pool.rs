//! A connection pool: a bounded number of connections to one server, with a queue of waiting calls.

use faultline_engine::{SimDuration, SimTime};
use std::collections::VecDeque;

/// The settings of a caller's connection pool for each server.
#[derive(Clone, Copy, Debug)]
pub struct Pool {
    pub connections: u32,
    /// Maximum number of queries waiting for a connection.
    pub queue: u32,
    pub timeout: SimDuration,
    /// Sheds new queries once the oldest queued one has waited this long; `None` disables shedding.
    pub shed_after: Option<SimDuration>,
}

/// The result of asking a connection pool for a connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Admission {
    /// The query got a connection.
    Connected,
    /// The query was queued to wait for a connection.
    Queued,
    /// The query was rejected, because the queue is full or its oldest entry has waited too long.
    TurnedAway,
}

/// The pool of connections to one node. `W` is the type of a waiting query.
#[derive(Clone)]
pub struct ConnectionPool<W> {
    in_use: u32,
    waiting: VecDeque<(SimTime, W)>,
}

impl<W> Default for ConnectionPool<W> {
    fn default() -> Self {
        ConnectionPool { in_use: 0, waiting: VecDeque::new() }
    }
}

impl<W: Clone> ConnectionPool<W> {
    pub fn in_use(&self) -> u32 {
        self.in_use
    }

    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }

    /// Returns the queries waiting for a connection, oldest first.
    pub fn queued(&self) -> impl Iterator<Item = &W> {
        self.waiting.iter().map(|(_, query)| query)
    }

    pub fn ask(&mut self, now: SimTime, settings: &Pool, query: W) -> (Admission, Option<W>) {
        if self.in_use < settings.connections && self.waiting.is_empty() {
            self.in_use += 1;
            return (Admission::Connected, Some(query));
        }
        let waits_long = settings
            .shed_after
            .is_some_and(|most| self.waiting.front().is_some_and(|(since, _)| now.since(*since) > most));
        if waits_long || self.waiting.len() >= settings.queue as usize {
            return (Admission::TurnedAway, Some(query));
        }
        self.waiting.push_back((now, query));
        (Admission::Queued, None)
    }

    /// Releases a pooled connection, and returns the waiting query that takes it over, if any.
    pub fn give_back(&mut self) -> Option<W> {
        match self.waiting.pop_front() {
            Some((_, query)) => Some(query),
            None => {
                self.in_use -= 1;
                None
            }
        }
    }

    /// Removes and returns the oldest waiting query if it has timed out.
    pub fn expired(&mut self, now: SimTime, settings: &Pool) -> Option<W> {
        let (since, _) = self.waiting.front()?;
        if now.since(*since) < settings.timeout {
            return None;
        }
        self.waiting.pop_front().map(|(_, query)| query)
    }

    /// Returns the time at which the oldest waiting query times out.
    pub fn expires(&self, settings: &Pool) -> Option<SimTime> {
        self.waiting.front().map(|(since, _)| *since + settings.timeout)
    }
}
