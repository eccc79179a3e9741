//! A pool of threads, each of which does one job at a time.
//!
//! The caller submits jobs to a [`Pool`] and receives the results as they finish. [`in_order`] builds on that for
//! numbered jobs whose results are wanted in order.

use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;

/// Threads that turn jobs `J` into results `R`.
pub struct Pool<J, R> {
    threads: Vec<Sender<J>>,
    /// A stack: the thread that finished last gets the next job, because its worker's caches are warm.
    idle: Vec<usize>,
    results: Receiver<(usize, thread::Result<R>)>,
}

impl<J: Send, R: Send> Pool<J, R> {
    /// Calls `drive` with a pool of `threads` threads (at least one), then waits for running jobs. Each
    /// thread calls `new_worker` once, so a worker can keep state between jobs.
    pub fn scoped<W: FnMut(J) -> R>(
        threads: usize,
        new_worker: impl Fn() -> W + Sync,
        drive: impl FnOnce(&mut Pool<J, R>),
    ) {
        let (report, results) = channel();
        thread::scope(|scope| {
            let spawn = |number: usize| {
                let (submit, jobs) = channel();
                let (report, new_worker) = (report.clone(), &new_worker);
                scope.spawn(move || {
                    let mut work = new_worker();
                    for job in jobs {
                        // A panic of ours must not leave the caller waiting.
                        let _ = report.send((number, catch_unwind(AssertUnwindSafe(|| work(job)))));
                    }
                });
                submit
            };
            let idle: Vec<usize> = (0..threads.max(1)).collect();
            drive(&mut Pool { threads: idle.iter().copied().map(spawn).collect(), idle, results });
        });
    }

    pub fn has_idle(&self) -> bool {
        !self.idle.is_empty()
    }

    /// Gives a job to an idle thread. There must be one.
    pub fn submit(&mut self, job: J) {
        let thread = self.idle.pop().expect("a thread is idle");
        self.threads[thread].send(job).expect("a thread waits until its channel closes");
    }

    /// Waits for the next result; a job must be running. If the job panicked, the panic continues here.
    pub fn receive(&mut self) -> R {
        let (thread, result) = self.results.recv().expect("a sender outlives the pool");
        self.idle.push(thread);
        result.unwrap_or_else(|panic| resume_unwind(panic))
    }
}

/// Runs `work` for each number on `jobs` threads, and passes the results to `take` in order on the calling
/// thread. At most `waiting_max` results are buffered. Stops early if `take` returns `false`.
pub fn in_order<T: Send>(
    jobs: usize,
    waiting_max: usize,
    numbers: Range<u64>,
    work: impl Fn(u64) -> T + Sync,
    mut take: impl FnMut(u64, T) -> bool,
) {
    // A browser has no threads.
    if cfg!(target_arch = "wasm32") {
        numbers.into_iter().all(|number| take(number, work(number)));
        return;
    }
    let window = waiting_max.max(jobs).max(1) as u64;
    let worker = |number: u64| (number, work(number));
    let drive = |pool: &mut Pool<u64, (u64, T)>| {
        let (mut next, mut first_missing) = (numbers.start, numbers.start);
        let mut finished = BTreeMap::new();
        while first_missing < numbers.end {
            if pool.has_idle() && next < numbers.end && next - first_missing < window {
                pool.submit(next);
                next += 1;
            } else if let Some(result) = finished.remove(&first_missing) {
                if !take(first_missing, result) {
                    break;
                }
                first_missing += 1;
            } else {
                let (number, result) = pool.receive();
                finished.insert(number, result);
            }
        }
    };
    Pool::scoped(jobs, || &worker, drive);
}
