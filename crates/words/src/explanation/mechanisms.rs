//! Generates the text for each failure mechanism: a plain description, followed by the technical term.

use super::names::{Names, bold};
use crate::answers::milliseconds;
use crate::loss_words;
use faultline_cluster::causes::{Cause, Effect, Mechanism, WrongData};
use faultline_cluster::run::ClusterRun;
use faultline_describe::operation::Failure;
use faultline_ledger::loss::LossCause;
use faultline_scenario::design::Content;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_scenario::schema::{Redelivery, SyncPolicy};
use faultline_texts::text;

/// Returns the report identifier of a cause's mechanism, and a human-readable description of it.
pub(super) fn describe(names: &Names, cause: &Cause) -> (&'static str, String) {
    let (run, root) = (names.run, cause.root.node);
    let peer = cause.peer.unwrap_or(root);
    let who = || names.widest(&cause.nodes);
    let part = || bold(names.part(run.part_of(root)));
    let group = || {
        if cause.nodes.iter().all(|node| names.group(*node) == names.group(root)) {
            bold(names.group(root))
        } else {
            part()
        }
    };
    let (part_of_peer, group_of_peer) = (|| bold(names.part(run.part_of(peer))), || bold(names.group(peer)));
    let other = || names.widest(&[peer]);
    // The two ends of a link, the caller first.
    let (from, to) = {
        let is_client = run.node(peer).profile().is_client;
        let (from, to) =
            if is_client || cause.root.through.contains(&peer) { (peer, root) } else { (root, peer) };
        let first =
            if is_client { text!("explanation.the-users").to_string() } else { names.widest(&[from]) };
        (first, names.beside(to, from))
    };
    let fault = cause.fault.map(|fault| &run.injected_faults()[fault].spec);
    let design = &run.blueprint().design;
    let content = &design.parts[run.part_of(root)].content;
    let (name, mut sentence) = match cause.mechanism {
        Mechanism::CacheTimeout if cause.effect == Effect::Slowness => {
            ("cache_timeout", text!("explanation.why.cache-timeout", who = who()))
        }
        Mechanism::CacheTimeout => (
            "cache_timeout",
            text!("explanation.why.cache-timeout-too-long", who = who(), part = part_of_peer()),
        ),
        Mechanism::FailoverCooldown if let Content::Database(database) = content => {
            let time = milliseconds(database.failover.block_ms);
            ("failover_cooldown", text!("explanation.why.failover-cooldown", who = who(), time))
        }
        Mechanism::Failover
            if let Content::Database(database) = content
                && let Some(ms) = database.delaying_lease_ms() =>
        {
            ("failover", text!("explanation.why.failover-after-lease", who = who(), time = milliseconds(ms)))
        }
        Mechanism::UncleanElection => {
            ("unclean_election", text!("explanation.why.unclean-election", who = who()))
        }
        Mechanism::VolatileQueue => (
            "unsynced_writes",
            text!("explanation.why.volatile-queue", queue = part(), part = part_of_peer()),
        ),
        Mechanism::AcknowledgementTimeout if let Content::Queue(queue) = content => {
            let is_by_connection = queue.redelivery == Redelivery::Connection;
            let time =
                milliseconds(if is_by_connection { queue.ack_timeout_ms } else { queue.visibility_ms });
            let (queue, part) = (part(), part_of_peer());
            (
                "acknowledgement_timeout",
                text!("explanation.why.ack-timeout", queue, part, time, is_by_connection),
            )
        }
        Mechanism::SinglePointOfFailure => (
            "single_point_of_failure",
            text!("explanation.why.single-point-of-failure", who = who(), one = cause.nodes.len() == 1),
        ),
        Mechanism::NoNodeLeft => ("no_node_left", text!("explanation.why.no-node-left", group = group())),
        Mechanism::SlowDetection => ("slow_detection", text!("explanation.why.slow-detection", who = who())),
        Mechanism::NoHealthCheck => {
            ("no_health_check", text!("explanation.why.no-health-check", who = who(), other = other()))
        }
        Mechanism::Failover => ("failover", text!("explanation.why.failover", who = who())),
        Mechanism::NoFailover => ("no_failover", text!("explanation.why.no-failover", who = who())),
        Mechanism::BlockedFailover => {
            ("blocked_failover", text!("explanation.why.blocked-failover", part = part()))
        }
        Mechanism::Election => ("leader_election", text!("explanation.why.leader-election", group = group())),
        Mechanism::NoQuorum if matches!(fault, Some(FaultSpec::Join { .. } | FaultSpec::Leave { .. })) => {
            ("no_quorum", text!("explanation.why.no-quorum-moved", group = group()))
        }
        Mechanism::NoQuorum if let Some((least, copies)) = needs_all_in_sync(run, cause) => {
            ("no_quorum", text!("explanation.why.min-in-sync", part = part(), least, copies))
        }
        Mechanism::NoQuorum => ("no_quorum", text!("explanation.why.no-quorum", group = group())),
        Mechanism::SynchronousReplica => {
            ("synchronous_replication", text!("explanation.why.synchronous-replication", who = who()))
        }
        Mechanism::LeaseExpiry => {
            ("lease_expiry", text!("explanation.why.lease-expiry", group = group_of_peer()))
        }
        Mechanism::Partition => ("partition", text!("explanation.why.partition", from, to)),
        Mechanism::SlowNetwork if matches!(fault, Some(FaultSpec::Loss { .. })) => {
            ("slow_network", text!("explanation.why.packet-loss", from, to))
        }
        Mechanism::SlowNetwork => ("slow_network", text!("explanation.why.slow-network", from, to)),
        Mechanism::SlowCores => ("slow_cores", text!("explanation.why.slow-cores", who = who())),
        Mechanism::SlowDisk => ("slow_disk", text!("explanation.why.slow-disk", who = who())),
        Mechanism::Errors => ("errors", text!("explanation.why.errors", who = who())),
        Mechanism::Ejection => ("ejection", text!("explanation.why.ejection", who = who(), other = other())),
        Mechanism::CircuitBreaker => {
            ("circuit_breaker", text!("explanation.why.circuit-breaker", who = who()))
        }
        Mechanism::Handover => ("handover", text!("explanation.why.handover", group = group())),
        Mechanism::Restore
            if run
                .operations()
                .any(|own| fault == Some(&*own.fault) && own.failure == Some(Failure::NoBackup)) =>
        {
            ("restore", text!("explanation.why.restore-without-backup", group = group()))
        }
        Mechanism::Restore => ("restore", text!("explanation.why.restore", group = group())),
        Mechanism::Overload => (
            "overload",
            text!("explanation.why.overload", who = who(), only_writes = !run.recorder().has_reads),
        ),
        Mechanism::HotPartition => ("hot_partition", text!("explanation.why.hot-partition", who = who())),
        Mechanism::LostCapacity => {
            ("lost_capacity", text!("explanation.why.lost-capacity", who = who(), part = part_of_peer()))
        }
        Mechanism::CacheAway => {
            ("cache_away", text!("explanation.why.cache-away", who = who(), part = part_of_peer()))
        }
        Mechanism::ColdCache => {
            ("cold_cache", text!("explanation.why.cold-cache", who = who(), part = part_of_peer()))
        }
        Mechanism::ThunderingHerd => {
            ("thundering_herd", text!("explanation.why.thundering-herd", who = who()))
        }
        Mechanism::RetryStorm => ("retry_storm", text!("explanation.why.retry-storm", who = who())),
        Mechanism::ScaleIn => ("scale_in", text!("explanation.why.scale-in", who = who())),
        Mechanism::PoolExhaustion => {
            ("pool_exhaustion", text!("explanation.why.pool-exhaustion", who = who()))
        }
        Mechanism::Throttling => ("throttling", text!("explanation.why.throttling", who = who())),
        Mechanism::ShortTimeout => ("short_timeout", text!("explanation.why.short-timeout", who = who())),
        Mechanism::DiskReads => ("disk_reads", super::size::disk_reads(names, cause)),
        Mechanism::ColdMemory => ("cold_memory", text!("explanation.why.cold-memory", who = who())),
        Mechanism::DiskFull => ("disk_full", super::size::disk_full(names, cause)),
        Mechanism::SchemaMismatch => ("schema_mismatch", super::tables::mismatch(names, cause)),
        Mechanism::HotRow if matches!(fault, Some(own @ FaultSpec::Sql { .. }) if own.changes_schema()) => {
            ("metadata_lock", text!("explanation.why.metadata-lock", who = who()))
        }
        Mechanism::HotRow if matches!(fault, Some(FaultSpec::Sql { .. })) => {
            ("statement_locks", text!("explanation.why.statement-locks", who = who()))
        }
        Mechanism::MetadataLock if matches!(fault, Some(FaultSpec::Sql { .. })) => {
            ("metadata_lock", text!("explanation.why.migration-lock", who = who()))
        }
        Mechanism::HotRow => ("hot_row", text!("explanation.why.hot-row", who = who())),
        Mechanism::MetadataLock => ("metadata_lock", text!("explanation.why.metadata-lock", who = who())),
        Mechanism::AbandonedLocks => {
            ("abandoned_locks", text!("explanation.why.abandoned-locks", who = who()))
        }
        Mechanism::DistributedDeadlock => {
            ("distributed_deadlock", text!("explanation.why.distributed-deadlock", part = part()))
        }
        Mechanism::Conflicts => ("conflicts", text!("explanation.why.conflicts", who = who())),
        Mechanism::Contention => ("contention", text!("explanation.why.contention", part = part())),
        Mechanism::WorkersAway => {
            ("workers_away", text!("explanation.why.workers-away", who = who(), part = part_of_peer()))
        }
        Mechanism::WorkersBlocked => {
            ("workers_blocked", text!("explanation.why.workers-blocked", who = who(), part = part_of_peer()))
        }
        Mechanism::WorkersTooSlow => (
            "workers_too_slow",
            text!("explanation.why.workers-too-slow", who = who(), part = part_of_peer()),
        ),
        Mechanism::PoisonMessage => {
            ("poison_message", text!("explanation.why.poison-message", who = who(), part = part_of_peer()))
        }
        Mechanism::ReplicationLag => {
            ("replication_lag", text!("explanation.why.replication-lag", who = who()))
        }
        Mechanism::SloppyQuorum => ("sloppy_quorum", text!("explanation.why.sloppy-quorum", part = part())),
        Mechanism::DeferredWrite => {
            ("deferred_write", text!("explanation.why.deferred-write", part = part()))
        }
        Mechanism::ReadAfterLoss => ("read_after_loss", text!("explanation.why.read-after-loss").to_string()),
        Mechanism::SplitBrain => (
            "split_brain",
            text!("explanation.why.split-brain", group = group(), node = names.in_group(&cause.nodes)),
        ),
        Mechanism::PartitionLeader => {
            ("leader_election", text!("explanation.why.partition-leader", who = who()))
        }
        Mechanism::BackgroundWork => {
            ("background_work", text!("explanation.why.background-work", who = who()))
        }
        Mechanism::NoBootstrap => ("no_bootstrap", text!("explanation.why.no-bootstrap", part = part())),
        Mechanism::ForgottenWrite if has_lost_unsynced_writes(run, cause) => {
            ("forgotten_write", text!("explanation.why.forgotten-unsynced", who = other()))
        }
        Mechanism::ForgottenWrite
            if cause.peer.is_some() && matches!(fault, Some(FaultSpec::Crash { disk_lost: true, .. })) =>
        {
            ("forgotten_write", text!("explanation.why.forgotten-disk", who = other()))
        }
        Mechanism::ForgottenWrite => {
            ("forgotten_write", text!("explanation.why.forgotten-write", group = group()))
        }
        Mechanism::Refusal(_) if matches!(fault, Some(FaultSpec::AddField { .. })) => {
            ("refusal", text!("explanation.why.unknown-field", who = who()))
        }
        Mechanism::Refusal(error) => (
            "refusal",
            text!("explanation.why.refusal", who = who(), error = faultline_measure::cause::describe(error)),
        ),
        Mechanism::StaleCache => {
            let is_inside =
                !matches!(run.blueprint().design.kind_of(run.part_of(root)), Kind::Cache | Kind::Cdn);
            if is_inside {
                ("stale_cache", text!("explanation.why.stale-proxy-cache", part = part()))
            } else {
                ("stale_cache", text!("explanation.why.stale-cache", part = part()))
            }
        }
        Mechanism::WeakQuorum => {
            let ring = run.blueprint().design.ring_at(run.part_of(root));
            match ring.filter(|ring| ring.read_level.or(ring.write_level).is_none() && !ring.n_per_region) {
                Some(ring) => (
                    "weak_quorum",
                    text!("explanation.why.weak-quorum", part = part(), r = ring.r, w = ring.w, n = ring.n),
                ),
                None => ("weak_quorum", text!("explanation.why.weak-level", part = part())),
            }
        }
        Mechanism::Push(delay) => super::deliveries::describe_delay(names, cause, delay),
        Mechanism::Release(harm) => super::releases::describe(names, cause, harm),
        Mechanism::Loss(loss) => describe_loss(names, cause, loss),
        Mechanism::Wrong(kind) => describe_wrong_data(names, cause, kind),
        _ => ("other", String::new()),
    };
    let is_unreplaced =
        || run.node(root).server().is_some_and(|server| server.is_primary && server.servers.len() > 1);
    let misses_invalidations = || {
        let mut wires = run.blueprint().design.wires_to(run.part_of(root));
        wires.any(|wire| wire.meaning == Meaning::Invalidates)
            && fault
                .is_some_and(|fault| !matches!(fault, FaultSpec::LoadSpike { .. } | FaultSpec::HotKey { .. }))
    };
    sentence += &match cause.mechanism {
        Mechanism::StaleCache if misses_invalidations() => {
            text!("explanation.why.late-invalidation").to_string()
        }
        Mechanism::Loss(LossCause::DiskLost)
            if let Content::Database(database) = content
                && let Some(backups) = &database.backups =>
        {
            let time = milliseconds(backups.binlog_every_ms.min(backups.snapshot_every_ms));
            text!("explanation.why.old-backup", time)
        }
        Mechanism::SlowCores | Mechanism::SlowDisk if is_unreplaced() => {
            text!("explanation.why.not-replaced").to_string()
        }
        lag if lag.is_lag() && cause.effect != Effect::Backlog => {
            text!("explanation.why.full-queue", part = part_of_peer())
        }
        _ => String::new(),
    };
    super::tables::refine(names, cause, (name, sentence))
}

