//! Describes the root cause of failures in words.

use crate::explanation::{Names, sentence};
use faultline_cluster::run::ClusterRun;
use faultline_cluster::trouble::RootCause;

/// Describes one of a run's root causes as its [explanation](crate::explanation) does: the fault, and the mechanism
/// by which it did harm. For any other root cause, names its node and its trouble.
pub fn describe(run: &ClusterRun, cause: &RootCause) -> String {
    match run.cause_with_root(cause) {
        Some(cause) => sentence(&Names::of(run), cause),
        None => format!("**{}**: {}.", run.world().body(cause.node).name(), cause.trouble.name()),
    }
}
