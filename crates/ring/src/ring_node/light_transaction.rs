//! Lightweight transactions: every operation on a row is a round of Paxos among its replicas.
//!
//! ```text
//! Prepare ─majority promises, with what it has accepted─► current value
//!   a read, and it was chosen: answer
//!   the condition holds:      Propose the new value ─majority accepts─► chosen: Write to all (commit) ─W─► answer
//!   otherwise, not yet chosen: Propose the current value ─majority accepts─► answer
//! refused by a later ballot: back off, and retry with a higher ballot
//! ```
//!
//! A replica whose promise shows that it missed the last commit is repaired.
//!
//! This follows Cassandra's compare-and-set (4.1), except that the prepare round also reads the current
//! value. Cassandra's default, Paxos v1, reads in a separate round, and so takes longer. If a value may have
//! been accepted before another ballot won, the outcome is unknown (Cassandra's `CasWriteUnknown`). A
//! majority of all replicas decides, regardless of the consistency levels. The write level sets how many
//! replicas must store the committed row before the client is answered.

use super::RingNode;
use super::coordinator::bits;
use super::holding::report_stored;
use super::versions::new_cell;
use crate::commit_log::{Content, RingRecord};
use crate::message::{RingHost, RingMessage};
use crate::paxos::{Acceptor, ballot, ballot_time_us};
use crate::row::Row;
use crate::timer::{RingTimer, RingToken};
use crate::token_ring::REPLICAS_MAX;
use faultline_engine::{Context, NodeId, SimDuration, Ticket};
use faultline_workload::operation::{
    Cause, Cell, KeyId, OperationId, OperationKind, Precondition, Request, Response, Versioned,
};

/// Upper bound of a proposer's first backoff, in milliseconds. The bound doubles up to `BACKOFF_MS_MAX`.
const BACKOFF_MS_FIRST: u32 = 10;
const BACKOFF_MS_MAX: u32 = 100;

/// Draws the time that a proposer waits after it has lost a ballot, given how many it had lost before.
pub(super) fn backoff<P: RingHost>(attempts: u32, ctx: &mut Context<P>) -> SimDuration {
    let longest = (BACKOFF_MS_FIRST << attempts.min(8)).min(BACKOFF_MS_MAX);
    SimDuration::from_ms(u64::from(longest)).scaled(ctx.random().unit())
}

#[derive(Clone, Copy, PartialEq)]
enum Phase {
    Preparing,
    Proposing,
    /// Backing off before the next Paxos attempt.
    Waiting,
}

/// A lightweight transaction at its proposer. Sets of replicas are bit masks, indexed by position in the
/// key's replica list.
#[derive(Clone)]
pub(super) struct Transaction {
    client: NodeId,
    pub request: Request,
    phase: Phase,
    ballot: u64,
    asked: u16,
    answered: u16,
    nodes: [u16; REPLICAS_MAX],
    majority: u32,
    /// The newest value among the promises. `holders` are the replicas that have it, and `committed` those
    /// that have committed it.
    current: Cell,
    holders: u16,
    committed: u16,
    /// The value proposed in the current ballot.
    proposal: Cell,
    /// Whether the request's own value was proposed, and so may have been accepted by some replica.
    was_proposed: bool,
    attempts: u32,
}

impl Transaction {
    pub(super) fn operation(&self) -> OperationId {
        self.request.id
    }

    /// Returns whether the current value is known to be chosen, so that no other value can be chosen instead.
    fn is_chosen(&self) -> bool {
        self.committed != 0 || self.holders.count_ones() >= self.majority || self.current.content.version == 0
    }

    fn is_own(&self, cell: &Cell) -> bool {
        cell.content.value == self.request.value
    }
}

