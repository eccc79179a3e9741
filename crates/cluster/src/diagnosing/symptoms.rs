//! Finds a cause for failures while no node is down, cut off or saturated, from the error that the users got.

use super::root_cause::Diagnosis;
use crate::measuring::trouble::{RootCause, Trouble};
use faultline_describe::activity::Activity;
use faultline_engine::{NodeId, SimDuration};
use faultline_scenario::kind::Kind;
use faultline_workload::operation::Cause;
use std::cmp::Reverse;

impl Diagnosis<'_> {
    /// Finds a node on the request path whose process has restarted within `span`. Such an outage can fall
    /// between two diagnoses.
    pub fn restarted_within(&self, span: SimDuration) -> Option<RootCause> {
        let node = self
            .view
            .world
            .node_ids()
            .find(|node| self.has_restarted_within(*node, span) && self.is_on_request_path(*node))?;
        Some(RootCause { node, trouble: Trouble::Killed, through: Vec::new(), overloads: None })
    }

    /// Finds a service that has answered with injected errors within `span`. Such a fault can fall between
    /// two diagnoses.
    pub fn erred_within(&self, span: SimDuration) -> Option<RootCause> {
        let (node, _) = self
            .view
            .nodes()
            .find(|(_, role)| role.gauges().erred_at.is_some_and(|at| self.view.now().since(at) <= span))?;
        Some(RootCause { node, trouble: Trouble::Errors, through: Vec::new(), overloads: None })
    }

    /// Returns the node that most likely caused an error, and its trouble.
    pub fn cause_of(&self, error: Cause) -> Option<RootCause> {
        use Cause::*;
        let is_of = |kinds: &'static [Kind]| {
            move |node: &NodeId| kinds.contains(&self.view.blueprint.design.kind_of(self.view.part_of(*node)))
        };
        let running = || self.view.running_nodes().map(|(node, _)| node);
        let busiest = |kinds| {
            running()
                .filter(is_of(kinds))
                .max_by(|a, b| self.loads[a.index()].total_cmp(&self.loads[b.index()]))
        };
        let waited_for = || self.end_of_longest_wait();
        let (node, trouble) = match error {
            TimedOut | DeadlinePassed | PoolTimedOut | ClientBusy => (waited_for(), Trouble::TooSlow),
            NoPrimary | NotPrimary | LeaseLost | BufferGivenUp => {
                (self.without_primary(), Trouble::NoPrimary)
            }
            Deadlock | SerializationFailure | RowLocked | BallotLost => (
                running().find(|node| self.view.is_primary(*node)).or_else(|| busiest(&[Kind::Ring])),
                Trouble::Conflicts,
            ),
            CircuitOpen => {
                let is_open = |node: &NodeId| matches!(self.activity(*node), Some(Activity::BreakerOpen));
                (running().find(is_open), Trouble::Refuses(error))
            }
            NoBackend => (busiest(&[Kind::LoadBalancer]), Trouble::Refuses(error)),
            NotEnoughReplicas => (busiest(&[Kind::EventLog]), Trouble::Refuses(error)),
            Throttled | ServerError => {
                (busiest(&[Kind::ThirdParty]).or_else(|| busiest(&[Kind::Service])), Trouble::Refuses(error))
            }
            Overloaded => (
                running()
                    .filter(|node| !self.view.node(*node).profile().is_client)
                    .max_by(|a, b| self.loads[a.index()].total_cmp(&self.loads[b.index()])),
                Trouble::Full,
            ),
            TooManyConnections => (busiest(&[Kind::Database]), Trouble::NoRoom),
            _ => (None, Trouble::Refuses(error)),
        };
        let stores = || {
            busiest(&[Kind::Database, Kind::Ring])
                .or_else(|| busiest(&[Kind::Cache, Kind::ObjectStore, Kind::EventLog, Kind::Queue]))
        };
        let node = node.or_else(stores).or_else(waited_for)?;
        Some(RootCause { node, trouble, through: Vec::new(), overloads: None })
    }

    fn activity(&self, node: NodeId) -> Option<Activity> {
        self.view.node(node).activity(self.view.time(node))
    }

    /// Follows the requests from the users to the last node that most of them wait for.
    fn end_of_longest_wait(&self) -> Option<NodeId> {
        let mut path: Vec<NodeId> = Vec::new();
        let mut callers: Vec<NodeId> = self.view.clients().collect();
        loop {
            let mut awaited =
                Vec::from_iter(callers.iter().flat_map(|caller| self.view.node(*caller).awaited(*caller)));
            awaited.retain(|node| !path.contains(node));
            awaited.sort_unstable();
            let Some(most) = awaited.chunk_by(|a, b| a == b).min_by_key(|same| Reverse(same.len())) else {
                return path.pop();
            };
            path.push(most[0]);
            callers = vec![most[0]];
        }
    }

    /// Finds a server of a shard that has no primary.
    fn without_primary(&self) -> Option<NodeId> {
        let leaderless = self.view.nodes().find_map(|(node, role)| {
            let servers = role.server()?.servers;
            (!servers.iter().any(|server| self.view.is_primary(*server))).then_some(node)
        });
        leaderless.or_else(|| {
            self.view
                .world
                .node_ids()
                .find(|node| matches!(self.activity(*node), Some(Activity::MemoryReplica)))
        })
    }
}
