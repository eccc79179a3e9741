//! Looks for the fewest faults that break a promise.
//!
//! A [`Quest`] names a design, a promise and a fault model. The [`stage`] is the run that all schedules share. A run without
//! faults shows the roles of the nodes (`survey`), and what acknowledged operations rested on ([`lineage`]). The search first
//! tries every single fault of every role (`single_faults`). Then the [`plan`] tries [`guesses`], which take a write's supports
//! away, varies the schedules that came closest, and draws by [`chance`].
//! The first schedule that breaks the promise is made smaller by a [`descent`], which [`shrink`] uses too.
//!
//! A [`Search`] runs nothing itself. It hands out jobs, a [`rig`] in any thread or worker does them, and the search takes
//! their results in the order of the jobs. So the [`finding`] is the same with any number of workers.
//! [`remedies`] tries changes of the design against what was found.

mod chance;
mod course;
pub mod descent;
pub mod finding;
mod forks;
mod guesses;
pub mod lineage;
mod plan;
mod quest;
pub mod remedies;
pub mod rig;
pub mod shrink;
mod single_faults;
pub mod stage;
mod survey;
#[cfg(not(target_arch = "wasm32"))]
pub mod threads;
mod weighing;
pub mod words;

pub use course::{Alone, Search, find};
pub use faultline_report::promises::Standing;
pub use finding::{Break, Finding};
pub use quest::{Attack, Quest, QuestError, SCHEDULES, SCHEDULES_MAX, likely_promise};
pub use rig::judge;
pub use single_faults::{Pass, SingleFaults};

/// Faults with their times, in the order in which they begin.
pub type Schedule = Vec<faultline_scenario::fault::ScheduledFault>;
