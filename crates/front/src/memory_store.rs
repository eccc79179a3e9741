//! A cache that is the store itself: it has the only copy of its rows, in memory.
//!
//! Models: Redis (7) as the store of sessions, counters or positions. A node reads, writes, adds and checks one row at a time. Rows
//! can expire some time after their last write. Without persistence, a restart loses every row. With an append-only file, it loses
//! what was written since the file was last saved to disk.
//!
//! Each node can have a replica. The primary answers first, and sends the write to the replica afterwards. A failover works as with
//! Redis Sentinel: the primary is asked once a second, and counts as down when it has not answered for a while. Agreeing on that and
//! promoting the replica take further time. Writes that had not reached the replica are lost. A primary that was only cut off goes
//! on taking writes until it hears of the newer one, and these are lost too.
//!
//! A primary that is back before it counts as down goes on as primary, with whatever it has. The replica copies that. So without
//! an append-only file, a quick restart empties both nodes.
//!
//! Simplified: the replica does the work of the sentinels, as if most of them stood on its side of any cut. So a replica that is cut
//! off takes over too. Memory has no limit.
//!
//! Left out: snapshots at intervals, reads from replicas, transactions, other data types.

use crate::feed::FeedMessage;
use crate::gate::Counters;
use crate::journal::{Journal, JournalRecord};
use crate::message::{FrontEvent, FrontHost, FrontMessage, FrontTimer, FrontToken};
use crate::server::{Incoming, Server};
use crate::settings::CacheNodes;
use faultline_engine::custody::Report;
use faultline_engine::{Context, Distribution, NodeId, SimDuration, SimTime, Stream};
use faultline_event_log::settings::Sync;
use faultline_workload::holding::{Custody, Held, Holder, Inspection, Medium, StorageState, Visit};
use faultline_workload::operation::{
    Cause, Cell, KeyId, Number, OperationKind, Request, Response, ServedBy, Versioned,
};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

const TICK: SimDuration = SimDuration::from_ms(250);
/// The interval of Sentinel's `PING`.
const PING: SimDuration = SimDuration::from_ms(1_000);
/// Maximum number of writes that may wait for an fsync.
const UNSYNCED_MAX: usize = 4_096;

pub struct MemorySettings {
    /// The fsync policy of the append-only file, or `None` if the store has no persistence.
    pub persistence: Option<Sync>,
    pub expiry: Option<SimDuration>,
    /// How long a primary may be silent before it counts as down.
    pub failover: SimDuration,
    /// The delay between declaring a primary down and directing callers to its replica.
    pub promotion: SimDuration,
    /// The mapping from keys to the initial primaries.
    pub shards: CacheNodes,
    pub callers: Vec<NodeId>,
    pub service: Distribution,
}

/// A replica's view of its primary's health.
#[derive(Clone, Copy)]
enum Watch {
    Alive,
    /// The primary has been silent since this time: its first unanswered ping, or a connection reset.
    Silent(SimTime),
}

#[derive(Clone)]
pub struct MemoryStore {
    settings: Rc<MemorySettings>,
    /// The initial primary and its replica, one of which is this node. `None` without replication.
    pair: Option<(NodeId, NodeId)>,
    is_primary: bool,
    /// The current primary's epoch: the time of its takeover in nanoseconds, or zero for the initial primary.
    epoch: u64,
    /// The replication offset, counted in rows. `None` if the replica needs a full resync.
    sent: Option<u64>,
    watch: Watch,
    pinged_at: SimTime,
    ticked_at: SimTime,
    /// The earliest time at which this node announces its takeover to callers.
    announce_at: SimTime,
    synced_at: SimTime,
    /// The stored rows. A row's version is the time of its write.
    rows: BTreeMap<KeyId, Cell>,
    last_version: u64,
    unsynced: VecDeque<(NodeId, Response)>,
    pub counters: Counters,
}

impl MemoryStore {
    pub fn new(settings: Rc<MemorySettings>, pair: Option<(NodeId, NodeId)>) -> MemoryStore {
        MemoryStore {
            settings,
            pair,
            is_primary: false,
            epoch: 0,
            sent: None,
            watch: Watch::Alive,
            pinged_at: SimTime::ZERO,
            ticked_at: SimTime::ZERO,
            announce_at: SimTime::ZERO,
            synced_at: SimTime::ZERO,
            rows: BTreeMap::new(),
            last_version: 1,
            unsynced: VecDeque::new(),
            counters: Counters::default(),
        }
    }

