//! Process and real-time edges. They start only at committed transactions, because one with an unknown
//! outcome may still be running.

use super::Inference;
use crate::calls::Value;
use crate::dependencies::{Dependency, Order, TransactionOutcome};
use std::collections::BTreeMap;

impl Inference<'_> {
    pub(super) fn timing(&mut self, order: Order) {
        if order >= Order::Process {
            self.process_edges(order);
        }
        if order == Order::RealTime {
            self.real_time_edges();
        }
    }

    fn process_edges(&mut self, order: Order) {
        let mut latest = BTreeMap::new();
        for (index, recorded) in (0..).zip(self.history) {
            if recorded.fate == TransactionOutcome::Aborted || recorded.process == Value::Nil {
                continue;
            }
            // Real-time edges include those of processes, wherever the invocation is known.
            if let Some(previous) = latest.get(&recorded.process)
                && (order == Order::Process || recorded.invoked.is_none())
            {
                self.links.add(*previous, index, Dependency::Process, 0);
            }
            if recorded.fate == TransactionOutcome::Committed {
                latest.insert(&recorded.process, index);
            }
        }
    }

    fn real_time_edges(&mut self) {
        let history = self.history;
        let begun: Vec<u32> = (0..)
            .zip(history)
            .filter(|(_, recorded)| {
                recorded.fate != TransactionOutcome::Aborted && recorded.invoked.is_some()
            })
            .map(|(index, _)| index)
            .collect();
        let relays = self.links.relays(&begun);
        for (index, recorded) in
            (0..).zip(history).filter(|(_, recorded)| recorded.fate == TransactionOutcome::Committed)
        {
            let later =
                begun.partition_point(|other| history[*other as usize].invoked < Some(recorded.completed));
            if later < begun.len() {
                self.links.add(index, relays + later as u32, Dependency::RealTime, 0);
            }
        }
    }
}
