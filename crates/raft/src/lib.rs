//! Raft: servers agree on one log of entries, so that each can apply the same entries to its own state machine.
//!
//! ```text
//! follower ──time-out──► pre-candidate ──majority──► candidate ──majority──► leader
//!    ▲                                                                         │
//!    └───────────── a later term, or no majority answers any more ─────────────┘
//! ```
//!
//! Names and plain section numbers are those of Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm
//! (Extended Version)", 2014. "Thesis" is Ongaro, "Consensus: Bridging Theory and Practice", 2014.
//!
//! | file | what it does |
//! |---|---|
//! | `election` | terms and votes (5.1, 5.2, 5.4.1), pre-vote (thesis 9.6), no vote while a leader is heard (thesis 4.2.3) |
//! | `leader` | replication (5.3), commitment (5.4.2), the empty first entry (8), leadership transfer (thesis 3.10) |
//! | `follower` | the consistency check (5.3), and installing a snapshot (7) |
//! | `reads` | confirmed reads (thesis 6.4), leases (thesis 6.4.1), check-quorum (thesis 6.2) |
//! | `membership` | adding or removing one voter at a time (thesis 4.1, 4.2) |
//!
//! A [`Raft`] has no clock, network or disk. Its [`Host`] gives it those, and applies what is committed.
//!
//! As in etcd, many entries travel in one message, several messages are under way to a follower, and a follower whose log
//! differs is probed with one message at a time. Unlike the paper, a snapshot travels in one piece with `AppendEntries`, and a
//! refused vote is not answered.
//!
//! A server that comes back without its disk has forgotten what it confirmed. It neither votes nor stands until a leader has
//! given it all that is committed. If nobody leads for long, it does so all the same, as if an operator had forced it; committed
//! entries can then be lost.

mod election;
mod follower;
mod host;
mod leader;
mod log;
mod membership;
mod message;
mod reads;
mod server;
mod settings;
mod storage;

pub use election::{Objection, is_up_to_date};
pub use host::{Host, Quorum};
pub use log::{Entry, Log, Snapshot, StateMachine};
pub use membership::Members;
pub use message::{AppendEntries, Election, Message};
pub use server::{Raft, Role};
pub use settings::Settings;
pub use storage::{Durable, Record, Synced};
