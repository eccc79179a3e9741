//! SWIM: failure detection by direct and indirect probes.
//!
//! Every period, a node pings one peer (Das, Gupta, Motivala, "SWIM", DSN 2002, section 3.1). If no
//! acknowledgement arrives in time, it asks other nodes to ping that peer. If none arrives by the end of the
//! period either, it suspects the peer. Targets are drawn at random, or taken round-robin from a shuffled
//! list so that every peer is probed regularly (section 4.3). A suspect that does not refute in time is
//! declared dead.
//!
//! Defaults are memberlist's for a local network (`DefaultLANConfig`). With Lifeguard (DSN-W 2018), a slow
//! node waits longer, relays send negative acknowledgements, a ping tells its target that it is suspected,
//! and confirmed suspicions expire sooner.
//!
//! Left out: the TCP ping beside the indirect pings, graceful leaving, and memberlist's downgrade of a
//! rumoured death to a suspicion. Gossip rounds carry digests of all nodes here; memberlist's carry changes
//! only, with a full exchange every 30 s.

use super::local_health::LocalHealth;
use super::suspicion::{Suspicion, confirmations_wanted, shortest};
use crate::broadcasts::{Broadcasts, retransmit_limit};
use faultline_engine::table::Table;
use faultline_engine::{SimDuration, SimTime, Stream};
use std::collections::VecDeque;

/// Maximum number of in-flight pings relayed for other nodes. Beyond it, the oldest is forgotten.
const RELAYS_MAX: usize = 64;
/// Fraction of the ping time-out after which a relay sends a negative acknowledgement (Lifeguard, section
/// IV.A).
const NACK_AFTER: f64 = 0.8;

/// Settings of the SWIM failure detector.
#[derive(Clone, Debug)]
pub struct SwimSettings {
    /// The interval between two probes.
    pub period: SimDuration,
    /// How long to wait for a direct ping's acknowledgement before probing indirectly.
    pub timeout: SimDuration,
    /// Number of nodes asked to probe a silent peer indirectly.
    pub indirect: usize,
    /// Whether probe targets are taken in turn from a shuffled list, instead of drawn each time.
    pub round_robin: bool,
    pub suspicion_multiplier: u32,
    /// Factor by which an unconfirmed suspicion outlasts the minimum time-out. Used with Lifeguard only.
    pub suspicion_max_multiplier: u32,
    pub retransmit_multiplier: u32,
    pub lifeguard: bool,
}

/// The probe of the current SWIM period.
#[derive(Clone, Copy, Debug)]
struct Probe {
    number: u32,
    target: u16,
    is_acknowledged: bool,
    nacks_due: u32,
    nacks: u32,
}

/// A ping sent on behalf of another node.
#[derive(Clone, Copy, Debug)]
struct Relay {
    number: u32,
    asked_by: u16,
    their_number: u32,
}

/// The kind of ping that an acknowledgement answers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Acknowledged {
    /// This node's own ping, or a ping that is no longer tracked.
    Own,
    /// A relayed ping. The acknowledgement is forwarded to `asked_by` with that node's sequence number.
    Relayed { asked_by: u16, their_number: u32 },
}

/// One node's SWIM protocol state.
#[derive(Clone, Debug)]
pub struct Swim {
    settings: SwimSettings,
    order: Vec<u16>,
    next: usize,
    number: u32,
    probe: Option<Probe>,
    relays: VecDeque<Relay>,
    suspicions: Table<Suspicion>,
    pub(crate) broadcasts: Broadcasts,
    health: LocalHealth,
}

impl Swim {
    pub fn new(settings: SwimSettings) -> Swim {
        Swim {
            settings,
            order: Vec::new(),
            next: 0,
            number: 0,
            probe: None,
            relays: VecDeque::new(),
            suspicions: Table::default(),
            broadcasts: Broadcasts::default(),
            health: LocalHealth::default(),
        }
    }

    pub fn settings(&self) -> &SwimSettings {
        &self.settings
    }

    pub fn health(&self) -> LocalHealth {
        self.health
    }

    /// Returns the probe period, stretched by the local health multiplier.
    pub fn period(&self) -> SimDuration {
        self.health.scale(self.settings.period)
    }

    pub fn timeout(&self) -> SimDuration {
        self.health.scale(self.settings.timeout)
    }

    pub fn nack_after(&self) -> Option<SimDuration> {
        self.settings.lifeguard.then(|| self.settings.timeout.scaled(NACK_AFTER))
    }

    pub fn retransmit_limit(&self, nodes: usize) -> u32 {
        retransmit_limit(self.settings.retransmit_multiplier, nodes)
    }

    /// Adds `by` to the local health score if Lifeguard is on. Positive values mean worse health.
    pub fn feel(&mut self, by: i32) {
        if self.settings.lifeguard {
            self.health.change(by);
        }
    }

    /// Ends this period's probe. Returns the peer to suspect if the probe went unacknowledged.
    pub fn conclude(&mut self) -> Option<u16> {
        let probe = self.probe.take()?;
        if probe.is_acknowledged {
            self.feel(-1);
            return None;
        }
        // Negative acknowledgements from the relays show that this node itself is healthy.
        let worse = if probe.nacks_due > 0 { probe.nacks_due.saturating_sub(probe.nacks) } else { 1 };
        self.feel(worse as i32);
        Some(probe.target)
    }

