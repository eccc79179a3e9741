//! Human-readable explanations of what faults did to a design: the effects, their causes, and what ended
//! them.
//!
//! Faults that overlap in time share one explanation, and harm that is not attributed to any fault gets a
//! separate one. The causes come from `crates/cluster/src/diagnosing/`; this module groups them and generates
//! the text. The page, the command line, reports and the assistants' tools all show this text.

mod cures;
mod deliveries;
mod effects;
mod ends;
mod faults;
mod mechanisms;
mod names;
mod releases;
mod settings;
mod size;
mod tables;

pub use cures::{Cure, major_causes};
pub use effects::name as effect_name;
pub use names::{Names, part_title};

use crate::frame::{Checked, Figures, Severity};
use crate::trace_words::Example;
use faultline_cluster::causes::{Cause, Effect, End, InjectedFault, Mechanism, Role};
use faultline_cluster::run::ClusterRun;
use faultline_cluster::trouble::Trouble;
use faultline_engine::{SimDuration, SimTime};
use faultline_ledger::loss::LossCause;
use faultline_measure::written::{decimals, whole};
use faultline_scenario::Scenario;
use faultline_scenario::fault::FaultSpec;
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use std::ops::Range;
use std::rc::Rc;

/// A cause is minor if it accounts for less than this fraction of its effect.
const MINOR: f64 = 0.05;
/// Minimum duration of an ongoing backlog that is reported although no fault caused it. Workers start with a
/// brief backlog while they join their consumer group.
const START_UP: SimDuration = SimDuration::from_ms(3_000);

/// Explains the impact of one fault, or of several overlapping faults, on one design. `**` marks emphasis in
/// the texts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Explanation {
    pub cluster: u8,
    /// When the first fault began. `None` if this explains harm that is not attributed to any fault.
    pub began_ns: Option<u64>,
    /// A heading that lists the faults and their times. It is the same for all designs.
    pub heading: String,
    pub severity: Severity,
    /// The user-visible effects, the most severe first. Empty if the faults did no harm.
    pub effects: Vec<Suffered>,
    /// The descriptions of all effects joined into one text, or a sentence saying that there was no harm.
    pub effect: String,
    /// The causes, ordered by effect and then by first occurrence.
    pub causes: Vec<Reason>,
    /// A description of what ended the harm. May be empty.
    pub end: String,
}

/// One user-visible effect of the faults, with its extent and description.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Suffered {
    /// The effect's name in reports, such as `lost_writes`.
    pub effect: String,
    /// The number of writes, reads or requests, or of events in a backlog. `None` for slowness.
    pub count: Option<u64>,
    pub sentence: String,
}

/// One cause of an effect, as shown to the user: the mechanism, the fault responsible, and a description.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Reason {
    pub effect: String,
    /// The mechanism's name in reports, such as `split_brain`.
    pub mechanism: String,
    /// The index of the responsible fault among the faults injected so far. `None` if no fault is
    /// responsible.
    pub fault: Option<u32>,
    /// Other faults that are equally responsible, by index. The flag is true if the fault would cause the
    /// harm alone, and false if the harm needs the faults together.
    pub other_faults: Vec<(u32, bool)>,
    /// The design setting that determined the outcome, if any, as `<part key>.<setting path>`.
    pub setting: Option<String>,
    /// The fraction of the effect that is attributed to this cause, from 0 to 1.
    pub share: f64,
    pub nodes: Vec<u16>,
    pub sentence: String,
    /// The description of the mechanism alone, without the faults and the share that `sentence` adds.
    pub brief: String,
    /// Whether summaries show this cause. They omit minor causes, and causes whose text duplicates another's.
    pub is_main: bool,
    /// An example of an affected request: its id, and its completion time in ns.
    pub example: Option<(u64, u64)>,
}

impl Explanation {
    /// Names the effects without their numbers, or says that there was no harm.
    pub fn headline(&self) -> String {
        let mut effects = Vec::from_iter(self.effects.iter().map(|own| effects::in_words(&own.effect)));
        effects.dedup();
        // The sentence below the headline explains its first effect.
        let chief = self.chief_cause().map(|cause| effects::in_words(&cause.effect));
        if let Some(place) = effects.iter().position(|effect| Some(*effect) == chief) {
            effects[..=place].rotate_right(1);
        }
        let words = effects.join(faultline_texts::separator());
        if effects.is_empty() { self.effect.clone() } else { crate::titles::capitalised(&words) }
    }

