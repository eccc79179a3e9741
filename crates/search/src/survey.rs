//! Finds the roles of a design's nodes, and the moments at which a fault of each role does most harm.
//!
//! The survey taps a few seconds of the run without faults. It reads no setting of the design, only messages.
//!
//! - Nodes of one part and one role are equivalent if they have the same [`Duty`]. That separates a primary from its replicas,
//!   a leader from its followers and a busy worker from a spare, and it merges shards.
//! - For each role, the survey follows writes through its nodes. A write is at risk between two messages that a node sends about
//!   it, above all after the acknowledgement, when replication, sync or checkpoint may still be to come.
//!
//! ```text
//! caller   ──write──┐        ┌──────────────▶
//! primary           └─commit─┴─ack─╳──binlog─┐      ╳ a critical moment
//! replica                                    └──▶
//! ```
//!
//! Each store on a write's way is surveyed by itself, so a queue, a cache or a log in front of it hides nothing.

use super::setup::SearchSetup;
use faultline_cluster::tap::{Journey, Tap};
use faultline_engine::NodeId;
use faultline_scenario::names::NodeRole;
use faultline_workload::operation::OperationId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// How long messages are observed to classify the nodes, in ms. Long enough to cover periodic work such as
/// heartbeats and window flushes.
pub(super) const SURVEY_MS: f64 = 5_000.0;
/// Duration of one message recording, in ms. Several are made in a row, because each keeps a bounded number
/// of messages.
pub(super) const SLICE_MS: f64 = 500.0;
/// The offset in ms between a message and a fault aimed just before or after it.
const INSTANT_MS: f64 = 0.002;
/// Maximum number of sample writes, each with a different route, that are followed through one class of
/// nodes.
const ROUTES_MAX: usize = 3;
/// Maximum number of a write's messages before which a fault is injected. The last ones are used, because
/// they belong to the commit.
const STEPS_MAX: usize = 3;

/// A group of nodes, identified by part index and role name.
type Group = (u8, &'static str);

/// A write's route through a node: the group that sent the write, if observed, and the groups that the node
/// contacted about it.
type Route = (Option<Group>, BTreeSet<Group>);

/// The most significant kind of work that a node was observed doing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Duty {
    #[default]
    Idle,
    /// The node sends control messages to other roles, as the leader of a configuration service does.
    Controls,
    /// The node receives operations only from nodes of its own role, as a replica does.
    Follows,
    ServesReads,
    TakesWrites,
}

/// A class of equivalent nodes, with the best times to inject a fault into it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Role {
    /// The class's representative: the node that handled the most operations.
    pub node: NodeId,
    pub duty: Duty,
    /// The midpoint of the representative node's longest idle period, in ms.
    pub quiet_ms: f64,
    pub critical: Vec<Moment>,
    /// Whether `critical` has the phases of a planned operation, in which the node takes part.
    pub is_in_operation: bool,
}

/// A time at which a node has done only part of its work on a write, and so a good time to inject a fault.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Moment {
    pub node: NodeId,
    pub at_ms: f64,
    /// The injection time for a network fault, which has to wait for the messages in flight at `at_ms`.
    pub delivered_ms: f64,
    pub follows_acknowledgement: bool,
}

/// A message's destination, send time and arrival time.
#[derive(Clone, Copy)]
struct Sent {
    to: NodeId,
    sent_ms: f64,
    arrived_ms: f64,
}

/// The messages that one node received and sent about one write.
#[derive(Clone, Default)]
struct Passage {
    /// The sender of the first message about the write, and the time of its arrival.
    source: Option<(NodeId, f64)>,
    sends: Vec<Sent>,
}

/// The best times to inject a fault into the most vulnerable write seen so far on one route through a node.
struct Sample {
    /// The write's vulnerability, compared in order: time from acknowledgement until it is forwarded, number
    /// of steps, and a tie-break.
    rank: (f64, usize, f64),
    moments: Vec<Moment>,
}

#[derive(Default)]
struct Observed {
    duty: Duty,
    messages: u32,
    last_ms: f64,
    /// The length and the midpoint of the node's longest idle period, in ms.
    quiet: (f64, f64),
    samples: BTreeMap<Route, Sample>,
}

pub(super) struct Survey<'s> {
    setup: &'s SearchSetup,
    nodes: Vec<Observed>,
    /// The send time of each user write, or `None` for a read. Operations absent from the map originated
    /// inside the design.
    operations: BTreeMap<u64, Option<f64>>,
}

impl Sent {
    fn of(journey: &Journey) -> Sent {
        Sent { to: journey.to, sent_ms: journey.sent.as_ms_f64(), arrived_ms: journey.ended.as_ms_f64() }
    }
}

/// Returns an id shared by all attempts and branches of an operation.
fn identity(operation: OperationId) -> u64 {
    operation.trunk().in_attempt(0).0
}

