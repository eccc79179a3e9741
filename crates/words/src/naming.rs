//! How the narration refers to nodes and stores.

use faultline_cluster::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_texts::text;

pub fn name(run: &ClusterRun, node: NodeId) -> &str {
    run.world().body(node).name()
}

/// Returns the key of a store, if its design has others of its kind.
pub(super) fn key_among_several(run: &ClusterRun, store: usize) -> Option<&str> {
    let design = &run.blueprint().design;
    design.parts_of(design.kind_of(store)).nth(1).map(|_| design.parts[store].key.as_str())
}

/// Adds the store to a sentence that names none of its nodes, if the design has several of its kind.
pub(super) fn in_store(run: &ClusterRun, store: Option<usize>, sentence: String) -> String {
    match store.and_then(|store| key_among_several(run, store)) {
        Some(store) => text!("said.in_store", store, sentence),
        None => sentence,
    }
}