    /// Returns the cause that accounts for most of the worst effect. Failures outrank stale reads if they are more
    /// numerous.
    pub fn chief_cause(&self) -> Option<&Reason> {
        let count = |effect: &str| self.effects.iter().find(|own| own.effect == effect)?.count;
        let (first, failures) = (&self.main_causes().next()?.effect[..], effects::name(Effect::Failures));
        let has_more_failures = first == effects::name(Effect::StaleReads)
            && count(failures) > count(first)
            && self.main_causes().any(|cause| cause.effect == failures);
        let worst = if has_more_failures { failures } else { first };
        let causes = self.main_causes().filter(|cause| cause.effect == worst);
        causes.reduce(|chief, other| if other.share > chief.share { other } else { chief })
    }

    pub fn main_causes(&self) -> impl Iterator<Item = &Reason> {
        self.causes.iter().filter(|cause| cause.is_main)
    }
}

impl Reason {
    /// Classifies the cause's example request as a lost write, a stale read, a failure or a slow request.
    pub fn example_kind(&self) -> Example {
        let is = |effect: Effect| self.effect == effects::name(effect);
        if is(Effect::LostWrites) {
            Example::LostWrite
        } else if is(Effect::StaleReads) {
            Example::OldRead
        } else if is(Effect::Failures) {
            Example::Failed
        } else {
            Example::Delayed
        }
    }
}

/// Explains a design's run so far: one entry for each group of overlapping faults, in time order, and then
/// one for any harm that is not attributed to a fault.
pub fn explain(
    scenario: &Scenario,
    runs: &[ClusterRun],
    cluster: usize,
    figures: &Figures,
    is_over: bool,
) -> Vec<Explanation> {
    let run = &runs[cluster];
    let wrong = effects::wrong_data(run, figures);
    let causes = with_wrong_data(run, &wrong);
    if causes.is_empty() && run.injected_faults().is_empty() {
        return Vec::new();
    }
    let all_names = Names::of_designs(scenario, runs);
    let names = &all_names[cluster];
    // After the run, in-flight requests are drained and explained too, except those that never complete.
    let is_too_late = is_over && run.waiting().unfinished > 0;
    let explain = |group: Option<Range<usize>>| {
        let is_own = |cause: &&Cause| match (&group, cause.fault) {
            (Some(group), Some(fault)) => group.contains(&fault),
            (group, fault) => group.is_none() && fault.is_none(),
        };
        let own = Vec::from_iter(causes.iter().filter(is_own));
        // A failure is diagnosed when its bucket ends, and the run may be paused before that.
        let is_undiagnosed =
            causes.is_empty() && !is_over && crate::answers::since_last_bucket(run).failures() > 0;
        let is_latest = group.as_ref().is_some_and(|own| own.end == run.injected_faults().len());
        let is_pending = is_undiagnosed
            || is_latest && run.exceeds_budget()
            || run.pending_faults().iter().any(|fault| group.as_ref().is_some_and(|own| own.contains(fault)));
        // Requests that fail while draining may do so because a fault ends then, so the heading uses the
        // drained run's times.
        let timed =
            group.clone().map(|group| &run.worse_when_drained().unwrap_or(run).injected_faults()[group]);
        let faults = group.map(|group| &run.injected_faults()[group]);
        let effects = effects::describe(names, &own, &causes, &wrong);
        let effect = if !effects.is_empty() {
            Vec::from_iter(effects.iter().map(|effect| effect.sentence.as_str())).join(" ")
        } else if faults.is_some_and(|faults| faults.iter().all(|fault| !fault.has_target)) {
            text!("explanation.no-target").to_string()
        } else if let Some(time) = faults.and_then(|faults| old_names_shown(run, faults)) {
            text!("explanation.effect.old-name", time)
        } else if let Some(reason) = faults.and_then(|faults| why_failed(run, faults)) {
            text!("explanation.effect.operation-failed", reason)
        } else if let Some(count) = faults.and_then(|faults| restored_rows(run, faults)) {
            text!("explanation.effect.rows-restored", count, rows = faultline_measure::written::whole(count))
        } else if is_pending {
            text!("explanation.pending").to_string()
        } else if is_too_late {
            text!("explanation.too-late").to_string()
        } else {
            let began = faults.and_then(<[_]>::first).map_or(SimTime::ZERO, |fault| fault.began);
            describe_no_harm(is_over, run, figures, &causes, began)
        };
        (faults.is_some_and(|faults| !faults.iter().all(|fault| fault.is_relief())) || !own.is_empty()).then(
            || Explanation {
                cluster: cluster as u8,
                began_ns: faults.map(|faults| faults[0].began.0),
                heading: faults::heading(&all_names, timed),
                severity: match own.first().map(|cause| cause.effect) {
                    None if is_pending => Severity::Plain,
                    None if faults.is_some_and(|faults| why_failed(run, faults).is_some()) => {
                        Severity::Warning
                    }
                    None => Severity::Good,
                    Some(Effect::LostWrites | Effect::WrongData) => Severity::Violation,
                    Some(_) => Severity::Warning,
                },
                effects,
                effect,
                causes: reasons(names, &own, faults.is_some_and(|faults| faults.len() > 1), is_over),
                end: ends::describe(names, &own, is_over),
            },
        )
    };
    group_overlapping(run.injected_faults()).into_iter().map(Some).chain([None]).filter_map(explain).collect()
}

