//! What the tests of several crates are built from, at the level of the engine. Only tests depend on this crate.

pub mod raft_safety;
pub mod seeds;
pub mod small_world;
