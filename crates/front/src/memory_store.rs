//! A cache that is the store itself: it has the only copy of its rows, in memory.
//!
//! Models: Redis (7) as the store of sessions, counters or positions. A node reads, writes, adds and checks one row at a time. Rows
//! can expire some time after their last write. Without persistence, a restart loses every row. With an append-only file, it loses
//! what was written since the file was last saved to disk.
//!
//! Each node can have a replica. The primary answers first, and sends the write to the replica afterwards. If the replica hears
//! nothing for a while, it makes itself the primary and tells the callers, as Redis Sentinel would. Writes that had not reached it
//! are lost. A primary that was only cut off goes on taking writes until it hears of the newer one, and these are lost too.
//!
//! Simplified: the replica decides alone, without a quorum of sentinels. A node that has a replica always comes back as a replica.
//! Memory has no limit.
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
use faultline_workload::holding::{Custody, Held, Holder, Inspection, Keeping, Medium, Visit};
use faultline_workload::operation::{
    Cause, Cell, KeyId, Number, OperationKind, Request, Response, ServedBy, Versioned,
};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

const TICK: SimDuration = SimDuration::from_ms(250);
/// Writes that wait for the disk at most.
const UNSYNCED_MAX: usize = 4_096;

pub struct MemorySettings {
    /// When the append-only file is saved; none if there is no such file.
    pub persistence: Option<Sync>,
    pub expiry: Option<SimDuration>,
    /// From the silence of a primary until its replica takes over.
    pub failover: SimDuration,
    /// Which of the first primaries has each key.
    pub shards: CacheNodes,
    pub callers: Vec<NodeId>,
    pub service: Distribution,
}

