//! The messages between the leader and its lanes. An order describes the target state rather than the user's
//! action, so a lane that joins late needs nothing else.

use faultline_engine::SimTime;
use faultline_session::frames::Frame;
use faultline_session::run::lane_support::{FutureLog, SessionPosition};
use faultline_workload::recorded::KeyParts;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
pub struct Order {
    /// The scenario as JSON, if it is new or has been redrawn.
    pub scenario: Option<String>,
    pub opening: Option<Opening>,
    /// All branches of the run's timeline. Empty if they have not changed.
    pub futures: Vec<FutureLog>,
    pub place: SessionPosition,
    /// What to include in the snapshot for the page. `None` if no snapshot is wanted.
    pub watched: Option<Watched>,
}

/// The parameters with which a parallel worker opens a run.
#[derive(Serialize, Deserialize)]
pub struct Opening {
    pub seed: u64,
    /// The recorded traffic, if any: the file's name and text, the time scale, and the fields that form a
    /// key.
    pub recorded: Option<(String, String, f64, KeyParts)>,
    /// For each cluster, whether this parallel worker simulates it.
    pub own: Vec<bool>,
}

/// The optional contents of a snapshot for the page: where the time series starts, which node is inspected,
/// and which cluster's bill is shown.
#[derive(Serialize, Deserialize)]
pub struct Watched {
    pub series_from: u32,
    pub inspected: Option<(u8, u16)>,
    pub billed: Option<u8>,
    pub explains: bool,
    /// Whether the run is playing or fast-forwarding.
    pub is_moving: bool,
    /// The name of the followed key.
    pub key: String,
}

/// A parallel worker's reply to the coordinator. The vectors are indexed by cluster, and only the entries of
/// the worker's own clusters are meaningful.
#[derive(Serialize, Deserialize)]
pub struct Progress {
    pub trace_hashes: Vec<u64>,
    pub events: Vec<u64>,
    pub next_events: Vec<Option<SimTime>>,
    /// Each cluster's monthly cost in USD by role. Empty unless the page shows a bill.
    pub costs: Vec<Vec<(String, f64)>>,
    pub frame: Option<Frame>,
    /// The times of this parallel worker's checkpoints, indexed by timeline branch.
    pub checkpoints: Vec<Vec<SimTime>>,
}

/// Returns the index of the parallel worker that simulates a cluster.
pub fn lane_of(cluster: impl Into<usize>, lanes: usize) -> usize {
    cluster.into() % lanes
}
