//! A world: the nodes of one cluster, their network, and the event loop.
//!
//! A world is a plain value. A clone continues to the same trace hash, and shares unmodified pages with the
//! original (see [`PagedVec`](super::PagedVec)).

mod causality;
mod connections;
mod custody;
mod faults;
pub(crate) mod hops;
mod interception;

use super::disk::Disk;
use super::event::{DiskRequest, Event, RunningJob};
use super::fault::{ActiveFault, FaultKind, NodeSet};
use super::kernel::Kernel;
use super::machine::{Job, Machine};
use super::network::{Network, NetworkSpec, Stalled};
use super::node::{Body, NODES_MAX, NodeId, NodeSpec};
use super::process::{Context, Message, Process, Transport};
use super::queue::EventQueue;
use super::random::{Purpose, Stream, name_hash};
use super::slab::{Slab, Slot};
use super::time::{SimDuration, SimTime};
use super::trace::{Trace, TraceKind};
pub use causality::{FinishedJob, Trigger};
pub use hops::{Hop, Leg};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

/// The endpoints and timing of a message in flight, for visualisation.
#[derive(Clone, Copy, Debug)]
pub struct InFlight {
    pub from: NodeId,
    pub to: NodeId,
    pub class: u8,
    /// The message's departure time; in the future if the message is waiting for bandwidth or a
    /// retransmission.
    pub sent: SimTime,
    pub arrives: SimTime,
}

/// Returns the in-flight message of an arrival event, or `None` for any other event.
fn way<'a, P: Process>(
    messages: &'a Slab<P::Message>,
    arrives: SimTime,
    event: &Event<P>,
) -> Option<(InFlight, &'a P::Message)> {
    match *event {
        Event::Arrive { from, to, sent, message, class } => {
            Some((InFlight { from, to, class, sent, arrives }, messages.get(message)))
        }
        _ => None,
    }
}

#[derive(Clone)]
struct Node<P: Process> {
    process: P,
    /// A copy of the initial process, which replaces `process` after a crash.
    pristine: P,
    body: Body<P>,
}

/// One simulated cluster: its nodes, network and pending events.
#[derive(Clone)]
pub struct World<P: Process> {
    nodes: Vec<Node<P>>,
    kernel: Kernel<P>,
    /// The latest control command for each [setting](Process::setting_of), with its target nodes.
    configuration: BTreeMap<u32, (NodeSet, P::Control)>,
}

impl<P: Process> World<P> {
    /// Creates a world in which every node is about to start, at time zero.
    pub fn new(seed: u64, network: NetworkSpec, nodes: Vec<(NodeSpec, P)>) -> World<P> {
        assert!(nodes.len() <= NODES_MAX, "a world has at most {NODES_MAX} nodes");
        let names = nodes.iter().map(|(spec, _)| name_hash(&spec.name)).collect();
        let zones = nodes.iter().map(|(spec, _)| spec.zone).collect();
        let mut kernel = Kernel {
            now: SimTime::ZERO,
            queue: EventQueue::default(),
            messages: Slab::default(),
            network: Network::new(seed, network, names, zones),
            last_send_arrives: SimTime::ZERO,
            trace: Trace::default(),
            faults: Vec::new(),
            links_faulty: false,
            next_fault: 0,
            outputs: Vec::new(),
            reports: Vec::new(),
            notes: Vec::new(),
            collects_reports: false,
            follows_writes: false,
            events: 0,
            done: Vec::new(),
            sends: None,
            jobs: None,
            hops: None,
        };
        let nodes: Vec<Node<P>> = nodes.into_iter().map(|(spec, pair)| Node::new(seed, spec, pair)).collect();
        for index in 0..nodes.len() {
            kernel.queue.push(SimTime::ZERO, Event::Start { node: NodeId(index as u16), incarnation: 0 });
        }
        World { nodes, kernel, configuration: BTreeMap::new() }
    }

    pub fn now(&self) -> SimTime {
        self.kernel.now
    }

    /// Returns the number of events processed so far.
    pub fn events(&self) -> u64 {
        self.kernel.events
    }

    pub fn trace_hash(&self) -> u64 {
        self.kernel.trace.hash()
    }

