//! The consumer's side of the log: which partitions a worker has, where their leaders are, and its open fetches and commits.
//!
//! Workers that pass events on and workers that add them up both read through a [`Fetcher`]. They differ in what they do with a
//! fetch, and in where they keep their offsets.

use super::batch::Batch;
use super::group::Assignment;
use super::member::Member;
use super::message::{Fetched, LogEvent, LogHost, LogMessage, LogRefusal};
use super::settings::{Acks, Log};
use faultline_engine::table::Table;
use faultline_engine::{Context, NodeId, PendingTable, SimDuration, SimTime, Ticket};
use faultline_workload::operation::Request;
use std::rc::Rc;

/// The time for which a consumer waits after a refusal. Without it, two brokers could redirect it to each other for ever.
pub const RETRY_AFTER: SimDuration = SimDuration::from_ms(100);
/// Longer than a broker lets a fetch wait for new events.
const TIMEOUT: SimDuration = SimDuration::from_ms(2_000);
/// Each partition has one fetch and one commit open at most.
const OPEN_MAX: usize = 4_096;
/// How a broker that does not answer is treated.
const UNREACHABLE: LogRefusal = LogRefusal::NotLeader { hint: None };

/// A request to a partition's leader.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Asked {
    pub partition: u16,
    pub generation: u64,
    /// The offset that it commits. `None` for a fetch.
    pub commits: Option<u64>,
}

/// How an assignment differs from what the consumer had.
#[non_exhaustive]
pub struct Reassigned {
    /// The group had taken the consumer for dead, and others have had these partitions since. Its state of them is obsolete.
    pub obsolete: Vec<u16>,
    /// Partitions that it has to start on, including the obsolete ones.
    pub gained: Vec<Assignment>,
}

#[derive(Clone, Copy)]
struct Owned {
    assignment: Assignment,
    /// The index of the broker that is believed to lead it.
    leader: usize,
}

#[derive(Clone)]
pub struct Fetcher {
    pub member: Member,
    owned: Table<Owned>,
    open: PendingTable<Asked>,
    /// Added to a partition's number to guess its leader.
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

    /// Takes in the coordinator's answer, unless it is out of date. The consumer keeps a partition that is not in `target` until it
    /// calls [`release`](Self::release).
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

    /// Asks for events from an offset on, and returns whether it could. When `timer` fires, call [`pop_expired`](Self::pop_expired).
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

    /// Tells the log that the group has done all events before an offset. Returns whether it could.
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
        let asked = Asked { partition, generation: owned.assignment.generation, commits };
        let Ok(ticket) = self.open.insert(ctx.monotonic(), asked) else { return false };
        ctx.send(log.brokers[owned.leader], message(ticket));
        self.arm(timer, ctx);
        true
    }

    /// The request that an answer belongs to, unless it has timed out.
    pub fn answered(&mut self, ticket: Ticket) -> Option<Asked> {
        self.open.remove(ticket)
    }

    /// Follows a refusal of a partition that the consumer has read up to `next`. Returns the offset from which it has to go on, if
    /// the log no longer has `next`: retention has deleted it, or a failover has cut the log below it.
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

    /// A broker has refused or reset the connection. Returns what it was asked, each with a refusal that points to the next broker.
    pub fn on_disconnected(&mut self, log: &Log, broker: NodeId) -> Vec<(Asked, LogRefusal)> {
        self.member.on_disconnected(log, broker);
        let Some(index) = log.brokers.iter().position(|other| *other == broker) else { return Vec::new() };
        let refusal = LogRefusal::NotLeader { hint: Some(log.brokers[(index + 1) % log.brokers.len()]) };
        let is_there =
            |asked: &Asked| self.owned.get(asked.partition.into()).is_some_and(|owned| owned.leader == index);
        self.open.remove_where(is_there).into_iter().map(|asked| (asked, refusal)).collect()
    }

    /// The next request that was unanswered at a time. Call [`arm`](Self::arm) after the last one.
    pub fn pop_expired(&mut self, at: SimTime) -> Option<(Asked, LogRefusal)> {
        self.open.timer_fired();
        Some((self.open.pop_expired(at)?, UNREACHABLE))
    }

    /// Sets the timer for the oldest open request, unless it is set.
    pub fn arm<P: LogHost>(&mut self, timer: impl Into<P::Timer>, ctx: &mut Context<P>) {
        if let Some(at) = self.open.arm() {
            ctx.set_timer_at(at, timer);
        }
    }
}

/// The events of a fetch from an offset on. Its first batch can begin earlier.
pub fn events_from(fetched: &Fetched, offset: u64) -> impl Iterator<Item = Request> {
    let batches = fetched.batches.iter();
    batches
        .flat_map(move |stored| stored.batch.events.iter().skip(offset.saturating_sub(stored.base) as usize))
}
