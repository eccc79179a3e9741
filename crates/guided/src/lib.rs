//! Interviews of format version 1, in which a candidate chooses from lists. People's files and links of that format go on opening.
//!
//! A [`question`] is a data file. A [`walk`] is a candidate's way through it: what was asked, estimated, chosen and
//! predicted ([`answers`], which fit into a link), and the scenario that follows from it at every step. Runs of those
//! scenarios are [`evidence`]; [`judge`] holds what was said beforehand against them, and [`scorecard`] sums up.
//! [`check`] says what is wrong with a data file.
//!
//! Nothing here reads a clock or starts a run: time and evidence come in as values.

pub mod answers;
pub mod check;
mod every_design;
pub mod evidence;
pub mod judge;
pub mod question;
pub mod scorecard;

mod states;
pub mod walk;
