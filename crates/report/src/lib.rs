//! What a run says when it ends, and its plots.
//!
//! Begin with [`run_report`], the object that `--json` prints; [`truth`], [`script`], [`service`] and [`storage`] are parts of it. [`table`],
//! [`markdown`], [`page`] and [`plots`] write it for people, and [`files`] lists all that can be saved. [`promises`], [`bound`] and
//! [`verdict`] judge a run, and `coverage` says what they could not judge. [`outcome`], [`expression`] and [`sentence`] let lessons and interviews ask about one, and [`questions`]
//! lets the page. [`space_time`] draws the evidence for one violation.

pub mod bound;
pub mod brief;
pub mod broken_promise;
pub mod chart;
pub mod copies;
#[doc(hidden)]
pub mod coverage;
pub mod csv;
pub mod cut_ledger;
pub mod diagram;
pub mod expression;
pub mod files;
pub mod for_page;
pub mod history_check;
pub mod history_file;
mod history_notes;
pub mod markdown;
mod markup;
pub mod outcome;
pub mod page;
pub mod plots;
pub mod promises;
pub mod questions;
pub mod root_causes;
pub mod run_report;
pub mod script;
pub mod sentence;
pub mod series_file;
pub mod service;
pub mod space_time;
pub mod storage;
pub mod table;
pub mod transactions;
pub mod truth;
pub mod verdict;
mod view_evidence;
mod view_promises;
