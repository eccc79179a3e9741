//! The name and zone of every node of a cluster.
//!
//! Faults name nodes, so the names are part of the scenario format. Both the
//! cluster builder and scenario validation take them from here.
//!
//! ```text
//! clients        client-1 …         zones in turn: a, b, c, a …
//! query proxies  query-proxy-1 …    zones in turn
//! configuration  config-1           the last zone
//!                config-2 …         one zone back each
//! backups        backup-store       the last zone
//! shard 1        shard-proxy-1      zone a
//!                shard-proxy-1-2 …  zone b …
//!                mysql-1-1          zone a   (the first primary)
//!                mysql-1-2          zone b   (its first replica)
//! shard 2        shard-proxy-2      zone b, and so on one zone further
//! service        collector-1 …, broker-1 …, worker-1 …, reader-1 …   zones in turn
//!                object-store       the last zone
//! ring           ring-1 …           zones in blocks: ring-1, ring-2 in a, ring-3, ring-4 in b …
//!                its spares         numbered on, zones in turn
//! ```
//!
//! In a drawn design, the part's key is a prefix: `db-mysql-1-1`.
//!
//! Consecutively numbered ring nodes share a zone, so cutting off a zone affects
//! one arc of the picture. Their tokens are placed independently of this.

use super::design::{Content, Design};
use super::kind::section::Wired;
pub use super::roles::*;
use super::schema::WorkloadSection;

/// Returns every node of a cluster in build order, part by part. A database's order is: query proxies,
/// configuration service, backup store, and then each shard's proxies and servers.
pub fn seats(design: &Design, workload: &WorkloadSection) -> Vec<NodeSlot> {
    let mut slots = Vec::new();
    let mut clients = design.clients(workload).into_iter();
    for (part, content) in design.parts.iter().map(|part| &part.content).enumerate() {
        let roles = match content {
            Content::Users(_) => clients.next().into_iter().flatten().map(NodeRole::Client).collect(),
            _ => design.section_of(part).roles(wired(design, part)),
        };
        slots.extend(roles.into_iter().map(|role| NodeSlot { part: part as u8, post: role }));
    }
    slots
}

fn wired(design: &Design, part: usize) -> Wired {
    Wired {
        is_store: design.is_store(part),
        has_connector: design.has_connector(part),
        has_ingest_proxies: design.has_ingest_proxies(part),
        needs_checkpoint_store: design.adds_up(part) && design.archive_of(part).is_none(),
    }
}

/// Returns the name and role of every node, in the order of [`seats`].
pub fn node_names(design: &Design, workload: &WorkloadSection) -> Vec<(String, &'static str)> {
    let slots = seats(design, workload).into_iter();
    slots.map(|slot| (design.node_name(slot), slot.role())).collect()
}

/// Returns a node's zone as an index into `zones`, which must not be empty. The cluster's `placement`
/// decides, or else round-robin assignment.
pub fn zone_of(design: &Design, slot: NodeSlot, zones: &[String]) -> u8 {
    zone_among(design, slot, zones, None)
}

/// Returns a node's zone index like [`zone_of`], but limits round-robin assignment to the zones of `region`,
/// if given.
pub(super) fn zone_among(design: &Design, mut slot: NodeSlot, zones: &[String], region: Option<&[u8]>) -> u8 {
    // A tablet stands where its server stands.
    if let NodeRole::ShardProxy { shard, member } = slot.post
        && matches!(&design.parts[usize::from(slot.part)].content, Content::Database(sql) if sql.tablets)
    {
        slot.post = NodeRole::Mysql { shard, member };
    }
    let name = design.node_name(slot);
    let placement = &design.placement;
    let placed = placement.iter().find(|place| place.nodes.contains(&name));
    let placed =
        placed.or_else(|| placement.iter().find(|place| place.roles.iter().any(|role| role == slot.role())));
    let at = placed.and_then(|place| zones.iter().position(|zone| *zone == place.zone));
    let in_turn = || match region {
        Some(region) => region[usize::from(round_robin_zone(design, slot, region.len()))],
        None => round_robin_zone(design, slot, zones.len()),
    };
    at.map_or_else(in_turn, |at| at as u8)
}

fn round_robin_zone(design: &Design, slot: NodeSlot, zone_count: usize) -> u8 {
    let zones = zone_count.max(1) as u64;
    let (shard, number) = slot.post.numbers();
    let in_turn = (u64::from(shard.unwrap_or(1)) + u64::from(number) - 2) % zones;
    let zone = match slot.post {
        NodeRole::BackupStore | NodeRole::ObjectStore | NodeRole::ThirdParty => zones - 1,
        NodeRole::Config(_) => zones - 1 - in_turn,
        NodeRole::RingNode(number) => match &design.parts[usize::from(slot.part)].content {
            Content::Ring(ring) => match number.checked_sub(ring.nodes + 1) {
                Some(spare) => u64::from(spare) % zones,
                None => (u64::from(number) - 1) * zones / u64::from(ring.nodes.max(1)),
            },
            _ => 0,
        },
        _ => in_turn,
    };
    u8::try_from(zone).unwrap_or(u8::MAX)
}
