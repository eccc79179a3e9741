//! Observes a replay event by event, either to list its requests or to record the causal log of one request.

use crate::log::{Cause, Log, Outage, Sent, Step, StepId, Wait};
use crate::trace::{Activity, Trace};
use faultline_describe::DescribeMessage;
use faultline_describe::trace::Tracer;
use faultline_engine::world::{FinishedJob, Trigger};
use faultline_engine::{NodeId, SimDuration, SimTime, World};
use faultline_node::describe;
use faultline_node::message::{Message, Output};
use faultline_node::role::Role;
use faultline_workload::client_event::{ClientEvent, Completed};
use faultline_workload::operation::{KeyId, OperationId, OperationKind, Outcome};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of recorded steps, about 200 MB. A request that completes after the limit is not traced.
const STEPS_MAX: usize = 3_000_000;
/// Maximum number of requests that are listed.
const REQUESTS_MAX: usize = 2_000_000;

/// A completed user request. A program or a multi-step request counts as one request.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Request {
    pub id: OperationId,
    pub kind: OperationKind,
    pub is_write: bool,
    pub key: KeyId,
    pub client: NodeId,
    pub invoked: SimTime,
    pub completed: SimTime,
    pub outcome: Outcome,
    /// The index of the request's plan, if it consists of statements.
    pub plan: Option<u8>,
}

impl Request {
    pub fn latency(&self) -> SimDuration {
        self.completed.since(self.invoked)
    }
}

/// The state of a replay that lists completed requests, and optionally logs each step to trace one of them.
/// `Recorder::default()` only lists.
#[derive(Clone, Default)]
pub struct Recorder {
    requests: Vec<Request>,
    /// The clients' staleness probes. These reads are not listed, but can be looked up and traced.
    probes: Vec<Request>,
    /// The sub-operations of multi-step requests, each with the index of its request.
    steps: Vec<(Completed, usize)>,
    /// The ids of the traced request and its sub-operations, with attempt numbers cleared. Empty if requests are only
    /// listed.
    ids: Vec<OperationId>,
    log: Log,
    tracer: Tracer,
    /// Maps ranges of event numbers to the step that scheduled those events. Each entry has the first number of its
    /// range; sorted.
    origins: Vec<(u64, Option<StepId>)>,
    /// Messages that have arrived but await handling, as receiver, sender, arrival time and arrival step.
    unhandled: BTreeSet<(NodeId, NodeId, SimTime, StepId)>,
    /// For each node that is currently paused or down, the index of its outage in the log.
    open_outages: BTreeMap<NodeId, usize>,
    /// The node that handles the current event, and the network's count of blocked messages before that event.
    current: (Option<NodeId>, u64),
    /// Whether the current event completed the traced request.
    is_answered: bool,
    /// The step that completed the traced request, once it has been recorded.
    answer: Option<StepId>,
}

fn without_attempt(id: OperationId) -> OperationId {
    id.trunk().in_attempt(0)
}

impl Recorder {
    /// Creates a recorder that traces a request. It must observe the world from before the request is sent.
    pub fn tracing(request: &Request, world: &mut World<Role>) -> Recorder {
        world.record_jobs(true);
        let log = Log { presence: vec![Vec::new(); world.node_count()], ..Log::default() };
        Recorder { ids: vec![without_attempt(request.id)], log, ..Recorder::default() }
    }

    /// Returns the requests in order of completion, and whether the list reached its size limit.
    pub fn into_requests(self) -> (Vec<Request>, bool) {
        let is_full = self.requests.len().max(self.probes.len()) == REQUESTS_MAX;
        (self.requests, is_full)
    }

    /// Returns the listed request that an operation belongs to, with that operation's kind and row.
    pub fn request_of(&self, operation: OperationId) -> Option<Request> {
        let is_same_operation = |id: OperationId| without_attempt(id) == without_attempt(operation);
        match self.steps.iter().find(|(step, _)| is_same_operation(step.id)) {
            Some((step, index)) => {
                Some(Request { kind: step.kind, key: step.key, ..*self.requests.get(*index)? })
            }
            None => self
                .requests
                .iter()
                .chain(&self.probes)
                .find(|request| is_same_operation(request.id))
                .copied(),
        }
    }

    /// Ends the recording and returns the trace, or `None` if the request's completion was not recorded. `are_replicas`
    /// tells whether two nodes hold copies of the same data.
    pub fn into_trace(
        mut self,
        world: &World<Role>,
        are_replicas: &dyn Fn(NodeId, NodeId) -> bool,
    ) -> Option<Trace> {
        for (way, message) in world.messages_in_flight() {
            if self.is_traced(world, (way.from, way.to), message) {
                self.add_sent((way.from, way.to), self.log.last_step(way.from, way.sent), None, false);
            }
        }
        Some(Trace::new(&self.log, *self.requests.first()?, self.answer?, are_replicas))
    }

