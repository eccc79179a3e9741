//! A request's trace: the spans of its critical path, the nodes that it visits, and its other messages.

use crate::log::{Log, StepId};
use crate::path::critical_path;
use crate::recorder::Request;
use faultline_describe::trace::Waiting;
use faultline_engine::{NodeId, SimDuration, SimTime};

/// What a request spends time on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Activity {
    Network,
    /// A partition or packet loss delays a message.
    Blocked,
    /// The request is queued for a CPU core.
    Queue,
    Core,
    Disk,
    /// A wait reported by the node's role, such as for a lock or a replica.
    Waiting(Waiting),
    /// The node waits for a timer, for example to fill a batch or to model a remote service's latency.
    Timer,
    Paused,
    Down,
    /// The node received the request, but had not replied when its caller timed out or its process was killed.
    NoAnswer,
    Unattributed,
}

/// An interval that a request spends on one activity.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Span {
    /// The node at which the time is spent. For a message, its sender.
    pub node: NodeId,
    /// The receiver, if the span is a message in transit.
    pub to: Option<NodeId>,
    pub activity: Activity,
    pub begin: SimTime,
    pub end: SimTime,
    /// The index of the [`Visit`] that the span belongs to.
    pub visit: usize,
    /// Whether the span is part of one replica's wait for another.
    pub is_for_replicas: bool,
}

impl Span {
    pub(crate) fn new(node: NodeId, activity: Activity, begin: SimTime, end: SimTime) -> Span {
        Span { node, to: None, activity, begin, end, visit: 0, is_for_replicas: false }
    }

    pub fn duration(&self) -> SimDuration {
        self.end.since(self.begin)
    }
}

/// The time from a call's arrival at a node until its answer leaves. The first visit is the client's.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Visit {
    pub node: NodeId,
    /// The index of the caller's visit. `None` for the client's visit.
    pub parent: Option<usize>,
    /// The depth in the call stack, which is 0 for the client's visit.
    pub depth: usize,
    pub begin: SimTime,
    pub end: SimTime,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Trace {
    pub request: Request,
    /// The critical path: what the answer waited for, in order and without gaps.
    pub spans: Vec<Span>,
    pub visits: Vec<Visit>,
    /// The request's messages off the critical path, such as asynchronous replication, sorted by send time. A message
    /// that the network blocked is [`Activity::Blocked`], with zero duration. Other undelivered ones are left out.
    pub others: Vec<Span>,
}

impl Trace {
    pub(crate) fn new(
        log: &Log,
        request: Request,
        answer: StepId,
        are_replicas: &dyn Fn(NodeId, NodeId) -> bool,
    ) -> Trace {
        let mut spans = merge_adjacent(
            critical_path(log, request.invoked, answer)
                .into_iter()
                .flat_map(|span| split_at_outages(log, span)),
        );
        let visits = assign_visits(&mut spans, &request, are_replicas);
        let other = |sent: &crate::log::Sent| {
            let begin = log.steps[sent.origin?].at;
            let (activity, end) = match sent.arrival {
                Some(arrival) if !sent.was_blocked => (Activity::Network, log.steps[arrival].at),
                Some(arrival) => (Activity::Blocked, log.steps[arrival].at),
                None => sent.was_blocked.then_some((Activity::Blocked, begin))?,
            };
            let is_same = |span: &Span| (span.node, span.to, span.begin) == (sent.from, Some(sent.to), begin);
            (sent.from != sent.to && !spans.iter().any(is_same))
                .then_some(Span { to: Some(sent.to), ..Span::new(sent.from, activity, begin, end) })
        };
        let mut others = Vec::from_iter(log.sent.iter().filter_map(other));
        others.sort_by_key(|span| span.begin);
        Trace { request, spans, visits, others }
    }

    /// Returns the total duration of the critical-path spans that satisfy `is_counted`.
    pub fn time_in(&self, is_counted: impl Fn(&Span) -> bool) -> SimDuration {
        SimDuration(self.spans.iter().filter(|span| is_counted(span)).map(|span| span.duration().0).sum())
    }
}

/// Splits a span so that the intervals in which its node was paused or down become separate spans. Network spans are
/// unchanged.
fn split_at_outages(log: &Log, mut span: Span) -> Vec<Span> {
    let mut pieces = Vec::new();
    for outage in log.outages.iter().filter(|outage| outage.node == span.node && span.to.is_none()) {
        let (begin, end) = (outage.from.max(span.begin), outage.to.min(span.end));
        if begin < end {
            pieces.extend([
                Span { end: begin, ..span },
                Span { activity: outage.activity, begin, end, ..span },
            ]);
            span.begin = end;
        }
    }
    pieces.push(span);
    pieces
}

/// Drops empty spans, and merges adjacent spans with the same nodes and activity.
fn merge_adjacent(spans: impl Iterator<Item = Span>) -> Vec<Span> {
    let mut merged: Vec<Span> = Vec::new();
    for span in spans.filter(|span| span.begin < span.end) {
        match merged
            .last_mut()
            .filter(|last| (last.node, last.to, last.activity) == (span.node, span.to, span.activity))
        {
            Some(last) => last.end = span.end,
            None => merged.push(span),
        }
    }
    merged
}

/// Builds the call tree of visits by treating messages as calls and returns, and assigns each span to a visit. A message
/// belongs to the caller's visit.
fn assign_visits(
    spans: &mut [Span],
    request: &Request,
    are_replicas: &dyn Fn(NodeId, NodeId) -> bool,
) -> Vec<Visit> {
    let root = Visit {
        node: request.client,
        parent: None,
        depth: 0,
        begin: request.invoked,
        end: request.completed,
    };
    let (mut visits, mut stack) = (vec![root], vec![0]);
    for span in spans {
        let depth_of = |node: NodeId| stack.iter().position(|visit: &usize| visits[*visit].node == node);
        match span.to.and_then(depth_of).or_else(|| depth_of(span.node)) {
            Some(depth) => stack.truncate(depth + 1),
            None => {
                let (parent, depth) = (stack.last().copied(), stack.len());
                stack.push(visits.len());
                visits.push(Visit { node: span.node, parent, depth, begin: span.begin, end: span.end });
            }
        }
        stack[1..].iter().for_each(|visit| visits[*visit].end = span.end);
        span.visit = stack[stack.len() - 1];
        span.is_for_replicas = span.to.is_some_and(|to| to != span.node && are_replicas(span.node, to))
            || stack.windows(2).any(|pair| are_replicas(visits[pair[0]].node, visits[pair[1]].node));
    }
    visits
}
