//! Processes: the state machines that nodes run, without I/O.
//!
//! A process is a plain value. The engine calls its handlers when it starts (with its durable disk state),
//! when a message has been served, when a timer fires, and when a disk operation or submitted work completes.
//! The process acts through its [`Context`]. It never sees the global clock, another process or the scenario.

use super::custody::Report;
use super::disk::{DiskImage, File, UNSYNCED_RECORDS_MAX};
use super::event::Event;
use super::kernel::Kernel;
use super::network::Tally;
use super::node::{Body, NodeId};
use super::random::Stream;
use super::time::{SimDuration, SimTime};

/// The delivery guarantees of a message: ordering and reliability.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Transport {
    /// One TCP-like connection per pair of nodes. Messages arrive in order, are retransmitted if lost, and
    /// stall during a network partition until the connection times out. A machine with several cores may
    /// still finish a later message first.
    Stream,
    /// A pooled connection per message: as reliable as a stream, but unordered and without head-of-line
    /// blocking.
    Pooled,
    /// Unreliable delivery: a lost message is not retransmitted, and a message can arrive twice.
    Datagram,
}

/// The properties of a message that the simulated network needs.
pub trait Message: Clone {
    fn transport(&self) -> Transport;
    /// Returns the message's class, a small number that selects delay overrides and enters the trace hash.
    fn class(&self) -> u8;
    fn bytes(&self) -> u32;
    /// Returns the message's contribution to its link's counters. Only observers read them, so they do not
    /// affect the run.
    fn tally(&self) -> Tally {
        Tally::default()
    }
    /// Returns the id of the call that the message makes or answers, if any. Only observers read it.
    fn leg(&self) -> Option<(u64, crate::world::Leg)> {
        None
    }
    /// Returns the "connection refused" reply that a machine sends when its process is down; `None` if the
    /// sender expects no reply.
    fn refusal(self) -> Option<Self> {
        None
    }
    /// If the message only opens a connection, returns the reply that the operating system sends, even while
    /// the process is paused.
    fn handshake(&self) -> Option<Self> {
        None
    }
    /// Returns the message that tells a peer that all its connections to the sender were reset.
    fn reset() -> Option<Self> {
        None
    }
}

/// An event that a process emits to the run's observers, never to other nodes.
pub trait Output: Clone {
    /// Returns a 64-bit digest of the output for the trace hash.
    fn word(&self) -> u64;
}

/// A node's state machine. `Clone` makes worlds cloneable; no `dyn`, no async.
pub trait Process: Clone {
    type Message: Message;
    type Timer: Copy;
    /// The value passed back to the process when a disk operation or submitted work completes.
    type Token: Copy;
    type Disk: DiskImage;
    type Output: Output;
    /// An external command from a fault or the user, such as a load spike.
    type Control: Clone;

