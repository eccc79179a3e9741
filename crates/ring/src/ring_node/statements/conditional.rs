//! Paxos for statements: `IF`, reads at `SERIAL`, and schema changes.
//!
//! ```text
//! Prepare ─a majority promises, with its rows─► evaluate ─► Propose ─a majority accepts─► write as usual
//! refused by a later ballot: back off, and retry with a higher one
//! ```
//!
//! A statement that writes nothing proposes too, as in Cassandra 4. Otherwise an older proposal that it did not see
//! could still be chosen afterwards.
//!
//! Simplified: the promises carry the rows, which Cassandra reads in a further round. All partitions of a token range
//! share their ballots. Acceptors do not refuse a proposer whose view of the ring is outdated.

use super::requests::keys_of;
use super::{Phase, Running, send};
use crate::cell_message::{CellMessage, StatementNumber};
use crate::cell_paxos::{CellAcceptor, HISTORY_MAX, Proposal};
use crate::commit_log::{Content, RingRecord};
use crate::consistency::{ConsistencyLevel, Requirement};
use crate::message::RingHost;
use crate::paxos::{ballot, ballot_time_us};
use crate::ring_node::RingNode;
use crate::ring_node::coordinator::{bits, data_centres};
use crate::ring_node::light_transaction::backoff;
use crate::timer::RingTimer;
use crate::view::Replicas;
use faultline_cells::fragment::Fragment;
use faultline_cells::selection::Selection;
use faultline_cells::statement::{Clock, Effect, wall_clock_us};
use faultline_engine::{Context, NodeId};
use faultline_rows::answer::{Output, SqlError};
use faultline_workload::operation::{Cause, KeyId};
use std::rc::Rc;

/// A statement's state as a proposer. Sets of replicas are bit masks, indexed by position in `replicas`.
#[derive(Clone)]
pub(super) struct Round {
    key: KeyId,
    selection: Selection,
    replicas: Replicas,
    majority: Requirement,
    /// The current ballot, or zero while the proposer backs off.
    ballot: u64,
    attempts: u32,
    answered: u16,
    promises: Vec<Promise>,
    /// The current ballot's proposal, and the answer if it is chosen. `None` while promises are collected.
    proposed: Option<(Rc<Proposal>, Result<Output, SqlError>)>,
    /// The ballots in which the statement has proposed a write of its own, each with its answer.
    own_writes: Vec<(u64, Output)>,
}

#[derive(Clone)]
pub(super) struct Promise {
    pub accepted: Rc<Proposal>,
    pub is_stored: bool,
    pub data: Fragment,
}

impl Round {
    /// Returns the proposal to extend: the highest accepted one, without its update if a majority has stored that.
    /// A stored update from before `expired_us` is left out too, because its tombstones may have been purged.
    fn inherited(&self, expired_us: u64) -> Proposal {
        let highest =
            self.promises.iter().map(|promise| &promise.accepted).max_by_key(|accepted| accepted.ballot);
        let mut proposal = highest.map(|highest| Proposal::clone(highest)).unwrap_or_default();
        let has_stored = |promise: &&Promise| promise.is_stored && promise.accepted.ballot == proposal.ballot;
        let stored = self.promises.iter().filter(has_stored).count();
        if stored == self.promises.len() || stored > 0 && ballot_time_us(proposal.ballot) < expired_us {
            proposal.update = Fragment::default();
        }
        Proposal { ballot: self.ballot, ..proposal }
    }
}

impl RingNode {
    pub(super) fn begin_round<P: RingHost>(
        &mut self,
        statement: StatementNumber,
        selection: &Selection,
        ctx: &mut Context<P>,
    ) {
        let key = *keys_of(selection, &self.settings.keys).start();
        let replicas = self.view.writers(self.settings.keys.token(key));
        let majority = self.requirement(ConsistencyLevel::Quorum, &replicas);
        let has_majority =
            majority.is_met(self.believed_alive(&replicas).1, data_centres(&self.settings, &replicas));
        if !has_majority || !self.is_available(key, self.statements.running[&statement].write_level) {
            return self.fail_statement(statement, Cause::TooFewReplicas, ctx);
        }
        let Some(running) = self.statements.running.get_mut(&statement) else { return };
        running.phase = Phase::Agreeing(Box::new(Round {
            key,
            selection: selection.clone(),
            replicas,
            majority,
            ballot: 0,
            attempts: 0,
            answered: 0,
            promises: Vec::new(),
            proposed: None,
            own_writes: Vec::new(),
        }));
        self.prepare_round(statement, ctx);
    }

