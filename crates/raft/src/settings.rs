//! What all servers of a group are set up with.

use faultline_engine::SimDuration;

#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// Servers are numbered from zero. All of them get entries, and at first all of them vote.
    pub servers: usize,
    /// The shortest election time-out.
    pub election_timeout: SimDuration,
    /// Each time-out is longer by a random share of itself, up to this one.
    pub election_spread: f64,
    pub heartbeat: SimDuration,
    /// A server asks whether it would win before it raises its term.
    pub pre_vote: bool,
    /// A leader that hears no majority steps down, and a server that hears a leader gives no vote.
    pub check_quorum: bool,
    /// Servers keep the promise that a lease rests on: no vote for an election time-out after a leader's message or a restart.
    pub leases: bool,
    /// Without it, a server confirms entries that are in its memory only. Terms and votes are always synced.
    pub syncs_entries: bool,
    /// Something outside names the leader of each term, and nobody stands for election.
    pub is_appointed: bool,
    /// A server that has lost its disk waits so many election time-outs for a leader, and then votes all the same.
    pub abstention: u64,
    /// Entries in one message at most.
    pub entries_max: u64,
    /// The mistake of figure 8: a leader commits an entry of an earlier term because a majority has it.
    pub counts_old_terms: bool,
}

impl Settings {
    /// With pre-vote and check-quorum, and time-outs up to twice the shortest.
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
