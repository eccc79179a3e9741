//! Scenario file sections about membership in a gossip-based ring: gossip and failure detection.

use super::limits::*;
pub use faultline_ring::membership::GossipMode;
use faultline_setting::{Settings, above_zero};
use serde::{Deserialize, Serialize};

/// The gossip by which the nodes of a ring learn of each other.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct GossipSection {
    /// The node that begins an exchange sends its news (push), asks for the other node's news (pull), or does both.
    #[setting(default = GossipMode::PushPull, label = "Rumours go")]
    pub mode: GossipMode,
    /// How often a node exchanges news with other nodes (one round of gossip).
    #[setting(
        default = 200.0, range = INTERVAL_MS, label = "Gossip interval",
        system("Cassandra", 1_000)
    )]
    pub interval_ms: f64,
    /// A node gossips with a few neighbours only, or with any node; in both cases it keeps news about all nodes.
    #[setting(default = GossipPeers::Neighbours, label = "A node")]
    pub peers: GossipPeers,
    /// How many nodes a node knows and talks to, chosen when it joins; a node that knows all uses them only to get started.
    #[setting(default = 3, range = 1..=3, label = "Neighbours")]
    pub neighbours: u32,
    /// How many nodes a node talks to in one round; unless it knows all nodes, it can talk only to its neighbours.
    #[setting(default = 1, range = 1..=16, label = "Fan-out", unit = "nodes a round")]
    pub fan_out: u32,
    /// Seeds are the first nodes of the ring; nodes talk to them now and then, so that two separated halves find each other
    /// again.
    #[setting(default = 1, range = 0..=RING_NODES_MAX, label = "Seeds", unit = "nodes")]
    pub seeds: u32,
    /// Now and then a node talks to a node that it believes dead, to find out whether that node is alive after all.
    #[setting(default = true, label = "Gossip to dead nodes")]
    pub unreachable: bool,
    /// Nodes first compare version numbers, and send only the news that differs; without this, each message carries
    /// everything.
    #[setting(default = true, label = "Digests and deltas")]
    pub delta: bool,
    /// A node that was paused itself waits for news before it believes that others are dead; the SWIM detector does not use
    /// this.
    #[setting(
        range = TIMEOUT_MS, label = "Waits after its own pause", on = 5_000,
        amount(
            "Pause longer than",
            "After a pause that is longer than this time, the node waits for the same time before it judges others."
        ),
        system("Cassandra", 5_000)
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pause_guard_ms: Option<f64>,
}

/// Which nodes a node gossips with.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum GossipPeers {
    /// A node gossips only with its few neighbours.
    #[setting(choice = "knows up to three (peer-to-peer)")]
    Neighbours,
    /// A node gossips with any node that it has heard of, as in Cassandra and memberlist.
    #[setting(choice = "knows all (Cassandra, ScyllaDB, Riak)")]
    Everybody,
}

/// How a node decides that another node is dead.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum FailureDetectionSection {
    /// A node counts as dead when it is very unlikely that its heartbeat is only late, as in Cassandra.
    #[setting(choice = "phi accrual")]
    PhiAccrual(PhiAccrualSection),
    /// A node counts as dead when no news of it has arrived for a fixed time.
    #[setting(choice = "time-out")]
    TimeOut(TimeOutSection),
    /// Nodes ping each other, and a suspected node can refute the suspicion, as in memberlist.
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
    /// Suspicion (phi) grows while no news of a node arrives, and at this value the node is believed dead; a lower value is
    /// faster, but more often wrong.
    #[setting(
        default = 8.0, range = above_zero(100.0), label = "Phi threshold", step = 0.5, system("Cassandra", 8)
    )]
    pub threshold: f64,
    /// The usual time between news of a node is the average of this many recent intervals; with fewer, the detector adapts
    /// faster.
    #[setting(
        default = 1_000, range = 1..=1_000_000, label = "Window", unit = "intervals",
        system("Cassandra", 1_000)
    )]
    pub window: u32,
}

/// A failure detector with a fixed time-out.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct TimeOutSection {
    /// A node is believed dead if no news of it has arrived for this long.
    #[setting(default = 4_000.0, range = TIMEOUT_MS, label = "Dead after", system("ScyllaDB", 20_000))]
    pub after_ms: f64,
}

/// The SWIM failure detector. The memberlist defaults quoted here are those for a local network.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct SwimSection {
    /// How often a node sends a ping, a short message that asks another node whether it is alive.
    #[setting(
        default = 1_000.0, range = INTERVAL_MS, label = "Ping period",
        system("memberlist", 1_000)
    )]
    pub period_ms: f64,
    /// If a ping has no answer after this time, other nodes are asked to try; this time cannot be longer than the ping
    /// period.
    #[setting(
        default = 500.0, range = INTERVAL_MS, label = "Ping time-out", system("memberlist", 500)
    )]
    pub timeout_ms: f64,
    /// How many other nodes are asked to ping a node that does not answer.
    #[setting(default = 3, range = 0..=16, label = "Indirect pings", unit = "nodes", system("memberlist", 3))]
    pub indirect: u32,
    /// A node pings others at random, or one after the other from a list; the list limits how long a dead node goes without
    /// a ping.
    #[setting(default = ProbeOrder::RoundRobin, label = "Who is pinged")]
    pub order: ProbeOrder,
    /// How long a suspected node has to show that it is alive: this many ping periods, times the logarithm of the number of
    /// nodes.
    #[setting(
        default = 4, range = MULTIPLIER, label = "Suspicion lasts", unit = "periods", system("memberlist", 4)
    )]
    pub suspicion_multiplier: u32,
    /// With Lifeguard, a suspicion lasts this many times longer if no other node confirms it.
    #[setting(
        default = 6, range = MULTIPLIER, label = "Unshared suspicion", unit = "times longer",
        system("memberlist", 6)
    )]
    pub suspicion_max_multiplier: u32,
    /// How often each node passes on a rumour: this number, times the logarithm of the number of nodes.
    #[setting(
        default = 4, range = MULTIPLIER, label = "Rumour is sent", unit = "times", system("memberlist", 4)
    )]
    pub retransmit_multiplier: u32,
    /// A node that is slow itself waits longer before it judges others, and a node that several others suspect is believed
    /// dead sooner.
    #[setting(default = true, label = "Lifeguard")]
    pub lifeguard: bool,
}

/// How SWIM chooses the next node to ping.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ProbeOrder {
    /// The next node to ping is chosen at random.
    #[setting(choice = "any")]
    Random,
    /// The next node to ping comes from a shuffled list.
    #[setting(choice = "one after the other")]
    RoundRobin,
}
