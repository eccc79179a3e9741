//! Isolation, serializability, locking and atomic commit.

pub mod anomaly;
mod commit_protocol;
mod commit_run;
pub mod deadlock;
mod graph_diagram;
pub mod isolation_read;
mod phantom;
pub mod precedence_graph;
mod schedule;
mod server;
pub mod two_phase_commit;
