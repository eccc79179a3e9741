//! System-design interviews: a candidate asks, estimates, draws and defends, and simulation grades their
//! design.
//!
//! A [`question`] is a data file. An [`attempt`] holds everything that one candidate has
//! said and drawn in each [`phase`]. The [`topic_matcher`] matches typed questions to answers. A [`brief`]
//! holds the current requirements, and builds a scenario from a drawing. An [`exam`] evaluates a drawing against a
//! brief by runs and fault searches, using the metrics in [`facts`]. A [`review`] then tells wrong [`durations`] from
//! a wrong [`pattern`], and a [`comparison`] lists what the model answer has otherwise.
//! [`data_model`] judges the candidate's tables and statements.
//!
//! [`follow_up`] questions come from the searches, and [`alternatives`] from the drawing. A [`deep_dive`] runs a
//! further case, and [`defence`] rates the results. The [`verdict`] sums up, and [`export`] writes it as Markdown.
//! [`check`] tests a question with three scripted [`candidates`], and [`calibration`] tries [`variants`] of
//! its model answer.
//!
//! Nothing here reads a clock or starts a run: a function that needs a run returns the missing [`work`]. The
//! crate `faultline-guided` plays files and links of format version 1.

pub mod alternatives;
pub mod attempt;
pub mod brief;
pub mod calibration;
pub mod candidates;
pub mod check;
mod choices;
pub mod comparison;
pub mod data_model;
pub mod deep_dive;
pub mod defence;
pub mod durations;
mod edits;
pub mod exam;
pub mod export;
pub mod facts;
pub mod follow_up;
pub mod grade;
mod metric;
pub mod names;
pub mod pattern;
pub mod phase;
pub mod question;
mod repair;
pub mod review;
pub mod topic_matcher;
mod trial;
mod tuning;
pub mod variants;
pub mod verdict;
