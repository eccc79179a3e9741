//! Describes the root cause of failures in words.

pub use super::advice::against_failures as advice;
use super::narrator::name;
use faultline_cluster::lock_waits::StuckLocks;
use faultline_cluster::root_cause::{RootCause, Trouble};
use faultline_cluster::run::ClusterRun;
use faultline_texts::text;

/// Describes a root cause in full sentences: the node, its trouble, and the nodes that wait for it.
pub fn describe(run: &ClusterRun, cause: &RootCause) -> String {
    let (node, body) = (name(run, cause.node), run.world().body(cause.node));
    let mut said = match cause.trouble {
        Trouble::Dead if !body.is_machine_dead() => text!("said.root.was_dead", node),
        Trouble::Killed if !body.is_down() || body.is_starting() => text!("said.root.was_killed", node),
        Trouble::Dead => text!("said.root.dead", node),
        Trouble::Killed => text!("said.root.killed", node),
        Trouble::Starting => text!("said.root.starting", node),
        Trouble::Paused => text!("said.root.paused", node),
        // The picture has no single clients.
        Trouble::CutOff { from } if run.node(from).profile().is_client => {
            text!("said.root.cut_off_users", node)
        }
        Trouble::CutOff { from } => text!("said.root.cut_off", node, other = name(run, from)),
        Trouble::BadLink { to } => text!("said.root.bad_link", node, other = name(run, to)),
        Trouble::Slow => text!("said.root.slow", node),
        Trouble::Full => text!("said.root.full", node),
        Trouble::CatchingUp => text!("said.root.catching_up", node),
        Trouble::RetryStorm => text!("said.root.retry_storm", node),
        Trouble::NoRoom => text!("said.root.no_room", node),
        Trouble::HotRow => text!("said.root.hot_row", node),
        Trouble::TableLock => text!("said.root.table_lock", node),
        Trouble::Cold if body.restarted_at().is_none() => text!("said.root.cold_start", node),
        Trouble::Cold => text!("said.root.cold", node),
        Trouble::Restoring => text!("said.root.restoring", node),
        Trouble::ScaledIn => text!("said.root.scaled_in", node),
        Trouble::NoPrimary => text!("said.root.no_primary", node),
        Trouble::TooSlow => text!("said.root.too_slow", node),
        Trouble::Conflicts => text!("said.root.conflicts", node),
        Trouble::Refuses(error) => {
            text!("said.root.refuses", node, error = faultline_measure::cause::describe(error))
        }
        Trouble::Errors => text!("said.root.errors", node),
        Trouble::LeavesOut { backend } => text!("said.root.leaves_out", node, other = name(run, backend)),
    };
    if let Some(last) = cause.through.last() {
        said += &text!("said.root.through", node = name(run, *last));
    }
    if let Some(full) = cause.overloads.filter(|_| cause.trouble != Trouble::ScaledIn) {
        said += &text!("said.root.overloads", node = name(run, full));
    }
    match run.stuck_locks() {
        Some(StuckLocks::Idle(server)) => said += &text!("said.root.idle_locks", node = name(run, server)),
        Some(StuckLocks::DeadlockAcrossShards) => said += text!("said.root.deadlock_across_shards"),
        None => {}
    }
    said
}
