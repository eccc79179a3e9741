//! Membership: one node's beliefs about which peers are alive, and the protocols that maintain them.
//!
//! This is a state machine without I/O: it takes messages, timers and the current time, and returns
//! [`Action`]s. [`gossip`](super::gossip) rounds go to neighbours in the [`overlay`](super::overlay), or to
//! any known node, and a [`failure_detector`](super::failure_detector) convicts silent peers. As in
//! Cassandra, a round sometimes also goes to a node that is believed dead, and to a seed, so that a partition
//! heals (`Gossiper.maybeGossipToUnreachableMember`, `maybeGossipToSeed`).
//!
//! Without those extra rounds, one-way gossip leaves a falsely convicted node convicted: either nobody pulls
//! from it, or it never hears the rumour that it would refute.
//!
//! A node that was never heard of is assumed alive. The list of nodes is configuration here, and only their
//! liveness is learned by gossip.

use super::broadcasts::Broadcast;
use super::failure_detector::FailureDetection;
use super::failure_detector::local_pause::LocalPause;
use super::failure_detector::phi_accrual::ArrivalWindow;
use super::failure_detector::swim::{Acknowledged, Swim};
use super::failure_detector::time_out;
pub use super::gossip::GossipMode;
use super::gossip::{Comparison, Delta, Gossip, Heard};
use super::gossip_message::GossipMessage;
use super::overlay::Overlay;
use super::rumour::{Liveness, Rumour};
use faultline_engine::{SimDuration, SimTime, Stream};
use std::rc::Rc;

/// Maximum delay from a node's start to its first gossip round, however long the gossip interval is.
const FIRST_ROUND_WITHIN: SimDuration = SimDuration::from_ms(1_000);

/// Gossip and failure detection settings, shared by all nodes of a ring.
#[derive(Clone, Debug)]
pub struct MembershipSettings {
    /// The neighbours of each node.
    pub neighbours: Vec<Vec<u16>>,
    /// Whether gossip goes to any known node, instead of only to overlay neighbours.
    pub with_everybody: bool,
    /// Number of seed nodes, which are the first in the node list.
    pub seeds: u16,
    /// Whether gossip sometimes goes to a node that is believed dead.
    pub with_the_dead: bool,
    pub direction: GossipMode,
    /// Whether nodes exchange digests first, and then only the rumours that differ.
    pub with_deltas: bool,
    pub interval: SimDuration,
    /// Number of peers contacted in one gossip round.
    pub fan_out: usize,
    pub detection: FailureDetection,
    /// If this node is paused for longer than this, it declares no peer dead for the same duration. `None`
    /// disables the guard.
    pub pause_guard: Option<SimDuration>,
}

/// An effect that the membership protocol asks its host node to perform.
#[derive(Clone, PartialEq, Debug)]
pub enum Action {
    Send { to: u16, message: GossipMessage },
    SetTimer { after: SimDuration, timer: MembershipTimer },
    Report(Change),
}

/// A change in one node's membership beliefs, reported to observers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Change {
    /// SWIM: a peer may be dead.
    Suspected(u16),
    /// A peer is believed dead.
    Convicted(u16),
    /// A peer that was believed dead is believed alive again.
    Trusted(u16),
    /// This node refuted a rumour that it is suspected or dead.
    Refuted,
    /// This node detected that it was paused itself, and declares no peer dead for a while.
    PauseNoticed,
}

/// The timers of gossip and SWIM.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MembershipTimer {
    Round,
    Period,
    PingTimeOut { number: u32 },
    NackDue { number: u32 },
    SuspicionEnds { peer: u16, serial: u32 },
}

/// The failure detector's state for one peer.
#[derive(Clone, Copy, Debug)]
struct Peer {
    news: ArrivalWindow,
    /// The node that delivered the newest rumour about this peer.
    heard_from: u16,
    believed_alive: bool,
}

/// One node's belief about whether a peer is alive.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Belief {
    pub is_alive: bool,
    /// The newest rumour about the peer, or [`Rumour::none`] if there is none.
    pub rumour: Rumour,
    pub heard_from: u16,
    /// How strongly the peer is suspected, from 0 to 1. At 1 it is declared dead.
    pub suspicion: f64,
}

