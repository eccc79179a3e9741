//! Client-side routing: chooses the endpoint for each request.
//!
//! A caller picks a suitable endpoint at random, and temporarily avoids one that timed out. After a refused
//! connection the request was never received, so it goes to another endpoint at once. A caller that knows
//! each key's owners sends requests straight to them, as the drivers of Cassandra and of sharded databases
//! do. The cluster notifies callers when ownership changes.
//!
//! The driver of a ring, or of a database with query proxies, skips a failed node until it answers a
//! [heartbeat](super::heartbeat).

use super::heartbeat::{DownNodes, Heartbeat};
use super::nearest::{Nearest, Position};
use super::operation::{KeyId, Request, Response, Selected, ServedBy};
use super::region_health::RegionHealth;
use super::steps::Steps;
use super::sums::SumReads;
use crate::statement::Statement;
use faultline_engine::{Context, NodeId, Process, Purpose, SimDuration, SimTime, Stream};
use std::collections::BTreeMap;
use std::rc::Rc;

/// How long an endpoint that did not answer is avoided.
pub const AVOID_FOR: SimDuration = SimDuration::from_ms(1_000);

/// The static routing configuration from one component of a cluster to another, shared by all its callers.
#[derive(Clone, Debug, Default)]
pub struct Way {
    /// The nodes that requests can be sent to.
    pub endpoints: Vec<NodeId>,
    /// The initial topology, which says which endpoints serve which keys until the cluster sends an update.
    pub topology: Rc<Topology>,
    /// The region of each endpoint, if callers stay within their own region.
    pub regions: Option<Vec<u8>>,
    /// Whether a previously avoided endpoint gets a single trial request at a time until it answers, like a
    /// browser trying another address. Otherwise it gets its full share once the avoidance expires.
    pub tries_one_first: bool,
    /// Whether an endpoint that did not answer is marked down until it answers a [`Heartbeat`].
    pub sends_heartbeats: bool,
    /// Whether callers timestamp each write with their own clock, as Cassandra's drivers do.
    pub stamps_writes: bool,
    /// Geographic routing, for endpoints that differ in purpose or distance; `None` if it is not used.
    pub nearest: Option<Nearest>,
    /// Rules that rewrite point reads into queries of aggregated sums.
    pub sums: Vec<SumReads>,
}

/// A caller's view of which endpoints serve which keys. The cluster pushes updates, as Cassandra's nodes do
/// to drivers.
#[derive(Clone, Debug, Default)]
pub struct Topology {
    /// The topology's version; a higher number replaces a lower one.
    pub number: u64,
    /// Indices of the endpoints that accept any request, ascending. Empty if only a key's owners can answer.
    pub asked: Vec<u16>,
    /// The owners of each key, if callers send requests directly to them.
    pub owners: Option<Owners>,
    /// The endpoints that serve reads of each key, if they differ from the key's owners.
    pub readers: Option<Owners>,
    /// A leader election result. If set, the update changes only that shard's leader, and the other fields
    /// are ignored.
    pub elected: Option<Elected>,
    /// A change in the caller's pool of connections. If set, the other fields are ignored.
    pub connection: Option<Connection>,
}

/// Says that a connection which hung at a former primary is usable again, or has been closed. A pool does not check the
/// role of the server behind an open connection, and uses the most recently returned one first.
#[derive(Clone, Copy, Debug)]
pub struct Connection {
    pub server: NodeId,
    /// The first and the last server of its shard.
    pub servers: (NodeId, NodeId),
    pub is_open: bool,
}

/// Announces that the servers of one shard have elected a leader.
#[derive(Clone, Copy, Debug)]
pub struct Elected {
    pub term: u32,
    pub leader: NodeId,
    /// The first and the last server of the shard.
    pub servers: (NodeId, NodeId),
}

impl Topology {
    /// Creates a topology in which each of `endpoints` endpoints accepts any request.
    pub fn any_of(endpoints: usize) -> Topology {
        Topology { asked: (0..endpoints as u16).collect(), ..Topology::default() }
    }
}

/// Maps each key to the endpoints that own it; every key has the same number of owners.
#[derive(Clone, Debug)]
pub struct Owners {
    endpoints: Rc<Vec<u16>>,
    per_key: usize,
}

impl Owners {
    /// Creates the ownership map from a flat list with `per_key` endpoint indices for each key in turn.
    pub fn new(endpoints: Vec<u16>, per_key: usize) -> Owners {
        Owners { endpoints: Rc::new(endpoints), per_key }
    }

    /// Creates an ownership map in which the given endpoints own every key.
    pub fn of_all(endpoints: Vec<u16>) -> Owners {
        Owners { per_key: endpoints.len(), endpoints: Rc::new(endpoints) }
    }

