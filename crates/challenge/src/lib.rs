//! Challenges: a small design that fails, and a promise to keep with a budget.
//!
//! A [`file`](mod@file) holds one of them: the world (traffic, faults, network, prices), the design to begin with, and the goals. An
//! [`attempt`] puts a player's design into that world, and refuses whatever would change the world instead of the design. A
//! [`verdict`] holds the goals against the reports of the runs. A file also names designs that must win and designs that must
//! lose: its [`proof`]s.

pub mod attempt;
#[cfg(not(target_arch = "wasm32"))]
pub mod bundled;
pub mod file;
#[cfg(not(target_arch = "wasm32"))]
pub mod proof;
pub mod rules;
pub mod verdict;
