//! How a partition's leader serves producers and consumers.
//!
//! A batch is acknowledged as its `acks` setting demands: never, once the leader has it, or once it is
//! committed. A fetch returns events below the high watermark, and waits if there are none yet (KIP-74,
//! `fetch.max.wait.ms`).
//!
//! Simplified: a fetch waits for one event, not for a number of bytes, and ends up to a quarter of a
//! heartbeat late. A Kafka broker that is not the leader closes the connection of an `acks=0` producer, which
//! then refreshes its metadata. Here the producer is told nothing.

use super::{Replica, Stored};
use crate::batch::Batch;
use crate::entries::{Appended, Dropped, Entries, Entry, Offsets};
use crate::holding::events_at;
use crate::message::{Fetched, LogHost, LogMessage, LogRefusal, WHERE_THE_GROUP_IS};
use crate::producers::{Novelty, Producers};
use crate::settings::Acks;
use faultline_engine::custody::{Release, Report};
use faultline_engine::table::Table;
use faultline_engine::{Context, NodeId, SimTime, Ticket};
use faultline_raft::Raft;
use std::collections::VecDeque;
use std::rc::Rc;

/// Maximum number of uncommitted entries in a partition. Beyond it, produce requests are refused.
const UNCOMMITTED_MAX: u64 = 4_096;
/// Maximum number of produce requests that wait for their acknowledgement in one partition.
const PRODUCES_WAITING_MAX: usize = 8_192;
const FETCHES_WAITING_MAX: usize = 64;

/// A produce request that waits for its batch to be synced or committed.
#[derive(Clone, Copy)]
struct Producer {
    node: NodeId,
    ticket: Ticket,
    base: u64,
    /// The number of the batch's log entry, plus one.
    end: u64,
}

/// A fetch request that waits for new committed events.
#[derive(Clone, Copy)]
struct Fetch {
    node: NodeId,
    ticket: Ticket,
    offset: u64,
    events_max: u32,
    until: SimTime,
}

impl Fetch {
    fn serve<P: LogHost>(&self, raft: &Raft<Dropped>, ctx: &mut Context<P>) {
        let entries = raft.entries();
        let wanted = self.offset.saturating_add(self.events_max.max(1).into());
        let found = entries
            .range(entries.number_of(self.offset), raft.commit_index())
            .filter(|entry| !entry.is_empty());
        let batches: Rc<[Stored]> =
            found.take_while(|entry| entry.stored.base < wanted).map(|entry| entry.stored.clone()).collect();
        let (first, committed) = (entries.first_offset(), entries.offset_at(raft.commit_index()));
        fetched(self.node, self.ticket, Ok(Fetched { batches, committed, first, from: self.offset }), ctx);
    }
}

/// A partition leader's producer state, and its waiting produce and fetch requests.
#[derive(Clone, Default)]
pub struct Serving {
    pub(super) producers: Producers,
    wait_for_disk: VecDeque<Producer>,
    wait_for_commit: VecDeque<Producer>,
    fetches: Vec<Fetch>,
    /// Number of log entries scanned for offset commits so far. `consumed` has each group's resulting offset.
    /// Both are used only to report which writes the log holds or releases.
    looked_through: u64,
    consumed: Table<u64>,
}

impl Serving {
    /// Creates the serving state of a new leader from its log.
    pub(super) fn of(entries: &Entries) -> Serving {
        let producers = Producers::of(entries);
        let consumed = producers.done.clone();
        Serving { producers, looked_through: entries.end(), consumed, ..Serving::default() }
    }

    /// Returns a consumer group's offset from the latest offset commit below the high watermark.
    pub(super) fn consumed_by(&self, group: u8) -> u64 {
        self.consumed.get(group.into()).copied().unwrap_or(0)
    }

