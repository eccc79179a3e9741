//! Nodes: their names, where they stand, and the state that is not the process's own.

use super::clock::Clock;
use super::disk::{Disk, DiskSpeed};
use super::event::Event;
use super::machine::Machine;
use super::process::Process;
use super::random::Stream;
use super::time::{SimDuration, SimTime};
use std::collections::VecDeque;
use std::rc::Rc;

/// A node of one world, by its place in the order in which nodes were added.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, serde::Serialize, serde::Deserialize)]
pub struct NodeId(pub u16);

/// Most nodes in a world.
pub const NODES_MAX: usize = 4_096;

impl NodeId {
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

/// What a node is made from.
#[derive(Clone)]
pub struct NodeSpec {
    /// Unique in its world; random streams are seeded by it.
    pub name: String,
    pub zone: u8,
    pub cores: u16,
    pub queue_limit: u32,
    pub disk: DiskSpeed,
    /// How wrong the node's clock is from the start, in nanoseconds.
    pub clock_offset_ns: i64,
    /// From the start of its process until that listens. When a run begins, all processes are running already.
    pub start_time: SimDuration,
}

/// A node apart from its process: machine, disk, clock, streams, and the state of its faults.
#[derive(Clone)]
pub struct Body<P: Process> {
    pub(super) name: Rc<str>,
    pub(super) zone: u8,
    pub(super) machine: Machine<P::Message, P::Token>,
    pub(super) disk: Disk<P::Disk, P::Token>,
    pub(super) service_stream: Stream,
    pub(super) disk_stream: Stream,
    pub(super) protocol_stream: Stream,
    /// Raised by every crash; what was scheduled before is void.
    pub(super) incarnation: u32,
    /// Whether the process runs: not before its start, nor from a crash to the next start.
    pub(super) started: bool,
    pub(super) start_time: SimDuration,
    /// Its process has been started again, and does not listen yet.
    pub(super) is_starting: bool,
    /// When its process last began to listen.
    pub(super) started_at: SimTime,
    pub(super) crashes: u16,
    pub(super) kills: u16,
    /// When its power comes back, while it is switched off.
    pub(super) off_until: Option<SimTime>,
    pub(super) pauses: u16,
    pub(super) paused_since_ns: u64,
    pub(super) paused_total_ns: u64,
    pub(super) slow_factor: f64,
    pub(super) disk_slow_factor: f64,
    pub(super) base_clock_offset_ns: i64,
    pub(super) clock_offset_ns: i64,
    pub(super) clock: Clock,
    /// Events that fell due while the process was paused, and when they did.
    pub(super) deferred: VecDeque<(SimTime, Event<P>)>,
}

impl<P: Process> Body<P> {
    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn zone(&self) -> u8 {
        self.zone
    }

    pub fn machine(&self) -> &Machine<P::Message, P::Token> {
        &self.machine
    }

    pub fn disk(&self) -> &Disk<P::Disk, P::Token> {
        &self.disk
    }

    /// Keeps an event that falls due now for when the process is resumed.
    pub(super) fn defer(&mut self, now: SimTime, event: Event<P>) {
        self.deferred.push_back((now, event));
    }

    /// Whether no process listens: its machine is dead, or the process was killed or is still starting.
    pub fn is_down(&self) -> bool {
        self.is_machine_dead() || self.kills > 0 || self.is_starting
    }

    /// Whether its process has started and has not ended since. Otherwise the node has only what is on its disk.
    pub fn is_running(&self) -> bool {
        self.started
    }

    /// Whether its machine has crashed or is switched off, and so answers nothing.
    pub fn is_machine_dead(&self) -> bool {
        self.crashes > 0 || self.off_until.is_some()
    }

    /// Whether its process has been started again, and does not listen yet.
    pub fn is_starting(&self) -> bool {
        self.is_starting
    }

    /// When its process began to listen again, if it was ever lost.
    pub fn restarted_at(&self) -> Option<SimTime> {
        (self.incarnation > 0).then_some(self.started_at)
    }

    /// Whether its power was taken away and has not come back.
    pub fn is_switched_off(&self) -> bool {
        self.off_until.is_some()
    }

    pub fn is_paused(&self) -> bool {
        self.pauses > 0
    }

    /// By which factor faults slow its machine now; 1 is full speed.
    pub fn slow_factor(&self) -> f64 {
        self.slow_factor
    }

    pub fn disk_slow_factor(&self) -> f64 {
        self.disk_slow_factor
    }

    /// How wrong its clock is, in nanoseconds.
    pub fn clock_offset_ns(&self) -> i64 {
        self.clock_offset_ns
    }

    /// What [`Context::clock`](crate::Context::clock) shows at a true time.
    pub fn clock(&self, now: SimTime) -> SimTime {
        self.clock.read(now)
    }

    /// Its clock's seconds for each true one.
    pub fn clock_rate(&self) -> f64 {
        self.clock.rate()
    }

    /// How wrong its wall clock is at a true time, by its offset and its drift together.
    #[inline]
    pub fn wall_clock_error_ns(&self, now: SimTime) -> i64 {
        self.clock_offset_ns.saturating_add(self.clock.gained_ns(now))
    }

    pub fn incarnation(&self) -> u32 {
        self.incarnation
    }
}
