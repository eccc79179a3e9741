//! The write ledger: follows every write from its first holder to its source of truth and its derived copies.
//!
//! This crate decides which acknowledged writes a run has lost. `faultline_check::ledger` only holds the resulting counts.
//! The command `faultline ledger` lists the writes of one healed partition, and classifies them with `faultline_check::split`.
//!
//! A loss is an event. Looking at the stores now and then cannot find it, because the next write erases the evidence. So
//! roles [report](faultline_engine::custody) when they begin and cease to hold a write, and the ledger decides at that moment.
//!
//! ```text
//!            acknowledged                stored                  replaced
//! write ──► waiting in a log ──────► kept in the table ──────► overwritten
//!                 │ retention              │ failover               │ the disks of all replicas are lost
//!                 ▼                        ▼                        ▼
//!                          lost, once, with its time, node and cause
//! ```
//!
//! - A node **holds** a write in a table, a log, a queue, a hint or a buffer. A node that is down holds what its disk has.
//! - Only holders count from which the design would bring the write to its source of truth. While a shard or a partition has a
//!   leader, its other servers do not count. Nor do derived copies, a log below the committed offset, or dead letters.
//! - A later write **supersedes** an earlier one once it is in the source of truth, or when a buffer merges the two. A write that
//!   was acknowledged before the other was sent is never the later one. An addition is superseded only by a value that includes it.
//! - An acknowledged write is **lost** when neither it nor a write that supersedes it is held. While a message still carries
//!   it, the decision waits. A write that is not in its source of truth and not lost is **waiting**.
//!
//! Reports only say where to look. Before it counts a loss, the ledger asks every node and message (`survey`), through
//! [`Holder`](faultline_workload::holding::Holder). It does so too whenever it has grown, and forgets what nobody can
//! come back to. So its memory follows the number of rows and of unsettled writes.
//!
//! | module | job |
//! |---|---|
//! | [`plan`] | what the design says: stores, routes and copies |
//! | `ledger` | the entry point, which sorts reports and schedules surveys |
//! | `book` | the writes of each row, and which of them survive |
//! | `copies` | the writes that each derived copy is owed |
//! | `nodes`, `survey` | asking nodes and messages what they hold |
//! | [`loss`] | the result |
//! | [`views`] | the events that workers add up, which have no rows of their own |
//!
//! TigerBeetle's `state_checker.zig` has the same shape: a set of holders for each commit, updated at every transition.

mod book;
mod copies;
mod deposed;
mod id_set;
mod ledger;
pub mod loss;
mod nodes;
pub mod plan;
mod purged;
mod survey;
pub mod views;

pub use book::Balance;
pub use copies::CopyCounts;
pub use ledger::{Acknowledgement, LostAtOnce, WriteLedger};
pub use nodes::Observed;
