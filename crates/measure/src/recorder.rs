//! What is counted of one cluster, from what its clients report.

mod compat;

pub use super::counts::Counts;
use super::latency::Latencies;
use super::off_time::OffTime;
use super::recent::Recent;
use super::restores::Restores;
use super::service::ServiceRecorder;
use super::visibility::Visibility;
use crate::durability::{Errant, PromotionLedger};
use crate::limits::LimitLedger;
use crate::transactions::{Effect, TransactionLedger};
use faultline_check::history::{HISTORY_MAX, Operation};
use faultline_check::ledger::Lost;
use faultline_check::sessions::{Sessions, Versions};
use faultline_check::staleness::{AcknowledgedWrites, Stale};
use faultline_check::violation::{Broken, Violation, Witness};
use faultline_check::writes_behind::WritesBehind;
use faultline_engine::{NodeId, PagedVec, SimDuration, SimTime};
use faultline_service::settings::ServiceSettings;
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{Cause, KeyId, OperationKind, Outcome, ServedBy, Versioned};

/// What a finished operation turned out to be, beyond its outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Finding {
    StaleRead(Stale),
    /// An acknowledged write that is lost already.
    LostWrite,
}

/// What becomes of writes to one row that did not know of each other, as far as the recorder has to know.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Rows {
    /// In so many shards, each of which orders them.
    OfShards(usize),
    /// Some are, and others are in rings, where one of them stays.
    OfShardsAndRings(usize),
    /// One of them stays.
    Overwritten,
    /// Writes build upon what they have read: whatever is not built upon is lost.
    BuiltUpon,
    /// The same, and writes that did not know of each other stand side by side.
    Siblings,
    /// All of them count.
    Counters,
    /// They are views for a service: what it has of them is told by its own ledger.
    Views,
}

/// Everything counted of one cluster.
#[derive(Clone)]
pub struct Recorder {
    pub counts: Counts,
    /// The outcomes alone of requests that read, and of those that write.
    pub outcomes_by_kind: [Counts; 2],
    causes: [u64; Cause::ALL.len()],
    pub reads: Latencies,
    pub writes: Latencies,
    /// Whether any read has ended, well or not; and any write.
    pub has_reads: bool,
    pub has_writes: bool,
    /// Acknowledged writes that were steps of a request, and not the last.
    pub writes_between: u64,
    /// Requests among the `writes` whose rows were all reported as steps.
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
    /// What clients could not rely on from one operation to the next.
    pub sessions: Sessions,
    /// Ages of stale reads.
    pub stale_ages: Latencies,
    /// Lost writes by rule. In a run these are the write ledger's, as are those in `counts`.
    pub lost_at_birth: Lost,
    acknowledged: AcknowledgedWrites,
    former: compat::Former,
    /// Further siblings that the read saw which is about to complete.
    siblings: Vec<u64>,
    /// What is preferred to the write that completed last.
    overtaken_by: Option<Witness>,
    /// SQL clusters only.
    promotions: Option<PromotionLedger>,
    /// Where a cache writes behind.
    behind: Option<WritesBehind>,
    /// Some rows are a ring's nevertheless.
    has_rings_too: bool,
    history: Option<PagedVec<Operation>>,
    /// The events that a counting service, or a part of workers, adds up.
    pub service: Option<ServiceRecorder>,
    /// Whether all writes are views for a counting service.
    has_only_views: bool,
    /// Of the workers that add up and that `service` does not follow.
    pub further_off_time: OffTime,
    /// Where a run has transactions, or a promise about them.
    pub transactions: Option<Box<TransactionLedger>>,
    /// Always `None` in a run, whose write ledger follows derived copies.
    #[allow(deprecated)]
    pub copies: Option<Box<crate::copies::CopyLedger>>,
    pub limits: Vec<LimitLedger>,
    /// Successful operations that no checker has judged.
    pub unchecked: u64,
}

/// Quantiles of one bucket of the series.
#[derive(Clone, Copy, Debug)]
pub struct BucketLatency {
    pub read_ms_p50: f32,
    pub read_ms_p99: f32,
    pub write_ms_p50: f32,
    pub write_ms_p99: f32,
}

impl Recorder {
    /// For a cluster behind a service.
    pub fn of_service(service: &ServiceSettings) -> Recorder {
        Recorder { service: Some(ServiceRecorder::new(service)), ..Recorder::of_rows(0, Rows::Views, None) }
    }

