//! A connector: it reads the binlog of a database, and brings each write to the parts that the database is wired to.
//!
//! Models: change data capture as Debezium (3) does it. The connector asks the primary of each shard what was committed since
//! it last asked. So it sees every write that the database has, whatever became of the service that made it. If the wire is only for a
//! table that is written in the same transaction as the data, this is the outbox pattern.
//!
//! The connector saves how far it is once a second. After a crash it sends some writes again. After a failover it finds the new primary, and goes
//! on where the two histories part. It may already have sent writes that the failover has lost, and nobody takes those back.
//!
//! Two databases that are wired to each other both take writes. A write that came from the other side is not sent back. If both sides
//! write one row at about the same time, each overwrites its own value with the other's, and they differ from then on.
//!
//! Debezium saves its position every 60 s by default, so it repeats more after a crash. When it loses its server, it stops, and is
//! restarted after 10 s.
//!
//! Simplified: the connector asks every 10 ms. The writes to one row keep their order, and others may overtake each other. Rows that were there
//! at the start are not sent.
//!
//! Left out: the first snapshot, changes of the schema, rules that resolve conflicts.

use super::holding::report_taken;
use super::{Consumer, PartitionPhase, PartitionState};
use crate::feed::FeedMessage;
use crate::journal::{Journal, JournalRecord};
use crate::message::{FrontEvent, FrontHost, FrontTimer};
use crate::settings::Source;
use faultline_engine::random::mix;
use faultline_engine::{Context, NodeId, SimDuration, SimTime, Ticket};
use faultline_event_log::group::Assignment;
use faultline_workload::operation::{Cell, DERIVED, KeyId, OperationId, Request};

/// Number of change-data-capture threads per database shard.
const THREADS: u16 = 32;
const POLL: SimDuration = SimDuration::from_ms(10);
const SAVE_EVERY: SimDuration = SimDuration::from_ms(1_000);

/// A change-data-capture connector's read position in one shard's binlog.
#[derive(Clone)]
pub(super) struct Tail {
    /// The shard's servers, of which the connector polls the first.
    servers: Vec<NodeId>,
    /// The binlog version up to which the connector has read.
    pub read: u64,
    is_asking: bool,
    saved_at: SimTime,
}

impl Tail {
    pub fn server(&self) -> NodeId {
        self.servers[0]
    }

    pub fn try_next_server(&mut self) {
        self.servers.rotate_left(1);
        self.is_asking = false;
    }
}

impl Consumer {
    pub(super) fn start_tails<P: FrontHost>(&mut self, journal: &Journal, ctx: &mut Context<P>) {
        let Source::Binlog(shards) = &self.settings.source else { return };
        let tail = |(servers, shard): (&Vec<NodeId>, u16)| {
            let read = journal.positions.get(&shard).copied().unwrap_or(0);
            Tail { servers: servers.clone(), read, is_asking: false, saved_at: ctx.monotonic() }
        };
        self.tails = shards.iter().zip(0..).map(tail).collect();
        for partition in 0..self.tails.len() as u16 * THREADS {
            self.parts
                .entry(partition.into(), || PartitionState::new(Assignment { partition, generation: 0 }));
        }
        self.tail_all(ctx);
    }

    pub(super) fn tail_all<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        (0..self.tails.len() as u16).for_each(|shard| self.tail_of_thread(shard * THREADS, ctx));
    }

    /// Polls a thread's shard for more changes, once all changes read from that shard are processed.
    pub(super) fn tail_of_thread<P: FrontHost>(&mut self, thread: u16, ctx: &mut Context<P>) {
        let (shard, now) = (thread / THREADS, ctx.monotonic());
        let is_idle =
            |thread: u16| self.parts.get(thread.into()).is_none_or(|part| part.stage == PartitionPhase::Idle);
        if self.tails[usize::from(shard)].is_asking || !(shard * THREADS..(shard + 1) * THREADS).all(is_idle)
        {
            return;
        }
        let tail = &mut self.tails[usize::from(shard)];
        let (server, after) = (tail.server(), tail.read);
        tail.is_asking = true;
        if now.since(tail.saved_at) >= SAVE_EVERY {
            tail.saved_at = now;
            ctx.disk_append(JournalRecord::Position(shard, after));
            ctx.disk_sync_background();
        }
        self.ask_source((server, shard), |ticket| FeedMessage::Tail { ticket, after }, ctx);
    }

    pub(super) fn on_changes<P: FrontHost>(
        &mut self,
        ticket: Ticket,
        rows: &[(KeyId, Cell)],
        upto: Option<u64>,
        ctx: &mut Context<P>,
    ) {
        let Some(shard) = self.asked.remove(ticket) else { return };
        let Some(upto) = upto else { return self.unanswered(shard, ctx) };
        let tail = &mut self.tails[usize::from(shard)];
        (tail.read, tail.is_asking) = (upto, false);
        let mut busy = Vec::new();
        for (key, cell) in rows {
            let (write, kind) = (cell.content.value, self.settings.data.of(*key));
            if write == 0
                || write & DERIVED != 0
                || !self.settings.stores.iter().any(|store| store.written.has(kind))
            {
                continue;
            }
            ctx.output(FrontEvent::Captured { key: *key, write });
            let thread = shard * THREADS + (mix((*key).into()) % u64::from(THREADS)) as u16;
            let Some(part) = self.parts.get_mut(thread.into()) else { continue };
            busy.extend(part.events.is_empty().then_some(thread));
            let event = Request::of_row(OperationId(write).branch(ctx.id().0.into()), *key, *cell);
            report_taken(&event, ctx);
            part.events.push_back(event);
        }
        if busy.is_empty() {
            ctx.set_timer(POLL, FrontTimer::Retry);
        }
        // Mark all threads first, so that none sees the others as idle.
        busy.iter().for_each(|thread| self.set_stage(*thread, PartitionPhase::Queued));
        busy.into_iter().for_each(|thread| self.begin(thread, ctx));
    }
}