    /// Returns the time of this node's takeover, or `None` if it is not a primary. Of two primaries, the
    /// later one wins.
    pub fn primary_since(&self) -> Option<u64> {
        self.is_primary.then_some(self.epoch)
    }

    /// Returns whether this node is a replica. False before its first start, when it has no role yet.
    pub(crate) fn is_replica(&self) -> bool {
        !self.is_primary && (self.sent.is_some() || self.ticked_at > SimTime::ZERO)
    }

    /// Returns whether node `own` belongs to the shard that holds `key`.
    pub fn is_for(&self, own: NodeId, key: KeyId) -> bool {
        self.settings.shards.of(key) == self.pair.map_or(own, |(first, _)| first)
    }

    pub fn row_count(&self) -> usize {
        self.rows.len()
    }

    /// Returns a row, or an empty cell if it is missing or has expired.
    pub fn row(&self, key: KeyId, now: SimTime) -> Cell {
        let has_expired =
            |cell: &Cell| self.settings.expiry.is_some_and(|expiry| cell.content.version + expiry.0 <= now.0);
        self.rows.get(&key).copied().filter(|cell| !has_expired(cell)).unwrap_or_default()
    }

    /// Loads an initial row, if this node's shard holds its key.
    pub fn load<P: FrontHost>(&mut self, key: KeyId, number: Number, ctx: &mut Context<P>) {
        let cell = Cell { content: Versioned::initial(number), ..Cell::default() };
        if !self.is_for(ctx.id(), key) {
            return;
        }
        self.rows.insert(key, cell);
        if self.settings.persistence.is_some() {
            ctx.disk_preload(JournalRecord::Row(key, cell));
        }
    }

    /// Returns the node's shard ID, which is the node ID of the shard's initial primary.
    fn shard_of(&self, own: NodeId) -> u16 {
        self.pair.map_or(own, |(first, _)| first).0
    }

    /// Reports to the lost-write checker that this node is primary. The report repeats, so that a primary
    /// that was replaced unawares counts again if its successor dies.
    fn report_leading<P: FrontHost>(&self, ctx: &mut Context<P>) {
        if self.is_primary {
            ctx.report(Report::Leads {
                shard: self.shard_of(ctx.id()),
                epoch: self.epoch,
                is_restore: false,
            });
        }
    }

    fn peer(&self, own: NodeId) -> Option<NodeId> {
        self.pair.map(|(first, second)| if first == own { second } else { first })
    }

    fn keep<P: FrontHost>(&mut self, key: KeyId, cell: Cell, ctx: &mut Context<P>) {
        self.rows.insert(key, cell);
        if self.settings.persistence.is_some() {
            ctx.disk_append(JournalRecord::Row(key, cell));
        }
    }
}

impl MemoryStore {
    /// Takes the next step towards a failover, if one is due. The primary's heartbeats stand in for its
    /// replies to pings.
    fn watch_primary<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let (now, settings) = (ctx.monotonic(), Rc::clone(&self.settings));
        if now.since(self.pinged_at) >= PING {
            self.pinged_at = now;
            self.suspect_primary(now);
        }
        if let Watch::Silent(since) = self.watch
            && now.since(since) >= settings.failover
        {
            self.announce_at = since + settings.failover + settings.promotion;
            // Two nodes that take over at the same instant must not have the same epoch.
            let is_first = self.shard_of(ctx.id()) == ctx.id().0;
            (self.watch, self.epoch, self.sent) = (Watch::Alive, now.0 + u64::from(is_first), Some(0));
            self.take_role(true, ctx);
            ctx.output(FrontEvent::Promoted { node: ctx.id() });
        }
    }

    fn suspect_primary(&mut self, now: SimTime) {
        if matches!(self.watch, Watch::Alive) && !self.is_primary {
            self.watch = Watch::Silent(now);
        }
    }

    /// Changes the node's role and persists it, as Sentinel rewrites a server's configuration file.
    fn take_role<P: FrontHost>(&mut self, is_primary: bool, ctx: &mut Context<P>) {
        self.is_primary = is_primary;
        ctx.disk_append(JournalRecord::Role { is_primary, epoch: self.epoch });
        ctx.disk_sync_background();
    }
}

