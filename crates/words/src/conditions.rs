//! Derives the condition of each node, part and wire, for the picture.
//!
//! The cause of failures is the same as in the [explanation](crate::explanation), so the two
//! cannot disagree. Trouble that fails no request is shown too, as less severe.

use crate::answers::{last_second, percent};
use crate::frame::{Condition, PartFrame, WireFrame};
use faultline_cluster::causes::Effect;
use faultline_cluster::causes::InjectedFault;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::trouble::{RootCause, Trouble};
use faultline_describe::activity::Activity;
use faultline_describe::status::Usage;
use faultline_engine::NodeId;
use faultline_measure::load::FULL;
use faultline_measure::written::whole;
use faultline_quantity::Unit;
use faultline_scenario::design::Wire;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_scenario::names::NodeRole;
use faultline_texts::text;
use std::rc::Rc;

/// A part's queue is shown only if it has at least `QUEUE_MIN` requests, and at least as many as arrive in
/// `QUEUE_SECONDS_MIN` seconds.
const QUEUE_MIN: f32 = 10.0;
const QUEUE_SECONDS_MIN: f32 = 0.1;
/// A part is shown as refusing if it originates errors for at least this share of its requests.
const REFUSED_MIN: f32 = 0.01;

/// The health of one cluster's nodes, and the inputs for computing the health of its parts and wires.
pub struct Conditions<'a> {
    run: &'a ClusterRun,
    cause: Option<&'a RootCause>,
    /// The nodes at which that cause has been seen.
    culprits: &'a [NodeId],
    /// The share of the last second's requests that failed.
    failed: f64,
    /// The health of each node, indexed by node.
    nodes: Vec<Condition>,
    /// The machines that autoscalers keep out of service.
    stopped: Vec<NodeId>,
}

impl<'a> Conditions<'a> {
    pub fn of(run: &'a ClusterRun) -> Conditions<'a> {
        let (counts, _) = last_second(run);
        let failed = counts.failures() as f64 / (counts.ok + counts.errors()).max(1) as f64;
        let span = ClusterRun::RECENT.max(run.bucket());
        let failures = run.recent_cause(span).filter(|cause| cause.effect == Effect::Failures);
        let recent = failures.or(run.pending_failure(span)).or(run.recent_cause(span));
        // The picture shows a slow node or link by its fault. Only the cause tells of a queue.
        let recent =
            recent.filter(|cause| cause.effect == Effect::Failures || cause.root.trouble.is_of_load());
        let (cause, culprits) =
            (recent.map(|cause| &cause.root), recent.map_or(&[][..], |cause| &cause.nodes));
        let mut conditions =
            Conditions { run, cause, culprits, failed, nodes: Vec::new(), stopped: run.stopped_nodes() };
        conditions.nodes = run.world().node_ids().map(|node| conditions.judge(node)).collect();
        conditions
    }

    pub fn node(&self, node: NodeId) -> Condition {
        self.nodes[node.index()]
    }

    pub fn is_stopped(&self, node: NodeId) -> bool {
        self.stopped.contains(&node)
    }

    pub fn is_cause(&self, node: NodeId) -> bool {
        self.cause.is_some_and(|cause| {
            cause.node == node || cause.trouble.is_of_load() && self.culprits.contains(&node)
        })
    }

    /// Returns a label for the resource that saturates the root cause's node. `None` for other nodes, or if
    /// the resource is the CPU.
    pub fn bottleneck(&self, node: NodeId) -> Option<&'static str> {
        bottleneck(self.cause.filter(|_| self.is_cause(node))?.trouble)
    }