impl RingNode {
    pub(super) fn begin_transaction<P: RingHost>(
        &mut self,
        client: NodeId,
        request: Request,
        ctx: &mut Context<P>,
    ) {
        let replicas = self.view.readers(self.settings.keys.token(request.key));
        let (nodes, asked) = self.believed_alive(&replicas);
        let majority = replicas.len() as u32 / 2 + 1;
        if asked.count_ones() < majority {
            ctx.send(client, Response::failed(request.id, Cause::TooFewReplicas));
            return;
        }
        let transaction = Transaction {
            client,
            request,
            phase: Phase::Waiting,
            ballot: 0,
            asked,
            answered: 0,
            nodes,
            majority,
            current: Cell::default(),
            holders: 0,
            committed: 0,
            proposal: Cell::default(),
            was_proposed: false,
            attempts: 0,
        };
        let Ok(ticket) = self.transactions.insert(ctx.monotonic(), transaction) else {
            ctx.send(client, Response::failed(request.id, Cause::Overloaded));
            return;
        };
        if let Some(at) = self.transactions.arm() {
            ctx.set_timer_at(at, RingTimer::TransactionTimeOut);
        }
        self.prepare(ticket, ctx);
    }

    /// Sends Paxos prepares with a ballot higher than any that this node has seen.
    pub(super) fn prepare<P: RingHost>(&mut self, ticket: Ticket, ctx: &mut Context<P>) {
        let time_us = (ctx.local_time() / 1_000).max(self.last_timestamp + 1);
        let Some(transaction) = self.transactions.get_mut(ticket) else {
            return;
        };
        if transaction.phase != Phase::Waiting {
            return;
        }
        self.last_timestamp = time_us;
        transaction.phase = Phase::Preparing;
        transaction.ballot = ballot(time_us, self.index);
        transaction.answered = 0;
        transaction.current = Cell::default();
        transaction.holders = 0;
        transaction.committed = 0;
        let (key, ballot) = (transaction.request.key, transaction.ballot);
        for position in bits(transaction.asked) {
            let to = self.settings.nodes[usize::from(transaction.nodes[position])];
            ctx.send(to, RingMessage::Prepare { ticket, key, ballot });
        }
    }

    /// Retries after losing to a higher ballot, with a random backoff so that two proposers do not duel
    /// forever.
    fn try_later<P: RingHost>(&mut self, ticket: Ticket, promised: u64, ctx: &mut Context<P>) {
        self.last_timestamp = self.last_timestamp.max(ballot_time_us(promised));
        if let Some(transaction) = self.transactions.get_mut(ticket) {
            transaction.phase = Phase::Waiting;
            let after = backoff(transaction.attempts, ctx);
            transaction.attempts += 1;
            ctx.set_timer(after, RingTimer::Ballot { ticket });
        }
    }

    /// Matches a Paxos reply to its transaction and the sender's replica position. Returns `None` for a stale
    /// reply, or for a rejection, which schedules a retry.
    fn answer_to<P: RingHost>(
        &mut self,
        (ticket, phase): (Ticket, Phase),
        from: NodeId,
        (ballot, promised): (u64, u64),
        ctx: &mut Context<P>,
    ) -> Option<(&mut Transaction, usize)> {
        let node = self.member(from)?;
        let is_meant =
            |transaction: &&mut Transaction| (transaction.phase, transaction.ballot) == (phase, ballot);
        self.transactions.get_mut(ticket).filter(is_meant)?;
        if promised != ballot {
            self.try_later(ticket, promised, ctx);
            return None;
        }
        let transaction = self.transactions.get_mut(ticket)?;
        let mut unanswered = bits(transaction.asked & !transaction.answered);
        let position = unanswered.find(|position| transaction.nodes[*position] == node)?;
        Some((transaction, position))
    }

