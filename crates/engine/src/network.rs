//! The network: what delays, loses, holds back or delivers a message.
//!
//! Delays are drawn per link (ordered pair of nodes), from the distribution of
//! the pair of zones or, where a message class has its own, from that; a class
//! can take longer between zones. Three transports ([`Transport`]): a *stream* keeps order and retransmits what is
//! lost, a *pooled* connection is as reliable but one of many, a *datagram* is
//! on its own.
//!
//! Retransmission is that of TCP on Linux: the first after 200 ms, doubling
//! (`TCP_RTO_MIN`; RFC 6298). A connection across a cut stalls; after the cut
//! is healed it goes on at its next retransmission, or it has been given up.
//!
//! Left out: congestion control, round-trip estimation, handshakes, routing.

use super::distribution::Distribution;
use super::fault::FaultId;
use super::node::NodeId;
use super::process::{Message, Transport};
use super::random::{Purpose, Stream, mix};
use super::time::{SimDuration, SimTime};
use std::collections::VecDeque;

/// First retransmission time-out, doubled each time: Linux's `TCP_RTO_MIN`.
pub const RETRANSMIT_FIRST: SimDuration = SimDuration::from_ms(200);
/// Most messages that one link holds back in a cut; the next breaks all connections of the link.
pub const STALLED_MESSAGES_MAX: usize = 1_024;
/// How many stopped messages are remembered for the picture.
pub const STOPS_REMEMBERED: usize = 128;

/// How the network of one world behaves when nothing is wrong with it.
#[derive(Clone, Debug)]
pub struct NetworkSpec {
    /// Number of zones.
    pub zones: usize,
    /// The region of each zone.
    pub regions: Vec<u8>,
    /// Delay from zone a to zone b at `a * zones + b`.
    pub delays: Vec<Distribution>,
    /// Delay of a node's messages to itself.
    pub local_delay: Distribution,
    /// By message class; overrides all the others where it is there.
    pub class_delays: Vec<Option<Distribution>>,
    /// By message class; a further delay where the two nodes stand in different zones.
    pub class_zone_extras: Vec<Option<Distribution>>,
    /// Each message is lost with this probability.
    pub loss: f64,
    /// Per link; none is unlimited. Bytes per nanosecond (1 Gbit/s is 0.125).
    pub bandwidth: Option<f64>,
    /// A stalled connection is given up after this.
    pub stream_timeout: SimDuration,
}

/// A message that a cut or a loss stopped, for the picture.
#[derive(Clone, Copy, Debug)]
pub struct Stop {
    pub at: SimTime,
    pub from: NodeId,
    pub to: NodeId,
    pub class: u8,
}

/// A message that waits for a cut to heal.
#[derive(Clone)]
pub(super) struct Stalled<M> {
    pub sent: SimTime,
    pub message: M,
    /// The fault that stopped it; none if it was lost by the network as it is.
    pub fault: Option<FaultId>,
    /// It was under way when a cut began. Such messages were sent before all
    /// those that were stopped at their sender, and stand before them.
    pub caught: bool,
}

/// How far apart the ends of a link are.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Span {
    SameZone,
    CrossZone,
    CrossRegion,
}

/// An ordered pair of nodes that has been used.
#[derive(Clone)]
pub(super) struct Link<M> {
    pub from: NodeId,
    pub to: NodeId,
    span: Span,
    /// The place of its pair of zones among the delays.
    zone_pair: u16,
    delay: Stream,
    /// When the last message of its stream arrives.
    stream_clear: SimTime,
    /// When the wire is free again, where bandwidth is limited.
    wire_clear: SimTime,
    /// The time that all its messages need on the wire.
    wire_busy: SimDuration,
    /// Streams that are only drawn from when something is wrong.
    trouble: Option<Box<Trouble>>,
    /// Messages of stalled connections, in the order in which they were sent.
    pub stalled: VecDeque<Stalled<M>>,
    pub stall_check_armed: bool,
    pub tally: Tally,
}

/// What was sent on a link, whether it arrived or not. The counters wrap round, so only their differences mean something.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// Requests, and events of a log.
    pub requests: u32,
    /// Answers that say that a request has failed.
    pub failures: u32,
}

