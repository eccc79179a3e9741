//! Builds the diagram of a time range of a run, such as the evidence for a violation.

use super::svg::seconds;
use super::{Arrow, Band, Bar, Diagram, Flag, Lane, Tone, Use};
use faultline_check::history::Operation;
use faultline_check::violation::{Broken, Violation, Witness};
use faultline_cluster::run::ClusterRun;
use faultline_cluster::tap::{Journey, Tap};
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_session::Session;
use faultline_session::frames::{fault_frames, message_use};
use faultline_session::lookback::{Lookback, Stretch, Wanted};
use faultline_session::state::Mark;
use faultline_texts::text;
use faultline_words::frame::MessageUse;
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Outcome, ServedBy};
use std::collections::BTreeMap;

/// Maximum number of operations in the diagram of a run.
pub const OPERATIONS_SHOWN: usize = 24;
/// Messages unrelated to any operation are drawn only if there are at most this many.
const OTHERS_SHOWN: usize = 100;
/// Maximum number of steps in a diagram's text description.
const STEPS_MAX: usize = 120;
/// Minimum time shown before the first and after the last operation of a violation.
const PAD_MIN: SimDuration = SimDuration(300_000);
/// Maximum extra time shown after a violation, to include replication messages that arrive late.
const LATE_MAX: SimDuration = SimDuration::from_ms(1_000);

/// A space-time diagram with its explanation in text.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Explanation {
    pub diagram: Diagram,
    /// A sentence describing the violation, or empty if there is none. Names are wrapped in `**`.
    pub sentence: String,
    /// The diagram's events as text, in order, each with its time in ns.
    pub steps: Vec<(u64, String)>,
    pub operations_shown: usize,
    pub operations: usize,
}

/// Returns the time range and operations to replay for the evidence of a violation.
pub fn stretch_of(mark: &Mark, end: SimTime) -> Stretch {
    let (from, mut to) = mark.violation.span();
    let found = SimTime(mark.at_ns);
    if matches!(mark.violation.broken, Broken::Failover { .. }) {
        to = to.max(found);
    }
    let length = to.since(from);
    let pad = PAD_MIN.max(SimDuration(length.0 / 10));
    let late = if mark.violation.witnesses.len() > 1 { length.min(LATE_MAX) } else { SimDuration::ZERO };
    Stretch {
        cluster: usize::from(mark.cluster),
        from: SimTime(from.0.saturating_sub(pad.0)),
        to: (to + pad.max(late)).min(end),
        wanted: Wanted::About(mark.violation.witnesses.iter().map(|witness| witness.operation).collect()),
    }
}

/// Replays a time range of a run, and returns its diagram and explanation.
pub fn look(session: &Session, stretch: Stretch, violation: Option<&Violation>) -> Explanation {
    let mut lookback = Lookback::new(session, stretch);
    while !lookback.run_until(SimTime::MAX) {}
    let tap = lookback.take_tap();
    explain(session, lookback.stretch(), &tap, violation)
}

/// An event to highlight in a diagram, such as a node noticing a failure.
pub struct Moment {
    pub at: SimTime,
    pub node: Option<NodeId>,
    pub words: &'static str,
}

/// Builds a diagram from a replayed time range, highlighting the given violation if any.
fn explain(session: &Session, stretch: &Stretch, tap: &Tap, violation: Option<&Violation>) -> Explanation {
    draw(session, stretch, tap, violation, None)
}

/// Builds a diagram from a replayed time range, cropped to the events that lead up to `moment`.
pub fn tell_close(session: &Session, stretch: &Stretch, tap: &Tap, moment: Option<&Moment>) -> Explanation {
    draw(session, stretch, tap, None, moment)
}

