//! Settings shared by all clients of a cluster: routing, timeouts and how rows are updated.

use super::data::{Carried, Kinds};
use super::probe::ProbeSettings;
use super::route::Way;
use faultline_engine::SimDuration;
use std::rc::Rc;

/// The settings shared by all clients of a cluster.
#[derive(Clone)]
pub struct ClientSettings {
    /// The endpoints that clients send requests to, and how they choose among them.
    pub way: Rc<Way>,
    pub timeout: SimDuration,
    pub in_flight_max: usize,
    /// Whether each read carries the version of the client's last write to that key, for read-your-writes.
    pub sends_session: bool,
    /// Whether the client sends SQL statements to the database itself, because no service stands between them.
    pub runs_statements: bool,
    /// The staleness probes to send after each acknowledged write. A write is not probed if more than
    /// `in_flight_max` probes would be scheduled.
    pub probes: Option<ProbeSettings>,
    pub updates: Updates,
    /// The endpoint layout and polling settings of a counting service; `None` for other designs.
    pub service: Option<ServiceEndpoints>,
    /// The kinds of data that the clients can reach in this design; `None` for all. A request for an
    /// unreachable row is redirected to the next reachable key.
    pub reach: Option<(Kinds, Carried)>,
    /// The kinds of data that clients write; `None` if they write the same kinds that they read.
    pub written: Option<Carried>,
    pub events: Option<CountedWrites>,
}

/// Selects the writes that clients send as events for workers to aggregate.
#[derive(Clone, Debug)]
pub struct CountedWrites {
    pub data: Kinds,
    pub kinds: Carried,
    /// The kinds of data for which the client polls after every `follow_every`-th event, until a read
    /// includes that event.
    pub followed: Carried,
    pub follow_every: u64,
}

/// The endpoints of a counting service, which has separate nodes for writes and reads.
#[derive(Clone, Copy, Debug)]
pub struct ServiceEndpoints {
    /// Number of write endpoints. They come first in the endpoint list, and the rest serve reads.
    pub writers: u16,
    /// The client polls one in this many writes until it is visible; zero disables polling.
    pub follow_every: u64,
    /// The length of each counting window, and the number of windows.
    pub window: SimDuration,
    pub windows: u32,
}

/// The protocol that clients use to update a row.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Updates {
    /// A single request, because the store can overwrite and increment by itself.
    Direct,
    /// A counter update reads the row and writes the new value back unconditionally.
    ReadFirst,
    /// Every write reads the row first and sends back the causal context, for stores that keep siblings.
    WithContext,
    /// A counter update reads the row and writes back with compare-and-set, retrying on conflict.
    CompareAndSet,
}
