//! The tests of this crate, in one binary.

mod known_designs;
mod operations;
mod rig;
mod search;
mod shrink;
mod single_faults;