fn draw(
    session: &Session,
    stretch: &Stretch,
    tap: &Tap,
    violation: Option<&Violation>,
    moment: Option<&Moment>,
) -> Explanation {
    let run = &session.clusters()[stretch.cluster];
    let shown = choose(tap, violation);
    let mut told = Explanation {
        operations: tap.operations.len(),
        operations_shown: shown.len(),
        ..Explanation::default()
    };
    let mut lanes = Lanes::of(run, &shown);
    let diagram = &mut told.diagram;
    (diagram.from_ns, diagram.to_ns) = (stretch.from.0, stretch.to.0);
    for (lane, operation) in shown.iter().enumerate() {
        let client = operation.id.client() + 1;
        let words = operation_words(run, operation);
        diagram.lanes.push(Lane {
            name: text!("space-time.client", client),
            note: words.clone(),
            is_node: false,
        });
        told.steps.push((
            operation.invoked.0,
            text!("space-time.asks", client, what = asked_words(run, operation)),
        ));
        if let Some(completed) = operation.completed {
            told.steps.push((completed.0, text!("space-time.is_told", client, what = &words)));
        }
        diagram.bars.push(Bar {
            lane,
            from_ns: operation.invoked.0,
            to_ns: operation.completed.map(|completed| completed.0),
            tone: tone(operation, violation),
            words,
        });
    }
    let others = tap.journeys.iter().filter(|journey| journey.about.is_empty()).count();
    for journey in &tap.journeys {
        let is_about_shown = shown.iter().any(|operation| journey.about.contains(&operation.id));
        let is_other = journey.about.is_empty() && others <= OTHERS_SHOWN && violation.is_none();
        if (is_about_shown || is_other)
            && let (Some(from_lane), Some(to_lane)) =
                (lanes.find(journey.from, journey), lanes.find(journey.to, journey))
        {
            let mut arrow = arrow(run, journey, from_lane, to_lane);
            arrow.label = journey.errand.filter(|_| moment.is_some());
            told.steps.push((arrow.sent_ns, arrow.words.clone()));
            diagram.arrows.push(arrow);
        }
    }
    for (at, node) in &tap.promoted {
        let lane = lanes.of_node(*node);
        let words = text!("space-time.promoted").to_string();
        told.steps.push((at.0, format!("{}: {words}", name(run, *node))));
        diagram.flags.push(Flag { lane, at_ns: at.0, words });
    }
    if let Some(Moment { at, node: Some(node), words }) = moment {
        let lane = lanes.of_node(*node);
        told.steps.push((at.0, format!("{}: {words}", name(run, *node))));
        diagram.flags.push(Flag { lane, at_ns: at.0, words: words.to_string() });
    }
    lanes.close(run, diagram);
    if violation.is_some() || moment.is_some() {
        diagram.close_up();
    }
    diagram.bands = bands(session, (diagram.from_ns, diagram.to_ns));
    told.steps.sort_by_key(|(at, _)| *at);
    told.steps.truncate(STEPS_MAX);
    told.sentence = violation.map_or_else(String::new, |violation| sentence(run, tap, violation));
    told
}

/// Selects the operations to draw: all of a violation's, or otherwise an evenly spaced sample.
fn choose<'a>(tap: &'a Tap, violation: Option<&Violation>) -> Vec<&'a Operation> {
    let mut all: Vec<&Operation> = tap.operations.iter().collect();
    all.sort_by_key(|operation| (operation.invoked, operation.id));
    if violation.is_none() && all.len() > OPERATIONS_SHOWN {
        let count = all.len();
        return (0..OPERATIONS_SHOWN).map(|at| all[at * count / OPERATIONS_SHOWN]).collect();
    }
    all
}

/// Assigns the rows of a space-time diagram: operations first, then the nodes involved, in cluster order.
struct Lanes {
    operations: Vec<OperationId>,
    clients: Vec<NodeId>,
    /// The diagram row of each node, before the rows are put in their final order.
    nodes: BTreeMap<NodeId, usize>,
}

impl Lanes {
    fn of(run: &ClusterRun, shown: &[&Operation]) -> Lanes {
        let clients = run.world().node_ids().filter(|node| run.node(*node).profile().is_client);
        Lanes {
            operations: shown.iter().map(|operation| operation.id).collect(),
            clients: clients.collect(),
            nodes: BTreeMap::new(),
        }
    }

