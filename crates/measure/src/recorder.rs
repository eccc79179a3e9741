//! Counts and checks the operations that one cluster's clients report.

pub use super::counts::Counts;
use super::latency::Latencies;
use super::off_time::OffTime;
use super::recent::Recent;
use super::restores::Restores;
use super::service::ServiceRecorder;
use super::visibility::Visibility;
use crate::durability::{Errant, ErrantList, PromotionHistory};
use crate::limits::RateLimitChecker;
use crate::transactions::{Effect, TransactionChecker};
use faultline_check::history::{HISTORY_MAX, Operation};
use faultline_check::sessions::{Sessions, Versions};
use faultline_check::staleness::{AcknowledgedWrites, Stale};
use faultline_check::violation::{Broken, Violation, Witness};
use faultline_check::writes_behind::WritesBehind;
use faultline_engine::{NodeId, PagedVec, SimDuration, SimTime};
use faultline_service::settings::ServiceSettings;
use faultline_workload::client_event::Completed;
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::operation::{Cause, KeyId, OperationId, OperationKind, Outcome, ServedBy, Versioned};

/// A consistency violation detected when an operation completes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Finding {
    StaleRead(Stale),
    /// An acknowledged write that is lost already.
    LostWrite,
}

/// How a store resolves concurrent writes to a row, which determines the checks that the recorder applies.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Rows {
    /// Rows live in this many shards, each of which serializes its writes.
    OfShards(usize),
    /// Some rows live in this many shards, and the others in last-write-wins rings.
    OfShardsAndRings(usize),
    /// Last write wins: one of the concurrent writes survives.
    Overwritten,
    /// Writes are video views for a counting service, and a separate ledger checks them.
    Views,
}

/// Collects the counts, latencies and consistency checks of one cluster.
#[derive(Clone)]
pub struct Recorder {
    pub counts: Counts,
    /// Outcome counts for read requests (index 0) and write requests (index 1).
    pub outcomes_by_kind: [Counts; 2],
    causes: [u64; Cause::ALL.len()],
    pub reads: Latencies,
    pub writes: Latencies,
    /// Whether any read, and any write, has finished with any outcome.
    pub has_reads: bool,
    pub has_writes: bool,
    /// Number of acknowledged writes that were intermediate steps of a request.
    pub writes_between: u64,
    /// Whether the read that is being recorded has not found a row with which its table began.
    pub lacks_initial_row: bool,
    /// Set for the next read if it has missed a write of its own request, which no client has been told of yet.
    pub missed_in_request: Option<Stale>,
    /// Number of stale reads that have missed an initial row of their table, and no write.
    pub missed_initial_rows: u64,
    /// Number of write requests whose individual row writes were each recorded separately, and so must not be
    /// counted again.
    writes_concluded: u64,
    pub scans: Latencies,
    pub tops: Latencies,
    pub joins: Latencies,
    bucket_reads: Latencies,
    bucket_writes: Latencies,
    recent_reads: Recent,
    recent_writes: Recent,
    pub stale_age_max: SimDuration,
    pub stale_versions_max: u32,
    pub errant_transactions: u64,
    pub restores: Restores,
    pub visibility: Visibility,
    /// The checker for session guarantees.
    pub sessions: Sessions,
    /// Ages of stale reads.
    pub stale_ages: Latencies,
    acknowledged: AcknowledgedWrites,
    /// The additional sibling values returned by the read that is about to complete.
    siblings: Vec<u64>,
    /// The earlier write that wins over the most recently completed write, if any.
    overtaken_by: Option<Witness>,
    /// The tracker of writes lost in failovers; `Some` for SQL clusters only.
    promotions: Option<PromotionHistory>,
    errant: ErrantList,
    /// The order of writes accepted by a write-behind cache or an event log, if the design has one.
    behind: Option<WritesBehind>,
    /// Whether some rows live in a leaderless store although the cluster has SQL shards.
    has_rings_too: bool,
    history: Option<PagedVec<Operation>>,
    /// Metrics for the events that a counting service or a group of workers aggregates.
    pub service: Option<ServiceRecorder>,
    /// Whether all writes are video views sent to a service that counts them.
    has_only_views: bool,
    /// How long aggregating workers were switched off, for those that `service` does not track.
    pub further_off_time: OffTime,
    /// The record of transactions for isolation checks, if the run has transactions or checks a guarantee
    /// about them.
    pub transactions: Option<Box<TransactionChecker>>,
    pub limits: Vec<RateLimitChecker>,
    /// Number of successful operations that no checker examined.
    pub unchecked: u64,
}