    fn judge(&self, node: NodeId) -> Condition {
        let (run, body) = (self.run, self.run.world().body(node));
        let own = self.cause.filter(|_| self.is_cause(node)).map(|cause| cause.trouble);
        let is_slowed = body.slow_factor() > 1.0 || body.disk_slow_factor() > 1.0;
        match (run.outage_of(node), own) {
            _ if run.node(node).profile().is_client => Condition::Calm,
            (Some(Trouble::Starting), _) => Condition::Recovering,
            (Some(Trouble::Paused), _) => Condition::Stalled,
            (Some(_), _) => Condition::Down,
            _ if run.is_cut_off(node) => Condition::CutOff,
            _ if is_slowed => Condition::Stalled,
            (_, Some(Trouble::BadLink { .. })) => Condition::CutOff,
            (_, Some(Trouble::CutOff { .. }))
                if run.world().active_faults().iter().any(|fault| fault.kind.is_on_links()) =>
            {
                Condition::CutOff
            }
            (
                _,
                Some(
                    Trouble::LeavesOut { .. }
                    | Trouble::DiskFull
                    | Trouble::Errors
                    | Trouble::Conflicts
                    | Trouble::Refuses(_),
                ),
            ) => Condition::Refusing,
            (
                _,
                Some(
                    Trouble::Full
                    | Trouble::RetryStorm
                    | Trouble::NoRoom
                    | Trouble::HotRow
                    | Trouble::DiskReads
                    | Trouble::TableLock,
                ),
            ) => Condition::Full,
            (_, Some(Trouble::TooSlow)) => Condition::Stalled,
            (_, Some(Trouble::Slow)) if run.injected_faults().iter().any(is_slow_release) => {
                Condition::Stalled
            }
            // The node's fault is over, but requests still fail because of it.
            (_, Some(_)) => Condition::Recovering,
            _ if f64::from(run.loads()[node.index()]) >= FULL => Condition::Full,
            _ if self.cause.is_some_and(|cause| cause.overloads == Some(node)) => Condition::Full,
            _ if self.cause.is_some_and(|cause| cause.through.contains(&node)) => Condition::Waiting,
            _ if self.is_held_up(node) => Condition::Waiting,
            _ => Condition::Calm,
        }
    }

    /// Whether a node is a worker that cannot make progress. A stalled worker fails no request.
    fn is_held_up(&self, node: NodeId) -> bool {
        use Activity::{Backpressure, CannotWriteRows, Spilling, Stuck};
        self.is(self.run.part_of(node), Kind::Workers)
            && matches!(
                self.run.node(node).activity(self.run.time_at(node)),
                Some(Stuck | Backpressure { .. } | Spilling { .. } | CannotWriteRows { .. })
            )
    }

    pub fn parts(&self) -> Vec<PartFrame> {
        let waiting = self.waiting();
        waiting.iter().enumerate().map(|(part, waiting)| self.part(part, *waiting)).collect()
    }

    pub fn wires(&self) -> Vec<WireFrame> {
        let (run, design) = (self.run, &self.run.blueprint().design);
        let ends_at = |part: usize| self.cause.is_some_and(|cause| run.part_of(cause.node) == part);
        let is_overloaded = |part: usize| {
            self.cause.and_then(|cause| cause.overloads).is_some_and(|node| run.part_of(node) == part)
        };
        let per_second = |wire: &Wire| {
            // The events of a log travel against the calls of the workers that ask for them.
            let (along, against) =
                (run.flow(wire.from, wire.to).requests, run.flow(wire.to, wire.from).requests);
            let (from, to) = wire.drawn();
            // The mean of the last second would go on for a while after the sender has stopped.
            if self.is_all_away(wire.from) || wire.meaning == Meaning::Reads && self.is_all_away(wire.to) {
                return 0.0;
            }
            if design.wires.iter().any(|other| other.drawn() == (to, from)) {
                if wire.meaning == Meaning::Reads { against } else { along }
            } else {
                along + against
            }
        };
        let wires = design.wires.iter().map(|wire| WireFrame {
            from: design.parts[wire.drawn().0].key.clone(),
            to: design.parts[wire.drawn().1].key.clone(),
            per_second: per_second(wire),
            is_troubled: ends_at(wire.to) || is_overloaded(wire.to),
        });
        wires.collect()
    }

