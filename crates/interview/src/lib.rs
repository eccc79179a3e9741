//! System-design interviews: a candidate asks, estimates, draws and defends, and simulation grades their
//! design.
//!
//! A [`question`] is a data file. The [`state`] holds everything that one candidate has said and drawn. The
//! [`topic_matcher`] matches typed questions to answers. A [`brief`] holds the current requirements, and
//! builds a scenario from a drawing. An [`exam`] evaluates a drawing against a brief by runs and fault
//! searches, using the metrics in [`facts`]. [`follow_up`] questions come from those searches, and
//! [`alternatives`] from the drawing. The [`verdict`] sums up, and [`export`] writes it as Markdown.
//! [`check`] tests a question with three scripted [`candidates`], and [`calibration`] tries [`variants`] of
//! its model answer.
//!
//! Nothing here reads a clock or starts a run: a function that needs a run returns the missing [`work`]. The
//! crate `faultline-guided` plays files and links of format version 1.

pub mod alternatives;
pub mod brief;
pub mod calibration;
pub mod candidates;
pub mod check;
mod choices;
mod culprits;
mod edits;
pub mod exam;
pub mod export;
pub mod facts;
pub mod follow_up;
pub mod grade;
pub mod names;
pub mod question;
pub mod state;
pub mod topic_matcher;
pub mod variants;
pub mod verdict;
pub mod work;

#[doc(hidden)]
pub use state as sitting;

#[doc(hidden)]
pub use topic_matcher as hearing;