    /// Gives the messages of `senders` their own delays by class, in place of
    /// [`NetworkSpec::class_delays`] and [`NetworkSpec::class_zone_extras`].
    pub fn set_class_delays(
        &mut self,
        senders: &[NodeId],
        delays: Vec<Option<crate::Distribution>>,
        zone_extras: Vec<Option<crate::Distribution>>,
    ) {
        let own = std::sync::Arc::new(crate::network::ClassDelays { delays, zone_extras });
        let all = &mut self.kernel.network.class_delays;
        all.resize(self.nodes.len(), None);
        senders.iter().for_each(|sender| all[sender.index()] = Some(own.clone()));
    }

    pub fn network(&self) -> &Network<P::Message> {
        &self.kernel.network
    }

    pub fn node_count(&self) -> usize {
        self.nodes.len()
    }

    pub fn process(&self, node: NodeId) -> &P {
        &self.nodes[node.index()].process
    }

    pub fn body(&self, node: NodeId) -> &Body<P> {
        &self.nodes[node.index()].body
    }

    pub fn node_ids(&self) -> impl Iterator<Item = NodeId> + use<P> {
        (0..self.nodes.len()).map(|index| NodeId(index as u16))
    }

    pub fn find(&self, name: &str) -> Option<NodeId> {
        self.node_ids().find(|node| self.body(*node).name() == name)
    }

    pub fn pending_events(&self) -> usize {
        self.kernel.queue.len()
    }

    /// Returns the number of messages that are in flight or being served on a core.
    pub fn pending_messages(&self) -> usize {
        self.kernel.messages.len()
    }

    pub fn next_event_time(&self) -> Option<SimTime> {
        self.kernel.queue.next_time()
    }

    pub fn active_faults(&self) -> &[ActiveFault<P::Control>] {
        &self.kernel.faults
    }

