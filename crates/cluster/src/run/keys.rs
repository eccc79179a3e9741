//! Queries about one key, for the picture that follows it.

use super::ClusterRun;
use crate::script::holdings::{self, Holding};
use faultline_engine::NodeId;
use faultline_engine::world::InFlight;
use faultline_node::part::Part;
use faultline_workload::operation::KeyId;

impl ClusterRun {
    /// Returns the nodes of a part, with the queries that span them.
    pub fn store(&self, part: usize) -> Part<'_> {
        self.view().part(part)
    }

    /// Returns the rows that a part stores for a key: the key itself, the rows of its sums, or none.
    pub fn rows_of(&self, part: usize, key: KeyId) -> Vec<KeyId> {
        self.blueprint().stored_keys(part, key)
    }

    /// Returns every value that a node holds for a key.
    pub fn holdings(&self, node: NodeId, key: KeyId) -> Vec<Holding> {
        holdings::of_node(self.view(), node, key)
    }

    /// Returns the messages in flight that name a key.
    pub fn messages_about(&self, key: KeyId) -> Vec<InFlight> {
        crate::script::messages_about(self.view(), key)
    }
}
