//! The kernel of a world: clock, event queue, network, faults and trace.
//!
//! All nodes share this state, but no process can inspect it. The kernel routes messages, applies link
//! faults, and drives machines and disks.

use super::custody::Report;
use super::disk::Request;
use super::event::{DiskRequest, Event, RunningJob};
use super::fault::{ActiveFault, FaultId, FaultKind, Touched};
use super::machine::{Job, Running};
use super::network::{LossOutcome, Network, STALLED_MESSAGES_MAX, Stalled, Stop, Trip, next_retransmission};
use super::node::{Body, NodeId};
use super::process::{Message, Output, Process, Transport};
use super::queue::EventQueue;
use super::slab::{Slab, Slot};
use super::time::{SimDuration, SimTime};
use super::trace::{Trace, TraceKind};
use super::world::hops::HOPS_MAX;
use super::world::{FinishedJob, Hop};

/// The outcome of applying link faults to a message.
enum LinkOutcome {
    Arrives(Trip),
    Dies,
    /// The message's connection stalls, because of the given fault or, for `None`, the network's baseline
    /// loss.
    Stalls(Option<FaultId>),
}

/// The simulation state that all nodes share but cannot inspect: clock, event queue, network, faults and
/// trace.
#[derive(Clone)]
pub struct Kernel<P: Process> {
    pub(super) now: SimTime,
    pub(super) queue: EventQueue<Event<P>>,
    /// Messages that are in flight or being served. Events refer to them by slot, so code that drops such an
    /// event must free the slot.
    pub(super) messages: Slab<P::Message>,
    pub(super) network: Network<P::Message>,
    /// The arrival time of the latest sent message, or its send time if it was lost or stalled.
    pub(super) last_send_arrives: SimTime,
    pub(super) trace: Trace,
    pub(super) faults: Vec<ActiveFault<P::Control>>,
    /// Whether any active fault acts on links.
    pub(super) links_faulty: bool,
    pub(super) next_fault: u32,
    pub(super) outputs: Vec<(NodeId, P::Output)>,
    /// The latest event's reports for tracking writes, such as that a node stored one or became leader; empty
    /// unless collection is enabled.
    pub reports: Vec<(NodeId, Report)>,
    /// The latest event's [notes](crate::Context::note).
    pub notes: Vec<(NodeId, std::rc::Rc<dyn std::any::Any>)>,
    pub collects_reports: bool,
    /// Whether nodes should also report each individual write that they hold in a log or buffer.
    pub follows_writes: bool,
    pub(super) events: u64,
    pub(super) done: Vec<P::Token>,
    /// Sender, receiver and a copy of each sent message; `None` unless recording is enabled.
    pub(super) sends: Option<Vec<(NodeId, NodeId, P::Message)>>,
    /// The jobs that have finished on a core; `None` unless recording is enabled.
    pub(super) jobs: Option<Vec<FinishedJob>>,
    /// The calls and answers that have been sent; `None` unless recording is enabled.
    pub(super) hops: Option<Vec<Hop>>,
}

impl<P: Process> Kernel<P> {
    #[inline]
    pub(super) fn send(&mut self, from: NodeId, to: NodeId, message: P::Message) {
        self.last_send_arrives = self.now;
        if self.sends.is_some() {
            self.record_send(from, to, &message);
        }
        if let Some(hops) = &mut self.hops
            && let Some((id, leg)) = message.leg()
            && hops.len() < HOPS_MAX
        {
            hops.push(Hop { id, at: self.now, from, to, leg });
        }
        let link = self.network.link(from, to);
        let tally = &mut self.network.links[link].tally;
        *tally = tally.plus(message.tally());
        if self.links_faulty
            && let Some(fault) = self.cut_between(from, to)
        {
            self.stop(link, Stalled { sent: self.now, message, fault: Some(fault), caught: false });
            return;
        }
        if !self.queue.has_room() {
            self.lose(to, message.class());
            return;
        }
        let (class, transport) = (message.class(), message.transport());
        let mut trip = self.network.trip(self.now, link, class, message.bytes());
        if (self.links_faulty || self.network.spec.loss > 0.0) && from != to {
            match self.apply_link_faults(link, &message, trip) {
                LinkOutcome::Arrives(later) => trip = later,
                LinkOutcome::Dies => return,
                LinkOutcome::Stalls(fault) => {
                    self.stop(link, Stalled { sent: self.now, message, fault, caught: false });
                    return;
                }
            }
        }
        if transport == Transport::Stream {
            trip.arrives = self.network.in_order(link, trip.arrives);
        }
        self.last_send_arrives = trip.arrives;
        self.launch((from, to), trip, class, message);
    }

