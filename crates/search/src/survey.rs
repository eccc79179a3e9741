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

use super::stage::Stage;
use faultline_cluster::tap::{Journey, Tap};
use faultline_engine::NodeId;
use faultline_scenario::names::Post;
use faultline_workload::operation::OperationId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The length of a survey, which covers periodic work such as heartbeats and the flush of a window.
pub(super) const SURVEY_MS: f64 = 5_000.0;
/// The length of one tap. A tap keeps a bounded number of messages.
pub(super) const SLICE_MS: f64 = 500.0;
/// The time between a message and a fault just before or after it.
const INSTANT_MS: f64 = 0.002;
/// Maximum number of writes with different routes that are followed through one role.
const ROUTES_MAX: usize = 3;
/// Maximum number of messages of one write before which a fault strikes. The last ones count: they are those of the commit.
const STEPS_MAX: usize = 3;

/// A part and a role in it.
type Group = (u8, &'static str);

/// The group from which a node got a write, if that was seen, and the groups to which it sent messages about the write.
type Route = (Option<Group>, BTreeSet<Group>);

/// The most responsible work that a node was seen to do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Duty {
    #[default]
    Idle,
    /// Sends control messages to other roles, as the leader of a configuration service does.
    Controls,
    /// Gets operations only from nodes of its own role, as a replica does.
    Follows,
    ServesReads,
    TakesWrites,
}

/// Equivalent nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Role {
    /// The one that handled most operations.
    pub node: NodeId,
    pub duty: Duty,
    /// The middle of that node's longest time without an operation.
    pub quiet_ms: f64,
    pub critical: Vec<Moment>,
}

/// A moment at which a node has done part of its work on a write.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Moment {
    pub node: NodeId,
    pub at_ms: f64,
    /// The same moment for a fault of the network, which would also stop the messages that are in flight at `at_ms`.
    pub delivered_ms: f64,
    pub follows_acknowledgement: bool,
}

/// When a message left, and when it arrived.
#[derive(Clone, Copy)]
struct Sent {
    to: NodeId,
    sent_ms: f64,
    arrived_ms: f64,
}

/// The way of one write through one node.
#[derive(Clone, Default)]
struct Passage {
    /// The sender of the first message about the write, and the time of its arrival.
    source: Option<(NodeId, f64)>,
    sends: Vec<Sent>,
}

/// The most exposed write of a route so far.
struct Sample {
    /// Compared in order: the time from the acknowledgement until the write is passed on, the number of steps, and a tie-break.
    rank: (f64, usize, f64),
    moments: Vec<Moment>,
}

#[derive(Default)]
struct Observed {
    duty: Duty,
    messages: u32,
    last_ms: f64,
    /// The longest time without an operation: its length and its middle.
    quiet: (f64, f64),
    samples: BTreeMap<Route, Sample>,
}

pub(super) struct Survey<'s> {
    stage: &'s Stage,
    nodes: Vec<Observed>,
    /// When each write of a user was sent; none for a read. An operation that is missing here was made by the design itself.
    operations: BTreeMap<u64, Option<f64>>,
}

impl Sent {
    fn of(journey: &Journey) -> Sent {
        Sent { to: journey.to, sent_ms: journey.sent.as_ms_f64(), arrived_ms: journey.ended.as_ms_f64() }
    }
}

/// The same number for all attempts and branches of an operation.
fn identity(operation: OperationId) -> u64 {
    operation.trunk().in_attempt(0).0
}

