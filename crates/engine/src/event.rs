//! The entries of a world's event queue.

use super::disk::Request;
use super::machine::Running;
use super::node::NodeId;
use super::process::Process;
use super::slab::Slot;
use super::time::{SimDuration, SimTime};

/// A scheduled simulation event.
#[derive(Clone)]
pub enum Event<P: Process> {
    Start {
        node: NodeId,
        incarnation: u32,
    },
    Arrive {
        from: NodeId,
        to: NodeId,
        /// The time at which the message left the sender's machine.
        sent: SimTime,
        /// The message's slot in the kernel's message slab.
        message: Slot,
        class: u8,
    },
    Served {
        node: NodeId,
        incarnation: u32,
        running: RunningJob<P>,
    },
    Timer {
        node: NodeId,
        incarnation: u32,
        timer: P::Timer,
    },
    DiskDone {
        node: NodeId,
        incarnation: u32,
        request: DiskRequest<P>,
    },
    /// Breaks the connections of a link that have been stalled past the stream timeout.
    StallCheck {
        link: u32,
    },
    /// A node learns that its connections to `peer` have broken.
    Broken {
        node: NodeId,
        peer: NodeId,
    },
    /// The machine of a node resets the connections that an earlier process had with `peer`.
    Reset {
        node: NodeId,
        peer: NodeId,
    },
    /// Delivers a control command that reached the node while it was paused.
    Told {
        node: NodeId,
        incarnation: u32,
        control: P::Control,
    },
    PowerOff {
        node: NodeId,
        off_for: SimDuration,
    },
    /// Powers a node back on. Ignored if a later power-off has extended the outage.
    PowerOn {
        node: NodeId,
    },
}

/// A job that is running on a CPU core.
#[derive(Clone)]
pub struct RunningJob<P: Process>(pub(super) Running<Slot, P::Token>);

/// A request that is running on a disk channel.
#[derive(Clone)]
pub struct DiskRequest<P: Process>(pub(super) Request<P::Token>);
