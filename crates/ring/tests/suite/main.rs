//! The tests of this crate, in one binary.

mod cql;
mod ring_storage;
mod rows;
mod token_ring;
