//! Maps a cause to the design setting that determined its outcome.

use faultline_cluster::causes::{Cause, Mechanism, PushDelay, WrongData};
use faultline_cluster::run::ClusterRun;
use faultline_ledger::loss::LossCause;
use faultline_scenario::design::Content;
use faultline_scenario::kind::Kind;
use faultline_scenario::schema::{Redelivery, SyncPolicy};
use faultline_workload::operation::Cause as Error;

/// Returns the setting that determined a cause's outcome, as `<part key>.<setting path>` or `workload.<setting>`. Returns `None` if
/// no single setting did.
pub(super) fn deciding(run: &ClusterRun, cause: &Cause) -> Option<String> {
    use Mechanism::*;
    // For these mechanisms, the setting belongs to the caller.
    let is_of_peer = matches!(cause.mechanism, CacheTimeout | NoHealthCheck);
    let node = if is_of_peer { cause.peer? } else { cause.root.node };
    let design = &run.blueprint().design;
    let part = &design.parts[run.part_of(node)];
    let calls_database =
        || design.called_by(run.part_of(node)).any(|wire| design.kind_of(wire.to) == Kind::Database);
    let path = match (cause.mechanism, &part.content) {
        (Refusal(Error::ClientBusy), _) => return Some("workload.in_flight_max".to_string()),
        (PoolExhaustion, Content::Database(_)) => "connections.max",
        // Threads that wait for a connection to a database are held up by the smaller limit.
        (PoolExhaustion, Content::Service(service))
            if service.pool_size < service.in_flight_max && calls_database() =>
        {
            "pool_size"
        }
        (PoolExhaustion, Content::Service(_) | Content::Ring(_)) => "in_flight_max",
        (FailoverCooldown, _) => "failover.block_ms",
        (Failover, Content::Database(sql)) if sql.delaying_lease_ms().is_some() => {
            "failover.fencing.lease_ms"
        }
        (DiskFull, Content::Database(_)) if cause.peer.is_some() => "log_kept_gb",
        (DiskFull, Content::Database(_)) => "mysql_machine.storage_gb",
        (DiskFull, Content::Ring(_)) => "machine.storage_gb",
        (DiskReads, Content::Database(sql)) if sql.buffer_pool.is_some() => "buffer_pool.pages",
        (MetadataLock, _)
            if cause.fault.is_some_and(|own| run.injected_faults()[own].spec.shard().is_none()) =>
        {
            return None;
        }
        (NoFailover, _) => "config_nodes",
        (SynchronousReplica, _) => "replication",
        (MetadataLock, _) => "schema_change.lock_wait_ms",
        (CacheTimeout, Content::Service(_)) => "cache_timeout_ms",
        (NoHealthCheck, _) => "health_check",
        (Ejection, Content::LoadBalancer(_)) => "max_fails",
        (UncleanElection, _) => "in_sync.unclean_election",
        (VolatileQueue | Loss(LossCause::Crash | LossCause::Restart), Content::Queue(_)) => "durable",
        (AcknowledgementTimeout, Content::Queue(queue)) if queue.redelivery == Redelivery::Connection => {
            "ack_timeout_ms"
        }
        (AcknowledgementTimeout, _) => "visibility_ms",
        (Wrong(WrongData::MessagesLost), Content::Gateway(gateway))
            if super::deliveries::asks_again(gateway) =>
        {
            "history_ms"
        }
        (Wrong(WrongData::MessagesLost), _) => "resume",
        (Wrong(WrongData::MessagesTwice), Content::Gateway(gateway)) if !gateway.deduplicate => "deduplicate",
        (Push(PushDelay::OutOfMemory), _) => "memory_mb",
        (Push(PushDelay::Polling), _) => "delivery",
        (NoBootstrap, _) => "auto_bootstrap",
        (SloppyQuorum, _) => "sloppy_quorum",
        (ForgottenWrite, Content::Ring(_)) if super::mechanisms::has_lost_unsynced_writes(run, cause) => {
            "commit_log_sync"
        }
        (Loss(LossCause::Crash | LossCause::Restart), Content::Ring(_)) => "commit_log_sync",
        (Loss(LossCause::Restart), Content::Cache(cache))
            if cache.replica && cache.persistence == Some(SyncPolicy::EveryWrite) =>
        {
            "failover_ms"
        }
        (Loss(LossCause::Crash | LossCause::Restart), Content::Cache(_)) => "persistence",
        (Loss(LossCause::DiskLost), Content::Database(database)) => {
            let backups = database.backups.as_ref()?;
            if backups.snapshot_every_ms <= backups.binlog_every_ms {
                "backups.snapshot_every_ms"
            } else {
                "backups.binlog_every_ms"
            }
        }
        (Loss(LossCause::DeadLetter), Content::Queue(_)) => "deliveries_max",
        (Loss(LossCause::Resurrected), Content::Ring(_)) => "gc_grace_ms",
        (LeaseExpiry, Content::Database(_)) => "failover.fencing.lease_ms",
        (NoQuorum, _) if super::mechanisms::needs_all_in_sync(run, cause).is_some() => "in_sync.min_replicas",
        _ => return None,
    };
    Some(format!("{}.{path}", part.key))
}
