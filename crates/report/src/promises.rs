//! Evaluates a [`Promise`] against a run. Scenario checks and the fault search share this code, so they agree.
//!
//! Each promise covers a set of operations:
//!
//! | promise | covers |
//! |---|---|
//! | `no-acknowledged-write-lost`, `each-effect-once` | every acknowledged write |
//! | `one-primary` | every write that the primary of a database or a memory store confirmed, also in a copy |
//! | `never-older-than` | every successful read of a row |
//! | `linearizable` | every read and write of a row |
//! | `every-view-counted-once` | every acknowledged view |
//! | `answered`, `available`, `back-within` | every request |
//! | `p99-below` | every successful operation |
//! | `stores-agree` | every row that two parts are to have |
//! | `serializable`, `snapshot-isolation`, `never-negative` | every transaction, and every request of several steps |
//! | `total-unchanged` | every row of a kind of data that keeps its total |
//! | `no-rows` | every committed row of the tables that its query reads |
//! | `every-message-delivered`, `delivered-once`, `delivered-in-order`, `delivered-within` | every message for a gateway |
//!
//! A promise is broken if a covered operation breaks it. Otherwise it is undecided if some covered operations were not judged
//! (`coverage.rs`, and the limits of checkers), and kept if all were. A promise that covers no operation of a run is kept, and
//! says so.
//!
//! A request that still waits can break a promise too. Such a promise is judged on a copy of the run in which those
//! requests have ended ([`waiting`](crate::waiting)).

use crate::copies::CopiesReport;
use crate::coverage::{
    Unjudged, unjudged_ages, unjudged_chains, unjudged_copies, unjudged_copy_reads, unjudged_counters,
    unjudged_events, unjudged_reads, unjudged_results, unjudged_sums, unjudged_transactions, unjudged_writes,
    unrecorded_operations,
};
use crate::linearize::{Linearized, linearize};
use crate::recovery;
use crate::verdict::Verdict;
use crate::view_promises::{Exceptions, lost_views, miscounted_views};
use faultline_check::dependencies::Level;
use faultline_check::violation::{Broken, Violation};
use faultline_cluster::copies::CopyNow;
use faultline_cluster::run::ClusterRun;
use faultline_engine::SimDuration;
use faultline_engine::SimTime;
use faultline_measure::recorder::Counts;
use faultline_measure::written::whole;
use faultline_quantity::Unit;
use faultline_scenario::design::{Content, Design};
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_scenario::promise::Promise;
use faultline_scenario::requests::programs;
use faultline_scenario::schema::{Scenario, WorkloadSection};
use faultline_session::schedule::FaultSchedule;
use faultline_texts::text;
use faultline_words::transaction_words::{anomaly_name, describe_cycle, row_name};
use serde::{Deserialize, Serialize};

/// The result of checking a guarantee, such as "no lost writes", against a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PromiseStatus {
    pub is_broken: bool,
    /// `false` if no violation was found but some relevant operations were not checked. `said` then gives the
    /// reason.
    pub is_decided: bool,
    /// The measured value, in the unit of the guarantee's limit. For a guarantee without a limit, the number
    /// of violations.
    pub amount: f64,
    /// The measurement as a clause, such as `14 acknowledged writes are lost`.
    pub said: String,
    /// The time at which the guarantee was violated, if the checker reports one.
    pub at: Option<SimTime>,
    /// If the check was inconclusive, the ids of the components whose operations were not examined.
    #[serde(default)]
    pub unjudged_parts: Vec<String>,
}