    pub fn on_promise<P: RingHost>(
        &mut self,
        from: NodeId,
        ticket: Ticket,
        ballots: (u64, u64),
        (row, is_committed): (&Row, bool),
        ctx: &mut Context<P>,
    ) {
        let Some((transaction, position)) = self.answer_to((ticket, Phase::Preparing), from, ballots, ctx)
        else {
            return;
        };
        transaction.answered |= 1 << position;
        let shown = row.shown();
        if shown.content.version > transaction.current.content.version {
            transaction.current = shown;
            transaction.holders = 0;
            transaction.committed = 0;
        }
        if shown.content.version == transaction.current.content.version {
            transaction.holders |= 1 << position;
            transaction.committed |= u16::from(is_committed) << position;
        }
        if transaction.answered.count_ones() == transaction.majority {
            self.decide(ticket, ctx);
        }
    }

    /// Decides whether to propose or to answer, once a majority has promised and the current value is known.
    fn decide<P: RingHost>(&mut self, ticket: Ticket, ctx: &mut Context<P>) {
        let Some(transaction) = self.transactions.get_mut(ticket) else {
            return;
        };
        let request = transaction.request;
        let current = transaction.current;
        if transaction.committed != 0 {
            let key = request.key;
            for position in bits(transaction.answered & !transaction.committed) {
                let to = self.settings.nodes[usize::from(transaction.nodes[position])];
                ctx.send(to, RingMessage::Repair { key, row: Row::Register(current), ticket: None });
            }
        }
        let value = current.content.value;
        let is_own = transaction.is_own(&current);
        if transaction.was_proposed && !is_own {
            // The earlier proposal may have been chosen and then overwritten.
            self.finish(ticket, Response::unknown(request.id, Cause::BallotLost), ctx);
            return;
        }
        // A caller may know a deleted row as absent, or by the delete that it has read.
        let is_unchanged = value == request.after || current.is_tombstone() && request.after == 0;
        let holds = match request.kind {
            OperationKind::Read => false,
            OperationKind::Replace => is_unchanged,
            kind => !kind.counts() && request.precondition == Precondition::None || is_unchanged,
        };
        if !is_own && holds {
            let cell = new_cell(&request, transaction.ballot);
            transaction.was_proposed = true;
            self.propose(ticket, cell, ctx);
        } else if !is_own && transaction.is_chosen() {
            self.answer_with(ticket, current, ctx);
        } else {
            // The current value may not be chosen yet, so propose it again.
            let content = Versioned { version: transaction.ballot, ..current.content };
            self.propose(ticket, Cell { content, ..current }, ctx);
        }
    }

    fn propose<P: RingHost>(&mut self, ticket: Ticket, cell: Cell, ctx: &mut Context<P>) {
        let Some(transaction) = self.transactions.get_mut(ticket) else {
            return;
        };
        transaction.phase = Phase::Proposing;
        transaction.proposal = cell;
        transaction.answered = 0;
        let (key, ballot) = (transaction.request.key, transaction.ballot);
        for position in bits(transaction.asked) {
            let to = self.settings.nodes[usize::from(transaction.nodes[position])];
            ctx.send(to, RingMessage::Propose { ticket, key, ballot, row: Row::Register(cell) });
        }
    }

    pub fn on_accepted<P: RingHost>(
        &mut self,
        from: NodeId,
        ticket: Ticket,
        ballots: (u64, u64),
        ctx: &mut Context<P>,
    ) {
        let Some((transaction, position)) = self.answer_to((ticket, Phase::Proposing), from, ballots, ctx)
        else {
            return;
        };
        transaction.answered |= 1 << position;
        if transaction.answered.count_ones() < transaction.majority {
            return;
        }
        let proposal = transaction.proposal;
        if transaction.is_own(&proposal) {
            if let Some(Transaction { client, request, .. }) = self.transactions.remove(ticket) {
                self.commit(client, &request, proposal, ctx);
            }
        } else {
            self.answer_with(ticket, proposal, ctx);
        }
    }