    /// Reports the events that new offset commits mark as consumed to the ledger, which tracks where each
    /// write is held.
    pub(super) fn report_consumed<P: LogHost>(
        &mut self,
        partition: u16,
        raft: &Raft<Dropped>,
        ctx: &mut Context<P>,
    ) {
        if !ctx.is_reporting() || !raft.is_leader() || raft.commit_index() <= self.looked_through {
            return;
        }
        let from = std::mem::replace(&mut self.looked_through, raft.commit_index());
        for batch in raft.entries().range(from, raft.commit_index()).map(|entry| &entry.stored.batch) {
            let Some(offset) = batch.done else { continue };
            let consumed = self.consumed.entry(batch.group.into(), || 0);
            for event in events_at(raft.entries(), *consumed..offset) {
                let reading = Some((batch.group, partition));
                ctx.report(Report::Released {
                    key: event.key,
                    id: event.value,
                    reading,
                    why: Release::Consumed,
                });
            }
            *consumed = offset.max(*consumed);
        }
    }

    /// Wraps a batch as the leader's next log entry, and updates the producer state.
    pub(super) fn next_entry(&mut self, raft: &Raft<Dropped>, batch: Rc<Batch>, at: SimTime) -> Entry {
        let stored = Stored { base: raft.entries().end_offset(), batch };
        let entry = Entry::new(Appended { term: raft.term(), at, stored });
        self.producers.note(raft.entries().end(), &entry);
        entry
    }

    pub(super) fn answer_synced<P: LogHost>(&mut self, raft: &Raft<Dropped>, ctx: &mut Context<P>) {
        answer_until(&mut self.wait_for_disk, raft.stable_index(), ctx);
    }

    pub(super) fn answer_committed<P: LogHost>(&mut self, raft: &Raft<Dropped>, ctx: &mut Context<P>) {
        answer_until(&mut self.wait_for_commit, raft.commit_index(), ctx);
        let offset = raft.entries().offset_at(raft.commit_index());
        self.fetches.extract_if(.., |fetch| fetch.offset < offset).for_each(|fetch| fetch.serve(raft, ctx));
    }

    /// Answers the fetches whose wait has expired, with an empty result.
    pub(super) fn expire_fetches<P: LogHost>(&mut self, raft: &Raft<Dropped>, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        self.fetches.extract_if(.., |fetch| fetch.until <= now).for_each(|fetch| fetch.serve(raft, ctx));
    }

    /// Refuses all waiting produce and fetch requests after the replica has lost its leadership.
    pub(super) fn refuse_all<P: LogHost>(self, refusal: LogRefusal, ctx: &mut Context<P>) {
        for producer in self.wait_for_disk.iter().chain(&self.wait_for_commit) {
            refuse_batch(producer.node, producer.ticket, refusal, ctx);
        }
        for fetch in &self.fetches {
            fetched(fetch.node, fetch.ticket, Err(refusal), ctx);
        }
    }
}

impl Replica {
    /// Returns the `NotLeader` refusal, with a hint at the current leader.
    fn not_leader(&self, now: SimTime) -> LogRefusal {
        LogRefusal::NotLeader { hint: self.leader(now) }
    }

    pub fn on_produce<P: LogHost>(
        &mut self,
        node: NodeId,
        ticket: Ticket,
        batch: Rc<Batch>,
        acks: Acks,
        ctx: &mut Context<P>,
    ) {
        if let Err(refusal) = self.may_append(acks, ctx) {
            if acks != Acks::None {
                refuse_batch(node, ticket, refusal, ctx);
            }
            return;
        }
        if batch.is_question() {
            // An empty batch only probes for the leader.
            return answer(node, ticket, Ok(self.entries().end_offset()), ctx);
        }
        let (base, end) = match self.duties.serving.producers.novelty(batch.producer, batch.sequence) {
            Novelty::Known(known) => (known.base, known.end),
            Novelty::OutOfSequence => return refuse_batch(node, ticket, LogRefusal::OutOfSequence, ctx),
            Novelty::New => {
                if ctx.is_reporting() {
                    let shard = self.duties.partition;
                    for event in batch.events.iter() {
                        ctx.report(Report::Buffered { shard, write: event.as_write(), merges: false });
                    }
                }
                (self.entries().end_offset(), self.append_as_leader(batch, ctx))
            }
        };
        let producer = Producer { node, ticket, base, end };
        let (is_done, waiting) = match acks {
            Acks::None => return,
            Acks::Leader => (end <= self.raft.stable_index(), &mut self.duties.serving.wait_for_disk),
            Acks::All => (end <= self.committed(), &mut self.duties.serving.wait_for_commit),
        };
        if is_done {
            answer(node, ticket, Ok(base), ctx);
        } else {
            waiting.push_back(producer);
        }
    }