impl Survey<'_> {
    pub fn new(setup: &SearchSetup, from_ms: f64) -> Survey<'_> {
        let node = |_| Observed { last_ms: from_ms, quiet: (0.0, from_ms), ..Observed::default() };
        Survey { setup, nodes: setup.nodes().map(node).collect(), operations: BTreeMap::new() }
    }

    fn group(&self, node: NodeId) -> Group {
        let role = self.setup.post(node);
        // It makes no difference which users sent a request.
        (if matches!(role, NodeRole::Client(_)) { u8::MAX } else { self.setup.part(node) }, role.role())
    }

    /// Analyses the messages recorded in the next time slice of the run.
    pub fn observe(&mut self, tap: &Tap) {
        for operation in &tap.operations {
            let invoked_ms = operation.kind.is_write().then(|| operation.invoked.as_ms_f64());
            self.operations.insert(identity(operation.id), invoked_ms);
        }
        let mut journeys: Vec<&Journey> = tap.journeys.iter().filter(|journey| !journey.is_stopped).collect();
        journeys.sort_by_key(|journey| journey.sent);
        let mut passages: BTreeMap<(NodeId, u64), Passage> = BTreeMap::new();
        let mut unlabelled: BTreeMap<(NodeId, NodeId), Vec<Sent>> = BTreeMap::new();
        for journey in journeys {
            let (from, to, sent) = (journey.from, journey.to, Sent::of(journey));
            let mut writes: Vec<u64> = journey.about.iter().copied().map(identity).collect();
            writes.retain(|operation| self.operations.get(operation) != Some(&None));
            self.note_duties(journey, !writes.is_empty());
            if journey.about.is_empty() {
                unlabelled.entry((from, to)).or_default().push(sent);
            }
            for write in writes {
                passages.entry((from, write)).or_default().sends.push(sent);
                let passage = passages.entry((to, write)).or_default();
                // After the node's own first message, whatever arrives is an answer.
                if passage.sends.is_empty() {
                    passage.source.get_or_insert((from, sent.arrived_ms));
                }
            }
        }
        for ((node, write), passage) in passages {
            // Logs and queues acknowledge by messages that name no operation.
            let acknowledgement = passage.source.and_then(|(source, arrived_ms)| {
                let labelled = passage.sends.iter().rfind(|sent| sent.to == source);
                let others = unlabelled.get(&(node, source)).map_or(&[][..], Vec::as_slice);
                labelled.or(others.get(others.partition_point(|sent| sent.sent_ms < arrived_ms))).copied()
            });
            self.sample(node, write, &passage, acknowledgement);
        }
    }

    fn note_duties(&mut self, journey: &Journey, has_writes: bool) {
        let is_inside = self.group(journey.from) == self.group(journey.to);
        if journey.about.is_empty() {
            let sender = &mut self.nodes[journey.from.index()];
            if !is_inside && journey.errand.is_some() {
                sender.duty = sender.duty.max(Duty::Controls);
            }
            return;
        }
        let duty = match (is_inside, has_writes) {
            (true, _) => Duty::Follows,
            (false, false) => Duty::ServesReads,
            (false, true) => Duty::TakesWrites,
        };
        let Sent { sent_ms, arrived_ms, .. } = Sent::of(journey);
        for (node, duty) in [(journey.from, Duty::Follows), (journey.to, duty)] {
            let node = &mut self.nodes[node.index()];
            node.duty = node.duty.max(duty);
            node.messages += 1;
            if sent_ms - node.last_ms > node.quiet.0 {
                node.quiet = (sent_ms - node.last_ms, (node.last_ms + sent_ms) / 2.0);
            }
            node.last_ms = node.last_ms.max(arrived_ms);
        }
    }

    /// Keeps a write as the sample for its route through a node, if it is the most vulnerable to a fault so
    /// far.
    fn sample(&mut self, node: NodeId, write: u64, passage: &Passage, acknowledgement: Option<Sent>) {
        let mut steps: Vec<Sent> = passage.sends.iter().copied().chain(acknowledgement).collect();
        steps.sort_by(|one, other| one.sent_ms.total_cmp(&other.sent_ms));
        steps.dedup_by_key(|step| step.sent_ms);
        let moments = critical_moments(self.setup.post(node), node, passage, &steps, acknowledgement);
        let others =
            || passage.sends.iter().filter(|sent| Some(sent.to) != acknowledgement.map(|answer| answer.to));
        let passed_on = others().find(|sent| self.group(sent.to) == self.group(node)).or(others().next());
        let exposed_ms =
            passed_on.zip(acknowledgement).map_or(0.0, |(copy, answer)| copy.sent_ms - answer.sent_ms);
        let tie_break = match (passage.source, acknowledgement) {
            // The quickest answer is the least likely to have been preceded by a sync.
            (Some((_, arrived_ms)), Some(answer)) if !calls_stores(self.setup.post(node)) => {
                arrived_ms - answer.sent_ms
            }
            // The oldest write of a request is its first, after which the request is half done.
            _ => {
                let invoked_ms = self.operations.get(&write).copied().flatten();
                steps.last().zip(invoked_ms).map_or(0.0, |(last, invoked_ms)| last.sent_ms - invoked_ms)
            }
        };
        let rank = (exposed_ms.max(0.0), steps.len(), tie_break);
        let receivers = passage.sends.iter().chain(&acknowledgement).map(|sent| self.group(sent.to));
        let route = (passage.source.map(|(source, _)| self.group(source)), receivers.collect());
        let samples = &mut self.nodes[node.index()].samples;
        if samples.get(&route).is_none_or(|best| rank > best.rank) {
            samples.insert(route, Sample { rank, moments });
        }
    }

    /// Groups the nodes that faults may target into classes of equivalent nodes.
    pub fn roles(&self) -> Vec<Role> {
        let mut classes: BTreeMap<(Group, Duty), Vec<NodeId>> = BTreeMap::new();
        for node in self.setup.targets.iter().chain(&self.setup.providers) {
            classes.entry((self.group(*node), self.nodes[node.index()].duty)).or_default().push(*node);
        }
        classes.into_iter().map(|((_, duty), nodes)| self.role(duty, &nodes)).collect()
    }

    fn role(&self, duty: Duty, nodes: &[NodeId]) -> Role {
        let busiest = nodes.iter().rev().max_by_key(|node| self.nodes[node.index()].messages);
        let node = *busiest.expect("a class has a node");
        let mut best: BTreeMap<&Route, &Sample> = BTreeMap::new();
        for (route, sample) in nodes.iter().flat_map(|node| &self.nodes[node.index()].samples) {
            if best.get(route).is_none_or(|other| sample.rank > other.rank) {
                best.insert(route, sample);
            }
        }
        // The end of a slice truncates some passages. Their routes are subsets of complete ones.
        let is_part_of = |route: &Route, other: &Route| {
            route != other && (route.0.is_none() || route.0 == other.0) && route.1.is_subset(&other.1)
        };
        let is_whole = |route: &Route| !best.keys().any(|other| is_part_of(route, other));
        let samples = best.iter().filter(|(route, _)| is_whole(route)).take(ROUTES_MAX);
        let critical = samples.flat_map(|(_, sample)| sample.moments.iter().copied()).collect();
        Role { node, duty, quiet_ms: self.nodes[node.index()].quiet.1, critical, is_in_operation: false }
    }
}