    fn round(&mut self, statement: StatementNumber) -> Option<&mut Round> {
        match &mut self.statements.running.get_mut(&statement)?.phase {
            Phase::Agreeing(round) => Some(round),
            _ => None,
        }
    }

    fn send_to_acceptors<P: RingHost>(
        &self,
        replicas: Replicas,
        message: &CellMessage,
        ctx: &mut Context<P>,
    ) {
        for position in bits(self.believed_alive(&replicas).1) {
            send(self.settings.nodes[usize::from(replicas[position])], message.clone(), ctx);
        }
    }

    pub(in crate::ring_node) fn prepare_round<P: RingHost>(
        &mut self,
        statement: StatementNumber,
        ctx: &mut Context<P>,
    ) {
        let ballot = ballot(self.new_version(0, ctx), self.index);
        let Some(round) = self.round(statement) else { return };
        (round.ballot, round.answered, round.promises, round.proposed) = (ballot, 0, Vec::new(), None);
        let prepare =
            CellMessage::Prepare { statement, key: round.key, ballot, selection: round.selection.clone() };
        let replicas = round.replicas;
        self.send_to_acceptors(replicas, &prepare, ctx);
    }

    /// Counts a reply to the current phase of a round, and returns whether a majority has now agreed. Returns `None`
    /// for a stale reply, or for a refusal, which schedules a retry.
    fn count_vote<P: RingHost>(
        &mut self,
        (from, statement): (NodeId, StatementNumber),
        (ballot, promised): (u64, u64),
        is_acceptance: bool,
        ctx: &mut Context<P>,
    ) -> Option<bool> {
        let (settings, node) = (Rc::clone(&self.settings), self.member(from)?);
        self.last_timestamp = self.last_timestamp.max(ballot_time_us(promised));
        let round = self
            .round(statement)
            .filter(|own| own.ballot == ballot && own.proposed.is_some() == is_acceptance)?;
        if promised != ballot {
            let after = backoff(round.attempts, ctx);
            ctx.set_timer(after, RingTimer::StatementBallot { statement });
            (round.ballot, round.attempts) = (0, round.attempts + 1);
            return None;
        }
        round.answered |= 1 << round.replicas.iter().position(|replica| *replica == node)?;
        Some(round.majority.is_met(round.answered, data_centres(&settings, &round.replicas)))
    }

    pub(super) fn on_cell_promise<P: RingHost>(
        &mut self,
        (from, statement): (NodeId, StatementNumber),
        ballots: (u64, u64),
        promise: Promise,
        ctx: &mut Context<P>,
    ) {
        let Some(has_majority) = self.count_vote((from, statement), ballots, false, ctx) else { return };
        if let Some(round) = self.round(statement) {
            round.promises.push(promise);
        }
        if has_majority {
            self.propose_effect(statement, ctx);
        }
    }

    fn propose_effect<P: RingHost>(&mut self, statement: StatementNumber, ctx: &mut Context<P>) {
        let Some(Running {
            phase: Phase::Agreeing(round),
            request: Some((_, plan)),
            may_have_written,
            work,
            effect: Effect { is_unfollowed, .. },
            ..
        }) = self.statements.running.get_mut(&statement)
        else {
            return;
        };
        let time_us = ballot_time_us(round.ballot);
        let mut proposal = round.inherited(time_us.saturating_sub(self.settings.gc_grace.0 / 1_000));
        let history = &proposal.history;
        let is_forgotten = |(ballot, _): &(u64, Output)| history.len() == HISTORY_MAX && *ballot < history[0];
        let result = if let Some((_, output)) = round.own_writes.iter().find(|(own, _)| history.contains(own))
        {
            Ok(output.clone())
        } else if round.own_writes.iter().any(is_forgotten) {
            return self.fail_statement(statement, Cause::BallotLost, ctx);
        } else {
            let mut data = Fragment::default();
            proposal.update.select_into(&round.selection, &mut data);
            round.promises.iter().for_each(|promise| data.merge(&promise.data));
            work.rows_examined += data.rows();
            let now_us = wall_clock_us(time_us * 1_000);
            let clock = Clock { now_us, timestamp: now_us.max(proposal.timestamp + 1) };
            plan.evaluator.evaluate(&data, clock).map(|effect| {
                if !effect.update.is_empty() {
                    proposal.update.merge(&effect.update);
                    (proposal.timestamp, proposal.update.written_us) = (clock.timestamp, now_us);
                    proposal.history.drain(..proposal.history.len().saturating_sub(HISTORY_MAX - 1));
                    proposal.history.push(round.ballot);
                    round.own_writes.push((round.ballot, effect.output.clone()));
                    (*may_have_written, *is_unfollowed) = (true, effect.is_unfollowed);
                }
                effect.output
            })
        };
        work.calls += 2;
        let (proposal, key, replicas) = (Rc::new(proposal), round.key, round.replicas);
        (round.answered, round.proposed) = (0, Some((Rc::clone(&proposal), result)));
        self.send_to_acceptors(replicas, &CellMessage::Propose { statement, key, proposal }, ctx);
    }

