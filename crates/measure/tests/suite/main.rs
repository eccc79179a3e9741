//! The tests of this crate, in one binary.

mod checkers;

#[path = "../../../check/tests/suite/sample_operations.rs"]
pub mod sample_operations;