impl Survey<'_> {
    pub fn new(stage: &Stage, from_ms: f64) -> Survey<'_> {
        let node = |_| Observed { last_ms: from_ms, quiet: (0.0, from_ms), ..Observed::default() };
        Survey { stage, nodes: stage.nodes().map(node).collect(), operations: BTreeMap::new() }
    }

    fn group(&self, node: NodeId) -> Group {
        let post = self.stage.post(node);
        // It makes no difference which users sent a request.
        (if matches!(post, Post::Client(_)) { u8::MAX } else { self.stage.part(node) }, post.role())
    }

    /// Takes in the next slice of the run.
    pub fn hear(&mut self, tap: &Tap) {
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

    /// Keeps a passage if it is the most exposed one of its route.
    fn sample(&mut self, node: NodeId, write: u64, passage: &Passage, acknowledgement: Option<Sent>) {
        let mut steps: Vec<Sent> = passage.sends.iter().copied().chain(acknowledgement).collect();
        steps.sort_by(|one, other| one.sent_ms.total_cmp(&other.sent_ms));
        steps.dedup_by_key(|step| step.sent_ms);
        let moments = critical_moments(self.stage.post(node), node, passage, &steps, acknowledgement);
        let others =
            || passage.sends.iter().filter(|sent| Some(sent.to) != acknowledgement.map(|answer| answer.to));
        let passed_on = others().find(|sent| self.group(sent.to) == self.group(node)).or(others().next());
        let exposed_ms =
            passed_on.zip(acknowledgement).map_or(0.0, |(copy, answer)| copy.sent_ms - answer.sent_ms);
        let tie_break = match (passage.source, acknowledgement) {
            // The quickest answer is the least likely to have been preceded by a sync.
            (Some((_, arrived_ms)), Some(answer)) if !calls_stores(self.stage.post(node)) => {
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

    /// The roles of the nodes that faults may hit.
    pub fn roles(&self) -> Vec<Role> {
        let mut classes: BTreeMap<(Group, Duty), Vec<NodeId>> = BTreeMap::new();
        for node in self.stage.targets.iter().chain(&self.stage.providers) {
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
        // The end of a slice cuts some passages short. Their routes are contained in those of whole ones.
        let is_part_of = |route: &Route, other: &Route| {
            route != other && (route.0.is_none() || route.0 == other.0) && route.1.is_subset(&other.1)
        };
        let is_whole = |route: &Route| !best.keys().any(|other| is_part_of(route, other));
        let samples = best.iter().filter(|(route, _)| is_whole(route)).take(ROUTES_MAX);
        let critical = samples.flat_map(|(_, sample)| sample.moments.iter().copied()).collect();
        Role { node, duty, quiet_ms: self.nodes[node.index()].quiet.1, critical }
    }
}

fn calls_stores(post: Post) -> bool {
    matches!(post, Post::Service(_) | Post::Worker(_) | Post::Connector | Post::Collector(_))
}

/// One moment in each interval between the messages that a node sends about a write. `steps` are those messages, in order.
fn critical_moments(
    post: Post,
    node: NodeId,
    passage: &Passage,
    steps: &[Sent],
    acknowledgement: Option<Sent>,
) -> Vec<Moment> {
    let at = |at_ms, delivered_ms| Moment { node, at_ms, delivered_ms, follows_acknowledgement: false };
    let after = |step: &Sent| at(step.sent_ms + INSTANT_MS, step.arrived_ms + INSTANT_MS);
    let before = |step: &Sent| at(step.sent_ms - INSTANT_MS, step.sent_ms - INSTANT_MS);
    let Some(pivot) = acknowledgement.or(steps.last().copied()) else {
        // The node keeps the write, and tells nobody.
        return Vec::from_iter(passage.source.map(|(_, ms)| at(ms + INSTANT_MS, ms + INSTANT_MS)));
    };
    let mut moments = vec![Moment { follows_acknowledgement: true, ..after(&pivot) }];
    let mut struck_after = vec![pivot.sent_ms];
    // A node that calls stores has done nothing before its first call, and part of its work once that call has left.
    let calls_stores = calls_stores(post);
    if let Some(first) = passage.sends.first().filter(|first| calls_stores && first.sent_ms != pivot.sent_ms)
    {
        moments.push(after(first));
        struck_after.push(first.sent_ms);
    }
    let relays =
        matches!(post, Post::LoadBalancer(_) | Post::Edge(_) | Post::QueryProxy(_) | Post::ShardProxy { .. });
    for (place, step) in steps.iter().enumerate().skip(steps.len().saturating_sub(STEPS_MAX)) {
        let is_new = match place.checked_sub(1) {
            Some(previous) => !struck_after.contains(&steps[previous].sent_ms),
            None => !calls_stores && !relays,
        };
        moments.extend(is_new.then(|| before(step)));
    }
    moments
}
