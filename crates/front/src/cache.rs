//! A cache: it keeps rows in memory, and services look there before they ask a store.
//!
//! Models: one node of Memcached (1.6) or Redis (7, with the policy allkeys-lru). It keeps a limited number of rows. When
//! it is full, the rows that were unused for the longest time are removed (LRU). Each row has a time to live. Services
//! choose the node by consistent hashing of the key. Nothing is on disk: after a crash the cache is empty, and the store
//! gets all reads at once.
//!
//! A cache can also take writes and store them later (write-behind), as Hazelcast's MapStore and Apache Ignite do. Then a
//! service gives a write only to the cache. The cache answers at once, and writes the row to its store some seconds later.
//! Several writes to one row become one write to the store. Rows that the store does not have yet cannot be removed from
//! memory. If the cache crashes, these rows are lost, although the writers were told that their writes were done. If too
//! many rows wait, new writes wait too, until the store has taken some rows.
//!
//! Simplified: the size counts rows, not bytes. Rows that wait for the store have their own space. They go to the store as
//! single writes, not as one transaction. Queries over several rows ask the store, which may not have the latest writes
//! yet.
//!
//! A read-through cache, such as Amazon DAX, stands between a service and its store. It fetches the rows that it lacks, passes
//! writes on, and keeps what the store answers. While one of its nodes is down, requests for that node's keys fail.
//!
//! A cache can also hold the counters of a rate limit, and the identities of the events that workers have done.
//!
//! Left out: replicas and persistence, which a cache has only where it is the store itself, and Redis' other data types.

use super::application::Application;
use super::gate::Counters;
use super::message::{FrontHost, FrontMessage, FrontTimer};
use super::read_through::ReadThrough;
use super::seen_events::SeenEvents;
use super::settings::{CacheSettings, Callee};
use super::write_behind::WriteBehind;
use faultline_call::row_cache::RowCache;
use faultline_engine::{Context, NodeId, SimDuration, SimTime, Stream};
use faultline_workload::holding::{Custody, Held, Holder, Inspection, Medium, StorageState, Visit};
use faultline_workload::operation::{Cell, KeyId, OperationId, Request, Response, Selected};
use faultline_workload::route::Topology;
use faultline_workload::statement::Answered;
use faultline_workload::steps::Steps;
use std::rc::Rc;

/// One node of a cache.
#[derive(Clone)]
pub struct CacheNode {
    settings: Rc<CacheSettings>,
    rows: RowCache,
    /// The buffer of writes for the store, if this is a write-behind cache.
    behind: Option<WriteBehind>,
    through: Option<Box<ReadThrough>>,
    counters: Counters,
    pub(crate) seen: SeenEvents,
}

impl CacheNode {
    /// Creates a cache node. Its random streams are derived from `seed` and `name`.
    pub fn new(settings: Rc<CacheSettings>, seed: u64, name: &str, region: u8) -> CacheNode {
        let behind = settings.behind.as_ref();
        CacheNode {
            rows: RowCache::new(settings.room),
            behind: behind
                .map(|behind| WriteBehind::new(Rc::clone(behind), settings.keys, seed, (name, region))),
            // Only event log producers need the node ID, and a cache has no producer.
            through: settings.through.clone().map(|client| {
                Box::new(ReadThrough::new(Application::new(client, seed, (NodeId(0), name), region)))
            }),
            counters: Counters::default(),
            seen: SeenEvents::default(),
            settings,
        }
    }

    pub fn rows(&self) -> &RowCache {
        &self.rows
    }

    /// Returns the buffer of writes for the store, if this is a write-behind cache.
    pub fn behind(&self) -> Option<&WriteBehind> {
        self.behind.as_ref()
    }

    /// Returns the client that calls the store, if this is a read-through cache.
    pub(crate) fn store_client(&self) -> Option<&Application> {
        self.through.as_ref().map(|through| &through.client)
    }

    fn with_store_client(&mut self, act: impl FnOnce(&mut Application)) {
        if let Some(through) = &mut self.through {
            through.with_client(act);
        }
    }

    /// Returns the cache's CPU time for one message.
    pub fn service_time(&self, stream: &mut Stream) -> SimDuration {
        self.settings.service.sample(stream)
    }

