//! A shard's two-phase commit records: its prepared transactions and its commit decisions.
//!
//! Binlog entries create both, so they are as durable and as replicated as rows, and travel with every copy
//! of the tables. A transaction without a decision counts as aborted (presumed abort; Mohan, Lindsay and
//! Obermarck, TODS 1986).

use crate::binlog::{CommitStep, Logged};
use faultline_engine::{NodeId, PagedLog};
use faultline_workload::transaction::TransactionId;
use std::fmt;
use std::rc::Rc;

/// Number of commit decisions that a shard or coordinator remembers. A participant that asks about an older
/// transaction is told that it was aborted.
const DECISIONS_MAX: usize = 1 << 20;

/// The shard that decides a two-phase commit, and its epoch when the transaction ran there. A primary of an
/// older epoch must not answer for the transaction.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Decider {
    Shard {
        shard: u16,
        epoch: u32,
    },
    /// A query proxy, in textbook two-phase commit.
    Proxy(NodeId),
}

impl Decider {
    /// Encodes it as the operand of a prepare request, [`Request::after`](faultline_workload::operation::Request::after).
    pub fn to_word(self) -> u64 {
        match self {
            Decider::Shard { shard, epoch } => u64::from(shard) << 32 | u64::from(epoch),
            Decider::Proxy(proxy) => u64::from(u16::MAX) << 32 | u64::from(proxy.0),
        }
    }

    pub fn of_word(word: u64) -> Decider {
        match (word >> 32) as u16 {
            u16::MAX => Decider::Proxy(NodeId(word as u16)),
            shard => Decider::Shard { shard, epoch: word as u32 },
        }
    }
}

/// The transactions that a shard or a coordinator has decided to commit.
#[derive(Clone)]
pub struct DecisionLog(PagedLog<TransactionId>);

impl Default for DecisionLog {
    fn default() -> DecisionLog {
        DecisionLog(PagedLog::starting_at(0, DECISIONS_MAX))
    }
}

impl DecisionLog {
    pub fn push(&mut self, id: TransactionId) {
        self.0.push(id);
    }

    pub fn contains(&self, id: TransactionId) -> bool {
        self.0.iter().any(|decided| *decided == id)
    }
}

#[derive(Clone, Default)]
pub struct Records {
    prepared: Vec<Rc<Logged>>,
    decided: DecisionLog,
}

impl fmt::Debug for Records {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "{} prepared", self.prepared.len())
    }
}

impl Records {
    pub fn apply(&mut self, logged: &Rc<Logged>) {
        match logged.stage {
            CommitStep::Commit => {}
            CommitStep::Decide => self.decided.push(logged.id),
            CommitStep::Prepare(_) => self.prepared.push(Rc::clone(logged)),
            CommitStep::CommitPrepared | CommitStep::AbortPrepared => {
                self.prepared.retain(|part| part.id != logged.id)
            }
        }
    }

    /// Returns the prepared transactions whose outcome the shard does not know.
    pub fn prepared(&self) -> &[Rc<Logged>] {
        &self.prepared
    }

    pub fn is_decided(&self, id: TransactionId) -> bool {
        self.decided.contains(id)
    }
}
