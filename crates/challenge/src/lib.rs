//! Challenges: the player fixes a small failing design, so that it keeps a promise within a budget.
//!
//! A [`file`](mod@file) holds one challenge: the world (traffic, faults, network, prices), the starting design and the
//! goals. An [`attempt`] has the [judge](faultline_judge) run a player's design in that world. A file also lists sample
//! designs that must win or lose, which [`proof`] verifies.

pub mod attempt;
#[cfg(not(target_arch = "wasm32"))]
pub mod bundled;
pub mod file;
#[cfg(not(target_arch = "wasm32"))]
pub mod proof;
