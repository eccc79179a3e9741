//! Faultline: a sharded SQL cluster and a gossip ring on one clock, to be broken on purpose.
pub mod board;
pub mod call;
pub mod challenge;
pub mod check;
pub mod cluster;
pub mod engine;
pub mod event_log;
pub mod file_kind;
pub mod front;
pub mod interview;
pub mod learn;
pub mod measure;
pub mod on_call;
pub mod quantity;
pub mod report;
pub mod ring;
pub mod scenario;
pub mod search;
pub mod service;
pub mod session;
pub mod setting;
pub mod sql;
pub mod sweep;
pub mod texts;
#[cfg(all(target_arch = "wasm32", feature = "page"))]
pub mod ui;
pub mod workload;
