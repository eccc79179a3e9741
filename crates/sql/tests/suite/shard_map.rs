//! The shard map, and routing by it.

use crate::world::{Cluster, MIDDLE, REPLICAS, SHARDS, first_map, settings};

#[test]
fn a_range_includes_both_its_ends() {
    let shards = [0, MIDDLE - 1, MIDDLE, u32::MAX].map(|point| first_map().shard_of(point));
    assert_eq!(shards, [0, 0, 1, 1], "a boundary point went to the wrong shard");
}

#[test]
fn a_new_version_stamps_only_the_changed_shard() {
    let map = first_map().with_primary(REPLICAS[0]).expect("the replica belongs to a shard");
    assert_eq!((map.version, map.shards[0].stamp, map.shards[1].stamp), (2, 2, 1), "wrong version or stamps");
}

#[test]
fn a_leader_of_an_older_term_is_ignored() {
    let map = first_map().with_leader(REPLICAS[0], 3).expect("term 3 is new");
    assert_eq!(map.with_leader(REPLICAS[1], 2), None, "a stale leader replaced the current one");
}

#[test]
fn the_proxy_sends_each_write_to_the_shard_of_its_key() {
    let mut cluster = Cluster::start(settings());
    cluster.write(0, 7);
    cluster.write(1, 8);
    assert_eq!(SHARDS.map(|shard| cluster.stored(shard[0])), [Some(7), Some(8)], "a write was misrouted");
}
