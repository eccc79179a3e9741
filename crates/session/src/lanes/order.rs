//! What a leader and its lanes say to each other. An order says where to be, not what somebody pressed: so a lane that
//! joins late needs nothing else.

use crate::frame::Frame;
use crate::run::following::{FutureLog, Place};
use faultline_engine::SimTime;
use faultline_workload::recorded::KeyParts;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
pub struct Order {
    /// The scenario as JSON, if it is new or drawn otherwise.
    pub scenario: Option<String>,
    pub opening: Option<Opening>,
    /// All futures; none if they are as they were.
    pub futures: Vec<FutureLog>,
    pub place: Place,
    /// The frame that is wanted, if one is.
    pub watched: Option<Watched>,
}

/// The beginning of a run.
#[derive(Serialize, Deserialize)]
pub struct Opening {
    pub seed: u64,
    /// Recorded traffic: its file's name and text, its time scale, and what keys are made of.
    pub recorded: Option<(String, String, f64, KeyParts)>,
    /// For each cluster, whether this lane simulates it.
    pub own: Vec<bool>,
}

/// What the page looks at.
#[derive(Serialize, Deserialize)]
pub struct Watched {
    pub series_from: u32,
    pub inspected: Option<(u8, u16)>,
    pub billed: Option<u8>,
}

/// A lane's answer. Lists are by cluster; only the entries of its own clusters mean anything.
#[derive(Serialize, Deserialize)]
pub struct Progress {
    pub trace_hashes: Vec<u64>,
    pub events: Vec<u64>,
    pub next_events: Vec<Option<SimTime>>,
    /// Dollars a month by role, while a bill is looked at.
    pub costs: Vec<Vec<(String, f64)>>,
    pub frame: Option<Frame>,
    /// By future: the times that it can go back to without a replay.
    pub checkpoints: Vec<Vec<SimTime>>,
}

/// The lane that simulates a cluster.
pub fn lane_of(cluster: impl Into<usize>, lanes: usize) -> usize {
    cluster.into() % lanes
}
