//! Searches for the fewest faults that break a promise.
//!
//! A [`SearchRequest`] names a design, a promise and a fault model, and the [`setup`] is the base run that
//! all fault schedules share. A fault-free run reveals the nodes' roles (`survey`) and the supports of
//! acknowledged operations ([`lineage`]). The search first tries every single fault on every role
//! (`single_faults`). Then `plan` mixes `guesses`, which remove a write's supports, with mutations of the
//! closest schedules and `random` ones. The first schedule that breaks the promise is minimized by a
//! [`descent`], which [`shrink`] uses too.
//!
//! A [`Search`] runs nothing itself. It hands out jobs, a [`rig`] in any thread or worker runs them, and the
//! search processes the results in job order. So the [`finding`] does not depend on the number of workers.
//! [`remedies`] tests design changes against the counterexample.

pub mod descent;
mod durations;
mod evaluation;
pub mod finding;
mod forks;
mod guesses;
pub mod lineage;
mod operations;
mod plan;
mod random;
pub mod remedies;
mod request;
pub mod rig;
pub mod setup;
pub mod shrink;
mod single_faults;
mod state_machine;
mod survey;
pub mod words;

pub use faultline_report::promises::PromiseStatus;
pub use finding::{Break, Finding};
pub use request::{Attack, SCHEDULES, SCHEDULES_MAX, SearchError, SearchRequest, likely_promise};
pub use rig::judge;
pub use single_faults::{Pass, SingleFaults};
pub use state_machine::{Search, SerialSearch, find};

/// A fault schedule: faults with their times, ordered by start.
pub type Schedule = Vec<faultline_scenario::fault::ScheduledFault>;