    fn nodes_of(&self, part: usize) -> impl Iterator<Item = NodeId> + Clone + '_ {
        let in_service = (0..self.nodes.len() as u16)
            .map(NodeId)
            .filter(|node| !self.stopped.contains(node) || self.is_cause(*node));
        in_service.filter(move |node| self.run.part_of(*node) == part)
    }

    fn is_all_away(&self, part: usize) -> bool {
        // Workers can have a node for their checkpoints, which does none of their work.
        let slots = &self.run.blueprint().directory.seats;
        let assists =
            |node: NodeId| self.is(part, Kind::Workers) && slots[node.index()].post == NodeRole::ObjectStore;
        self.nodes_of(part).all(|node| assists(node) || self.run.outage_of(node).is_some())
    }

    /// Returns the indexes of all parts except `part`.
    fn others(&self, part: usize) -> impl Iterator<Item = usize> {
        (0..self.run.blueprint().design.parts.len()).filter(move |other| *other != part)
    }

    fn arriving(&self, part: usize) -> f32 {
        self.others(part).map(|other| self.run.flow(other, part).requests).sum()
    }

    /// Returns the queue length of each part: the requests that other parts await from it minus those that it
    /// has forwarded, or the backlog of a log or queue.
    fn waiting(&self) -> Vec<u32> {
        let run = self.run;
        let mut held = vec![0_i64; run.blueprint().design.parts.len()];
        for node in run.world().node_ids().filter(|node| !run.world().body(*node).is_down()) {
            for awaited in run.world().process(node).awaited(node) {
                // A saturated node has not yet read the answers of a healthy node.
                let is_own_delay =
                    self.node(node) == Condition::Full && self.node(awaited) == Condition::Calm;
                if run.part_of(awaited) != run.part_of(node) && !is_own_delay {
                    held[run.part_of(awaited)] += 1;
                    held[run.part_of(node)] -= 1;
                }
            }
        }
        let logs = run.logs_now();
        let piled_up = |(part, held): (usize, i64)| {
            // Workers take events in batches, so up to a second of them is on its way.
            let (waiting, seconds) = match logs.iter().find(|(log, _)| *log == part) {
                Some((_, log)) => (log.written.saturating_sub(log.done) as f32, 1.0),
                None if self.is(part, Kind::EventLog) => (run.log_lag() as f32, 1.0),
                None => (held as f32, QUEUE_SECONDS_MIN),
            };
            if waiting >= QUEUE_MIN.max(self.arriving(part) * seconds) { waiting as u32 } else { 0 }
        };
        held.into_iter().enumerate().map(piled_up).collect()
    }

    fn is(&self, part: usize, kind: Kind) -> bool {
        self.run.blueprint().design.parts[part].content.kind() == kind
    }

    fn part(&self, part: usize, waiting: u32) -> PartFrame {
        let run = self.run;
        let load = self.nodes_of(part).map(|node| run.loads()[node.index()]).fold(0.0, f32::max);
        let cause = self.cause.filter(|cause| run.part_of(cause.node) == part);
        let (condition, words) = match cause {
            _ if self.is(part, Kind::Users) => self.of_users(part),
            Some(cause) => self.of_nodes(part, self.node(cause.node)),
            None => self.of_others(part, load, waiting),
        };
        let is_overloaded =
            self.cause.and_then(|cause| cause.overloads).is_some_and(|node| run.part_of(node) == part);
        let is_grave = match condition {
            Condition::Calm | Condition::Waiting => false,
            Condition::Failing | Condition::Refusing => self.failed > 0.0,
            _ => cause.is_some() || is_overloaded || self.is_all_away(part),
        };
        let key = run.blueprint().design.parts[part].key.clone();
        let bar = match self.threads(part, load) {
            _ if condition == Condition::Full => Some(1.0),
            Some((share, about_threads)) if about_threads == words => Some(share),
            _ => (words == busy(load)).then_some(load),
        };
        PartFrame { key, condition, is_grave, is_cause: cause.is_some(), words, bar, waiting }
    }

    fn of_users(&self, part: usize) -> (Condition, String) {
        // These counts cover the same buckets as the share of answered requests.
        let clients = self.nodes_of(part).map(|client| self.run.recent_requests(client));
        let (ended, failed) = clients.fold((0_u32, 0_u32), |sum, own| (sum.0 + own.0, sum.1 + own.1));
        if failed > 0 {
            let share = percent(f64::from(failed) / f64::from(ended));
            return (Condition::Failing, text!("part.fail", share));
        }
        let own = self.run.user_figures(part).map(|[_, recent]| recent);
        // Heartbeats and polls belong to the connections of a gateway, and are no requests of the workload.
        let asked =
            self.others(part).filter(|other| self.run.blueprint().design.kind_of(*other) != Kind::Gateway);
        let rate = rounded(asked.map(|other| self.run.flow(part, other).requests).sum());
        match own.and_then(|own| own.p50_ms) {
            Some(p50) => (Condition::Calm, text!("part.send-own", rate, p50 = Unit::Ms.written(p50))),
            None => (Condition::Calm, text!("part.send", rate)),
        }
    }

    /// Returns the health and status line of a part that is not the root cause of the failures. The part's
    /// own trouble takes precedence over the effects of other parts' trouble.
    fn of_others(&self, part: usize, load: f32, waiting: u32) -> (Condition, String) {
        use Condition::{CutOff, Down, Full, Recovering, Stalled, Waiting};
        let has = |condition: &Condition| self.nodes_of(part).any(|node| self.node(node) == *condition);
        if let Some(condition) = [Down, CutOff, Stalled, Recovering, Full].into_iter().find(has) {
            return self.of_nodes(part, condition);
        }
        let sent: f32 = self.others(part).map(|other| self.run.flow(part, other).failures).sum();
        let received: f32 = self.others(part).map(|other| self.run.flow(other, part).failures).sum();
        let refused = sent - received;
        if refused >= (REFUSED_MIN * self.arriving(part)).max(1.0) {
            let rate = rounded(refused);
            // A caller may have retried the request, or have given up on it long before the error.
            let words = if self.failed > 0.0 || self.run.blueprint().design.kind_of(part) == Kind::Gateway {
                text!("part.refuses", rate)
            } else {
                text!("part.unseen-errors", rate)
            };
            return (Condition::Refusing, words);
        }
        if has(&Waiting) || sent > 0.0 && self.cause.is_some() {
            return (Waiting, text!("part.waits").to_string());
        }
        if self.run.blueprint().design.kind_of(part).is_channel() && waiting > 0 {
            return (Waiting, text!("part.backlog").to_string());
        }
        let design = &self.run.blueprint().design;
        let recorder = self.run.recorder();
        let rejected = recorder.causes_so_far()[faultline_workload::operation::Cause::RateLimited as usize];
        if rejected > 0 && design.rate_limit(part).is_some() {
            return (
                Condition::Calm,
                text!("part.rejects", share = percent(rejected as f64 / recorder.counts.invoked as f64)),
            );
        }
        if self.arriving(part) == 0.0 && !design.reached().contains(&part) {
            return (Condition::Calm, text!("part.unreached").to_string());
        }
        let words = self.hits(part).or_else(|| self.work(part)).or_else(|| Some(self.threads(part, load)?.1));
        // Most parts of a small design are hardly busy, and saying so of each tells nothing.
        let rate = Some(self.arriving(part)).filter(|rate| *rate >= 1.0 && load < HARDLY_BUSY);
        let words = words.or_else(|| rate.map(|rate| text!("part.handles", rate = rounded(rate))));
        (Condition::Calm, words.unwrap_or_else(|| busy(load)))
    }

    /// Returns the health and status line of a part whose nodes include some in the health state `condition`.
    fn of_nodes(&self, part: usize, condition: Condition) -> (Condition, String) {
        let nodes = self.nodes_of(part).count();
        let some = self.nodes_of(part).filter(|node| self.node(*node) == condition).count();
        let is_paused = self.nodes_of(part).any(|node| self.run.world().body(node).is_paused());
        let trouble =
            self.cause.filter(|cause| self.run.part_of(cause.node) == part).map(|cause| cause.trouble);
        let counted = |state: &str| {
            if some == nodes { state.to_string() } else { text!("part.some", some, nodes, state) }
        };
        let words = match (condition, trouble) {
            (Condition::Down, _) => counted(text!("part.down")),
            (Condition::CutOff, Some(Trouble::BadLink { .. })) => text!("part.bad-link").to_string(),
            (Condition::CutOff, _) => counted(text!("part.cut-off")),
            (Condition::Stalled, _) if is_paused => counted(text!("part.paused")),
            (Condition::Stalled, _) => counted(text!("part.slow")),
            (Condition::Recovering, Some(Trouble::Cold)) => text!("part.cold").to_string(),
            (Condition::Recovering, Some(Trouble::ScaledIn)) => text!("part.scaled-in").to_string(),
            (Condition::Recovering, _) => text!("part.recovers").to_string(),
            (Condition::Refusing, Some(Trouble::Errors)) => text!("part.errors").to_string(),
            (Condition::Refusing, Some(Trouble::Conflicts)) => text!("part.conflicts").to_string(),
            (Condition::Refusing, Some(Trouble::Refuses(_))) => text!("part.errors").to_string(),
            (Condition::Refusing, _) => text!("part.no-backend").to_string(),
            _ => trouble.and_then(bottleneck).unwrap_or(text!("part.full.cores")).to_string(),
        };
        (condition, words)
    }

    /// Returns the status line of a provider (calls per second) or an autoscaled service (running processes).
    /// `None` for other parts.
    fn work(&self, part: usize) -> Option<String> {
        self.nodes_of(part).find_map(|node| match self.run.node(node).usage(self.run.world().now()) {
            Usage::Calls(_) => Some(text!("part.calls", rate = rounded(self.arriving(part)))),
            Usage::Machines(_) => crate::activity_words::of_node(self.run, node),
            Usage::Nothing | Usage::Edge(_) | Usage::Objects { .. } => None,
        })
    }

    /// Returns the thread utilization and status line of workers, which can run out of threads while their
    /// cores are idle. `None` if the cores are busier than the threads.
    fn threads(&self, part: usize, load: f32) -> Option<(f32, String)> {
        let workers = self.nodes_of(part).filter(|node| self.run.node(*node).gauges().events_done.is_some());
        let share = workers.map(|node| self.run.pool_share(node)).reduce(f32::max)?;
        (share > load.max(0.05))
            .then(|| (share, text!("part.threads", percent = (share * 20.0).round() * 5.0)))
    }

    /// Returns a status line with a cache's hit rate since its start. `None` for other parts.
    fn hits(&self, part: usize) -> Option<String> {
        let lookups = self.nodes_of(part).filter_map(|node| self.run.node(node).gauges().lookups);
        let (hits, misses) = lookups.fold((0, 0), |sum, (hits, misses)| (sum.0 + hits, sum.1 + misses));
        (hits + misses > 0).then(|| {
            text!("said.state.answers", share = (100 * hits + (hits + misses) / 2) / (hits + misses))
        })
    }
}

