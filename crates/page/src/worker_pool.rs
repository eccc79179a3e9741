//! A pool of workers, each of which does one task at a time.
//!
//! The pool knows which worker has which task, and stops its workers when it is dropped. Its owner decides how many to
//! start, which task is next, and what a failure means.

use crate::worker_link::WorkerLink;
use faultline_driver::protocol::FromWorker;
use faultline_driver::protocol::ToWorker;
use std::cell::Cell;
use yew::Callback;

thread_local! {
    /// Number of workers started by all pools, used to generate ids.
    static STARTED: Cell<u32> = const { Cell::new(0) };
}

/// A worker's id. Ids are never reused, so a late message from a stopped worker cannot be mistaken for
/// another's.
#[derive(Clone, Copy, PartialEq)]
pub struct WorkerId(u32);

/// A message or error from a pooled worker, with the worker's id.
pub struct WorkerEvent(pub WorkerId, pub Result<FromWorker, String>);

struct Worker<T> {
    id: WorkerId,
    link: WorkerLink,
    task: Option<T>,
}

impl<T> Drop for Worker<T> {
    fn drop(&mut self) {
        self.link.stop();
    }
}

/// A pool of web workers. A task `T` is the state that the owner needs when the worker's reply arrives.
pub struct WorkerPool<T>(Vec<Worker<T>>);

impl<T> WorkerPool<T> {
    pub fn new() -> WorkerPool<T> {
        WorkerPool(Vec::new())
    }

    /// Adds an idle worker. The error comes from the browser.
    pub fn start(&mut self, heard: &Callback<WorkerEvent>) -> Result<&WorkerLink, String> {
        let id = WorkerId(STARTED.replace(STARTED.get() + 1));
        let on_message = heard.reform(move |reply| WorkerEvent(id, Ok(reply)));
        let link = WorkerLink::start(on_message, heard.reform(move |why| WorkerEvent(id, Err(why))))?;
        self.0.push(Worker { id, link, task: None });
        Ok(&self.0[self.0.len() - 1].link)
    }

    /// The number of workers, busy or idle.
    pub fn size(&self) -> usize {
        self.0.len()
    }

    /// Whether a worker is still in the pool. Messages of any other worker are stale.
    pub fn contains(&self, id: WorkerId) -> bool {
        self.0.iter().any(|worker| worker.id == id)
    }

    pub fn has_idle(&self) -> bool {
        self.0.iter().any(|worker| worker.task.is_none())
    }

    /// Sends a task's message to an idle worker. Panics if no worker is idle.
    pub fn submit(&mut self, task: T, message: ToWorker) {
        let worker = self.0.iter_mut().find(|worker| worker.task.is_none()).expect("a worker is idle");
        worker.link.send(message);
        worker.task = Some(task);
    }

    /// Makes a worker idle, and returns the task that it had.
    pub fn finish(&mut self, id: WorkerId) -> Option<T> {
        self.0.iter_mut().find(|worker| worker.id == id)?.task.take()
    }

    /// Stops a worker, and returns the task that it had.
    pub fn stop(&mut self, id: WorkerId) -> Option<T> {
        let at = self.0.iter().position(|worker| worker.id == id)?;
        self.0.remove(at).task.take()
    }

    /// Stops the workers whose task matches. An idle worker's task is `None`.
    pub fn stop_where(&mut self, matches: impl Fn(Option<&T>) -> bool) {
        self.0.retain(|worker| !matches(worker.task.as_ref()));
    }

    pub fn stop_all(&mut self) {
        self.0.clear();
    }
}

/// Returns the number of workers for a search: one per core, less one for the UI, from 1 to `most`.
pub fn pool_size(most: usize) -> usize {
    cores().saturating_sub(1).clamp(1, most)
}

/// The number of cores, as the browser reports it.
pub fn cores() -> usize {
    web_sys::window().map_or(1, |window| window.navigator().hardware_concurrency() as usize)
}
