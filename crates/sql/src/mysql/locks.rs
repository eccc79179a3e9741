//! Row and table locks. A transaction locks a row from its write until its commit, and a schema change locks
//! the table. Waiters queue in FIFO order.

use faultline_engine::table::Table;
use faultline_engine::{Heaviest, SimTime, Ticket};
use faultline_workload::operation::KeyId;
use std::collections::VecDeque;

/// The locked rows with their wait queues, and the wait queue of the table lock.
#[derive(Clone, Default)]
pub struct Locks {
    /// The acquisition time and the wait queue of each locked row.
    held: Table<(SimTime, VecDeque<Ticket>)>,
    /// The total time for which each row was locked, in nanoseconds.
    pub held_for: Heaviest,
    table_queue: Vec<Ticket>,
}

/// The result of requesting a row lock.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lock {
    Granted,
    /// Another transaction holds the row lock, so the requester must wait.
    Held,
    /// The row's wait queue is full, so the request is refused.
    TooMany,
}

impl Locks {
    /// Tries to lock a row.
    pub fn ask(&mut self, key: KeyId, queue_max: usize, now: SimTime) -> Lock {
        match self.held.get_mut(key.into()) {
            None => {
                self.held.entry(key.into(), Default::default).0 = now;
                Lock::Granted
            }
            Some((_, queue)) if queue.len() < queue_max => Lock::Held,
            Some(_) => Lock::TooMany,
        }
    }

    /// Adds a waiter to a locked row's queue.
    pub fn wait(&mut self, key: KeyId, waiter: Ticket) {
        self.held.entry(key.into(), Default::default).1.push_back(waiter);
    }

    /// Passes a row lock to the next live waiter and returns that waiter, or frees the lock.
    pub fn release(
        &mut self,
        key: KeyId,
        now: SimTime,
        mut is_waiting: impl FnMut(Ticket) -> bool,
    ) -> Option<Ticket> {
        let (since, queue) = self.held.get_mut(key.into())?;
        self.held_for.add(key, now.since(std::mem::replace(since, now)).0);
        while let Some(next) = queue.pop_front() {
            if is_waiting(next) {
                return Some(next);
            }
        }
        self.held.remove(key.into());
        None
    }

    /// Drops all locks and all waiters.
    pub fn clear(&mut self) {
        self.held.clear();
        self.table_queue.clear();
    }

    /// Returns whether no row is locked.
    pub fn is_free(&self) -> bool {
        self.held.is_empty()
    }

    /// Adds a waiter to the table lock's queue.
    pub fn wait_for_table(&mut self, waiter: Ticket) {
        self.table_queue.push(waiter);
    }

    /// Removes and returns the table lock's waiters, in arrival order.
    pub fn take_table_queue(&mut self) -> Vec<Ticket> {
        std::mem::take(&mut self.table_queue)
    }

    /// Returns the number of locked rows that have waiters.
    pub fn contended(&self) -> usize {
        self.held.iter().filter(|(_, (_, queue))| !queue.is_empty()).count()
    }
}
