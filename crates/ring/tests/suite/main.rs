//! The tests of this crate, in one binary.

mod ring_storage;
mod rows;
mod token_ring;