impl Tally {
    #[must_use]
    pub fn plus(self, other: Tally) -> Tally {
        Tally {
            requests: self.requests.wrapping_add(other.requests),
            failures: self.failures.wrapping_add(other.failures),
        }
    }

    #[must_use]
    pub fn since(self, before: Tally) -> Tally {
        Tally {
            requests: self.requests.wrapping_sub(before.requests),
            failures: self.failures.wrapping_sub(before.failures),
        }
    }
}

#[derive(Clone)]
struct Trouble {
    loss: Stream,
    duplication: Stream,
    delay: Stream,
}

/// Bytes and messages that travelled, by where.
#[derive(Clone, Copy, Default, Debug, PartialEq, Eq)]
pub struct Traffic {
    pub messages: u64,
    pub bytes_same_zone: u64,
    /// Between zones of one region.
    pub bytes_cross_zone: u64,
    pub bytes_cross_region: u64,
    pub lost: u64,
    pub stopped: u64,
}

/// Bytes of one node that are paid for.
#[derive(Clone, Copy, Default, Debug, PartialEq, Eq)]
pub struct NodeTraffic {
    /// To and from other zones of its region.
    pub cross_zone: u64,
    /// To other regions.
    pub cross_region_out: u64,
}

/// When a message has left its sender's machine, and when it arrives.
#[derive(Clone, Copy)]
pub(super) struct Trip {
    pub leaves: SimTime,
    pub arrives: SimTime,
}

impl Trip {
    /// The trip of a retransmission, so much later.
    pub fn later(self, by: SimDuration) -> Trip {
        Trip { leaves: self.leaves + by, arrives: self.arrives + by }
    }
}

/// What becomes of a message on a lossy link.
pub(super) enum Fate {
    /// It arrives, this much later.
    Arrives(SimDuration),
    /// Each retransmission is lost too, until its connection is given up.
    Stalls,
    Lost,
}

/// The network of one world.
#[derive(Clone)]
pub struct Network<M> {
    pub(super) spec: NetworkSpec,
    seed: u64,
    names: Vec<u64>,
    zones: Vec<u8>,
    /// Place of a link in `links` plus one, at `from * nodes + to`.
    index: Vec<u32>,
    pub(super) links: Vec<Link<M>>,
    pub(super) traffic: Traffic,
    by_node: Vec<NodeTraffic>,
    pub(super) stops: VecDeque<Stop>,
}

impl<M: Message> Network<M> {
    pub(super) fn new(seed: u64, spec: NetworkSpec, names: Vec<u64>, zones: Vec<u8>) -> Network<M> {
        assert_eq!(spec.delays.len(), spec.zones * spec.zones, "one delay per ordered pair of zones");
        assert_eq!(spec.regions.len(), spec.zones, "every zone is in a region");
        assert!(zones.iter().all(|zone| usize::from(*zone) < spec.zones), "every node stands in a zone");
        let nodes = names.len();
        Network {
            spec,
            seed,
            names,
            zones,
            index: vec![0; nodes * nodes],
            links: Vec::new(),
            traffic: Traffic::default(),
            by_node: vec![NodeTraffic::default(); nodes],
            stops: VecDeque::new(),
        }
    }

    pub fn traffic(&self) -> Traffic {
        self.traffic
    }

    pub fn traffic_of(&self, node: NodeId) -> NodeTraffic {
        self.by_node[node.index()]
    }

    /// By node, the time that the busiest of its links to others needs for its messages. Zero where bandwidth has no limit.
    pub fn wire_times(&self) -> Vec<SimDuration> {
        let mut times = vec![SimDuration::ZERO; self.names.len()];
        for link in &self.links {
            for end in [link.from, link.to] {
                times[end.index()] = times[end.index()].max(link.wire_busy);
            }
        }
        times
    }

