//! Explains why a request failed or was slow, starting from the node at the end of its critical path.
//!
//! At that node, the cause is a fault, an error that the node raised, or queueing. If the request waited for
//! other requests or for replicas, whose messages do not carry its id, the search follows the node's own
//! dependencies.

use super::Diagnosis;
use super::call_tree::{Visit, Window};
use super::cause::{Finding, Mechanism};
use super::lock_waits::{StuckLocks, stuck_locks_at};
use super::status::trouble_of;
use super::suspects::Hit;
use crate::measuring::trouble::Trouble;
use faultline_describe::status::{Belief, Obstacle};
use faultline_engine::{NodeId, SimDuration};
use faultline_scenario::design::Content;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_scenario::names::NodeRole;
use faultline_scenario::schema::ReplicationMode;
use faultline_workload::operation::{Cause as Error, KeyId};
use std::cmp::Reverse;

/// Maximum number of nodes that one search for a bottleneck visits.
const VISITED_MAX: usize = 64;

impl Diagnosis<'_> {
    /// Explains why a request for `key` failed. `path` is the request's critical path.
    pub(super) fn failure(&self, path: &[Visit], key: KeyId) -> Finding {
        let end = path[path.len() - 1];
        let mut finding = self
            .delay(path, key)
            .unwrap_or_else(|| self.explain_by_earlier_fault(end, key).through(&intermediate_nodes(path)));
        if finding.fault.is_none()
            && matches!(finding.mechanism, Mechanism::ShortTimeout | Mechanism::NoQuorum)
            && let Some(broker) = self.broker_without_quorum(finding.root.node)
        {
            let trouble = Trouble::Refuses(Error::NotEnoughReplicas);
            finding = Finding::new(Mechanism::NoQuorum, broker, trouble).through(&intermediate_nodes(path));
        }
        let is_refused = end.error == Some(Error::Overloaded) && self.kind_of(end.node) == Kind::Service;
        let is_elsewhere = self.view.part_of(finding.root.node) != self.view.part_of(end.node);
        finding.refused_by = (is_refused && is_elsewhere).then_some(end.node);
        finding
    }

    /// Returns a broker of a log, at or downstream of `node`, whose minimum of in-sync replicas exceeds its
    /// replication factor.
    fn broker_without_quorum(&self, node: NodeId) -> Option<NodeId> {
        let own = self.view.part_of(node);
        let lacks_replicas = |part: &usize| {
            matches!(&self.view.blueprint.design.parts[*part].content, Content::EventLog(log)
                if log.in_sync.as_ref().is_some_and(|set| set.min_replicas > log.replication))
        };
        self.view.nodes_of([own].into_iter().chain(self.downstream_parts(own)).find(lacks_replicas)?).next()
    }

    /// Explains a slow or failed request by a fault, error or queue that was present while it was in flight.
    /// Returns `None` if there was none.
    pub(super) fn delay(&self, path: &[Visit], key: KeyId) -> Option<Finding> {
        let end = path[path.len() - 1];
        let direct = self.hit_on_call(end.caller, end.node, end.window);
        // A node that returned an error was neither stopped nor partitioned, unless it was just starting.
        let is_fault = |hit: &Hit| match end.error {
            None
            | Some(Error::TimedOut | Error::DeadlinePassed | Error::ConnectionRefused | Error::Restoring) => {
                true
            }
            Some(Error::Overloaded | Error::RowLocked | Error::TooManyConnections) => {
                hit.trouble == Some(Trouble::Slow)
            }
            Some(_) => false,
        };
        let inside = || {
            let mut visited = Vec::from_iter(path.iter().map(|visit| visit.node));
            let explain_error = end.error.and_then(|error| self.explain_error(end, error, key));
            Some(
                explain_error
                    .or_else(|| self.explain_queueing(end.node, end.window, &mut visited))?
                    .through(&[end.node]),
            )
        };
        let mut finding = match direct.filter(is_fault) {
            Some(hit) => self.explain_fault(hit, end.caller, end.window),
            None => inside()?,
        };
        finding.is_direct_hit = finding.fault.map(|fault| &self.faults[fault]).is_some_and(|fault| {
            let lasted = fault.ended.is_none_or(|ended| ended >= path[0].window.from);
            let is_overload = finding.root.trouble.is_of_load() || finding.root.overloads.is_some();
            fault.is_hard() && !is_overload && (lasted || direct.filter(is_fault).is_some())
        });
        Some(finding.through(&intermediate_nodes(path)))
    }

    /// Returns the downstream bottleneck that most of a node's in-flight requests are waiting for.
    pub(super) fn downstream_bottleneck(&self, node: NodeId) -> Option<NodeId> {
        let now = Window { from: self.view.now(), to: self.view.now() };
        let root = self.search_callees(node, now, &mut vec![node])?.root;
        // When a cache is down, requests wait for it only briefly. The bottleneck is the overloaded store
        // behind it.
        let is_bypassed = self.is_optional_cache(root.node);
        let mut behind = self.downstream_nodes(node, None, now).into_iter().filter(|_| is_bypassed);
        Some(behind.find(|other| self.history.saturated_since(*other, now).is_some()).unwrap_or(root.node))
    }

    /// Whether a node belongs to an optional cache, which its callers can bypass.
    pub(super) fn is_optional_cache(&self, node: NodeId) -> bool {
        self.view
            .blueprint
            .design
            .wires_to(self.view.part_of(node))
            .any(|wire| matches!(wire.meaning, Meaning::Caches | Meaning::Counts))
    }

    /// Returns the caller's cache timeout, if the caller is a service and `node` is an optional cache.
    pub(super) fn cache_timeout(&self, caller: NodeId, node: NodeId) -> Option<SimDuration> {
        match &self.view.blueprint.design.parts[self.view.part_of(caller)].content {
            Content::Service(service) if self.is_optional_cache(node) => {
                Some(SimDuration::from_ms_f64(service.cache_timeout_ms))
            }
            _ => None,
        }
    }

    /// Explains an error that a node raised. Returns `None` if the error is only a symptom of waiting, such
    /// as a timeout.
    fn explain_error(&self, end: Visit, error: Error, key: KeyId) -> Option<Finding> {
        use Error::*;
        let Visit { node, window, .. } = end;
        let own = |mechanism, trouble| Finding::new(mechanism, node, trouble);
        Some(match error {
            Overloaded if self.kind_of(node) == Kind::Queue => {
                self.explain_backlog(self.view.part_of(node), window)?
            }
            TimedOut | DeadlinePassed | Overloaded | PoolTimedOut | ClientBusy | TooManyConnections
            | RowLocked | ConnectionRefused | ConnectionReset | RunEnded => return None,
            ServerError if let Some(finding) = self.explain_by_faulty_version(node, window) => finding,
            ServerError => {
                let mut errors = self
                    .faults_in(window)
                    .filter(|(_, fault)| matches!(fault.spec, FaultSpec::Errors { .. }));
                let fault = errors.find(|(_, fault)| fault.commands(self.view, node));
                Finding::new(Mechanism::Errors, node, Trouble::Errors).by(fault.map(|(fault, _)| fault))
            }
            DiskFull => self.explain_full_disk(node, window),
            StatementFailed if let Some(fault) = self.statement_behind(node, window) => {
                let store =
                    self.view.world.node_ids().find(|own| self.faults[fault].commands(self.view, *own));
                Finding::new(Mechanism::SchemaMismatch, store.unwrap_or(node), Trouble::Refuses(error))
                    .by(Some(fault))
            }
            StatementFailed if let Some(fault) = self.deploy_of_statements(node, window) => {
                let store = self
                    .view
                    .world
                    .node_ids()
                    .find(|own| self.database_of(*own).is_some_and(|sql| !sql.tables.is_empty()));
                Finding::new(Mechanism::SchemaMismatch, store.unwrap_or(node), Trouble::Refuses(error))
                    .by(Some(fault))
            }
            Throttled => own(Mechanism::Throttling, Trouble::NoRoom),
            Deadlock | SerializationFailure => own(Mechanism::Conflicts, Trouble::Conflicts),
            BallotLost => own(Mechanism::Contention, Trouble::Conflicts),
            NoBackend | CircuitOpen => self.explain_fail_fast(end, error, key),
            LeaseLost => self.explain_lease_expiry(end, key),
            NotPrimary | NoPrimary | StaleMap | BufferGivenUp | Restoring | ReplicaBehind
            | TransactionLost | PartialCommit | CompensationFailed | TooFewReplicas | NotEnoughReplicas => {
                self.explain_unavailable_store(end, error, key)
            }
            _ => {
                let hit = self.hit_among(&[node], window).filter(|hit| hit.trouble.is_none());
                Finding::new(Mechanism::Refusal(error), node, Trouble::Refuses(error))
                    .by(hit.map(|hit| hit.fault))
            }
        })
    }

    /// Returns the operator's latest statement in a database that a node belongs to or calls.
    fn statement_behind(&self, node: NodeId, window: Window) -> Option<usize> {
        let nodes = [node].into_iter().chain(self.downstream_nodes(node, None, window));
        nodes.filter_map(|own| self.statement_at(own, window)).max()
    }

    /// Explains a refused write by the full disk, and by what has filled it: a peer that is away, or an operation.
    fn explain_full_disk(&self, asked: NodeId, window: Window) -> Finding {
        let space = |node: NodeId| self.view.node(node).space();
        let stores = [asked].into_iter().chain(self.view.nodes_of(self.view.part_of(asked)));
        let full = Vec::from_iter(stores.filter(|own| space(*own).is_some_and(|space| space.is_full())));
        let node = full.first().copied().unwrap_or(asked);
        let is_by_rows = space(node).is_some_and(|own| own.is_full() && own.capacity <= Some(own.rows));
        let peers = Vec::from_iter(
            self.group_of(node).into_iter().filter(|peer| !full.contains(peer) && !is_by_rows),
        );
        let away = self.suspect(&peers, window).filter(|hit| hit.trouble.is_some());
        let fault = away.or_else(|| self.operation_in(self.view.part_of(node), window)).map(|hit| hit.fault);
        let finding = Finding { others: full, ..Finding::new(Mechanism::DiskFull, node, Trouble::DiskFull) };
        Finding { peer: away.map(|hit| hit.node), ..finding }.by(fault)
    }

    /// Explains a rejection by a load balancer with no backend in rotation, or by an open circuit breaker. If
    /// a downstream fault or overload is still present, that is reported as the cause.
    fn explain_fail_fast(&self, end: Visit, error: Error, key: KeyId) -> Finding {
        let Visit { node, window, .. } = end;
        let own_part =
            self.database_of(node).map(|_| self.needed_in(self.view.part_of(node), Some(key), window));
        let mut behind = own_part.unwrap_or_else(|| self.downstream_nodes(node, Some(key), window));
        behind.retain(|other| *other != node);
        let left_out = match self.view.node(node).belief(self.view.time(node)) {
            Some(Belief::Backends { left_out, .. }) => left_out,
            _ => Vec::new(),
        };
        let healthy =
            left_out.iter().copied().find(|backend| self.hit_on_call(node, *backend, window).is_none());
        let further = Vec::from_iter(
            behind.iter().copied().filter(|other| healthy.is_none() || !left_out.contains(other)),
        );
        if let Some(hit) = self.hit_among(&further, window) {
            return self.explain_fault(hit, node, window);
        }
        let mut saturated =
            behind.iter().filter_map(|other| Some((*other, self.history.saturated_since(*other, window)?)));
        if let Some((full, since)) = saturated.next_back() {
            return self.overload(full, Trouble::Full, since, window);
        }
        let earlier = healthy.and_then(|backend| self.hit_on_call(node, backend, window.since_start()));
        let fault = earlier.or_else(|| self.suspect(&behind, window)).map(|hit| hit.fault);
        let finding = match healthy.or(behind.first().copied()) {
            Some(backend) if error == Error::NoBackend => {
                Finding::new(Mechanism::Ejection, node, Trouble::LeavesOut { backend }).with_peer(backend)
            }
            _ => Finding::new(Mechanism::CircuitBreaker, node, Trouble::Refuses(error)),
        };
        finding.by(fault)
    }

    /// Explains an expired lease by a fault at the primary, at the configuration service, or in their clocks.
    fn explain_lease_expiry(&self, end: Visit, key: KeyId) -> Finding {
        let mut nodes = self.needed_in(self.view.part_of(end.node), Some(key), end.window);
        nodes.retain(|node| *node == end.node || matches!(self.role_of(*node), NodeRole::Config(_)));
        let hit = self
            .hit_among(&nodes, end.window)
            .or_else(|| self.hit_on_clocks(&nodes, end.window.since_start()))
            .or_else(|| self.suspect(&nodes, end.window));
        let (node, trouble) =
            hit.and_then(|hit| Some((hit.node, hit.trouble?))).unwrap_or((end.node, Trouble::NoPrimary));
        let others =
            nodes.into_iter().filter(|other| self.hit_on_node(*other, end.window).is_some()).collect();
        let finding = Finding { others, ..Finding::new(Mechanism::LeaseExpiry, node, trouble) };
        finding.with_peer(end.node).by(hit.map(|hit| hit.fault))
    }

    /// Explains an error caused by a store's loss of its primary, its quorum or a transaction.
    fn explain_unavailable_store(&self, end: Visit, error: Error, key: KeyId) -> Finding {
        let Visit { node, window, .. } = end;
        let part = self.view.part_of(node);
        let is_store =
            matches!(self.kind_of(node), Kind::Database | Kind::Ring | Kind::EventLog | Kind::Cache);
        let nodes = if is_store {
            self.needed_in(part, Some(key), window)
        } else {
            self.downstream_nodes(node, Some(key), window)
        };
        let lacks_quorum = matches!(error, Error::TooFewReplicas | Error::NotEnoughReplicas);
        let of_clocks = || match self.database_of(node) {
            Some(_) => self.hit_on_clocks(&nodes, window.since_start()),
            None => self.hit_on_election_timers(&nodes, window),
        };
        // A slow node or link does not remove a primary, so prefer an operation or a clock fault.
        let is_gone = |hit: &Hit| !matches!(hit.trouble, Some(Trouble::Slow | Trouble::BadLink { .. }));
        // A statement can delay a replica, but takes no primary away.
        let is_possible = |hit: &Hit| {
            error == Error::ReplicaBehind || !matches!(self.faults[hit.fault].spec, FaultSpec::Sql { .. })
        };
        let hit = self.suspect(&nodes, window).filter(is_possible);
        let others = || self.operation_in(part, window.since_start()).filter(is_possible).or_else(of_clocks);
        if let Some(hit) = hit.filter(is_gone).or_else(others).or(hit) {
            // The node had already detected the failure, and returned an error without waiting.
            let finding = self.explain_fault(hit, hit.node, window);
            let is_restored = |own: &&NodeId| matches!(self.faults[hit.fault].spec, FaultSpec::Restore { shard, .. } if self.role_of(**own).numbers().0 == Some(shard.into()));
            let server = nodes.iter().find(is_restored).or(nodes.first()).copied().unwrap_or(node);
            return match finding.mechanism {
                _ if lacks_quorum || self.lacks_majority(node, &nodes, window) => {
                    Finding { mechanism: Mechanism::NoQuorum, ..finding }
                }
                _ if hit.trouble.is_none() => self.explain_fault(hit, server, window),
                _ => finding,
            };
        }
        if let Some((full, since)) =
            nodes.iter().find_map(|other| Some((*other, self.history.recently_saturated(*other, window)?)))
        {
            return self.overload(full, Trouble::Full, since, window);
        }
        let (mechanism, trouble) = match error {
            _ if lacks_quorum => (Mechanism::NoQuorum, Trouble::Refuses(error)),
            Error::NotPrimary | Error::NoPrimary
                if self.database_of(node).is_some_and(|database| database.has_raft()) =>
            {
                (Mechanism::Election, Trouble::NoPrimary)
            }
            _ => (Mechanism::Refusal(error), Trouble::Refuses(error)),
        };
        Finding::new(mechanism, node, trouble)
    }

    /// Whether a partition leaves `node` able to reach at most half of the Raft servers among `nodes`.
    fn lacks_majority(&self, node: NodeId, nodes: &[NodeId], window: Window) -> bool {
        let servers = Vec::from_iter(
            nodes.iter().copied().filter(|server| self.view.blueprint.directory.is_raft_server(*server)),
        );
        let is_cut = |server: &&NodeId| {
            matches!(
                self.hit_on_link(**server, node, window),
                Some(Hit { trouble: Some(Trouble::CutOff { .. }), .. })
            )
        };
        !servers.is_empty() && 2 * servers.iter().filter(is_cut).count() >= servers.len()
    }

    /// Explains queueing at a node that has no fault itself: by CPU saturation, a slow dependency, locks or a
    /// full pool.
    fn explain_queueing(&self, node: NodeId, window: Window, visited: &mut Vec<NodeId>) -> Option<Finding> {
        if let Some(since) = self.history.saturated_since(node, window) {
            // Bursts queue for the cores of a busy node too, while most of its requests wait for a full callee.
            let queued = self.view.world.body(node).machine().queue_len();
            let mostly_waits =
                self.view.node(node).gauges().in_flight.is_some_and(|count| count > 2 * queued);
            let behind = mostly_waits.then(|| self.search_callees(node, window, visited)).flatten();
            let behind = behind
                .filter(|found| found.root.trouble.is_of_load() && !self.is_optional_cache(found.root.node));
            return behind.or_else(|| Some(self.overload(node, Trouble::Full, since, window)));
        }
        if let Some((Obstacle::DiskReads, since)) = self.history.obstacle(node, window) {
            return Some(self.overload(node, Trouble::DiskReads, since, window));
        }
        let behind = match self.search_callees(node, window, visited) {
            Some(awaited) if !self.is_optional_cache(awaited.root.node) => Some(awaited),
            awaited => self.search_replicas(node, window).or(awaited),
        };
        behind
            .or_else(|| self.search_rate_limiter(node, window))
            .or_else(|| self.explain_by_slow_version(node, window))
            .or_else(|| self.explain_lock_wait(node, window))
            .or_else(|| {
                let (obstacle, since) = self.history.obstacle(node, window)?;
                if obstacle == Obstacle::TableLock {
                    let fault = self.operation_in(self.view.part_of(node), window).map(|hit| hit.fault);
                    return Some(Finding::new(Mechanism::MetadataLock, node, Trouble::TableLock).by(fault));
                }
                // A pool fills up while its calls hang, and stays full briefly after they stop hanging.
                let hit = self
                    .hit_among(&self.downstream_nodes(node, None, window), Window { from: since, ..window });
                let hit = hit.filter(|hit| {
                    obstacle == Obstacle::PoolExhausted
                        && self.faults[hit.fault].began <= since + self.history.interval()
                });
                Some(match hit {
                    Some(hit) => self.explain_fault(hit, node, window),
                    None => self.overload(node, trouble_of(obstacle), since, window),
                })
            })
    }

    /// Searches a node's callees for the cause of its delay, starting with the callee that has the most
    /// outstanding calls. Optional caches are searched last.
    fn search_callees(&self, node: NodeId, window: Window, visited: &mut Vec<NodeId>) -> Option<Finding> {
        let mut awaited = self.view.node(node).awaited(node);
        awaited.sort_unstable();
        let mut callees = Vec::from_iter(awaited.chunk_by(|one, other| one == other));
        callees.sort_by_key(|calls| (self.is_optional_cache(calls[0]), Reverse(calls.len())));
        callees.into_iter().map(|calls| calls[0]).find_map(|callee| {
            if let Some(hit) = self.hit_on_call(node, callee, window) {
                return Some(self.explain_fault(hit, node, window));
            }
            if visited.contains(&callee) || visited.len() >= VISITED_MAX {
                return None;
            }
            visited.push(callee);
            Some(self.explain_queueing(callee, window, visited)?.through(&[callee]))
        })
    }

    /// Finds a fault or an overload at the replicas that a node waits for, or at the log that it publishes
    /// to. Works even if those calls have already timed out.
    fn search_replicas(&self, node: NodeId, window: Window) -> Option<Finding> {
        let peers = match self.role_of(node) {
            NodeRole::RingNode(_) | NodeRole::Broker(_) => self.group_of(node),
            NodeRole::Mysql { .. } => {
                let database = self.database_of(node)?;
                let waits =
                    database.has_raft() || database.replication_in_effect() != ReplicationMode::Asynchronous;
                if waits { self.group_of(node) } else { Vec::new() }
            }
            _ => {
                let design = &self.view.blueprint.design;
                let logs = design
                    .called_by(self.view.part_of(node))
                    .filter(|wire| design.kind_of(wire.to) == Kind::EventLog);
                logs.flat_map(|wire| self.view.nodes_of(wire.to)).collect()
            }
        };
        let mut hits = peers
            .iter()
            .filter(|peer| **peer != node)
            .filter_map(|peer| self.hit_on_call(node, *peer, window));
        let hit = hits.next().or_else(|| self.hit_on_election_timers(&peers, window));
        hit.map(|hit| self.explain_fault(hit, node, window)).or_else(|| {
            let (full, since) =
                peers.iter().find_map(|peer| Some((*peer, self.history.saturated_since(*peer, window)?)))?;
            Some(self.overload(full, Trouble::Full, since, window))
        })
    }

    /// Finds a fault at the cache that holds a node's rate-limit counters. Calls to that cache carry no
    /// request id, so traces miss them.
    fn search_rate_limiter(&self, node: NodeId, window: Window) -> Option<Finding> {
        let wires = self.view.blueprint.design.called_by(self.view.part_of(node));
        let mut counters =
            wires.filter(|wire| wire.meaning == Meaning::Counts).flat_map(|wire| self.view.nodes_of(wire.to));
        let hit = counters.find_map(|counter| self.hit_on_call(node, counter, window))?;
        Some(self.explain_fault(hit, node, window))
    }

    /// Explains a lock wait at a database server by a cross-shard deadlock, or by an abandoned or in-doubt transaction.
    /// Returns `None` if there is none of these.
    fn explain_lock_wait(&self, node: NodeId, window: Window) -> Option<Finding> {
        self.view.server(node)?;
        let is_in_doubt = self.view.node(node).in_doubt_since().is_some_and(|since| since < window.from);
        match stuck_locks_at(self.view, node) {
            Some(StuckLocks::DeadlockAcrossShards) => {
                Some(Finding::new(Mechanism::DistributedDeadlock, node, Trouble::Conflicts))
            }
            idle if idle.is_some() || is_in_doubt => {
                let part = self.view.part_of(node);
                let callers = self.view.blueprint.design.callers_of(part).chain([part]);
                let holders = Vec::from_iter(callers.flat_map(|caller| self.view.nodes_of(caller)));
                let hit = self.suspect(&holders, window);
                Some(
                    Finding::new(Mechanism::AbandonedLocks, node, Trouble::HotRow)
                        .by(hit.map(|hit| hit.fault)),
                )
            }
            _ => None,
        }
    }

    /// Explains a failure at a node that showed no problem at the time. Blames an earlier fault at or near the node, or
    /// else an overload, a refusal or too short a timeout.
    fn explain_by_earlier_fault(&self, end: Visit, key: KeyId) -> Finding {
        let Visit { caller, node, window, error, .. } = end;
        let near = [
            self.needed_in(self.view.part_of(node), Some(key), window),
            self.downstream_nodes(node, Some(key), window),
        ];
        let near = [vec![node], near.concat()].concat();
        let hit = self.hit_on_link(node, caller, window).or_else(|| self.suspect(&near, window));
        let hit = hit.or_else(|| self.hit_on_link(node, caller, window.since_start()));
        if let Some(hit) = hit.or_else(|| self.hit_on_election_timers(&near, window)) {
            return self.explain_fault(hit, if hit.node == node { caller } else { node }, window);
        }
        let trouble = match error {
            Some(Error::RowLocked) => Trouble::HotRow,
            Some(Error::PoolTimedOut | Error::TooManyConnections) => Trouble::NoRoom,
            Some(Error::Overloaded) if self.view.node(node).refusal(self.view.now()).is_some() => {
                Trouble::NoRoom
            }
            // These refuse requests above their limit of concurrent ones, however idle their cores are.
            Some(Error::Overloaded)
                if matches!(self.kind_of(node), Kind::Ring | Kind::Service)
                    && self.history.recently_saturated(node, window).is_none() =>
            {
                Trouble::NoRoom
            }
            Some(Error::Overloaded) => Trouble::Full,
            Some(error @ (Error::ConnectionRefused | Error::ConnectionReset | Error::ClientBusy)) => {
                return Finding::new(Mechanism::Refusal(error), node, Trouble::Refuses(error));
            }
            _ if self.load_in(window).is_some()
                || self.history.recently_saturated(node, window).is_some() =>
            {
                Trouble::Full
            }
            _ => return Finding::new(Mechanism::ShortTimeout, node, Trouble::TooSlow),
        };
        self.overload(node, trouble, window.from, window)
    }
}

/// Returns the intermediate nodes of a critical path, without the client and the last node.
fn intermediate_nodes(path: &[Visit]) -> Vec<NodeId> {
    path[..path.len() - 1].iter().skip(1).map(|visit| visit.node).collect()
}
