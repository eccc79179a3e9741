//! The tests of this crate, in one binary.

mod engine_determinism;
mod engine_disk;
mod engine_faults;
mod engine_machine;
mod engine_network;
mod engine_power;
mod engine_queue;
mod engine_random;
mod engine_table;
mod order;
mod probe;
mod queueing;
mod sparse;