    /// Schedules a message's arrival.
    #[inline(always)]
    pub(super) fn launch(
        &mut self,
        (from, to): (NodeId, NodeId),
        trip: Trip,
        class: u8,
        message: P::Message,
    ) {
        let message = self.messages.insert(message);
        self.queue.push(trip.arrives, Event::Arrive { from, to, sent: trip.leaves, message, class });
    }

    /// Frees the message of a job whose process has died.
    pub(super) fn abandon(&mut self, running: &RunningJob<P>) {
        if let Job::Message { message, .. } = running.0.job {
            self.messages.remove(message);
        }
    }

    #[cold]
    fn record_send(&mut self, from: NodeId, to: NodeId, message: &P::Message) {
        self.sends.get_or_insert_default().push((from, to, message.clone()));
    }

    /// Applies message loss, delay and duplication to a message that is being sent.
    #[cold]
    fn apply_link_faults(&mut self, link: usize, message: &P::Message, mut trip: Trip) -> LinkOutcome {
        let (from, to) = (self.network.links[link].from, self.network.links[link].to);
        let (class, transport) = (message.class(), message.transport());
        if transport == Transport::Stream
            && let Some(ahead) = self.network.stream_stalled_by(link)
        {
            return LinkOutcome::Stalls(ahead);
        }
        if self.network.spec.loss > 0.0 {
            match self.network.sample_loss(link, transport, self.network.spec.loss) {
                LossOutcome::Arrives(more) => trip = trip.later(more),
                LossOutcome::Stalls => return LinkOutcome::Stalls(None),
                LossOutcome::Lost => {
                    self.lose(to, class);
                    return LinkOutcome::Dies;
                }
            }
        }
        for index in 0..self.faults.len() {
            let fault = &mut self.faults[index];
            if !fault.kind.acts_between(from, to) {
                continue;
            }
            match &fault.kind {
                FaultKind::Loss { probability, .. } => {
                    match self.network.sample_loss(link, transport, *probability) {
                        LossOutcome::Arrives(SimDuration::ZERO) => {}
                        LossOutcome::Arrives(more) => {
                            fault.touched.delayed += 1;
                            trip = trip.later(more);
                        }
                        LossOutcome::Stalls => return LinkOutcome::Stalls(Some(fault.id)),
                        LossOutcome::Lost => {
                            fault.touched.stopped += 1;
                            self.network.remember_stop(Stop { at: self.now, from, to, class });
                            self.lose(to, class);
                            return LinkOutcome::Dies;
                        }
                    }
                }
                FaultKind::Delay { extra, .. } => {
                    fault.touched.delayed += 1;
                    trip.arrives += self.network.extra_delay(link, extra);
                }
                FaultKind::Duplication { probability, .. } => {
                    if !self.network.duplicates(link, *probability) {
                        continue;
                    }
                    fault.touched.duplicated += 1;
                    self.trace.fold(self.now, TraceKind::Duplicated, to.0.into(), class.into());
                    if transport == Transport::Datagram && self.queue.has_room() {
                        let arrives = trip.arrives + self.network.duplicate_delay(link);
                        self.launch((from, to), Trip { arrives, ..trip }, class, message.clone());
                    }
                }
                FaultKind::Partition { .. }
                | FaultKind::OneWayCut { .. }
                | FaultKind::Crash { .. }
                | FaultKind::Kill { .. }
                | FaultKind::Pause { .. }
                | FaultKind::SlowMachine { .. }
                | FaultKind::SlowDisk { .. }
                | FaultKind::ClockSkew { .. }
                | FaultKind::ClockDrift { .. }
                | FaultKind::Control { .. } => unreachable!("it does not act on what passes"),
            }
        }
        LinkOutcome::Arrives(trip)
    }

    /// Returns the fault that blocks messages from `from` to `to`, if any.
    pub(super) fn cut_between(&self, from: NodeId, to: NodeId) -> Option<FaultId> {
        if from == to {
            return None;
        }
        self.faults.iter().find(|fault| fault.kind.cuts(from, to)).map(|fault| fault.id)
    }

