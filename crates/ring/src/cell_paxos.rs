//! A replica's acceptor state for the conditional statements of one token range.
//!
//! Unlike a [register](crate::paxos), a partition is too large to propose as a whole. A proposal has only the cells
//! that a majority may not have stored yet. Each proposal extends the highest accepted one, so every chosen write is
//! either in the latest proposal or stored at a majority.

use faultline_cells::fragment::Fragment;
use std::rc::Rc;

/// Number of writes whose ballots a proposal remembers.
pub(crate) const HISTORY_MAX: usize = 64;

#[derive(Clone, Debug, Default)]
pub struct Proposal {
    pub(crate) ballot: u64,
    pub(crate) update: Fragment,
    /// The timestamp of the latest write. The next one gets a greater timestamp, whatever its proposer's clock says.
    pub(crate) timestamp: i64,
    /// The ballots that first proposed the latest writes, oldest first. A proposer that was interrupted finds out
    /// here whether another one has adopted its write.
    pub(crate) history: Vec<u64>,
}

/// The state of an acceptor. It is synced to disk before the acceptor replies.
#[derive(Clone, Debug, Default)]
pub struct CellAcceptor {
    pub(crate) promised: u64,
    pub(crate) accepted: Rc<Proposal>,
    /// Whether the accepted update has yet to be stored in this replica's table.
    pub(crate) is_pending: bool,
}