    /// Returns the indices of the endpoints that own a key; empty for an unknown key.
    pub fn of(&self, key: KeyId) -> &[u16] {
        if self.endpoints.len() == self.per_key {
            return &self.endpoints;
        }
        let first = key as usize * self.per_key;
        self.endpoints.get(first..first + self.per_key).unwrap_or_default()
    }
}

/// An endpoint whose address another node has taken over at some time.
#[derive(Clone, Copy)]
struct MovedAddress {
    endpoint: u16,
    holder: NodeId,
    /// The holder before this one, which may still answer requests.
    previous: NodeId,
}

/// One caller's routing state: its current topology and the health of each endpoint.
#[derive(Clone)]
pub struct Route {
    way: Rc<Way>,
    topology: Rc<Topology>,
    /// The caller's own region.
    region: u8,
    position: Position,
    avoid_until: Vec<SimTime>,
    down: DownNodes,
    health: RegionHealth,
    stream: Stream,
    /// The timestamp of the caller's last write, in microseconds.
    stamp_us: u64,
    /// The highest election term seen for each shard, keyed by the shard's first server.
    terms: BTreeMap<NodeId, u32>,
    moved: Vec<MovedAddress>,
    /// Open connections to former primaries, by endpoint.
    pooled: Vec<(u16, Connection)>,
}

impl Route {
    /// Creates a caller's routing state, with a random stream seeded by its name. For nearest routing,
    /// `region` is the caller's zone.
    pub fn new(way: Rc<Way>, seed: u64, (name, region): (&str, u8)) -> Route {
        Route {
            topology: Rc::clone(&way.topology),
            region,
            position: Position::new(region),
            avoid_until: vec![SimTime::ZERO; way.endpoints.len()],
            down: DownNodes::default(),
            health: RegionHealth::default(),
            stream: Stream::named(seed, Purpose::Endpoint, name),
            stamp_us: 0,
            terms: BTreeMap::new(),
            moved: Vec::new(),
            pooled: Vec::new(),
            way,
        }
    }

    /// Returns the node that serves an endpoint index, as far as this caller knows.
    pub fn node(&self, endpoint: u16) -> NodeId {
        let moved = self.moved.iter().find(|moved| moved.endpoint == endpoint);
        moved.map_or_else(|| self.owner(endpoint), |moved| moved.holder)
    }

    /// Returns the node that an endpoint's address belongs to, even while another node serves it.
    fn owner(&self, endpoint: u16) -> NodeId {
        self.way.endpoints[usize::from(endpoint)]
    }

    /// Returns whether an open request to an endpoint can be at `node`, which serves the address now or did before it
    /// last moved.
    pub fn can_be_at(&self, endpoint: u16, node: NodeId) -> bool {
        self.node(endpoint) == node
            || self.moved.iter().any(|moved| moved.endpoint == endpoint && moved.previous == node)
    }

    pub fn endpoints(&self) -> &[NodeId] {
        &self.way.endpoints
    }

    /// Sends a request to an endpoint. Client-side write timestamps strictly increase, even if the clock goes
    /// back.
    pub fn send<P: Process<Message: From<Request> + From<Heartbeat>>>(
        &mut self,
        endpoint: u16,
        mut request: Request,
        ctx: &mut Context<P>,
    ) {
        if self.way.stamps_writes && request.is_write() {
            request.after = self.stamp(ctx.local_time());
        }
        let node = self.node(endpoint);
        if let Some(sums) = self.way.sums.iter().find(|sums| sums.applies_to(&request, node)) {
            request = sums.query(&request, ctx.monotonic());
        }
        ctx.send(node, request);
        self.down.send_heartbeats(ctx);
        self.send_health_checks(ctx);
    }

    pub fn send_statement<P: Process<Message: From<Statement> + From<Heartbeat>>>(
        &mut self,
        endpoint: u16,
        statement: Statement,
        ctx: &mut Context<P>,
    ) {
        ctx.send(self.node(endpoint), statement);
        self.down.send_heartbeats(ctx);
    }

    pub(crate) fn send_health_checks<P: Process<Message: From<Request>>>(&mut self, ctx: &mut Context<P>) {
        self.health.send_checks(ctx);
    }

    /// Records an error response from an endpoint, and starts health checks if the caller could fail over to
    /// another region.
    pub(crate) fn suspect(&mut self, endpoint: u16, request: &Request, now: SimTime) {
        if self
            .way
            .nearest
            .as_ref()
            .is_some_and(|nearest| nearest.checks(self.position.zone, endpoint, request.key))
        {
            self.health.suspect(self.node(endpoint), (request.id, request.key), now);
        }
    }