    /// Returns the endpoints and timing of all messages in flight, in no particular order.
    pub fn in_flight(&self) -> impl Iterator<Item = InFlight> + '_ {
        self.messages_in_flight().map(|(way, _)| way)
    }

    /// Returns all messages in flight with their payloads, in no particular order.
    pub fn messages_in_flight(&self) -> impl Iterator<Item = (InFlight, &P::Message)> {
        self.kernel.queue.iter().filter_map(|(arrives, event)| way(&self.kernel.messages, arrives, event))
    }

    /// Returns the message that the next event delivers, or `None` if the next event is not an arrival.
    pub fn next_arrival(&self) -> Option<(InFlight, &P::Message)> {
        way(&self.kernel.messages, self.kernel.queue.next_time()?, self.kernel.queue.next()?)
    }

    /// Returns the messages from `from` to `to` that a network partition or packet loss has stalled, oldest
    /// first.
    pub fn held_back(&self, from: NodeId, to: NodeId) -> impl Iterator<Item = &P::Message> {
        let mut links = self.kernel.network.links.iter();
        let link = links.find(move |link| link.from == from && link.to == to);
        link.into_iter().flat_map(|link| link.stalled.iter().map(|held| &held.message))
    }

    /// Processes all events up to and including `until`, and advances the clock to `until`.
    pub fn run_until(&mut self, until: SimTime, observer: &mut impl FnMut(SimTime, NodeId, P::Output)) {
        while self.next_event(until) {
            self.drain_outputs(observer);
        }
        self.kernel.now = self.kernel.now.max(until);
    }

    /// Processes the next event. Returns false if the event queue is empty.
    #[inline]
    pub fn step(&mut self, observer: &mut impl FnMut(SimTime, NodeId, P::Output)) -> bool {
        let has_stepped = self.next_event(SimTime::MAX);
        self.drain_outputs(observer);
        has_stepped
    }

    /// Processes the next event, or returns false if none is due by `until`. Takes no observer, so that it is
    /// compiled only once.
    #[inline(never)]
    fn next_event(&mut self, until: SimTime) -> bool {
        let Some((time, event)) = self.kernel.queue.pop_until(until) else {
            return false;
        };
        assert!(time >= self.kernel.now, "time never goes back");
        self.kernel.now = time;
        self.kernel.events += 1;
        self.kernel.reports.clear();
        self.dispatch(event);
        true
    }

    fn drain_outputs(&mut self, observer: &mut impl FnMut(SimTime, NodeId, P::Output)) {
        if self.kernel.outputs.is_empty() {
            return;
        }
        for (node, output) in self.kernel.outputs.drain(..) {
            observer(self.kernel.now, node, output);
        }
    }

    #[inline(always)]
    fn dispatch(&mut self, event: Event<P>) {
        match event {
            Event::Arrive { from, to, sent, message, class } => self.arrive((from, to), sent, message, class),
            Event::Served { node, incarnation, running } => self.served(node, incarnation, running),
            Event::Timer { node, incarnation, timer } => self.timer(node, incarnation, timer),
            Event::DiskDone { node, incarnation, request } => self.disk_done(node, incarnation, request),
            Event::Start { node, incarnation } => self.start(node, incarnation),
            Event::StallCheck { link } => self.stall_check(link as usize),
            Event::Broken { node, peer } => self.broken(node, peer),
            Event::Reset { node, peer } => self.reset(node, peer),
            Event::Told { node, incarnation, control } => {
                if self.nodes[node.index()].body.incarnation == incarnation {
                    self.deliver_control(node, control);
                }
            }
            Event::PowerOff { node, off_for } => self.power_off(node, off_for),
            Event::PowerOn { node } => self.power_on(node),
        }
    }

    #[cold]
    fn start(&mut self, node: NodeId, incarnation: u32) {
        let (kernel, place) = (&mut self.kernel, &mut self.nodes[node.index()]);
        if place.body.incarnation != incarnation {
            return;
        }
        place.body.is_starting = false;
        place.body.started_at = kernel.now;
        if place.body.is_paused() {
            place.body.defer(kernel.now, Event::Start { node, incarnation });
            return;
        }
        kernel.trace.fold(kernel.now, TraceKind::Start, node.0.into(), incarnation.into());
        place.body.started = true;
        let image = place.body.disk.image.clone();
        place.process.on_start(&image, &mut Context::new(node, kernel, &mut place.body));
        // Replay the control commands that the process missed while it was down.
        let own = self.configuration.values().filter(|(nodes, _)| nodes.contains(node));
        for control in Vec::from_iter(own.map(|(_, control)| control.clone())) {
            self.deliver_control(node, control);
        }
        for index in 0..self.kernel.faults.len() {
            if let FaultKind::Control { nodes, begin, .. } = &self.kernel.faults[index].kind
                && nodes.contains(node)
            {
                let control = begin.clone();
                self.deliver_control(node, control);
            }
        }
    }

    #[inline(always)]
    fn arrive(&mut self, (from, to): (NodeId, NodeId), sent: SimTime, slot: Slot, class: u8) {
        let kernel = &mut self.kernel;
        if kernel.links_faulty
            && let Some(fault) = kernel.cut_between(from, to)
        {
            let (link, message) = (kernel.network.link(from, to), kernel.messages.remove(slot));
            kernel.stop(link, Stalled { sent, message, fault: Some(fault), caught: true });
            return;
        }
        let Node { process, body, .. } = &mut self.nodes[to.index()];
        if !body.started {
            return self.refuse(from, to, slot);
        }
        kernel.trace.fold(
            kernel.now,
            TraceKind::Arrive,
            to.0.into(),
            u64::from(from.0) << 8 | u64::from(class),
        );
        if let Some(answer) = kernel.messages.get(slot).handshake() {
            kernel.messages.remove(slot);
            // The listen queue of a paused process fills up.
            if body.is_paused() && !body.machine.has_room() {
                kernel.lose(to, class);
            } else {
                kernel.send(to, from, answer);
            }
        } else if !body.is_paused()
            && (body.machine.has_free_core() || body.machine.has_room())
            && let Some(reply) = process.on_arrival(from, kernel.messages.get(slot), sent, kernel.now)
        {
            kernel.messages.remove(slot);
            kernel.send(to, from, reply);
        } else if body.machine.has_free_core() && !body.is_paused() {
            self.serve(to, from, slot, SimDuration::ZERO);
        } else {
            self.queue_or_shed(to, from, slot);
        }
    }

    /// Queues a message that found no free core, or sheds it if the queue is full.
    fn queue_or_shed(&mut self, node: NodeId, from: NodeId, slot: Slot) {
        let (kernel, place) = (&mut self.kernel, &mut self.nodes[node.index()]);
        let (body, message) = (&mut place.body, kernel.messages.remove(slot));
        if body.machine.has_room() || place.process.awaits(&message) {
            if body.is_paused() {
                kernel.count_paused(node, |touched| touched.delayed += 1);
            }
            body.machine.enqueue(kernel.now, Job::Message { from, message });
        } else {
            body.machine.shed += 1;
            kernel.trace.fold(kernel.now, TraceKind::Shed, node.0.into(), message.class().into());
            if body.is_paused() {
                kernel.count_paused(node, |touched| touched.stopped += 1);
            } else {
                place.process.on_shed(from, message, &mut Context::new(node, kernel, body));
            }
        }
    }

    /// Starts serving a message on a free core. A message with zero service time is handled immediately.
    #[inline]
    fn serve(&mut self, node: NodeId, from: NodeId, message: Slot, waited: SimDuration) {
        let (kernel, place) = (&mut self.kernel, &mut self.nodes[node.index()]);
        let body = &mut place.body;
        let duration =
            place.process.service_time(from, kernel.messages.get(message), waited, &mut body.service_stream);
        if duration == SimDuration::ZERO {
            body.machine.served += 1;
            let began = kernel.now;
            self.handle(node, Job::Message { from, message }, waited, began);
        } else {
            kernel.begin_job(node, body, Job::Message { from, message }, waited, duration);
        }
    }

    #[inline(always)]
    fn handle(&mut self, node: NodeId, job: Job<Slot, P::Token>, waited: SimDuration, began: SimTime) {
        let (kernel, place) = (&mut self.kernel, &mut self.nodes[node.index()]);
        if kernel.jobs.is_some() {
            kernel.record_job(node, &job, waited, began);
        }
        let ctx = &mut Context { id: node, kernel, body: &mut place.body, waited };
        match job {
            Job::Message { from, message } => {
                place.process.on_message(from, ctx.kernel.messages.remove(message), ctx)
            }
            Job::Work { token, .. } => place.process.on_done(token, ctx),
        }
    }

    #[inline(always)]
    fn served(&mut self, node: NodeId, incarnation: u32, running: RunningJob<P>) {
        let (kernel, body) = (&mut self.kernel, &mut self.nodes[node.index()].body);
        if body.incarnation != incarnation {
            return kernel.abandon(&running);
        }
        if body.is_paused() {
            body.defer(kernel.now, Event::Served { node, incarnation, running });
            return;
        }
        if body.paused_total_ns > running.0.paused_ns {
            let mut running = running;
            let due = kernel.now + running.0.account_for_pauses(body.paused_total_ns);
            kernel.queue.push(due, Event::Served { node, incarnation, running });
            return;
        }
        kernel.trace.fold(kernel.now, TraceKind::Serve, node.0.into(), body.machine.queue_len() as u64);
        body.machine.busy -= 1;
        body.machine.busy_ns += kernel.now.since(running.0.began).0;
        body.machine.served += 1;
        self.handle(node, running.0.job, running.0.waited, running.0.began);
        if self.nodes[node.index()].body.machine.queue_len() > 0 {
            self.begin_queued(node);
        }
    }

    /// Starts queued jobs on all free cores.
    fn begin_queued(&mut self, node: NodeId) {
        loop {
            let body = &mut self.nodes[node.index()].body;
            if !body.machine.has_free_core() || body.is_paused() {
                return;
            }
            let Some((since, job)) = body.machine.dequeue() else {
                return;
            };
            let waited = self.kernel.now.since(since);
            match job {
                Job::Message { from, message } => {
                    let message = self.kernel.messages.insert(message);
                    self.serve(node, from, message, waited);
                }
                Job::Work { token, duration } => {
                    self.kernel.begin_job(node, body, Job::Work { token, duration }, waited, duration)
                }
            }
        }
    }

    fn timer(&mut self, node: NodeId, incarnation: u32, timer: P::Timer) {
        let (kernel, place) = (&mut self.kernel, &mut self.nodes[node.index()]);
        if place.body.incarnation != incarnation {
            return;
        }
        if place.body.is_paused() {
            place.body.defer(kernel.now, Event::Timer { node, incarnation, timer });
            return;
        }
        kernel.trace.fold(kernel.now, TraceKind::Timer, node.0.into(), 0);
        place.process.on_timer(timer, &mut Context::new(node, kernel, &mut place.body));
    }

    fn disk_done(&mut self, node: NodeId, incarnation: u32, request: DiskRequest<P>) {
        let (kernel, place) = (&mut self.kernel, &mut self.nodes[node.index()]);
        let body = &mut place.body;
        if body.incarnation != incarnation {
            return;
        }
        if body.is_paused() {
            body.defer(kernel.now, Event::DiskDone { node, incarnation, request });
            return;
        }
        kernel.trace.fold(kernel.now, TraceKind::Disk, node.0.into(), body.disk.backlog() as u64);
        let mut done = std::mem::take(&mut kernel.done);
        body.disk.finish(request.0, &mut done);
        kernel.drive_disk(node, body);
        for token in done.drain(..) {
            place.process.on_done(token, &mut Context::new(node, kernel, &mut place.body));
        }
        kernel.done = done;
    }

    #[cold]
    fn stall_check(&mut self, link: usize) {
        let kernel = &mut self.kernel;
        let now = kernel.now;
        let timeout = kernel.network.spec.stream_timeout;
        let place = &mut kernel.network.links[link];
        let (from, to) = (place.from, place.to);
        let is_overdue = |held: &Stalled<P::Message>| held.sent + timeout <= now;
        let is_stream = |held: &Stalled<P::Message>| held.message.transport() == Transport::Stream;
        // One connection carries the whole stream.
        let stream_breaks = place.stalled.iter().any(|held| is_stream(held) && is_overdue(held));
        let before = place.stalled.len();
        place.stalled.retain(|held| !(is_overdue(held) || stream_breaks && is_stream(held)));
        let given_up = (before - place.stalled.len()) as u64;
        let oldest = place.stalled.iter().map(|held| held.sent).min();
        place.stall_check_armed = oldest.is_some();
        if let Some(sent) = oldest {
            kernel.queue.push(sent + timeout, Event::StallCheck { link: link as u32 });
        }
        if given_up > 0 {
            kernel.give_up(from, to, given_up);
            self.broken(from, to);
        }
    }

    /// Notifies a process that its connections to `peer` have broken.
    #[cold]
    fn broken(&mut self, node: NodeId, peer: NodeId) {
        let (kernel, place) = (&mut self.kernel, &mut self.nodes[node.index()]);
        if place.body.is_paused() {
            place.body.defer(kernel.now, Event::Broken { node, peer });
        } else if place.body.started {
            place.process.on_broken(peer, &mut Context::new(node, kernel, &mut place.body));
        }
    }

    /// Delivers a control command to a process. A stopped process instead receives the command at its next
    /// start, if the fault is still active.
    fn deliver_control(&mut self, node: NodeId, control: P::Control) {
        let (kernel, place) = (&mut self.kernel, &mut self.nodes[node.index()]);
        if !place.body.started {
            return;
        }
        if place.body.is_paused() {
            let incarnation = place.body.incarnation;
            place.body.defer(kernel.now, Event::Told { node, incarnation, control });
            return;
        }
        kernel.trace.fold(kernel.now, TraceKind::Control, node.0.into(), 0);
        place.process.on_control(control, &mut Context::new(node, kernel, &mut place.body));
    }
}

impl<P: Process> Node<P> {
    fn new(seed: u64, spec: NodeSpec, process: P) -> Node<P> {
        let stream = |purpose| Stream::named(seed, purpose, &spec.name);
        Node {
            pristine: process.clone(),
            process,
            body: Body {
                service_stream: stream(Purpose::Service),
                disk_stream: stream(Purpose::Disk),
                protocol_stream: stream(Purpose::Protocol),
                zone: spec.zone,
                machine: Machine::new(spec.cores, spec.queue_limit),
                disk: Disk::new(spec.disk),
                incarnation: 0,
                started: false,
                start_time: spec.start_time,
                is_starting: false,
                started_at: SimTime::ZERO,
                crashes: 0,
                kills: 0,
                off_until: None,
                pauses: 0,
                paused_since_ns: 0,
                paused_total_ns: 0,
                slow_factor: 1.0,
                disk_slow_factor: 1.0,
                clock: crate::clock::Clock::TRUE,
                base_clock_offset_ns: spec.clock_offset_ns,
                clock_offset_ns: spec.clock_offset_ns,
                deferred: VecDeque::new(),
                name: Rc::from(spec.name),
            },
        }
    }
}
