//! Finds a request's critical path by following causal links from its reply back to its invocation.
//!
//! Causal links also lead into other requests: a disk write queues behind the previous one, and a batch is sent when its
//! first event has waited long enough. The walk follows such links only back to the traced request's last step at that
//! node, and continues from that step.

use crate::log::{Cause, Log, Outage, Sent, StepId};
use crate::trace::{Activity, Span};
use faultline_engine::{NodeId, SimTime};

/// Maximum number of nested timeouts that are explained by following their late replies.
const NESTING_MAX: usize = 4;

/// Returns the spans from `invoked` to the step `answer`, in order and without gaps.
pub fn critical_path(log: &Log, invoked: SimTime, answer: StepId) -> Vec<Span> {
    let mut spans = Walk { log, invoked }.back_from(answer, &[]).unwrap_or_default();
    spans.reverse();
    spans
}

struct Walk<'l> {
    log: &'l Log,
    invoked: SimTime,
}

/// Where an unanswered call is stuck: the call's last step, and the activity that it waits for.
#[derive(Clone, Copy)]
struct Obstacle {
    step: StepId,
    activity: Activity,
    to: Option<NodeId>,
}

impl Walk<'_> {
    /// Returns the spans that lead to step `end`, latest first. Returns `None` if the path runs into one of the
    /// `time_outs` already being explained.
    fn back_from(&self, end: StepId, time_outs: &[StepId]) -> Option<Vec<Span>> {
        let (log, mut spans) = (self.log, Vec::new());
        let (mut next, mut bound) = (Some(end), None);
        while let Some(id) = next.filter(|id| log.steps[*id].at > self.invoked) {
            if time_outs.contains(&id) {
                return None;
            }
            let step = log.steps[id];
            bound = log.last_presence(step.node, id).or(bound).filter(|bound| *bound < id);
            let within = |origin: Option<StepId>| {
                origin.filter(|origin| bound.is_none_or(|bound| *origin >= bound)).or(bound)
            };
            let since =
                |step: Option<StepId>| step.map_or(self.invoked, |step| log.steps[step].at.max(self.invoked));
            let mut add =
                |activity, begin: SimTime, end| spans.push(Span::new(step.node, activity, begin, end));
            if let Some(wait) = log.waits.iter().find(|wait| wait.ended == Some(id)) {
                next = Some(wait.began);
                add(wait.activity, since(next), step.at);
                continue;
            }
            match step.cause {
                Cause::Job { origin, began } => {
                    let is_answer = origin.is_some_and(|origin| self.is_from_visited_node(origin));
                    next = if step.is_traced || is_answer { origin } else { within(origin) };
                    let began = began.max(since(next));
                    add(Activity::Core, began, step.at);
                    add(Activity::Queue, since(next), began);
                }
                Cause::Arrival { from, origin, was_blocked } => {
                    next = if step.is_traced || self.is_from_visited_node(id) {
                        origin.or_else(|| log.last_presence(from, id))
                    } else {
                        within(origin)
                    };
                    let activity = if was_blocked { Activity::Blocked } else { Activity::Network };
                    spans.push(Span {
                        to: Some(step.node),
                        ..Span::new(from, activity, since(next), step.at)
                    });
                }
                Cause::Disk { origin } => {
                    next = within(origin);
                    add(Activity::Disk, since(next), step.at);
                }
                Cause::Timer => {
                    let calls = self.unanswered(step.node, id);
                    let obstacle = self.obstacle_among(&calls, id, &mut vec![step.node]);
                    let mut late = [self.late_answer(&calls, id), self.later_progress(obstacle, id)]
                        .into_iter()
                        .flatten();
                    if let Some(late) = late.find_map(|late| self.up_to_time_out(late, id, time_outs)) {
                        spans.extend(late);
                        break;
                    }
                    next = obstacle.map(|obstacle| obstacle.step).or(bound);
                    spans.push(match obstacle {
                        Some(Obstacle { step: last, activity, to }) => {
                            Span { to, ..Span::new(log.steps[last].node, activity, since(next), step.at) }
                        }
                        None => Span::new(step.node, Activity::Timer, since(next), step.at),
                    });
                }
                Cause::Other => {
                    next = bound;
                    // A process that is killed resets the connections of the requests that it has not answered.
                    let was_killed = log.outages.iter().any(|outage| {
                        outage.node == step.node
                            && outage.activity == Activity::Down
                            && outage.from == step.at
                    });
                    add(
                        if was_killed { Activity::NoAnswer } else { Activity::Unattributed },
                        since(next),
                        step.at,
                    );
                }
            }
        }
        Some(spans)
    }

    /// Returns whether a step is the arrival of a message from a node that the request had reached. Needed because
    /// acknowledgements carry no request ids.
    fn is_from_visited_node(&self, step: StepId) -> bool {
        matches!(self.log.steps[step].cause, Cause::Arrival { from, origin: Some(origin), .. }
            if self.log.last_presence(from, origin + 1).is_some())
    }

    /// Returns the messages from a node's last sending step before `now` that are still in flight or are unanswered
    /// calls.
    fn unanswered(&self, node: NodeId, now: StepId) -> Vec<Sent> {
        let has_arrived = |sent: &Sent| sent.arrival.is_some_and(|arrival| arrival < now);
        let own = self
            .log
            .sent
            .iter()
            .filter(|sent| sent.from == node && sent.origin.is_some_and(|origin| origin < now));
        let last = own.clone().filter_map(|sent| sent.origin).max();
        let is_open = |sent: &&Sent| {
            let mut back = self
                .log
                .sent
                .iter()
                .filter(|other| (other.from, other.to) == (sent.to, node) && has_arrived(other));
            let first_call =
                own.clone().filter(|other| other.to == sent.to).filter_map(|other| other.origin).min();
            // A message from the peer before the first call means that `sent` is a reply. One after `sent` answers it.
            !has_arrived(sent)
                || !back.any(|other| other.arrival > sent.origin || other.arrival <= first_call)
        };
        own.clone().filter(|sent| sent.origin == last).filter(is_open).copied().collect()
    }

    /// Returns the first step after a time-out at which an answer to one of the calls arrives.
    fn late_answer(&self, calls: &[Sent], time_out: StepId) -> Option<StepId> {
        let is_back = |sent: &&Sent| calls.iter().any(|call| (call.from, call.to) == (sent.to, sent.from));
        self.log
            .sent
            .iter()
            .filter(is_back)
            .filter_map(|sent| sent.arrival)
            .filter(|step| *step > time_out)
            .min()
    }

    /// Returns the first step after a timeout at which the unresponsive node resumes work on the request.
    fn later_progress(&self, obstacle: Option<Obstacle>, time_out: StepId) -> Option<StepId> {
        let last = obstacle.filter(|obstacle| obstacle.activity == Activity::NoAnswer)?.step;
        self.log.presence[self.log.steps[last].node.index()].iter().copied().find(|step| *step > time_out)
    }

    /// Explains a timeout by the work that finished too late: returns the spans that lead to step `late`, truncated at
    /// the timeout.
    fn up_to_time_out(&self, late: StepId, time_out: StepId, time_outs: &[StepId]) -> Option<Vec<Span>> {
        if time_outs.len() == NESTING_MAX {
            return None;
        }
        let (spans, until) =
            (self.back_from(late, &[time_outs, &[time_out]].concat())?, self.log.steps[time_out].at);
        let before = spans.into_iter().filter(|span| span.begin < until);
        Some(before.map(|span| Span { end: span.end.min(until), ..span }).collect())
    }

    /// Follows unanswered calls to where they are stuck at step `now`. Prefers a specific cause to
    /// [`Activity::NoAnswer`].
    fn obstacle_among(&self, calls: &[Sent], now: StepId, visited: &mut Vec<NodeId>) -> Option<Obstacle> {
        let mut obstacle_of = |call: &Sent| match call.arrival.filter(|arrival| *arrival < now) {
            Some(_) => self.obstacle_at(call.to, now, visited),
            None => {
                let activity = if call.was_blocked { Activity::Blocked } else { Activity::Network };
                Some(Obstacle { step: call.origin?, activity, to: Some(call.to) })
            }
        };
        let obstacles = Vec::from_iter(calls.iter().filter_map(&mut obstacle_of));
        obstacles
            .iter()
            .find(|obstacle| obstacle.activity != Activity::NoAnswer)
            .or(obstacles.first())
            .copied()
    }

    fn obstacle_at(&self, node: NodeId, now: StepId, visited: &mut Vec<NodeId>) -> Option<Obstacle> {
        let (log, here) = (self.log, |step, activity| Some(Obstacle { step, activity, to: None }));
        let last = log.last_presence(node, now).filter(|_| !visited.contains(&node))?;
        visited.push(node);
        let at = log.steps[now].at;
        let is_since =
            |outage: &&Outage| outage.node == node && outage.from < at && outage.to > log.steps[last].at;
        if log.outages.iter().any(|outage| is_since(&outage)) {
            // A process that crashed has lost the request, even if it has since restarted.
            let was_down =
                log.outages.iter().any(|outage| is_since(&outage) && outage.activity == Activity::Down);
            return here(last, if was_down { Activity::Down } else { Activity::Queue });
        }
        let mut waits = log.waits.iter().filter(|wait| wait.node == node && wait.began < now);
        if let Some(wait) = waits.find(|wait| wait.ended.is_none_or(|ended| ended > now)) {
            return here(wait.began, wait.activity);
        }
        self.obstacle_among(&self.unanswered(node, now), now, visited).or_else(|| {
            match log.steps[last].cause {
                Cause::Arrival { .. } => here(last, Activity::Queue),
                _ => here(last, Activity::NoAnswer),
            }
        })
    }
}