fn bottleneck(trouble: Trouble) -> Option<&'static str> {
    match trouble {
        Trouble::NoRoom => Some(text!("part.full.room")),
        Trouble::HotRow => Some(text!("part.full.row")),
        Trouble::TableLock => Some(text!("part.full.table")),
        Trouble::DiskReads => Some(text!("part.full.disk-reads")),
        Trouble::DiskFull => Some(text!("part.full.disk")),
        Trouble::RetryStorm => Some(text!("part.full.retries")),
        _ => None,
    }
}

/// Formats a rate with two significant digits, so that it is easy to read and rarely changes.
pub fn rounded(rate: f32) -> String {
    let rate = (rate + 0.5) as u64;
    let mut unit = 1;
    while rate / unit >= 100 {
        unit *= 10;
    }
    whole((rate + unit / 2) / unit * unit)
}

/// Formats a part's utilization in steps of 5 %, so that the text does not flicker.
pub fn busy(load: f32) -> String {
    match (load * 20.0).round() * 5.0 {
        0.0 if load > 0.0 => text!("part.hardly-busy").to_string(),
        percent => text!("part.busy", percent),
    }
}

/// The utilization below which [`busy`] no longer gives a percentage.
const HARDLY_BUSY: f32 = 0.025;

fn is_slow_release(fault: &Rc<InjectedFault>) -> bool {
    fault.ended.is_none()
        && matches!(&fault.spec, FaultSpec::Deploy { version, .. } if version.slowdown > 1.0)
}
