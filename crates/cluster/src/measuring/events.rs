//! The events of a run that are worth telling, each with the part in which it happened.

use super::operations::Operation;
use super::watcher::Notable;
use faultline_engine::SimTime;

#[derive(Clone, Debug)]
pub struct Event {
    pub at: SimTime,
    /// The index of the part in the design. `None` for an event of the whole design, such as an outage.
    pub part: Option<usize>,
    pub what: Happening,
}

#[derive(Clone, Debug)]
pub enum Happening {
    Notable(Notable),
    /// An operation has ended, or has waited for a while. This is its state at that time.
    Operation(Operation),
    /// The number of writes that a store's replaced primaries have confirmed to a service, a connector or
    /// workers has grown to this.
    WritesOfDeposed(u64),
}
