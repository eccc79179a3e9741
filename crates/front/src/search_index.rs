//! A search index: a copy of the rows that is made for finding them.
//!
//! Models: Elasticsearch (8) or OpenSearch. Each node is one shard, and has the rows that hash to it. A write is confirmed when it
//! is on the node's disk (the translog). Searches find it only after the next refresh, so the index is always a little behind.
//!
//! A search goes to any node. That node asks all the others, and answers when the last one has. So a search is as slow as the
//! slowest shard, and fails if one shard is down.
//!
//! The index has not the last word on anything. Whoever writes a row to its store has to write it here too, and nobody repairs what
//! was missed. Writes that arrive in the wrong order leave the older one.
//!
//! Simplified: a search looks for one row, and its core time does not depend on the size of the index.
//!
//! Left out: replicas of shards, partial results, merging of segments, building the index anew.

use crate::journal::{Journal, JournalRecord};
use crate::message::{FrontEvent, FrontHost, FrontMessage, FrontTimer, FrontToken};
use crate::server::{Incoming, Server};
use crate::settings::CacheNodes;
use faultline_engine::custody::Report;
use faultline_engine::table::Table;
use faultline_engine::{Context, Distribution, NodeId, SimDuration, SimTime, Stream};
use faultline_workload::holding::{
    Custody, Held, Holder, Inspection, Medium, StorageState, Visit, visit_writes,
};
use faultline_workload::operation::{Cause, Cell, KeyId, OperationId, Request, Response, ServedBy};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

/// Maximum combined number of writes that wait for the disk and searches that wait for shards.
const WAITING_MAX: usize = 4_096;
/// Maximum number of writes that may wait for the next index refresh.
const UNREFRESHED_MAX: usize = 16_384;
/// Age at which an unfinished search is dropped at the next refresh.
const SEARCH_TIMEOUT: SimDuration = SimDuration::from_ms(5_000);

pub struct IndexSettings {
    pub shards: CacheNodes,
    pub refresh: SimDuration,
    pub query_service: Distribution,
    pub write_service: Distribution,
}

#[derive(Clone)]
struct Search {
    from: NodeId,
    began: SimTime,
    awaited: Vec<NodeId>,
    found: Option<Cell>,
}

#[derive(Clone)]
pub struct IndexNode {
    settings: Rc<IndexSettings>,
    /// The rows visible to searches. Later writes wait in `unrefreshed`.
    rows: BTreeMap<KeyId, Cell>,
    unrefreshed: Vec<(u64, Request)>,
    unsynced: VecDeque<(NodeId, u64, Request)>,
    /// The number of the last write in the translog.
    last_number: u64,
    searches: Table<Search>,
}

fn cell_of(write: &Request) -> Cell {
    Cell { content: write.written_blindly(1), bytes: write.bytes, count: 0 }
}

impl IndexNode {
    pub fn new(settings: Rc<IndexSettings>) -> IndexNode {
        IndexNode {
            settings,
            rows: BTreeMap::new(),
            unrefreshed: Vec::new(),
            unsynced: VecDeque::new(),
            last_number: 0,
            searches: Table::default(),
        }
    }

    /// Returns the rows visible to searches.
    pub fn rows(&self) -> &BTreeMap<KeyId, Cell> {
        &self.rows
    }

    /// Returns the writes that become searchable at the next refresh.
    pub fn unrefreshed(&self) -> impl Iterator<Item = &Request> {
        self.unrefreshed.iter().map(|(_, write)| write)
    }

    pub fn shard_of(&self, key: KeyId) -> NodeId {
        self.settings.shards.of(key)
    }

    /// Returns one shard that each unfinished search waits for.
    pub fn awaited(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.searches.iter().filter_map(|(_, search)| search.awaited.first().copied())
    }

    pub fn service_time(&self, is_write: bool, stream: &mut Stream) -> SimDuration {
        if is_write { &self.settings.write_service } else { &self.settings.query_service }.sample(stream)
    }

    fn on_hits<P: FrontHost>(
        &mut self,
        shard: NodeId,
        id: OperationId,
        cell: Option<Cell>,
        ctx: &mut Context<P>,
    ) {
        let Some(search) = self.searches.get_mut(id.0) else { return };
        search.awaited.retain(|other| *other != shard);
        search.found = search.found.or(cell);
        if search.awaited.is_empty() {
            let Cell { content, bytes, .. } = search.found.unwrap_or_default();
            ctx.send(
                search.from,
                Response { served_by: ServedBy::Index, ..Response::ok(id, content, bytes) },
            );
            self.searches.remove(id.0);
        }
    }
}

impl<P: FrontHost> Server<P> for IndexNode {
    fn start(&mut self, journal: &Journal, ctx: &mut Context<P>) {
        self.rows.clone_from(&journal.rows);
        self.unrefreshed = journal.messages.iter().map(|(number, write)| (*number, *write)).collect();
        self.last_number = journal.messages.keys().next_back().copied().unwrap_or(0);
        ctx.set_timer(self.settings.refresh, FrontTimer::Tick);
    }

