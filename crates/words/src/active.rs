//! Tracks the faults that have begun, and summarizes their impact when they are lifted.

use crate::answers::lately;
use crate::frame::{Answers, FaultTouch, Severity};
use crate::story::PendingLine;
use faultline_cluster::operations::Operation;
use faultline_cluster::run::{Bucket, ClusterRun};
use faultline_engine::{FaultId, SimTime, Touched};
use faultline_measure::recorder::Counts;
use faultline_measure::written::whole;
use faultline_scenario::fault::FaultSpec;
use faultline_texts::{separator, text};

/// Minimum factor by which p99 latency must rise during a fault for the slowdown to be reported.
const SLOWER_MIN: f32 = 2.0;
/// Length in seconds of the period before a fault that provides the baseline latency.
const SECONDS_BEFORE: usize = 5;
/// Minimum factor by which stale reads must exceed their earlier rate to be attributed to a fault.
const STALE_READS_MIN: f64 = 2.0;

/// A fault that has begun, with the baseline metrics against which its impact is measured.
#[derive(Clone, Debug)]
pub struct BegunFault {
    pub number: u32,
    /// The fault's id in each cluster. `None` for a cluster that another worker simulates.
    ids: Vec<Option<FaultId>>,
    began: SimTime,
    counts_before: Vec<Counts>,
    /// Each cluster's headline metrics just before the fault began.
    pub answers_before: Vec<Answers>,
    over: Vec<Option<(SimTime, FaultTouch)>>,
    /// Whether the fault is a switchover that some cluster carries out. It ends by itself, and not when it is
    /// lifted.
    is_switchover: bool,
    /// When the fault was lifted, or its procedure finished. `None` while it is active.
    pub ended: Option<SimTime>,
    is_lifted: bool,
    /// The fault's impact on each cluster. Empty until the fault has ended.
    touched: Vec<FaultTouch>,
}

fn counts(cluster: &ClusterRun) -> Counts {
    Counts { lost_writes: cluster.lost_acknowledged_writes(), ..cluster.recorder().counts }
}

/// A scheduled fault, with its number and its times.
#[derive(Clone, Debug, PartialEq)]
pub struct NumberedFault {
    pub number: u32,
    pub fault: FaultSpec,
    pub begin: SimTime,
    /// The time at which the fault will be lifted, if that is known when it begins.
    pub end: Option<SimTime>,
}

fn begin_in(cluster: &mut ClusterRun, fault: &NumberedFault) -> FaultId {
    let id = cluster.begin_fault(&fault.fault);
    fault.end.into_iter().for_each(|end| cluster.expect_lift(id, end));
    id
}

impl BegunFault {
    /// Begins a fault in every cluster that is simulated locally.
    pub fn begin(fault: &NumberedFault, clusters: &mut [ClusterRun]) -> BegunFault {
        BegunFault {
            number: fault.number,
            began: clusters
                .iter()
                .find(|cluster| cluster.is_here())
                .map_or(SimTime::ZERO, |cluster| cluster.world().now()),
            counts_before: clusters.iter().map(counts).collect(),
            answers_before: clusters.iter().map(lately).collect(),
            ids: clusters
                .iter_mut()
                .map(|cluster| cluster.is_here().then(|| begin_in(cluster, fault)))
                .collect(),
            over: clusters.iter().map(|cluster| never_begins(cluster, &fault.fault)).collect(),
            is_switchover: is_switchover(&fault.fault)
                && clusters.iter().any(|cluster| never_begins(cluster, &fault.fault).is_none()),
            ended: None,
            is_lifted: false,
            touched: Vec::new(),
        }
    }