    /// Called at the start of the run, and on a fresh process value after each crash, with the durable disk
    /// state.
    fn on_start(&mut self, disk: &Self::Disk, ctx: &mut Context<Self>);
    /// Copies state from the process value that a crash or kill ended. Only for managed services whose
    /// storage is not simulated.
    fn inherit(&mut self, _ended: Self) {}
    /// Sees a message that left its sender at `sent`, before it queues for a core. If this returns a reply,
    /// the reply is sent at once and the message is dropped. Not called while the machine's queue is full. A
    /// paused process sees the message when it resumes.
    #[inline]
    fn on_arrival(
        &mut self,
        _from: NodeId,
        _message: &Self::Message,
        _sent: SimTime,
        _now: SimTime,
    ) -> Option<Self::Message> {
        None
    }
    /// Handles a message after its service time has elapsed.
    fn on_message(&mut self, from: NodeId, message: Self::Message, ctx: &mut Context<Self>);
    fn on_timer(&mut self, timer: Self::Timer, ctx: &mut Context<Self>);
    /// Handles the completion of a disk operation or of submitted work.
    fn on_done(&mut self, token: Self::Token, ctx: &mut Context<Self>);
    /// Returns whether a message is the response to one of this process's requests. Such a message is
    /// admitted even to a full queue, because its connection is open and its sender has done the work.
    fn awaits(&self, _message: &Self::Message) -> bool {
        false
    }
    /// Handles a message that was shed because the machine's queue was full. Simplified: replying from here
    /// costs no time, whereas real rejections cost a little.
    fn on_shed(&mut self, from: NodeId, message: Self::Message, ctx: &mut Context<Self>);
    /// Handles the loss of a stream or pooled connection to `peer`.
    fn on_broken(&mut self, peer: NodeId, ctx: &mut Context<Self>);
    fn on_control(&mut self, control: Self::Control, ctx: &mut Context<Self>);
    /// Returns the id of the setting that a control command changes permanently, if any. The latest command
    /// for each setting is replayed to every process that starts later.
    fn setting_of(_control: &Self::Control) -> Option<u32> {
        None
    }
    /// Returns how long a message occupies a core on a machine at full speed. `from` may be the process
    /// itself. `waited` is the message's queueing time, which lets a process skip a request whose caller has
    /// timed out.
    fn service_time(
        &self,
        from: NodeId,
        message: &Self::Message,
        waited: SimDuration,
        stream: &mut Stream,
    ) -> SimDuration;
}

/// A handler's interface to the engine: clocks, timers, network, disk, randomness and outputs.
pub struct Context<'a, P: Process> {
    pub(super) id: NodeId,
    pub(super) kernel: &'a mut Kernel<P>,
    pub(super) body: &'a mut Body<P>,
    pub(super) waited: SimDuration,
}

