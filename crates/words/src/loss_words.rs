//! Describes in words how writes were lost.

use faultline_cluster::run::ClusterRun;
use faultline_ledger::loss::{Loss, LossCause};
use faultline_measure::written::whole;
use faultline_texts::text;
use faultline_workload::operation::{KeyId, OperationId};

/// Describes why writes were lost, in a clause that names the node.
pub fn describe(run: &ClusterRun, loss: &Loss, writes: u64) -> String {
    at(run.world().body(loss.node).name(), loss.cause, writes)
}

/// Like [`describe`], for a node with the given name.
pub fn at(node: &str, cause: LossCause, writes: u64) -> String {
    match cause {
        LossCause::Failover => text!("loss.failover", node, writes),
        LossCause::Restart => text!("loss.restart", node, writes),
        LossCause::Restore => text!("loss.restore", node, writes),
        LossCause::ReplacedPrimary => text!("loss.replaced_primary", node, writes),
        LossCause::Crash => text!("loss.crash", node, writes),
        LossCause::DiskLost => text!("loss.disk_lost", node, writes),
        LossCause::Retention => text!("loss.retention", node, writes),
        LossCause::Skipped => text!("loss.skipped", node, writes),
        LossCause::DeadLetter => text!("loss.dead_letter", node, writes),
        LossCause::RolledBack => text!("loss.rolled_back", node, writes),
        LossCause::Moved => text!("loss.moved", node, writes),
        LossCause::HintExpired => text!("loss.hint_expired", node, writes),
        LossCause::Resurrected => text!("loss.resurrected", node),
        LossCause::Overtaken => text!("loss.overtaken", node, writes),
        LossCause::Tombstone => text!("loss.tombstone", node, writes),
        LossCause::Overwritten => text!("loss.overwritten", node, writes),
    }
}

/// Returns the narration line for all writes that were lost to the same cause as `latest`.
pub(crate) fn narrate(run: &ClusterRun, latest: &Loss, so_far: u64) -> String {
    let at_others = run.losses().iter().any(|other| other.cause == latest.cause && other.node != latest.node);
    text!("said.lost", lost = whole(so_far), why = describe(run, latest, so_far), at_others)
}

/// Whether a write that a read missed was merely in transit to its store, rather than lost.
pub(super) fn was_on_its_way(run: &ClusterRun, key: KeyId, write: OperationId) -> bool {
    let blueprint = run.blueprint();
    let is_buffered = blueprint.design.is_written_later(blueprint.kind_of(key));
    run.is_write_waiting(key, write) || is_buffered && run.lost_acknowledged_writes() == 0
}
