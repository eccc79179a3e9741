//! Advice against lost writes.

use super::propose;
use faultline_cluster::run::ClusterRun;
use faultline_front::settings::PublishAcks;
use faultline_ledger::loss::{Loss, LossCause};
use faultline_scenario::design::{Content, Design};
use faultline_scenario::schema::{
    Delivery, FencingMode, LogSection, Redelivery, ReplicationMode, RingSection, SqlSection, SyncPolicy,
    VersionsMode,
};
use faultline_texts::text;

/// Returns advice against the cause that has lost the most writes. `None` if no write was lost.
pub(crate) fn against_losses(run: &ClusterRun) -> Option<String> {
    let of_cause = |loss: &&Loss| {
        run.losses().iter().filter(|other| other.cause == loss.cause).map(|other| other.writes).sum::<u64>()
    };
    let loss = run.losses().iter().max_by_key(of_cause)?;
    let (design, part) = (&run.blueprint().design, run.part_of(loss.node));
    // A write that another replaces is lost in its source of truth, whichever node acknowledged it.
    let ring = loss.example.and_then(|write| run.blueprint().ring_of(write.key)).or(Some(part));
    let ring = ring.and_then(|ring| design.ring_at(ring));
    Some(match (loss.cause, &design.parts[part].content) {
        (LossCause::Overwritten, _) if ring.is_none() => text!("ending.next.replaced").to_string(),
        (LossCause::Retention, Content::EventLog(_)) => text!("ending.next.lost-retention").to_string(),
        (LossCause::DeadLetter, Content::Queue(queue)) if queue.redelivery == Redelivery::Connection => {
            text!("advice.rejected-too-often").to_string()
        }
        (LossCause::DeadLetter, _) => text!("ending.next.lost-dead-letters").to_string(),
        (LossCause::Skipped, _) | (_, Content::Workers(_)) => against_skipping(design),
        (LossCause::Restore, _) => text!("ending.next.lost-restore").to_string(),
        (LossCause::Resurrected, _) => text!("ending.next.lost-delete").to_string(),
        (cause, _) if cause.is_by_another_write() => match ring {
            Some(ring) => against_ring_loss(ring, cause),
            None => {
                let is_unordered = design
                    .parts
                    .iter()
                    .any(|part| matches!(&part.content, Content::Queue(queue) if !queue.ordered));
                propose(
                    text!("advice.lost-order"),
                    &[
                        (is_unordered, text!("advice.do.keep-order")),
                        (true, text!("advice.do.no-early-retry")),
                    ],
                )
            }
        },
        (cause, Content::Ring(ring)) => against_ring_loss(ring, cause),
        (_, Content::EventLog(log)) => against_log_loss(design, log),
        (_, Content::Queue(queue)) => propose(
            text!("advice.lost-queue"),
            &[(!queue.durable, text!("advice.do.durable-queue")), (true, text!("advice.do.log-for-queue"))],
        ),
        (cause, Content::Cache(cache)) if design.is_store(part) => {
            let situation = if cause == LossCause::Restart {
                text!("advice.lost-restart")
            } else {
                text!("advice.lost-memory")
            };
            let is_of_memory = matches!(cause, LossCause::Restart | LossCause::Crash);
            propose(
                situation,
                &[
                    (is_of_memory && cache.persistence.is_none(), text!("advice.do.append-only-file")),
                    (
                        is_of_memory && matches!(cache.persistence, Some(SyncPolicy::EveryMs(_))),
                        text!("advice.do.sync"),
                    ),
                    (cause == LossCause::Restart, text!("advice.do.restart-later")),
                    (!cache.replica && cause == LossCause::DiskLost, text!("advice.do.cache-replica")),
                    (true, text!("advice.do.database")),
                ],
            )
        }
        (_, Content::Cache(_)) => text!("ending.next.lost-behind").to_string(),
        (cause, Content::Database(sql)) => against_database_loss(sql, cause),
        _ => propose(text!("advice.lost-copies"), &[(true, text!("advice.do.backups"))]),
    })
}

fn against_skipping(design: &Design) -> String {
    let workers = || {
        design.parts.iter().filter_map(|part| match &part.content {
            Content::Workers(workers) => Some(workers),
            _ => None,
        })
    };
    let (is_early, gives_up) =
        (workers().any(|own| own.delivery == Delivery::AtMostOnce), workers().any(|own| own.attempts > 0));
    propose(
        text!("advice.lost-workers"),
        &[
            (is_early, text!("advice.do.at-least-once")),
            (gives_up, text!("advice.do.never-skip")),
            (!is_early && !gives_up, text!("advice.do.validate")),
        ],
    )
}

fn against_ring_loss(ring: &RingSection, cause: LossCause) -> String {
    if cause.is_by_another_write() {
        let keeps_last = ring.versions == VersionsMode::LastWriteWins;
        return propose(
            text!("advice.lost-conflict"),
            &[
                (keeps_last, text!("advice.do.siblings")),
                (ring.versions != VersionsMode::CompareAndSet, text!("advice.do.compare-and-set")),
            ],
        );
    }
    propose(
        text!("advice.lost-copies"),
        &[
            (
                cause == LossCause::Crash && ring.commit_log_sync != SyncPolicy::EveryWrite,
                text!("advice.do.sync"),
            ),
            (ring.w < ring.n, text!("advice.do.larger-write-quorum")),
            (true, text!("advice.do.more-copies")),
        ],
    )
}

fn against_log_loss(design: &Design, log: &LogSection) -> String {
    let waits_for_leader = design.parts.iter().any(
        |part| matches!(&part.content, Content::Service(service) if service.acks == PublishAcks::Leader),
    );
    propose(
        text!("advice.lost-copies"),
        &[
            (waits_for_leader, text!("advice.do.acks-all")),
            (log.replication < 3, text!("advice.do.more-copies")),
            (log.sync != SyncPolicy::EveryWrite, text!("advice.do.sync")),
            (log.replication >= 3, text!("advice.do.more-copies")),
        ],
    )
}

fn against_database_loss(sql: &SqlSection, cause: LossCause) -> String {
    let is_promoted = matches!(cause, LossCause::Failover | LossCause::ReplacedPrimary);
    let situation = if is_promoted { text!("advice.lost-failover") } else { text!("advice.lost-copies") };
    let waits_for_ever = sql.has_raft()
        || sql.replication_in_effect() == ReplicationMode::Synchronous
        || sql.fencing_in_effect() == FencingMode::SemiSync;
    let is_unfenced = !sql.has_raft() && sql.fencing_in_effect() == FencingMode::None;
    propose(
        situation,
        &[
            (
                matches!(cause, LossCause::Crash | LossCause::Restart) && !sql.syncs_every_commit(),
                text!("advice.do.sync"),
            ),
            (sql.replicas == 0, text!("advice.do.replica")),
            (!waits_for_ever, text!("advice.do.wait-for-copy")),
            (cause == LossCause::ReplacedPrimary && is_unfenced, text!("advice.do.fence")),
            (waits_for_ever && sql.replicas > 0, text!("advice.do.more-copies")),
        ],
    )
}
