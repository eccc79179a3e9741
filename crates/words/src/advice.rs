//! What to try next: the [fixes](faultline_fixes) for the cause of a run's harm. None of them has been run.
//!
//! Where only other requests or an operator can help, the advice says so in a sentence of its own.

use crate::explanation::{Names, causes};
use crate::frame::Figures;
use faultline_cluster::causes::{Cause, Effect, Mechanism, TableCause};
use faultline_cluster::run::ClusterRun;
use faultline_cluster::trouble::RootCause;
use faultline_ledger::loss::LossCause;
use faultline_scenario::kind::Kind;
use faultline_texts::text;

/// Maximum number of fixes in one piece of advice. Users do not read more.
const FIXES_MAX: usize = 2;

/// Returns advice against a root cause of failed requests: the changes that apply to this design.
pub fn against_failures(run: &ClusterRun, cause: &RootCause) -> String {
    text!("advice.try", advice = against_root(run, cause))
}

/// Like [`against_failures`], for a view that says "try" itself.
fn against_root(run: &ClusterRun, cause: &RootCause) -> String {
    let cause = run.cause_with_root(cause);
    let is_whole_part = cause.is_some_and(|cause| {
        cause.mechanism == Mechanism::NoNodeLeft && faultline_fixes::strikes_whole_part(run, cause)
    });
    let otherwise = match cause.map(|cause| cause.mechanism) {
        _ if is_whole_part => text!("advice.whole-part"),
        // The limit belongs to the workload, which no fix changes.
        Some(Mechanism::Refusal(faultline_workload::operation::Cause::ClientBusy)) => {
            text!("advice.client-limit")
        }
        _ => text!("advice.none"),
    };
    cause.and_then(|cause| against(run, cause)).unwrap_or_else(|| otherwise.to_string())
}

/// Adds the advice against failures and against harm to data to the figures of a finished run.
pub fn add_to(figures: &mut Figures, run: &ClusterRun) {
    let all = causes(run, figures);
    figures.failure_advice = run.most_blamed().map(|blamed| {
        // Without its index, a query also holds locks for long, which is only a symptom.
        let fault = run.cause_with_root(&blamed.cause).and_then(|cause| cause.fault);
        let mut own = all.iter().filter(|cause| fault.is_some() && cause.fault == fault);
        own.find(|cause| matches!(run.table_cause(cause), Some(TableCause::DroppedIndex { .. })))
            .and_then(|cause| against(run, cause))
            .unwrap_or_else(|| against_root(run, &blamed.cause))
    });
    let against_worst = |effects: &[Effect]| {
        let effect = effects.iter().find(|effect| all.iter().any(|cause| cause.effect == **effect))?;
        let mut own = Vec::from_iter(all.iter().filter(|cause| cause.effect == *effect));
        own.sort_by_key(|cause| std::cmp::Reverse(cause.count));
        own.into_iter().find_map(|cause| against(run, cause))
    };
    figures.loss_advice = against_worst(&[Effect::LostWrites, Effect::WrongData, Effect::Backlog]);
    figures.stale_advice = against_worst(&[Effect::StaleReads]);
}

fn against(run: &ClusterRun, cause: &Cause) -> Option<String> {
    let (names, design) = (Names::of(run), &run.blueprint().design);
    let mut sentences = Vec::from_iter(beyond_fixes(&names, run, cause));
    let mut last_part = None;
    for change in faultline_fixes::against(run, cause).into_iter().take(FIXES_MAX) {
        let fix = change.title(&change.applied_to(design, run.request_timeout().as_ms_f64())?);
        let part = names.find_part(&change.part)?;
        sentences.push(match last_part.replace(change.part.clone()) {
            None => text!("advice.fix", part, fix),
            Some(last) if last == change.part => text!("advice.or", fix),
            Some(_) => text!("advice.or-at", part, fix),
        });
    }
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

/// Says what no change of the design can do about a cause.
fn beyond_fixes(names: &Names, run: &ClusterRun, cause: &Cause) -> Option<String> {
    let (root, design) = (cause.root.node, &run.blueprint().design);
    let (part, node) = (run.part_of(root), names.node(root));
    let database = design.databases().find(|(own, _)| *own == part).map(|(_, database)| database);
    let is_primary = run.node(root).server().is_some_and(|server| server.is_primary);
    let is_in_ring = design.parts_of(Kind::Ring).next().is_some();
    Some(match cause.mechanism {
        _ if let Some(own) = run.table_cause(cause) => match own {
            TableCause::DroppedIndex { is_back, .. }
                if is_back || run.operations().any(|own| own.ended.is_none()) =>
            {
                text!("advice.index-in-use").to_string()
            }
            TableCause::DroppedIndex { index, .. } => text!("advice.index-again", index),
            TableCause::Offset { request, .. } => text!("advice.keyset", request),
            TableCause::Tombstones { .. } => text!("advice.tombstones").to_string(),
            TableCause::HotKey { values: None, .. } => return None,
            TableCause::HotKey { .. } | TableCause::LargePartition { .. } => {
                text!("advice.bucket").to_string()
            }
        },
        Mechanism::SchemaMismatch => text!("advice.expand-and-contract").to_string(),
        Mechanism::MetadataLock | Mechanism::HotRow if faultline_fixes::is_by_statement(run, cause) => {
            match run.injected_faults()[cause.fault?].spec.changes_schema() {
                true => text!("advice.online-statement").to_string(),
                false => text!("advice.batches").to_string(),
            }
        }
        Mechanism::HotRow => text!("advice.hot-row", node),
        Mechanism::DistributedDeadlock if run.database().is_some() => {
            text!("advice.lock-order-sql").to_string()
        }
        Mechanism::DistributedDeadlock => text!("advice.lock-order").to_string(),
        Mechanism::Failover if database?.delaying_lease_ms().is_some() => {
            text!("advice.shorter-lease").to_string()
        }
        Mechanism::Contention => text!("advice.contention").to_string(),
        Mechanism::LeaseExpiry if database?.config_nodes >= 3 => text!("advice.lease").to_string(),
        Mechanism::SlowCores | Mechanism::SlowDisk if is_primary && database?.replicas > 0 => {
            text!("advice.slow-primary", node)
        }
        Mechanism::BlockedFailover if database?.config_nodes >= 3 => {
            text!("advice.config-majority").to_string()
        }
        Mechanism::Errors => text!("advice.errors").to_string(),
        Mechanism::SlowNetwork => text!("advice.slow-network").to_string(),
        Mechanism::Partition => text!("advice.cut").to_string(),
        Mechanism::DeferredWrite => text!("advice.deferred-write").to_string(),
        Mechanism::Loss(LossCause::Overwritten) if !is_in_ring => text!("advice.lost-update").to_string(),
        Mechanism::Loss(LossCause::Restore)
            if run.deleted_rows().is_some_and(|(all, missing)| all == missing) =>
        {
            text!("advice.restore-earlier").to_string()
        }
        Mechanism::Loss(LossCause::Restore) if run.deleted_rows().is_some() => {
            text!("advice.restore-sooner").to_string()
        }
        Mechanism::Loss(LossCause::Restore) => text!("advice.restore").to_string(),
        _ => return None,
    })
}