    /// Starts this period's probe. Returns the target and the sequence number, or `None` if there is no peer
    /// to probe.
    pub fn begin(
        &mut self,
        is_member: impl Fn(u16) -> bool,
        nodes: usize,
        random: &mut Stream,
    ) -> Option<(u16, u32)> {
        let target = self.choose(is_member, nodes, random)?;
        self.number = self.number.wrapping_add(1);
        self.probe =
            Some(Probe { number: self.number, target, is_acknowledged: false, nacks_due: 0, nacks: 0 });
        Some((target, self.number))
    }

    fn choose(&mut self, is_member: impl Fn(u16) -> bool, nodes: usize, random: &mut Stream) -> Option<u16> {
        if self.settings.round_robin {
            let left = self.order.iter().skip(self.next).position(|node| is_member(*node));
            if let Some(skipped) = left {
                self.next += skipped + 1;
                return Some(self.order[self.next - 1]);
            }
        }
        self.order = (0..nodes as u16).filter(|node| is_member(*node)).collect();
        self.next = 1;
        if self.settings.round_robin {
            shuffle(&mut self.order, random);
            return self.order.first().copied();
        }
        if self.order.is_empty() {
            None
        } else {
            Some(self.order[random.below(self.order.len() as u32) as usize])
        }
    }

    /// Handles a ping time-out. Returns the peer to probe indirectly, or `None` if the ping was answered.
    pub fn timed_out(&mut self, number: u32) -> Option<u16> {
        let probe = self.probe.as_ref().filter(|probe| probe.number == number && !probe.is_acknowledged)?;
        Some(probe.target)
    }

    /// Records how many relays were asked to probe indirectly, and so how many negative acknowledgements to
    /// expect.
    pub fn asked(&mut self, others: usize) {
        if let Some(probe) = self.probe.as_mut().filter(|_| self.settings.lifeguard) {
            probe.nacks_due = others as u32;
        }
    }

    /// Registers a ping on behalf of `asked_by`, and returns the ping's sequence number.
    pub fn relay(&mut self, asked_by: u16, their_number: u32) -> u32 {
        self.number = self.number.wrapping_add(1);
        if self.relays.len() == RELAYS_MAX {
            self.relays.pop_front();
        }
        self.relays.push_back(Relay { number: self.number, asked_by, their_number });
        self.number
    }

    pub fn acknowledged(&mut self, number: u32) -> Acknowledged {
        if let Some(at) = self.relays.iter().position(|relay| relay.number == number) {
            let relay = self.relays.remove(at).expect("it was just there");
            return Acknowledged::Relayed { asked_by: relay.asked_by, their_number: relay.their_number };
        }
        if let Some(probe) = self.probe.as_mut().filter(|probe| probe.number == number) {
            probe.is_acknowledged = true;
        }
        Acknowledged::Own
    }

    /// Returns the requester and its sequence number for a negative acknowledgement, or `None` if the relayed
    /// ping was answered.
    pub fn nack_due(&self, number: u32) -> Option<(u16, u32)> {
        let relay = self.relays.iter().find(|relay| relay.number == number)?;
        Some((relay.asked_by, relay.their_number))
    }

    /// Records a negative acknowledgement from a relay.
    pub fn nacked(&mut self, number: u32) {
        if let Some(probe) = self.probe.as_mut().filter(|probe| probe.number == number) {
            probe.nacks += 1;
        }
    }

    /// Starts a suspicion of `peer`, or records `by`'s confirmation. Returns the new deadline and the serial
    /// number for its timer, or `None` if nothing changed.
    pub fn suspect(&mut self, peer: u16, by: u16, nodes: usize, now: SimTime) -> Option<(SimTime, u32)> {
        if let Some(suspicion) = self.suspicions.get_mut(peer.into()) {
            return suspicion.confirm(by).then(|| (suspicion.ends(), suspicion.serial));
        }
        let SwimSettings { suspicion_multiplier, suspicion_max_multiplier, period, lifeguard, .. } =
            self.settings;
        let least = shortest(suspicion_multiplier, nodes, period);
        let (most, wanted) = match (lifeguard, confirmations_wanted(suspicion_multiplier, nodes)) {
            (true, wanted) if wanted > 0 => (least.scaled(f64::from(suspicion_max_multiplier)), wanted),
            _ => (least, 0),
        };
        self.number = self.number.wrapping_add(1);
        let suspicion = Suspicion::new(self.number, now, (least, most), wanted, by);
        let ends = suspicion.ends();
        self.suspicions.entry(peer.into(), || suspicion);
        Some((ends, self.number))
    }

    /// Clears the suspicion of a peer that has refuted it or was declared dead.
    pub fn forget(&mut self, peer: u16) {
        self.suspicions.remove(peer.into());
    }

    pub fn suspicion(&self, peer: u16) -> Option<&Suspicion> {
        self.suspicions.get(peer.into())
    }

    /// Returns whether the suspicion has expired. A timer may be stale, because its suspicion was refuted or
    /// shortened.
    pub fn is_over(&self, peer: u16, serial: u32, now: SimTime) -> bool {
        let suspicion = self.suspicions.get(peer.into());
        suspicion.is_some_and(|suspicion| suspicion.serial == serial && suspicion.ends() <= now)
    }
}

/// Shuffles a list in place (Fisher–Yates, in Durstenfeld's form).
fn shuffle(list: &mut [u16], random: &mut Stream) {
    for at in (1..list.len()).rev() {
        list.swap(at, random.below(at as u32 + 1) as usize);
    }
}
