//! When a primary acknowledges a write, in each replication mode.

use crate::world::{Cluster, PRIMARY, REPLICAS, ms, settings};
use faultline_sql::settings::{Replication, SqlSettings};
use faultline_workload::operation::Outcome;

fn semi_synchronous() -> Cluster {
    let replication = Replication::SemiSynchronous { replicas: 1, timeout: ms(400) };
    Cluster::start(SqlSettings { replication, ..settings() })
}

#[test]
fn an_asynchronous_primary_acknowledges_alone_and_replicas_catch_up() {
    let mut cluster = Cluster::start(settings());
    let cut = cluster.cut(&[PRIMARY], &REPLICAS);
    assert_eq!(cluster.write(0, 7), Some(Outcome::Ok), "the primary waited for a replica");
    assert_eq!(cluster.stored(REPLICAS[0]), None, "the write crossed the cut");
    cluster.heal(cut);
    cluster.wait(5_000);
    assert_eq!(REPLICAS.map(|node| cluster.stored(node)), [Some(7); 2], "a replica did not catch up");
}

#[test]
fn one_replica_is_enough_for_a_semi_synchronous_write() {
    let mut cluster = semi_synchronous();
    cluster.isolate(REPLICAS[0]);
    assert_eq!(cluster.write(0, 7), Some(Outcome::Ok), "the primary waited for both replicas");
    assert_eq!(cluster.stored(REPLICAS[1]), Some(7), "no replica has the acknowledged write");
}

#[test]
fn a_semi_synchronous_primary_degrades_after_its_timeout() {
    let mut cluster = semi_synchronous();
    cluster.cut(&[PRIMARY], &REPLICAS);
    assert_eq!(cluster.write(0, 7), None, "the primary did not wait for a replica");
    assert_eq!(cluster.wait(600), Some(Outcome::Ok), "the timeout did not release the write");
    assert!(cluster.server(PRIMARY).is_degraded(), "the primary still claims to be semi-synchronous");
}

#[test]
fn a_synchronous_write_needs_every_replica() {
    let mut cluster = Cluster::start(SqlSettings { replication: Replication::Synchronous, ..settings() });
    assert_eq!(cluster.write(0, 7), Some(Outcome::Ok), "a healthy shard did not commit");
    cluster.isolate(REPLICAS[0]);
    assert_eq!(cluster.write(0, 8), None, "the primary did not wait for every replica");
}