impl<'a, P: Process> Context<'a, P> {
    /// Creates a context for an event that did not queue for a core.
    pub(super) fn new(id: NodeId, kernel: &'a mut Kernel<P>, body: &'a mut Body<P>) -> Context<'a, P> {
        Context { id, kernel, body, waited: SimDuration::ZERO }
    }

    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns whether the node has never crashed, and so starts from its initial configuration.
    pub fn is_first_start(&self) -> bool {
        self.body.incarnation == 0
    }

    /// Returns how long the current message or submitted work queued for a core; zero for all other events.
    #[inline]
    pub fn waited(&self) -> SimDuration {
        self.waited
    }

    /// Returns a monotonic time for timeouts and intervals, unaffected by skew and drift. Simplified: only
    /// leases and their guards depend on clock speed, and they read [`Context::clock`].
    #[inline]
    pub fn monotonic(&self) -> SimTime {
        self.kernel.now
    }

    /// Returns the machine's monotonic clock, which never jumps but can drift.
    #[inline]
    pub fn clock(&self) -> SimTime {
        self.body.clock(self.kernel.now)
    }

    /// Sets a timer that fires once [`Context::clock`] has advanced by `after`, assuming the clock keeps its
    /// current rate.
    pub fn set_clock_timer(&mut self, after: SimDuration, timer: impl Into<P::Timer>) {
        self.set_timer(self.body.clock.takes(after), timer);
    }

    /// Returns the core time that the machine has used since the run began.
    pub fn busy_time(&self) -> SimDuration {
        self.body.machine.busy_time()
    }

    /// Returns the number of times that this node's process has crashed or been killed.
    pub fn incarnation(&self) -> u32 {
        self.body.incarnation
    }

    /// Returns the node's wall clock in nanoseconds, including skew and drift, clamped at zero.
    #[inline]
    pub fn local_time(&self) -> u64 {
        self.body.local_time(self.kernel.now)
    }

    /// Returns the process's own random stream.
    #[inline]
    pub fn random(&mut self) -> &mut Stream {
        &mut self.body.protocol_stream
    }

    /// Sends a message to another node without blocking.
    #[inline]
    pub fn send(&mut self, to: NodeId, message: impl Into<P::Message>) {
        self.kernel.send(self.id, to, message.into());
    }

    /// Returns when the message that this handler has just sent will arrive, or the current time if it is
    /// lost or stalled. Pooled connections have no identity, so a server needs this to tell whether a later
    /// request can have come on the same one.
    pub fn last_send_arrives(&self) -> SimTime {
        self.kernel.last_send_arrives
    }

    /// Closes the stream to a peer and opens a new one. Messages stalled on the old stream are lost and no
    /// longer block later ones.
    pub fn reconnect(&mut self, to: NodeId) {
        self.kernel.reconnect(self.id, to);
    }

    /// Returns the time at which the send queue to a peer will be empty, or `None` if it already is.
    pub fn sending_until(&mut self, to: NodeId) -> Option<SimTime> {
        Some(self.kernel.network.wire_clear(self.id, to)).filter(|clear| *clear > self.kernel.now)
    }

    /// Returns how long the send queue to a peer needs to drain.
    pub fn send_backlog(&mut self, to: NodeId) -> SimDuration {
        self.sending_until(to).map_or(SimDuration::ZERO, |until| until.since(self.kernel.now))
    }

    /// Returns whether bytes from a peer are still arriving, so that a large message is not mistaken for
    /// silence.
    pub fn is_receiving(&mut self, from: NodeId) -> bool {
        self.kernel.network.wire_clear(from, self.id) > self.kernel.now
    }

    /// Sets a timer that fires after the given delay. Timers do not survive a crash.
    #[inline]
    pub fn set_timer(&mut self, after: SimDuration, timer: impl Into<P::Timer>) {
        self.set_timer_at(self.kernel.now + after, timer);
    }

    /// Sets a timer for an absolute time on the monotonic clock.
    #[inline]
    pub fn set_timer_at(&mut self, at: SimTime, timer: impl Into<P::Timer>) {
        let event = Event::Timer { node: self.id, incarnation: self.body.incarnation, timer: timer.into() };
        self.kernel.queue.push(at.max(self.kernel.now), event);
    }

    /// Submits work that occupies a core for `duration` at full speed, and then calls `on_done(token)`.
    /// Submitted work is never shed, so the process must bound it.
    ///
    /// # Panics
    /// If more than [`WORK_WAITING_MAX`](super::machine::WORK_WAITING_MAX) jobs would be queued.
    pub fn submit_work(&mut self, duration: SimDuration, token: impl Into<P::Token>) {
        self.kernel.submit_work(self.id, self.body, token.into(), duration);
    }

    /// Writes a record straight to the durable disk state at no cost, for data that existed before the run.
    pub fn disk_preload(&mut self, record: impl Into<<P::Disk as DiskImage>::Record>) {
        self.body.disk.image.apply(record.into());
    }

    /// Appends a record to the disk's first file. The record becomes durable with that file's next fsync.
    #[inline]
    pub fn disk_append(&mut self, record: impl Into<<P::Disk as DiskImage>::Record>) {
        self.disk_append_to(File::First, record);
    }

    #[inline]
    pub fn disk_append_to(&mut self, file: File, record: impl Into<<P::Disk as DiskImage>::Record>) {
        self.body.disk.append(file, record.into());
    }

    /// Requests an fsync of the first file. `on_done(token)` is called once all records appended so far are
    /// durable.
    ///
    /// # Panics
    /// If the fsync would have more than [`SYNC_WAITERS_MAX`](super::disk::SYNC_WAITERS_MAX) waiters.
    pub fn disk_sync(&mut self, token: impl Into<P::Token>) {
        self.disk_sync_file(File::First, token);
    }

    pub fn disk_sync_file(&mut self, file: File, token: impl Into<P::Token>) {
        self.body.disk.request_sync(file, Some(token.into()));
        self.kernel.drive_disk(self.id, self.body);
    }

    /// Requests an fsync of the first file, without a completion callback.
    pub fn disk_sync_background(&mut self) {
        self.disk_sync_file_background(File::First);
    }

    pub fn disk_sync_file_background(&mut self, file: File) {
        self.body.disk.request_sync(file, None);
        self.kernel.drive_disk(self.id, self.body);
    }

    /// Requests a disk read, and calls `on_done(token)` on completion. Returns false, with no callback, if
    /// the read queue is full.
    #[must_use]
    pub fn disk_read(&mut self, token: impl Into<P::Token>) -> bool {
        let taken = self.body.disk.request_read(token.into());
        self.kernel.drive_disk(self.id, self.body);
        taken
    }

    /// Requests a sequential transfer that occupies the disk for `duration` at full speed, and then calls
    /// `on_done(token)`. A transfer only takes time: data becomes durable through appended records.
    ///
    /// # Panics
    /// If more than [`TRANSFERS_WAITING_MAX`](super::disk::TRANSFERS_WAITING_MAX) transfers would be queued.
    pub fn disk_transfer(&mut self, duration: SimDuration, token: impl Into<P::Token>) {
        self.body.disk.request_transfer(duration, token.into());
        self.kernel.drive_disk(self.id, self.body);
    }

    /// Returns the number of unsynced records in both disk files.
    pub fn disk_backlog(&self) -> usize {
        self.body.disk.backlog()
    }

    /// Returns whether the unsynced backlog exceeds half of a file's limit, at which point the process should
    /// shed work.
    pub fn disk_falls_behind(&self) -> bool {
        self.disk_backlog() > UNSYNCED_RECORDS_MAX / 2
    }

    /// Power-cycles this or another machine: switches it off after the handler returns, and on again after
    /// `off_for`.
    ///
    /// The effect is a crash that keeps the disk, followed by a fresh start. The target process need not
    /// cooperate, and may be paused or overloaded. The machine stays down while a crash or another power
    /// cycle lasts, and if paused, starts on resumption. Lost messages are not attributed to any fault.
    pub fn power_cycle_node(&mut self, node: NodeId, off_for: SimDuration) {
        self.kernel.queue.push(self.kernel.now, Event::PowerOff { node, off_for });
    }

    /// Emits an output to the run's observers.
    #[inline]
    pub fn output(&mut self, output: impl Into<P::Output>) {
        let output = output.into();
        self.kernel.record_output(self.id, output);
    }

    /// Reports a change to the observers that track writes, such as that the node stored one or became
    /// leader. Reports affect neither the run nor its trace hash.
    #[inline]
    pub fn report(&mut self, report: Report) {
        self.kernel.record_report(self.id, report);
    }

    /// Leaves a note for observers. It is like a [report](Self::report), for data that has no fixed size.
    pub fn note(&mut self, note: impl std::any::Any) {
        if self.kernel.collects_reports {
            // The notes of an earlier event stay until now, so that events without any cost nothing.
            if !self.kernel.reports.iter().any(|(_, report)| *report == Report::Noted) {
                self.kernel.notes.clear();
                self.report(Report::Noted);
            }
            self.kernel.notes.push((self.id, std::rc::Rc::new(note)));
        }
    }

    /// Returns whether an observer tracks individual writes. If not, a role can skip building reports about
    /// them.
    #[inline]
    pub fn is_reporting(&self) -> bool {
        self.kernel.follows_writes
    }
}

/// The wall clock reading at the start of a run: 2^52 ns (52 days), so that a skew of days stays positive.
pub const LOCAL_EPOCH_NS: i64 = 1 << 52;

/// Names a set of bounds, such as what a protocol needs of the [`Process`] that hosts it.
#[macro_export]
macro_rules! trait_alias {
    ($(#[$doc:meta])* pub trait $name:ident = $($bounds:tt)+) => {
        $(#[$doc])*
        pub trait $name: $($bounds)+ {}
        impl<P: $($bounds)+> $name for P {}
    };
}
