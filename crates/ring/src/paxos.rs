//! A replica's acceptor state for one key: single-decree Paxos, repeated for each new value.
//!
//! See Lamport, "Paxos Made Simple" (2001), and, for a register that a proposer changes after reading it,
//! Rystsov, "CASPaxos" (2018). Cassandra's lightweight transactions (2.0 and later) use the same rounds.
//!
//! A value's version is the ballot that proposed it. The proposer of a later version has seen every earlier
//! version that was chosen.

use super::row::Row;

/// Number of low bits of a ballot that hold the proposer's node index.
const PROPOSER_BITS: u32 = 10;

/// Builds a ballot from a time in microseconds and the proposer's node index.
pub fn ballot(time_us: u64, proposer: u16) -> u64 {
    time_us << PROPOSER_BITS | u64::from(proposer)
}

/// Returns the time at which a Paxos ballot was created, in microseconds.
pub fn ballot_time_us(ballot: u64) -> u64 {
    ballot >> PROPOSER_BITS
}

/// The state of a Paxos acceptor. It is synced to disk before the acceptor replies.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Acceptor {
    /// The highest promised ballot. Earlier ballots are refused.
    pub promised: u64,
    /// The value of the last ballot that was accepted, with that ballot as its version.
    pub accepted: Row,
}

impl Acceptor {
    /// Promises `ballot` if it is higher than every earlier promise, and returns whether it was.
    pub fn promise(&mut self, ballot: u64) -> bool {
        let promises = ballot > self.promised;
        self.promised = self.promised.max(ballot);
        promises
    }

    /// Accepts a proposal unless a higher ballot was promised, and returns whether it was accepted.
    pub fn accept(&mut self, ballot: u64, row: &Row) -> bool {
        let accepts = ballot >= self.promised;
        if accepts {
            self.promised = ballot;
            self.accepted = row.clone();
        }
        accepts
    }
}
