//! Judges a design against goals, for every task that has some.
//!
//! A [`Verdict`] is kept, broken or undecided, and undecided never counts as kept.
//!
//! - [`goal`] is what a task asks of a run or a fault search, and its result.
//! - [`work`] caches those runs and searches, and hands out the missing ones as jobs.
//! - [`rules`] and [`changes`] name what the user has changed although the task forbids it.
//! - [`margin`] says whether a promise was kept so narrowly that another seed could break it.
//! - [`outage`] and [`sizing`] have the goals of real outages and of right-sizing.

pub mod changes;
pub mod goal;
pub mod margin;
pub mod outage;
pub mod rules;
pub mod sizing;
pub mod work;

pub use faultline_report::verdict::Verdict;