    /// For a cluster over so many keys, some of which may be written later than their writes are taken.
    #[doc(hidden)]
    pub fn of_rows(keys: usize, rows: Rows, behind: Option<WritesBehind>) -> Recorder {
        let shards = match rows {
            Rows::OfShards(shards) | Rows::OfShardsAndRings(shards) => Some(shards),
            _ => None,
        };
        let versions = match rows {
            Rows::OfShards(_) | Rows::OfShardsAndRings(_) | Rows::Overwritten | Rows::BuiltUpon => {
                Versions::Order
            }
            Rows::Counters => Versions::Count,
            Rows::Siblings | Rows::Views => Versions::Nothing,
        };
        Recorder {
            counts: Counts::default(),
            outcomes_by_kind: Default::default(),
            causes: [0; Cause::ALL.len()],
            reads: Latencies::default(),
            writes: Latencies::default(),
            has_reads: false,
            has_writes: false,
            writes_between: 0,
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
            lost_at_birth: Lost::default(),
            acknowledged: AcknowledgedWrites::new(keys, rows == Rows::Counters),
            former: compat::Former::default(),
            siblings: Vec::new(),
            overtaken_by: None,
            promotions: shards.map(PromotionLedger::new),
            has_rings_too: matches!(rows, Rows::OfShardsAndRings(_)),
            behind,
            history: None,
            service: None,
            has_only_views: rows == Rows::Views,
            further_off_time: OffTime::default(),
            transactions: None,
            copies: None,
            limits: Vec::new(),
            unchecked: 0,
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

    /// Whether writes to a row are taken before its store has them: by a cache that writes behind, or by an event log.
    pub fn is_behind(&self, key: KeyId) -> bool {
        self.behind.as_ref().is_some_and(|behind| behind.has(key))
    }

    /// An event log has a write.
    pub fn logged(&mut self, key: KeyId, content: Versioned) {
        if let Some(behind) = &mut self.behind {
            behind.logged(key, content);
        }
    }

    /// A cache that writes behind has taken a write.
    pub fn taken(&mut self, key: KeyId, content: Versioned) {
        if let Some(behind) = &mut self.behind {
            behind.taken(key, content);
        }
    }

    /// What somebody has of a row, with the version by which it is judged.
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

    /// Takes in a step of a request that is not all of it: it is judged, and not counted.
    pub fn stepped(&mut self, done: &Completed, now: SimTime) -> Option<Finding> {
        self.overtaken_by = None;
        let ordered = self.is_behind(done.key).then(|| self.ordered(done));
        let done = ordered.as_ref().unwrap_or(done);
        self.sessions.invoked(done.kind);
        self.remember(done, now);
        match done.outcome {
            Outcome::Ok if done.kind.is_write() => {
                self.writes_between += 1;
                self.judge_write(done, now)
            }
            Outcome::Ok => self.judge_read(done, now),
            _ => self.ended(done),
        }
    }

    /// What was not done, or nobody knows of, is held against nobody.
    fn ended(&mut self, done: &Completed) -> Option<Finding> {
        self.former.ended(done.id);
        None
    }

    /// Takes in a finished operation. What it contradicts, [`violation`](Self::violation) says.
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
            return self.ended(done);
        }
        let latency = now.since(done.invoked);
        match done.kind {
            OperationKind::Read => {
                self.record_latency(false, latency, now);
                self.judge_read(done, now)
            }
            kind if kind.is_write() => {
                self.record_latency(true, latency, now);
                self.judge_write(done, now)
            }
            OperationKind::Scan => self.query(|recorder| &mut recorder.scans, latency),
            OperationKind::Top => self.query(|recorder| &mut recorder.tops, latency),
            _ => self.query(|recorder| &mut recorder.joins, latency),
        }
    }

    /// Takes in an operation that says nothing of a row with one source of truth. It is counted if it is all of its request.
    pub fn unjudged(&mut self, done: &Completed, is_whole: bool, now: SimTime) {
        self.unchecked += u64::from(done.outcome.is_ok());
        self.ended(done);
        if is_whole {
            self.concluded(done, done.kind.is_write(), now);
        }
    }

