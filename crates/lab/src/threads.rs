//! Runs a search on threads.

use crate::Lab;
use crate::finding::{Finding, replay};
use crate::search::{Report, Search, Verdict};
use crate::shrink::shrink;
use faultline_texts::text;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

/// Steps count calls and loops, and not the work within one built-in function. So a run can take long within its limits.
const RUN_TIME_MAX: Duration = Duration::from_secs(120);
/// Well above the interpreter's limit on the stack.
const STACK_BYTES: usize = 16 << 20;

/// Searches with some threads, and calls `on_progress` with the number of schedules after each batch. A run that does not
/// end makes the result undecided, and its thread is left behind.
pub fn check(lab: &Lab, threads: usize, mut on_progress: impl FnMut(u32)) -> Report {
    let (lab, mut search) = (Arc::new(lab.clone()), Search::default());
    loop {
        let jobs = Arc::new(search.next_batch(&lab));
        if jobs.is_empty() {
            return report(&lab, search);
        }
        // `next` is set past the end when no further job is needed.
        let (next, (sender, results)) = (Arc::new(AtomicUsize::new(0)), mpsc::channel());
        for _ in 0..threads.clamp(1, jobs.len()) {
            let (lab, jobs, next, sender) = (lab.clone(), jobs.clone(), next.clone(), sender.clone());
            spawn(move || {
                while let place = next.fetch_add(1, Ordering::Relaxed)
                    && let Some(job) = jobs.get(place)
                {
                    let done = job.work(&lab);
                    if done.ends_search() {
                        next.store(jobs.len(), Ordering::Relaxed);
                    }
                    drop(sender.send((place, done)));
                }
            });
        }
        let mut early = BTreeMap::new();
        for place in 0..jobs.len() {
            let done = loop {
                if let Some(done) = early.remove(&place) {
                    break done;
                }
                match results.recv_timeout(RUN_TIME_MAX) {
                    Ok((place, done)) => drop(early.insert(place, done)),
                    Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => {
                        return stuck(search.tried);
                    }
                }
            };
            let is_last = done.ends_search();
            search.hear(done);
            if is_last {
                break;
            }
        }
        on_progress(search.tried);
    }
}

fn spawn(work: impl FnOnce() + Send + 'static) {
    thread::Builder::new().stack_size(STACK_BYTES).spawn(work).expect("a thread can be started");
}

/// Returns the result of some work, or `None` if it takes too long.
fn in_time(work: impl FnOnce() -> Finding + Send + 'static) -> Option<Finding> {
    let (sender, result) = mpsc::channel();
    spawn(move || drop(sender.send(work())));
    result.recv_timeout(2 * RUN_TIME_MAX).ok()
}

fn stuck(schedules: u32) -> Report {
    let sentence = text!("lab.stuck", number = schedules + 1, seconds = RUN_TIME_MAX.as_secs());
    Report { verdict: Verdict::Undecided, schedules, sentence, finding: None }
}

fn report(lab: &Arc<Lab>, Search { tried, undecided, found, last, .. }: Search) -> Report {
    let (own, other) = (lab.clone(), lab.clone());
    let Some((schedule, schedules, _)) = found else {
        let (verdict, sentence) = match undecided {
            0 => (Verdict::Held, text!("lab.held", schedules = tried)),
            _ => (Verdict::Undecided, text!("lab.undecided", schedules = tried, undecided)),
        };
        return Report { verdict, schedules: tried, sentence, finding: in_time(move || replay(&own, &last)) };
    };
    let whole = schedule.clone();
    let finding = in_time(move || replay(&own, &shrink(&own, schedule)))
        .or_else(|| in_time(move || replay(&other, &whole)));
    match finding.as_ref().and_then(|finding| finding.problem.clone()) {
        Some(sentence) => Report { verdict: Verdict::Broken, schedules, sentence, finding },
        None => stuck(schedules - 1),
    }
}
