//! The discrete-event simulation engine. It has no knowledge of databases.
//!
//! Suggested reading order: [`time`], [`queue`], [`random`], [`distribution`]; [`process`] (a node's state
//! machine), [`machine`], [`disk`], [`network`], [`fault`]; [`event`], [`kernel`], [`world`] (the event
//! loop), [`trace`] (a run's fingerprint). [`encryption`] has the CPU cost of encryption. [`paged`],
//! [`paged_log`], [`lru`] and [`pending`] are containers for use by processes.

mod clock;
pub mod custody;
pub mod disk;
pub mod distribution;
pub mod encryption;
pub mod event;
pub mod fault;
mod heaviest;
pub mod kernel;
mod lognormal;
pub mod lru;
pub mod machine;
pub mod network;
pub mod node;
pub mod order;
pub mod paged;
pub mod paged_log;
pub mod pending;
pub mod process;
pub mod queue;
pub mod random;
mod slab;
mod sparse;
pub mod table;
pub mod time;
pub mod trace;
pub mod world;

pub use disk::{DiskImage, DiskSpeed, File};
pub use distribution::{Distribution, DistributionError};
pub use encryption::Encryption;
pub use fault::{FaultId, FaultKind, NodeSet, Touched};
pub use heaviest::Heaviest;
pub use network::{NetworkSpec, Tally};
pub use node::{NodeId, NodeSpec};
pub use paged::PagedVec;
pub use paged_log::PagedLog;
pub use pending::{PendingTable, Ticket};
pub use process::{Context, Message, Output, Process, Transport};
pub use queue::EventQueue;
pub use random::{Purpose, Stream};
pub use sparse::Sparse;
pub use time::{SimDuration, SimTime};
pub use world::World;