    fn is_recording(&self) -> bool {
        !self.ids.is_empty() && self.log.steps.len() < STEPS_MAX
    }

    /// Advances the world by one event and records it. The event's outputs are passed to `observe`.
    pub fn step(&mut self, world: &mut World<Role>, observe: &mut dyn FnMut(SimTime, NodeId, Output)) {
        self.before(world);
        world.step(&mut |now, node, output| {
            self.output(now, node, &output);
            observe(now, node, output);
        });
        self.after(world);
    }

    fn before(&mut self, world: &mut World<Role>) {
        // Lifting a pause runs handlers outside of any event.
        let jobs = world.take_jobs();
        if !self.is_recording() {
            return;
        }
        jobs.into_iter().for_each(|job| self.add_job(job));
        self.record_outages(world);
        self.origins.push((world.scheduled_events(), None));
        self.current = (world.next_process(), world.network().traffic().stopped);
        let (Some((number, trigger)), Some(node), Some(at)) =
            (world.next_trigger(), self.current.0, world.next_event_time())
        else {
            return;
        };
        let cause = match trigger {
            Trigger::Job => return,
            Trigger::Arrival => return self.add_arrival(world, number),
            Trigger::Timer | Trigger::Disconnection => Cause::Timer,
            Trigger::Disk => Cause::Disk { origin: self.origin_of(number) },
            _ => Cause::Other,
        };
        self.add_step(Step { node, at, cause, is_traced: false }, world.scheduled_events());
    }

    fn output(&mut self, now: SimTime, client: NodeId, output: &Output) {
        let (done, is_write) = match output {
            Output::Client(ClientEvent::Completed(done)) => (done, done.kind.is_write()),
            Output::Client(ClientEvent::Concluded { done, has_writes }) => (done, *has_writes),
            // A client reports the steps of a request just before the request.
            Output::Client(ClientEvent::Step(done))
                if self.ids.is_empty() && self.steps.len() < REQUESTS_MAX =>
            {
                return self.steps.push((*done, self.requests.len()));
            }
            _ => return,
        };
        self.is_answered |= self.is_recording() && self.ids[0] == without_attempt(done.id);
        if self.ids.first().is_none_or(|id| *id == without_attempt(done.id))
            && self.requests.len().max(self.probes.len()) < REQUESTS_MAX
        {
            let (id, kind, key, invoked, outcome) =
                (done.id, done.kind, done.key, done.invoked, done.outcome);
            let is_listed = done.probe.is_none() || !self.ids.is_empty();
            let list = if is_listed { &mut self.requests } else { &mut self.probes };
            list.push(Request {
                id,
                kind,
                is_write,
                key,
                client,
                invoked,
                completed: now,
                outcome,
                plan: done.named_request(),
            });
        }
    }

    fn after(&mut self, world: &mut World<Role>) {
        let jobs = world.take_jobs();
        if !self.is_recording() {
            return;
        }
        jobs.into_iter().for_each(|job| self.add_job(job));
        self.origins.push((world.scheduled_events(), None));
        let (node, stopped) = self.current;
        let Some(step) =
            self.log.steps.len().checked_sub(1).filter(|last| Some(self.log.steps[*last].node) == node)
        else {
            return;
        };
        if std::mem::take(&mut self.is_answered) {
            self.answer.get_or_insert(step);
        }
        self.record_blocked(world, step, (world.network().traffic().stopped - stopped) as usize);
        self.record_waits(world, step);
    }

    fn add_step(&mut self, step: Step, first_event: u64) -> StepId {
        let id = self.log.steps.len();
        self.log.steps.push(step);
        // If several steps start at the same event number, only the last can have scheduled that event.
        while self.origins.pop_if(|(first, _)| *first == first_event).is_some() {}
        self.origins.push((first_event, Some(id)));
        if step.is_traced {
            self.log.mark_presence(id);
        }
        id
    }

    fn origin_of(&self, event: u64) -> Option<StepId> {
        self.origins[..self.origins.partition_point(|(first, _)| *first <= event)].last()?.1
    }

    fn is_traced(&mut self, world: &World<Role>, (from, to): (NodeId, NodeId), message: &Message) -> bool {
        let about = message.operations(describe::ends(world, from, to), &mut self.tracer);
        let is_traced = about.iter().any(|id| self.ids.contains(&without_attempt(*id)));
        if is_traced && matches!(message, Message::Steps(_)) {
            let steps = about.into_iter().map(without_attempt).filter(|id| !self.ids.contains(id));
            self.ids.extend(Vec::from_iter(steps));
        }
        is_traced
    }

    fn add_sent(
        &mut self,
        (from, to): (NodeId, NodeId),
        origin: Option<StepId>,
        arrival: Option<StepId>,
        was_blocked: bool,
    ) {
        origin.into_iter().for_each(|origin| self.log.mark_presence(origin));
        self.log.sent.push(Sent { from, to, origin, arrival, was_blocked });
    }

