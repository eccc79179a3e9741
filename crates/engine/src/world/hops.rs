//! A log of the calls and answers that nodes send, from which an observer can follow a request after it has failed.
//! Recording does not affect the run.

use super::World;
use crate::node::NodeId;
use crate::process::Process;
use crate::time::SimTime;

/// Maximum number of hops in the log, about 24 MB. Further ones are not recorded.
pub(crate) const HOPS_MAX: usize = 1 << 20;

/// What a message means for a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Leg {
    /// A call, which covers this many consecutive ids.
    Call(u16),
    Answer,
    /// An answer with an error, whose code the processes define.
    Error(u8),
}

/// A call or an answer, at the time at which it was sent.
#[derive(Clone, Copy, Debug)]
pub struct Hop {
    pub id: u64,
    pub at: SimTime,
    pub from: NodeId,
    pub to: NodeId,
    pub leg: Leg,
}

impl<P: Process> World<P> {
    /// Turns the log of hops on or off.
    pub fn record_hops(&mut self, is_on: bool) {
        self.kernel.hops = is_on.then(Vec::new);
    }

    /// Returns the hops in the log, in the order in which they were sent.
    pub fn hops(&self) -> &[Hop] {
        self.kernel.hops.as_deref().unwrap_or_default()
    }

    /// Removes the hops that `is_kept` does not accept.
    pub fn retain_hops(&mut self, is_kept: impl FnMut(&Hop) -> bool) {
        if let Some(hops) = &mut self.kernel.hops {
            hops.retain(is_kept);
        }
    }
}
