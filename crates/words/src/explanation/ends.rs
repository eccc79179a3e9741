//! Generates the text that says when and why the harm ended.

use super::names::Names;
use super::{MINOR, faults, seconds};
use faultline_cluster::causes::{
    Cause, Effect, End, InjectedFault, Mechanism, Reaction, Recovery, ReleaseHarm,
};
use faultline_cluster::rollout::Rollout;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_scenario::fault::FaultSpec;
use faultline_texts::text;
use std::rc::Rc;

/// Harm that stops within this time after a fault ends is described as ending with the fault.
const FAULT_END_TOLERANCE: SimDuration = SimDuration::from_ms(500);
/// Harm that stops within this time after a recovery action is described as ending with it. Requests sent
/// before the recovery still fail.
const RECOVERY_TOLERANCE: SimDuration = SimDuration::from_ms(1_500);
/// Harm last seen within this time of the end of a run counts as lasting until the end.
const RUN_END_TOLERANCE: SimDuration = SimDuration::from_ms(300);

/// Maximum number of outages whose end is described in one explanation.
const OUTAGES_MAX: usize = 3;

/// Returns the text on when and why the harm of `causes` ended, or that it continues. Stale reads and backlogs get only
/// a brief note if another effect has been described.
pub(super) fn describe(names: &Names, causes: &[&Cause], is_over: bool) -> String {
    let has_fault = causes.iter().any(|cause| cause.fault.is_some());
    let mut sentences = Vec::new();
    let of = |effect: Effect| Vec::from_iter(causes.iter().copied().filter(|cause| cause.effect == effect));
    let others = [Effect::StaleReads, Effect::Backlog, Effect::Slowness].map(of);
    for mut own in outages(of(Effect::Failures)).into_iter().chain(others) {
        let Some(effect) = own.first().map(|cause| cause.effect) else { continue };

        let (last, total) =
            (own.iter().map(|cause| cause.last).max(), own.iter().map(|cause| cause.count).sum::<u64>());
        // A minor cause that stops early says nothing about the end.
        own.retain(|cause| cause.count as f64 >= MINOR * total as f64 || Some(cause.last) == last);
        let (Some(end), Some(last)) = (names.run.end_of(&own), last) else { continue };
        let (at, lasts) = (seconds(last), matches!(end, End::Lasts { .. }));
        let harm = match effect {
            Effect::Failures if !sentences.is_empty() => text!("explanation.end.of-later-failures"),
            Effect::Failures => text!("explanation.end.of-failures"),
            Effect::StaleReads => text!("explanation.end.of-old-reads"),
            Effect::Backlog => text!("explanation.end.of-backlog"),
            _ => text!("explanation.end.of-slowness"),
        };
        let injected = names.run.injected_faults();
        let blamed = Vec::from_iter(own.iter().filter_map(|cause| cause.fault).map(|fault| &injected[fault]));
        let is_operation = blamed.iter().all(|fault| fault.is_operation());
        sentences.push(match (effect, end) {
            // Without a fault, stale reads are the design's normal behaviour.
            (Effect::StaleReads, _) if !has_fault => continue,
            (Effect::StaleReads, _) if !sentences.is_empty() && !lasts => {
                text!("explanation.end.last-old", at)
            }
            (Effect::StaleReads, _) if !sentences.is_empty() => text!("explanation.end.old-goes-on", is_over),
            (Effect::Backlog, _) if !sentences.is_empty() && !lasts => text!("explanation.end.drained", at),
            (Effect::Backlog, _)
                if !sentences.is_empty()
                    && own.iter().any(|cause| matches!(cause.mechanism, Mechanism::Push(_))) =>
            {
                text!("explanation.end.deliveries-wait", is_over)
            }
            _ if !sentences.is_empty() && effect != Effect::Failures => continue,
            (_, End::Lasts { fault_ended: Some(_) })
                if is_over && names.run.world().now().since(last) > RUN_END_TOLERANCE =>
            {
                text!("explanation.end.undecided", at)
            }
            (_, End::Lasts { fault_ended }) if is_over => {
                let has_ended = fault_ended.is_some_and(|end| end < names.run.world().now());
                text!("explanation.end.nothing", has_ended = has_ended && !is_operation)
            }
            (_, End::Lasts { fault_ended }) => {
                text!("explanation.end.not-yet", has_ended = fault_ended.is_some() && !is_operation)
            }
            _ if let Some(rollout) = rollback_of(names, &own) => {
                let (version, began) = (rollout.number, seconds(rollout.rollback_began.unwrap_or(last)));
                text!("explanation.end.rollback", harm, at, version, began, by_canary = rollout.has_failed)
            }
            (_, End::Recovered(Recovery { reaction: Reaction::Conviction, .. }))
                if own.iter().any(|cause| cause.mechanism == Mechanism::Partition) =>
            {
                text!("explanation.end.both-sides", at)
            }
            (Effect::Failures, End::Recovered(recovery)) if last > recovery.at + RECOVERY_TOLERANCE => {
                recovered(names, recovery) + &text!("explanation.end.recovery", at)
            }
            (_, End::Recovered(recovery)) => recovered(names, recovery),
            // An administrative operation is permanent, and so is a loss, so the text must not speak of a recovery.
            (Effect::StaleReads, End::FaultEnded { .. })
                if is_operation
                    || own
                        .iter()
                        .any(|cause| cause.last == last && cause.mechanism == Mechanism::ReadAfterLoss) =>
            {
                text!("explanation.end.last-old", at)
            }
            (_, End::FaultEnded { at: ended, futile }) => {
                let is_instant = blamed.iter().all(|fault| fault.ended == Some(fault.began));
                let restart = |node: &NodeId| {
                    let started = names.run.world().body(*node).restarted_at()?;
                    let is_end = started > ended + FAULT_END_TOLERANCE
                        && last.max(started).since(last.min(started)) < FAULT_END_TOLERANCE;
                    is_end.then_some((*node, started))
                };
                let restarted = own.iter().flat_map(|cause| &cause.nodes).find_map(restart);
                let mut sentence = match last.since(ended) {
                    _ if is_instant => text!("explanation.end.settled", at),
                    lag if lag < FAULT_END_TOLERANCE && own.iter().any(|cause| cause.after_end > 0) => {
                        text!("explanation.end.sent-during", is_operation, ended = seconds(ended))
                    }
                    lag if lag >= FAULT_END_TOLERANCE
                        && let Some((node, started)) = restarted =>
                    {
                        let (node, ended) = (names.widest(&[node]), seconds(ended));
                        text!("explanation.end.restart", harm, ended, node, at = seconds(started))
                    }
                    lag if lag < FAULT_END_TOLERANCE => {
                        text!("explanation.end.fault", harm, is_operation, ended = seconds(ended))
                    }
                    _ => text!("explanation.end.after-fault", harm, is_operation, ended = seconds(ended), at),
                };
                sentence.extend(
                    futile.map(|failover| text!("explanation.end.futile", at = seconds(failover.at))),
                );
                sentence
            }
            (Effect::Failures, _)
                if own.iter().all(|cause| {
                    matches!(cause.mechanism, Mechanism::SlowDetection | Mechanism::Partition)
                }) =>
            {
                text!("explanation.end.other-nodes", at)
            }
            _ if blamed.iter().any(|fault| matches!(fault.spec, FaultSpec::AddField { .. })) => {
                text!("explanation.end.upgraded", harm, at)
            }
            _ if has_fault && names.run.causes().iter().any(|other| takes_over(other, effect, last)) => {
                text!("explanation.end.anyway", at)
            }
            _ => match ended_at(injected, causes, last) {
                Some(other) => {
                    let other = faults::sentence(std::slice::from_ref(names), &other.spec);
                    text!("explanation.end.other-fault", harm, at, other)
                }
                None => text!("explanation.end.subsided", harm, at, has_fault),
            },
        });
    }
    let has = |effect: Effect| has_fault && causes.iter().any(|cause| cause.effect == effect);
    if has(Effect::LostWrites) {
        sentences.push(text!("explanation.end.lost").to_string());
    } else if has(Effect::WrongData) && sentences.is_empty() && is_over {
        sentences.push(match names.run.deleted_rows() {
            Some((deleted, missing @ 1..)) if missing < deleted => text!(
                "explanation.end.some-restored",
                count = faultline_measure::written::whole(deleted - missing)
            ),
            _ => text!("explanation.end.wrong").to_string(),
        });
    }
    sentences.join(" ")
}

