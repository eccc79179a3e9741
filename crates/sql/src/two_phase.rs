//! What a shard keeps of two-phase commit: the parts that it has prepared, and the transactions that it has decided.
//!
//! Both are made by entries of the binlog, so they are as durable and as replicated as rows, and travel with every copy of the
//! tables. A transaction without a decision counts as aborted (presumed abort; Mohan, Lindsay and Obermarck, TODS 1986).

use crate::binlog::{Logged, Stage};
use faultline_engine::{NodeId, PagedLog};
use faultline_workload::transaction::TransactionId;
use std::fmt;
use std::rc::Rc;

/// Decisions that a shard or a coordinator remembers. A participant that asks about an older one is told that it was aborted.
const DECISIONS_MAX: usize = 1 << 20;

/// The shard that decides a transaction, and its epoch when the transaction ran there. An older primary must not answer for it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Decider {
    pub shard: u16,
    pub epoch: u32,
}

impl Decider {
    /// The value of `shard` if a query proxy decides. `epoch` then holds the proxy's node id.
    const PROXY: u16 = u16::MAX;

    pub fn of_proxy(proxy: NodeId) -> Decider {
        Decider { shard: Decider::PROXY, epoch: proxy.0.into() }
    }

    /// The query proxy that decides, in textbook two-phase commit.
    pub fn proxy(self) -> Option<NodeId> {
        (self.shard == Decider::PROXY).then_some(NodeId(self.epoch as u16))
    }

    /// As the field `after` of a prepare has it.
    pub fn to_word(self) -> u64 {
        u64::from(self.shard) << 32 | u64::from(self.epoch)
    }

    pub fn of_word(word: u64) -> Decider {
        Decider { shard: (word >> 32) as u16, epoch: word as u32 }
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
            Stage::Commit => {}
            Stage::Decide => self.decided.push(logged.id),
            Stage::Prepare(_) => self.prepared.push(Rc::clone(logged)),
            Stage::CommitPrepared | Stage::AbortPrepared => self.prepared.retain(|part| part.id != logged.id),
        }
    }

    /// The parts whose outcome the shard does not know.
    pub fn prepared(&self) -> &[Rc<Logged>] {
        &self.prepared
    }

    pub fn is_decided(&self, id: TransactionId) -> bool {
        self.decided.contains(id)
    }
}