    fn core_time(&self, message: Incoming, stream: &mut Stream) -> SimDuration {
        match message {
            Incoming::Request(request) => self.service_time(request.is_write(), stream),
            Incoming::Front(FrontMessage::Query { .. }) => self.service_time(false, stream),
            _ => SimDuration::ZERO,
        }
    }

    fn request(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        let Request { id, key, .. } = request;
        if self.unsynced.len() + self.searches.len() >= WAITING_MAX
            || request.is_write() && self.unrefreshed.len() >= UNREFRESHED_MAX
            || ctx.disk_falls_behind()
        {
            return ctx.send(from, Response::failed(id, Cause::Overloaded));
        }
        if request.is_write() {
            self.last_number += 1;
            self.unsynced.push_back((from, self.last_number, request));
            ctx.report(Report::Buffered { shard: 0, write: request.as_write(), merges: false });
            ctx.disk_append(JournalRecord::Message(self.last_number, Some(request)));
            return ctx.disk_sync(FrontToken::Journalled);
        }
        let awaited: Vec<NodeId> =
            self.settings.shards.all().iter().copied().filter(|shard| *shard != ctx.id()).collect();
        awaited.iter().for_each(|shard| ctx.send(*shard, FrontMessage::Query { id, key }));
        let search = Search { from, began: ctx.monotonic(), awaited, found: self.rows.get(&key).copied() };
        self.searches.entry(id.0, || search);
        self.on_hits(ctx.id(), id, None, ctx);
    }

    fn front_message(&mut self, from: NodeId, message: FrontMessage, ctx: &mut Context<P>) {
        match message {
            FrontMessage::Query { id, key } => {
                ctx.send(from, FrontMessage::Hits { id, cell: self.rows.get(&key).copied() })
            }
            FrontMessage::Hits { id, cell } => self.on_hits(from, id, cell, ctx),
            _ => {}
        }
    }

    fn timer(&mut self, _: FrontTimer, ctx: &mut Context<P>) {
        for (number, write) in self.unrefreshed.drain(..) {
            let (key, cell) = (write.key, cell_of(&write));
            self.rows.insert(key, cell);
            ctx.disk_append(JournalRecord::Row(key, cell));
            ctx.disk_append(JournalRecord::Message(number, None));
            ctx.report(Report::Stored { shard: 0, write: write.as_write(), version: cell.content.version });
            ctx.output(FrontEvent::Applied { node: ctx.id(), key, write: cell.content.value });
        }
        ctx.disk_sync_background();
        let now = ctx.monotonic();
        self.searches.retain(|search| now.since(search.began) < SEARCH_TIMEOUT);
        ctx.set_timer(self.settings.refresh, FrontTimer::Tick);
    }

    fn journalled(&mut self, ctx: &mut Context<P>) {
        let Some((from, number, write)) = self.unsynced.pop_front() else { return };
        self.unrefreshed.push((number, write));
        ctx.send(
            from,
            Response { served_by: ServedBy::Index, ..Response::ok(write.id, cell_of(&write).content, 0) },
        );
    }

    /// Fails the searches that wait for a shard which has refused or reset the connection.
    fn reset(&mut self, shard: NodeId, ctx: &mut Context<P>) {
        for (id, search) in self.searches.iter().filter(|(_, search)| search.awaited.contains(&shard)) {
            ctx.send(search.from, Response::failed(OperationId(*id), Cause::ConnectionRefused));
        }
        self.searches.retain(|search| !search.awaited.contains(&shard));
    }

    fn holder(&self) -> Option<&dyn Holder<Disk = Journal>> {
        Some(self)
    }
}

impl Holder for IndexNode {
    type Disk = Journal;

    fn row(&self, medium: Medium<Journal>, key: KeyId, visit: Visit) {
        let rows = match medium {
            Medium::Memory => &self.rows,
            Medium::Disk(journal) => &journal.rows,
        };
        rows.get(&key).into_iter().for_each(|cell| visit(Held::new(key, cell.content, Custody::Table)));
    }

    fn pending(&self, medium: Medium<Journal>, visit: Visit) {
        match medium {
            Medium::Memory => {
                let unsynced = self.unsynced.iter().map(|(.., write)| write);
                visit_writes(self.unrefreshed().chain(unsynced), Custody::Buffered, visit);
            }
            Medium::Disk(journal) => visit_writes(journal.messages.values(), Custody::Buffered, visit),
        }
    }

    fn show(&self, at: &mut Inspection) -> bool {
        let (key, is_up) = (at.key, at.is_up);
        if self.shard_of(key) != at.node {
            return false;
        }
        let rows = if is_up { &self.rows } else { &Journal::on(at.disk).rows };
        rows.get(&key).into_iter().for_each(|cell| at.content(&cell.content, StorageState::Durable));
        let waiting = self.unrefreshed().filter(|write| is_up && write.key == key);
        waiting.for_each(|write| at.content(&write.written_blindly(1), StorageState::Unapplied));
        true
    }
}
