//! Runs the jobs of a fault search on several threads.

use super::Search;
use super::rig::{Done, Job, Rig};
use faultline_sweep::pool::Pool;

/// An observer of a fault search, which can also supply cached job results.
pub trait Follower {
    /// Returns a cached result for a job, so that it need not be run.
    fn knows(&mut self, _job: &Job) -> Option<Done> {
        None
    }

    /// Called after a job has been run.
    fn hear(&mut self, _search: &Search, _job: &Job, _done: &Done) {}
}

impl Follower for () {}

/// Runs a search to completion on `threads` threads.
pub fn finish(search: &mut Search, threads: usize, follower: &mut impl Follower) {
    let request = &search.quest().clone();
    let new_worker = || {
        let mut rig = None;
        move |(ticket, job): (u32, Job)| {
            let rig = rig.get_or_insert_with(|| Rig::new(request).expect("the search has checked it"));
            (ticket, rig.work(&job), job)
        }
    };
    Pool::scoped(threads, new_worker, |pool| {
        while !search.is_over() {
            if pool.has_idle()
                && let Some((ticket, job)) = search.take()
            {
                match follower.knows(&job) {
                    Some(done) => search.hear(ticket, done),
                    None => pool.submit((ticket, job)),
                }
            } else {
                let (ticket, done, job) = pool.receive();
                follower.hear(search, &job, &done);
                search.hear(ticket, done);
            }
        }
    });
}
