//! Faults while they last, and what is said of them when they are lifted.

use super::answers::lately;
use super::frame::{Answers, FaultTouch, Severity};
use super::script::NumberedFault;
use super::story::Told;
use faultline_cluster::run::{Bucket, ClusterRun};
use faultline_engine::{FaultId, SimTime, Touched};
use faultline_measure::recorder::Counts;
use faultline_measure::written::whole;
use faultline_scenario::fault::{FaultSpec, Undertaking};
use faultline_scenario::names::Post;
use faultline_texts::text;

/// So many times as slow is worth a word.
const SLOWER_MIN: f32 = 2.0;
/// So many seconds before a fault are what it is held against.
const SECONDS_BEFORE: usize = 5;
/// So many times as many old reads as before are a fault's doing.
const STALE_READS_MIN: f64 = 2.0;

/// A fault that has begun.
#[derive(Clone, Debug)]
pub struct BegunFault {
    pub number: u32,
    /// Its name in each cluster that is simulated here.
    ids: Vec<Option<FaultId>>,
    began: SimTime,
    counts_before: Vec<Counts>,
    /// By cluster, just before it began.
    pub(super) answers_before: Vec<Answers>,
    /// What an operator asked for, if that is what it is, and by cluster when it was over and what it had touched.
    operation: Option<(Undertaking, u16)>,
    over: Vec<Option<(SimTime, FaultTouch)>>,
    /// When it was lifted, or over.
    pub ended: Option<SimTime>,
    is_lifted: bool,
    /// What it touched, once it has ended.
    touched: Vec<FaultTouch>,
}

fn counts(cluster: &ClusterRun) -> Counts {
    Counts { lost_writes: cluster.lost_acknowledged_writes(), ..cluster.recorder().counts }
}

impl BegunFault {
    /// Lets a fault act on every cluster.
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
                .map(|cluster| cluster.is_here().then(|| cluster.begin_fault(&fault.fault)))
                .collect(),
            operation: fault.fault.operation(),
            over: clusters.iter().map(|cluster| never_begins(cluster, fault.fault.operation())).collect(),
            ended: None,
            is_lifted: false,
            touched: Vec::new(),
        }
    }

    /// Lifts it; nothing if it was lifted before.
    pub fn lift(&mut self, now: SimTime, clusters: &mut [ClusterRun]) -> bool {
        if self.ended.is_some() {
            // The clusters take back what is over already: nothing happens.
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

    /// Whether the clusters still count it.
    pub fn lasts(&self) -> bool {
        !self.is_lifted
    }

    /// What an operator asked for is over in a cluster; with the last one it has ended.
    pub fn operation_is_over(&mut self, cluster: usize, over: (Undertaking, u16), at: SimTime, errors: u64) {
        if self.operation != Some(over) || self.ended.is_some() || self.over[cluster].is_some() {
            return;
        }
        let operations = errors - self.counts_before[cluster].errors();
        self.over[cluster] = Some((at, FaultTouch { operations, ..FaultTouch::default() }));
        let over: Option<Vec<(SimTime, FaultTouch)>> = self.over.iter().copied().collect();
        if let Some(over) = over {
            self.ended = over.iter().map(|(at, _)| *at).max();
            self.touched = over.into_iter().map(|(_, touch)| touch).collect();
        }
    }

    /// What it has touched, per cluster, so far or in all.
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

    /// What happened in a cluster since it began.
    fn damage(&self, at: usize, cluster: &ClusterRun) -> FaultTouch {
        if !cluster.is_here() {
            return FaultTouch::default();
        }
        let before = &self.counts_before[at];
        let since = counts(cluster).since(before);
        // Where some reads are old at all times, those are none of its doing.
        let elapsed = cluster.world().now().since(self.began).0 as f64 / self.began.0.max(1) as f64;
        let usual = before.stale_reads as f64 * elapsed;
        let is_unusual = since.stale_reads as f64 >= STALE_READS_MIN * usual;
        FaultTouch {
            messages: Touched::default(),
            operations: since.errors(),
            rejected: since.rejected,
            lost_writes: since.lost_writes,
            stale_reads: if is_unusual { since.stale_reads } else { 0 },
            slower: slower(cluster, self.began),
        }
    }

    /// That it is over, and what it did to each cluster. A restart is over at once: there is nothing to tell but that it was.
    pub fn told(&self, fault: &NumberedFault, at: SimTime, clusters: &[ClusterRun]) -> Vec<Told> {
        let told =
            |cluster, severity, text| Told { at, cluster, topic: None, severity, text, evidence: None };
        let what = fault.fault.describe();
        if let FaultSpec::Restart { .. } = fault.fault {
            return vec![told(None, Severity::Warning, format!("**{what}**."))];
        }
        let mut all = vec![told(None, Severity::Good, text!("said.lifted", fault = what))];
        all.extend(self.touched(clusters).iter().enumerate().map(|(cluster, touch)| {
            told(Some(cluster as u8), Severity::Plain, text!("said.meanwhile", touched = describe(touch)))
        }));
        all
    }
}

/// How many times as long as before the slowest hundredth of requests took in the worst second since then.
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

/// Of those that there are: in some moments nobody was answered.
fn mean(values: &[f32]) -> f32 {
    let there = || values.iter().filter(|value| value.is_finite());
    there().sum::<f32>() / there().count().max(1) as f32
}

/// A ring has no shards, and not every cluster has a ring with this node: what is asked for is over there at once.
fn never_begins(
    cluster: &ClusterRun,
    operation: Option<(Undertaking, u16)>,
) -> Option<(SimTime, FaultTouch)> {
    let (what, number) = operation?;
    let blueprint = cluster.blueprint();
    let has = if what.is_of_ring() {
        blueprint.directory.seats.iter().any(|seat| seat.post == Post::RingNode(u32::from(number)))
    } else {
        blueprint.map.is_some()
    };
    (!has).then_some((SimTime::ZERO, FaultTouch::default()))
}

/// What a fault did, in words: first what people felt.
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
    if parts.is_empty() { text!("said.touched.nothing").to_string() } else { parts.join(", ") }
}
