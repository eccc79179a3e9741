//! Measurements of a run: outcomes, latency, load, cost and effort.
//!
//! [`recorder`] counts operations, [`latency`] keeps histograms, and [`summary`] holds the totals. [`cost`]
//! applies a sheet of [`prices`](faultline_scenario::prices), and [`effort`] estimates human work. [`load`]
//! has each node's utilization, from which [`growth`] and [`forecast`] derive scaling advice.
//!
//! [`durability`] tracks the epochs of SQL shards, [`convergence`] times how long replicas take to catch up,
//! and [`transactions`] keeps transaction counts and history.

pub mod cause;
pub mod convergence;
pub mod cost;
mod counts;
pub mod durability;
pub mod effort;
pub mod forecast;
pub mod growth;
pub mod latency;
pub mod limits;
pub mod load;
pub mod named_requests;
pub mod off_time;
pub mod recent;
pub mod recorder;
pub mod restores;
pub mod service;
pub mod stored_data;
pub mod summary;
pub mod transactions;
pub mod visibility;
pub mod written;

pub use cost::Cost;
pub use latency::LatencySummary;
pub use summary::Summary;