    fn add_arrival(&mut self, world: &World<Role>, event: u64) {
        let Some((way, message)) = world.next_arrival() else { return };
        let (from, to, at) = (way.from, way.to, way.arrives);
        let is_traced = self.is_traced(world, (from, to), message);
        let mut origin = self.origin_of(event).filter(|origin| self.log.steps[*origin].node == from);
        // A retransmission is scheduled by the end of a fault, and not by its sender.
        let is_held =
            |sent: &Sent| (sent.from, sent.to) == (from, to) && sent.was_blocked && sent.arrival.is_none();
        let held = self.log.sent.iter().position(is_held).filter(|_| is_traced && origin.is_none());
        if let Some(held) = held {
            origin = self.log.sent.remove(held).origin;
        }
        let is_cut = from != to && world.active_faults().iter().any(|fault| fault.kind.cuts(from, to));
        let cause = Cause::Arrival { from, origin, was_blocked: held.is_some() };
        let step = (!is_cut)
            .then(|| self.add_step(Step { node: to, at, cause, is_traced }, world.scheduled_events()));
        self.unhandled.extend(step.map(|step| (to, from, at, step)));
        if is_traced {
            self.add_sent((from, to), origin, step, is_cut || held.is_some());
        }
        if is_cut {
            self.current.0 = None;
        }
    }

    fn add_job(&mut self, job: FinishedJob) {
        let FinishedJob { node, queued, began, .. } = job;
        let origin = match job.from {
            None => self.log.last_step(node, queued),
            Some(from) => {
                let mut exact =
                    self.unhandled.range((node, from, queued, 0)..=(node, from, queued, StepId::MAX));
                // A pause during the job has shifted its times.
                let mut earlier =
                    self.unhandled.range((node, from, SimTime::ZERO, 0)..(node, from, queued, 0));
                let arrival = exact.next().or_else(|| earlier.next_back()).copied();
                arrival.and_then(|arrival| self.unhandled.take(&arrival)).map(|(.., step)| step)
            }
        };
        let is_traced = job.from.is_some() && origin.is_some_and(|arrival| self.log.steps[arrival].is_traced);
        self.add_step(
            Step { node, at: job.ended, cause: Cause::Job { origin, began }, is_traced },
            job.first_event,
        );
    }

    /// Records the traced request's messages among the last `count` messages that the network blocked at send time.
    fn record_blocked(&mut self, world: &World<Role>, step: StepId, count: usize) {
        if count == 0 {
            return;
        }
        let stops = Vec::from_iter(world.network().stops().map(|stop| (stop.from, stop.to)));
        let stops = &stops[stops.len().saturating_sub(count)..];
        for link in BTreeSet::from_iter(stops.iter().copied()) {
            let held = Vec::from_iter(world.held_back(link.0, link.1));
            for message in held.into_iter().rev().take(stops.iter().filter(|stop| **stop == link).count()) {
                if self.is_traced(world, link, message) {
                    self.add_sent(link, Some(step), None, true);
                }
            }
        }
    }

    /// Opens or closes a wait, depending on whether the role that executed `step` reports the traced request as waiting.
    fn record_waits(&mut self, world: &World<Role>, step: StepId) {
        let node = self.log.steps[step].node;
        let open = self.log.waits.iter().rposition(|wait| wait.node == node && wait.ended.is_none());
        if self.log.presence[node.index()].is_empty() {
            return;
        }
        let mut now = None;
        describe::node(world.process(node)).visit_waiting(&mut |id, waiting| {
            if now.is_none() && self.ids.contains(&without_attempt(id)) {
                now = Some(Activity::Waiting(waiting));
            }
        });
        if now != open.map(|open| self.log.waits[open].activity) {
            open.into_iter().for_each(|open| self.log.waits[open].ended = Some(step));
            self.log.waits.extend(now.map(|activity| Wait { node, activity, began: step, ended: None }));
            self.log.mark_presence(step);
        }
    }

    fn record_outages(&mut self, world: &World<Role>) {
        for node in world.node_ids() {
            let (body, open) = (world.body(node), self.open_outages.get(&node).copied());
            let now = match (body.is_running(), body.is_paused()) {
                (false, _) => Some(Activity::Down),
                (true, true) => Some(Activity::Paused),
                (true, false) => None,
            };
            if now != open.map(|open| self.log.outages[open].activity) {
                self.open_outages
                    .remove(&node)
                    .into_iter()
                    .for_each(|open| self.log.outages[open].to = world.now());
                if let Some(activity) = now {
                    self.open_outages.insert(node, self.log.outages.len());
                    self.log.outages.push(Outage { node, activity, from: world.now(), to: SimTime::MAX });
                }
            }
        }
    }
}
