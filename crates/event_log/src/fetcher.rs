//! The consumer's side of the log: a worker's assigned partitions, their leaders, and its in-flight fetches
//! and offset commits.
//!
//! Both forwarding and aggregating workers read through a [`Fetcher`]. They differ in how they process a
//! fetch, and in where they store their offsets.

use super::batch::Batch;
use super::group::Assignment;
use super::member::Member;
use super::message::{Fetched, LogEvent, LogHost, LogMessage, LogRefusal};
use super::settings::{Acks, Log};
use faultline_engine::table::Table;
use faultline_engine::{Context, NodeId, PendingTable, SimDuration, SimTime, Ticket};
use faultline_workload::operation::Request;
use std::rc::Rc;

/// A consumer's backoff after a refusal. Without it, two brokers could redirect the consumer to each other
/// for ever.
pub const RETRY_AFTER: SimDuration = SimDuration::from_ms(100);
/// Time-out of a fetch or offset commit. It exceeds the time for which a broker holds an empty fetch.
const TIMEOUT: SimDuration = SimDuration::from_ms(2_000);
/// Maximum number of in-flight fetches and offset commits. Each partition has at most one of each.
const OPEN_MAX: usize = 4_096;
/// The error that a consumer assumes when a broker does not answer.
const UNREACHABLE: LogRefusal = LogRefusal::NotLeader { hint: None };

/// An in-flight fetch or offset commit, sent to a partition's leader.
#[derive(Clone, Copy)]
pub struct FetcherRequest {
    pub partition: u16,
    pub generation: u64,
    /// The offset being committed, or `None` for a fetch.
    pub commits: Option<u64>,
}

/// The difference between a consumer's new partition assignment and its previous one.
pub struct Reassigned {
    /// Partitions that other consumers have owned while this one was presumed dead. The consumer must discard
    /// its state for them.
    pub obsolete: Vec<u16>,
    /// Partitions that the consumer must start reading, including the obsolete ones.
    pub gained: Vec<Assignment>,
}

#[derive(Clone, Copy)]
struct Owned {
    assignment: Assignment,
    /// The index of the broker that is believed to lead the partition.
    leader: usize,
}

#[derive(Clone)]
pub struct Fetcher {
    pub member: Member,
    owned: Table<Owned>,
    open: PendingTable<FetcherRequest>,
    /// The number added to a partition's index for the first guess at which broker leads it.
    first_guess: usize,
}

impl Fetcher {
    pub fn new(first_guess: usize) -> Fetcher {
        let open = PendingTable::new(TIMEOUT, OPEN_MAX);
        Fetcher { member: Member::default(), owned: Table::default(), open, first_guess }
    }

    pub fn restarted(&mut self, incarnation: u32) {
        self.open.restarted(incarnation);
    }

    /// Sends a heartbeat to the group's coordinator.
    pub fn say_alive<P: LogHost>(&mut self, log: &Log, leaves: bool, ctx: &mut Context<P>) {
        let owned = self.owned.iter().map(|(_, owned)| owned.assignment).collect();
        self.member.say_alive(log, owned, leaves, ctx);
    }

    /// Applies an assignment from the coordinator, or returns `None` if it is stale. A partition that is not
    /// in `target` stays owned until the consumer calls [`release`](Self::release).
    pub fn on_assigned(&mut self, log: &Log, epoch: u64, target: &[Assignment]) -> Option<Reassigned> {
        if !self.member.learns(epoch) {
            return None;
        }
        let mut change = Reassigned { obsolete: Vec::new(), gained: Vec::new() };
        for assignment in target.iter().copied() {
            let key = u64::from(assignment.partition);
            match self.owned.get(key) {
                Some(owned) if owned.assignment.generation == assignment.generation => continue,
                Some(_) => change.obsolete.push(assignment.partition),
                None => {}
            }
            let leader = (usize::from(assignment.partition) + self.first_guess) % log.brokers.len();
            self.owned.remove(key);
            self.owned.entry(key, || Owned { assignment, leader });
            change.gained.push(assignment);
        }
        change.obsolete.sort_unstable();
        Some(change)
    }

    pub fn release(&mut self, partition: u16) {
        self.owned.remove(partition.into());
    }

    /// Fetches events from an offset on, and returns whether the request was sent. When `timer` fires, call
    /// [`pop_expired`](Self::pop_expired).
    pub fn fetch<P: LogHost>(
        &mut self,
        log: &Log,
        (partition, offset, events_max): (u16, u64, u32),
        timer: impl Into<P::Timer>,
        ctx: &mut Context<P>,
    ) -> bool {
        let fetch = |ticket| LogMessage::Fetch { ticket, partition, offset, events_max };
        self.ask(log, (partition, None), fetch, timer, ctx)
    }