impl<P: FrontHost> Server<P> for MemoryStore {
    fn start(&mut self, journal: &Journal, ctx: &mut Context<P>) {
        self.rows.clone_from(&journal.rows);
        let is_first = self.pair.is_none_or(|(first, _)| first == ctx.id());
        (self.is_primary, self.epoch) = journal.role.unwrap_or((is_first, 0));
        // A restarted primary begins its offsets at the present time. That stands for a new replication ID, and forces a full resync.
        self.sent = if ctx.is_first_start() { Some(0) } else { self.is_primary.then_some(ctx.monotonic().0) };
        (self.pinged_at, self.ticked_at) = (ctx.monotonic(), ctx.monotonic());
        if let Some(replica) = self.peer(ctx.id()).filter(|_| self.is_primary && !ctx.is_first_start()) {
            ctx.send(replica, FeedMessage::Beat { epoch: self.epoch, sent: self.sent.unwrap_or(0) });
        }
        self.report_leading(ctx);
        ctx.set_timer(TICK, FrontTimer::Tick);
    }

    fn core_time(&self, _: Incoming, stream: &mut Stream) -> SimDuration {
        self.settings.service.sample(stream)
    }

    fn request(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        let (Request { id, key, .. }, now) = (request, ctx.monotonic());
        let before = self.row(key, now);
        let has_changed = request.kind == OperationKind::Replace
            && request.after != before.content.value
            && (request.after != 0 || before.content.number.is_some());
        let refusal = if !self.is_primary {
            Some(Cause::NotPrimary)
        } else if request.kind == OperationKind::Select {
            return ctx.send(from, request.selected(ServedBy::Cache, |key| self.row(key, now)));
        } else if !request.is_write() {
            return ctx.send(from, answer(&request, before.content, before.bytes));
        } else if self.unsynced.len() >= UNSYNCED_MAX || ctx.disk_falls_behind() {
            Some(Cause::Overloaded)
        } else if has_changed {
            Some(Cause::ConditionFailed)
        } else {
            request.rejection(before.content.number)
        };
        if let Some(cause) = refusal {
            return ctx.send(from, Response::failed(id, cause));
        }
        self.last_version = now.0.max(self.last_version + 1);
        let value = request.value_after(before.content.value);
        let content = Versioned { value, ..request.written(before.content.number, self.last_version) };
        let cell = Cell { content, bytes: request.bytes, count: 0 };
        self.keep(key, cell, ctx);
        self.report_leading(ctx);
        let (shard, version) = (self.shard_of(ctx.id()), content.version);
        ctx.report(Report::Stored { shard, write: request.as_write(), version });
        request.report_addition(true, ctx);
        ctx.output(FrontEvent::Logged { key, content });
        if self.settings.persistence == Some(Sync::EveryBatch) {
            self.unsynced.push_back((from, answer(&request, content, 0)));
            ctx.disk_sync(FrontToken::Journalled);
        } else {
            ctx.send(from, answer(&request, content, 0));
        }
        if let Some(replica) = self.peer(ctx.id()) {
            self.sent = self.sent.map(|sent| sent + 1);
            ctx.send(replica, FeedMessage::Row { epoch: self.epoch, key, cell });
        }
    }

    fn front_message(&mut self, from: NodeId, message: FrontMessage, ctx: &mut Context<P>) {
        if let FrontMessage::Count { ticket, client, limit } = message {
            self.counters.answer(from, (ticket, client, limit), ctx);
        }
    }

