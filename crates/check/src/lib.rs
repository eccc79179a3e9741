//! Checkers: they read the history and say what was violated.
//!
//! [`history`] is what they read; [`staleness`] finds stale reads and writes that lost to a skewed clock,
//! [`sessions`] what a client could not rely on
//! from one of its operations to the next, [`views`] what a counting service has too few or too many.
//! [`unseen`] finds writes that were overwritten by whoever had not seen them. [`writes_behind`] puts those writes in order
//! that a cache took before its store did.
//! [`violation`] is what they found, with the operations that show it.
//! [`ledger`] says what became of every acknowledged write, [`split`] of those that both sides of a cut had taken.
//!
//! [`linearizability`] judges histories of any store: [`calls`], which [`import`] reads from files.
//! [`sequential`] checks small histories of registers for sequential consistency.
//! [`dependencies`] finds the isolation anomalies of transactions; [`elle`] does so for histories of Elle's workloads.

pub mod assumptions;
pub mod calls;
mod compat;
pub mod dependencies;
pub mod elle;
pub mod history;
pub mod import;
pub mod ledger;
pub mod linearizability;
pub mod sequential;
pub mod sessions;
pub mod split;
pub mod staleness;
pub mod views;
pub mod violation;
pub mod writes_behind;

#[doc(hidden)]
pub use compat::unseen;