/// One node's membership state: gossip, overlay and failure detector.
#[derive(Clone, Debug)]
pub struct Membership {
    settings: Rc<MembershipSettings>,
    own: u16,
    gossip: Gossip,
    overlay: Overlay,
    peers: Vec<Peer>,
    swim: Option<Box<Swim>>,
    pause: LocalPause,
}

impl Membership {
    /// Creates the empty membership state of node `own`, which has not started yet.
    pub fn new(settings: Rc<MembershipSettings>, own: u16) -> Membership {
        Membership {
            gossip: Gossip::new(0, 1, 0),
            overlay: Overlay::new(&[]),
            peers: Vec::new(),
            swim: None,
            pause: LocalPause::default(),
            settings,
            own,
        }
    }

    /// Starts gossip and failure detection. `generation` should rise with each start; if it does not, gossip
    /// corrects it.
    pub fn start(&mut self, generation: u64, now: SimTime, random: &mut Stream, actions: &mut Vec<Action>) {
        let settings = Rc::clone(&self.settings);
        let nodes = settings.neighbours.len();
        self.gossip = Gossip::new(self.own, nodes, generation);
        self.overlay = Overlay::new(&settings.neighbours[usize::from(self.own)]);
        let news = ArrivalWindow::new(now, settings.interval + settings.interval);
        self.peers = vec![Peer { news, heard_from: self.own, believed_alive: true }; nodes];
        // Stagger the rounds of different nodes, but keep the wait for the first round short.
        let first = settings.interval.min(FIRST_ROUND_WITHIN).scaled(random.unit());
        actions.push(Action::SetTimer { after: first, timer: MembershipTimer::Round });
        if let FailureDetection::Swim(swim) = &settings.detection {
            let first = swim.period.scaled(random.unit());
            actions.push(Action::SetTimer { after: first, timer: MembershipTimer::Period });
            let mut swim = Swim::new(swim.clone());
            swim.broadcasts.add(Broadcast { rumour: self.gossip.rumour(self.own), by: self.own });
            self.swim = Some(Box::new(swim));
        }
    }

    pub fn has_started(&self) -> bool {
        !self.peers.is_empty()
    }

    // Queries.

    #[inline]
    pub fn believes_alive(&self, node: u16) -> bool {
        self.peers.get(usize::from(node)).is_none_or(|peer| peer.believed_alive)
    }