    /// Answers the client with the chosen value: the result of a read, or a failed condition for a write.
    fn answer_with<P: RingHost>(&mut self, ticket: Ticket, cell: Cell, ctx: &mut Context<P>) {
        let Some(transaction) = self.transactions.get_mut(ticket) else {
            return;
        };
        let id = transaction.request.id;
        // A chosen value can be read and built upon although no replica has committed it.
        report_stored(transaction.request.key, &Row::Register(cell), &self.settings.keys, ctx);
        let mut response = Response::ok(id, cell.content, cell.bytes);
        if transaction.request.is_write() {
            response = Response { result: cell.content, ..Response::failed(id, Cause::ConditionFailed) };
        }
        self.finish(ticket, response, ctx);
    }

    fn finish<P: RingHost>(&mut self, ticket: Ticket, response: Response, ctx: &mut Context<P>) {
        if let Some(transaction) = self.transactions.remove(ticket) {
            ctx.send(transaction.client, response);
        }
    }

    pub(super) fn transactions_time_out<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        self.transactions.timer_fired();
        while let Some(transaction) = self.transactions.pop_expired(ctx.monotonic()) {
            let id = transaction.request.id;
            let is_sure = transaction.request.is_write() && !transaction.was_proposed;
            let of = if is_sure { Response::failed } else { Response::unknown };
            ctx.send(transaction.client, of(id, Cause::TimedOut));
        }
        if let Some(at) = self.transactions.arm() {
            ctx.set_timer_at(at, RingTimer::TransactionTimeOut);
        }
    }

    // As an acceptor.

    /// Returns the last Paxos value accepted for `key`, committed or not.
    pub fn accepted(&self, key: KeyId) -> Option<&Row> {
        self.acceptors.get(key).map(|acceptor| &acceptor.accepted)
    }

    fn acceptor(&mut self, key: KeyId) -> &mut Acceptor {
        self.acceptors.entry(key)
    }

    /// Returns whether the disk can take more acceptor state. An acceptor syncs before it replies, so it
    /// stays silent while its disk lags.
    fn can_persist<P: RingHost>(&self, ctx: &Context<P>) -> bool {
        !ctx.disk_falls_behind()
    }

    pub fn on_prepare<P: RingHost>(
        &mut self,
        coordinator: NodeId,
        ticket: Ticket,
        key: KeyId,
        ballot: u64,
        ctx: &mut Context<P>,
    ) {
        if !self.can_persist(ctx) {
            return;
        }
        if self.acceptor(key).promise(ballot) {
            ctx.disk_append(RingRecord { key, content: Content::Promised { ballot } });
            ctx.disk_sync(RingToken::Promised { coordinator, ticket, key, ballot });
        } else {
            self.promised(coordinator, ticket, key, ballot, ctx);
        }
    }

    /// Replies to a Paxos prepare with the highest promised ballot and the newest accepted or committed row.
    pub(super) fn promised<P: RingHost>(
        &mut self,
        coordinator: NodeId,
        ticket: Ticket,
        key: KeyId,
        ballot: u64,
        ctx: &mut Context<P>,
    ) {
        let Acceptor { promised, accepted } = self.acceptor(key).clone();
        let committed = self.row(key);
        let is_committed = !committed.lacks(&accepted);
        let row = if is_committed { committed.clone() } else { accepted };
        ctx.send(coordinator, RingMessage::Promise { ticket, ballot, promised, row, is_committed });
    }

    pub fn on_propose<P: RingHost>(
        &mut self,
        coordinator: NodeId,
        ticket: Ticket,
        (key, ballot): (KeyId, u64),
        row: Row,
        ctx: &mut Context<P>,
    ) {
        if !self.can_persist(ctx) {
            return;
        }
        if self.acceptor(key).accept(ballot, &row) {
            ctx.disk_append(RingRecord { key, content: Content::Accepted { row } });
            ctx.disk_sync(RingToken::Accepted { coordinator, ticket, ballot });
        } else {
            let promised = self.acceptor(key).promised;
            ctx.send(coordinator, RingMessage::Accepted { ticket, ballot, promised });
        }
    }
}