    fn feed_message(&mut self, from: NodeId, message: FeedMessage, ctx: &mut Context<P>) {
        match message {
            FeedMessage::Beat { epoch, sent } if !self.is_primary || epoch > self.epoch => {
                if self.is_primary || (self.epoch, self.sent) != (epoch, Some(sent)) {
                    self.sent = None;
                    ctx.send(from, FeedMessage::Resync);
                }
                if self.is_primary {
                    ctx.report(Report::Resigns { shard: self.shard_of(ctx.id()) });
                    self.take_role(false, ctx);
                }
                self.watch = Watch::Alive;
            }
            FeedMessage::Row { epoch, key, cell }
                if !self.is_primary && epoch == self.epoch && self.sent.is_some() =>
            {
                self.sent = self.sent.map(|sent| sent + 1);
                self.keep(key, cell, ctx);
            }
            FeedMessage::Resync if self.is_primary => {
                let rows = self.rows.iter().map(|(key, cell)| (*key, *cell)).collect();
                ctx.send(
                    from,
                    FeedMessage::Snapshot { epoch: self.epoch, sent: self.sent.unwrap_or(0), rows },
                );
            }
            FeedMessage::Snapshot { epoch, sent, rows } if !self.is_primary => {
                (self.epoch, self.sent, self.rows) = (epoch, Some(sent), rows.iter().copied().collect());
                if self.settings.persistence.is_some() {
                    ctx.disk_append(JournalRecord::Snapshot(rows));
                }
            }
            _ => {}
        }
    }

    fn timer(&mut self, _: FrontTimer, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        let interval = match self.settings.persistence {
            Some(Sync::Interval(interval)) => interval,
            _ => TICK,
        };
        if now.since(self.synced_at) >= interval && ctx.disk_backlog() > 0 {
            self.synced_at = now;
            ctx.disk_sync_background();
        }
        // After its own pause, the replica cannot tell whether the primary was silent (Sentinel's TILT
        // mode).
        if now.since(std::mem::replace(&mut self.ticked_at, now)) > PING {
            self.watch = Watch::Alive;
        }
        if !self.is_primary {
            self.watch_primary(ctx);
        }
        self.report_leading(ctx);
        if let (true, Some(pair), Some(peer)) = (self.is_primary, self.pair, self.peer(ctx.id())) {
            ctx.send(peer, FeedMessage::Beat { epoch: self.epoch, sent: self.sent.unwrap_or(0) });
            let has_changed = self.epoch > 0 || !ctx.is_first_start();
            // Repeat on every tick, because a restarted caller knows only the initial primary.
            for caller in self.settings.callers.iter().filter(|_| has_changed && now >= self.announce_at) {
                ctx.send(*caller, FrontMessage::Primary { pair });
            }
        }
        ctx.set_timer(TICK, FrontTimer::Tick);
    }

    fn journalled(&mut self, ctx: &mut Context<P>) {
        if let Some((to, response)) = self.unsynced.pop_front() {
            ctx.send(to, response);
        }
    }

    fn reset(&mut self, peer: NodeId, ctx: &mut Context<P>) {
        if self.peer(ctx.id()) == Some(peer) {
            self.suspect_primary(ctx.monotonic());
        }
    }

    fn holder(&self) -> Option<&dyn Holder<Disk = Journal>> {
        Some(self)
    }
}

impl Holder for MemoryStore {
    type Disk = Journal;

    /// Visits a stored row even if it has expired, because the store still holds it.
    fn row(&self, medium: Medium<Journal>, key: KeyId, visit: Visit) {
        let rows = match medium {
            Medium::Memory => &self.rows,
            Medium::Disk(journal) => &journal.rows,
        };
        if let Some(cell) = rows.get(&key) {
            let partition = Some(self.settings.shards.of(key).0);
            visit(Held { partition, ..Held::new(key, cell.content, Custody::Table) });
        }
    }

    fn shard(&self) -> Option<u16> {
        self.pair.map(|(first, _)| first.0)
    }

    fn show(&self, at: &mut Inspection) -> bool {
        if !self.is_for(at.node, at.key) {
            return false;
        }
        for key in if at.is_tally { at.stored_as.to_vec() } else { vec![at.key] } {
            let durable = Journal::on(at.disk).rows.get(&key).map(|cell| cell.content).unwrap_or_default();
            let shown = if at.is_up { MemoryStore::row(self, key, at.now).content } else { durable };
            at.content(&shown, if durable == shown { StorageState::Durable } else { StorageState::InMemory });
        }
        true
    }
}

fn answer(request: &Request, content: Versioned, bytes: u32) -> Response {
    Response { served_by: ServedBy::Primary, ..Response::ok(request.id, content, bytes) }
}