    fn may_append<P: LogHost>(&self, acks: Acks, ctx: &Context<P>) -> Result<(), LogRefusal> {
        if !self.leads() || self.raft.transferee().is_some() {
            return Err(self.not_leader(ctx.clock()));
        }
        if acks == Acks::All && self.duties.set.as_ref().is_some_and(|set| set.is_too_small()) {
            return Err(LogRefusal::TooFewInSync);
        }
        let waiting = self.duties.serving.wait_for_disk.len().max(self.duties.serving.wait_for_commit.len());
        let is_overloaded = self.entries().end() - self.committed() >= UNCOMMITTED_MAX
            || waiting >= PRODUCES_WAITING_MAX
            || ctx.disk_falls_behind();
        if is_overloaded { Err(LogRefusal::Overloaded) } else { Ok(()) }
    }

    // Consumers.

    pub fn on_fetch<P: LogHost>(
        &mut self,
        node: NodeId,
        ticket: Ticket,
        offset: u64,
        events_max: u32,
        ctx: &mut Context<P>,
    ) {
        let now = ctx.monotonic();
        if !self.leads() {
            return fetched(node, ticket, Err(self.not_leader(ctx.clock())), ctx);
        }
        let (first, committed) = (self.entries().first_offset(), self.committed_offset());
        let offset = match offset {
            WHERE_THE_GROUP_IS => self.duties.serving.producers.done(self.settings.group_of(node)).max(first),
            offset => offset,
        };
        let refusal = if offset < first {
            Some(LogRefusal::Gone { first })
        } else if offset > committed && self.is_settled() {
            Some(LogRefusal::NeverWritten { end: committed })
        } else {
            None
        };
        if let Some(refusal) = refusal {
            return fetched(node, ticket, Err(refusal), ctx);
        }
        let fetch = Fetch { node, ticket, offset, events_max, until: now + self.settings.fetch_wait };
        if offset < committed {
            fetch.serve(&self.raft, ctx);
        } else if self.duties.serving.fetches.len() < FETCHES_WAITING_MAX {
            self.duties.serving.fetches.push(fetch);
        } else {
            fetched(node, ticket, Err(LogRefusal::Overloaded), ctx);
        }
    }

    /// Returns the number of events that a fetch from `offset` would get now.
    pub fn events_at_hand(&self, offset: u64, events_max: u32) -> u64 {
        self.committed_offset().saturating_sub(offset).min(events_max.into())
    }
}

fn answer_until<P: LogHost>(waiting: &mut VecDeque<Producer>, end: u64, ctx: &mut Context<P>) {
    while let Some(producer) = waiting.pop_front_if(|producer| producer.end <= end) {
        answer(producer.node, producer.ticket, Ok(producer.base), ctx);
    }
}

fn answer<P: LogHost>(node: NodeId, ticket: Ticket, outcome: Result<u64, LogRefusal>, ctx: &mut Context<P>) {
    ctx.send(node, LogMessage::Produced { ticket, outcome });
}

pub(crate) fn refuse_batch<P: LogHost>(
    node: NodeId,
    ticket: Ticket,
    refusal: LogRefusal,
    ctx: &mut Context<P>,
) {
    answer(node, ticket, Err(refusal), ctx);
}

pub(crate) fn fetched<P: LogHost>(
    node: NodeId,
    ticket: Ticket,
    outcome: Result<Fetched, LogRefusal>,
    ctx: &mut Context<P>,
) {
    ctx.send(node, LogMessage::Fetched { ticket, outcome });
}
