//! The tests of this crate, in one binary.

mod checkers;
mod import;
mod linearizability;
mod real_object;
mod sample_operations;