/// Why a guarantee does not apply to a design, as a clause.
#[derive(Clone, Copy)]
enum Misfit {
    /// The workload lacks reads or writes. A script or recorded traffic can still have them.
    NoTraffic(&'static str),
    /// The design has no operation to which the guarantee applies.
    CoversNothing(&'static str),
    /// The design has operations to which the guarantee applies, but no checker for them.
    NoChecker(&'static str),
}

/// Returns why a guarantee does not apply to a design, or `None` if it applies.
pub fn misfit(promise: Promise, design: &Design, workload: &WorkloadSection) -> Option<&'static str> {
    let only_writes = workload.reads == 0.0 && workload.requests.is_empty() && workload.probes.is_none();
    let only_reads = workload.reads == 1.0 && workload.requests.is_empty();
    let (Misfit::NoTraffic(why) | Misfit::CoversNothing(why) | Misfit::NoChecker(why)) =
        misfit_under(promise, design, workload, (only_reads, only_writes))?;
    Some(why)
}

fn misfit_under(
    promise: Promise,
    design: &Design,
    workload: &WorkloadSection,
    (only_reads, only_writes): (bool, bool),
) -> Option<Misfit> {
    use Misfit::{CoversNothing, NoChecker, NoTraffic};
    let counts_views = design.service().is_some();
    let writes_twice = |data: &str| {
        !design.copies_of(data).is_empty()
            || (0..design.parts.len())
                .any(|part| design.asked_for(part, data).filter(|to| design.is_store(*to)).count() > 1)
    };
    match promise {
        Promise::Answered { .. }
        | Promise::Available { .. }
        | Promise::P99Below { .. }
        | Promise::BackWithin { .. } => None,
        Promise::EveryMessageDelivered
        | Promise::DeliveredOnce
        | Promise::DeliveredInOrder
        | Promise::DeliveredWithin { .. } => design
            .parts_of(Kind::Gateway)
            .next()
            .is_none()
            .then(|| CoversNothing(text!("promise.misfit.no-gateway"))),
        Promise::NoRows { .. } => {
            (!faultline_scenario::tables::has_tables(design)).then(|| NoChecker(text!("rule.no-tables")))
        }
        Promise::EveryViewCountedOnce if !design.counts_events() && design.aggregators().next().is_some() => {
            Some(NoChecker(text!("promise.misfit.no-sum-store")))
        }
        Promise::EveryViewCountedOnce if !design.counts_events() && design.has_counters() => {
            Some(NoChecker(text!("promise.misfit.no-views")))
        }
        Promise::EveryViewCountedOnce if !design.counts_events() => {
            Some(CoversNothing(text!("promise.misfit.no-views")))
        }
        // Events can also stand for reads.
        Promise::EveryViewCountedOnce if !counts_views => None,
        _ if only_reads => Some(NoTraffic(text!("promise.misfit.no-writes"))),
        Promise::EveryViewCountedOnce | Promise::NoAcknowledgedWriteLost => None,
        _ if counts_views => Some(NoChecker(text!("promise.misfit.views"))),
        Promise::Linearizable | Promise::NeverOlderThan { .. } => {
            only_writes.then(|| NoTraffic(text!("promise.misfit.no-reads")))
        }
        Promise::OnePrimary => {
            let has_primary = |part: &usize| match &design.parts[*part].content {
                Content::Cache(cache) => cache.replica && design.is_store(*part),
                content => matches!(content, Content::Database(_)),
            };
            (!design.reached().iter().any(has_primary))
                .then(|| CoversNothing(text!("promise.misfit.no-primary")))
        }
        Promise::StoresAgree
            if unjudged_sums(design).is_some()
                || faultline_scenario::database::has_copies(design, workload) =>
        {
            None
        }
        Promise::StoresAgree => (!design.kinds(workload).any(writes_twice))
            .then(|| CoversNothing(text!("promise.misfit.one-store"))),
        Promise::Serializable | Promise::SnapshotIsolation if design.has_counters() => {
            Some(NoChecker(text!("promise.misfit.counters")))
        }
        Promise::Serializable | Promise::SnapshotIsolation => {
            let has_steps = workload.requests.values().any(|request| request.steps.len() > 1)
                || design.kinds(workload).any(|data| design.adds_by_overwriting(data, workload));
            (!has_steps).then(|| CoversNothing(text!("promise.misfit.no-steps")))
        }
        Promise::TotalUnchanged => (!workload.data.values().any(|data| data.keeps_total))
            .then(|| CoversNothing(text!("promise.misfit.no-total"))),
        Promise::EachEffectOnce if design.parts_of(Kind::ThirdParty).next().is_some() => None,
        Promise::NeverNegative | Promise::EachEffectOnce => {
            programs(workload).next().is_none().then(|| CoversNothing(text!("promise.misfit.no-programs")))
        }
    }
}

/// Returns whether a guarantee that a scenario checks applies to a design. The scenario's script can have
/// transactions that its workload lacks.
pub fn applies(promise: Promise, design: &Design, scenario: &Scenario) -> bool {
    promise.is_about_transactions() && scenario.script.is_some()
        || misfit(promise, design, &scenario.workload).is_none()
}

/// Evaluates a guarantee that a scenario checks, even if it does not apply to the design. Also returns
/// whether it was measured.
pub(crate) fn checked(
    promise: Promise,
    run: &ClusterRun,
    scenario: &Scenario,
    script: &FaultSchedule,
) -> (PromiseStatus, bool) {
    let (design, recorder) = (&run.blueprint().design, run.drained().recorder());
    // The operations of the run count, not those that the workload would have generated.
    let traffic = (!recorder.has_writes, !recorder.has_reads);
    let misfit = misfit_under(promise, design, &scenario.workload, traffic);
    match misfit.filter(|_| !applies(promise, design, scenario)) {
        None => (PromiseStatus::of(promise, run, script), true),
        Some(Misfit::NoTraffic(why) | Misfit::CoversNothing(why)) => (covers_nothing(why), false),
        Some(Misfit::NoChecker(why)) => {
            (undecided(Unjudged::because(text!("promise.unjudged.misfit", why))), false)
        }
    }
}

/// Describes the operations to which a guarantee applies but which no checker examined. History checkers
/// report their own limits.
fn unjudged(promise: Promise, run: &ClusterRun, script: &FaultSchedule) -> Option<Unjudged> {
    match promise {
        Promise::NoAcknowledgedWriteLost | Promise::NeverOlderThan { .. } if run.has_unfollowed_rows() => {
            Some(Unjudged::because(text!("promise.unjudged.too-long")))
        }
        Promise::NoAcknowledgedWriteLost | Promise::NeverOlderThan { .. } if run.has_unfollowed_cells() => {
            Some(Unjudged::because(text!("rule.unfollowed-cells")))
        }
        Promise::StoresAgree | Promise::EachEffectOnce
            if let Some(sums) = unjudged_sums(&run.blueprint().design) =>
        {
            Some(sums)
        }
        Promise::EveryViewCountedOnce => {
            unjudged_events(&run.blueprint().design, !script.faults().is_empty())
        }
        Promise::StoresAgree if let Some(chained) = unjudged_chains(&run.blueprint().design) => Some(chained),
        Promise::StoresAgree if !script.faults().is_empty() => unjudged_copies(run),
        Promise::Serializable | Promise::SnapshotIsolation
            if let Some(counters) = unjudged_counters(&run.blueprint().design) =>
        {
            Some(counters)
        }
        Promise::EachEffectOnce if run.has_dropped_effects() => {
            Some(Unjudged::because(text!("promise.unjudged.too-long")))
        }
        Promise::EachEffectOnce if let count @ 1.. = run.pending_redeliveries() => {
            Some(Unjudged::because(text!("promise.unjudged.redeliveries", count)))
        }
        Promise::NoAcknowledgedWriteLost | Promise::EachEffectOnce => Unjudged::in_run(run, unjudged_writes),
        // A count does not say which changes it lacks, so the age of a stale one is only a lower bound.
        Promise::NeverOlderThan { ms }
            if ms < run.world().now().as_ms_f64()
                && let Some(counters) = unjudged_ages(run) =>
        {
            Some(counters)
        }
        Promise::NeverOlderThan { ms } => Unjudged::in_run(run, unjudged_reads)
            .or_else(|| unjudged_results(run))
            .or_else(|| unjudged_copy_reads(run, SimDuration::from_ms_f64(ms))),
        Promise::Linearizable => Unjudged::in_run(run, unrecorded_operations)
            .or_else(|| unjudged_results(run))
            .or_else(|| unjudged_copy_reads(run, SimDuration::ZERO)),
        Promise::Serializable
        | Promise::SnapshotIsolation
        | Promise::TotalUnchanged
        | Promise::NeverNegative => Unjudged::in_run(run, unjudged_transactions),
        // `delivery_promises.rs` finds these itself.
        Promise::EveryMessageDelivered
        | Promise::DeliveredOnce
        | Promise::DeliveredInOrder
        | Promise::DeliveredWithin { .. } => None,
        // These are counted or compared for all rows.
        Promise::Answered { .. }
        | Promise::Available { .. }
        | Promise::P99Below { .. }
        | Promise::BackWithin { .. }
        | Promise::OnePrimary
        | Promise::NoRows { .. }
        | Promise::StoresAgree => None,
    }
}

impl PromiseStatus {
    /// Checks a guarantee against a run's current state, and against the outcomes of the requests that still wait.
    /// For [`Promise::Linearizable`], the run must have kept its history.
    pub fn of(promise: Promise, run: &ClusterRun, script: &FaultSchedule) -> PromiseStatus {
        let status =
            crate::waiting::status(promise, run, |run| PromiseStatus::of_ended(promise, run, script));
        let said = if !matches!(promise, Promise::BackWithin { .. }) || status.verdict() != Verdict::Kept {
            return status;
        } else if recovery::has_unfinished_fault(run, script) {
            text!("promise.unjudged.fault-lasts").to_string()
        } else if recovery::is_under_way(run, script) {
            text!("promise.unjudged.not-back", time = Unit::Ms.written(status.amount))
        } else {
            return status;
        };
        PromiseStatus { amount: status.amount, ..undecided(Unjudged::because(said)) }
    }

    /// Checks a guarantee against the requests that have ended.
    fn of_ended(promise: Promise, run: &ClusterRun, script: &FaultSchedule) -> PromiseStatus {
        let status = PromiseStatus::of_judged(promise, run, script);
        if status.is_broken {
            return status;
        }
        unjudged(promise, run, script).map_or(status, undecided)
    }

    pub fn verdict(&self) -> Verdict {
        Verdict::of(self.is_broken, self.is_decided)
    }

    /// Checks a guarantee against only the operations that checkers examined.
    fn of_judged(promise: Promise, run: &ClusterRun, script: &FaultSchedule) -> PromiseStatus {
        let recorder = run.recorder();
        let time = |ms| Unit::Ms.written(ms);
        let copies = || CopiesReport::of(run).unwrap_or_default();
        match promise {
            // In a conflict, one write is overwritten by another that did not know of it.
            Promise::NoAcknowledgedWriteLost | Promise::Linearizable | Promise::OnePrimary
                if run.conflicts() > 0 =>
            {
                counted(run.conflicts(), |count| text!("promise.found.conflicts", count))
            }
            Promise::NoAcknowledgedWriteLost
                if run.lost_acknowledged_writes() == 0 && run.missing_rows() > 0 =>
            {
                counted(run.missing_rows(), |count| text!("promise.found.rows-missing", count))
            }
            Promise::NoAcknowledgedWriteLost
                if run.lost_acknowledged_writes() == 0 && has_counted_writes(run) =>
            {
                of_views(lost_views(run))
            }
            Promise::NoAcknowledgedWriteLost => {
                let lost = run.lost_acknowledged_writes();
                let has_none = recorder.outcomes_by_kind[1].ok == 0 && recorder.acknowledged_writes() == 0;
                if lost == 0 && has_none {
                    return covers_nothing(text!("promise.found.no-write"));
                }
                match run.writes_waiting().filter(|waiting| lost == 0 && *waiting > 0) {
                    Some(count) => measured(0.0, false, text!("promise.found.lost-none-waiting", count)),
                    None => counted(lost, |count| text!("promise.found.lost", count)),
                }
            }
            Promise::Linearizable | Promise::NeverOlderThan { .. }
                if !recorder.has_reads
                    && recorder.scans.count() + recorder.tops.count() + recorder.joins.count() > 0 =>
            {
                covers_nothing(text!("promise.found.only-queries"))
            }
            Promise::NoRows { query } => crate::rules::status(run, query),
            Promise::EveryMessageDelivered
            | Promise::DeliveredOnce
            | Promise::DeliveredInOrder
            | Promise::DeliveredWithin { .. } => crate::delivery_promises::status(promise, run),
            Promise::Linearizable => linearizable(run),
            Promise::NeverOlderThan { ms } => {
                let age = recorder.stale_age_max.as_ms_f64();
                measured(age, age > ms, text!("promise.found.age", time = time(age)))
            }
            Promise::EveryViewCountedOnce => of_views(miscounted_views(run)),
            Promise::Answered { percent } => answered(run, percent, false),
            Promise::Available { percent } => answered(run, percent, true),
            Promise::P99Below { ms } => {
                let kinds =
                    [&recorder.reads, &recorder.writes, &recorder.scans, &recorder.tops, &recorder.joins];
                let worst = kinds.iter().filter_map(|kind| kind.quantile_ms(0.99)).reduce(f64::max);
                let said = |p99: f64| match recorder.counts.failures() {
                    _ if p99 > ms => text!("promise.found.p99", time = time(p99)),
                    0 => text!("promise.found.p99-within", time = time(p99)),
                    failed => text!("promise.found.p99-of-answers", time = time(p99), failed = whole(failed)),
                };
                worst.map_or_else(|| without_answers(run), |p99| measured(p99, p99 > ms, said(p99)))
            }
            Promise::BackWithin { ms } => {
                let after = recovery::longest_ms(run, script);
                measured(after, after > ms, text!("promise.found.back", time = time(after)))
            }
            Promise::OnePrimary => {
                counted(run.writes_of_deposed(), |count| text!("promise.found.late", count))
            }
            Promise::StoresAgree if let Some(status) = crate::rules::reference_status(run) => status,
            Promise::StoresAgree if let Some(query) = deciding_copy_rule(run) => {
                crate::rules::index_status(run, &query)
            }
            Promise::StoresAgree => match (copies(), run.diverged_rows().unwrap_or(0)) {
                (CopiesReport { orphaned: orphaned @ 1.., .. }, _) => {
                    counted(orphaned, |count| text!("promise.found.orphaned", count))
                }
                (CopiesReport { missing: missing @ 1.., .. }, _) => {
                    counted(missing, |count| text!("promise.found.copies-lack", count))
                }
                (_, 0) if let Some(lacking) = behind_copy(run) => lacking,
                (_, 0) => measured(0.0, false, text!("promise.found.copies-complete").to_string()),
                (_, diverged) => counted(diverged, |count| text!("promise.found.diverged", count)),
            },
            Promise::Serializable => isolated(run, Level::Serializable),
            Promise::SnapshotIsolation => isolated(run, Level::SnapshotIsolation),
            Promise::TotalUnchanged if !run.last_audit().has_total() => unobserved(),
            Promise::TotalUnchanged => {
                let change = run.total_change();
                counted(change.unsigned_abs(), |amount| match (change, run.stranded_sagas()) {
                    (0, 0) => text!("promise.found.total-unchanged").to_string(),
                    (0, sagas) => text!("promise.found.total-later", sagas),
                    _ => text!("promise.found.total", amount, is_missing = change < 0),
                })
            }
            Promise::NeverNegative => match recorder.transactions.as_ref().and_then(|ledger| ledger.lowest) {
                None => unobserved(),
                Some((number, key)) => {
                    let measurement = text!("promise.found.lowest", row = row_name(run, key), number);
                    measured((-f64::from(number)).max(0.0), number < 0, measurement)
                }
            },
            Promise::EachEffectOnce => {
                match (recorder.repeated_effects() + copies().repeated, run.lost_acknowledged_writes()) {
                    (0, 0) if let never @ 1.. = at_providers(run, |copy| copy.missing) => {
                        counted(never, |count| text!("promise.found.never", count))
                    }
                    (0, lost @ 1..) => counted(lost, |count| text!("promise.found.lost", count)),
                    (0, 0) if let waiting @ 1.. = at_providers(run, |copy| copy.waiting) => {
                        measured(0.0, false, text!("promise.found.effects-waiting", count = waiting))
                    }
                    (twice @ 1.., _) if recorder.repeated_effects() == 0 => counted(twice, |count| {
                        text!(
                            "promise.found.provider-twice",
                            count,
                            extra = Unit::Count.written(copies().effects_twice as f64)
                        )
                    }),
                    (repeated, _) => counted(repeated, |count| text!("promise.found.repeated", count)),
                }
            }
        }
    }
}

/// Returns the violation of `stores-agree` by a store that is wired behind a copy, and lacks the rows that the
/// copy has got by replication.
fn behind_copy(run: &ClusterRun) -> Option<PromiseStatus> {
    let (design, copies) = (&run.blueprint().design, run.copies());
    design.not_passed_on().filter(|(wire, _)| wire.meaning == Meaning::Replicates).find_map(
        |(wire, behind)| {
            let key = |part: usize| design.parts[part].key.as_str();
            let keeps_rows = |part: &usize| design.is_store(*part) || design.kind_of(*part).is_index();
            let is_fed_otherwise = |part: &usize| design.callers_of(*part).any(|caller| caller != wire.to);
            let lacking = behind.into_iter().filter(keeps_rows).find(|part| !is_fed_otherwise(part))?;
            let copy = copies
                .iter()
                .find(|copy| (copy.part, copy.via) == (wire.to, Some(wire.from)) && copy.applied > 0)?;
            Some(counted(copy.applied, |count| {
                text!(
                    "promise.found.not-passed-on",
                    count,
                    parts = key(lacking),
                    store = key(wire.to),
                    writer = key(wire.from)
                )
            }))
        },
    )
}

/// Returns whether users' writes are events for aggregation, and at least one was acknowledged.
fn has_counted_writes(run: &ClusterRun) -> bool {
    run.blueprint().counts_writes()
        && run.recorder().service.as_ref().is_some_and(|service| service.views.taken() > 0)
}

/// Returns whether a guarantee is already violated irreversibly. Cheap enough to call during a run.
pub fn is_broken_for_good(promise: Promise, run: &ClusterRun, script: &FaultSchedule) -> bool {
    let only_grows = match promise {
        // Lost events are not among these: one that is overdue can still be counted.
        Promise::NoAcknowledgedWriteLost => run.recorder().counts.lost_writes > 0,
        Promise::NeverOlderThan { .. } | Promise::OnePrimary | Promise::NeverNegative => true,
        _ => false,
    };
    only_grows && PromiseStatus::of_ended(promise, run, script).is_broken
}

/// Returns the sum of a counter over all third-party providers.
fn at_providers(run: &ClusterRun, count: fn(&CopyNow) -> u64) -> u64 {
    run.copies()
        .iter()
        .filter(|copy| run.blueprint().design.kind_of(copy.part) == Kind::ThirdParty)
        .map(count)
        .sum()
}

/// Evaluates a run's transactions against an isolation level, naming the most severe forbidden anomaly.
fn isolated(run: &ClusterRun, level: Level) -> PromiseStatus {
    let Some(ledger) = run.recorder().transactions.as_ref().filter(|ledger| ledger.recorded() > 0) else {
        return unobserved();
    };
    let findings = ledger.findings();
    // The history is checked in windows, and a cycle across two of them would be missed.
    if ledger.recorded() > ledger.in_window() && findings.violating(level).next().is_none() {
        return undecided(Unjudged::because(text!("promise.unjudged.too-long")));
    }
    counted(findings.violating(level).map(|anomaly| anomaly.count).sum(), |count| {
        match findings.violating(level).next() {
            Some(anomaly) => text!(
                "promise.found.anomalies",
                count,
                anomaly = anomaly_name(run, anomaly),
                cycle = describe_cycle(run, anomaly)
            ),
            None => text!("promise.found.no-anomaly").to_string(),
        }
    })
}

/// Checks a guaranteed success rate. Reads and writes are checked separately, so that many good reads cannot
/// hide a few failed writes.
fn answered(run: &ClusterRun, percent: f64, counts_rejected: bool) -> PromiseStatus {
    let of_kind = |(counts, is_write): (&Counts, bool)| {
        let answers = counts.ok + if counts_rejected { counts.rejected } else { 0 };
        let ended = counts.ok + counts.errors();
        (ended > 0).then(|| (answers as f64 * 100.0 / ended as f64, is_write))
    };
    let found = run.recorder().outcomes_by_kind.iter().zip([false, true]).filter_map(of_kind);
    let Some((found, is_write)) = found.min_by(|one, other| one.0.total_cmp(&other.0)) else {
        return without_answers(run);
    };
    // Rounded down: a broken promise must not read like a kept one.
    let shown = libm::floor(found * 100.0) / 100.0;
    measured(
        found,
        found < percent,
        text!("promise.found.answered", percent = shown, is_write, counts_rejected),
    )
}

/// Returns whether a consistency violation is evidence that the given guarantee was broken.
pub fn is_shown_by(promise: Promise, violation: &Violation) -> bool {
    match (promise, violation.broken) {
        (Promise::NeverOlderThan { ms }, Broken::StaleRead { .. }) => {
            matches!(&violation.witnesses[..], [read, missed, ..] if read.invoked.since(missed.completed).as_ms_f64() > ms)
        }
        (_, Broken::StaleRead { .. }) => promise == Promise::Linearizable,
        (Promise::OnePrimary, Broken::SplitBrain) => true,
        (Promise::NoAcknowledgedWriteLost | Promise::TotalUnchanged | Promise::EachEffectOnce, _) => true,
        _ => false,
    }
}

/// Returns the percentage of requests that succeeded, or `None` if none has finished. Once the run is over, the
/// requests that fail later count too.
pub fn answered_percent(run: &ClusterRun) -> Option<f64> {
    let counts = run.worse_when_drained().unwrap_or(run).recorder().counts;
    let ended = counts.ok + counts.errors();
    (ended > 0).then(|| counts.ok as f64 * 100.0 / ended as f64)
}

pub(crate) fn measured(amount: f64, is_broken: bool, measurement: String) -> PromiseStatus {
    PromiseStatus {
        is_broken,
        is_decided: true,
        amount,
        said: measurement,
        at: None,
        unjudged_parts: Vec::new(),
    }
}

pub(crate) fn counted(exceptions: u64, say: impl Fn(String) -> String) -> PromiseStatus {
    measured(exceptions as f64, exceptions > 0, say(Unit::Count.written(exceptions as f64)))
}

fn of_views(exceptions: Exceptions) -> PromiseStatus {
    match exceptions {
        Ok((views, measurement)) => measured(views as f64, views > 0, measurement),
        Err(reason) => undecided(Unjudged::because(reason)),
    }
}

pub(crate) fn undecided(Unjudged { parts, reason }: Unjudged) -> PromiseStatus {
    PromiseStatus { is_decided: false, unjudged_parts: parts, ..measured(0.0, false, reason) }
}

/// Returns the inconclusive result for a guarantee when the run has no data to check.
fn unobserved() -> PromiseStatus {
    undecided(Unjudged::because(text!("promise.unjudged.unobserved")))
}

/// Returns the result for a guarantee that holds trivially, because no operation of the run could break it.
pub(crate) fn covers_nothing(why: &str) -> PromiseStatus {
    measured(0.0, false, text!("promise.found.covers-nothing", why))
}

/// Returns the result for a latency or success-rate limit in a run that has no such measurement.
pub(crate) fn without_answers(run: &ClusterRun) -> PromiseStatus {
    let counts = run.recorder().counts;
    if counts.ok + counts.errors() + run.open_operations() == 0 {
        return covers_nothing(text!("promise.found.no-request"));
    }
    undecided(Unjudged::because(text!("promise.unjudged.no-answer")))
}

/// Checks a run's rows for linearizability. If some cannot be checked, a stale read counts as a violation, and
/// otherwise the result is inconclusive.
fn linearizable(run: &ClusterRun) -> PromiseStatus {
    // The history lacks the rows of statements whose outcome is unknown, so no order of the others proves anything.
    let Linearized { violated, at, unchecked } = match run.recorder().counts.unknown {
        1.. if run.database().is_some() => {
            Linearized { violated: 0, at: None, unchecked: Some(text!("rule.unknown-rows")) }
        }
        _ => linearize(run),
    };
    match (violated, unchecked, run.recorder().counts.stale_reads) {
        // The history does not say which rows a table began with.
        (0, _, stale) if run.recorder().missed_initial_rows > 0 => {
            counted(stale, |count| text!("promise.found.stale", count))
        }
        (0, None, _) => measured(0.0, false, text!("promise.found.order").to_string()),
        (0, Some(reason), 0) => undecided(Unjudged::because(reason)),
        (0, Some(_), stale) => counted(stale, |count| text!("promise.found.stale", count)),
        _ => PromiseStatus { at, ..counted(violated, |count| text!("promise.found.no-order", count)) },
    }
}

/// Returns the rule about the copies in tables, unless it holds and the design has further copies to check.
fn deciding_copy_rule(run: &ClusterRun) -> Option<String> {
    let (database, design) = (run.database()?, &run.blueprint().design);
    let is_other_copy = |part: usize| {
        let kind = design.kind_of(part);
        let has_tables = database.source().stores.iter().any(|own| own.part == part);
        kind.is_index() || kind.is_sink() || design.is_store(part) && !has_tables
    };
    let has_others = (0..design.parts.len()).any(is_other_copy);
    database.copy_rule().filter(|rule| !has_others || run.rows_found_by(rule) != Some(0))
}
