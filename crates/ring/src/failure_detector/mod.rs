//! Failure detectors: how a node decides that a peer is dead.
//!
//! With [`phi_accrual`] and [`time_out`], each node decides alone, from the time since a peer's last
//! heartbeat. [`swim`] probes peers and broadcasts the result, first as a [`suspicion`] that the suspect can
//! refute. [`local_health`] makes a slow node convict more slowly, and [`local_pause`] makes a node wait
//! after its own pause.
//!
//! **To add a failure detector.** Add a file in `crates/ring/src/failure_detector` and a variant of
//! `FailureDetection`, and call it from `crates/ring/src/membership.rs`. Declare its settings in
//! `crates/scenario/src/membership_schema.rs`, and convert them in
//! `crates/cluster/src/building/ring_settings.rs`. Test it in
//! `crates/session/tests/suite/failure_detection.rs`, and add it to the random options of
//! `crates/session/tests/suite/swarm.rs`.

pub mod local_health;
pub mod local_pause;
pub mod phi_accrual;
pub mod suspicion;
pub mod swim;
pub mod time_out;

use self::swim::SwimSettings;
use faultline_engine::SimDuration;

/// The choice of failure detector, with its settings.
#[derive(Clone, Debug)]
pub enum FailureDetection {
    PhiAccrual {
        /// Phi above which a node is believed dead.
        threshold: f64,
        /// Number of heartbeat intervals over which the mean is taken.
        window: u32,
    },
    /// Declares a peer dead after this long without a new heartbeat.
    TimeOut(SimDuration),
    Swim(SwimSettings),
}
