//! Does the jobs of a search in several threads.

use super::Search;
use super::rig::{Done, Job, Rig};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::mpsc::channel;
use std::thread;

/// Whoever follows a search, and may remember results of an earlier one.
pub trait Follower {
    /// The result of a job, if it need not be run.
    fn knows(&mut self, _job: &Job) -> Option<Done> {
        None
    }

    /// A job was run.
    fn hear(&mut self, _search: &Search, _job: &Job, _done: &Done) {}
}

impl Follower for () {}

/// Goes on until the search is over.
pub fn finish(search: &mut Search, threads: usize, follower: &mut impl Follower) {
    let quest = &search.quest().clone();
    let (report, results) = channel();
    thread::scope(|scope| {
        let start = |number: usize| {
            let (give, jobs) = channel::<(u32, Job)>();
            let report = report.clone();
            scope.spawn(move || {
                let mut rig = None;
                for (ticket, job) in jobs {
                    let work = || {
                        rig.get_or_insert_with(|| Rig::new(quest).expect("the search has checked it"))
                            .work(&job)
                    };
                    // A panic of ours must not leave the search waiting.
                    let done = catch_unwind(AssertUnwindSafe(work));
                    let _ = report.send((number, ticket, job, done));
                }
            });
            give
        };
        let workers: Vec<_> = (0..threads.max(1)).map(start).collect();
        let mut idle: Vec<usize> = (0..workers.len()).collect();
        while !search.is_over() {
            if let Some(&worker) = idle.last()
                && let Some((ticket, job)) = search.take()
            {
                if let Some(done) = follower.knows(&job) {
                    search.hear(ticket, done);
                } else {
                    idle.pop();
                    workers[worker].send((ticket, job)).expect("a worker waits until its channel closes");
                }
                continue;
            }
            let (worker, ticket, job, done) = results.recv().expect("a sender is still here");
            let done = done.unwrap_or_else(|panic| resume_unwind(panic));
            idle.push(worker);
            follower.hear(search, &job, &done);
            search.hear(ticket, done);
        }
    });
}
