//! The interface by which a part describes itself to observers.
//!
//! | question | trait |
//! |---|---|
//! | What state is a node in, and whom does it wait for? | [`Describe`] |
//! | What does a message say? | [`DescribeMessage`] |
//! | Which faults apply to a role? | [`faults::Faults`] |
//! | What does a node hold of a row? | [`Holder`](faultline_workload::holding::Holder), in `workload` |
//!
//! Each protocol implements these in its `describe.rs`, and the crate `node` dispatches. Answers are plain data without words.
//! Asking changes no node, and protocols never ask.
//!
//! **To show something new of a node.** Add a variant to [`fact::Fact`] (the inspector) or [`activity::Activity`] (the picture), and
//! return it in the role's `describe.rs`. The compiler then asks for its words in `crates/session/src/`.

pub mod activity;
mod client;
pub mod consensus;
pub mod fact;
pub mod faults;
pub mod focus;
pub mod message;
mod node;
pub mod operation;
pub mod payload;
pub mod status;
pub mod trace;

pub use message::DescribeMessage;
pub use node::Describe;
