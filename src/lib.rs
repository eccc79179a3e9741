//! Faultline simulates data systems message by message, so that they can be broken on purpose.
//!
//! The code stands in the crates under `crates/`; `ARCHITECTURE.md` is their map. This library gathers them under the
//! paths that programs use, which stay the same from release to release.

pub use faultline_board as board;
pub use faultline_by_hand as by_hand;
pub use faultline_call as call;
pub use faultline_challenge as challenge;
pub use faultline_cluster as cluster;
pub use faultline_compose as compose;
pub use faultline_engine as engine;
pub use faultline_event_log as event_log;
pub use faultline_file_kind as file_kind;
pub use faultline_front as front;
pub use faultline_learn as learn;
pub use faultline_measure as measure;
pub use faultline_on_call as on_call;
#[cfg(all(target_arch = "wasm32", feature = "page"))]
pub use faultline_page as ui;
pub use faultline_quantity as quantity;
pub use faultline_raft as raft;
pub use faultline_report as report;
pub use faultline_ring as ring;
pub use faultline_search as search;
pub use faultline_service as service;
pub use faultline_session as session;
pub use faultline_setting as setting;
pub use faultline_sql as sql;
pub use faultline_sweep as sweep;
pub use faultline_texts as texts;
pub use faultline_transaction as transaction;
pub use faultline_workload as workload;

/// Checkers: they read the history and say what was violated.
pub mod check {
    pub use faultline_check::*;
    pub use faultline_measure::{convergence, durability, updates};
}

/// Interviews, of both format versions.
pub mod interview {
    pub use faultline_guided as guided;
    pub use faultline_interview::*;
}

/// The scenario format, and the scenarios that come with the program.
pub mod scenario {
    pub use faultline_content::presets;
    pub use faultline_scenario::*;
}