/// Returns the rolled-back release whose version did the harm of `causes`.
fn rollback_of<'a>(names: &Names<'a>, causes: &[&Cause]) -> Option<&'a Rollout> {
    let is_of_version = |cause: &&&Cause| {
        matches!(cause.mechanism, Mechanism::Release(ReleaseHarm::Errors | ReleaseHarm::Slower))
    };
    let (run, faults) = (names.run, causes.iter().filter(is_of_version).filter_map(|cause| cause.fault));
    faults.flat_map(|fault| run.rollouts_of(fault)).find(|rollout| rollout.rollback_began.is_some())
}

/// Whether harm that needs no fault continues an effect that was attributed to a fault until `last`.
fn takes_over(cause: &Cause, effect: Effect, last: SimTime) -> bool {
    (cause.effect, cause.fault) == (effect, None)
        && cause.first <= last + FAULT_END_TOLERANCE
        && cause.last > last + RECOVERY_TOLERANCE
}

/// Groups causes of failures into separate outages, which share no fault and have a failure-free gap between
/// them. Returns only the last `OUTAGES_MAX`.
fn outages(mut causes: Vec<&Cause>) -> Vec<Vec<&Cause>> {
    causes.sort_by_key(|cause| cause.first);
    let mut outages: Vec<Vec<&Cause>> = Vec::new();
    for cause in causes {
        let is_same_outage =
            |other: &&Cause| other.fault == cause.fault || cause.first <= other.last + RECOVERY_TOLERANCE;
        let joined =
            outages.iter().position(|outage| outage.iter().any(is_same_outage)).unwrap_or(outages.len());
        let mut outage = outages.split_off(joined).concat();
        outage.push(cause);
        outages.push(outage);
    }
    outages.split_off(outages.len().saturating_sub(OUTAGES_MAX))
}