    pub(super) fn on_cell_accepted<P: RingHost>(
        &mut self,
        (from, statement): (NodeId, StatementNumber),
        ballots: (u64, u64),
        ctx: &mut Context<P>,
    ) {
        if self.count_vote((from, statement), ballots, true, ctx) != Some(true) {
            return;
        }
        let Some((proposal, result)) = self.round(statement).and_then(|round| round.proposed.take()) else {
            return;
        };
        match (result, self.statements.running.get_mut(&statement)) {
            (Ok(output), Some(running)) => {
                (running.effect.output, running.effect.update) = (output, proposal.update.clone());
                self.write_effect(statement, ctx);
            }
            (result, _) => self.answer_statement(statement, result, ctx),
        }
    }

    // As an acceptor.

    fn persist_acceptor<P: RingHost>(&mut self, key: KeyId, acceptor: CellAcceptor, ctx: &mut Context<P>) {
        ctx.disk_append(RingRecord { key, content: Content::CellAcceptor(acceptor.clone()) });
        self.statements.acceptors.insert(key, acceptor);
    }

    fn cell_acceptor(&self, key: KeyId) -> CellAcceptor {
        self.statements.acceptors.get(&key).cloned().unwrap_or_default()
    }

    pub(super) fn on_cell_prepare<P: RingHost>(
        &mut self,
        (proposer, statement): (NodeId, StatementNumber),
        (key, ballot): (KeyId, u64),
        selection: &Selection,
        ctx: &mut Context<P>,
    ) {
        if ctx.disk_falls_behind() {
            return;
        }
        let acceptor = self.cell_acceptor(key);
        let (promised, accepted) = (acceptor.promised.max(ballot), Rc::clone(&acceptor.accepted));
        let data = if promised == ballot { self.select(selection) } else { Fragment::default() };
        let is_stored = !acceptor.is_pending;
        self.persist_acceptor(key, CellAcceptor { promised, ..acceptor }, ctx);
        let promise = CellMessage::Promise { statement, ballot, promised, accepted, is_stored, data };
        self.send_when_synced(proposer, promise, ctx);
    }

    pub(super) fn on_cell_propose<P: RingHost>(
        &mut self,
        (proposer, statement): (NodeId, StatementNumber),
        key: KeyId,
        proposal: Rc<Proposal>,
        ctx: &mut Context<P>,
    ) {
        if ctx.disk_falls_behind() {
            return;
        }
        let ballot = proposal.ballot;
        let promised = self.cell_acceptor(key).promised.max(ballot);
        if promised == ballot {
            let is_pending = self.lacks_cells(key, &proposal.update);
            self.persist_acceptor(key, CellAcceptor { promised, accepted: proposal, is_pending }, ctx);
        }
        self.send_when_synced(proposer, CellMessage::Accepted { statement, ballot, promised }, ctx);
    }

    fn lacks_cells(&self, key: KeyId, update: &Fragment) -> bool {
        self.row(key).into_cells().unwrap_or_default().lacks(update)
    }

    /// Notes when a key's row has come to include the accepted proposal.
    pub(in crate::ring_node) fn cells_stored<P: RingHost>(&mut self, key: KeyId, ctx: &mut Context<P>) {
        if let Some(acceptor) = self.statements.acceptors.get(&key)
            && acceptor.is_pending
            && !self.lacks_cells(key, &acceptor.accepted.update)
        {
            self.persist_acceptor(key, CellAcceptor { is_pending: false, ..acceptor.clone() }, ctx);
        }
    }
}