/// Latency percentiles for one bucket of the time series.
#[derive(Clone, Copy, Debug)]
pub struct BucketLatency {
    pub read_ms_p50: f32,
    pub read_ms_p99: f32,
    pub write_ms_p50: f32,
    pub write_ms_p99: f32,
}

impl Recorder {
    /// Creates a recorder for a service that counts video views.
    pub fn of_service(service: &ServiceSettings) -> Recorder {
        Recorder { service: Some(ServiceRecorder::new(service)), ..Recorder::of_rows(0, Rows::Views, None) }
    }

    /// Creates a recorder for a cluster with `keys` keys. `behind` tracks rows whose writes are acknowledged
    /// before the store has them.
    pub fn of_rows(keys: usize, rows: Rows, behind: Option<WritesBehind>) -> Recorder {
        let shards = match rows {
            Rows::OfShards(shards) | Rows::OfShardsAndRings(shards) => Some(shards),
            _ => None,
        };
        let versions = if rows == Rows::Views { Versions::Nothing } else { Versions::Order };
        Recorder {
            counts: Counts::default(),
            outcomes_by_kind: Default::default(),
            causes: [0; Cause::ALL.len()],
            reads: Latencies::default(),
            writes: Latencies::default(),
            has_reads: false,
            has_writes: false,
            writes_between: 0,
            lacks_initial_row: false,
            missed_in_request: None,
            missed_initial_rows: 0,
            writes_concluded: 0,
            scans: Latencies::default(),
            tops: Latencies::default(),
            joins: Latencies::default(),
            bucket_reads: Latencies::with_digits(2),
            bucket_writes: Latencies::with_digits(2),
            recent_reads: Recent::default(),
            recent_writes: Recent::default(),
            stale_age_max: SimDuration::ZERO,
            stale_versions_max: 0,
            errant_transactions: 0,
            restores: Restores::new(shards.unwrap_or(0)),
            visibility: Visibility::default(),
            sessions: Sessions::new(versions),
            stale_ages: Latencies::default(),
            acknowledged: AcknowledgedWrites::new(keys, false),
            siblings: Vec::new(),
            overtaken_by: None,
            promotions: shards.map(PromotionHistory::new),
            errant: ErrantList::default(),
            has_rings_too: matches!(rows, Rows::OfShardsAndRings(_)),
            behind,
            history: None,
            service: None,
            has_only_views: rows == Rows::Views,
            further_off_time: OffTime::default(),
            transactions: None,
            limits: Vec::new(),
            unchecked: 0,
        }
    }

    /// Sets what the versions of each kind of data mean. Stores of counters and of siblings can stand beside
    /// stores that order their writes.
    pub fn set_versions(&mut self, data: &Kinds, versions: Vec<Versions>) {
        let counters = Carried::of((0..versions.len()).filter(|kind| versions[*kind] == Versions::Count));
        if !counters.is_empty() {
            self.acknowledged.set_counters(data.clone(), counters);
            self.transactions.iter_mut().for_each(|checker| checker.set_counters(data.clone(), counters));
        }
        if versions.iter().any(|versions| *versions != Versions::Order) {
            self.sessions = Sessions::of_kinds(data.clone(), versions);
        }
    }

    /// Keeps every finished operation from now on, up to [`HISTORY_MAX`].
    pub fn keep_history(&mut self) {
        self.history.get_or_insert_with(PagedVec::default);
    }

    pub fn history(&self) -> impl Iterator<Item = &Operation> {
        self.history.iter().flat_map(|history| history.iter())
    }

    pub fn acknowledged(&self) -> &AcknowledgedWrites {
        &self.acknowledged
    }

    /// Returns whether a write-behind cache or an event log acknowledges writes to a row before its store has
    /// them.
    pub fn is_behind(&self, key: KeyId) -> bool {
        self.behind.as_ref().is_some_and(|behind| behind.has(key))
    }

    /// Records that an event log holds a write.
    pub fn logged(&mut self, key: KeyId, content: Versioned) {
        if let Some(behind) = &mut self.behind {
            behind.logged(key, content);
        }
    }

    /// Records that a write-behind cache accepted a write.
    pub fn taken(&mut self, key: KeyId, content: Versioned) {
        if let Some(behind) = &mut self.behind {
            behind.taken(key, content);
        }
    }