/// Finds an administrative operation, or a fault blamed by one of `causes`, that ended at about the time
/// `at`.
fn ended_at<'a>(
    injected: &'a [Rc<InjectedFault>],
    causes: &[&Cause],
    at: SimTime,
) -> Option<&'a InjectedFault> {
    let is_near = |end: SimTime| end.max(at).since(end.min(at)) < FAULT_END_TOLERANCE;
    let is_blamed = |index: usize| causes.iter().any(|cause| cause.fault == Some(index));
    let (_, fault) = injected.iter().enumerate().rfind(|(index, fault)| {
        (fault.is_operation() || is_blamed(*index)) && fault.ended.is_some_and(is_near)
    })?;
    Some(fault)
}

fn recovered(names: &Names, recovery: Recovery) -> String {
    let (node, at) = (names.widest(&[recovery.node]), seconds(recovery.at));
    match recovery.reaction {
        Reaction::Promotion => text!("explanation.end.promotion", node, at),
        Reaction::Conviction => text!("explanation.end.conviction", node, at),
        Reaction::Ejection => text!("explanation.end.ejection", node, at),
        Reaction::Degradation => text!("explanation.end.degradation", node, at),
        Reaction::Scaling => text!("explanation.end.scaling", node, at),
        _ => text!("explanation.end.rebalance", node, at),
    }
}
