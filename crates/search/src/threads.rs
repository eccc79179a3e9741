//! Does the jobs of a search in several threads.

use super::Search;
use super::rig::{Done, Job, Rig};
use faultline_sweep::pool::Pool;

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
    let new_worker = || {
        let mut rig = None;
        move |(ticket, job): (u32, Job)| {
            let rig = rig.get_or_insert_with(|| Rig::new(quest).expect("the search has checked it"));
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
