//! The read-only methods of [`ClusterRun`]. Most of them delegate to an observer.

use super::{Bucket, ClusterRun};
use crate::building::blueprint::Blueprint;
use crate::diagnosing::blame::Blamed;
use crate::diagnosing::status;
use crate::measuring::capacity::Capacity;
use crate::measuring::flows::{Flow, Flows};
use crate::measuring::log_backlog::{self, LogNow};
use crate::measuring::summary;
use crate::measuring::transactions::{self, Audit};
use crate::measuring::trouble::Trouble;
use crate::measuring::user_figures::UserFigures;
use crate::measuring::view_counts::{self, PartitionNow, StoredOfService};
use crate::role::Role;
use crate::script::{self, Answer, Runner};
use faultline_check::history::Operation;
use faultline_check::views::Compared;
use faultline_describe::Describe;
use faultline_describe::status::{DiskGauges, EdgeCounts, Time};
use faultline_engine::{FaultId, NodeId, PagedVec, SimDuration, SimTime, Touched, World};
use faultline_ledger::loss::{Loss, LossCause};
use faultline_measure::cost::RoleCost;
use faultline_measure::effort::{Incident, Incidents, Part};
use faultline_measure::forecast::Forecast;
use faultline_measure::load::Spare;
use faultline_measure::recorder::{Recorder, operation};
use faultline_measure::summary::Summary;
use faultline_node::part;
use faultline_ring::row::Row;
use faultline_scenario::kind::Kind;
use faultline_workload::operation::{DERIVED, KeyId, Number, OperationId, OperationKind};
use std::collections::BTreeSet;

/// Accessors for a cluster's identity and current state.
impl ClusterRun {
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the format in which the design was written: `sharded_sql`, `gossip_ring` or `design`.
    pub fn kind(&self) -> &'static str {
        self.blueprint().design.kind
    }

    pub fn blueprint(&self) -> &Blueprint {
        self.simulation.blueprint()
    }

    pub fn world(&self) -> &World<Role> {
        self.simulation.world()
    }

    pub fn recorder(&self) -> &Recorder {
        self.simulation.recorder()
    }

    /// Returns the runner that plays the script or records snapshots of selected rows. `None` if the run does
    /// neither.
    pub fn runner(&self) -> Option<&Runner> {
        self.runner.as_deref()
    }

    pub fn trace_hash(&self) -> u64 {
        self.elsewhere.unwrap_or_else(|| self.world().trace_hash())
    }

    /// Whether this cluster is simulated locally, rather than by another worker.
    pub fn is_here(&self) -> bool {
        self.elsewhere.is_none()
    }

    pub fn events(&self) -> u64 {
        self.world().events()
    }

    pub fn next_event_time(&self) -> Option<SimTime> {
        self.world().next_event_time().filter(|_| self.is_here())
    }

    /// The length of a bucket of the time series.
    pub fn bucket(&self) -> SimDuration {
        self.bucket
    }

    pub fn buckets(&self) -> &PagedVec<Bucket> {
        &self.buckets
    }

    /// Returns counts of what an active fault has affected so far. `None` if the fault is not active.
    pub fn touched(&self, id: FaultId) -> Option<Touched> {
        self.world().active_faults().iter().find(|fault| fault.id == id).map(|fault| fault.touched)
    }

    /// Returns the interface through which a node describes its state.
    pub fn node(&self, node: NodeId) -> &dyn Describe {
        self.view().node(node)
    }

    /// Returns the current simulated time, together with the reading of a node's own clock.
    pub fn time_at(&self, node: NodeId) -> Time {
        self.view().time(node)
    }

    pub fn disk_of(&self, node: NodeId) -> DiskGauges {
        self.view().disk(node)
    }

    /// The index of a node's part in the design.
    pub fn part_of(&self, node: NodeId) -> usize {
        self.view().part_of(node)
    }

    /// Whether a node is up, is not paused, and is not a ring node that still replays its commit log.
    pub fn could_answer(&self, node: NodeId) -> bool {
        self.view().could_answer(node)
    }

    /// The age in ms of the oldest transaction that a replica has not executed. `None` for a primary or a node that is down, and while
    /// no primary is up.
    pub fn lag_of(&self, node: NodeId) -> Option<f64> {
        part::replication_lag_ms(self.world(), node)
    }

    /// An estimate of the memory that a clone does not share with the original: mostly the gossip state of ring nodes.
    pub fn unshared_bytes(&self) -> usize {
        self.view().nodes().map(|(_, node)| node.unshared_bytes()).sum()
    }
}