    /// Returns the peers that are believed dead.
    pub fn believed_dead(&self) -> impl Iterator<Item = u16> + '_ {
        self.peers.iter().enumerate().filter(|(_, peer)| !peer.believed_alive).map(|(node, _)| node as u16)
    }

    /// Returns the local belief about `node`, or `None` before membership has started.
    pub fn belief(&self, node: u16, now: SimTime) -> Option<Belief> {
        let peer = self.peers.get(usize::from(node))?;
        let suspicion = match (&self.settings.detection, &self.swim) {
            _ if node == self.own => 0.0,
            _ if !peer.believed_alive => 1.0,
            (FailureDetection::PhiAccrual { threshold, .. }, _) => peer.news.phi(now) / threshold,
            (FailureDetection::TimeOut(after), _) => {
                peer.news.silent_for(now).0 as f64 / after.0.max(1) as f64
            }
            (FailureDetection::Swim(_), swim) => {
                let suspicion = swim.as_ref().and_then(|swim| swim.suspicion(node));
                suspicion.map_or(0.0, |suspicion| suspicion.share(now))
            }
        };
        Some(Belief {
            is_alive: peer.believed_alive,
            rumour: self.gossip.rumour(node),
            heard_from: peer.heard_from,
            suspicion: suspicion.min(1.0),
        })
    }

    /// Returns a peer's phi, the suspicion level that grows with the time since its last heartbeat.
    pub fn phi(&self, node: u16, now: SimTime) -> f64 {
        match self.peers.get(usize::from(node)) {
            Some(peer) if node != self.own => peer.news.phi(now),
            _ => 0.0,
        }
    }

    /// Returns the rumour that this node spreads about itself.
    pub fn own_rumour(&self) -> Rumour {
        self.gossip
            .rumours()
            .find(|rumour| rumour.node == self.own)
            .copied()
            .unwrap_or(Rumour::none(self.own))
    }

    /// Returns the number of nodes known through gossip, including the local node.
    pub fn heard_of(&self) -> usize {
        self.gossip.heard_of()
    }

    pub fn overlay(&self) -> &Overlay {
        &self.overlay
    }

    pub fn swim(&self) -> Option<&Swim> {
        self.swim.as_deref()
    }

    pub fn settings(&self) -> &MembershipSettings {
        &self.settings
    }

    /// Returns the memory used by the membership state, in bytes. It is proportional to the number of nodes.
    pub fn memory_bytes(&self) -> usize {
        let swim = self.swim.as_ref().map_or(0, |swim| size_of::<Swim>() + swim.broadcasts.len() * 32);
        self.peers.len() * (size_of::<Peer>() + size_of::<Rumour>()) + swim
    }

    // Handlers.

    pub fn handle_timer(
        &mut self,
        timer: MembershipTimer,
        now: SimTime,
        random: &mut Stream,
        actions: &mut Vec<Action>,
    ) {
        match timer {
            MembershipTimer::Round => self.round(now, random, actions),
            MembershipTimer::Period => self.period(now, random, actions),
            MembershipTimer::PingTimeOut { number } => self.ping_timed_out(number, random, actions),
            MembershipTimer::NackDue { number } => {
                let due = self.swim.as_ref().and_then(|swim| swim.nack_due(number));
                if let Some((to, number)) = due {
                    let message = GossipMessage::NegativeAcknowledgement { number };
                    actions.push(Action::Send { to, message });
                }
            }
            MembershipTimer::SuspicionEnds { peer, serial } => {
                if self.swim.as_ref().is_some_and(|swim| swim.is_over(peer, serial, now))
                    && let Some(rumour) = self.gossip.accuse(peer, Liveness::Dead)
                {
                    self.adopt_rumour(Broadcast { rumour, by: self.own }, self.own, now, actions);
                }
            }
        }
    }

    pub fn handle_message(
        &mut self,
        from: u16,
        message: &GossipMessage,
        now: SimTime,
        actions: &mut Vec<Action>,
    ) {
        match message {
            GossipMessage::Digests(digests) => {
                // A node never requests a rumour about itself: the digest is enough to supersede it.
                if let Some(digest) = digests.iter().find(|digest| digest.node == self.own) {
                    self.receive_rumour(Broadcast { rumour: *digest, by: from }, from, now, actions);
                }
                let Comparison { mut newer, mut wanted } = self.gossip.compare(digests);
                match self.settings.direction {
                    GossipMode::Push => newer.clear(),
                    GossipMode::Pull => wanted.clear(),
                    GossipMode::PushPull => {}
                }
                let message = GossipMessage::Comparison { newer: newer.into(), wanted: wanted.into() };
                actions.push(Action::Send { to: from, message });
            }
            GossipMessage::Comparison { newer, wanted } => {
                self.receive_deltas(newer, from, now, actions);
                if !wanted.is_empty() {
                    let deltas = self.gossip.answer(wanted);
                    let message = GossipMessage::Deltas { deltas, asks_back: false };
                    actions.push(Action::Send { to: from, message });
                }
            }
            GossipMessage::Deltas { deltas, asks_back } => {
                self.receive_deltas(deltas, from, now, actions);
                if *asks_back {
                    let deltas = self.gossip.everything();
                    let message = GossipMessage::Deltas { deltas, asks_back: false };
                    actions.push(Action::Send { to: from, message });
                }
            }
            GossipMessage::Ping { number, told } => {
                self.receive_piggybacked(told, from, now, actions);
                let message =
                    GossipMessage::Acknowledgement { number: *number, told: self.piggybacked_rumours(from) };
                actions.push(Action::Send { to: from, message });
            }
            GossipMessage::PingRequest { number, target, told } => {
                self.receive_piggybacked(told, from, now, actions);
                self.relay(from, *number, *target, actions);
            }
            GossipMessage::Acknowledgement { number, told } => {
                self.receive_piggybacked(told, from, now, actions);
                let Some(swim) = &mut self.swim else { return };
                if let Acknowledged::Relayed { asked_by, their_number } = swim.acknowledged(*number) {
                    let told = self.piggybacked_rumours(asked_by);
                    let message = GossipMessage::Acknowledgement { number: their_number, told };
                    actions.push(Action::Send { to: asked_by, message });
                }
            }
            GossipMessage::NegativeAcknowledgement { number } => {
                if let Some(swim) = &mut self.swim {
                    swim.nacked(*number);
                }
            }
        }
    }

    // Gossip.

    fn round(&mut self, now: SimTime, random: &mut Stream, actions: &mut Vec<Action>) {
        if self.swim.is_none() {
            self.gossip.beat();
            let MembershipSettings { pause_guard, interval, .. } = *self.settings;
            if pause_guard.is_some_and(|limit| self.pause.notices(now, interval, limit)) {
                actions.push(Action::Report(Change::PauseNoticed));
            }
        }
        for to in self.targets(random) {
            let message = match (self.settings.with_deltas, self.settings.direction) {
                (true, _) => GossipMessage::Digests(self.gossip.digests()),
                (false, GossipMode::Pull) => GossipMessage::Deltas { deltas: Rc::new([]), asks_back: true },
                (false, direction) => GossipMessage::Deltas {
                    deltas: self.gossip.everything(),
                    asks_back: direction == GossipMode::PushPull,
                },
            };
            actions.push(Action::Send { to, message });
        }
        if self.pause.is_over(now) {
            self.convict(now, actions);
        }
        actions.push(Action::SetTimer { after: self.settings.interval, timer: MembershipTimer::Round });
    }

    /// Chooses the peers for one gossip round.
    fn targets(&mut self, random: &mut Stream) -> Vec<u16> {
        let settings = Rc::clone(&self.settings);
        let (overlay, peers, gossip, own) = (&mut self.overlay, &self.peers, &self.gossip, self.own);
        let is_alive = |node: u16| peers[usize::from(node)].believed_alive;
        let members = || -> Vec<u16> {
            let heard = gossip.rumours().map(|rumour| rumour.node);
            heard.filter(|node| *node != own && is_alive(*node)).collect()
        };
        overlay.keep_alive(is_alive, members, random);
        let mut known: Vec<u16> = overlay.now().collect();
        if settings.with_everybody {
            // A neighbour with no rumour yet is still known from joining.
            known.retain(|node| gossip.rumour(*node).is_none());
            known.extend(members());
        }
        if known.is_empty() {
            known = overlay.now().collect();
        }
        let mut targets = draw(known, settings.fan_out, random);
        let dead: Vec<u16> = self.believed_dead().collect();
        let alive = (self.peers.len() - dead.len()) as f64;
        if settings.with_the_dead && random.chance(dead.len() as f64 / alive) {
            targets.extend(draw(dead, 1, random));
        }
        // Add a seed only if the round does not already include one.
        let others = (self.peers.len() - 1).max(1) as f64;
        if !targets.iter().any(|node| *node < settings.seeds)
            && random.chance(f64::from(settings.seeds) / others)
        {
            let seeds = (0..settings.seeds).filter(|node| *node != self.own).collect();
            targets.extend(draw(seeds, 1, random));
        }
        targets
    }

    fn receive_deltas(&mut self, deltas: &[Delta], from: u16, now: SimTime, actions: &mut Vec<Action>) {
        for delta in deltas {
            // A delta does not name a suspicion's origin, so the receiver counts as the accuser (memberlist,
            // `mergeState`).
            self.receive_rumour(Broadcast { rumour: delta.rumour, by: self.own }, from, now, actions);
        }
    }

    fn receive_rumour(&mut self, told: Broadcast, from: u16, now: SimTime, actions: &mut Vec<Action>) {
        let told = Broadcast { rumour: told.rumour.passed_on(), ..told };
        match self.gossip.hear(told.rumour) {
            Heard::News => self.adopt_rumour(told, from, now, actions),
            Heard::Overtaken => {
                let rumour = self.gossip.rumour(self.own);
                let Some(swim) = &mut self.swim else { return };
                swim.broadcasts.add(Broadcast { rumour, by: self.own });
                if told.rumour.standing != Liveness::Alive {
                    swim.feel(1);
                    actions.push(Action::Report(Change::Refuted));
                }
            }
            Heard::Nothing => self.receive_known_rumour(told, now, actions),
        }
    }

    /// Adopts a new rumour: updates the belief about the peer and, under SWIM, queues the rumour for
    /// broadcast.
    fn adopt_rumour(&mut self, told: Broadcast, from: u16, now: SimTime, actions: &mut Vec<Action>) {
        let (node, liveness) = (told.rumour.node, told.rumour.standing);
        let heard_of = self.gossip.heard_of();
        let peer = &mut self.peers[usize::from(node)];
        let was_alive = peer.believed_alive;
        peer.heard_from = from;
        peer.believed_alive = liveness != Liveness::Dead;
        match (was_alive, peer.believed_alive) {
            (true, true) => {
                if let FailureDetection::PhiAccrual { window, .. } = self.settings.detection {
                    peer.news.heard(now, window);
                } else {
                    peer.news.returned(now);
                }
            }
            (false, true) => {
                peer.news.returned(now);
                actions.push(Action::Report(Change::Trusted(node)));
            }
            (true, false) => actions.push(Action::Report(Change::Convicted(node))),
            (false, false) => {}
        }
        let Some(swim) = &mut self.swim else { return };
        swim.broadcasts.add(told);
        // A suspicion of an older incarnation is void.
        swim.forget(node);
        if liveness == Liveness::Suspected {
            actions.push(Action::Report(Change::Suspected(node)));
            suspect(swim, told, heard_of, now, actions);
        }
    }

    /// Handles an already known rumour, which may still confirm a suspicion from a new accuser.
    fn receive_known_rumour(&mut self, told: Broadcast, now: SimTime, actions: &mut Vec<Action>) {
        let Some(known) =
            self.peers.get(usize::from(told.rumour.node)).map(|_| self.gossip.rumour(told.rumour.node))
        else {
            return;
        };
        let heard_of = self.gossip.heard_of();
        let Some(swim) = &mut self.swim else { return };
        if told.rumour.standing == Liveness::Suspected
            && known.is_same_as(&told.rumour)
            && suspect(swim, told, heard_of, now, actions)
        {
            swim.broadcasts.add(told);
        }
    }

    /// Declares dead every peer that has been silent for too long.
    fn convict(&mut self, now: SimTime, actions: &mut Vec<Action>) {
        let detection = &self.settings.detection;
        let is_over = |peer: &Peer| match detection {
            FailureDetection::PhiAccrual { threshold, .. } => peer.news.phi(now) > *threshold,
            FailureDetection::TimeOut(after) => time_out::is_over(&peer.news, *after, now),
            FailureDetection::Swim(_) => false,
        };
        for (node, peer) in self.peers.iter_mut().enumerate() {
            if node as u16 != self.own && peer.believed_alive && is_over(peer) {
                peer.believed_alive = false;
                actions.push(Action::Report(Change::Convicted(node as u16)));
            }
        }
    }

    // SWIM.

    fn period(&mut self, now: SimTime, random: &mut Stream, actions: &mut Vec<Action>) {
        let Some(swim) = &mut self.swim else { return };
        let suspect = swim.conclude();
        if let Some(peer) = suspect {
            if let Some(rumour) = self.gossip.accuse(peer, Liveness::Suspected) {
                self.adopt_rumour(Broadcast { rumour, by: self.own }, self.own, now, actions);
            } else {
                // The peer is already suspected, so this counts as a confirmation.
                let rumour = self.gossip.rumour(peer);
                self.receive_known_rumour(Broadcast { rumour, by: self.own }, now, actions);
            }
        }
        let (gossip, peers, own) = (&self.gossip, &self.peers, self.own);
        let is_member = |node: u16| {
            node != own && !gossip.rumour(node).is_none() && peers[usize::from(node)].believed_alive
        };
        let Some(swim) = &mut self.swim else { return };
        let begun = swim.begin(is_member, peers.len(), random);
        let (period, timeout) = (swim.period(), swim.timeout());
        if let Some((target, number)) = begun {
            let message = GossipMessage::Ping { number, told: self.piggybacked_rumours(target) };
            actions.push(Action::Send { to: target, message });
            actions.push(Action::SetTimer { after: timeout, timer: MembershipTimer::PingTimeOut { number } });
        }
        actions.push(Action::SetTimer { after: period, timer: MembershipTimer::Period });
    }

    fn ping_timed_out(&mut self, number: u32, random: &mut Stream, actions: &mut Vec<Action>) {
        let Some(swim) = &mut self.swim else { return };
        let Some(target) = swim.timed_out(number) else { return };
        let is_other = |rumour: &&Rumour| {
            rumour.node != self.own
                && rumour.node != target
                && self.peers[usize::from(rumour.node)].believed_alive
        };
        let others: Vec<u16> = self.gossip.rumours().filter(is_other).map(|rumour| rumour.node).collect();
        let asked = draw(others, swim.settings().indirect, random);
        swim.asked(asked.len());
        for to in asked {
            let message = GossipMessage::PingRequest { number, target, told: self.piggybacked_rumours(to) };
            actions.push(Action::Send { to, message });
        }
    }

    fn relay(&mut self, asked_by: u16, their_number: u32, target: u16, actions: &mut Vec<Action>) {
        let Some(swim) = self.swim.as_mut().filter(|_| usize::from(target) < self.peers.len()) else {
            return;
        };
        let number = swim.relay(asked_by, their_number);
        if let Some(after) = swim.nack_after() {
            actions.push(Action::SetTimer { after, timer: MembershipTimer::NackDue { number } });
        }
        let message = GossipMessage::Ping { number, told: self.piggybacked_rumours(target) };
        actions.push(Action::Send { to: target, message });
    }

    fn receive_piggybacked(
        &mut self,
        told: &[Broadcast],
        from: u16,
        now: SimTime,
        actions: &mut Vec<Action>,
    ) {
        for told in told {
            self.receive_rumour(*told, from, now, actions);
        }
    }

    /// Returns the rumours to piggyback on a message to node `to`.
    fn piggybacked_rumours(&mut self, to: u16) -> Rc<[Broadcast]> {
        let heard_of = self.gossip.heard_of();
        let Some(swim) = &mut self.swim else { return Rc::new([]) };
        let limit = swim.retransmit_limit(heard_of);
        let mut told = swim.broadcasts.take(limit);
        // Tell a suspect first, so that it can refute (Lifeguard's buddy system).
        let rumour = self.gossip.rumour(to);
        if swim.settings().lifeguard
            && rumour.standing != Liveness::Alive
            && !told.iter().any(|other| other.rumour.node == to)
        {
            told.push(Broadcast { rumour, by: self.own });
        }
        told.into()
    }
}

/// Starts or confirms a suspicion and sets its timer. Returns whether anything changed.
fn suspect(swim: &mut Swim, told: Broadcast, nodes: usize, now: SimTime, actions: &mut Vec<Action>) -> bool {
    let peer = told.rumour.node;
    let Some((ends, serial)) = swim.suspect(peer, told.by, nodes, now) else { return false };
    actions.push(Action::SetTimer {
        after: ends.since(now),
        timer: MembershipTimer::SuspicionEnds { peer, serial },
    });
    true
}

/// Draws up to `count` items from `list`, uniformly and without replacement.
fn draw(mut list: Vec<u16>, count: usize, random: &mut Stream) -> Vec<u16> {
    let count = count.min(list.len());
    for at in 0..count {
        let other = at + random.below((list.len() - at) as u32) as usize;
        list.swap(at, other);
    }
    list.truncate(count);
    list
}
