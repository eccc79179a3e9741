//! What every node of a cluster is called, and which zone it stands in.
//!
//! Faults name nodes, so the names are part of the scenario format: whoever
//! builds a cluster and whoever checks a scenario take them from here.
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
//! In a drawn design the name of the part goes before: `db-mysql-1-1`.
//!
//! A ring's neighbours by number share a zone, so that cutting a zone off cuts
//! a stretch of the picture; its tokens lie anywhere.

use super::design::{Content, Design};
use super::kind::Kind;
use super::schema::WorkloadSection;

/// Role names, as selectors and frames use them.
pub const CLIENT: &str = "client";
pub const QUERY_PROXY: &str = "query-proxy";
pub const CONFIG: &str = "config";
pub const SHARD_PROXY: &str = "shard-proxy";
pub const MYSQL: &str = "mysql";
pub const BACKUP_STORE: &str = "backup-store";
pub const RING_NODE: &str = "ring-node";
pub const COLLECTOR: &str = "collector";
pub const BROKER: &str = "broker";
pub const WORKER: &str = "worker";
pub const READER: &str = "reader";
pub const OBJECT_STORE: &str = "object-store";
pub const LOAD_BALANCER: &str = "load-balancer";
pub const SERVICE: &str = "service";
pub const CACHE: &str = "cache";
pub const EDGE: &str = "edge";
pub const QUEUE: &str = "queue";
pub const INDEX_NODE: &str = "index-node";
pub const THIRD_PARTY: &str = "third-party";
pub const CONNECTOR: &str = "connector";
pub const AUTOSCALER: &str = "autoscaler";

/// The roles that have a variant of [`Post`] to themselves. [`roles`] adds those of [`Post::Node`].
pub const ROLES: [&str; 21] = [
    CLIENT,
    LOAD_BALANCER,
    SERVICE,
    CACHE,
    COLLECTOR,
    BROKER,
    WORKER,
    READER,
    OBJECT_STORE,
    QUERY_PROXY,
    CONFIG,
    BACKUP_STORE,
    SHARD_PROXY,
    MYSQL,
    RING_NODE,
    EDGE,
    QUEUE,
    INDEX_NODE,
    THIRD_PARTY,
    CONNECTOR,
    AUTOSCALER,
];

/// Every role there is.
pub fn roles() -> Vec<&'static str> {
    let of_kinds = Kind::ALL.into_iter().map(|kind| kind.spec().role);
    ROLES.into_iter().chain(of_kinds.filter(|role| !ROLES.contains(role))).collect()
}

/// Whether nodes of a role have machines that can crash or be slow. Others can only be cut off.
pub fn role_has_machine(role: &str) -> bool {
    ![CLIENT, OBJECT_STORE, THIRD_PARTY, AUTOSCALER].contains(&role)
}

/// Whether nodes of a role can crash, be killed or be frozen. A provider can, although its machines are not simulated.
pub fn role_can_be_down(role: &str) -> bool {
    role_has_machine(role) || role == THIRD_PARTY
}

/// A node's place in its cluster: the part that it belongs to, and what it is there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Seat {
    /// By its place among the parts of the [`Design`].
    pub part: u8,
    pub post: Post,
}

impl Seat {
    pub fn role(self) -> &'static str {
        self.post.role()
    }
}

/// What a node is in its part. Numbers count from 1, as the names do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Post {
    /// Numbered over all parts: they divide the workload's clients.
    Client(u32),
    QueryProxy(u32),
    Config(u32),
    BackupStore,
    ShardProxy {
        shard: u32,
        member: u32,
    },
    /// Member 1 is the shard's first primary.
    Mysql {
        shard: u32,
        member: u32,
    },
    RingNode(u32),
    Collector(u32),
    Broker(u32),
    Worker(u32),
    Reader(u32),
    ObjectStore,
    LoadBalancer(u32),
    Service(u32),
    /// Where a cache has replicas, every second node is one.
    Cache(u32),
    Edge(u32),
    Queue,
    IndexNode(u32),
    ThirdParty,
    /// It reads the binlog of its database.
    Connector,
    Autoscaler,
    /// One of the equal nodes of a part that needs no variant of its own. The table of kinds has its role.
    Node(Kind, u32),
}

impl Post {
    /// Unique in its part.
    pub fn name(self) -> String {
        match self {
            Post::Client(number) => format!("client-{number}"),
            Post::QueryProxy(number) => format!("query-proxy-{number}"),
            Post::Config(number) => format!("config-{number}"),
            Post::BackupStore => BACKUP_STORE.to_string(),
            Post::ShardProxy { shard, member: 1 } => format!("shard-proxy-{shard}"),
            Post::ShardProxy { shard, member } => format!("shard-proxy-{shard}-{member}"),
            Post::Mysql { shard, member } => format!("mysql-{shard}-{member}"),
            Post::RingNode(number) => format!("ring-{number}"),
            Post::Collector(number) => format!("collector-{number}"),
            Post::Broker(number) => format!("broker-{number}"),
            Post::Worker(number) => format!("worker-{number}"),
            Post::Reader(number) => format!("reader-{number}"),
            Post::ObjectStore => OBJECT_STORE.to_string(),
            Post::LoadBalancer(number) => format!("load-balancer-{number}"),
            Post::Service(number) => format!("service-{number}"),
            Post::Cache(number) => format!("cache-{number}"),
            Post::Edge(number) => format!("edge-{number}"),
            Post::IndexNode(number) => format!("index-{number}"),
            Post::Node(_, number) => format!("{}-{number}", self.role()),
            Post::Queue | Post::ThirdParty | Post::Connector | Post::Autoscaler => self.role().to_string(),
        }
    }

