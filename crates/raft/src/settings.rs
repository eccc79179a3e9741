//! The configuration shared by all servers of a Raft group.

use faultline_engine::SimDuration;

#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// Number of servers, with ids from zero. All receive entries, and initially all vote.
    pub servers: usize,
    /// The minimum election timeout.
    pub election_timeout: SimDuration,
    /// Election timeout randomisation: each timeout is extended by a random fraction of the minimum, up to
    /// this value.
    pub election_spread: f64,
    pub heartbeat: SimDuration,
    /// Enables pre-vote: a server checks that it could win before incrementing its term.
    pub pre_vote: bool,
    /// Enables check-quorum: a leader that hears from no majority steps down, and a server that hears from a
    /// leader denies votes.
    pub check_quorum: bool,
    /// Enables leader leases: a server denies votes for one election timeout after a leader's message or a
    /// restart.
    pub leases: bool,
    /// Whether entries are fsynced before they are acknowledged. Terms and votes are always synced.
    pub syncs_entries: bool,
    /// Whether an external service appoints each term's leader, in which case there are no elections.
    pub is_appointed: bool,
    /// Number of election timeouts that a server with a lost disk waits for a leader before it votes anyway.
    pub abstention: u64,
    /// Maximum number of entries per `AppendEntries` message.
    pub entries_max: u64,
    /// Enables the bug of the Raft paper's figure 8: a leader commits an entry of an earlier term because a
    /// majority stores it.
    pub counts_old_terms: bool,
}

impl Settings {
    /// Creates settings with pre-vote and check-quorum enabled, and election timeouts of up to twice the
    /// minimum.
    pub fn new(servers: usize, election_timeout: SimDuration, heartbeat: SimDuration) -> Settings {
        Settings {
            servers,
            election_timeout,
            election_spread: 1.0,
            heartbeat,
            pre_vote: true,
            check_quorum: true,
            leases: false,
            syncs_entries: true,
            is_appointed: false,
            abstention: 20,
            entries_max: 64,
            counts_old_terms: false,
        }
    }
}