    /// Returns a row's content with the version that the checkers use to order it.
    pub fn in_order(&self, key: KeyId, content: Versioned) -> Versioned {
        self.behind.as_ref().map_or(content, |behind| behind.in_order(key, content))
    }

    pub fn invoked(&mut self, kind: OperationKind, key: KeyId, now: SimTime) {
        self.counts.invoked += 1;
        self.sessions.invoked(kind);
        if let Some(service) = self.service.as_mut().filter(|_| self.has_only_views && kind.is_write()) {
            service.asked(key, now);
        }
    }

    /// Records that a delete was sent. Reads may see its effect before it is acknowledged.
    pub fn delete_invoked(&mut self, id: OperationId, key: KeyId) {
        self.acknowledged.set_unsure_delete(key, id, true);
    }

    /// Records an intermediate step of a request. The step is checked for consistency, but not counted as a
    /// request.
    pub fn stepped(&mut self, done: &Completed, now: SimTime) -> Option<Finding> {
        self.overtaken_by = None;
        let ordered = self.is_behind(done.key).then(|| self.ordered(done));
        let done = ordered.as_ref().unwrap_or(done);
        self.sessions.invoked(done.kind);
        self.remember(done, now);
        match done.outcome {
            Outcome::Ok if done.kind.is_write() => {
                self.writes_between += 1;
                {
                    self.record_write(done, now);
                    None
                }
            }
            Outcome::Ok => self.judge_read(done, now),
            _ => None,
        }
    }

    /// Records and checks a finished operation. [`violation`](Self::violation) gives the evidence for a
    /// returned finding.
    pub fn completed(&mut self, done: &Completed, now: SimTime) -> Option<Finding> {
        self.overtaken_by = None;
        let ordered = self.is_behind(done.key).then(|| self.ordered(done));
        let done = ordered.as_ref().unwrap_or(done);
        self.remember(done, now);
        if let Some(service) = self.service.as_mut().filter(|_| self.has_only_views && done.kind.is_write()) {
            service.ended(done);
        }
        self.has_reads |= done.kind == OperationKind::Read;
        self.count(done.outcome, done.kind.is_write());
        if !done.outcome.is_ok() {
            return None;
        }
        let latency = now.since(done.invoked);
        match done.kind {
            OperationKind::Read => {
                self.record_latency(false, latency, now);
                self.judge_read(done, now)
            }
            kind if kind.is_write() => {
                self.record_latency(true, latency, now);
                {
                    self.record_write(done, now);
                    None
                }
            }
            OperationKind::Scan => self.query(|recorder| &mut recorder.scans, latency),
            OperationKind::Top => self.query(|recorder| &mut recorder.tops, latency),
            _ => self.query(|recorder| &mut recorder.joins, latency),
        }
    }

    /// Records an operation that the checkers skip, such as one whose row has no single source of truth. It is
    /// counted only if it is a whole request.
    pub fn unjudged(&mut self, done: &Completed, is_whole: bool, now: SimTime) {
        self.unchecked += u64::from(done.outcome.is_ok());
        if is_whole {
            self.concluded(done, done.kind.is_write(), now);
        }
    }

    /// Counts a finished multi-step request or transaction, whose steps were already checked.
    pub fn concluded(&mut self, done: &Completed, has_writes: bool, now: SimTime) {
        self.has_reads |= !has_writes;
        self.count(done.outcome, has_writes);
        if done.outcome.is_ok() {
            self.writes_concluded += u64::from(has_writes);
            self.record_latency(has_writes, now.since(done.invoked), now);
        }
    }

    #[inline]
    fn count(&mut self, outcome: Outcome, is_write: bool) {
        self.has_writes |= is_write;
        self.counts.count(outcome);
        self.outcomes_by_kind[usize::from(is_write)].count(outcome);
        if let Some(cause) = outcome.cause() {
            self.causes[cause as usize] += 1;
        }
    }

    #[inline]
    fn record_latency(&mut self, is_write: bool, latency: SimDuration, now: SimTime) {
        let (all, bucket, recent) = if is_write {
            (&mut self.writes, &mut self.bucket_writes, &mut self.recent_writes)
        } else {
            (&mut self.reads, &mut self.bucket_reads, &mut self.recent_reads)
        };
        all.record(latency);
        bucket.record(latency);
        recent.push(now, latency);
    }

    /// Returns the number of acknowledged single-row writes.
    pub fn acknowledged_writes(&self) -> u64 {
        self.writes.count() + self.writes_between - self.writes_concluded
    }