    /// Records the result of a health check; ignores any other response.
    pub(crate) fn on_health_check(&mut self, response: &Response) {
        self.health.on_response(response);
    }

    /// Adds up the rows of a query of aggregated counts into the response to the original read. Returns
    /// `None` for any other request.
    pub fn total(&self, endpoint: u16, read: &Request, selected: &Selected) -> Option<Response> {
        let sums = self.way.sums.iter().find(|sums| sums.applies_to(read, self.node(endpoint)))?;
        Some(sums.total(selected))
    }

    /// Sends a request of several steps.
    pub fn send_steps<P: Process<Message: From<Steps> + From<Heartbeat>>>(
        &mut self,
        endpoint: u16,
        steps: Steps,
        ctx: &mut Context<P>,
    ) {
        ctx.send(self.node(endpoint), steps);
        self.down.send_heartbeats(ctx);
    }

    /// Returns whether this route uses nearest routing, where reads and writes can have different endpoints.
    pub fn is_to_nearest(&self) -> bool {
        self.way.nearest.is_some()
    }

    /// Sends a logged batch, with one timestamp for all of its writes.
    pub fn send_batch<P: Process<Message: From<Steps>>>(
        &mut self,
        endpoint: u16,
        batch: &Steps,
        ctx: &mut Context<P>,
    ) {
        let commit = Request { after: self.stamp(ctx.local_time()), ..batch.0[0] };
        ctx.send(self.node(endpoint), Steps::batch(commit, batch.writes().copied()));
    }

    fn stamp(&mut self, local_time: u64) -> u64 {
        self.stamp_us = (local_time / 1_000).max(self.stamp_us + 1);
        self.stamp_us
    }

    /// Marks a node as up after its heartbeat reply.
    pub fn mark_up(&mut self, node: NodeId) {
        self.down.mark_up(node);
    }

    /// Applies a topology update or an election result, unless it is outdated, or a change in the pool.
    pub fn learn(&mut self, topology: Rc<Topology>) {
        if let Some(Elected { term, leader, servers }) = topology.elected {
            if self.terms.get(&servers.0).is_none_or(|known| *known < term) {
                self.terms.insert(servers.0, term);
                self.arrange(leader, servers);
            }
        } else if let Some(connection) = topology.connection {
            self.pooled.retain(|(_, known)| known.servers != connection.servers);
            let endpoint = self.way.endpoints.iter().position(|node| *node == connection.server);
            self.pooled.extend(endpoint.filter(|_| connection.is_open).map(|at| (at as u16, connection)));
        } else if topology.number > self.topology.number {
            self.topology = topology;
        }
    }

    /// Redirects a shard's requests to the server `to`. The shard's servers have the node ids `first..=last`.
    /// On a route without shards, a range of one node means that `to` serves that node's address.
    pub fn arrange(&mut self, to: NodeId, (first, last): (NodeId, NodeId)) {
        if first == last && self.topology.owners.is_none() {
            return self.move_address(first, to);
        }
        let endpoints = &self.way.endpoints;
        let (Some(new), Some(owners)) =
            (endpoints.iter().position(|node| *node == to), &self.topology.owners)
        else {
            return;
        };
        let is_of_shard = |place: &u16| (first..=last).contains(&endpoints[usize::from(*place)]);
        let moved = |place: &u16| if is_of_shard(place) { new as u16 } else { *place };
        let owners = Owners {
            endpoints: Rc::new(owners.endpoints.iter().map(moved).collect()),
            per_key: owners.per_key,
        };
        self.topology = Rc::new(Topology { owners: Some(owners), ..Topology::clone(&self.topology) });
    }

    fn move_address(&mut self, owner: NodeId, holder: NodeId) {
        let Some(endpoint) = self.way.endpoints.iter().position(|node| *node == owner) else { return };
        let endpoint = endpoint as u16;
        let previous = self.node(endpoint);
        if previous != holder {
            self.moved.retain(|moved| moved.endpoint != endpoint);
            self.moved.push(MovedAddress { endpoint, holder, previous });
        }
    }

    /// Records a response from an endpoint, which ends its trial period and restores its full share of
    /// requests.
    pub fn answered(&mut self, endpoint: u16) {
        if self.way.tries_one_first {
            self.avoid_until[usize::from(endpoint)] = SimTime::ZERO;
        }
    }

    /// Avoids an endpoint after a timeout, a reset or a refused connection.
    pub fn avoid(&mut self, endpoint: u16, now: SimTime) {
        self.pooled.retain(|(own, _)| *own != endpoint);
        if self.way.sends_heartbeats {
            self.down.mark_down(self.owner(endpoint), now);
        } else {
            self.avoid_until[usize::from(endpoint)] = now + AVOID_FOR;
        }
    }