fn calls_stores(role: NodeRole) -> bool {
    matches!(role, NodeRole::Service(_) | NodeRole::Worker(_) | NodeRole::Connector | NodeRole::Collector(_))
}

/// Returns one injection time in each interval between the messages that a node sends about a write. `steps`
/// lists those messages in order.
fn critical_moments(
    role: NodeRole,
    node: NodeId,
    passage: &Passage,
    steps: &[Sent],
    acknowledgement: Option<Sent>,
) -> Vec<Moment> {
    let at = |at_ms, delivered_ms| Moment { node, at_ms, delivered_ms, follows_acknowledgement: false };
    let after = |step: &Sent| at(step.sent_ms + INSTANT_MS, step.arrived_ms + INSTANT_MS);
    let before = |step: &Sent| at(step.sent_ms - INSTANT_MS, step.sent_ms - INSTANT_MS);
    let Some(pivot) = acknowledgement.or(steps.last().copied()) else {
        // The node stores the write and sends nothing.
        return Vec::from_iter(passage.source.map(|(_, ms)| at(ms + INSTANT_MS, ms + INSTANT_MS)));
    };
    let mut moments = vec![Moment { follows_acknowledgement: true, ..after(&pivot) }];
    let mut struck_after = vec![pivot.sent_ms];
    // A node that calls stores has done nothing before its first call, and part of its work once that call has left.
    let calls_stores = calls_stores(role);
    if let Some(first) = passage.sends.first().filter(|first| calls_stores && first.sent_ms != pivot.sent_ms)
    {
        moments.push(after(first));
        struck_after.push(first.sent_ms);
    }
    let relays = matches!(
        role,
        NodeRole::LoadBalancer(_) | NodeRole::Edge(_) | NodeRole::QueryProxy(_) | NodeRole::ShardProxy { .. }
    );
    for (place, step) in steps.iter().enumerate().skip(steps.len().saturating_sub(STEPS_MAX)) {
        let is_new = match place.checked_sub(1) {
            Some(previous) => !struck_after.contains(&steps[previous].sent_ms),
            None => !calls_stores && !relays,
        };
        moments.extend(is_new.then(|| before(step)));
    }
    moments
}
