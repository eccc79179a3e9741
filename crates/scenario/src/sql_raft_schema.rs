//! The part of the scenario file about shards that replicate by Raft.

use super::limits::*;
use faultline_setting::Settings;
use serde::{Deserialize, Serialize};

/// How the servers of a shard run Raft. The defaults are etcd's.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct RaftSection {
    /// The leader answers reads without asking a majority, while it has a lease; that is faster, and safe only if all clocks run
    /// equally fast.
    #[setting(label = "Reads under a lease")]
    pub lease_reads: bool,
    /// A follower that hears no leader for this long, plus a random time, stands for election.
    #[setting(default = 1_000.0, range = INTERVAL_MS, label = "Election time-out")]
    pub election_timeout_ms: f64,
    /// The random time is at most this share of the time-out; without it, followers stand at the same moment and split the vote.
    #[setting(default = 1.0, range = SHARE, label = "Random part of the time-out")]
    pub election_spread: f64,
    /// A leader that has nothing to send tells its followers at this interval that it is there.
    #[setting(default = 100.0, range = INTERVAL_MS, label = "Heartbeat interval")]
    pub heartbeat_ms: f64,
    /// A server first asks whether it would win an election, so that one which was cut off does not unseat a working leader
    /// when it returns (pre-vote).
    #[setting(default = true, label = "Ask before standing (pre-vote)")]
    pub pre_vote: bool,
    /// A leader that no majority answers steps down, and a server that hears a leader votes for nobody else (check-quorum).
    #[setting(default = true, label = "Step down without a majority (check-quorum)")]
    pub check_quorum: bool,
    /// A server keeps at least this many entries of its log; a follower that lacks older ones gets a copy of all rows (a
    /// snapshot).
    #[setting(default = 5_000, range = 1..=50_000, label = "Entries kept", unit = "entries")]
    pub entries_kept: u32,
}