    /// Commits the consumer group's offset for a partition. Returns whether the request was sent.
    pub fn commit<P: LogHost>(
        &mut self,
        log: &Log,
        (partition, offset): (u16, u64),
        timer: impl Into<P::Timer>,
        ctx: &mut Context<P>,
    ) -> bool {
        let batch = Rc::new(Batch::done_by(log.group_of(ctx.id()), offset));
        let produce = |ticket| LogMessage::Produce { ticket, partition, batch, acks: Acks::All };
        self.ask(log, (partition, Some(offset)), produce, timer, ctx)
    }

    fn ask<P: LogHost>(
        &mut self,
        log: &Log,
        (partition, commits): (u16, Option<u64>),
        message: impl FnOnce(Ticket) -> LogMessage,
        timer: impl Into<P::Timer>,
        ctx: &mut Context<P>,
    ) -> bool {
        let Some(owned) = self.owned.get(partition.into()).filter(|_| !self.member.is_evicted()) else {
            return false;
        };
        let asked = FetcherRequest { partition, generation: owned.assignment.generation, commits };
        let Ok(ticket) = self.open.insert(ctx.monotonic(), asked) else { return false };
        ctx.send(log.brokers[owned.leader], message(ticket));
        self.arm(timer, ctx);
        true
    }

    /// Removes and returns the request that a reply belongs to, or `None` if it has timed out.
    pub fn answered(&mut self, ticket: Ticket) -> Option<FetcherRequest> {
        self.open.remove(ticket)
    }

    /// Handles a broker's refusal for a partition that was read up to `next`. Returns the offset to resume
    /// from if the log no longer has `next`, because retention deleted it or a failover truncated the log.
    pub fn on_refusal<P: LogHost>(
        &mut self,
        log: &Log,
        (partition, next): (u16, Option<u64>),
        refusal: LogRefusal,
        ctx: &mut Context<P>,
    ) -> Option<u64> {
        match refusal {
            LogRefusal::NotLeader { hint } => {
                let owned = self.owned.get_mut(partition.into())?;
                let hinted = log.brokers.iter().position(|broker| Some(*broker) == hint);
                owned.leader = hinted.unwrap_or((owned.leader + 1) % log.brokers.len());
                None
            }
            LogRefusal::Gone { first: offset } | LogRefusal::NeverWritten { end: offset } => {
                let events = offset.abs_diff(next.unwrap_or(offset));
                ctx.output(LogEvent::Overtaken { node: ctx.id(), partition, events });
                Some(offset)
            }
            LogRefusal::OutOfSequence | LogRefusal::TooFewInSync | LogRefusal::Overloaded => None,
        }
    }

    /// Handles a broker's refused or reset connection. Returns the requests that were in flight to it, each
    /// with a redirect to the next broker.
    pub fn on_disconnected(&mut self, log: &Log, broker: NodeId) -> Vec<(FetcherRequest, LogRefusal)> {
        self.member.on_disconnected(log, broker);
        let Some(index) = log.brokers.iter().position(|other| *other == broker) else { return Vec::new() };
        let refusal = LogRefusal::NotLeader { hint: Some(log.brokers[(index + 1) % log.brokers.len()]) };
        let is_there = |asked: &FetcherRequest| {
            self.owned.get(asked.partition.into()).is_some_and(|owned| owned.leader == index)
        };
        self.open.remove_where(is_there).into_iter().map(|asked| (asked, refusal)).collect()
    }

    /// Removes the next request that has timed out by `at`. Call [`arm`](Self::arm) after the last one.
    pub fn pop_expired(&mut self, at: SimTime) -> Option<(FetcherRequest, LogRefusal)> {
        self.open.timer_fired();
        Some((self.open.pop_expired(at)?, UNREACHABLE))
    }

    /// Sets the time-out timer for the oldest in-flight request, unless it is already set.
    pub fn arm<P: LogHost>(&mut self, timer: impl Into<P::Timer>, ctx: &mut Context<P>) {
        if let Some(at) = self.open.arm() {
            ctx.set_timer_at(at, timer);
        }
    }
}

/// Returns the fetched events from `offset` on. The first fetched batch can begin earlier.
pub fn events_from(fetched: &Fetched, offset: u64) -> impl Iterator<Item = Request> {
    let batches = fetched.batches.iter();
    batches
        .flat_map(move |stored| stored.batch.events.iter().skip(offset.saturating_sub(stored.base) as usize))
}
