//! Failover, and the fencing of the old primary by epochs and leases.

use crate::world::{Cluster, PRIMARY, REPLICAS, ms, settings};
use faultline_engine::{NodeId, Ticket};
use faultline_sql::message::{Remaining, SqlMessage};
use faultline_sql::settings::Fencing;
use faultline_workload::operation::{Cause, Outcome};

/// Writes straight to a server, as a proxy would that believes in this epoch.
fn write_in_epoch(cluster: &mut Cluster, server: NodeId, epoch: u32) -> Option<Outcome> {
    let (ticket, request) = (Ticket::default(), cluster.write_request(0, 9));
    cluster.send(
        server,
        SqlMessage::Execute { ticket, request, epoch, remaining: Remaining::UNLIMITED, wait: ms(0) },
    )
}

/// Isolates the first primary, and returns its successor.
fn fail_over(cluster: &mut Cluster) -> NodeId {
    cluster.isolate(PRIMARY);
    cluster.wait(8_000);
    REPLICAS.into_iter().find(|node| cluster.server(*node).is_primary()).expect("no replica was promoted")
}

#[test]
fn the_most_advanced_replica_takes_over_and_serves_the_proxy() {
    for [behind, ahead] in [REPLICAS, [REPLICAS[1], REPLICAS[0]]] {
        let mut cluster = Cluster::start(settings());
        cluster.cut(&[PRIMARY], &[behind]);
        cluster.write(0, 7);
        assert_eq!(fail_over(&mut cluster), ahead, "the replica that lacks a write was promoted");
        assert_eq!(cluster.write(0, 8), Some(Outcome::Ok), "the proxy did not find the new primary");
        assert_eq!(cluster.stored(behind), Some(8), "the other replica does not follow the new primary");
    }
}

#[test]
fn a_new_primary_refuses_the_old_epoch() {
    let mut cluster = Cluster::start(settings());
    let primary = fail_over(&mut cluster);
    assert_eq!(
        write_in_epoch(&mut cluster, primary, 1),
        Some(Outcome::Failed(Cause::NotPrimary)),
        "epoch 1 is not fenced"
    );
    assert_eq!(write_in_epoch(&mut cluster, primary, 2), Some(Outcome::Ok), "epoch 2 is not served");
}

#[test]
fn a_lease_stops_an_isolated_primary_that_would_otherwise_keep_writing() {
    for (fencing, expected) in
        [(Fencing::None, Outcome::Ok), (Fencing::Lease(ms(2_000)), Outcome::Failed(Cause::LeaseLost))]
    {
        let mut settings = settings();
        settings.failover.fencing = fencing;
        let mut cluster = Cluster::start(settings);
        fail_over(&mut cluster);
        assert_eq!(
            write_in_epoch(&mut cluster, PRIMARY, 1),
            Some(expected),
            "the old primary under {fencing:?}"
        );
    }
}
