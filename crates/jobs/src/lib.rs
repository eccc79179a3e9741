//! Runs jobs, such as simulations, for the code that needs many of them.
//!
//! A [`JobSource`] is a state machine that hands out jobs and takes their results, and runs nothing itself. So the same
//! source works on threads ([`finish`]) and on the page's web workers, and its answer does not depend on their number.
//! A source can be written as `async` code over a [`queue::Queue`]. [`pool`] has the threads.

pub mod pool;
pub mod queue;

use faultline_engine::random::name_hash;
use pool::Pool;
use serde::Serialize;

/// Executes jobs on one thread, and can keep state between them, such as a warmed-up simulation.
pub type Worker<J, D> = Box<dyn FnMut(&J) -> D>;
/// Creates a worker on the thread that calls it.
pub type NewWorker<J, D> = Box<dyn Fn() -> Worker<J, D> + Sync>;

/// A computation that hands out jobs, and goes on as their results arrive in any order.
pub trait JobSource {
    type Job: Send;
    type Done: Send;

    /// Returns the next job and its ticket. Returns `None` if all known jobs have been handed out.
    fn take(&mut self) -> Option<(u32, Self::Job)>;

    /// Delivers the result of a job. The result of a job that is no longer needed is ignored.
    fn hear(&mut self, ticket: u32, done: Self::Done);

    /// Requeues all unfinished jobs. Call this after stopping the workers that had them.
    fn cancel(&mut self);

    fn is_over(&self) -> bool;

    fn new_worker(&self) -> NewWorker<Self::Job, Self::Done>;
}

/// Observes the progress of a [`JobSource`], and can supply results from a cache.
pub trait Follower<S: JobSource> {
    /// Returns a cached result for a job, so that it need not be run.
    fn knows(&mut self, _job: &S::Job) -> Option<S::Done> {
        None
    }

    /// Called after a job has been run, before the source has its result.
    fn hear(&mut self, source: &S, job: &S::Job, done: &S::Done);
}

impl<S: JobSource, F: FnMut(&S)> Follower<S> for F {
    fn hear(&mut self, source: &S, _: &S::Job, _: &S::Done) {
        self(source);
    }
}

/// Executes a source's jobs on `threads` threads until it is over. With fewer than two, uses the calling thread.
pub fn finish<S: JobSource>(source: &mut S, threads: usize) {
    finish_with(source, threads, &mut |_: &S| {});
}

/// Like [`finish`], but reports each result to `follower`.
pub fn finish_with<S: JobSource>(source: &mut S, threads: usize, follower: &mut impl Follower<S>) {
    let new_worker = source.new_worker();
    // A browser has no threads.
    if threads < 2 || cfg!(target_arch = "wasm32") {
        let mut work = new_worker();
        while let Some((ticket, job)) = source.take() {
            let done = follower.knows(&job).unwrap_or_else(|| {
                let done = work(&job);
                follower.hear(source, &job, &done);
                done
            });
            source.hear(ticket, done);
        }
        return;
    }
    let on_thread = || {
        let mut work = new_worker();
        move |(ticket, job): (u32, S::Job)| (ticket, work(&job), job)
    };
    Pool::scoped(threads, on_thread, |pool| {
        while !source.is_over() {
            if pool.has_idle()
                && let Some((ticket, job)) = source.take()
            {
                match follower.knows(&job) {
                    Some(done) => source.hear(ticket, done),
                    None => pool.submit((ticket, job)),
                }
            } else {
                let (ticket, done, job) = pool.receive();
                follower.hear(source, &job, &done);
                source.hear(ticket, done);
            }
        }
    });
}

/// Returns a hash that identifies a job's input, as the key of a cache.
pub fn fingerprint(input: &impl Serialize) -> u64 {
    name_hash(&serde_json::to_string(input).expect("it is JSON"))
}
