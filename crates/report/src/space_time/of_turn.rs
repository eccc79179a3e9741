//! Builds the diagram of a turning point in a run: the messages that led up to it, or the requests that
//! failed.

use super::of_run::{self, Explanation, Moment};
use faultline_cluster::tap::{Journey, Tap};
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_session::Session;
use faultline_session::frames::{fault_frames, message_use};
use faultline_session::lookback::{Lookback, Stretch, Wanted};
use faultline_texts::text;
use faultline_words::frame::{Evidence, FaultFrame, Line, MessageUse, Severity};
use faultline_workload::operation::Outcome;

/// Maximum number of messages drawn before the event that a diagram explains. The latest ones are kept.
const MESSAGES_SHOWN: usize = 36;
/// Maximum number of failed requests drawn in a diagram.
const FAILURES_SHOWN: usize = 8;
/// The furthest that a diagram goes back in time to include the fault behind an event. `BACK` applies if
/// there is no such fault.
const BACK_MAX: SimDuration = SimDuration::from_ms(12_000);
const BACK: SimDuration = SimDuration::from_ms(2_000);
/// How much further back in time to search for the last heartbeat of a silent node.
const BACK_FOR_HEARTBEAT: SimDuration = SimDuration::from_ms(5_000);
/// How far back in time a diagram shows replication messages; short because they are frequent.
const BACK_FOR_COPIES: SimDuration = SimDuration::from_ms(300);
/// Time that a diagram shows before the causing fault, and after the event that it explains.
const BEFORE: SimDuration = SimDuration::from_ms(300);
const AFTER: SimDuration = SimDuration::from_ms(20);

/// Returns a diagram of the events that led to a narration line, or `None` if the line has no drawable
/// evidence.
pub fn look(session: &Session, line: &Line) -> Option<Explanation> {
    let cluster = usize::from(line.cluster?);
    let evidence = line.evidence.as_ref()?;
    let (wanted, nodes) = match evidence {
        Evidence::Mark { .. } | Evidence::Views => return None,
        Evidence::Messages { nodes } | Evidence::Copies { nodes } => {
            (Wanted::Around(nodes.iter().map(|node| NodeId(*node)).collect()), &nodes[..])
        }
        Evidence::Failures => (Wanted::Everything, &[][..]),
    };
    let at = SimTime(line.at_ns);
    let back = match evidence {
        Evidence::Copies { .. } => BACK_FOR_COPIES,
        _ => match since_last_change(session, line, nodes) {
            Some(since) => SimDuration(since.0 + BEFORE.0).min(BACK_MAX),
            None => BACK,
        },
    };
    let look_back = |back: SimDuration| {
        let from = SimTime(at.0.saturating_sub(back.0));
        let stretch = Stretch { cluster, from, to: (at + AFTER).min(session.end()), wanted: wanted.clone() };
        let mut lookback = Lookback::new(session, stretch);
        while !lookback.run_until(SimTime::MAX) {}
        let mut tap = lookback.take_tap();
        choose(&mut tap, evidence, at);
        (lookback, tap)
    };
    let (mut lookback, mut tap) = look_back(back);
    // A node that failed between two heartbeats has sent nothing in that stretch.
    if tap.journeys.is_empty() && matches!(evidence, Evidence::Messages { .. }) {
        (lookback, tap) = look_back(back + BACK_FOR_HEARTBEAT);
    }
    // A promotion already has its own marker.
    let is_promotion = tap.promoted.iter().any(|(promoted, _)| *promoted == at);
    let node = nodes.first().filter(|_| line.severity == Severity::Warning && !is_promotion);
    let moment = Moment { at, node: node.map(|node| NodeId(*node)), words: text!("space-time.noticed") };
    let mut told = of_run::tell_close(session, lookback.stretch(), &tap, Some(&moment));
    told.sentence.clone_from(&line.text);
    Some(told)
}

/// Returns the time from the last fault start to a narrated event. If the event is good news, a fault's end
/// counts too. Faults at `nodes` take priority.
fn since_last_change(session: &Session, line: &Line, nodes: &[u16]) -> Option<SimDuration> {
    let faults = fault_frames(session);
    let last = |is_here: &dyn Fn(&FaultFrame) -> bool| {
        let mended = |fault: &FaultFrame| fault.end_ns.filter(|_| line.severity == Severity::Good);
        let changes = faults
            .iter()
            .filter(|fault| is_here(fault))
            .flat_map(|fault| [Some(fault.begin_ns), mended(fault)]);
        changes.flatten().filter(|change| *change <= line.at_ns).max()
    };
    let at_nodes = |fault: &FaultFrame| {
        let own = line.cluster.and_then(|cluster| fault.nodes.get(usize::from(cluster)));
        own.is_some_and(|own| own.iter().any(|node| nodes.contains(node)))
    };
    Some(SimDuration(line.at_ns - last(&at_nodes).or_else(|| last(&|_| true))?))
}

fn choose(tap: &mut Tap, evidence: &Evidence, at: SimTime) {
    let is_copy = |journey: &Journey| message_use(journey.class) == MessageUse::Replication;
    match evidence {
        Evidence::Failures => {
            tap.operations.retain(|operation| operation.outcome != Outcome::Ok);
            // An operation that is still pending has not failed.
            tap.operations
                .retain(|operation| operation.completed.is_some_and(|completed| completed <= at + AFTER));
            tap.operations.truncate(FAILURES_SHOWN);
            tap.journeys.retain(|journey| !journey.about.is_empty());
        }
        Evidence::Copies { .. } => tap.journeys.retain(is_copy),
        Evidence::Messages { .. } | Evidence::Mark { .. } | Evidence::Views => {
            tap.journeys.retain(|journey| !is_copy(journey))
        }
    }
    if !matches!(evidence, Evidence::Failures) {
        tap.operations.clear();
        tap.journeys.retain(|journey| journey.sent <= at);
        tap.journeys.sort_by_key(|journey| journey.sent);
        let excess = tap.journeys.len().saturating_sub(MESSAGES_SHOWN);
        tap.journeys.drain(..excess);
    }
}
