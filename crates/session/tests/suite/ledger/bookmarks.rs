//! Compares the incremental search of a log or queue with a full search, after every event of random runs.

use super::drawn::{open, with_faults};
use faultline_cluster::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_workload::holding::{Holder, Holding, Inspection};
use faultline_workload::operation::KeyId;
use serde_json::Value;

const WATCHED: KeyId = 0;

fn search_fully(run: &ClusterRun, node: NodeId) -> Vec<Holding> {
    let mut inspection = Inspection {
        node,
        now: run.world().now(),
        is_up: true,
        disk: &(),
        key: WATCHED,
        stored_as: &[],
        is_tally: false,
        holdings: Vec::new(),
    };
    run.world().process(node).show(&mut inspection);
    inspection.holdings
}

/// Returns how many searches were skipped, and how many found a change.
fn compare(tree: &Value) -> (u32, u32) {
    let mut session = open(tree);
    let run = &session.clusters()[0];
    let is_channel = |node: &NodeId| run.blueprint().design.parts[run.part_of(*node)].key == "channel";
    let channel = run.world().node_ids().filter(is_channel);
    let mut nodes = Vec::from_iter(channel.map(|node| (node, Vec::new(), None)));
    let (mut skipped, mut changed) = (0, 0);
    while session.step() {
        let run = &session.clusters()[0];
        for (node, bookmarks, before) in &mut nodes {
            if run.world().body(*node).is_down() {
                (*bookmarks, *before) = (Vec::new(), None);
                continue;
            }
            let is_skipped = run.world().process(*node).is_unchanged(&[WATCHED], bookmarks);
            let found = search_fully(run, *node);
            let has_changed = before.as_ref().is_some_and(|before| *before != found);
            assert!(
                !(is_skipped && has_changed),
                "seed {}: at {}, the change from {before:?} to {found:?} was missed",
                tree["seed"],
                session.now()
            );
            skipped += u32::from(is_skipped);
            changed += u32::from(has_changed);
            *before = Some(found);
        }
    }
    (skipped, changed)
}

fn compare_runs(count: usize) {
    for kind in ["event_log", "queue"] {
        let has_kind = |tree: &Value| tree["clusters"][0]["design"]["parts"]["channel"][kind].is_object();
        for tree in (1..).map(with_faults).filter(has_kind).take(count) {
            let (skipped, changed) = compare(&tree);
            assert!(
                changed > 0 && skipped > changed,
                "seed {}: {skipped} skipped, {changed} changed",
                tree["seed"]
            );
        }
    }
}

#[test]
fn a_bookmark_misses_no_change_of_a_watched_row() {
    compare_runs(4);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_bookmark_misses_no_change_in_a_hundred_runs() {
    compare_runs(50);
}
