//! Consistent hashing and quorums.

pub mod quorum_sizes;
mod ring;
pub mod ring_moves;
pub mod ring_owners;