    /// Lifts the fault in every cluster. Returns `false` if it had already ended.
    pub fn lift(&mut self, now: SimTime, clusters: &mut [ClusterRun]) -> bool {
        if self.ended.is_some() || self.is_switchover {
            // The procedure ends by itself, so this only removes the fault from the clusters.
            if !std::mem::replace(&mut self.is_lifted, true) {
                for (cluster, id) in clusters.iter_mut().zip(&self.ids) {
                    id.map(|id| cluster.lift_fault(id));
                }
            }
            return false;
        }
        self.ended = Some(now);
        self.is_lifted = true;
        self.touched = (0..clusters.len())
            .map(|at| {
                let messages = self.ids[at].and_then(|id| clusters[at].lift_fault(id)).unwrap_or_default();
                FaultTouch { messages, ..self.damage(at, &clusters[at]) }
            })
            .collect();
        true
    }

    /// Whether the fault is still registered in the clusters. A finished administrative operation stays
    /// registered until it is lifted.
    pub fn lasts(&self) -> bool {
        !self.is_lifted
    }

    /// Returns the fault's operations in one cluster.
    pub(super) fn operations_in<'a>(
        &self,
        cluster: usize,
        run: &'a ClusterRun,
    ) -> impl Iterator<Item = &'a Operation> + use<'a> {
        let id = self.ids[cluster];
        run.operations().filter(move |operation| Some(operation.id) == id)
    }

    /// Checks whether the fault's operations have ended in all stores of one cluster.
    pub fn notice_operations(&mut self, cluster: usize, run: &ClusterRun) {
        let own = self.operations_in(cluster, run);
        let ends: Option<Vec<(SimTime, Counts)>> =
            own.map(|operation| Some((operation.ended?, operation.counts_at_end))).collect();
        if let Some((at, counts)) = ends.into_iter().flatten().max_by_key(|(at, _)| *at) {
            self.end_in(cluster, at, self.damage_until(cluster, at, counts));
        }
    }

    fn end_in(&mut self, cluster: usize, at: SimTime, touch: FaultTouch) {
        if self.ended.is_some() || self.over[cluster].is_some() {
            return;
        }
        self.over[cluster] = Some((at, touch));
        let over: Option<Vec<(SimTime, FaultTouch)>> = self.over.iter().copied().collect();
        if let Some(over) = over {
            self.ended = over.iter().map(|(at, _)| *at).max();
            self.touched = over.into_iter().map(|(_, touch)| touch).collect();
        }
    }

    /// Returns the fault's impact on each cluster: so far, or in total if the fault has ended.
    pub fn touched(&self, clusters: &[ClusterRun]) -> Vec<FaultTouch> {
        if self.ended.is_some() {
            return self.touched.clone();
        }
        clusters
            .iter()
            .enumerate()
            .map(|(at, cluster)| {
                let messages = self.ids[at].and_then(|id| cluster.touched(id)).unwrap_or_default();
                FaultTouch { messages, ..self.damage(at, cluster) }
            })
            .collect()
    }

    /// Measures a cluster's errors, lost writes, stale reads and slowdown since the fault began.
    fn damage(&self, at: usize, cluster: &ClusterRun) -> FaultTouch {
        if !cluster.is_here() {
            return FaultTouch::default();
        }
        let damage = self.damage_until(at, cluster.world().now(), counts(cluster));
        FaultTouch { slower: slower(cluster, self.began), ..damage }
    }

    /// Returns the errors, lost writes and stale reads from the fault's beginning until `end`, given the
    /// cluster's counts at that time.
    fn damage_until(&self, cluster: usize, end: SimTime, counts: Counts) -> FaultTouch {
        let before = &self.counts_before[cluster];
        let since = counts.since(before);
        // Stale reads at the usual rate are not the fault's doing.
        let elapsed = end.since(self.began).0 as f64 / self.began.0.max(1) as f64;
        let usual = before.stale_reads as f64 * elapsed;
        let is_unusual = since.stale_reads as f64 >= STALE_READS_MIN * usual;
        FaultTouch {
            messages: Touched::default(),
            operations: since.errors(),
            rejected: since.rejected,
            lost_writes: since.lost_writes,
            stale_reads: if is_unusual { since.stale_reads } else { 0 },
            slower: 0.0,
        }
    }

    /// Returns the narration for the end of a fault: that it was lifted, and its impact on each cluster. A
    /// restart ends at once, and gets a single line.
    pub fn told(&self, fault: &NumberedFault, at: SimTime, clusters: &[ClusterRun]) -> Vec<PendingLine> {
        let told = |cluster, severity, text| PendingLine {
            at,
            cluster,
            topic: None,
            severity,
            text,
            evidence: None,
        };
        let what = fault.fault.describe();
        if let FaultSpec::Restart { .. } = fault.fault {
            return vec![told(None, Severity::Warning, text!("said.fault.sentence", fault = what))];
        }
        let mut all = vec![told(None, Severity::Good, text!("said.lifted", fault = what))];
        all.extend(self.touched(clusters).iter().enumerate().map(|(cluster, touch)| {
            told(Some(cluster as u8), Severity::Plain, text!("said.meanwhile", touched = describe(touch)))
        }));
        all
    }
}

