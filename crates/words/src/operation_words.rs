//! Sentences about operations, such as a join or a shard split: their steps, whom they wait for, and why they
//! fail.

use crate::active::BegunFault;
use crate::answers::milliseconds;
use crate::frame::Severity;
use crate::naming::{key_among_several, name};
use crate::size_words::long_time;
use faultline_cluster::causes::InjectedFault;
use faultline_cluster::operations::Operation;
use faultline_cluster::run::ClusterRun;
use faultline_describe::operation::{Failure, Wait};
use faultline_engine::NodeId;
use faultline_measure::written::whole;
use faultline_ring::event::RingEvent;
use faultline_ring::ring_status::{Move, MoveEnd};
use faultline_scenario::fault::FaultSpec;
use faultline_texts::{filled, separator, text};
use std::rc::Rc;

/// Returns whether a node's latest operation is a join of a ring whose new nodes stream nothing.
fn skips_bootstrap(run: &ClusterRun, node: NodeId) -> bool {
    let ring = run.blueprint().design.ring_at(run.part_of(node));
    let is_join = |fault: &&Rc<InjectedFault>| matches!(&fault.spec, FaultSpec::Join { node: name } if run.blueprint().directory.find(name) == Some(node));
    ring.is_some_and(|ring| !ring.auto_bootstrap)
        && run.injected_faults().iter().rfind(is_join).is_some_and(|join| join.ended.is_none())
}

/// Returns the sentence for a step of a ring node that joins, leaves or replaces another node. A failure is
/// narrated with its operation.
pub(super) fn ring_change(run: &ClusterRun, event: &RingEvent) -> Option<String> {
    let (node, text) = match *event {
        RingEvent::Received { node, .. } if skips_bootstrap(run, node) => return None,
        RingEvent::Received { node, rows } => {
            return Some(text!("said.received", node = name(run, node), rows));
        }
        RingEvent::MoveBegins { node, what: Move::Join } => (node, text!("said.joins")),
        RingEvent::MoveBegins { node, what: Move::Leave } => (node, text!("said.leaves")),
        RingEvent::MoveBegins { node, what: Move::Replace } => (node, text!("said.replaces")),
        RingEvent::HandsOver { node } if skips_bootstrap(run, node) => {
            (node, text!("said.serves-without-rows"))
        }
        RingEvent::HandsOver { node } => (node, text!("said.hands_over")),
        RingEvent::MoveOver { node, what: Move::Leave, end: MoveEnd::Done } => (node, text!("said.has_left")),
        RingEvent::MoveOver { node, end: MoveEnd::Done, .. } => (node, text!("said.is_part_of_ring")),
        _ => return None,
    };
    Some(filled(text, "node", &[&name(run, node)]))
}

/// Returns the sentence for an operation that waits or has ended. `None` if the store's own events say it.
pub(crate) fn narrate(run: &ClusterRun, operation: &Operation) -> Option<(Severity, String)> {
    let fault = match key_among_several(run, operation.part) {
        Some(database) => FaultSpec::clone(&operation.fault).on_database(database).describe(),
        None => operation.fault.describe(),
    };
    let mover = match &*operation.fault {
        FaultSpec::Join { node } | FaultSpec::Leave { node } | FaultSpec::Replace { by: node, .. } => {
            Some(node)
        }
        _ => None,
    };
    Some(match (&operation.wait, &operation.failure) {
        (Some(wait), _) => {
            (Severity::Warning, text!("said.operation.waits", fault, wait = waiting(run, wait)))
        }
        (_, Some(Failure::Cancelled)) if matches!(*operation.fault, FaultSpec::Sql { .. }) => {
            (Severity::Plain, text!("said.operation.statement_cancelled").to_string())
        }
        (_, Some(Failure::Cancelled)) => (Severity::Plain, text!("said.ring_change_given_up", node = mover?)),
        (_, Some(Failure::NoBackup)) => return None,
        (_, Some(failure)) => {
            (Severity::Warning, text!("said.operation.failed", fault, reason = reason(run, failure)))
        }
        _ if matches!(*operation.fault, FaultSpec::Sql { .. }) && operation.ended.is_some() => {
            let time = milliseconds(operation.ended?.since(operation.began).as_ms_f64());
            let sentence = match operation.rows {
                0 => text!("said.operation.statement_done", time),
                count => text!("said.operation.statement_done_on", time, rows = whole(count), count),
            };
            (Severity::Plain, sentence)
        }
        _ if operation.was_in_doubt && mover.is_none() => {
            (Severity::Good, text!("said.operation.done", fault))
        }
        _ => return None,
    })
}