/// Returns the minimum of in-sync replicas and the replication factor of a cause's log, if the minimum is so
/// high that the log tolerates no replica failure.
pub(super) fn needs_all_in_sync(run: &ClusterRun, cause: &Cause) -> Option<(u32, u32)> {
    let Content::EventLog(log) = &run.blueprint().design.parts[run.part_of(cause.root.node)].content else {
        return None;
    };
    Some((log.in_sync.as_ref()?.min_replicas, log.replication))
        .filter(|(least, copies)| least >= copies && *least > 1)
}

/// Whether a cause's fault is the crash of a ring node that acknowledges writes before it syncs them.
pub(super) fn has_lost_unsynced_writes(run: &ClusterRun, cause: &Cause) -> bool {
    let ring = cause.peer.and_then(|node| run.blueprint().design.ring_at(run.part_of(node)));
    let fault = cause.fault.map(|fault| &run.injected_faults()[fault].spec);
    ring.is_some_and(|ring| ring.commit_log_sync != SyncPolicy::EveryWrite)
        && matches!(fault, Some(FaultSpec::Crash { disk_lost: false, .. }))
}

/// Returns a sentence on cascading failure, if most of a cause's failures were rejections by an upstream
/// service that had filled up. Returns `None` until the fault or the run has ended, because only the numbers
/// in an explanation may change while its fault is active.
pub(super) fn cascade(names: &Names, cause: &Cause, is_over: bool) -> Option<String> {
    let has_ended = cause.fault.is_some_and(|fault| names.run.injected_faults()[fault].ended.is_some());
    let (service, _) =
        cause.refusals.filter(|(_, refused)| (has_ended || is_over) && 2 * refused > cause.count)?;
    Some(text!("explanation.why.cascade", part = bold(names.part(names.run.part_of(service)))))
}

