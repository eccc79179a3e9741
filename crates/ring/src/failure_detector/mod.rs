//! How a node comes to believe another one dead.
//!
//! [`phi_accrual`] and [`time_out`] judge by how long there has been no news of a
//! heartbeat; each node judges for itself. [`swim`] asks nodes whether they are
//! there, and tells all what came of it: first a [`suspicion`], which who is
//! suspected can refute. [`local_health`] makes a node that is itself slow judge
//! more slowly, and [`local_pause`] makes a node that stood still wait.
//!
//! **To add a failure detector.** Its file in `crates/ring/src/failure_detector` and its variant in `FailureDetection`;
//! `crates/ring/src/membership.rs` asks it. Its settings in `crates/scenario/src/membership_schema.rs`, brought there by
//! `crates/cluster/src/building/ring_settings.rs`. Tests: `crates/session/tests/suite/failure_detection.rs`, drawn in
//! `crates/session/tests/suite/swarm.rs`.

pub mod local_health;
pub mod local_pause;
pub mod phi_accrual;
pub mod suspicion;
pub mod swim;
pub mod time_out;

use self::swim::SwimSettings;
use faultline_engine::SimDuration;

/// Which detector, and how it is set.
#[derive(Clone, Debug)]
pub enum FailureDetection {
    PhiAccrual {
        /// Phi above which a node is believed dead.
        threshold: f64,
        /// Intervals that the mean is taken of.
        window: u32,
    },
    /// Dead after so long without news.
    TimeOut(SimDuration),
    Swim(SwimSettings),
}