/// Adds to a fault's label that one of its operations has failed or, `with_waits`, that one waits.
pub fn labelled(label: String, fault: Option<&BegunFault>, runs: &[ClusterRun], with_waits: bool) -> String {
    let state = |(cluster, run): (usize, &ClusterRun)| {
        fault?.operations_in(cluster, run).find_map(|operation| match (&operation.failure, &operation.wait) {
            (Some(failure), _) if *failure != Failure::Cancelled => {
                let mut reason = reason(run, failure);
                // A fault that names no database acts on all of them, and may have succeeded in the others.
                if let Some(store) = key_among_several(run, operation.part)
                    && run.shard_map(operation.part).is_some()
                    && operation.fault.database().is_none()
                {
                    reason = format!("{store}: {reason}");
                }
                Some(text!("said.operation.label.failed", label, reason))
            }
            (_, Some(wait)) if with_waits => {
                Some(text!("said.operation.label.waits", label, wait = waiting(run, wait)))
            }
            (None, None) if with_waits && operation.ended.is_none() => {
                let time = long_time(run.bulk_work_left(operation.part)?);
                Some(text!("said.operation.label.needs", label, time))
            }
            _ => None,
        })
    };
    runs.iter().enumerate().find_map(state).map_or_else(|| label.clone(), |label| label.replace("**", ""))
}

/// Says how long a fault's operations still need to copy or rewrite tables, in the run that needs longest.
pub fn time_left(fault: Option<&BegunFault>, runs: &[ClusterRun]) -> Option<String> {
    let of_run = |(cluster, run): (usize, &ClusterRun)| {
        let running = fault?.operations_in(cluster, run).filter(|own| own.ended.is_none());
        running.filter_map(|own| run.bulk_work_left(own.part)).max()
    };
    runs.iter().enumerate().filter_map(of_run).max().map(long_time)
}

/// Returns a sentence for each operation of a run that has failed, still waits or still copies.
pub fn unfinished(run: &ClusterRun) -> impl Iterator<Item = String> + '_ {
    // The story has a line of its own for a restore without a backup.
    let narrated = run.operations().filter_map(|operation| match &operation.failure {
        Some(failure @ Failure::NoBackup) => Some((
            Severity::Warning,
            text!("said.operation.failed", fault = operation.fault.describe(), reason = reason(run, failure)),
        )),
        _ => narrate(run, operation),
    });
    let copying =
        run.operations().filter(|own| own.ended.is_none() && own.wait.is_none()).filter_map(|own| {
            let time = long_time(run.bulk_work_left(own.part).filter(|left| left.0 > 0)?);
            Some(text!("said.operation.unfinished", fault = own.fault.describe(), time))
        });
    narrated
        .filter(|(severity, _)| *severity == Severity::Warning)
        .map(|(_, sentence)| sentence)
        .chain(copying)
}

/// Says what an operation waits for, as a clause.
pub fn waiting(run: &ClusterRun, wait: &Wait) -> String {
    match wait {
        Wait::Nodes(nodes) => text!("said.operation.wait.nodes", nodes = names(run, nodes)),
        Wait::Turn(Some(node)) => text!("said.operation.wait.mover", node = name(run, *node)),
        _ => text!("said.operation.wait.turn").to_string(),
    }
}

/// Says why an operation has failed, as a clause.
pub fn reason(run: &ClusterRun, failure: &Failure) -> String {
    let reason = match failure {
        Failure::Down(nodes) => return text!("said.operation.down", nodes = names(run, nodes)),
        Failure::Silent(nodes) if !nodes.is_empty() => {
            return text!("said.operation.silent", nodes = names(run, nodes));
        }
        Failure::NotMember(node) => return text!("said.operation.not_member", node = name(run, *node)),
        Failure::NotDead(node) => return text!("said.operation.not_dead", node = name(run, *node)),
        Failure::OtherRegion(node) => return text!("said.operation.other_region", node = name(run, *node)),
        Failure::Statement(message) => {
            return text!("said.operation.refused", message = message.replace("**", "* *"));
        }
        Failure::NoPrimary => text!("said.operation.no_primary"),
        Failure::DiskFull => text!("said.operation.disk_full"),
        Failure::Locked => text!("said.operation.locked"),
        Failure::Silent(_) | Failure::NotTakenOver => text!("said.operation.not_taken_over"),
        Failure::AlreadyMember => text!("said.operation.already_member"),
        Failure::TooFewMembers => text!("said.operation.too_few"),
        Failure::FixedRing => text!("said.operation.fixed_ring"),
        Failure::NoSuchShard => text!("said.operation.no_such_shard"),
        Failure::NoSpareShard => text!("said.operation.no_spare"),
        Failure::OutsideRange => text!("said.operation.outside_range"),
        Failure::NotAdjacent => text!("said.operation.not_adjacent"),
        Failure::PausesTooLong => text!("said.operation.pauses"),
        Failure::CopyDiffers => text!("said.operation.copy_differs"),
        Failure::NoLeader => text!("said.operation.no_leader"),
        Failure::NoConfigService => text!("said.operation.no_config"),
        Failure::NoReplica => text!("said.operation.no_replica"),
        Failure::ShardBusy => text!("said.operation.busy"),
        Failure::NoBackup => text!("said.operation.no_backup"),
        _ => text!("said.operation.cancelled"),
    };
    reason.to_string()
}

fn names(run: &ClusterRun, nodes: &[NodeId]) -> String {
    Vec::from_iter(nodes.iter().map(|node| format!("**{}**", name(run, *node)))).join(separator())
}