    /// Its shard, if it belongs to one, and its number among its equals there.
    pub fn numbers(self) -> (Option<u32>, u32) {
        match self {
            Post::Client(number)
            | Post::QueryProxy(number)
            | Post::Config(number)
            | Post::RingNode(number)
            | Post::Collector(number)
            | Post::Broker(number)
            | Post::Worker(number)
            | Post::Reader(number)
            | Post::LoadBalancer(number)
            | Post::Service(number)
            | Post::Edge(number)
            | Post::IndexNode(number)
            | Post::Node(_, number)
            | Post::Cache(number) => (None, number),
            Post::BackupStore
            | Post::ObjectStore
            | Post::Queue
            | Post::ThirdParty
            | Post::Connector
            | Post::Autoscaler => (None, 1),
            Post::ShardProxy { shard, member } | Post::Mysql { shard, member } => (Some(shard), member),
        }
    }

    pub fn role(self) -> &'static str {
        match self {
            Post::Client(_) => CLIENT,
            Post::QueryProxy(_) => QUERY_PROXY,
            Post::Config(_) => CONFIG,
            Post::BackupStore => BACKUP_STORE,
            Post::ShardProxy { .. } => SHARD_PROXY,
            Post::Mysql { .. } => MYSQL,
            Post::RingNode(_) => RING_NODE,
            Post::Collector(_) => COLLECTOR,
            Post::Broker(_) => BROKER,
            Post::Worker(_) => WORKER,
            Post::Reader(_) => READER,
            Post::ObjectStore => OBJECT_STORE,
            Post::LoadBalancer(_) => LOAD_BALANCER,
            Post::Service(_) => SERVICE,
            Post::Cache(_) => CACHE,
            Post::Edge(_) => EDGE,
            Post::Queue => QUEUE,
            Post::IndexNode(_) => INDEX_NODE,
            Post::ThirdParty => THIRD_PARTY,
            Post::Connector => CONNECTOR,
            Post::Autoscaler => AUTOSCALER,
            Post::Node(kind, _) => kind.spec().role,
        }
    }

    /// Whether it has a machine that can crash or be slow.
    pub fn has_machine(self) -> bool {
        role_has_machine(self.role())
    }
}

/// Every node of a cluster, in the order in which it is built: part after part. Of a database, its query proxies,
/// configuration service, backup store and, per shard, proxies and servers.
pub fn seats(design: &Design, workload: &WorkloadSection) -> Vec<Seat> {
    let mut seats = Vec::new();
    let mut clients = design.clients(workload).into_iter();
    for (part, content) in design.parts.iter().map(|part| &part.content).enumerate() {
        let posts = match content {
            Content::Users(_) => clients.next().into_iter().flatten().map(Post::Client).collect(),
            _ => design.section_of(part).posts(design, part),
        };
        seats.extend(posts.into_iter().map(|post| Seat { part: part as u8, post }));
    }
    seats
}

/// Name and role of every node, in the order of [`seats`].
pub fn node_names(design: &Design, workload: &WorkloadSection) -> Vec<(String, &'static str)> {
    let seats = seats(design, workload).into_iter();
    seats.map(|seat| (design.node_name(seat), seat.role())).collect()
}

/// The number of the ring node with this name, whatever part it belongs to.
pub fn ring_node_number(name: &str) -> Option<u32> {
    let (before, number) = name.rsplit_once('-')?;
    let is_ring = before == "ring" || before.ends_with("-ring");
    number.parse().ok().filter(|_| is_ring)
}

/// The zone of a node, as an index into the scenario's zones (at least one): where its cluster
/// places it, or else in turn.
pub fn zone_of(design: &Design, seat: Seat, zones: &[String]) -> u8 {
    zone_among(design, seat, zones, None)
}

/// The same, where the turn is among the zones of one region.
pub(super) fn zone_among(design: &Design, mut seat: Seat, zones: &[String], region: Option<&[u8]>) -> u8 {
    // A tablet stands where its server stands.
    if let Post::ShardProxy { shard, member } = seat.post
        && matches!(&design.parts[usize::from(seat.part)].content, Content::Database(sql) if sql.tablets)
    {
        seat.post = Post::Mysql { shard, member };
    }
    let name = design.node_name(seat);
    let placement = &design.placement;
    let placed = placement.iter().find(|place| place.nodes.contains(&name));
    let placed =
        placed.or_else(|| placement.iter().find(|place| place.roles.iter().any(|role| role == seat.role())));
    let at = placed.and_then(|place| zones.iter().position(|zone| *zone == place.zone));
    let in_turn = || match region {
        Some(region) => region[usize::from(zone_in_turn(design, seat, region.len()))],
        None => zone_in_turn(design, seat, zones.len()),
    };
    at.map_or_else(in_turn, |at| at as u8)
}

fn zone_in_turn(design: &Design, seat: Seat, zone_count: usize) -> u8 {
    let zones = zone_count.max(1) as u64;
    let (shard, number) = seat.post.numbers();
    let in_turn = (u64::from(shard.unwrap_or(1)) + u64::from(number) - 2) % zones;
    let zone = match seat.post {
        Post::BackupStore | Post::ObjectStore | Post::ThirdParty => zones - 1,
        Post::Config(_) => zones - 1 - in_turn,
        Post::RingNode(number) => match &design.parts[usize::from(seat.part)].content {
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