/// Queries about a cluster's operations and rows.
impl ClusterRun {
    /// Returns the cluster's request counts, latencies, data anomalies and cost since the start of the run.
    pub fn summary(&self, now: SimTime) -> Summary {
        let lost_views = if self.blueprint().counts_writes() { self.view_audit.latest().lost } else { 0 };
        let lost = self.lost_acknowledged_writes() + lost_views;
        // The recorder knows only the restores of sources of truth.
        let restores = self.simulation.watcher.stores.iter().map(|store| store.restores).sum();
        Summary { restores, ..summary::summary(self.bill(), lost, self.lag_ms_max(), now) }
    }

    /// Returns the completed operations, if the history is kept, followed by the operations in flight. A read
    /// that found a tombstone has the value zero, like any read of an absent row.
    pub fn history(&self) -> impl Iterator<Item = Operation> + '_ {
        let all = || {
            let open = self.view().nodes().flat_map(|(_, node)| node.open_operations());
            let open = open.filter(|open| self.blueprint().records.is_judged(open.key));
            self.recorder().history().copied().chain(open.map(|open| operation(&open, None)))
        };
        let write = |value: u64| OperationId(value & !DERIVED).in_attempt(0).0;
        let deletes = all().filter(|operation| operation.kind == OperationKind::Delete);
        let deletes: BTreeSet<(KeyId, u64)> =
            deletes.map(|delete| (delete.key, write(delete.id.0))).collect();
        all().map(move |mut operation| {
            if operation.kind == OperationKind::Read
                && deletes.contains(&(operation.key, write(operation.result.value)))
            {
                operation.result.value = 0;
            }
            operation
        })
    }

    /// Returns the number of operations that were invoked and have not completed.
    pub fn open_operations(&self) -> u64 {
        summary::open_operations(self.view())
    }

    /// The value of a row at its primary, or merged over all replicas and hints of a ring. `None` if there is no such row.
    pub fn final_value(&self, key: KeyId) -> Option<Number> {
        script::final_value(self.view(), key)
    }
}

/// Queries about transactions.
impl ClusterRun {
    /// Returns the result of the latest periodic check of transactions. It is at most a second old, and its
    /// anomalies may omit the newest eighth of the history.
    pub fn last_audit(&self) -> &Audit {
        &self.audit
    }

    /// Audits all transactions of the run up to now.
    pub fn audit(&self) -> Audit {
        self.audit.completed(self.recorder(), self.total_change())
    }

    /// How long the oldest in-doubt transaction has waited for its decision.
    pub fn longest_in_doubt(&self) -> SimDuration {
        transactions::longest_in_doubt(self.view(), self.recorder())
    }

    /// Counts the unfinished sagas in the logs of services that are down.
    pub fn stranded_sagas(&self) -> u64 {
        transactions::stranded_sagas(self.view())
    }

    /// Whether a script's client has read another client's uncommitted write. A database gives such a write no version.
    pub fn is_dirty_read(&self, answer: &Answer) -> bool {
        let (done, seen) = (answer.done, answer.done.result);
        let is_of_other = seen.value != 0 && OperationId(seen.value).client() != done.id.client();
        let is_read = done.kind == OperationKind::Read && done.outcome.is_ok();
        is_read
            && is_of_other
            && seen.version == 0
            && self.recorder().transactions.is_some()
            && self.blueprint().is_in_database(done.key)
    }
}

/// Queries about logs, queues and the counting service.
impl ClusterRun {
    /// Returns the part indexes of the logs and queues that have a backlog.
    pub fn backlogs(&self, now: SimTime) -> Vec<usize> {
        log_backlog::backlogs(self.view(), now)
    }