    /// Returns the diagram row on which a message starts or ends. A client's messages use the row of their
    /// operation.
    fn find(&mut self, node: NodeId, journey: &Journey) -> Option<usize> {
        if self.clients.contains(&node) {
            return self.operations.iter().position(|operation| journey.about.contains(operation));
        }
        Some(self.of_node(node))
    }

    fn of_node(&mut self, node: NodeId) -> usize {
        let next = self.operations.len() + self.nodes.len();
        *self.nodes.entry(node).or_insert(next)
    }

    /// Adds a diagram row for each node, in cluster order, and renumbers arrows and markers to match.
    fn close(&self, run: &ClusterRun, diagram: &mut Diagram) {
        let directory = &run.blueprint().directory;
        let mut place = vec![0; self.operations.len() + self.nodes.len()];
        for (lane, place) in place.iter_mut().enumerate() {
            *place = lane;
        }
        for (order, (node, number)) in self.nodes.iter().enumerate() {
            place[*number] = self.operations.len() + order;
            let zone = &directory.zone_names[usize::from(directory.zones_of[node.index()])];
            diagram.lanes.push(Lane {
                name: name(run, *node),
                note: text!("space-time.zone", zone),
                is_node: true,
            });
        }
        for arrow in &mut diagram.arrows {
            (arrow.from_lane, arrow.to_lane) = (place[arrow.from_lane], place[arrow.to_lane]);
        }
        diagram.flags.iter_mut().for_each(|flag| flag.lane = place[flag.lane]);
    }
}

fn tone(operation: &Operation, violation: Option<&Violation>) -> Tone {
    let witnesses = violation.map_or(&[][..], |violation| &violation.witnesses);
    match witnesses.iter().position(|witness| witness.operation == operation.id) {
        Some(0) => Tone::Culprit,
        Some(_) => Tone::Witness,
        None if operation.outcome != Outcome::Ok => Tone::Failed,
        None => Tone::Plain,
    }
}

fn arrow(run: &ClusterRun, journey: &Journey, from_lane: usize, to_lane: usize) -> Arrow {
    let is_for = match message_use(journey.class) {
        MessageUse::Request => Use::Request,
        MessageUse::Reply => Use::Answer,
        MessageUse::Replication => Use::Replication,
        MessageUse::Gossip | MessageUse::Control => Use::Other,
    };
    let what = match (journey.errand, is_for) {
        (Some(errand), _) => errand,
        (None, Use::Request) => text!("space-time.request"),
        (None, Use::Answer) => text!("space-time.answer"),
        (None, Use::Replication) => text!("space-time.replication"),
        (None, Use::Other) => text!("space-time.control"),
    };
    let what = if journey.is_stopped { text!("space-time.stopped", what) } else { what.to_string() };
    let (from, to) = (name(run, journey.from), name(run, journey.to));
    Arrow {
        from_lane,
        to_lane,
        sent_ns: journey.sent.0,
        ended_ns: journey.ended.0,
        is_for,
        is_stopped: journey.is_stopped,
        words: format!("{from} → {to}: {what}"),
        label: None,
    }
}

fn bands(session: &Session, (from, to): (u64, u64)) -> Vec<Band> {
    let faults = fault_frames(session).into_iter().filter_map(|fault| {
        let to_ns = fault.end_ns.unwrap_or(u64::MAX).min(to);
        let from_ns = fault.begin_ns.max(from);
        (from_ns <= to_ns).then_some(Band { from_ns, to_ns, words: fault.label })
    });
    faults.collect()
}

fn name(run: &ClusterRun, node: NodeId) -> String {
    run.world().body(node).name().to_string()
}

/// Like [`value`], in a design that may keep counters beside other rows.
pub(crate) fn value_of(run: &ClusterRun, key: KeyId, value: u64) -> String {
    written(value, run.blueprint().has_counters(key))
}

fn written(value: u64, is_count: bool) -> String {
    let by = OperationId(value);
    match value {
        _ if is_count => value.to_string(),
        0 => text!("space-time.nothing").to_string(),
        _ => format!("{}#{}", by.client() + 1, by.number()),
    }
}

