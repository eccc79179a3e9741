//! What people learn with: live figures, and what stands around them.
//!
//! A [`figure`] is a run within a text, with what its reader sees and may do. A [`lesson`] is a [`text`] with
//! figures, [`prediction`]s and [`task`]s in it; what it says of a run is a [`claim`], and what is wrong with its file a
//! [`mistake`]. The [`glossary`] explains its words. A student's answers and runs are a [`hand_in`].
//! A [`walkthrough`] is a lesson that answers an interview question step by step. A `plan` is an ordered list of things
//! to study, and `practice` keeps track of generated exercises.
//!
//! A [`trial`] runs a figure without a page: lessons are held against theirs (`examination`), hand-ins graded by
//! them ([`grading`]). [`grades`] makes the tables of a whole course.

mod asks;
pub mod attempts;
pub mod claim;
pub mod examination;
mod fields;
pub mod figure;
pub mod files;
pub mod first_minute;
pub mod formula;
mod front_matter;
pub mod glossary;
pub mod grades;
pub mod grading;
pub mod hand_in;
pub mod lesson;
pub mod lessons;
mod markdown;
mod mending;
pub mod mistake;
pub mod notation;
#[doc(hidden)]
pub mod plan;
#[doc(hidden)]
pub mod practice;
pub mod prediction;
pub mod progress_file;
pub mod question;
mod references;
pub mod review;
pub mod score;
pub mod scorm;
pub mod task;
pub mod text;
pub mod translation;
pub mod trial;
mod unread;
pub mod walkthrough;
pub mod walkthroughs;
