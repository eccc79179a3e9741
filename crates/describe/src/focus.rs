//! The rows and operations that a script watches.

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
    #[doc(hidden)]
    pub fn has_key(&self, key: KeyId) -> bool {
        self.keys.contains(&key)
    }

    #[doc(hidden)]
    pub fn has_operation(&self, id: OperationId) -> bool {
        self.operations.as_ref().is_none_or(|operations| operations.contains(&id))
    }
}

/// A focus, with what a node needs to know about its design to apply it.
#[derive(Clone, Copy)]
pub struct Watch<'a> {
    pub focus: &'a Focus,
    /// Whether stored rows are sums of events.
    pub is_tally: bool,
    /// Whether the node's part is a store of a row.
    pub is_stored: &'a dyn Fn(KeyId) -> bool,
}