fn describe_loss(names: &Names, cause: &Cause, loss: LossCause) -> (&'static str, String) {
    let (root, who) = (cause.root.node, names.widest(&cause.nodes));
    let (group, part) = (bold(names.group(root)), bold(names.part(names.run.part_of(root))));
    let store = || {
        let example = names.run.losses().iter().find(|own| own.cause == loss).and_then(|own| own.example);
        let store = example.and_then(|write| names.run.blueprint().records.of(write.key));
        store.map_or_else(|| part.clone(), |store| bold(names.part(store)))
    };
    let name = match loss {
        LossCause::ReplacedPrimary => {
            return (
                "split_brain",
                text!("explanation.why.lost-split-brain", group, who = names.in_group(&cause.nodes)),
            );
        }
        LossCause::Failover => {
            return ("replication_lag", text!("explanation.why.lost-failover", who));
        }
        LossCause::Restart
            if matches!(&names.run.blueprint().design.parts[names.run.part_of(root)].content,
                Content::Cache(cache) if cache.replica) =>
        {
            return ("restart_before_failover", text!("explanation.why.lost-restart", who));
        }
        LossCause::Crash | LossCause::Restart => {
            return ("unsynced_writes", text!("explanation.why.lost-unsynced", who));
        }
        LossCause::Overtaken => {
            return ("last_write_wins", text!("explanation.why.lost-overtaken", part = store()));
        }
        LossCause::Overwritten => {
            return ("lost_update", text!("explanation.why.lost-update", part = store()));
        }
        LossCause::Restore => "restore",
        LossCause::DiskLost => "disk_lost",
        LossCause::Retention => "retention",
        LossCause::Skipped => "skipped",
        LossCause::DeadLetter => "dead_letter",
        LossCause::RolledBack => "rolled_back",
        LossCause::Moved => "moved",
        LossCause::HintExpired => "hint_expired",
        LossCause::Resurrected => "resurrected",
        LossCause::Tombstone => "tombstone",
    };
    let why = loss_words::at(who.trim_matches('*'), loss, cause.count);
    (name, text!("explanation.why.lost", why, writes = cause.count))
}