    pub fn took_effect(&mut self, effect: Effect) {
        if let Some(mut checker) = self.transactions.take() {
            checker.took_effect(effect, &|shard, version| self.is_lost(shard, version));
            self.transactions = Some(checker);
        }
    }

    /// Returns how many times a write of a multi-step request took effect again after the first time.
    pub fn repeated_effects(&self) -> u64 {
        self.transactions
            .as_ref()
            .map_or(0, |checker| checker.repeated_effects(&|shard, version| self.is_lost(shard, version)))
    }

    /// Returns a copy of an operation for the checkers, with its shard set to 0 and its version taken from
    /// the order in which a write-behind cache or log accepted writes.
    fn ordered(&self, done: &Completed) -> Completed {
        let is_of_a_row = done.kind == OperationKind::Read || done.kind.is_write();
        let result = if is_of_a_row { self.in_order(done.key, done.result) } else { done.result };
        Completed { result, shard: 0, ..*done }
    }

    /// Records the latency of a multi-row query. Such queries are not checked for staleness.
    fn query(
        &mut self,
        of: impl Fn(&mut Recorder) -> &mut Latencies,
        latency: SimDuration,
    ) -> Option<Finding> {
        of(self).record(latency);
        None
    }

    fn remember(&mut self, done: &Completed, now: SimTime) {
        if done.kind == OperationKind::Delete {
            self.acknowledged.set_unsure_delete(
                done.key,
                done.id,
                matches!(done.outcome, Outcome::Unknown(_)),
            );
        }
        let Some(history) = &mut self.history else {
            return;
        };
        // The history writer reports how many operations were left out.
        if history.len() < HISTORY_MAX && done.kind.is_of_rows() {
            history.push(operation(done, Some(now)));
        }
    }

    fn judge_read(&mut self, read: &Completed, now: SimTime) -> Option<Finding> {
        if self.has_only_views {
            return None;
        }
        if let Some(probe) = &read.probe {
            self.visibility.followed(probe, &read.result);
        }
        let siblings = std::mem::take(&mut self.siblings);
        let mut stale = self.acknowledged.read(read, &siblings).or(self.missed_in_request);
        if self.lacks_initial_row && stale.is_none() {
            self.missed_initial_rows += 1;
            stale = Some(Stale::of_initial_row(read));
        }
        self.sessions.read(read, stale.is_some(), now);
        self.visibility.read(stale.map_or(0, |stale| stale.versions));
        let stale = stale?;
        self.counts.stale_reads += 1;
        self.counts.came_back += u64::from(stale.came_back);
        self.sessions.broken.read_your_writes += u64::from(stale.missed_own);
        self.stale_ages.record(stale.age);
        match read.served_by {
            ServedBy::Cache => self.counts.stale_from_cache += 1,
            ServedBy::Replica => self.counts.stale_from_replica += 1,
            _ => {}
        }
        self.stale_age_max = self.stale_age_max.max(stale.age);
        self.stale_versions_max = self.stale_versions_max.max(stale.versions);
        Some(Finding::StaleRead(stale))
    }

    fn record_write(&mut self, write: &Completed, now: SimTime) {
        if self.has_only_views {
            return;
        }
        let is_of_shards = self.is_of_shards(write);
        if self.is_behind(write.key) || is_of_shards {
            // A write-behind cache or log does not report the row's shard.
            let shard = is_of_shards.then_some(usize::from(write.shard));
            self.restores.acknowledged(shard, now);
        }
        // Workers apply a log's writes in log order, whatever versions it assigned before a truncation.
        let shadowed = self.acknowledged.write(write, now).filter(|_| !self.is_behind(write.key));
        let is_behind_own = shadowed.is_some_and(|shadowed| shadowed.by_own);
        self.overtaken_by = shadowed.map(|shadowed| shadowed.by);
        self.sessions.wrote(write, is_behind_own && !is_of_shards, now);
        if let Some(promotions) = self.promotions.as_mut().filter(|_| is_of_shards) {
            promotions.acknowledged(write.shard.into(), write.result.version, write.key);
        }
    }

    /// Returns whether a SQL shard ordered an acknowledged write, as opposed to a leaderless store, a cache
    /// or a log.
    pub fn is_of_shards(&self, write: &Completed) -> bool {
        let is_of_ring = self.has_rings_too && write.served_by == ServedBy::Nodes;
        self.promotions.is_some() && !is_of_ring && !self.is_behind(write.key)
    }

