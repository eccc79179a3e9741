//! All figures of a cluster since its run began.

use super::role::Role;
use super::run::ClusterRun;
use faultline_engine::SimTime;
use faultline_measure::cost::PaidUse;
use faultline_measure::summary::Summary;
use faultline_workload::operation::Cause;

impl ClusterRun {
    /// Second attempts of query proxies, as far as they remember: a crash forgets them.
    fn retries(&self) -> u64 {
        let proxies = self.world.node_ids().map(|node| match self.world.process(node) {
            Role::QueryProxy(proxy) => proxy.retries(),
            _ => 0,
        });
        proxies.sum()
    }

    /// All figures since the start.
    pub fn summary(&self, now: SimTime) -> Summary {
        let counts = self.watcher.recorder.counts;
        let restores = &self.watcher.recorder.restores;
        let open = self.open_operations();
        let mut causes = self.watcher.recorder.causes();
        if open > 0 {
            let ended = faultline_measure::cause::describe(Cause::RunEnded).to_string();
            causes.push((ended, open));
        }
        let seconds = now.0 as f64 / 1e9;
        Summary {
            invoked: counts.invoked,
            ok: counts.ok,
            failed: counts.failed,
            unknown: counts.unknown + open,
            causes,
            read: self.watcher.recorder.reads.summary(),
            write: self.watcher.recorder.writes.summary(),
            scan: self.watcher.recorder.scans.summary(),
            top: self.watcher.recorder.tops.summary(),
            join: self.watcher.recorder.joins.summary(),
            goodput_per_second: if seconds > 0.0 { counts.ok as f64 / seconds } else { 0.0 },
            stale_reads: counts.stale_reads,
            stale_age_ms_max: self.watcher.recorder.stale_age_max.as_ms_f64(),
            stale_versions_max: u64::from(self.watcher.recorder.stale_versions_max),
            stale_reads_from_cache: counts.stale_from_cache,
            stale_reads_from_replica: counts.stale_from_replica,
            reads_of_deleted_rows: counts.came_back,
            lost_acknowledged_writes: self.lost_acknowledged_writes(),
            split_brain_writes: counts.split_brain_writes,
            errant_transactions: self.watcher.recorder.errant_transactions,
            restores: restores.count,
            recovery_point_ms_max: (restores.count > 0).then(|| restores.point_max.as_ms_f64()),
            recovery_time_ms_max: (restores.count > 0).then(|| restores.time_max.as_ms_f64()),
            retries: self.retries(),
            replication_lag_ms_max: self.lag_ms_max,
            cost: self.watcher.blueprint.tariff.since_start(
                now,
                self.paid_use(now),
                self.backup_bytes(),
                counts.ok,
            ),
        }
    }

    /// What is paid for by use, since the start.
    pub(super) fn paid_use(&self, now: SimTime) -> PaidUse {
        let mut used =
            PaidUse::of(self.world.network().traffic(), self.off_time(now), self.object_requests());
        used.metered_usd = self.world.node_ids().map(|node| self.metered(node, now).total()).sum();
        used
    }
}
