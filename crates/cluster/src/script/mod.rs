//! Plays a script in one cluster, and watches a few rows message by message.
//!
//! A script uses the same nodes, protocols and checkers as generated traffic: it tells a client to send a request, begins a fault,
//! or takes a message off the network. The `runner` sends the steps. The `observer` goes through the run event by event, and keeps
//! a [`Moment`] whenever something happens to a watched row: which [`cargo`] travels, and each node's [`holdings`]. The `gate`
//! holds messages back. Following one write of a large run uses the observer without any steps.

pub mod cargo;
mod cast;
pub mod consensus;
mod final_rows;
mod gate;
pub mod holdings;
mod moment;
mod observer;
mod runner;
mod steps;

pub use cast::Cast;
pub(crate) use final_rows::final_value;
pub use moment::{Answer, Happening, Lock, Moment, NodeState, Passage, Standing, UnderWay};
pub use runner::{Runner, StepResult};

use faultline_workload::operation::{KeyId, OperationId};

/// What is watched.
#[derive(Clone, Debug, Default)]
pub struct Focus {
    pub keys: Vec<KeyId>,
    /// Only these operations on them, and the values that they wrote; all if there is no list.
    pub operations: Option<Vec<OperationId>>,
    /// Whether the Raft of an event log is watched too.
    pub shows_raft: bool,
}

impl Focus {
    fn has_key(&self, key: KeyId) -> bool {
        self.keys.contains(&key)
    }

    fn has_operation(&self, id: OperationId) -> bool {
        self.operations.as_ref().is_none_or(|operations| operations.contains(&id))
    }
}
