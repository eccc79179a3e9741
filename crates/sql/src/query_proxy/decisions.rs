//! The coordinator's log in textbook two-phase commit (Bernstein, Hadzilacos and Goodman 1987, section 7.4).
//!
//! A transaction is committed at the moment when its record is on the proxy's disk. Aborts are not logged: a transaction that
//! has neither a record nor an open vote counts as aborted (presumed abort). Prepared shards ask only this proxy, so they block
//! while it is down. If its disk is lost, it presumes an abort that can be wrong.
//!
//! Simplified: after a restart the proxy does not send its decisions again. It answers when the shards next ask.

use super::QueryProxy;
use crate::event::{SqlEvent, SqlHost, SqlTimer, SqlToken};
use crate::message::SqlMessage;
use crate::record::SqlRecord;
use crate::two_phase::DecisionLog;
use faultline_engine::{Context, NodeId, SimDuration};
use faultline_workload::transaction::TransactionId;

/// Delay between logging a commit decision and announcing it. A coordinator crash in between leaves every
/// shard in doubt.
const ANNOUNCE_AFTER: SimDuration = SimDuration(10_000);

/// The coordinator's commit decisions that are known to be on disk.
#[derive(Clone, Default)]
pub(super) struct Decisions {
    committed: DecisionLog,
    /// Whether the decision log read at startup may still contain records that the previous process had not
    /// synced.
    is_recovering: bool,
}

impl Decisions {
    pub(super) fn log_commit<P: SqlHost>(transaction: TransactionId, ctx: &mut Context<P>) {
        ctx.disk_append(SqlRecord::Decision(transaction));
        ctx.disk_sync(SqlToken::DecisionLogged { transaction });
    }
}

impl QueryProxy {
    /// Reads the coordinator's decision log after a restart.
    pub fn recover<P: SqlHost>(&mut self, log: &DecisionLog, ctx: &mut Context<P>) {
        self.decisions = Decisions { committed: log.clone(), is_recovering: true };
        ctx.disk_sync(SqlToken::DecisionsRecovered);
    }

    pub fn on_token<P: SqlHost>(&mut self, token: SqlToken, ctx: &mut Context<P>) {
        match token {
            SqlToken::DecisionLogged { transaction } => {
                self.decisions.committed.push(transaction);
                ctx.output(SqlEvent::Decided { node: ctx.id(), transaction });
                ctx.set_timer(ANNOUNCE_AFTER, SqlTimer::Announce { transaction });
            }
            SqlToken::DecisionsRecovered => self.decisions.is_recovering = false,
            token => unreachable!("a query proxy does not ask for {token:?}"),
        }
    }

    /// Answers a shard that is in doubt, unless the transaction is still being decided.
    pub fn on_inquire<P: SqlHost>(&self, shard: NodeId, transaction: TransactionId, ctx: &mut Context<P>) {
        let commits = self.decisions.committed.contains(transaction);
        if !self.decisions.is_recovering && (commits || !self.transactions.contains_key(&transaction)) {
            ctx.send(shard, SqlMessage::Verdict { transaction, commits });
        }
    }
}