    /// Takes in a program or a transaction that is over: it is counted, and its steps have been judged.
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
        let (all, bucket, recent) = match is_write {
            true => (&mut self.writes, &mut self.bucket_writes, &mut self.recent_writes),
            false => (&mut self.reads, &mut self.bucket_reads, &mut self.recent_reads),
        };
        all.record(latency);
        bucket.record(latency);
        recent.push(now, latency);
    }

    /// Acknowledged writes of single rows.
    pub fn acknowledged_writes(&self) -> u64 {
        self.writes.count() + self.writes_between - self.writes_concluded
    }

    pub fn took_effect(&mut self, effect: Effect) {
        if let Some(mut ledger) = self.transactions.take() {
            ledger.took_effect(effect, &|shard, version| self.is_lost(shard, version));
            self.transactions = Some(ledger);
        }
    }

    /// How often a write of a program took effect again.
    pub fn repeated_effects(&self) -> u64 {
        self.transactions
            .as_ref()
            .map_or(0, |ledger| ledger.repeated_effects(&|shard, version| self.is_lost(shard, version)))
    }

    /// An operation as its row's writes are taken, whatever shard the row is from.
    fn ordered(&self, done: &Completed) -> Completed {
        let is_of_a_row = done.kind == OperationKind::Read || done.kind.is_write();
        let result = if is_of_a_row { self.in_order(done.key, done.result) } else { done.result };
        Completed { result, shard: 0, ..*done }
    }

    /// A query over many rows, of which nobody says whether it was stale.
    fn query(
        &mut self,
        of: impl Fn(&mut Recorder) -> &mut Latencies,
        latency: SimDuration,
    ) -> Option<Finding> {
        of(self).record(latency);
        None
    }

    fn remember(&mut self, done: &Completed, now: SimTime) {
        let Some(history) = &mut self.history else {
            return;
        };
        // Who writes it says how many of all operations it holds.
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
        let stale = self.acknowledged.read(read, &siblings);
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

    fn judge_write(&mut self, write: &Completed, now: SimTime) -> Option<Finding> {
        if self.has_only_views {
            return None;
        }
        let is_of_shards = self.is_of_shards(write);
        if self.is_behind(write.key) || is_of_shards {
            // Whoever takes a write for later does not say which shard the row is for.
            let shard = is_of_shards.then_some(usize::from(write.shard));
            self.restores.acknowledged(shard, now);
        }
        // Workers write what a log has in its order, whatever versions the log gave before it lost its end.
        let shadowed = self.acknowledged.write(write, now).filter(|_| !self.is_behind(write.key));
        let is_behind_own = shadowed.is_some_and(|shadowed| shadowed.by_own);
        self.overtaken_by = shadowed.map(|shadowed| shadowed.by);
        self.sessions.wrote(write, is_behind_own && !is_of_shards, now);
        let promotions = self.promotions.as_mut().filter(|_| is_of_shards);
        let is_late = promotions
            .is_some_and(|epochs| epochs.acknowledged(write.shard.into(), write.result.version, write.key));
        (self.former.is_counting && self.count_by_history(write, shadowed, is_late))
            .then_some(Finding::LostWrite)
    }

    /// Whether a shard ordered an acknowledged write. Nodes of a ring answer as equals.
    pub fn is_of_shards(&self, write: &Completed) -> bool {
        let is_of_ring = self.has_rings_too && write.served_by == ServedBy::Nodes;
        self.promotions.is_some() && !is_of_ring && !self.is_behind(write.key)
    }

    /// The evidence of what was found of the operation that was taken in last.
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

    /// The read that completes next saw this sibling as well.
    pub fn saw(&mut self, value: u64) {
        self.siblings.push(value);
    }

    /// A server of a SQL shard has begun an epoch after the transaction with the number `base`.
    #[doc(hidden)]
    pub fn began_epoch(&mut self, shard: usize, epoch: u32, base: u64) {
        self.promotions.iter_mut().for_each(|promotions| promotions.began_epoch(shard, epoch, base));
    }

    /// Whether a write of a SQL cluster is no part of its shard's history any more.
    pub fn is_lost(&self, shard: usize, version: u64) -> bool {
        self.promotions.as_ref().is_some_and(|promotions| promotions.is_lost(shard, version))
    }

    /// A server of a SQL cluster dropped a transaction that nobody else had.
    pub fn errant(&mut self, node: NodeId, shard: u8, version: u64, key: KeyId) {
        if let Some(promotions) = &mut self.promotions {
            promotions.errant(node, shard, version, key);
        }
    }

    /// Errant transactions, kept aside one by one.
    pub fn errant_list(&self) -> impl Iterator<Item = Errant> + '_ {
        self.promotions.iter().flat_map(PromotionLedger::errant_transactions)
    }

    /// Keys of one shard of a SQL cluster are another's now.
    pub fn moved(&mut self, source: usize, moves: impl Fn(KeyId) -> bool) {
        if let Some(promotions) = &mut self.promotions {
            promotions.moved(source, moves);
        }
    }

    /// Failed and unknown operations by cause, most frequent first.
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

    /// Failed and unknown operations by the number of their cause.
    pub fn causes_so_far(&self) -> &[u64; Cause::ALL.len()] {
        &self.causes
    }

    /// Median and p99 of reads, then of writes, over the last second, in ms.
    pub fn recent_quantiles_ms(&self, now: SimTime) -> [f64; 4] {
        let [read_p50, read_p99] = self.recent_reads.quantiles_ms(now, [0.5, 0.99]);
        let [write_p50, write_p99] = self.recent_writes.quantiles_ms(now, [0.5, 0.99]);
        [read_p50, read_p99, write_p50, write_p99]
    }

    /// Ends a bucket of the series.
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

/// A finished operation as the history has it.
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
