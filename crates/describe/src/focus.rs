//! The rows and operations that a script watches.

use faultline_workload::operation::{KeyId, OperationId};
use std::ops::Range;

/// The rows and operations that a scripted run displays.
#[derive(Clone, Debug, Default)]
pub struct Focus {
    pub keys: Vec<KeyId>,
    /// Restricts the display to these operations and the values that they wrote; `None` shows all operations
    /// on the keys.
    pub operations: Option<Vec<OperationId>>,
    /// Whether an event log's Raft activity is displayed too.
    pub shows_raft: bool,
    /// The operations of statements on rows, which name no key.
    pub statements: Vec<Range<u64>>,
}

impl Focus {
    pub fn has_key(&self, key: KeyId) -> bool {
        self.keys.contains(&key)
    }

    pub fn has_statement(&self, id: OperationId) -> bool {
        self.statements.iter().any(|ids| ids.contains(&id.trunk().in_attempt(0).0))
    }

    pub fn has_operation(&self, id: OperationId) -> bool {
        self.operations.as_ref().is_none_or(|operations| operations.contains(&id))
    }
}

/// The rows and operations that the user is watching, with the facts about the design that a node needs to
/// report on them.
#[derive(Clone, Copy)]
pub struct Watch<'a> {
    pub focus: &'a Focus,
    /// Whether the stored rows hold aggregated event counts instead of ordinary values.
    pub is_tally: bool,
    /// Returns whether the component that this node belongs to stores the given row.
    pub is_stored: &'a dyn Fn(KeyId) -> bool,
}
