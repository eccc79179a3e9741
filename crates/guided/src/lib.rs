//! Guided interviews (format version 1), in which a candidate chooses from lists. This crate keeps existing
//! files and links working.
//!
//! A [`question`] is a data file. A [`walk`] is a candidate's path through it: the [`answers`], which fit
//! into a link, and the resulting scenario at every step. Run results are [`evidence`]. [`judge`] grades
//! predictions against them, and [`scorecard`] sums up. [`check`] validates a data file.
//!
//! Nothing here reads a clock or starts a run: time and run results are passed in.

pub mod answers;
pub mod check;
mod every_design;
pub mod evidence;
pub mod judge;
pub mod question;
pub mod scorecard;

mod combinations;
pub mod walk;
