//! Plays a script in one cluster, and watches a few rows message by message.
//!
//! A script uses the same nodes, protocols and checkers as generated traffic: it tells a client to send a request, begins a fault,
//! or takes a message off the network. The `runner` sends the steps. The `observer` goes through the run event by event, and keeps
//! a [`Moment`] whenever something happens to a watched row: the `payload` of each message, and each node's [`holdings`]. The `gate`
//! holds messages back. Following one write of a large run uses the observer without any steps.

mod cast;
pub mod consensus;
mod final_rows;
mod gate;
pub mod holdings;
mod moment;
mod observer;
mod payload;
mod runner;
mod statements;
mod steps;
mod sums;

pub use cast::Cast;
pub use faultline_describe::focus::Focus;
pub use faultline_describe::status::Lock;
pub(crate) use final_rows::final_value;
pub use moment::{Answer, Moment, NodeState, Passage, ProcessState, ScriptEvent, UnderWay};
pub(crate) use payload::messages_about;
pub use runner::{Runner, StepResult};
pub use statements::StatementResult;

/// Types that describe what a message says about the rows that a script tracks.
pub mod cargo {
    pub use faultline_describe::payload::{Purpose, RowPayload};
}
