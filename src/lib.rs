//! Faultline simulates data systems message by message, so that they can be broken on purpose.
//!
//! This library runs scenarios from Rust: [`scenario::parse`] reads one, a [`session::Session`] simulates it, and a
//! [`report::run_report::RunReport`] has the results. `docs/library.md` has an example.

/// Reads scenario files.
pub mod scenario {
    pub use faultline_scenario::parse::parse;
    pub use faultline_scenario::{Scenario, ScenarioError};
}

/// Simulates a scenario.
pub mod session {
    pub use faultline_session::Session;
}

/// Reports on a run.
pub mod report {
    /// The report that `faultline run --json` prints.
    pub mod run_report {
        pub use faultline_report::run_report::{ClusterReport, RunReport};
    }
}
