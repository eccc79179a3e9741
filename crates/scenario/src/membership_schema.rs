//! The part of the scenario file about who is there in a gossip-based ring: gossip, and failure detection.

use super::limits::*;
pub use faultline_ring::membership::GossipMode;
use faultline_setting::{Settings, above_zero};
use serde::{Deserialize, Serialize};

/// How nodes learn of each other.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct GossipSection {
    /// Which way rumours go in an exchange, seen from the node that begins it.
    #[setting(default = GossipMode::PushPull, label = "Rumours go")]
    pub mode: GossipMode,
    /// Time from one round of a node to its next.
    #[setting(
        default = 200.0, range = INTERVAL_MS, label = "Gossip interval",
        system("Cassandra", 1_000)
    )]
    pub interval_ms: f64,
    /// Whom a round goes to: one of a few neighbours, or any node; either way, a node keeps news of all nodes.
    #[setting(default = GossipPeers::Neighbours, label = "A node")]
    pub peers: GossipPeers,
    /// Nodes that a node knows and talks to, chosen when it joins; a node that knows all only begins with these.
    #[setting(default = 3, range = 1..=3, label = "Neighbours")]
    pub neighbours: u32,
    /// Nodes that one round goes to; at most all neighbours, unless a node knows all.
    #[setting(default = 1, range = 1..=16, label = "Fan-out", unit = "nodes a round")]
    pub fan_out: u32,
    /// The first nodes of the ring, which a round goes to now and then, so that halves that lost each other
    /// meet again.
    #[setting(default = 1, range = 0..=RING_NODES_MAX, label = "Seeds", unit = "nodes")]
    pub seeds: u32,
    /// A round goes to a node that is believed dead now and then, in case it is not.
    #[setting(default = true, label = "Talk to the dead")]
    pub unreachable: bool,
    /// Versions are compared first, and only what differs is sent: without, each message carries everything.
    #[setting(default = true, label = "Digests and deltas")]
    pub delta: bool,
    /// A node that stood still itself waits for news before it believes others dead; SWIM does not use this.
    #[setting(
        range = TIMEOUT_MS, label = "Waits after its own pause", on = 5_000,
        amount("Pause longer than", "After such a pause, the node waits for this time."),
        system("Cassandra", 5_000)
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pause_guard_ms: Option<f64>,
}

/// Whom rounds of gossip go to.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum GossipPeers {
    /// The few that a node knows.
    #[setting(choice = "knows up to three (peer-to-peer)")]
    Neighbours,
    /// Any node that it has heard of, as in Cassandra and memberlist.
    #[setting(choice = "knows all (Cassandra, ScyllaDB, Riak)")]
    Everybody,
}

/// How a node comes to believe another one dead.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum FailureDetectionSection {
    /// By how unlikely it is that news is merely late; Cassandra's way.
    #[setting(choice = "phi accrual")]
    PhiAccrual(PhiAccrualSection),
    /// By how long there was no news.
    #[setting(choice = "time-out")]
    TimeOut(TimeOutSection),
    /// By asking, with suspicions that can be refuted; memberlist's way.
    #[setting(choice = "SWIM")]
    Swim(SwimSection),
}

impl Default for FailureDetectionSection {
    fn default() -> Self {
        FailureDetectionSection::PhiAccrual(PhiAccrualSection::default())
    }
}

/// The phi accrual failure detector.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct PhiAccrualSection {
    /// Suspicion at which a node is believed dead: lower is faster, and more often wrong.
    #[setting(
        default = 8.0, range = above_zero(100.0), label = "Phi threshold", step = 0.5, system("Cassandra", 8)
    )]
    pub threshold: f64,
    /// The usual interval is the mean of so many: fewer adapt faster.
    #[setting(
        default = 1_000, range = 1..=1_000_000, label = "Window", unit = "intervals",
        system("Cassandra", 1_000)
    )]
    pub window: u32,
}

/// A plain time-out.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct TimeOutSection {
    /// A node of which there was no news for so long is believed dead.
    #[setting(default = 4_000.0, range = TIMEOUT_MS, label = "Dead after", system("ScyllaDB", 20_000))]
    pub after_ms: f64,
}

/// SWIM. memberlist's defaults are those for a local network.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct SwimSection {
    /// From one ping of a node to its next.
    #[setting(
        default = 1_000.0, range = INTERVAL_MS, label = "Ping period",
        system("memberlist", 1_000)
    )]
    pub period_ms: f64,
    /// After this without an answer others are asked to ping: at most the period.
    #[setting(
        default = 500.0, range = INTERVAL_MS, label = "Ping time-out", system("memberlist", 500)
    )]
    pub timeout_ms: f64,
    /// Nodes that are asked to ping one that does not answer.
    #[setting(default = 3, range = 0..=16, label = "Indirect pings", unit = "nodes", system("memberlist", 3))]
    pub indirect: u32,
    /// Whom the next ping goes to: going round a list bounds how long a dead node goes unpinged.
    #[setting(default = ProbeOrder::RoundRobin, label = "Who is pinged")]
    pub order: ProbeOrder,
    /// So many periods, times the logarithm of the number of nodes, has a suspected node to refute it.
    #[setting(
        default = 4, range = MULTIPLIER, label = "Suspicion lasts", unit = "periods", system("memberlist", 4)
    )]
    pub suspicion_multiplier: u32,
    /// With Lifeguard a suspicion that nobody shares lasts so many times longer.
    #[setting(
        default = 6, range = MULTIPLIER, label = "Unshared suspicion", unit = "times longer",
        system("memberlist", 6)
    )]
    pub suspicion_max_multiplier: u32,
    /// A rumour is sent so many times by each node, times the logarithm of the number of nodes.
    #[setting(
        default = 4, range = MULTIPLIER, label = "Rumour is sent", unit = "times", system("memberlist", 4)
    )]
    pub retransmit_multiplier: u32,
    /// A node that is itself slow judges more slowly, and suspicions that are shared end sooner.
    #[setting(default = true, label = "Lifeguard")]
    pub lifeguard: bool,
}

/// Whom the next ping goes to.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ProbeOrder {
    /// Any, each as likely.
    #[setting(choice = "any")]
    Random,
    /// The next of a shuffled list.
    #[setting(choice = "one after the other")]
    RoundRobin,
}
