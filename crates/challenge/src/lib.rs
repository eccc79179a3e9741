//! Challenges: the player fixes a small failing design, so that it keeps a promise within a budget.
//!
//! A [`file`](mod@file) holds one challenge: the world (traffic, faults, network, prices), the starting
//! design and the goals. An [`attempt`] runs a player's design in that world, and rejects anything that would
//! change the world. A [`verdict`] compares the goals with the runs' reports. A file also lists sample
//! designs that must win or lose, which [`proof`] verifies. [`outage`] judges an attempt to prevent a real outage.

pub mod attempt;
#[cfg(not(target_arch = "wasm32"))]
pub mod bundled;
pub mod file;
pub mod outage;
#[cfg(not(target_arch = "wasm32"))]
pub mod proof;
pub mod rules;
pub mod verdict;