    /// Returns the evidence for a finding about the most recently recorded operation.
    pub fn violation(&self, done: &Completed, finding: &Finding, now: SimTime) -> Violation {
        let own = Witness { operation: done.id, invoked: done.invoked, completed: now };
        let (broken, against) = match finding {
            Finding::StaleRead(stale) => {
                let Stale { versions, came_back, .. } = *stale;
                let broken = Broken::StaleRead { served_by: done.served_by, versions, came_back };
                (broken, [Some(stale.missed), stale.returned])
            }
            Finding::LostWrite if self.is_of_shards(done) => (Broken::SplitBrain, [None, None]),
            Finding::LostWrite => (Broken::Overtaken, [self.overtaken_by, None]),
        };
        let witnesses = std::iter::once(own).chain(against.into_iter().flatten()).collect();
        Violation { broken, key: done.key, witnesses }
    }

    /// Records an additional sibling value returned by the read that completes next.
    pub fn saw(&mut self, value: u64) {
        self.siblings.push(value);
    }

    /// Records that a SQL shard began a new epoch after the transaction with sequence number `base`.
    pub fn began_epoch(&mut self, shard: usize, epoch: u32, base: u64) {
        self.promotions.iter_mut().for_each(|promotions| promotions.began_epoch(shard, epoch, base));
    }

    /// Returns whether a failover removed a write from its SQL shard's history.
    pub fn is_lost(&self, shard: usize, version: u64) -> bool {
        self.promotions.as_ref().is_some_and(|promotions| promotions.is_lost(shard, version))
    }

    /// Like [`errant`](Self::errant), for one of several databases. `first_shard` is the number of the
    /// database's first shard among all shards, or `None` if its writes are not acknowledged to clients.
    pub fn errant_of(&mut self, first_shard: Option<u16>, errant: (NodeId, u8, u64, KeyId)) {
        self.errant.push(first_shard, errant);
    }

    /// Returns the recorded errant transactions.
    pub fn errant_list(&self) -> impl Iterator<Item = Errant> + '_ {
        self.errant.list(self.promotions.as_ref())
    }

    /// Records that keys moved from the SQL shard `source` to another shard.
    pub fn moved(&mut self, source: usize, moves: impl Fn(KeyId) -> bool) {
        if let Some(promotions) = &mut self.promotions {
            promotions.moved(source, moves);
        }
    }

    /// Returns the counts of failed and unknown operations by cause, most frequent first.
    pub fn causes(&self) -> Vec<(String, u64)> {
        let mut causes: Vec<(String, u64)> = Vec::new();
        for cause in Cause::ALL {
            let count = self.causes[cause as usize];
            if count > 0 {
                let place = causes.partition_point(|(_, other)| *other >= count);
                causes.insert(place, (super::cause::describe(cause).to_string(), count));
            }
        }
        causes
    }

    /// Returns the counts of failed and unknown operations, indexed by cause.
    pub fn causes_so_far(&self) -> &[u64; Cause::ALL.len()] {
        &self.causes
    }

    /// Returns the p50 and p99 latency of reads, then of writes, over the last second, in ms.
    pub fn recent_quantiles_ms(&self, now: SimTime) -> [f64; 4] {
        let [read_p50, read_p99] = self.recent_reads.quantiles_ms(now, [0.5, 0.99]);
        let [write_p50, write_p99] = self.recent_writes.quantiles_ms(now, [0.5, 0.99]);
        [read_p50, read_p99, write_p50, write_p99]
    }

    /// Ends the current time-series bucket, and returns its latency percentiles.
    pub fn close_bucket(&mut self) -> BucketLatency {
        let quantile = |latencies: &Latencies, q| latencies.quantile_ms(q).map_or(f32::NAN, |ms| ms as f32);
        let closed = BucketLatency {
            read_ms_p50: quantile(&self.bucket_reads, 0.5),
            read_ms_p99: quantile(&self.bucket_reads, 0.99),
            write_ms_p50: quantile(&self.bucket_writes, 0.5),
            write_ms_p99: quantile(&self.bucket_writes, 0.99),
        };
        self.bucket_reads.clear();
        self.bucket_writes.clear();
        closed
    }
}

/// Converts a finished operation to a history entry.
pub fn operation(done: &Completed, completed: Option<SimTime>) -> Operation {
    Operation {
        id: done.id,
        kind: done.kind,
        key: done.key,
        invoked: done.invoked,
        completed,
        outcome: done.outcome,
        result: done.result,
        endpoint: done.endpoint,
        served_by: done.served_by,
        shard: done.shard,
    }
}