/// Describes an operation's request in text.
fn asked_words(run: &ClusterRun, operation: &Operation) -> String {
    let key = run.blueprint().traffic.keys.name(operation.key);
    match operation.kind {
        OperationKind::Read => text!("space-time.read", key),
        OperationKind::Write => {
            text!("space-time.write", key, value = value_of(run, operation.key, operation.id.0))
        }
        kind => text!("space-time.other", kind = kind.name(), key),
    }
}

/// Describes an operation's request and its outcome in text.
fn operation_words(run: &ClusterRun, operation: &Operation) -> String {
    let asked = asked_words(run, operation);
    match operation.outcome {
        Outcome::Ok if operation.kind == OperationKind::Read => {
            text!("space-time.saw", asked, value = value_of(run, operation.key, operation.result.value))
        }
        Outcome::Ok => asked,
        Outcome::Failed(_) => text!("space-time.failed", asked),
        Outcome::Unknown(_) => text!("space-time.unknown", asked),
    }
}

/// Describes a violation in one sentence.
fn sentence(run: &ClusterRun, tap: &Tap, violation: &Violation) -> String {
    let Some(first) = violation.witnesses.first() else { return String::new() };
    let second = violation.witnesses.get(1);
    let client = |witness: &Witness| witness.operation.client() + 1;
    let is_delete = |witness: &Witness| {
        tap.operations.iter().any(|own| own.id == witness.operation && own.kind == OperationKind::Delete)
    };
    let written = |witness: &Witness| {
        if is_delete(witness) {
            text!("space-time.deletion").to_string()
        } else {
            value_of(run, violation.key, witness.operation.0)
        }
    };
    let at = |time: SimTime| seconds(time.0, 3);
    let key = run.blueprint().traffic.keys.name(violation.key);
    let (own, own_at) = (client(first), at(first.completed));
    match (violation.broken, second) {
        (Broken::StaleRead { served_by, came_back, .. }, Some(missed)) => {
            let read = tap.operations.iter().find(|operation| operation.id == first.operation);
            let saw = value_of(run, violation.key, read.map_or(0, |read| read.result.value));
            let why = match served_by {
                ServedBy::Cache => text!("space-time.from_cache"),
                ServedBy::Replica => text!("space-time.from_replica"),
                ServedBy::Primary => text!("space-time.from_primary"),
                ServedBy::Nodes => text!("space-time.from_nodes"),
                ServedBy::Index => text!("space-time.from_index"),
                ServedBy::Service => text!("space-time.from_service"),
            };
            // The rows of tables have no single value.
            if run.database().is_some() {
                let (writer, written_at) = (client(missed), at(missed.completed));
                return text!(
                    "space-time.stale-row",
                    reader = own,
                    key,
                    read_at = own_at,
                    writer,
                    written_at,
                    came_back,
                    why
                );
            }
            text!(
                "space-time.stale",
                reader = own,
                saw,
                key,
                read_at = own_at,
                writer = client(missed),
                missed = written(missed),
                written_at = at(missed.completed),
                why
            )
        }
        (Broken::Overtaken, Some(winner)) => text!(
            "space-time.overtaken",
            client = own,
            value = written(first),
            key,
            at = own_at,
            winner = client(winner),
            winner_at = at(winner.completed)
        ),
        (Broken::LostUpdate { .. }, Some(rival)) => text!(
            "space-time.lost_update",
            client = own,
            rival = client(rival),
            key,
            at = own_at,
            rival_at = at(rival.completed)
        ),
        (Broken::Failover { writes }, _) => {
            let promoted = tap.promoted.last().map_or(own_at.clone(), |(time, _)| at(*time));
            text!(
                "space-time.failover",
                client = own,
                value = written(first),
                key,
                at = own_at,
                promoted,
                writes
            )
        }
        (Broken::SplitBrain, _) => {
            text!("space-time.split_brain", client = own, value = written(first), key, at = own_at)
        }
        _ if is_delete(first) => text!("space-time.lost_delete", client = own, key, at = own_at),
        _ => text!("space-time.lost", client = own, value = written(first), key, at = own_at),
    }
}