fn describe_wrong_data(names: &Names, cause: &Cause, kind: WrongData) -> (&'static str, String) {
    let part = bold(names.part(names.run.part_of(cause.root.node)));
    let fault = cause.fault.map(|fault| &names.run.injected_faults()[fault].spec);
    let holder = names.run.blueprint().design.kind_of(names.run.part_of(cause.root.node));
    let has_late_views =
        names.run.recorder().service.as_ref().is_some_and(|service| service.counts.dead_letters_late > 0);
    match kind {
        WrongData::MessagesLost | WrongData::MessagesTwice | WrongData::MessagesReordered => {
            super::deliveries::describe_wrong(names, cause, kind)
        }
        WrongData::Anomalies => ("weak_isolation", text!("explanation.why.weak-isolation", part)),
        WrongData::TotalChanged => ("partial_commit", text!("explanation.why.partial-commit").to_string()),
        WrongData::RepeatedRequests => {
            ("repeated_request", text!("explanation.why.repeated-request").to_string())
        }
        WrongData::CopyLacks => ("missed_update", text!("explanation.why.missed-update", part)),
        WrongData::CopyRepeats => ("redelivery", text!("explanation.why.redelivery", part)),
        WrongData::CopyOrphans => ("orphaned_copy", text!("explanation.why.orphaned-copy", part)),
        WrongData::CopyDiffers => ("reordered_writes", text!("explanation.why.reordered-writes").to_string()),
        WrongData::OutdatedCopies => ("dual_write", text!("explanation.why.outdated-copies").to_string()),
        WrongData::RowsDeleted => ("deleted_rows", text!("explanation.why.deleted-rows", part)),
        WrongData::Conflicts => ("write_conflict", text!("explanation.why.write-conflict").to_string()),
        WrongData::ViewsTwice => ("redelivery", text!("explanation.why.counted-twice", part)),
        _ if matches!(fault, Some(FaultSpec::CountingBug { .. })) => {
            ("bug", text!("explanation.why.bug", part))
        }
        _ if has_late_views => ("late_events", text!("explanation.why.late-events", part)),
        _ if cause.fault.is_some() && holder == Kind::EventLog => {
            ("weak_acknowledgement", text!("explanation.why.lost-in-log", part))
        }
        _ if cause.fault.is_some() && holder != Kind::Workers => {
            ("lost_state", text!("explanation.why.lost-state", part))
        }
        _ => ("lost_events", text!("explanation.why.lost-events", part)),
    }
}
