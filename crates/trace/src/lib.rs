//! Traces of single requests: each hop, and each wait for a core, a disk, a lock or a replica.
//!
//! Every handler runs because of one event, and every event was scheduled by one earlier handler. A [`Recorder`]
//! notes these links during a replay. Following them back from the answer gives the request's critical path, which
//! has no gaps, and so adds up to its latency.
//!
//! Where the links lead into other requests, as behind a lock, the role says what the request waited for
//! (`Describe::visit_waiting`). Tracing is observation, and changes no trace hash.
//!
//! **To show a new kind of wait.** Add a variant to `Waiting` in `crates/describe/src/trace.rs`, and visit it in the
//! role's `describe.rs`. Test: `crates/report/tests/suite/traces.rs`.

mod log;
mod path;
mod recorder;
mod trace;

pub use faultline_describe::trace::Waiting;
pub use recorder::{Recorder, Request};
pub use trace::{Activity, Span, Trace, Visit};
