//! Transactions that write to two shards.

use crate::world::{Cluster, PROXY, SHARDS, ms, settings};
use faultline_sql::settings::{AcrossShards, Engine, Isolation, SqlSettings, Transactions};
use faultline_workload::operation::{Cause, Number, OperationId, OperationKind, Outcome, Request};
use faultline_workload::transaction::{Enlistment, TransactionId};

const ID: TransactionId = TransactionId(1);

/// Starts a cluster, and writes 7 to both shards in a transaction that stays open.
fn open(across_shards: AcrossShards) -> Cluster {
    let transactions = Some(Transactions {
        engine: Engine::MySql,
        isolation: Isolation::RepeatableRead,
        across_shards,
        deadlock_timeout: ms(1_000),
        typed_timeout: ms(800),
        typed_deadlock_timeout: ms(20),
        scans_small_table: false,
        idle_timeout: ms(10_000),
        resolve_after: ms(1_000),
    });
    let mut cluster = Cluster::start(SqlSettings { transactions, ..settings() });
    for shard in 0..2 {
        let write =
            Request { transaction: Some(Enlistment::new(ID, shard == 0)), ..cluster.write_request(shard, 7) };
        assert_eq!(cluster.send(PROXY, write), Some(Outcome::Ok), "the write to shard {shard} failed");
    }
    cluster
}

fn commit(cluster: &mut Cluster) -> Option<Outcome> {
    cluster.send(PROXY, Request::of_transaction(OperationId(100), OperationKind::Commit, ID, 0));
    cluster.wait(3_000)
}

fn stored(cluster: &Cluster) -> [Option<Number>; 2] {
    SHARDS.map(|shard| cluster.stored(shard[0]))
}

#[test]
fn two_phase_commit_writes_to_both_shards() {
    for mode in [AcrossShards::TwoPhase, AcrossShards::TextbookTwoPhase] {
        let mut cluster = open(mode);
        assert_eq!(stored(&cluster), [None; 2], "{mode:?} stored a write before the commit");
        assert_eq!(commit(&mut cluster), Some(Outcome::Ok), "{mode:?} did not commit");
        assert_eq!(stored(&cluster), [Some(7); 2], "{mode:?} left a shard out");
    }
}

#[test]
fn a_missing_vote_aborts_on_both_shards() {
    let mut cluster = open(AcrossShards::TwoPhase);
    cluster.cut(&[SHARDS[1][0]], &[PROXY]);
    assert_eq!(
        commit(&mut cluster),
        Some(Outcome::Failed(Cause::TimedOut)),
        "the client was not told of the abort"
    );
    assert_eq!(stored(&cluster), [None; 2], "a shard committed an aborted transaction");
    assert_eq!(cluster.write(0, 8), Some(Outcome::Ok), "the row is still locked");
}

#[test]
fn a_best_effort_commit_can_reach_only_one_shard() {
    let mut cluster = open(AcrossShards::BestEffort);
    cluster.cut(&[PROXY], &[SHARDS[1][0]]);
    assert_eq!(commit(&mut cluster), Some(Outcome::TIMED_OUT), "the outcome must be unknown");
    assert_eq!(stored(&cluster), [Some(7), None], "only the reachable shard commits");
}
