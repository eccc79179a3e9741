//! Consistency models of registers.

mod history;
pub mod linearizability;
mod replay;
pub mod sequential_consistency;
pub mod session_guarantees;