    /// Avoids an endpoint that refused a connection, and picks another for the request. Returns `None` if
    /// only avoided endpoints remain.
    pub fn instead_of(&mut self, refused: u16, request: &Request, now: SimTime) -> Option<u16> {
        self.other_than(refused, (request.routing_key(), request.needs_primary()), now)
    }

    /// Avoids an endpoint that refused a connection, and picks another for a read or write of `key`. Returns
    /// `None` if only avoided endpoints remain.
    pub fn other_than(&mut self, refused: u16, (key, is_write): (KeyId, bool), now: SimTime) -> Option<u16> {
        self.avoid(refused, now);
        Some(self.draw(key, is_write, now)).filter(|other| !self.is_avoided(*other, now))
    }

    pub fn is_avoided(&self, endpoint: u16, now: SimTime) -> bool {
        self.avoid_until[usize::from(endpoint)] > now || self.down.contains(self.owner(endpoint))
    }

    /// Returns whether the caller's region restriction allows it to use an endpoint.
    fn may_ask(&self, endpoint: usize) -> bool {
        self.way.regions.as_ref().is_none_or(|regions| regions[endpoint] == self.region)
    }

    /// Picks the endpoint for the next request.
    pub fn pick(&mut self, key: KeyId, is_write: bool, now: SimTime) -> u16 {
        let endpoint = self.draw(key, is_write, now);
        let is_of_shard = |(_, Connection { servers, .. }): &&(u16, Connection)| {
            (is_write || self.topology.readers.is_none())
                && (servers.0..=servers.1).contains(&self.owner(endpoint))
        };
        if let Some((pooled, _)) = self.pooled.iter().find(is_of_shard) {
            return *pooled;
        }
        let avoided_until = self.avoid_until[usize::from(endpoint)];
        if self.way.tries_one_first && avoided_until > SimTime::ZERO && avoided_until <= now {
            self.avoid(endpoint, now);
        }
        endpoint
    }

    /// Picks a random endpoint, preferring the key's owners and skipping avoided endpoints.
    fn draw(&mut self, key: KeyId, is_write: bool, now: SimTime) -> u16 {
        if let Some(nearest) = &self.way.nearest {
            let is_down = |endpoint: u16| {
                let owner = self.way.endpoints[usize::from(endpoint)];
                let moved = self.moved.iter().find(|moved| moved.endpoint == endpoint);
                self.down.contains(owner) || self.health.is_failing(moved.map_or(owner, |moved| moved.holder))
            };
            return nearest.pick(&mut self.position, (key, is_write), is_down, (&mut self.stream, now));
        }
        let topology = Rc::clone(&self.topology);
        let readers = topology.readers.as_ref().filter(|_| !is_write);
        let own = readers.or(topology.owners.as_ref()).map(|owners| owners.of(key)).unwrap_or_default();
        if !own.is_empty() {
            let first = self.stream.below(own.len() as u32) as usize;
            let mut turned = (0..own.len()).map(|step| own[(first + step) % own.len()]);
            if let Some(endpoint) =
                turned.find(|at| !self.is_avoided(*at, now) && self.may_ask(usize::from(*at)))
            {
                return endpoint;
            }
            if topology.asked.is_empty() {
                return own[first];
            }
        }
        let (asked, count) = (&topology.asked, topology.asked.len());
        let first = self.stream.below(count as u32) as usize;
        let turned = (0..count).map(|step| asked[(first + step) % count]);
        let turned = turned.filter(|at| self.may_ask(usize::from(*at)));
        let usable = turned.clone().find(|at| !self.is_avoided(*at, now));
        usable.or(turned.clone().next()).unwrap_or(asked[first])
    }

    /// Returns whether a response can be that of a forwarded counter update. A ring forwards the update to
    /// one of the counter's replicas, which answers the caller directly.
    pub fn is_passed_on(&self, request: &Request, from: NodeId, response: &Response) -> bool {
        request.is_counter_update()
            && response.outcome.is_ok()
            && response.served_by == ServedBy::Nodes
            && self.endpoints().contains(&from)
    }

    /// Picks a random endpoint in `first..first + count`, skipping avoided endpoints.
    pub fn pick_of(&mut self, first: u16, count: u16, now: SimTime) -> u16 {
        let drawn = self.stream.below(u32::from(count)) as u16;
        let mut turned = (0..count).map(|step| first + (drawn + step) % count);
        turned.find(|at| !self.is_avoided(*at, now)).unwrap_or(first + drawn)
    }
}
