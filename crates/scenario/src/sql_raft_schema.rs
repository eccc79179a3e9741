//! The scenario file section for SQL shards that replicate by Raft.

use super::limits::*;
use faultline_setting::Settings;
use serde::{Deserialize, Serialize};

/// How the servers of a shard run Raft. The defaults are etcd's.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct RaftSection {
    /// While the leader has a lease, it answers reads without asking a majority; this is faster, but safe only if all
    /// clocks run at the same speed.
    #[setting(label = "Reads under a lease")]
    pub lease_reads: bool,
    /// A follower starts a leader election if it hears nothing from a leader for this long, plus a random time.
    #[setting(default = 1_000.0, range = INTERVAL_MS, label = "Election time-out")]
    pub election_timeout_ms: f64,
    /// The longest random time that is added to the election time-out, as a share of that time-out; with 0, followers
    /// start elections at the same moment and split the vote.
    #[setting(default = 1.0, range = SHARE, label = "Random part of the time-out")]
    pub election_spread: f64,
    /// How often the leader sends a heartbeat to its followers when it has nothing else to send.
    #[setting(default = 100.0, range = INTERVAL_MS, label = "Heartbeat interval")]
    pub heartbeat_ms: f64,
    /// Before it starts an election, a server asks whether it would win (pre-vote); so a server that returns from a
    /// network partition does not replace a working leader.
    #[setting(default = true, label = "Ask before standing (pre-vote)")]
    pub pre_vote: bool,
    /// A leader steps down if it cannot reach a majority, and a server that still hears from a leader votes for no
    /// other server (check-quorum).
    #[setting(default = true, label = "Step down without a majority (check-quorum)")]
    pub check_quorum: bool,
    /// A server keeps at least this many log entries; a follower that needs older entries gets a copy of all rows (a
    /// snapshot).
    #[setting(default = 5_000, range = 1..=50_000, label = "Entries kept", unit = "entries")]
    pub entries_kept: u32,
}