/// Returns the ratio of the p99 latency in the worst second after `since` to the p99 latency before it, or 0
/// if the ratio is too small to report.
fn slower(cluster: &ClusterRun, since: SimTime) -> f32 {
    let a_second = (1_000_000_000 / cluster.bucket().0).max(1) as usize;
    let began = (since.0 / cluster.bucket().0) as usize;
    let slowest: Vec<f32> = cluster.buckets().iter().map(slowest_ms).collect();
    let (before, meanwhile) = slowest.split_at(began.min(slowest.len()));
    let before = mean(&before[before.len().saturating_sub(SECONDS_BEFORE * a_second)..]);
    let worst = meanwhile.chunks(a_second).map(mean).fold(0.0, f32::max);
    let times = worst / before;
    if times.is_finite() && times >= SLOWER_MIN { times } else { 0.0 }
}

fn slowest_ms(bucket: &Bucket) -> f32 {
    bucket.latency.read_ms_p99.max(bucket.latency.write_ms_p99)
}

/// Returns the mean of the finite values. A bucket without responses has a latency of NaN.
fn mean(values: &[f32]) -> f32 {
    let there = || values.iter().filter(|value| value.is_finite());
    there().sum::<f32>() / there().count().max(1) as f32
}

fn is_switchover(fault: &FaultSpec) -> bool {
    matches!(fault, FaultSpec::Switchover { .. })
}

/// Whether a fault is an operator's procedure, which ends by itself.
pub fn is_operation(fault: &FaultSpec) -> bool {
    fault.operation().is_some() || is_switchover(fault) || matches!(fault, FaultSpec::Sql { .. })
}

/// Checks whether an operator's procedure cannot begin in this cluster, such as a shard split in a ring. If so,
/// returns an end time of zero and an empty impact, so that it counts as already over there. Returns `None` if
/// the procedure applies, or if the fault is not a procedure.
fn never_begins(cluster: &ClusterRun, fault: &FaultSpec) -> Option<(SimTime, FaultTouch)> {
    is_operation(fault).then_some(())?;
    cluster.blueprint().directory.commands(fault).is_empty().then_some((SimTime::ZERO, FaultTouch::default()))
}

/// Describes a fault's impact in words, beginning with the effects that users notice.
pub fn describe(touch: &FaultTouch) -> String {
    let FaultTouch { messages, operations, rejected, lost_writes, stale_reads, slower } = *touch;
    let operations = operations - rejected;
    let parts = [
        (lost_writes, text!("said.touched.lost", writes = whole(lost_writes))),
        (operations, text!("said.touched.operations", operations = whole(operations))),
        (stale_reads, text!("said.touched.stale", reads = whole(stale_reads))),
        (slower as u64, text!("said.touched.slower", times = format_args!("{slower:.0}"))),
        (messages.stopped, text!("said.touched.stopped", messages = whole(messages.stopped))),
        (messages.delayed, text!("said.touched.delayed", messages = whole(messages.delayed))),
        (messages.duplicated, text!("said.touched.doubled", messages = whole(messages.duplicated))),
    ];
    let parts: Vec<String> =
        parts.into_iter().filter(|(count, _)| *count > 0).map(|(_, part)| part).collect();
    if parts.is_empty() { text!("said.touched.nothing").to_string() } else { parts.join(separator()) }
}
