//! Address takeover among the nodes of a load balancer, by VRRP (RFC 5798) as keepalived implements it.
//!
//! Each node owns one address, and is a backup for all others. The priority for an address falls with the distance from
//! its owner in the list of nodes. The master of an address sends advertisements to the backups. A backup that hears none
//! for the master-down interval becomes master, and announces that to the callers, as a gratuitous ARP does. A node of
//! higher priority preempts the master (section 6.4).
//!
//! An address is named by its owner's node id. Advertisements and announcements are the same datagram:
//! [`FrontMessage::AddressClaimed`].

use crate::message::{FrontEvent, FrontHost, FrontMessage, FrontTimer};
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use std::rc::Rc;

/// Number of advertisement intervals in the master-down interval (RFC 5798, section 6.1).
const MISSED_ADVERTISEMENTS: u64 = 3;

/// How often a master repeats its announcements, for callers that have restarted or were cut off (keepalived's
/// `garp_master_refresh`).
const REFRESH: SimDuration = SimDuration::from_ms(1_000);

/// A node's state for one address.
#[derive(Clone, Copy, PartialEq)]
enum State {
    Master,
    Backup { master_down_at: SimTime },
}

/// One node's side of the protocol.
#[derive(Clone)]
pub(super) struct Takeover {
    /// All nodes of the load balancer. An address is an index into this list.
    nodes: Rc<[NodeId]>,
    callers: Rc<[NodeId]>,
    /// The index of this node, and so of its own address.
    own: usize,
    /// The time between two advertisements.
    interval: SimDuration,
    states: Vec<State>,
    /// Until this time every advertisement is announced to the callers too, because a datagram can be lost.
    repeat_until: SimTime,
    refresh_at: SimTime,
}

impl Takeover {
    pub fn new(
        node: NodeId,
        nodes: Rc<[NodeId]>,
        callers: Rc<[NodeId]>,
        master_down: SimDuration,
    ) -> Takeover {
        Takeover {
            own: nodes.iter().position(|other| *other == node).expect("the node is in its own group"),
            nodes,
            callers,
            interval: SimDuration(master_down.0 / MISSED_ADVERTISEMENTS),
            states: Vec::new(),
            repeat_until: SimTime::ZERO,
            refresh_at: SimTime::ZERO,
        }
    }

    /// Claims the node's own address at once, and waits as a backup for the others (section 6.4.1).
    pub fn on_start<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        self.states = (0..self.nodes.len()).map(|address| self.backup(address, now)).collect();
        self.states[self.own] = State::Master;
        self.repeat_announcements(now);
        self.on_tick(ctx);
    }

    /// Advertises the addresses of which this node is master, and sets the master-down timers that would expire before
    /// the next tick.
    pub fn on_tick<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        let announces = now <= self.repeat_until || now >= self.refresh_at;
        if announces {
            self.refresh_at = now + REFRESH;
        }
        for (address, state) in self.states.iter().enumerate() {
            match *state {
                State::Master => self.advertise(address, announces, ctx),
                State::Backup { master_down_at } if master_down_at <= now + self.interval => {
                    ctx.set_timer_at(master_down_at, FrontTimer::Due);
                }
                State::Backup { .. } => {}
            }
        }
        ctx.set_timer(self.interval, FrontTimer::Tick);
    }

    /// Takes over each address whose master has been silent for the master-down interval (section 6.4.2).
    pub fn on_master_down<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        for address in 0..self.states.len() {
            if matches!(self.states[address], State::Backup { master_down_at } if master_down_at <= now) {
                self.states[address] = State::Master;
                self.repeat_announcements(now);
                self.advertise(address, true, ctx);
                ctx.output(FrontEvent::Promoted { node: ctx.id() });
            }
        }
    }

    /// Handles the advertisement of `sender` for the address of `owner` (sections 6.4.2 and 6.4.3).
    pub fn on_advertisement<P: FrontHost>(&mut self, sender: NodeId, owner: NodeId, ctx: &mut Context<P>) {
        let index_of = |node: NodeId| self.nodes.iter().position(|other| *other == node);
        let (Some(sender), Some(address)) = (index_of(sender), index_of(owner)) else { return };
        if self.rank(sender, address) < self.rank(self.own, address) {
            self.states[address] = self.backup(address, ctx.monotonic());
        } else if self.states[address] == State::Master {
            // There were two masters, and callers may have followed the other one.
            self.repeat_announcements(ctx.monotonic());
            self.advertise(address, true, ctx);
        }
    }

    /// Returns a node's place in the order of succession for an address; 0 for the owner.
    fn rank(&self, node: usize, address: usize) -> u64 {
        ((node + self.nodes.len() - address) % self.nodes.len()) as u64
    }

    /// Returns the state of a backup that has just heard from the master. The skew time lets the backup with the
    /// highest priority take over first.
    fn backup(&self, address: usize, now: SimTime) -> State {
        let skew = self.interval.0 * self.rank(self.own, address).saturating_sub(1) / self.nodes.len() as u64;
        State::Backup { master_down_at: now + SimDuration(self.interval.0 * MISSED_ADVERTISEMENTS + skew) }
    }

    fn repeat_announcements(&mut self, now: SimTime) {
        self.repeat_until = now + SimDuration(self.interval.0 * MISSED_ADVERTISEMENTS);
    }

    /// Tells the other nodes, and the callers if `announces` is set, that this node is the master of an address.
    fn advertise<P: FrontHost>(&self, address: usize, announces: bool, ctx: &mut Context<P>) {
        let (owner, own) = (self.nodes[address], self.nodes[self.own]);
        let callers = if announces { &self.callers[..] } else { &[] };
        for node in self.nodes.iter().filter(|node| **node != own).chain(callers) {
            ctx.send(*node, FrontMessage::AddressClaimed { owner });
        }
    }
}
