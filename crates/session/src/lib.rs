//! Runs clusters in lockstep, with commands, checkpoints, futures and frames.
//!
//! Begin with [`run`], which has the session. Its [`state`] advances through a [`schedule`] of faults, and is saved in
//! [`checkpoints`]. [`frames`], [`layout`] and [`bill`] take snapshots of it, with the texts of `faultline_words`.
//!
//! [`link`] encodes a run as text, [`sharing`] makes and opens such links, and [`behaviour`] identifies the
//! simulator version behind them. [`measured`] reduces a run to a few figures. [`lookback`] and [`tracing`] replay an
//! interval to capture its messages.

pub mod behaviour;
pub mod bill;
pub mod checkpoints;
pub mod command;
pub mod following;
pub mod forecast;
pub mod frames;
pub mod layout;
pub mod link;
pub mod lookback;
pub mod measured;
pub mod packed;
pub mod request_figures;
pub mod run;
pub mod schedule;
pub mod sharing;
pub mod state;
pub mod trace_view;
pub mod tracing;
pub mod warnings;

pub use run::Session;
