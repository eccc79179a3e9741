//! Transactions that were aborted before their first statement ran.
//!
//! On a real connection, an abort cannot overtake a statement. Here messages are processed on several cores,
//! so it can, and the late statement would open a transaction that never ends.

use faultline_workload::transaction::TransactionId;
use std::collections::VecDeque;

/// Maximum number of aborted transactions remembered. If a forgotten one is opened by a late statement, the
/// idle time-out ends it.
const REMEMBERED_MAX: usize = 256;

#[derive(Clone, Default)]
pub(crate) struct Abandoned(VecDeque<TransactionId>);

impl Abandoned {
    pub fn note(&mut self, id: TransactionId) {
        if self.0.len() == REMEMBERED_MAX {
            self.0.pop_front();
        }
        self.0.push_back(id);
    }

    pub fn has(&self, id: TransactionId) -> bool {
        self.0.contains(&id)
    }
}