/// Returns how long the pages of a video channel disagreed on its name after a rename, formatted as a duration. Returns
/// `None` if `faults` include no rename, or the pages never disagreed.
fn old_names_shown(run: &ClusterRun, faults: &[Rc<InjectedFault>]) -> Option<String> {
    faults.iter().find(|fault| matches!(fault.spec, FaultSpec::Rename { .. }))?;
    let ms = run.recorder().service.as_ref()?.summary().names_disagreed_ms;
    (ms > 0.0).then(|| crate::answers::milliseconds(ms))
}

/// Says why an operation or a statement among some faults has failed.
fn why_failed(run: &ClusterRun, faults: &[Rc<InjectedFault>]) -> Option<String> {
    let meant = || {
        faults
            .iter()
            .filter(|own| own.spec.operation().is_some() || matches!(own.spec, FaultSpec::Sql { .. }))
    };
    let mut operations = run
        .operations()
        .filter(|own| meant().any(|fault| fault.spec == *own.fault && fault.began <= own.began));
    operations.find_map(|own| Some(crate::operation_words::reason(run, own.failure.as_ref()?)))
}

/// Returns the number of rows that statements have deleted, if one of `faults` is such a statement and all are back.
fn restored_rows(run: &ClusterRun, faults: &[Rc<InjectedFault>]) -> Option<u64> {
    faults.iter().find(|fault| fault.spec.deletes_rows())?;
    run.deleted_rows().filter(|(_, missing)| *missing == 0).map(|(deleted, _)| deleted)
}

/// Returns the sentence for faults that did no harm. `causes` are the causes of the whole run.
fn describe_no_harm(
    is_over: bool,
    run: &ClusterRun,
    figures: &Figures,
    causes: &[Cause],
    began: SimTime,
) -> String {
    let sentence = if causes.iter().any(|cause| cause.fault.is_none()) {
        text!("explanation.no-more-harm", is_over)
    } else if causes
        .iter()
        .any(|cause| cause.effect == Effect::Failures && (cause.first..cause.last).contains(&began))
    {
        text!("explanation.no-own-harm", is_over)
    } else if figures.checked == Checked::All
        && run.injected_faults().iter().all(|fault| fault.p99_before_ms == 0.0)
    {
        text!("explanation.no-failure").to_string()
    } else {
        text!("explanation.no-harm", is_over)
    };
    sentence + &figures.checked.reservation()
}

/// Returns the causes of all harm in a run so far, the most severe effect first.
pub fn causes(run: &ClusterRun, figures: &Figures) -> Vec<Cause> {
    with_wrong_data(run, &effects::wrong_data(run, figures))
}

fn with_wrong_data(run: &ClusterRun, wrong: &[(Cause, String)]) -> Vec<Cause> {
    let mut causes = [run.causes_of_losses(), run.causes().to_vec()].concat();
    causes.extend(wrong.iter().map(|(cause, _)| cause.clone()));
    // Workers begin with a backlog, which is harmless if they catch up.
    let has_drained = |cause: &Cause| {
        !matches!(run.end_of(&[cause]), Some(End::Lasts { .. })) || cause.last.since(cause.first) < START_UP
    };
    causes.retain(|cause| cause.effect != Effect::Backlog || cause.fault.is_some() || !has_drained(cause));
    causes.sort_by_key(|cause| cause.effect);
    causes
}

/// Describes a cause in full: a sentence on its fault, if it has one, followed by the text on its mechanism.
pub fn sentence(names: &Names, cause: &Cause) -> String {
    let (_, mechanism) = mechanisms::describe(names, cause);
    match cause.fault {
        Some(fault) => {
            format!(
                "{} {mechanism}",
                faults::sentence(std::slice::from_ref(names), &names.run.injected_faults()[fault].spec)
            )
        }
        None => mechanism,
    }
}

/// Whether slow requests narrowly escaped the failures of another cause. That is so if both have the same fault.
/// It is also so if the slow ones were for the same kind of data, and waited for an unavailable node or link.
fn borders_on(slowness: &Cause, other: &Cause) -> bool {
    let trouble = &slowness.root.trouble;
    let is_outage = !trouble.is_of_load() && !matches!(trouble, Trouble::Slow | Trouble::BadLink { .. });
    let shares_data = slowness.data.zip(other.data).is_none_or(|(own, other)| own == other);
    other.effect == Effect::Failures && (other.fault == slowness.fault || is_outage && shares_data)
}

