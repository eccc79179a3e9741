//! Isolation anomalies as cycles of dependencies between transactions (Adya, *Weak Consistency*, 1999).
//!
//! ```text
//! T1 ─ww→ T2    T2 overwrote what T1 wrote
//! T1 ─wr→ T2    T2 read what T1 wrote
//! T1 ─rw→ T2    T2 overwrote what T1 read (an anti-dependency)
//! ```
//!
//! Each edge says that T1 comes before T2 in every equivalent serial order, so a cycle proves that there is none.
//! The edges of a cycle decide its [`AnomalyKind`], and a [`Level`] forbids some kinds.
//!
//! [`check_versioned`] takes the order of writes from the store's versions; [`crate::elle`] infers it from values.
//! Predicates are left out: every read is of one key.

mod anomaly;
mod cycles;
pub(crate) mod graph;
mod level;
mod versioned;

pub(crate) use anomaly::Tally;
pub use anomaly::{Anomaly, AnomalyKind, Dependency, Edge, Findings, Order, Pattern, Shape};
pub(crate) use cycles::find_cycles;
pub use level::Level;
pub use versioned::{Access, Transaction, TransactionOutcome, check_versioned};