    /// Returns the part index and the progress of each log and queue, measured at its slowest consumer group.
    pub fn logs_now(&self) -> Vec<(usize, LogNow)> {
        log_backlog::logs_now(self.view())
    }

    /// Returns the progress of a *Workers* part in its log or queue. `None` for other parts.
    pub fn progress_of(&self, workers: usize) -> Option<LogNow> {
        log_backlog::progress_of(self.view(), workers)
    }

    /// Compares the stored counts with the acknowledged video views. `None` without a counting service.
    pub fn compared_views(&self) -> Option<Compared> {
        view_counts::compared_views(&self.simulation)
    }

    /// Returns the number of acknowledged events that no worker can count because they are malformed. The
    /// statistics on video views exclude them.
    pub fn malformed_views(&self) -> u64 {
        self.simulation.watcher.views.as_ref().map_or(0, |views| views.malformed)
    }

    /// Returns statistics on the data that the counting service has stored.
    pub fn stored_of_service(&self) -> StoredOfService {
        view_counts::stored_of_service(self.view())
    }

    /// Returns the number of video views in the log that no worker has counted yet.
    pub fn log_lag(&self) -> u64 {
        view_counts::log_lag(self.view())
    }

    /// The partitions of the counting service's log.
    pub fn partitions(&self) -> Vec<PartitionNow> {
        view_counts::partitions(self.view())
    }
}

/// Queries about load and cost.
impl ClusterRun {
    /// The CPU utilization of each node over the last bucket.
    pub fn loads(&self) -> &[f32] {
        &self.utilization.loads
    }

    /// The mean share of a node's threads or connections that was in use.
    pub fn pool_share(&self, node: NodeId) -> f32 {
        self.utilization.pool_share(node)
    }

    /// Returns the request and failure rates from one part to another over the last second.
    pub fn flow(&self, from: usize, to: usize) -> Flow {
        self.flows.flow(self.view(), from, to)
    }

    /// Counts, for each part, the requests or events that it received from other parts. For a part that
    /// received none, counts those that it sent.
    pub fn handled(&self) -> Vec<u64> {
        Flows::handled(self.view())
    }

    /// Whether the cost and the forecast include faults, because no fault-free baseline could be measured.
    pub fn is_cost_with_faults(&self) -> bool {
        self.baseline.get().is_some_and(Option::is_none)
    }

    pub(super) fn capacity(&self) -> Capacity<'_> {
        Capacity { bill: self.bill(), utilization: &self.utilization }
    }

    /// The resources that the cluster would need under more load.
    pub fn forecast(&self, now: SimTime) -> Forecast {
        self.capacity().forecast(now)
    }

    /// Whether a replica or a worker cannot keep up with the writes that it has to apply.
    pub fn falls_behind(&self, now: SimTime) -> bool {
        self.capacity().falls_behind(now)
    }

    pub fn spare(&self, now: SimTime) -> Spare {
        self.capacity().spare(now)
    }

    /// Returns a CDN edge's usage counters since the start of the run, across restarts. `None` for other
    /// nodes.
    pub fn edge_counts(&self, node: NodeId) -> Option<EdgeCounts> {
        self.meter.edge_counts(self.view(), node)
    }

    /// Returns the bytes stored in backups and object stores.
    pub fn backup_bytes(&self) -> u64 {
        self.bill().backup_bytes()
    }

    /// Returns the cluster's cost, broken down by node role.
    pub fn split(&self, now: SimTime) -> Vec<RoleCost> {
        self.bill().split(now)
    }

    /// Returns the cost that faults and spikes have added to the run so far, in USD. The other cost figures
    /// assume the stated load.
    pub fn usd_added_by_faults(&self, now: SimTime) -> f64 {
        self.bill().added_by_faults(now)
    }

    /// Returns the number of processes of each node role, and how many of them a vendor runs.
    pub fn parts(&self) -> Vec<Part> {
        self.bill().parts()
    }

    /// The incidents that nodes reported and that need a human operator.
    pub fn reported_incidents(&self) -> Incidents {
        let of_parts = self.simulation.watcher.stores.iter().map(|store| store.incidents.counts());
        of_parts.fold(Incidents::default(), Incidents::plus)
    }

    /// Returns a row of a ring, merged over all members. `None` if the row's source of truth is not a ring.
    pub fn row_left(&self, key: KeyId) -> Option<Row> {
        self.view().part(self.blueprint().ring_of(key)?).merged_row(key)
    }

    /// Returns all incidents that need an operator: those that nodes reported, plus lost writes and wrong
    /// counts, which only checkers find.
    pub fn incidents(&self) -> Incidents {
        let mut incidents = self.reported_incidents();
        // Each failure of a holder is one incident. All that a ring loses is found by one comparison of its replicas.
        let is_of_ring =
            |loss: &&Loss| self.blueprint().design.kind_of(self.part_of(loss.node)) == Kind::Ring;
        let (of_rings, others): (Vec<&Loss>, Vec<&Loss>) = self.losses().iter().partition(is_of_ring);
        let is_failure =
            |loss: &&Loss| !loss.cause.is_by_another_write() && loss.cause != LossCause::ReplacedPrimary;
        let rings: BTreeSet<usize> = of_rings.iter().map(|loss| self.part_of(loss.node)).collect();
        let losses = others.into_iter().filter(is_failure).count() + rings.len();
        incidents.count(Incident::LostWrites, losses as _);
        let views = self.view_audit.latest();
        if views.lost + views.waiting + views.counted_twice > 0 {
            incidents.count(Incident::CountsWrong, 1);
        }
        incidents
    }
}