#[derive(Clone)]
pub struct MemoryStore {
    settings: Rc<MemorySettings>,
    /// The first primary and its replica, of which this node is one.
    pair: Option<(NodeId, NodeId)>,
    is_primary: bool,
    /// When its primary took over, and how many rows that one has sent since; none if it has to copy them all.
    epoch: u64,
    sent: Option<u64>,
    heard_at: SimTime,
    synced_at: SimTime,
    /// The version of a row is the time of its write.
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
            heard_at: SimTime::ZERO,
            synced_at: SimTime::ZERO,
            rows: BTreeMap::new(),
            last_version: 1,
            unsynced: VecDeque::new(),
            counters: Counters::default(),
        }
    }

    /// Since when it is the primary, if it is one. Of two, the later one counts.
    pub fn primary_since(&self) -> Option<u64> {
        self.is_primary.then_some(self.epoch)
    }

    /// Whether the node with this number is one for a key.
    pub fn is_for(&self, own: NodeId, key: KeyId) -> bool {
        self.settings.shards.of(key) == self.pair.map_or(own, |(first, _)| first)
    }

    pub fn is_persistent(&self) -> bool {
        self.settings.persistence.is_some()
    }

    pub fn row_count(&self) -> usize {
        self.rows.len()
    }

    /// A row, unless it has expired.
    pub fn row(&self, key: KeyId, now: SimTime) -> Cell {
        let has_expired =
            |cell: &Cell| self.settings.expiry.is_some_and(|expiry| cell.content.version + expiry.0 <= now.0);
        self.rows.get(&key).copied().filter(|cell| !has_expired(cell)).unwrap_or_default()
    }

    pub fn service_time(&self, stream: &mut Stream) -> SimDuration {
        self.settings.service.sample(stream)
    }

    /// Takes a row that is there when the run begins.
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

    pub fn on_start<P: FrontHost>(&mut self, journal: &Journal, ctx: &mut Context<P>) {
        self.rows.clone_from(&journal.rows);
        self.is_primary = self.pair.is_none_or(|(first, _)| first == ctx.id() && ctx.is_first_start());
        (self.sent, self.heard_at) = (ctx.is_first_start().then_some(0), ctx.monotonic());
        self.report_leading(ctx);
        ctx.set_timer(TICK, FrontTimer::Tick);
    }

    /// A shard is named by its first primary. A node without a replica is a shard of its own.
    fn shard_of(&self, own: NodeId) -> u16 {
        self.pair.map_or(own, |(first, _)| first).0
    }

    /// A primary says so again and again: one that was replaced without noticing counts again when its successor is gone.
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

    pub fn on_request<P: FrontHost>(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        let (Request { id, key, .. }, now) = (request, ctx.monotonic());
        let before = self.row(key, now);
        let has_changed = request.kind == OperationKind::Replace && request.after != before.content.value;
        let refusal = match () {
            () if !self.is_primary => Some(Cause::NotPrimary),
            () if request.kind == OperationKind::Select => {
                return ctx.send(from, request.selected(ServedBy::Cache, |key| self.row(key, now)));
            }
            () if !request.is_write() => {
                return ctx.send(from, answer(&request, before.content, before.bytes));
            }
            () if self.unsynced.len() >= UNSYNCED_MAX || ctx.disk_falls_behind() => Some(Cause::Overloaded),
            () if has_changed => Some(Cause::ConditionFailed),
            () => request.rejection(before.content.number),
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

    fn keep<P: FrontHost>(&mut self, key: KeyId, cell: Cell, ctx: &mut Context<P>) {
        self.rows.insert(key, cell);
        if self.settings.persistence.is_some() {
            ctx.disk_append(JournalRecord::Row(key, cell));
        }
    }

    pub fn on_journalled<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        if let Some((to, response)) = self.unsynced.pop_front() {
            ctx.send(to, response);
        }
    }

    pub fn on_message<P: FrontHost>(&mut self, from: NodeId, message: FeedMessage, ctx: &mut Context<P>) {
        match message {
            FeedMessage::Beat { epoch, sent } if !self.is_primary || epoch > self.epoch => {
                if self.is_primary || (self.epoch, self.sent) != (epoch, Some(sent)) {
                    self.sent = None;
                    ctx.send(from, FeedMessage::Resync);
                }
                if self.is_primary {
                    ctx.report(Report::Resigns { shard: self.shard_of(ctx.id()) });
                }
                (self.is_primary, self.heard_at) = (false, ctx.monotonic());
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

    pub fn on_tick<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        let interval = match self.settings.persistence {
            Some(Sync::Interval(interval)) => interval,
            _ => TICK,
        };
        if now.since(self.synced_at) >= interval && ctx.disk_backlog() > 0 {
            self.synced_at = now;
            ctx.disk_sync_background();
        }
        if !self.is_primary && now.since(self.heard_at) >= self.settings.failover {
            (self.is_primary, self.epoch, self.sent) = (true, now.0, Some(0));
            ctx.output(FrontEvent::Promoted { node: ctx.id() });
        }
        self.report_leading(ctx);
        if let (true, Some(pair), Some(peer)) = (self.is_primary, self.pair, self.peer(ctx.id())) {
            ctx.send(peer, FeedMessage::Beat { epoch: self.epoch, sent: self.sent.unwrap_or(0) });
            // Again and again, because a caller that starts again knows only the first primary.
            for caller in self.settings.callers.iter().filter(|_| self.epoch > 0) {
                ctx.send(*caller, FrontMessage::Primary { pair });
            }
        }
        ctx.set_timer(TICK, FrontTimer::Tick);
    }
}

impl<P: FrontHost> Server<P> for MemoryStore {
    fn start(&mut self, journal: &Journal, ctx: &mut Context<P>) {
        self.on_start(journal, ctx);
    }

    fn core_time(&self, _: Incoming, stream: &mut Stream) -> SimDuration {
        self.service_time(stream)
    }

    fn request(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        self.on_request(from, request, ctx);
    }

    fn front_message(&mut self, from: NodeId, message: FrontMessage, ctx: &mut Context<P>) {
        if let FrontMessage::Count { ticket, client, limit } = message {
            self.counters.answer(from, (ticket, client, limit), ctx);
        }
    }

    fn feed_message(&mut self, from: NodeId, message: FeedMessage, ctx: &mut Context<P>) {
        self.on_message(from, message, ctx);
    }

    fn timer(&mut self, _: FrontTimer, ctx: &mut Context<P>) {
        self.on_tick(ctx);
    }

    fn journalled(&mut self, ctx: &mut Context<P>) {
        self.on_journalled(ctx);
    }

    fn holder(&self) -> Option<&dyn Holder<Disk = Journal>> {
        Some(self)
    }
}

impl Holder for MemoryStore {
    type Disk = Journal;

    /// A row that has expired is visited too, because the store still has it.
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
            at.content(&shown, if durable == shown { Keeping::Durable } else { Keeping::InMemory });
        }
        true
    }
}

fn answer(request: &Request, content: Versioned, bytes: u32) -> Response {
    Response { served_by: ServedBy::Primary, ..Response::ok(request.id, content, bytes) }
}
