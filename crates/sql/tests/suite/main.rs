//! The tests of this crate, in one binary.

mod failover;
mod replication;
mod shard_map;
mod two_phase;
mod world;