/// Queries about failures and their causes.
impl ClusterRun {
    /// Whether a request from a part of users has failed within the last `span`.
    pub fn has_failed_within(&self, users: usize, span: SimDuration) -> bool {
        self.simulation.watcher.failed_at[users].is_some_and(|at| self.world().now().since(at) <= span)
    }

    /// Returns the request statistics of one *Users* part, for the whole run and for the last complete
    /// second. `None` unless the design has several such parts.
    pub fn user_figures(&self, users: usize) -> Option<[UserFigures; 2]> {
        let tally = self.simulation.watcher.users.get(users)?;
        Some([tally.whole_run(), tally.recent(self.world().now())])
    }

    /// Length of the time window that statistics on recent requests cover.
    pub const RECENT: SimDuration = SimDuration::from_ms(1_000);

    /// Returns the number of time buckets that fit into [`RECENT`](Self::RECENT), and at least one.
    pub fn recent_buckets(&self) -> usize {
        (ClusterRun::RECENT.0 / self.bucket().0).max(1) as usize
    }

    /// Returns how many of a client's requests ended in the [recent buckets](Self::recent_buckets), and how
    /// many of them failed.
    pub fn recent_requests(&self, client: NodeId) -> (u32, u32) {
        self.simulation.watcher.answers.recent(client)
    }

    /// All causes of waiting and failure so far, in the order in which they were first seen.
    pub fn blamed(&self) -> &[Blamed] {
        &self.judged().blamed
    }

    /// How long users wait for an answer.
    pub fn request_timeout(&self) -> SimDuration {
        self.diagnostics.timeout
    }

    /// Returns the root cause with the most failed requests. `None` if no request has failed.
    pub fn most_blamed(&self) -> Option<&Blamed> {
        let failing = self.blamed().iter().filter(|blamed| blamed.failures > 0);
        failing.min_by_key(|blamed| std::cmp::Reverse(blamed.failures))
    }

    /// Why a node cannot answer any caller.
    pub fn outage_of(&self, node: NodeId) -> Option<Trouble> {
        status::outage_of(self.view(), node)
    }

    /// The machines that autoscalers have stopped or not yet started.
    pub fn stopped_nodes(&self) -> Vec<NodeId> {
        self.view().stopped_nodes()
    }

    /// Whether a network cut separates a node from a caller or a peer.
    pub fn is_cut_off(&self, node: NodeId) -> bool {
        status::is_cut_off(self.view(), node)
    }

    /// Returns those callers and peers.
    pub fn cut_off_from(&self, node: NodeId) -> Vec<NodeId> {
        status::cut_off_from(self.view(), node).collect()
    }
}
