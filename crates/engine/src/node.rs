//! Nodes: ids, specifications, and the per-node state outside the process.

use super::clock::Clock;
use super::disk::{Disk, DiskSpeed};
use super::event::Event;
use super::machine::Machine;
use super::process::Process;
use super::random::Stream;
use super::time::{SimDuration, SimTime};
use std::collections::VecDeque;
use std::rc::Rc;

/// Identifies a node by its index in the world's list of nodes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, serde::Serialize, serde::Deserialize)]
pub struct NodeId(pub u16);

/// Maximum number of nodes in a world.
pub const NODES_MAX: usize = 4_096;

impl NodeId {
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

/// The configuration of a node: name, zone and hardware.
#[derive(Clone)]
pub struct NodeSpec {
    /// The node's name, unique in its world. It seeds the node's random streams.
    pub name: String,
    pub zone: u8,
    pub cores: u16,
    pub queue_limit: u32,
    pub disk: DiskSpeed,
    /// The initial error of the node's wall clock, in nanoseconds.
    pub clock_offset_ns: i64,
    /// Time from a process restart until the process accepts messages. It does not apply at the start of a
    /// run.
    pub start_time: SimDuration,
}

/// A node's state outside its process: machine, disk, clock, random streams and fault state.
#[derive(Clone)]
pub struct Body<P: Process> {
    pub(super) name: Rc<str>,
    pub(super) zone: u8,
    pub(super) machine: Machine<P::Message, P::Token>,
    pub(super) disk: Disk<P::Disk, P::Token>,
    pub(super) service_stream: Stream,
    pub(super) disk_stream: Stream,
    pub(super) protocol_stream: Stream,
    /// Restart counter, incremented by every crash or kill. Events of an earlier incarnation are ignored.
    pub(super) incarnation: u32,
    /// Whether the process is running; false before its first start and between a crash and the restart.
    pub(super) started: bool,
    pub(super) start_time: SimDuration,
    /// Whether the process is restarting and does not accept messages yet.
    pub(super) is_starting: bool,
    /// The time at which the process last finished starting.
    pub(super) started_at: SimTime,
    pub(super) crashes: u16,
    pub(super) kills: u16,
    /// The time at which power returns; `None` unless the machine is switched off.
    pub(super) off_until: Option<SimTime>,
    pub(super) pauses: u16,
    pub(super) paused_since_ns: u64,
    pub(super) paused_total_ns: u64,
    pub(super) slow_factor: f64,
    pub(super) disk_slow_factor: f64,
    pub(super) base_clock_offset_ns: i64,
    pub(super) clock_offset_ns: i64,
    pub(super) clock: Clock,
    /// Events that fell due while the process was paused, with their due times.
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

    /// Defers an event until the paused process resumes.
    pub(super) fn defer(&mut self, now: SimTime, event: Event<P>) {
        self.deferred.push_back((now, event));
    }

    /// Returns whether the node is down: its machine is dead, or its process was killed or is still starting.
    pub fn is_down(&self) -> bool {
        self.is_machine_dead() || self.kills > 0 || self.is_starting
    }

    /// Returns whether the node's process is running. If not, only the node's disk state exists.
    pub fn is_running(&self) -> bool {
        self.started
    }

    /// Returns whether the node's machine has crashed or is switched off, and therefore sends no replies at
    /// all.
    pub fn is_machine_dead(&self) -> bool {
        self.crashes > 0 || self.off_until.is_some()
    }

    /// Returns whether the process is restarting and does not accept messages yet.
    pub fn is_starting(&self) -> bool {
        self.is_starting
    }

    /// Returns the time at which the process last finished starting, or `None` if it has never crashed or
    /// been killed.
    pub fn restarted_at(&self) -> Option<SimTime> {
        (self.incarnation > 0).then_some(self.started_at)
    }

    /// Returns whether the machine is currently powered off.
    pub fn is_switched_off(&self) -> bool {
        self.off_until.is_some()
    }

    pub fn is_paused(&self) -> bool {
        self.pauses > 0
    }

    /// Returns the factor by which faults currently slow the machine; 1 is full speed.
    pub fn slow_factor(&self) -> f64 {
        self.slow_factor
    }

    pub fn disk_slow_factor(&self) -> f64 {
        self.disk_slow_factor
    }

    /// Returns the reading of [`Context::clock`](crate::Context::clock) at the true time `now`.
    pub fn clock(&self, now: SimTime) -> SimTime {
        self.clock.read(now)
    }

    /// Returns the wall clock in nanoseconds, including skew and drift, clamped at zero.
    #[inline]
    pub fn local_time(&self, now: SimTime) -> u64 {
        (now.0 as i64 + crate::process::LOCAL_EPOCH_NS).saturating_add(self.wall_clock_error_ns(now)).max(0)
            as u64
    }

    /// Returns the total wall clock error (offset plus drift) at the true time `now`, in nanoseconds.
    #[inline]
    pub fn wall_clock_error_ns(&self, now: SimTime) -> i64 {
        self.clock_offset_ns.saturating_add(self.clock.gained_ns(now))
    }

    pub fn incarnation(&self) -> u32 {
        self.incarnation
    }
}
