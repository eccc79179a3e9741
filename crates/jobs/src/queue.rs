//! A single-threaded job queue that hands jobs to workers, and delivers each result through a future.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

struct Slot<J, D> {
    ticket: u32,
    job: J,
    is_taken: bool,
    done: Option<D>,
}

struct Slots<J, D> {
    /// The outstanding jobs, in dispatch order.
    open: VecDeque<Slot<J, D>>,
    tickets: u32,
    consumed: u32,
}

/// A shared handle to a queue of jobs `J` with results `D`.
pub struct Queue<J, D>(Rc<RefCell<Slots<J, D>>>);

/// The future result of a job. Dropping it withdraws the job.
pub struct Pending<J, D> {
    queue: Queue<J, D>,
    ticket: u32,
}

impl<J, D> Default for Queue<J, D> {
    fn default() -> Self {
        Queue(Rc::new(RefCell::new(Slots { open: VecDeque::new(), tickets: 0, consumed: 0 })))
    }
}

impl<J, D> Clone for Queue<J, D> {
    fn clone(&self) -> Self {
        Queue(self.0.clone())
    }
}

impl<J: Clone, D> Queue<J, D> {
    pub fn submit(&self, job: J) -> Pending<J, D> {
        let mut slots = self.0.borrow_mut();
        slots.tickets += 1;
        let ticket = slots.tickets;
        slots.open.push_back(Slot { ticket, job, is_taken: false, done: None });
        Pending { queue: self.clone(), ticket }
    }

    /// Queues a job ahead of all waiting jobs, and returns a future for its result.
    pub fn submit_first(&self, job: J) -> Pending<J, D> {
        let pending = self.submit(job);
        self.0.borrow_mut().open.rotate_right(1);
        pending
    }

    pub fn take(&self) -> Option<(u32, J)> {
        let mut slots = self.0.borrow_mut();
        let slot = slots.open.iter_mut().find(|slot| !slot.is_taken)?;
        slot.is_taken = true;
        Some((slot.ticket, slot.job.clone()))
    }

    pub fn hear(&self, ticket: u32, done: D) {
        if let Some(slot) = self.0.borrow_mut().open.iter_mut().find(|slot| slot.ticket == ticket) {
            slot.done = Some(done);
        }
    }

    /// Offers again the jobs that were taken and have no result.
    pub fn requeue(&self) {
        self.0.borrow_mut().open.iter_mut().for_each(|slot| slot.is_taken = slot.done.is_some());
    }

    /// Returns the number of results consumed so far, and the number of outstanding jobs.
    pub fn counts(&self) -> (u32, u32) {
        let slots = self.0.borrow();
        (slots.consumed, slots.open.len() as u32)
    }
}

impl<J, D> Future for Pending<J, D> {
    type Output = D;

    fn poll(self: Pin<&mut Self>, _: &mut Context) -> Poll<D> {
        let mut slots = self.queue.0.borrow_mut();
        let done =
            slots.open.iter_mut().find(|slot| slot.ticket == self.ticket).and_then(|slot| slot.done.take());
        slots.consumed += u32::from(done.is_some());
        done.map_or(Poll::Pending, Poll::Ready)
    }
}

impl<J, D> Drop for Pending<J, D> {
    fn drop(&mut self) {
        self.queue.0.borrow_mut().open.retain(|slot| slot.ticket != self.ticket);
    }
}
