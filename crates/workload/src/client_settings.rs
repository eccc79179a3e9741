//! What all clients of a cluster share: whom they ask, and how they change rows.

use super::data::{Carried, Kinds};
use super::probe::ProbeSettings;
use super::route::Way;
use faultline_engine::SimDuration;
use std::rc::Rc;

/// What all clients of a cluster share.
#[derive(Clone)]
pub struct ClientSettings {
    /// Whom they ask.
    pub way: Rc<Way>,
    pub timeout: SimDuration,
    pub in_flight_max: usize,
    /// Whether reads say what this client last wrote to their key, so that they can wait for it.
    pub sends_session: bool,
    /// Reads that follow each acknowledged write; those that are due are at most `in_flight_max`, and a
    /// write whose reads would be more is not followed.
    pub probes: Option<ProbeSettings>,
    pub updates: Updates,
    /// If a service takes reads and writes apart, and how what was written is followed.
    pub service: Option<ServiceEndpoints>,
    /// The kinds of data that their wires lead to, if those are not all. A request for another row is for the next one of these.
    pub reach: Option<(Kinds, Carried)>,
    /// The kinds of data that they write, if those differ from the ones that they read.
    pub written: Option<Carried>,
    pub events: Option<CountedWrites>,
}

/// The writes that are events for workers to add up.
#[derive(Clone, Debug)]
pub struct CountedWrites {
    pub data: Kinds,
    pub kinds: Carried,
    /// Every so many events of these kinds are followed until a read includes them.
    pub followed: Carried,
    pub follow_every: u64,
}

/// A service that takes writes in one place and reads in another.
#[derive(Clone, Copy, Debug)]
pub struct ServiceEndpoints {
    /// The first so many endpoints take writes, the others reads.
    pub writers: u16,
    /// Every so many writes are followed to where they can be read; none if zero.
    pub follow_every: u64,
    /// Length of the windows that writes are counted in, and how many there are.
    pub window: SimDuration,
    pub windows: u32,
}

/// How clients change rows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Updates {
    /// By one request: the cluster can overwrite, and count.
    Direct,
    /// Whoever counts reads first, and writes back what it makes of that.
    ReadFirst,
    /// Whatever writes reads first, and brings the context of that back (siblings).
    WithContext,
    /// Whoever counts reads first, and writes on the condition that nothing has changed; if it has, again.
    CompareAndSet,
}