    /// Handles a message that is blocked by a network partition, or by loss that outlasts the stream timeout:
    /// drops a datagram, or stalls the connection.
    #[cold]
    pub(super) fn stop(&mut self, link: usize, held: Stalled<P::Message>) {
        let (from, to) = (self.network.links[link].from, self.network.links[link].to);
        let class = held.message.class();
        self.trace.fold(self.now, TraceKind::Stopped, to.0.into(), u64::from(from.0) << 8 | u64::from(class));
        self.network.remember_stop(Stop { at: self.now, from, to, class });
        if let Some(fault) = held.fault {
            self.fault_mut(fault).touched.stopped += 1;
        }
        if held.message.transport() == Transport::Datagram {
            self.lose(to, class);
            return;
        }
        let place = &mut self.network.links[link];
        if place.stalled.len() >= STALLED_MESSAGES_MAX {
            // The send buffers are full, so all connections of the link break.
            let given_up = place.stalled.len() as u64 + 1;
            place.stalled.clear();
            self.give_up(from, to, given_up);
            self.queue.push(self.now, Event::Broken { node: from, peer: to });
            return;
        }
        if !place.stall_check_armed {
            place.stall_check_armed = true;
            let due = held.sent + self.network.spec.stream_timeout;
            self.queue.push(due.max(self.now), Event::StallCheck { link: link as u32 });
        }
        if held.caught {
            let caught = place.stalled.partition_point(|other| other.caught);
            place.stalled.insert(caught, held);
        } else {
            place.stalled.push_back(held);
        }
    }

    /// Counts messages that are lost because their connections broke.
    pub(super) fn give_up(&mut self, from: NodeId, to: NodeId, messages: u64) {
        self.network.traffic.lost += messages;
        self.trace.fold(self.now, TraceKind::Broken, from.0.into(), u64::from(to.0) << 32 | messages);
    }

    /// Resends the stalled messages that no network partition blocks any more, at each connection's next
    /// retransmission, and corrects the counters of the `lifted` fault.
    pub(super) fn release_stalled(&mut self, lifted: &mut ActiveFault<P::Control>) {
        for link in 0..self.network.links.len() {
            let (from, to) = (self.network.links[link].from, self.network.links[link].to);
            if self.network.links[link].stalled.is_empty() || self.cut_between(from, to).is_some() {
                continue;
            }
            let stalled = std::mem::take(&mut self.network.links[link].stalled);
            let mut stream_resumes = None;
            let mut stream_stays = false;
            for held in stalled {
                let is_stream = held.message.transport() == Transport::Stream;
                if self.is_still_lost(held.fault) || (is_stream && stream_stays) {
                    stream_stays |= is_stream;
                    self.network.links[link].stalled.push_back(held);
                    continue;
                }
                // Count the message as delayed instead of stopped.
                if let Some(id) = held.fault {
                    let holder = if id == lifted.id {
                        Some(&mut *lifted)
                    } else {
                        self.faults.iter_mut().find(|fault| fault.id == id)
                    };
                    if let Some(holder) = holder {
                        holder.touched.stopped -= 1;
                        holder.touched.delayed += 1;
                    }
                }
                let mut leaves = next_retransmission(held.sent, self.now);
                if is_stream {
                    // A stream is one connection, so all its messages wait for the oldest.
                    leaves = *stream_resumes.get_or_insert(leaves);
                }
                self.retransmit(link, held.message, leaves);
            }
        }
    }

    /// Returns whether a message stalled by the fault `holder` stays stalled because packet loss is still
    /// dropping its retransmissions.
    pub(super) fn is_still_lost(&self, holder: Option<FaultId>) -> bool {
        match holder {
            // The network's baseline loss never ends.
            None => true,
            Some(id) => {
                self.faults.iter().any(|fault| fault.id == id && matches!(fault.kind, FaultKind::Loss { .. }))
            }
        }
    }

    /// Resends a stalled message. Simplified: the retransmission is exempt from loss and delay faults.
    pub(super) fn retransmit(&mut self, link: usize, message: P::Message, leaves: SimTime) {
        let (from, to) = (self.network.links[link].from, self.network.links[link].to);
        if !self.queue.has_room() {
            self.lose(to, message.class());
            return;
        }
        let mut trip = self.network.trip(leaves, link, message.class(), message.bytes());
        if message.transport() == Transport::Stream {
            trip.arrives = self.network.in_order(link, trip.arrives);
        }
        self.launch((from, to), trip, message.class(), message);
    }

    pub(super) fn reconnect(&mut self, from: NodeId, to: NodeId) {
        let link = self.network.link(from, to);
        for class in self.network.close_stream(link, self.now) {
            self.lose(to, class);
        }
    }

