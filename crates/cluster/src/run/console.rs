//! The statements that somebody types during a run.

use super::ClusterRun;
use super::second_runs::Act;
use crate::measuring::console::{ConsoleClient, Exchange};
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_node::table_rows::NodeRows;
use faultline_rows::key::Key;
use faultline_workload::operation::OperationId;
use std::rc::Rc;

/// How long a statement must stay blocked to count as waiting. The release of its lock may be on its way.
const BLOCKED_FOR: SimDuration = SimDuration::from_ms(20);

impl ClusterRun {
    /// Gives a client of the console the statements of a text, at the current simulated time.
    pub fn type_statements(&mut self, client: u8, text: &Rc<str>) {
        if self.is_here() {
            self.forget_outcome();
            self.second_runs.note(self.world().now(), Act::Type(client, Rc::clone(text)));
            self.simulation.type_statements(client, text);
        }
    }

    /// Returns the console's clients. There are none before the first statement.
    pub fn console(&self) -> &[ConsoleClient] {
        &self.simulation.console
    }

    /// Returns the marks of the rows whose write by a statement the ledger counts as lost.
    pub fn lost_writes_of<'e>(&self, exchange: &'e Exchange) -> Vec<&'e Key> {
        let (Some(writes), Some(history)) = (&self.simulation.watcher.writes, self.sql_history()) else {
            return Vec::new();
        };
        let ids = exchange.requests.iter().filter_map(|own| history.typed_request_of(*own));
        let is_lost = |mark: &&Key| {
            let row = self.blueprint().traffic.keys.row_ids().and_then(|all| all.known(mark));
            row.is_some_and(|(row, _)| ids.clone().any(|id| writes.ledger.loss_of(row, id.0).is_some()))
        };
        exchange.written.iter().filter(is_lost).collect()
    }

    pub fn rows_at(&self, node: NodeId) -> NodeRows<'_> {
        NodeRows { world: self.world(), node }
    }

    /// Returns the server at which a client's statement waits for a lock, and the operation that has opened the
    /// blocking transaction.
    pub fn blocker_of(&self, client: &ConsoleClient) -> Option<(NodeId, OperationId)> {
        let awaited = client.awaited()?;
        self.world().node_ids().find_map(|node| {
            let mut blocked = self.rows_at(node).blocked();
            blocked.find(|(id, _)| id.trunk().in_attempt(0) == awaited).map(|(_, blocker)| (node, blocker))
        })
    }

    /// Returns the time by which every typed statement will have its answer, or will wait for a lock, unless a fault
    /// begins or ends first. `None` if that is so already.
    pub fn console_settles_at(&self) -> Option<SimTime> {
        let awaited = |run: &ClusterRun| Vec::from_iter(run.console().iter().map(ConsoleClient::awaited));
        let is_settled = |run: &ClusterRun| {
            run.console().iter().all(|client| client.awaited().is_none() || run.blocker_of(client).is_some())
        };
        if awaited(self).iter().all(Option::is_none) {
            return None;
        }
        let mut copy = self.clone();
        copy.stop_diagnosing();
        loop {
            while !is_settled(&copy) {
                if copy.step(self.end).is_none() {
                    return Some(self.end).filter(|end| *end > self.world().now());
                }
            }
            let (time, waiting) = (copy.world().now(), awaited(&copy));
            if waiting.iter().any(Option::is_some) {
                let until = self.end.min(time + BLOCKED_FOR);
                while awaited(&copy) == waiting && is_settled(&copy) && copy.step(until).is_some() {}
            }
            if awaited(&copy) == waiting && is_settled(&copy) {
                return (time > self.world().now()).then_some(time);
            }
        }
    }
}