    pub fn on_start<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        if let Some(behind) = &mut self.behind {
            behind.on_start(ctx);
        }
        self.with_store_client(|client| client.on_start(ctx));
    }

    pub fn on_message<P: FrontHost>(&mut self, from: NodeId, message: FrontMessage, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        match message {
            FrontMessage::Get { id, key } => {
                let cell = self.look_up(key, now);
                ctx.send(from, FrontMessage::Found { id, cell });
            }
            FrontMessage::Put { id, key, cell } => {
                // In a write-behind cache, a cached row is newer than the result of a slow read.
                if self.behind.is_none() || !self.rows.has(key, now) {
                    self.rows.put(key, cell, now);
                }
                ctx.send(from, FrontMessage::Done { id });
            }
            FrontMessage::Remove { id, key } => {
                self.rows.invalidate(key);
                ctx.send(from, FrontMessage::Done { id });
            }
            FrontMessage::Count { ticket, client, limit } => {
                self.counters.answer(from, (ticket, client, limit), ctx)
            }
            FrontMessage::HasSeen { id, event } => {
                let is_seen = self.seen.contains(event, self.settings.room, now);
                ctx.send(from, FrontMessage::Seen { id, is_seen });
            }
            FrontMessage::Remember { id, event } => {
                self.seen.insert(event, self.settings.room, now);
                ctx.send(from, FrontMessage::Done { id });
            }
            _ => {}
        }
    }

    fn look_up(&mut self, key: KeyId, now: SimTime) -> Option<Cell> {
        let held = self.behind.as_ref().and_then(|behind| behind.get(key));
        if held.is_some() {
            self.rows.hits += 1;
            return held;
        }
        self.rows.get(key, now)
    }

    /// Handles a write to a write-behind cache, or any request to a read-through cache.
    pub fn on_request<P: FrontHost>(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        if let Some(behind) = &mut self.behind {
            behind.on_request(from, request, ctx);
        } else if let Some(through) = &mut self.through {
            through.on_request(from, request, &mut self.rows, ctx);
        }
    }

    /// Runs a request of statements, if this is a read-through cache. It keeps none of their rows.
    pub fn on_statements<P: FrontHost>(&mut self, from: NodeId, steps: Steps, ctx: &mut Context<P>) {
        self.with_store_client(|client| client.on_request(from, (steps.0[0], Some(steps)), ctx));
    }

    pub fn on_answered<P: FrontHost>(&mut self, from: NodeId, answered: Answered, ctx: &mut Context<P>) {
        self.with_store_client(|client| client.on_answered(from, answered, ctx));
    }

    /// Handles the store's response, and caches the resulting row if it is current.
    pub fn on_response<P: FrontHost>(&mut self, from: NodeId, response: Response, ctx: &mut Context<P>) {
        let written = self.behind.as_mut().and_then(|behind| behind.on_response(from, response, ctx));
        if let Some((key, cell)) = written.or_else(|| self.through.as_mut()?.on_response(from, response, ctx))
        {
            self.rows.put(key, cell, ctx.monotonic());
        }
    }

    /// Handles the store's result rows for a range query.
    pub fn on_selected<P: FrontHost>(&mut self, from: NodeId, selected: Selected, ctx: &mut Context<P>) {
        match self.through.as_ref().and_then(|through| through.client.total(&selected)) {
            Some(total) => self.on_response(from, total, ctx),
            None => self.with_store_client(|client| client.on_selected(from, selected, ctx)),
        }
    }

    /// Handles a connection refused by the cache's store.
    pub fn on_refused<P: FrontHost>(&mut self, from: NodeId, id: OperationId, ctx: &mut Context<P>) {
        self.behind.iter_mut().for_each(|behind| behind.on_refused(from, id, ctx));
        self.with_store_client(|client| client.on_refused(from, id, ctx));
    }

    /// Fails the calls to a store process that has died.
    pub fn on_reset<P: FrontHost>(&mut self, from: NodeId, ctx: &mut Context<P>) {
        self.behind.iter_mut().for_each(|behind| behind.on_reset(from, ctx));
        self.with_store_client(|client| client.on_reset(from, ctx));
    }

    /// Routes store calls to the new `primary` of a group of servers after a failover.
    pub fn on_arranged(&mut self, primary: NodeId, servers: (NodeId, NodeId)) {
        if let Some(behind) = &mut self.behind {
            behind.on_arranged(primary, servers);
        }
        self.with_store_client(|client| client.on_arranged(primary, servers));
    }

    /// Marks a store node as up after it has answered a heartbeat.
    pub fn on_heartbeat(&mut self, from: NodeId) {
        if let Some(behind) = &mut self.behind {
            behind.on_heartbeat(from);
        }
        self.with_store_client(|client| client.on_heartbeat(from));
    }

    /// Returns the backing store of a write-behind or read-through cache.
    pub fn callee(&self) -> Option<&Callee> {
        self.behind.as_ref().map(|behind| behind.callee()).or_else(|| self.store_client()?.callees().first())
    }

    pub fn on_topology(&mut self, topology: Rc<Topology>) {
        if let Some(sender) = self.callee().and_then(|store| store.told_by.first().copied()) {
            self.with_store_client(|client| client.on_topology(sender, &topology));
        }
        if let Some(behind) = &mut self.behind {
            behind.on_topology(topology);
        }
    }

    pub fn on_timer<P: FrontHost>(&mut self, timer: FrontTimer, ctx: &mut Context<P>) {
        if let Some(behind) = &mut self.behind {
            behind.on_timer(timer, ctx);
        }
        self.with_store_client(|client| client.on_timer(timer, ctx));
    }
}

impl Holder for CacheNode {
    type Disk = ();

    fn row(&self, _medium: Medium<()>, key: KeyId, visit: Visit) {
        if let Some(cell) = self.rows().peek(key, SimTime::ZERO) {
            visit(Held::new(key, cell.content, Custody::Cached));
        }
    }

    fn pending(&self, medium: Medium<()>, visit: Visit) {
        self.behind().into_iter().for_each(|behind| behind.pending(medium, visit));
        self.store_client().into_iter().for_each(|client| client.pending(medium, visit));
    }

    fn show(&self, at: &mut Inspection) -> bool {
        match (self.behind().and_then(|behind| behind.get(at.key)), self.rows().peek(at.key, at.now)) {
            (Some(cell), _) => at.content(&cell.content, StorageState::Unwritten),
            (None, Some(cell)) => at.cached(&cell.content),
            (None, None) => {}
        }
        true
    }
}