    pub(super) fn lose(&mut self, to: NodeId, class: u8) {
        self.network.traffic.lost += 1;
        self.trace.fold(self.now, TraceKind::Lost, to.0.into(), class.into());
    }

    /// Drops a message that reached a node with no running process, and attributes the loss to the
    /// responsible fault.
    pub(super) fn lose_at_down(&mut self, to: NodeId, class: u8) {
        self.lose(to, class);
        let ended_it = |fault: &&mut ActiveFault<P::Control>| matches!(&fault.kind, FaultKind::Crash { nodes, .. } | FaultKind::Kill { nodes } if nodes.contains(to));
        if let Some(fault) = self.faults.iter_mut().find(ended_it) {
            fault.touched.stopped += 1;
        }
    }

    /// Counts a message that reached a paused process, once for each pause fault on the node.
    pub(super) fn count_paused(&mut self, node: NodeId, count: impl Fn(&mut Touched)) {
        for fault in &mut self.faults {
            if matches!(&fault.kind, FaultKind::Pause { nodes } if nodes.contains(node)) {
                count(&mut fault.touched);
            }
        }
    }

    /// Counts a job that a slow-machine fault prolongs.
    pub(super) fn count_slowed(&mut self, node: NodeId) {
        for fault in &mut self.faults {
            if matches!(&fault.kind, FaultKind::SlowMachine { nodes, .. } if nodes.contains(node)) {
                fault.touched.delayed += 1;
            }
        }
    }

    #[inline(always)]
    pub(super) fn begin_job(
        &mut self,
        node: NodeId,
        body: &mut Body<P>,
        job: Job<Slot, P::Token>,
        waited: SimDuration,
        duration: SimDuration,
    ) {
        let mut duration = duration;
        if body.slow_factor != 1.0 {
            duration = duration.scaled(body.slow_factor);
            self.count_slowed(node);
        }
        body.machine.busy += 1;
        let running = RunningJob(Running { job, waited, paused_ns: body.paused_total_ns, began: self.now });
        let served = Event::Served { node, incarnation: body.incarnation, running };
        self.queue.push(self.now + duration, served);
    }

    pub(super) fn submit_work(
        &mut self,
        node: NodeId,
        body: &mut Body<P>,
        token: P::Token,
        duration: SimDuration,
    ) {
        let duration = duration.max(SimDuration(1));
        if body.machine.has_free_core() && body.machine.queue_len() == 0 && !body.is_paused() {
            self.begin_job(node, body, Job::Work { token, duration }, SimDuration::ZERO, duration);
        } else {
            body.machine.enqueue(self.now, Job::Work { token, duration });
        }
    }

    /// Starts queued disk requests on all free channels.
    pub(super) fn drive_disk(&mut self, node: NodeId, body: &mut Body<P>) {
        while let Some(request) = body.disk.begin_next() {
            let speed = &body.disk.speed;
            let mut duration = match request {
                Request::Read(_) => speed.read.sample(&mut body.disk_stream),
                Request::Transfer(_, duration) => duration,
                Request::Sync(_) => speed.sync.sample(&mut body.disk_stream),
            };
            if body.disk_slow_factor != 1.0 {
                duration = duration.scaled(body.disk_slow_factor);
                for fault in &mut self.faults {
                    if let FaultKind::SlowDisk { nodes, .. } = &fault.kind
                        && nodes.contains(node)
                    {
                        fault.touched.delayed += 1;
                    }
                }
            }
            duration = duration + body.disk.begun(self.now, &request, duration);
            let incarnation = body.incarnation;
            let done = Event::DiskDone { node, incarnation, request: DiskRequest(request) };
            self.queue.push(self.now + duration, done);
        }
    }

    #[inline]
    pub(super) fn record_report(&mut self, node: NodeId, report: Report) {
        if self.collects_reports {
            self.reports.push((node, report));
        }
    }

    pub(super) fn record_output(&mut self, node: NodeId, output: P::Output) {
        self.trace.fold(self.now, TraceKind::Output, node.0.into(), output.word());
        self.outputs.push((node, output));
    }

    pub(super) fn fault_mut(&mut self, id: FaultId) -> &mut ActiveFault<P::Control> {
        self.faults.iter_mut().find(|fault| fault.id == id).expect("the fault is active")
    }

    pub(super) fn refresh_links_faulty(&mut self) {
        self.links_faulty = self.faults.iter().any(|fault| fault.kind.is_on_links());
    }
}
