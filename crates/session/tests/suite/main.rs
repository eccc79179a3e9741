//! The tests of this crate, in one binary.

mod board;
mod catching_up;
mod caught;
mod conditions;
mod drawn_designs;
mod drawn_raft;
mod drawn_sql;
mod failure_detection;
mod gossip;
mod links;
mod loaded_designs;
mod lost_behind;
mod proportion;
mod published;
mod recovery;
mod requests;
mod ring_changes;
mod root_causes;
mod sample_links;
mod session;
mod small_ring;
mod sql_safety;
mod swarm;
mod systems;
mod undo;
mod write_behind;
