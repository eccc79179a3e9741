//! The parts, nodes and wires of a run, which are sent to the page once.

use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use serde::{Deserialize, Serialize};

/// The static description of a run, which the page receives once.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Layout {
    pub scenario_name: String,
    pub title: String,
    pub question: String,
    pub things_to_try: Vec<String>,
    pub seed: u64,
    pub end_ns: u64,
    pub zones: Vec<String>,
    /// The length of one bucket of the time series, in nanoseconds.
    pub bucket_ns: u64,
    pub clusters: Vec<ClusterLayout>,
    pub price_sheet: String,
    /// Number of copies of the design in the whole system. The run simulates one copy.
    pub copies: f64,
    /// Whether the scenario has a script, which is shown on the "by hand" page.
    pub has_script: bool,
    /// The time of the last command, if the run was opened with statements among its commands.
    #[serde(default)]
    pub typed_until_ns: Option<u64>,
    /// Whether the scenario has regions, or a fault that selects a zone.
    #[serde(default)]
    pub is_about_zones: bool,
    /// The regions with the indexes of their zones. Empty if a fault names only some zones of a region.
    #[serde(default)]
    pub regions: Vec<(String, Vec<u8>)>,
}

/// One cluster's nodes and fixed links.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClusterLayout {
    pub name: String,
    /// The kind of system: `sharded_sql`, `gossip_ring`, or `design` for a drawn design.
    pub kind: String,
    /// A short description of the cluster, such as `2 shards, 1 replica each, reads from primary`.
    pub summary: String,
    pub nodes: Vec<NodeLayout>,
    pub links: Vec<LinkLayout>,
    /// The cluster's parts, each of which is drawn as one box when collapsed.
    pub parts: Vec<PartLayout>,
    /// The wires in their drawn direction, as pairs of indexes into `parts`.
    pub wires: Vec<(u8, u8)>,
    /// For each wire, the kinds of data that it is restricted to. Empty for an unrestricted wire.
    pub wire_data: Vec<String>,
    /// What each wire does, such as caching or notifying. `None` for a wire that is left out of the run, and
    /// in a counting service.
    pub wire_meanings: Vec<Option<Meaning>>,
    /// For each wire, the operations and the share of requests that take it. Empty if its meaning says all.
    #[serde(default)]
    pub wire_scopes: Vec<String>,
    /// The name of each region, with the indexes of its parts.
    pub regions: Vec<(String, Vec<u8>)>,
    /// The most popular keys of the cluster's ring, each with its token's position as a fraction of a turn
    /// from the top.
    #[serde(default)]
    pub ring_keys: Vec<(String, f32)>,
    #[serde(default)]
    pub has_tables: bool,
}

/// One part of a design.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PartLayout {
    /// The part's identifier, which is unique in its cluster. Faults select the part by this key.
    pub key: String,
    /// The kind of part, such as `users` or `database`.
    pub kind: String,
    /// The part's display name.
    pub name: String,
    pub nodes: Vec<u16>,
    /// The position of the part's centre on the board, if the user has placed it.
    pub place: Option<(f32, f32)>,
    /// Whether the part is expanded to show its nodes.
    pub is_open: bool,
    /// Number of the part's auxiliary nodes, such as HTTP proxies, a connector or a checkpoint store. The node count that
    /// users configure excludes them.
    #[serde(default)]
    pub assistants: usize,
    /// A sentence on why the part gets no requests or events although it is wired. Empty if the part gets
    /// work.
    #[serde(default)]
    pub why_idle: String,
}

/// The static properties of one node. The page decides its position.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeLayout {
    /// The node's identifier, which is unique in its cluster. Faults select the node by this name.
    pub name: String,
    /// The node's display name, such as `Posts, server 2`. See [`titles`](crate::titles).
    pub title: String,
    /// The node's display name within its part, such as `server 2`.
    pub caption: String,
    /// Whether the node is drawn in the position of a primary. The page keeps this up to date.
    pub leads: bool,
    /// The node's role, such as `client`, `query-proxy`, `shard-proxy`, `mysql`, `config` or `ring-node`.
    pub role: String,
    /// Whether the node is a database server whose shard replicates with Raft.
    pub has_raft: bool,
    /// The single-node faults that have an effect on the node, by their names in scenario files.
    #[serde(default)]
    pub faults: Vec<String>,
    /// Whether the node is a worker that sums events.
    #[serde(default)]
    pub adds_up: bool,
    /// The initial key range of the node's shard, such as `A–M`. Empty if the node is in no shard.
    /// [`ClusterFrame::labels`](super::ClusterFrame::labels) has updates.
    pub label: String,
    pub zone: u8,
    /// The index of the node's shard, and its index among the nodes of the same role there (0 is the initial
    /// primary).
    pub shard: Option<u8>,
    pub ordinal: u16,
    /// The node's machine type, and its price in USD per hour.
    pub machine_type: String,
    pub usd_per_hour: f64,
    /// For a ring node, its initial token ranges, each as a start and a length in fractions of the ring.
    /// [`ClusterFrame::arcs`](super::ClusterFrame::arcs) has updates.
    pub arcs: Vec<(f32, f32)>,
    /// The token ranges that a ring node takes over while it joins, or gives away while it leaves.
    #[serde(default)]
    pub moving_arcs: Vec<(f32, f32)>,
}

/// The purpose of a fixed link between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkUse {
    Query,
    Replication,
    HealthCheck,
    Gossip,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct LinkLayout {
    pub from: u16,
    pub to: u16,
    pub use_for: LinkUse,
}

impl ClusterLayout {
    /// Returns the wires that determine the order of parts in the layout, each from the front part to the
    /// part behind it. Workers come after the log or queue that they read, however the wire is drawn. Wires
    /// that purge, replicate or requeue count only if no other wire reaches their target.
    pub fn leading_wires(&self) -> Vec<(u8, u8)> {
        let kind = |part: u8| self.parts.get(usize::from(part)).and_then(|part| Kind::of(&part.kind));
        let is_channel = |part: u8| kind(part).is_some_and(Kind::is_channel);
        let is_source = |(from, to): (u8, u8)| {
            !self.wires.iter().any(|(tail, head)| *head == from && is_channel(*tail))
                && self.wires.iter().find(|(tail, head)| *tail == from && is_channel(*head))
                    == Some(&(from, to))
        };
        let way = |(&(from, to), meaning): (&(u8, u8), &Option<Meaning>)| {
            let is_read = kind(from) == Some(Kind::Workers)
                && meaning.map_or_else(|| is_source((from, to)), |does| does == Meaning::Reads);
            let is_aside =
                matches!(meaning, Some(Meaning::Invalidates | Meaning::Replicates | Meaning::Requeues));
            (if is_read { (to, from) } else { (from, to) }, is_aside)
        };
        let all: Vec<((u8, u8), bool)> = self.wires.iter().zip(&self.wire_meanings).map(way).collect();
        let is_asked = |part: u8| all.iter().any(|((_, to), is_aside)| *to == part && !is_aside);
        all.iter().filter(|((_, to), is_aside)| !is_aside || !is_asked(*to)).map(|(way, _)| *way).collect()
    }
}