    /// Sender, receiver and counters of every link that was used.
    pub fn tallies(&self) -> impl Iterator<Item = (NodeId, NodeId, Tally)> + '_ {
        self.links.iter().map(|link| (link.from, link.to, link.tally))
    }

    /// The latest messages that were stopped, oldest first.
    pub fn stops(&self) -> impl Iterator<Item = &Stop> {
        self.stops.iter()
    }

    #[inline(always)]
    pub(super) fn link(&mut self, from: NodeId, to: NodeId) -> usize {
        let at = from.index() * self.names.len() + to.index();
        match self.index[at] {
            0 => self.add_link(at, from, to),
            place => place as usize - 1,
        }
    }

    #[cold]
    fn add_link(&mut self, at: usize, from: NodeId, to: NodeId) -> usize {
        let [zone_from, zone_to] = [from, to].map(|node| usize::from(self.zones[node.index()]));
        self.links.push(Link {
            from,
            to,
            span: match self.spec.regions[zone_from] == self.spec.regions[zone_to] {
                true if zone_from == zone_to => Span::SameZone,
                true => Span::CrossZone,
                false => Span::CrossRegion,
            },
            zone_pair: (zone_from * self.spec.zones + zone_to) as u16,
            delay: Stream::new(self.seed, Purpose::Delay, self.link_entity(from, to)),
            stream_clear: SimTime::ZERO,
            wire_clear: SimTime::ZERO,
            wire_busy: SimDuration::ZERO,
            trouble: None,
            stalled: VecDeque::new(),
            stall_check_armed: false,
            tally: Tally::default(),
        });
        self.index[at] = self.links.len() as u32;
        self.links.len() - 1
    }

    fn link_entity(&self, from: NodeId, to: NodeId) -> u64 {
        mix(self.names[from.index()]) ^ self.names[to.index()].rotate_left(32)
    }

    /// The trip of a message that is sent now, faults and its stream's order aside. It counts its bytes.
    #[inline]
    pub(super) fn trip(&mut self, now: SimTime, link: usize, class: u8, bytes: u32) -> Trip {
        let place = &mut self.links[link];
        let (from, to) = (place.from, place.to);
        self.traffic.messages += 1;
        match place.span {
            Span::SameZone => self.traffic.bytes_same_zone += u64::from(bytes),
            Span::CrossZone => {
                self.traffic.bytes_cross_zone += u64::from(bytes);
                self.by_node[from.index()].cross_zone += u64::from(bytes);
                self.by_node[to.index()].cross_zone += u64::from(bytes);
            }
            Span::CrossRegion => {
                self.traffic.bytes_cross_region += u64::from(bytes);
                self.by_node[from.index()].cross_region_out += u64::from(bytes);
            }
        }
        let mut leaves = now;
        if let Some(bandwidth) = self.spec.bandwidth {
            let on_wire = SimDuration((f64::from(bytes) / bandwidth + 0.5) as u64);
            leaves = leaves.max(place.wire_clear) + on_wire;
            place.wire_busy = place.wire_busy + on_wire;
            place.wire_clear = leaves;
        }
        let distribution = match self.spec.class_delays.get(class as usize) {
            Some(Some(own)) => own,
            _ if from == to => &self.spec.local_delay,
            _ => &self.spec.delays[usize::from(place.zone_pair)],
        };
        let arrives = leaves + distribution.sample(&mut place.delay);
        let arrives = match self.spec.class_zone_extras.get(class as usize) {
            Some(Some(extra)) if place.span != Span::SameZone => arrives + extra.sample(&mut place.delay),
            _ => arrives,
        };
        Trip { leaves, arrives }
    }

    /// When the wire between two nodes is free again.
    pub(super) fn wire_clear(&mut self, from: NodeId, to: NodeId) -> SimTime {
        let link = self.link(from, to);
        self.links[link].wire_clear
    }

    /// Everybody that a node has exchanged messages with, in the order of their numbers.
    pub(super) fn peers_of(&self, node: NodeId) -> impl Iterator<Item = NodeId> + '_ {
        let nodes = self.names.len();
        let is_used = move |from: usize, to: usize| self.index[from * nodes + to] != 0;
        let own = node.index();
        let peers =
            (0..nodes).filter(move |peer| *peer != own && (is_used(own, *peer) || is_used(*peer, own)));
        peers.map(|peer| NodeId(peer as u16))
    }

    /// A machine has died: its connections hold nothing back any more, and its wires are free.
    pub(super) fn clear_links_from(&mut self, node: NodeId, now: SimTime) {
        for link in self.links.iter_mut().filter(|link| link.from == node) {
            self.traffic.lost += link.stalled.len() as u64;
            link.stalled.clear();
            link.wire_clear = link.wire_clear.min(now);
            link.stream_clear = link.stream_clear.min(now);
        }
    }

    /// When a message of the link's stream that would arrive at `arrives` is let
    /// in: not before the one that was sent before it.
    #[inline]
    pub(super) fn in_order(&mut self, link: usize, arrives: SimTime) -> SimTime {
        let place = &mut self.links[link];
        place.stream_clear = place.stream_clear.max(arrives);
        place.stream_clear
    }

    /// What stalls the link's stream, if it is stalled (some fault, or the network as it is).
    pub(super) fn stream_stalled_by(&self, link: usize) -> Option<Option<FaultId>> {
        let mut stalled = self.links[link].stalled.iter();
        stalled.find(|held| held.message.transport() == Transport::Stream).map(|held| held.fault)
    }

    /// Forgets a link's stream; returns the classes of the messages that it held back.
    pub(super) fn close_stream(&mut self, link: usize, now: SimTime) -> Vec<u8>
    where
        M: Message,
    {
        let place = &mut self.links[link];
        place.stream_clear = now;
        let (closed, kept): (VecDeque<_>, VecDeque<_>) = std::mem::take(&mut place.stalled)
            .into_iter()
            .partition(|stalled| stalled.message.transport() == Transport::Stream);
        place.stalled = kept;
        closed.iter().map(|stalled| stalled.message.class()).collect()
    }

    /// What becomes of a message of the transport on a link that loses each one with `probability`.
    pub(super) fn fate(&mut self, link: usize, transport: Transport, probability: f64) -> Fate {
        let timeout = self.spec.stream_timeout;
        let stream = &mut self.trouble(link).loss;
        if transport == Transport::Datagram {
            return if stream.chance(probability) { Fate::Lost } else { Fate::Arrives(SimDuration::ZERO) };
        }
        let mut late = SimDuration::ZERO;
        let mut wait = RETRANSMIT_FIRST;
        while stream.chance(probability) {
            late = late + wait;
            wait = wait + wait;
            if late >= timeout {
                return Fate::Stalls;
            }
        }
        Fate::Arrives(late)
    }

    pub(super) fn duplicates(&mut self, link: usize, probability: f64) -> bool {
        self.trouble(link).duplication.chance(probability)
    }

    pub(super) fn duplicate_delay(&mut self, link: usize) -> SimDuration {
        // A duplicate takes a way of its own: up to a millisecond later.
        let stream = &mut self.trouble(link).duplication;
        SimDuration((stream.unit() * 1e6) as u64)
    }

    pub(super) fn extra_delay(&mut self, link: usize, extra: &Distribution) -> SimDuration {
        extra.sample(&mut self.trouble(link).delay)
    }

    fn trouble(&mut self, link: usize) -> &mut Trouble {
        let entity = self.link_entity(self.links[link].from, self.links[link].to);
        let seed = self.seed;
        self.links[link].trouble.get_or_insert_with(|| {
            Box::new(Trouble {
                loss: Stream::new(seed, Purpose::Loss, entity),
                duplication: Stream::new(seed, Purpose::Duplication, entity),
                delay: Stream::new(seed, Purpose::FaultDelay, entity),
            })
        })
    }

    pub(super) fn remember_stop(&mut self, stop: Stop) {
        self.traffic.stopped += 1;
        if self.stops.len() == STOPS_REMEMBERED {
            self.stops.pop_front();
        }
        self.stops.push_back(stop);
    }
}

/// When a sender whose message was first lost at `since` retransmits next, at or after `now`.
pub(super) fn next_retransmission(since: SimTime, now: SimTime) -> SimTime {
    let mut wait = RETRANSMIT_FIRST;
    let mut at = since + wait;
    while at < now {
        wait = wait + wait;
        at += wait;
    }
    at
}