/// Groups faults that overlap in time, and returns the groups as index ranges. `faults` must be sorted by
/// start time.
fn group_overlapping(faults: &[Rc<InjectedFault>]) -> Vec<Range<usize>> {
    let (mut groups, mut until): (Vec<Range<usize>>, _) = (Vec::new(), SimTime::ZERO);
    for (index, fault) in faults.iter().enumerate() {
        match groups.last_mut().filter(|_| fault.began <= until) {
            Some(group) => group.end = index + 1,
            None => groups.push(index..index + 1),
        }
        // Operations count as instantaneous: their duration varies by design, and all designs must get the
        // same groups.
        let is_brief = fault.is_operation() || fault.is_relief();
        until = until.max(if is_brief { fault.began } else { fault.ended.unwrap_or(SimTime::MAX) });
    }
    groups
}

/// Describes the causes of one explanation. If it covers several faults, each cause's text names its fault,
/// unless the preceding cause has the same fault.
fn reasons(names: &Names, causes: &[&Cause], has_several_faults: bool, is_over: bool) -> Vec<Reason> {
    let mut described: Vec<(Option<usize>, String)> = Vec::new();
    let mut reasons = Vec::new();
    for of_effect in causes.chunk_by(|one, other| one.effect == other.effect) {
        let total = of_effect.iter().map(|cause| cause.count).sum::<u64>().max(1) as f64;
        let largest = of_effect.iter().map(|cause| cause.count).max();
        let is_major = |cause: &Cause| match cause.effect {
            Effect::LostWrites | Effect::WrongData | Effect::Backlog => true,
            // Slowness just before and after an outage is not a separate cause.
            Effect::Slowness if causes.iter().any(|other| borders_on(cause, other)) => false,
            Effect::Slowness => Some(cause.count) == largest,
            _ => cause.count as f64 >= MINOR * total || Some(cause.count) == largest,
        };
        let is_divided = of_effect.iter().filter(|cause| is_major(cause)).count() > 1;
        // Rounding the running sum makes the shares add up.
        let (mut sum, rounded) = (0.0, |share: f64| (share * 20.0).round() * 5.0);
        for cause in of_effect {
            let (mechanism, alone) = mechanisms::describe(names, cause);
            // Failures for other data must not hide the only cause that names a fault.
            let is_only_of_fault = cause.effect == Effect::Failures
                && cause.fault.is_some()
                && cause.data.is_some()
                && !of_effect.iter().any(|other| {
                    let is_larger = other.fault == cause.fault && other.count > cause.count;
                    is_larger || is_major(other) && other.data.is_none_or(|data| Some(data) == cause.data)
                });
            let is_main =
                (is_major(cause) || is_only_of_fault) && !described.contains(&(cause.fault, alone.clone()));
            let is_same_fault = is_main && described.last().is_some_and(|(fault, _)| *fault == cause.fault);
            described.extend(is_main.then(|| (cause.fault, alone.clone())));
            let names_fault = is_same_fault || cause.mechanism == Mechanism::Loss(LossCause::DiskLost);
            let mut sentence =
                if has_several_faults && !names_fault { sentence(names, cause) } else { alone.clone() };
            sentence.extend(cause.other_faults.iter().map(|other| faults::other(names, cause, *other)));
            sentence.extend(mechanisms::cascade(names, cause, is_over));
            let share = cause.count as f64 / total;
            let percent = (rounded(sum + share) - rounded(sum)).clamp(5.0, 95.0);
            sum += share;
            sentence += &match cause.effect {
                _ if is_main && !is_major(cause) => text!("explanation.share.few").to_string(),
                _ if !is_divided || !is_main => String::new(),
                Effect::LostWrites if matches!(cause.mechanism, Mechanism::Loss(_)) => {
                    text!("explanation.share.lost", count = whole(cause.count))
                }
                Effect::StaleReads => text!("explanation.share.old", percent),
                Effect::Failures => text!("explanation.share.failed", percent),
                _ => String::new(),
            };
            reasons.push(Reason {
                effect: effects::name(cause.effect).to_string(),
                mechanism: mechanism.to_string(),
                fault: cause.fault.map(|fault| fault as u32),
                other_faults: Vec::from_iter(
                    cause.other_faults.iter().map(|(fault, role)| (*fault as u32, *role == Role::Sufficient)),
                ),
                setting: settings::deciding(names.run, cause),
                share: if of_effect.len() == 1 { 1.0 } else { share },
                nodes: cause.nodes.iter().map(|node| node.0).collect(),
                sentence,
                brief: alone,
                is_main,
                example: cause.example.map(|example| (example.id.0, example.ended.0)),
            });
        }
    }
    reasons
}

/// Formats a time of the run in seconds, without the unit. It is rounded down, as on the page's clock.
fn seconds(at: SimTime) -> String {
    decimals((at.0 / 100_000_000) as f64 / 10.0, 1)
}
